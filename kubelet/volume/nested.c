/* Places for what a container mounts inside a configMap, secret, downwardAPI or projected volume.
 * These are read-only, so runc cannot make the places itself. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "kubelet/volume/volume.h"

/* The rest of `path` below the directory `above`; NULL when it is not inside. */
static const char *path_below(const char *above, const char *path)
{
    size_t len = strlen(above);
    while (len && above[len - 1] == '/')
        len--;
    if (strncmp(path, above, len) != 0 || path[len] != '/')
        return NULL;
    const char *rest = path + len + strspn(path + len, "/");
    cleanup_free char *elements = mem_printf("/%s/", rest);
    return *rest && !strstr(elements, "/../") ? rest : NULL;
}

static bool make_place_for(const struct translate_mount *mount, char *place, bool *has_file,
                           struct error **err)
{
    struct stat st;
    bool is_file = !mount->image && stat(mount->host_path, &st) == 0 && !S_ISDIR(st.st_mode);
    *has_file |= is_file;
    if (lstat(place, &st) == 0)
        return true;
    if (!is_file)
        return make_directories(place, 0755, err);
    char *slash = strrchr(place, '/');
    *slash = '\0';
    if (!make_directories(place, 0755, err))
        return false;
    *slash = '/';
    if (mknod(place, S_IFREG | 0644, 0) == 0 || errno == EEXIST)
        return true;
    error_set_errno(err, errno, "create %s", place);
    return false;
}

bool nested_mount_points_make(const struct translate_mounts *mounts, bool *has_file,
                              struct error **err)
{
    for (size_t i = 0; i < mounts->count; i++) {
        const struct translate_mount *outer = &mounts->items[i];
        for (size_t k = 0; outer->of_api && k < mounts->count; k++) {
            const char *rest = path_below(outer->container_path, mounts->items[k].container_path);
            cleanup_free char *place = rest ? mem_printf("%s/%s", outer->host_path, rest) : NULL;
            if (place && !make_place_for(&mounts->items[k], place, has_file, err))
                return false;
        }
    }
    return true;
}
