/* Sets up each volume that a container uses, through its type (type.h), after resolving claims
 * (claim.c). Setup is idempotent: repeating it is how content from the API is refreshed. Teardown
 * needs only the pod's UID and goes by the directory and the mount table, so it works for pods that
 * the API no longer has. */
#include "kubelet/volume/volume.h"
#include "common/api/improvement.h"
#include "common/api/volumes.h"
#include "common/base/text.h"
#include "kubelet/csi/csi.h"
#include "kubelet/credential/pod_certificate.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "kubelet/files/mounts.h"
#include "kubelet/files/volume_dirs.h"
#include "common/linux/remove_tree.h"
#include "common/linux/nfs_unmount.h"
#include "kubelet/metrics.h"
#include "kubelet/volume/type.h"
#include <errno.h>
#include <mntent.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

char *volumes_pod_dir(const struct volume_node *n, const char *uid)
{
    return mem_printf("%s/pods/%s", n->root_dir, uid);
}

/* "kubernetes.io/secret", or "kubernetes.io/csi:DRIVER". The caller frees it. */
static char *plugin_label(const cJSON *volume)
{
    const struct volume_type *type = volume_type_of(volume);
    const char *plugin = type->plugin, *driver = type->driver_field ? json_str(volume, type->driver_field) : NULL;
    if (!plugin)
        return mem_strdup("n/a");
    return mem_printf("kubernetes.io/%s%s%s", strchr(plugin, '~') + 1, driver ? ":" : "", driver ? driver : "");
}

bool volumes_need_refresh(const cJSON *pod)
{
    const cJSON *v;
    cJSON_ArrayForEach(v, json_path(pod, "spec.volumes"))
    {
        if (volume_type_of(v)->needs_refresh)
            return true;
    }
    return false;
}

char *volume_directory(const struct volume_node *n, const cJSON *pod, const cJSON *volume)
{
    const struct volume_type *type = volume_type_of(volume);
    const char *host = type->directory_field ? json_str(volume, type->directory_field) : NULL;
    if (host || !type->plugin)
        return host ? mem_strdup(host) : NULL;
    const char *parent = type->inline_directory && !json_get(volume, VOLUME_PV) ? type->inline_directory : type->plugin;
    return mem_printf("%s/pods/%s/volumes/%s/%s", n->root_dir, json_str_or(pod, "metadata.uid", ""), parent,
                      json_str_or(volume, VOLUME_PV, json_str_or(volume, "name", "")));
}

void volumes_count(const struct volume_node *n, const cJSON *pod,
                   void (*count)(void *userdata, const char *plugin, bool present), void *userdata)
{
    const cJSON *v;
    cJSON_ArrayForEach(v, json_path(pod, "spec.volumes"))
    {
        if (!volume_is_used(pod, v))
            continue;
        cleanup_json cJSON *volume = volume_resolve(n, pod, v, NULL);
        cleanup_free char *plugin = plugin_label(volume), *dir = volume ? volume_directory(n, pod, volume) : NULL;
        count(userdata, plugin, dir && (volume_type_of(volume)->may_block ? mounted_at(dir) : access(dir, F_OK) == 0));
    }
}

/* Backup programs find a pod's block devices in volumeDevices, where Kubernetes links them. */
static bool link_device(const struct pod_volume *v, struct error **err)
{
    const struct volume_type *type = volume_type_of(v->resolved);
    if (!type->device_path || !json_bool(v->resolved, VOLUME_BLOCK, false))
        return true;
    cleanup_free char *pod_dir = volumes_pod_dir(v->node, json_str_or(v->pod, "metadata.uid", ""));
    cleanup_free char *parent = mem_printf("%s/volumeDevices/%s", pod_dir, type->plugin);
    cleanup_free char *link = mem_printf("%s/%s", parent, json_str_or(v->resolved, VOLUME_PV, ""));
    cleanup_free char *device = type->device_path(v, err);
    if (!device || !make_directories(parent, 0750, err))
        return false;
    if (v->is_starting)
        unlink(link); /* the PersistentVolume may have been replaced */
    if (symlink(device, link) != 0 && errno != EEXIST) {
        error_set_errno(err, errno, "create %s", link);
        return false;
    }
    cleanup_free char *message = mem_printf("MapVolume.MapPodDevice succeeded for volume \"%s\" volumeMapPath \"%s\"",
                                            json_str_or(v->resolved, VOLUME_PV, ""), parent);
    if (v->is_starting)
        v->node->api->event(v->node->api->userdata, v->pod, NULL, "Normal", "SuccessfulMountVolume", message);
    return true;
}

