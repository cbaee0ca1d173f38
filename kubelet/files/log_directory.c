#include "kubelet/files/log_directory.h"
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/mem.h"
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
