/* The record is a text file with one mount point on each line, which the administrator may edit. */
#include "common/linux/disks.h"
#include <fcntl.h>
#include <limits.h>
#include <mntent.h>
#include <pthread.h>
#include <sys/stat.h>
#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/durable.h"

#define FSTAB "/etc/fstab"

static pthread_mutex_t record_lock = PTHREAD_MUTEX_INITIALIZER;

/* The root directory becomes "". */
static void go_to_parent(char *path)
{
    char *slash = strrchr(path, '/');
    *(slash ? slash : path) = '\0';
}

char *disks_resolve_path(const char *path)
{
    cleanup_free char *existing = mem_strdup(path);
    for (; *existing; go_to_parent(existing)) {
        cleanup_free char *real = realpath(existing, NULL);
        if (real)
            return mem_printf("%s%s", real[1] ? real : "", path + strlen(existing));
    }
    return mem_strdup(path);
}

/* Kernels before 5.8 cannot tell, and pods must not wait because of that. */
static bool is_mount_point(const char *path)
{
    struct statx status;
    return statx(AT_FDCWD, path, 0, STATX_TYPE, &status) == 0 &&
           ((status.stx_attributes | ~status.stx_attributes_mask) & STATX_ATTR_MOUNT_ROOT);
}

static bool is_in_fstab(const char *directory)
{
    FILE *table = setmntent(FSTAB, "re");
    if (!table)
        return false;
    bool found = false;
    struct mntent entry;
    char line[2 * PATH_MAX];
    while (!found && getmntent_r(table, &entry, line, sizeof line)) {
        const char *rest = text_after(entry.mnt_dir, directory);
        found = rest && !rest[strspn(rest, "/")] && !hasmntopt(&entry, MNTOPT_NOAUTO);
    }
    endmntent(table);
    return found;
}

static bool is_recorded(const char *record, const char *directory)
{
    cleanup_buf struct buf text = {0};
    if (!buf_read_file(&text, record, NULL))
        return false;
    cleanup_free char *lines = mem_printf("\n%s\n", buf_str(&text));
    cleanup_free char *wanted = mem_printf("\n%s\n", directory);
    return strstr(lines, wanted) != NULL;
}

static bool append_line(const char *record, const char *directory, struct error **err)
{
    cleanup_buf struct buf text = {0};
    if (access(record, F_OK) == 0 && !buf_read_file(&text, record, err))
        return false;
    buf_printf(&text, "%s%s\n", text.len && text.data[text.len - 1] != '\n' ? "\n" : "", directory);
    return durable_write(record, text.data, text.len, 0600, err);
}

void disks_remember(const char *record, const char *path)
{
    cleanup_free char *directory = disks_resolve_path(path);
    while (*directory && !is_mount_point(directory))
        go_to_parent(directory);
    if (!*directory || strchr(directory, '\n'))
        return;
    cleanup_error struct error *failure = NULL;
    pthread_mutex_lock(&record_lock);
    if (!is_recorded(record, directory) && !append_line(record, directory, &failure))
        log_warn("Could not record a mount point", "err", error_message(failure));
    pthread_mutex_unlock(&record_lock);
}

bool disks_check(const char *record, const char *path, struct error **err)
{
    cleanup_free char *directory = disks_resolve_path(path);
    for (; *directory && !is_mount_point(directory); go_to_parent(directory)) {
        bool in_fstab = is_in_fstab(directory);
        if (in_fstab || is_recorded(record, directory)) {
            error_setf(err,
                       "no disk is mounted on %s. Mount it, or if it is no "
                       "longer used, remove its line from %s",
                       directory, in_fstab ? FSTAB : record);
            return false;
        }
    }
    return true;
}