static void warn_of_repeated_claim(const struct pod_volume *v)
{
    const char *claim = json_str(v->declared, "persistentVolumeClaim.claimName");
    for (const cJSON *other = v->declared->next; other && claim; other = other->next)
        if (same_text(json_str_or(other, "persistentVolumeClaim.claimName", ""), claim) && volume_is_used(v->pod, other))
            v->node->api->event(v->node->api->userdata, v->pod, NULL, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
                                "Two volumes of the pod name the same claim. In Kubernetes 1.34, the pod would stay in ContainerCreating.");
}

bool volumes_ensure(const struct volume_node *n, const struct downward_source *downward, int64_t max_age_ms,
                    struct error **err)
{
    const cJSON *pod = downward->pod, *v;
    int64_t began_ms = time_monotonic_ms(); /* what was fetched since then serves all of the pod's volumes */
    cleanup_free char *pod_dir = volumes_pod_dir(n, json_str_or(pod, "metadata.uid", ""));
    if (!make_directories(pod_dir, 0750, err)) {
        if (err)
            error_set_reason(*err, "FailedMount");
        return false;
    }
    struct error *first = NULL; /* a failure does not hold the other volumes back */
    cJSON_ArrayForEach(v, json_path(pod, "spec.volumes"))
    {
        const char *name = json_str_or(v, "name", "");
        const struct volume_type *declared = volume_type_of(v);
        bool is_set_up_elsewhere = declared->plugin && !declared->setup;
        if (is_set_up_elsewhere || !volume_is_used(pod, v))
            continue;
        int64_t began_us = time_monotonic_us();
        cleanup_error struct error *failure = NULL;
        bool ok = false, is_device = false;
        struct pod_volume subject = {.node = n, .pod = pod, .declared = v, .downward = downward, .is_starting = !max_age_ms};
        cleanup_json cJSON *volume = volume_resolve_for_setup(&subject, &failure);
        const struct volume_type *type = volume_type_of(volume);
        if (volume && !type->setup) {
            error_setf(&failure, "the volume's source is not supported by this node");
        } else if (volume && volume_check_mode(pod, volume, json_bool(volume, VOLUME_BLOCK, false), &failure)) {
            cleanup_free char *dir = volume_directory(n, pod, volume);
            subject.resolved = volume;
            subject.dir = dir;
            is_device = json_bool(volume, VOLUME_BLOCK, false);
            subject.max_age_ms = max_age_ms + time_monotonic_ms() - began_ms + 1;
            ok = type->setup(&subject, &failure) && link_device(&subject, &failure) && volume_save_resolved(&subject, &failure);
        }
        if (ok && subject.is_starting)
            warn_of_repeated_claim(&subject);
        cleanup_free char *plugin = plugin_label(volume);
        bool is_full = error_is(failure, CSI_ATTACH_LIMIT), is_waiting = is_full || error_is(failure, CSI_NOT_ATTACHED);
        if (!is_waiting)
            kubelet_metrics_volume("volume_mount", plugin, ok, began_us);
        if (!ok && (!first || !*first->reason || is_full)) {
            error_cleanup(&first);
            error_set(&first, failure ? failure->code : 0, is_full ? CSI_ATTACH_LIMIT : is_waiting ? "" : is_device ? "FailedMapVolume" : "FailedMount",
                      "%s failed for volume \"%s\" : %s", is_device ? "MapVolume.SetUpDevice" : "MountVolume.SetUp", name,
                      error_message(failure));
        }
    }
    bool all_ok = !first;
    error_move(err, first);
    return all_ok;
}

static bool is_read_only(const cJSON *volume)
{
    const struct volume_type *type = volume_type_of(volume);
    return json_bool(volume, VOLUME_READONLY, false) || type->always_read_only ||
           (type->read_only_field && json_bool(volume, type->read_only_field, false));
}

