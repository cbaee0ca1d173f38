/* hostPath volumes: a path on the node, which is bound directly into containers.
 * https://kubernetes.io/docs/concepts/storage/volumes/#hostpath */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/json/json.h"
#include "kubelet/volume/type.h"
#include "kubelet/volume/volume.h"

static bool check_host_path(const cJSON *volume, struct error **err)
{
    const char *path = json_str_or(volume, "hostPath.path", ""),
               *type = json_str_or(volume, "hostPath.type", "");
    if (!*type)
        return true;
    struct stat st;
    bool exists = stat(path, &st) == 0;
    if (strcmp(type, "DirectoryOrCreate") == 0) {
        if (!exists)
            return make_directories(path, 0755, err);
        type = "Directory";
    } else if (strcmp(type, "FileOrCreate") == 0) {
        if (!exists) {
            cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
            if (fd < 0)
                error_set_errno(err, errno, "open %s", path);
            return fd >= 0;
        }
        type = "File";
    }
    static const struct {
        const char *type, *what;
        mode_t mode;
    } kinds[] = {{"Directory", "directory", S_IFDIR},
                 {"File", "file", S_IFREG},
                 {"Socket", "socket file", S_IFSOCK},
                 {"CharDevice", "character device", S_IFCHR},
                 {"BlockDevice", "block device", S_IFBLK}};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (strcmp(type, kinds[i].type) == 0) {
            if (exists && (st.st_mode & S_IFMT) == kinds[i].mode)
                return true;
            error_setf(err, "hostPath type check failed: %s is not a %s", path, kinds[i].what);
            return false;
        }
    }
    error_setf(err, "%s is an invalid volume type", type);
    return false;
}

static bool setup_host_path(const struct pod_volume *v, struct error **err)
{
    const char *path = json_str_or(v->resolved, "hostPath.path", "");
    if (!volume_check_disk(v->node, path, err) ||
        (v->is_starting && !check_host_path(v->resolved, err)))
        return false;
    /* A pod with an inline hostPath may be the one that mounts a disk there after each boot. */
    if (json_str(v->resolved, VOLUME_PV))
        volume_remember_disk(v->node, path);
    return true;
}

const struct volume_type host_path_volume_type = {
    .field = "hostPath",
    .plugin = "kubernetes.io~host-path",
    .can_be_persistent = true,
    .directory_field = "hostPath.path",
    .setup = setup_host_path,
    .has_no_usage = true,
};
