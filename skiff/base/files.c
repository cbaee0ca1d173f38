/* Files and directories on this machine.
 * Writes go through a temporary file and a rename, and the directory is synced afterwards.
 * Removal works on directory descriptors, so that it cannot be led elsewhere by a link. */
#include "skiff/base/files.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include "common/mem.h"
#include "common/text.h"

bool file_exists(const char *path)
{
    return access(path, F_OK) == 0;
}

char *file_text(const char *path)
{
    cleanup_buf struct buf content = {0};
    return buf_read_file(&content, path, NULL) ? buf_take(&content) : NULL;
}

static bool sync_parent(const char *path, struct error **err)
{
    cleanup_free char *copy = mem_strdup(path);
    cleanup_close int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0 && (fsync(fd) == 0 || errno == EINVAL))
        return true;
    error_set_errno(err, errno, "sync the directory of %s", path);
    return false;
}

static bool make_parent(const char *path, struct error **err)
{
    cleanup_free char *copy = mem_strdup(path);
    return make_directories(dirname(copy), 0755, err);
}

bool file_write(const char *path, const char *text, unsigned mode, struct error **err)
{
    cleanup_free char *old = file_text(path);
    if (old && strcmp(old, text) == 0)
        return true;
    return make_parent(path, err) && buf_write_file_atomic(path, text, strlen(text), mode, err) &&
           sync_parent(path, err);
}

bool file_rename(const char *from, const char *to, struct error **err)
{
    if (rename(from, to) == 0)
        return sync_parent(to, err);
    error_set_errno(err, errno, "rename %s to %s", from, to);
    return false;
}

bool file_link(const char *target, const char *path, struct error **err)
{
    cleanup_free char *temporary = mem_printf("%s.new", path);
    if (!make_parent(path, err))
        return false;
    unlink(temporary);
    if (symlink(target, temporary) == 0)
        return file_rename(temporary, path, err);
    error_set_errno(err, errno, "create the link %s", path);
    return false;
}

char **directory_names(const char *path)
{
    char **names = NULL;
    size_t count = 0;
    DIR *directory = opendir(path);
    for (const struct dirent *entry; directory && (entry = readdir(directory));) {
        if (entry->d_name[0] == '.')
            continue;
        ARRAY_GROW(names, count);
        names[count++] = mem_strdup(entry->d_name);
    }
    if (directory)
        closedir(directory);
    ARRAY_GROW(names, count);
    names[count] = NULL;
    qsort(names, count, sizeof *names, text_compare);
    return names;
}

void names_cleanup(char ***names)
{
    text_list_free(*names);
}

/* Device numbers do not reveal a bind mount within one file system, but mount IDs do. */
static long mount_id(int fd)
{
    cleanup_free char *path = mem_printf("/proc/self/fdinfo/%d", fd);
    cleanup_free char *info = file_text(path);
    const char *line = info ? strstr(info, "mnt_id:") : NULL;
    return line ? strtol(line + strlen("mnt_id:"), NULL, 10) : -1;
}

static bool remove_entry(int parent, const char *name, const char *path, long mount,
                         struct buf *skipped, struct error **err);

/* Takes the descriptor. */
static bool remove_children(int fd, const char *path, struct buf *skipped, struct error **err)
{
    long mount = mount_id(fd);
    DIR *directory = mount < 0 ? NULL : fdopendir(fd);
    if (!directory) {
        error_set_errno(err, errno, "read %s", path);
        close(fd);
        return false;
    }
    bool ok = true;
    for (const struct dirent *entry; ok && (entry = readdir(directory));) {
        if (one_of(entry->d_name, ".,.."))
            continue;
        cleanup_free char *child = mem_printf("%s/%s", path, entry->d_name);
        ok = remove_entry(fd, entry->d_name, child, mount, skipped, err);
    }
    closedir(directory);
    return ok;
}

/* mount: that of the parent directory, or -1 at the top, which may be a mount itself. */
static bool remove_entry(int parent, const char *name, const char *path, long mount,
                         struct buf *skipped, struct error **err)
{
    if (unlinkat(parent, name, 0) == 0 || errno == ENOENT)
        return true;
    bool is_mount = errno == EBUSY;
    int fd = is_mount ? -1 : openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0 && mount >= 0 && mount_id(fd) != mount) {
        close(fd);
        is_mount = true;
    }
    if (is_mount) {
        if (skipped)
            buf_printf(skipped, "%s\n", path);
        return true;
    }
    if (fd >= 0 && !remove_children(fd, path, skipped, err))
        return false;
    /* A directory stays if it is a mount or holds one. */
    if (fd >= 0 &&
        (unlinkat(parent, name, AT_REMOVEDIR) == 0 || errno == ENOTEMPTY || errno == EBUSY))
        return true;
    error_set_errno(err, errno, "remove %s", path);
    return false;
}

bool tree_remove(const char *path, struct buf *skipped, struct error **err)
{
    return remove_entry(AT_FDCWD, path, path, -1, skipped, err);
}
