/* Rotated files are named like "0.log.20261124-102608", so their names sort by age. All but the
 * newest get the suffix ".gz", and the oldest are removed. */
#include "common/cri-client/log_rotation.h"
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "common/base/text.h"

enum { STAMP_LENGTH = sizeof "20261124-102608" - 1 };

/* The time in the name of one of the log's rotated files; NULL for other names. */
static const char *stamp_of(const char *name, const char *log_name)
{
    const char *rest = text_after(name, log_name);
    return rest && *rest == '.' && strspn(rest + 1, "0123456789-") == STAMP_LENGTH ? rest + 1
                                                                                   : NULL;
}

static const char *base_name(const char *path)
{
    return strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
}

bool log_rotation_find_next(int fd, const char *path, int *next, struct error **err)
{
    /* The link keeps the name of a file that has been removed. */
    char own_path[PATH_MAX] = "";
    cleanup_free char *link = mem_printf("/proc/self/fd/%d", fd);
    const char *log_name = base_name(path);
    const char *own = readlink(link, own_path, sizeof own_path - 1) > 0
                          ? stamp_of(base_name(own_path), log_name)
                          : NULL;
    cleanup_free char *directory = mem_printf("%.*s.", (int)(log_name - path), path);
    DIR *files = own ? opendir(directory) : NULL;
    if (!files)
        return true;
    cleanup_free char *following = NULL;
    bool is_own_kept = false;
    for (const struct dirent *file = readdir(files); file; file = readdir(files)) {
        const char *stamp = stamp_of(file->d_name, log_name);
        int order = stamp ? strncmp(stamp, own, STAMP_LENGTH) : -1;
        is_own_kept |= order == 0;
        if (order > 0 && (!following || strcmp(file->d_name, following) < 0)) {
            free(following);
            following = mem_strdup(file->d_name);
        }
    }
    if (following) {
        close(*next);
        bool is_usable = is_own_kept && !stamp_of(following, log_name)[STAMP_LENGTH];
        *next = is_usable ? openat(dirfd(files), following, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
    }
    closedir(files);
    if (*next < 0)
        error_setf(err, "the log was rotated faster than it was read");
    return *next >= 0;
}