static bool add_devices(const struct volume_node *n, const cJSON *pod, const cJSON *container, struct translate_mounts *out,
                        struct error **err)
{
    const cJSON *d;
    cJSON_ArrayForEach(d, json_get(container, "volumeDevices"))
    {
        const char *name = json_str_or(d, "name", "");
        const cJSON *of_pod = volume_find(pod, name);
        cleanup_json cJSON *volume = of_pod ? volume_resolve(n, pod, of_pod, err) : NULL;
        if (of_pod && !volume)
            return false;
        const struct volume_type *type = volume_type_of(volume);
        if (!type->device_path || !json_bool(volume, VOLUME_BLOCK, false)) {
            error_setf(err, "cannot find volume \"%s\" to pass into container \"%s\"", name, json_str_or(container, "name", ""));
            return false;
        }
        cleanup_free char *dir = volume_directory(n, pod, volume);
        const struct pod_volume subject = {.node = n, .pod = pod, .declared = of_pod, .resolved = volume, .dir = dir};
        cleanup_free char *path = type->device_path(&subject, err);
        if (!path)
            return false;
        translate_mounts_add(out, path, json_str_or(d, "devicePath", ""), is_read_only(volume), NULL);
        out->items[out->count - 1].device = true;
    }
    return true;
}

/* The cause goes only to the log, because it tells the pod's owner about the node's files. */
static void report_subpath_failure(const cJSON *pod, const char *volume, const char *container, const struct error *failure,
                                   struct error **err)
{
    log_warn("Could not prepare a subPath", "pod", json_str_or(pod, "metadata.name", ""), "volume", volume, "err",
             error_message(failure));
    if (error_is(failure, SUBPATH_INVALID))
        error_setf(err, "%s", error_message(failure));
    else
        error_setf(err, "failed to %s for volumeMount \"%s\" of container \"%s\"",
                   error_is(failure, SUBPATH_NOT_CREATED) ? "create subPath directory" : "prepare subPath", volume, container);
}

bool volumes_mounts(const struct volume_node *n, const cJSON *pod, const cJSON *container, const struct env_list *env,
                    struct translate_mounts *out, struct error **err)
{
    const char *uid = json_str_or(pod, "metadata.uid", ""), *container_name = json_str_or(container, "name", "");
    const cJSON *m;
    int index = -1;
    cJSON_ArrayForEach(m, json_get(container, "volumeMounts"))
    {
        index++;
        const char *name = json_str_or(m, "name", ""), *path = json_str_or(m, "mountPath", "");
        const cJSON *of_pod = volume_find(pod, name);
        cleanup_json cJSON *volume = of_pod ? volume_resolve(n, pod, of_pod, err) : NULL;
        if (of_pod && !volume)
            return false;
        const struct volume_type *type = volume_type_of(volume);
        if (!type->plugin) {
            error_setf(err, "cannot find volume \"%s\" to mount into container \"%s\"", name, container_name);
            return false;
        }
        cleanup_free char *absolute = mem_printf("%s%s", *path == '/' ? "" : "/", path);
        cleanup_free char *subpath = mount_subpath(m, env, err);
        if (!subpath)
            return false;
        cleanup_free char *dir = volume_directory(n, pod, volume);
        const struct pod_volume subject = {.node = n, .pod = pod, .declared = of_pod, .resolved = volume, .dir = dir};
        if (type->mount_by_runtime && n->runtime_mounts_images) {
            if (!subpath_check(subpath, err) || !type->mount_by_runtime(&subject, subpath, absolute, out, err))
                return false;
            continue;
        }
        cleanup_free char *host = type->mount_source ? type->mount_source(&subject, err) : mem_strdup(dir);
        if (!host)
            return false;
        if (*subpath) {
            cleanup_free char *target = mem_printf("%s/pods/%s/volume-subpaths/%s/%s/%d", n->root_dir, uid,
                                                   json_str_or(volume, VOLUME_PV, name), container_name, index);
            cleanup_error struct error *failure = NULL;
            cleanup_free char *bound = subpath_bind(host, subpath, target, false, &failure);
            if (!bound) {
                report_subpath_failure(pod, name, container_name, failure, err);
                return false;
            }
            free(host);
            host = mem_strdup(bound);
        }
        bool readonly = json_bool(m, "readOnly", false) || is_read_only(volume);
        translate_mounts_add(out, host, absolute, readonly, json_str(m, "mountPropagation"));
        out->items[out->count - 1].of_api = type->has_api_content && !*subpath;
        out->items[out->count - 1].recursive = mount_asks_recursive_read_only(m);
        out->items[out->count - 1].keeps_ids = type->keeps_ids;
    }
    bool has_nested_file = false;
    if (!nested_mount_points_make(out, &has_nested_file, err))
        return false;
    if (has_nested_file)
        n->api->event(n->api->userdata, pod, NULL, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
                      "A file is mounted inside a configMap, secret, downwardAPI or projected volume. "
                      "In Kubernetes, the container would fail to start with \"not a directory\".");
    return add_devices(n, pod, container, out, err);
}

/* --- the end --- */

