/* Unpublishes a pod's CSI volumes, and unstages those that no pod uses. It needs only the records,
 * so it works for pods and volumes that the API no longer has. */
#include <errno.h>
#include <libgen.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "common/linux/remove_tree.h"
#include "kubelet/csi/records.h"
#include "kubelet/csi/requests.h"
#include "kubelet/files/mounts.h"
#include "kubelet/files/volume_dirs.h"
#include "kubelet/files/volume_lock.h"
#include "kubelet/metrics.h"

/* Has the driver undo the call that the record in `dir` is about, whose result is at `path`. */
static bool call_driver(struct csi *c, bool (*undo)(const struct csi_request *, struct error **),
                        const char *dir, cJSON *record, const char *path, struct error **err)
{
    enum csi_state state = csi_record_state(record);
    /* After a final error, the driver has nothing to undo, and may refuse this call too. */
    if (state == CSI_NOT_CALLED || (state == CSI_REFUSED && !mounted_at(path)))
        return true;
    if (state == CSI_DONE) {
        csi_record_note_mount(record, path);
        /* A full disk must not keep a pod from going. Without this, the mount table still tells. */
        csi_record_save(dir, record, CSI_UNCERTAIN, NULL);
    }
    struct csi_driver *driver = csi_driver_get(c, csi_record_driver(record), err);
    const struct csi_request request = {.driver = driver,
                                        .handle = csi_record_handle(record),
                                        .staging_path = path,
                                        .target_path = path};
    int64_t began_us = time_monotonic_us();
    bool ok = driver && ((undo == csi_node_unstage && !driver->stages) || undo(&request, err));
    cleanup_free char *plugin = mem_printf("kubernetes.io/csi:%s", csi_record_driver(record));
    kubelet_metrics_volume(undo == csi_node_unstage ? "unmount_device" : "volume_unmount", plugin,
                           ok, began_us);
    csi_driver_put(c, driver);
    return ok;
}

/* The record goes last. Files at the path of a persistent volume may be the user's data. */
static bool remove_directory(const char *dir, const cJSON *record, const char *path,
                             struct error **err)
{
    if (mounted_at(path)) {
        error_setf(err, "driver %s left %s mounted", csi_record_driver(record), path);
        return false;
    }
    if (csi_record_is_inline(record))
        return remove_tree(path, err) && remove_tree(dir, err);
    if (remove(path) != 0 && errno != ENOENT) {
        error_set_errno(err, errno, "remove %s", path);
        return false;
    }
    return remove_tree(dir, err);
}

/* The caller holds the volume's lock, so no pod can begin to use it. */
static bool unstage_if_unused(struct csi *c, const cJSON *volume, struct error **err)
{
    cleanup_json cJSON *users = csi_pod_records(c, err), *record = NULL;
    if (!users)
        return false;
    if (csi_records_contain(users, volume))
        return true;
    cleanup_free char *dir = csi_stage_dir(c, volume), *path = csi_staging_path(c, volume);
    return csi_record_read(dir, volume, &record, err) &&
           (!record || call_driver(c, csi_node_unstage, dir, record, path, err)) &&
           remove_directory(dir, volume, path, err);
}

static void try_to_unstage(struct csi *c, const cJSON *volume)
{
    cleanup_error struct error *failure = NULL;
    if (!unstage_if_unused(c, volume, &failure))
        log_warn("Could not unstage a volume; will retry", "driver", csi_record_driver(volume),
                 "volume", csi_record_handle(volume), "err", error_message(failure));
}

bool csi_unmount(struct csi *c, const char *dir, struct error **err)
{
    cleanup_json cJSON *record = NULL;
    struct error *failure = NULL;
    if (!csi_record_read(dir, NULL, &record, &failure)) {
        bool is_damaged = error_is(failure, VOLUME_FILE_DAMAGED);
        if (is_damaged)
            log_warn("Unmounting a volume without its driver", "err", error_message(failure));
        error_move(is_damaged ? NULL : err, failure);
        return is_damaged;
    }
    if (!record)
        return true;
    cleanup_free char *name = csi_record_unique_name(record), *path = csi_target_path(dir, record);
    cleanup_volume_lock struct volume_lock *lock = volume_lock_take(name, VOLUME_LOCK_WAIT_MS, err);
    if (!lock || !call_driver(c, csi_node_unpublish, dir, record, path, err) ||
        !remove_directory(dir, record, path, err))
        return false;
    if (json_get(record, CSI_RECORD_STAGING_PATH))
        rmdir(dirname(path)); /* unless another pod has the device */
    if (!csi_record_is_inline(record))
        try_to_unstage(c, record); /* as in Kubernetes, a failure does not hold the pod back */
    csi_in_use_changed(c);
    return true;
}

bool csi_teardown(struct csi *c, const char *pod_dir, struct error **err)
{
    cleanup_free char *parent = mem_printf("%s/volumes/" CSI_PLUGIN, pod_dir);
    cleanup_json cJSON *dirs = cJSON_CreateArray();
    bool ok = volume_dirs_list(parent, dirs, err);
    const cJSON *dir;
    cJSON_ArrayForEach (dir, dirs) /* one driver's failure must not hold another's volume */
        ok = csi_unmount(c, dir->valuestring, ok ? err : NULL) && ok;
    return ok;
}

void csi_unstage_unused(struct csi *c)
{
    cleanup_json cJSON *staged = csi_stage_records(c, NULL);
    cleanup_json cJSON *users = staged && staged->child ? csi_pod_records(c, NULL) : NULL;
    const cJSON *volume;
    cJSON_ArrayForEach (volume, staged) {
        if (!users || csi_records_contain(users, volume))
            continue;
        cleanup_free char *name = csi_record_unique_name(volume);
        cleanup_volume_lock struct volume_lock *lock = volume_lock_take(name, 0, NULL);
        if (!lock)
            continue;
        try_to_unstage(c, volume);
        if (access(volume->string, F_OK) != 0)
            csi_in_use_changed(c);
    }
}
