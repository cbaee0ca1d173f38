/* Grows the file system on a local block device with its PersistentVolume. The claim does not show
 * whether that is due, because the controller-manager gives it the new size at once. A file system
 * has less room than its device, so its size does not show that either. So the tool for its type,
 * which does nothing to one that fills its device, runs once for each pod and size. */
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include "common/api/quantity.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "kubelet/files/volume_dirs.h"
#include "kubelet/volume/local.h"

static int64_t file_system_size(const char *dir)
{
    struct statvfs fs;
    return statvfs(dir, &fs) == 0 ? (int64_t)(fs.f_blocks * fs.f_frsize) : INT64_MAX;
}

static int64_t declared_size(const struct pod_volume *v, const char *name)
{
    cleanup_object struct kube_object *pv =
        object_cache_get(v->node->objects, "persistentvolumes", NULL, name, v->max_age_ms, NULL);
    return pv && json_equal_at(json_get(pv->json, "spec"), v->resolved, "local.path")
               ? quantity_text_value(json_str_or(pv->json, "spec.capacity.storage", "0"))
               : 0;
}

/* The device may grow before or after the PersistentVolume. The caller frees the result. */
static cJSON *describe_sizes(const char *path, int64_t declared)
{
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    cJSON *sizes = cJSON_CreateObject();
    json_set_int(sizes, "declared", declared);
    json_set_int(sizes, "device", fd < 0 ? 0 : lseek(fd, 0, SEEK_END));
    return sizes;
}

static void send_event(const struct pod_volume *v, const struct error *failure)
{
    cleanup_free char *message = mem_printf(
        "MountVolume.NodeExpandVolume %s for volume \"%s\" %s%s", failure ? "failed" : "succeeded",
        json_str_or(v->resolved, VOLUME_PV, ""), failure ? ": " : "",
        failure ? error_message(failure) : json_str_or(v->pod, "spec.nodeName", ""));
    v->node->api->event(v->node->api->userdata, v->pod, NULL, failure ? "Warning" : "Normal",
                        failure ? "VolumeResizeFailed" : "FileSystemResizeSuccessful", message);
}

void local_device_expand(const struct pod_volume *v)
{
    const char *path = json_str_or(v->resolved, "local.path", ""),
               *name = json_str_or(v->resolved, VOLUME_PV, "");
    struct stat st;
    struct statvfs fs;
    if (json_bool(v->resolved, VOLUME_BLOCK, false) ||
        json_bool(v->resolved, VOLUME_READONLY, false) || stat(path, &st) != 0 ||
        !S_ISBLK(st.st_mode) || statvfs(v->dir, &fs) != 0 || (fs.f_flag & ST_RDONLY))
        return;
    int64_t before = file_system_size(v->dir), declared = declared_size(v, name);
    cleanup_free char *pod_dir = volumes_pod_dir(v->node, json_str_or(v->pod, "metadata.uid", ""));
    cleanup_free char *record = mem_printf("%s/expanded-volumes/%s", pod_dir, name);
    cleanup_json cJSON *sizes = describe_sizes(path, declared), *done = NULL;
    volume_file_read(record, &done, NULL);
    if (declared <= before || json_equal(sizes, done))
        return;
    cleanup_volume_lock struct volume_lock *lock =
        local_volume_lock(path, VOLUME_LOCK_WAIT_MS, NULL);
    cleanup_error struct error *failure = NULL;
    if (lock && local_device_grow(v, path, &failure))
        volume_file_write(record, sizes, NULL); /* or it is repeated */
    if (failure || file_system_size(v->dir) > before)
        send_event(v, failure);
}