/* All mount points at or below dir, deepest last in the file, so from the end. */
static void unmount_below(const char *path)
{
    cleanup_free char *dir = mount_point_name(path);
    FILE *f = setmntent("/proc/self/mounts", "r");
    if (!f)
        return;
    struct found_mount {
        char *path;
        bool is_nfs;
    } *found = NULL;
    size_t count = 0, len = strlen(dir);
    struct mntent e;
    char line[8192];
    while (getmntent_r(f, &e, line, sizeof(line))) {
        if (strncmp(e.mnt_dir, dir, len) == 0 && (e.mnt_dir[len] == '/' || !e.mnt_dir[len])) {
            ARRAY_GROW(found, count);
            found[count++] = (struct found_mount){mem_strdup(e.mnt_dir), nfs_is_type(e.mnt_type)};
        }
    }
    endmntent(f);
    while (count > 0) {
        cleanup_free char *point = found[--count].path;
        if (found[count].is_nfs)
            nfs_unmount(point);
        else if (umount2(point, UMOUNT_NOFOLLOW) != 0 && errno == EBUSY)
            umount2(point, MNT_DETACH | UMOUNT_NOFOLLOW);
    }
    free(found);
}

/* The volumes of a pod are removed together, so each gets the time of all. A type with a driver
 * reports its own. */
static void count_unmounts(const cJSON *removed, bool ok, int64_t began_us)
{
    const cJSON *plugin;
    cJSON_ArrayForEach (plugin, removed)
        kubelet_metrics_volume("volume_unmount", plugin->valuestring, ok, began_us);
}

/* The label of each volume that has a directory. The caller frees the list. */
static cJSON *list_plugins(const char *pod_dir)
{
    cJSON *labels = cJSON_CreateArray();
    for (size_t i = 0; volume_types[i]; i++) {
        const struct volume_type *type = volume_types[i];
        if (!type->plugin || type->driver_field)
            continue;
        cleanup_json cJSON *dirs = cJSON_CreateArray();
        cleanup_free char *parent = mem_printf("%s/volumes/%s", pod_dir, type->plugin);
        cleanup_free char *label = mem_printf("kubernetes.io/%s", strchr(type->plugin, '~') + 1);
        volume_dirs_list(parent, dirs, NULL);
        for (const cJSON *dir = dirs->child; dir; dir = dir->next)
            json_append_str(labels, label);
    }
    return labels;
}

bool volumes_teardown(const struct volume_node *n, const char *uid, struct error **err)
{
    pod_certificates_forget(uid);
    if (n->objects)
        object_cache_forget_pod(n->objects, uid);
    cleanup_free char *dir = volumes_pod_dir(n, uid);
    if (access(dir, F_OK) != 0 && errno == ENOENT)
        return true;
    cleanup_free char *subpaths = mem_printf("%s/volume-subpaths", dir);
    unmount_below(subpaths); /* binds of what the drivers are about to unmount */
    for (size_t i = 0; volume_types[i]; i++)
        if (volume_types[i]->before_unmount && !volume_types[i]->before_unmount(n, uid, err))
            return false;
    int64_t began_us = time_monotonic_us();
    cleanup_json cJSON *plugins = list_plugins(dir);
    unmount_below(dir);
    bool ok = true;
    for (size_t i = 0; ok && volume_types[i]; i++)
        ok = !volume_types[i]->after_unmount || volume_types[i]->after_unmount(n, uid, err);
    ok = ok && remove_tree(dir, err);
    count_unmounts(plugins, ok, began_us);
    return ok;
}

/* --- the whole node --- */

cJSON *volumes_in_use(const struct volume_node *n, const cJSON *before)
{
    cJSON *names = cJSON_CreateArray();
    cleanup_error struct error *failure = NULL;
    bool has_local = local_path_in_use(n, names, &failure);
    bool has_csi = !n->csi || csi_volumes_in_use(n->csi, names, has_local ? &failure : NULL);
    const cJSON *name;
    cJSON_ArrayForEach (name, before) {
        bool is_known = cJSON_IsString(name) && (text_after(name->valuestring, LOCAL_VOLUME_IN_USE) ? has_local : has_csi);
        if (cJSON_IsString(name) && !is_known && !json_has_str(names, name->valuestring))
            json_append_str(names, name->valuestring);
    }
    if (failure)
        log_debug(1, "Could not list the volumes in use", "err", error_message(failure));
    return names;
}

void volumes_collect(const struct volume_node *n)
{
    local_path_collect(n);
    if (n->csi)
        csi_unstage_unused(n->csi);
}
