/* CSI volumes, inline or persistent. The calls to their drivers are in kubelet/csi/. */
#include <errno.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "kubelet/csi/csi.h"
#include "kubelet/files/volume_dirs.h"
#include "kubelet/volume/type.h"
#include "kubelet/volume/volume.h"

static bool setup_csi(const struct pod_volume *v, struct error **err)
{
    struct csi *csi = v->node->csi;
    if (!csi) {
        error_setf(err, "the volume's source is not supported by this node");
        return false;
    }
    return csi_setup(csi, v->dir, v->pod, v->resolved, err) &&
           csi_expand(csi, v->dir, v->pod, v->resolved, v->max_age_ms, v->is_starting, err);
}

static char *published_path(const struct pod_volume *v, struct error **err)
{
    return csi_published_path(v->dir, v->resolved, err);
}

static bool poll_usage(const struct pod_volume *v, struct strmap *silent_servers,
                       struct volume_usage *out)
{
    (void)silent_servers;
    cleanup_error struct error *failure = NULL;
    if (csi_usage(v->node->csi, v->dir, &out->fs, &out->condition, &failure))
        return true;
    if (failure)
        log_debug(1, "No statistics of a volume", "dir", v->dir, "err", error_message(failure));
    return false;
}

static bool unpublish_volumes(const struct volume_node *n, const char *pod_uid, struct error **err)
{
    cleanup_free char *pod_dir = volumes_pod_dir(n, pod_uid);
    return !n->csi || csi_teardown(n->csi, pod_dir, err);
}

/* A volume that is still there has no readable record, so it may be a persistent one, and files at
 * its path may be the user's data. */
static bool remove_mount_points(const struct volume_node *n, const char *pod_uid,
                                struct error **err)
{
    cleanup_free char *pod_dir = volumes_pod_dir(n, pod_uid);
    cleanup_free char *parent = mem_printf("%s/volumes/" CSI_PLUGIN, pod_dir);
    cleanup_json cJSON *dirs = cJSON_CreateArray();
    if (!volume_dirs_list(parent, dirs, err))
        return false;
    const cJSON *dir;
    cJSON_ArrayForEach (dir, dirs) {
        cleanup_free char *device =
            csi_device_path(n->root_dir, strrchr(dir->valuestring, '/') + 1, pod_uid);
        umount2(device, MNT_DETACH | UMOUNT_NOFOLLOW); /* only a block volume has it */
        unlink(device);
        cleanup_free char *path = csi_target_path(dir->valuestring, NULL);
        if (rmdir(path) != 0 && errno != ENOENT && errno != ENOTDIR) {
            error_set_errno(err, errno, "remove %s", path);
            return false;
        }
    }
    return true;
}

const struct volume_type csi_volume_type = {
    .field = "csi",
    .plugin = CSI_PLUGIN,
    .can_be_persistent = true,
    .driver_field = "csi.driver",
    .read_only_field = "csi.readOnly",
    .setup = setup_csi,
    .needs_refresh = true,
    .mount_source = published_path,
    .device_path = published_path,
    .poll_usage = poll_usage,
    .before_unmount = unpublish_volumes,
    .after_unmount = remove_mount_points,
};
