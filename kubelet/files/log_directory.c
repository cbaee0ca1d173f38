#include "kubelet/files/log_directory.h"
#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/base/text_match.h"
#include "common/json/json.h"

#define LINKS_DIR "/var/log/containers"

bool log_directory_create(const char *path, struct error **err)
{
    if (access(path, F_OK) == 0)
        return true;
    if (errno != ENOENT) { /* also for links that form a loop */
        error_set_errno(err, errno, "access %s", path);
        return false;
    }
    cleanup_free char *copy = mem_strdup(path);
    const char *parent = dirname(copy);
    if (!log_directory_create(parent, err))
        return false;
    char target[PATH_MAX] = "";
    if (readlink(path, target, sizeof target - 1) < 0)
        return make_directories(path, 0755, err);
    cleanup_free char *absolute = mem_printf("%s/%s", *target == '/' ? "" : parent, target);
    return make_directories(absolute, 0755, err);
}

static char *link_path(const cJSON *pod, const char *container, const char *id)
{
    return mem_printf(LINKS_DIR "/%s_%s_%s-%s.log", json_str_or(pod, "metadata.name", ""),
                      json_str_or(pod, "metadata.namespace", ""), container, id);
}

void log_directory_link(const cJSON *pod, const char *container, const char *id,
                        const char *log_path)
{
    cleanup_free char *link = link_path(pod, container, id);
    if (log_directory_create(LINKS_DIR, NULL) && symlink(log_path, link) != 0 && errno != EEXIST)
        log_debug(2, "Could not link a log", "link", link, "err", strerror(errno));
}

void log_directory_unlink(const cJSON *pod, const char *container, const char *id)
{
    cleanup_free char *link = link_path(pod, container, id);
    unlink(link);
}

char **log_directory_rotated(const char *path, size_t *count)
{
    const char *slash = strrchr(path, '/');
    cleanup_free char *dir = mem_strndup(path, (size_t)(slash - path));
    const char *name = slash + 1;
    size_t n = strlen(name);
    char **files = NULL;
    *count = 0;
    DIR *d = opendir(dir);
    for (struct dirent *e; d && (e = readdir(d));) {
        if (strncmp(e->d_name, name, n) != 0 || e->d_name[n] != '.')
            continue;
        char *file = mem_printf("%s/%s", dir, e->d_name);
        if (text_ends_with(file, ".tmp")) {
            unlink(file);
            free(file);
            continue;
        }
        ARRAY_GROW(files, *count);
        files[(*count)++] = file;
    }
    if (d)
        closedir(d);
    array_sort(files, *count, sizeof(*files), text_compare);
    return files;
}

void log_directory_remove(const char *log_path)
{
    if (!log_path || !*log_path)
        return;
    size_t count = 0;
    cleanup_free char **files =
        strchr(log_path, '/') ? log_directory_rotated(log_path, &count) : NULL;
    for (size_t i = 0; i < count; i++) {
        unlink(files[i]);
        free(files[i]);
    }
    unlink(log_path);
}
