/* PersistentVolumeClaims and PersistentVolumes: columns, defaults and descriptors. They are
 * validated in validation/volumes.c, with the volumes of pods. The defaults of claims are in
 * schema/default_pod.c, since ephemeral volumes and StatefulSets need them too. */
#include <string.h>
#include "apiserver/kinds/kind.h"
#include "common/base/timefmt.h"
#include "common/program/features.h"

/* --- PersistentVolumeClaim --- */

static const struct resource_column columns_persistentvolumeclaim[] = {
    COL_NAME,
    COL("Status", "Phase of the claim."),
    COL("Volume", "Volume that the claim holds."),
    COL("Capacity", "Size of the volume."),
    COL("Access Modes", "How the volume can be mounted."),
    COL("StorageClass", "Class of the claim."),
    COL("VolumeAttributesClass", "Attributes of the volume."),
    COL_AGE,
    WIDE("VolumeMode", "Whether the volume is a file system or a block device."),
    COL_END,
};

static const char *volume_phase(const cJSON *o)
{
    return json_path(o, "metadata.deletionTimestamp") ? "Terminating"
                                                      : json_str_or(o, "status.phase", "");
}

/* "RWO,ROX": always in this order. */
static void cell_access_modes(cJSON *cells, const cJSON *modes)
{
    static const struct {
        const char *mode, *text;
    } known[] = {{"ReadWriteOnce", "RWO"},
                 {"ReadOnlyMany", "ROX"},
                 {"ReadWriteMany", "RWX"},
                 {"ReadWriteOncePod", "RWOP"}};
    cleanup_buf struct buf b = {0};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        const cJSON *m;
        cJSON_ArrayForEach (m, modes)
            if (cJSON_IsString(m) && !strcmp(m->valuestring, known[i].mode))
                break;
        if (m)
            buf_printf(&b, "%s%s", b.len ? "," : "", known[i].text);
    }
    cell_str(cells, buf_str(&b));
}

static const char *storage_class(const cJSON *o)
{
    const char *named = json_map_str(json_path(o, "metadata.annotations"),
                                     "volume.beta.kubernetes.io/storage-class");
    return named ? named : json_str_or(o, "spec.storageClassName", "");
}

static void row_persistentvolumeclaim(const cJSON *o, cJSON *cells)
{
    bool bound = *json_str_or(o, "spec.volumeName", "") != 0;
    cell_name(cells, o);
    cell_str(cells, volume_phase(o));
    cell_path(cells, o, "spec.volumeName", "");
    cell_str(cells, bound ? json_str_or(o, "status.capacity.storage", "0") : "");
    cell_access_modes(cells, bound ? json_path(o, "status.accessModes") : NULL);
    cell_str(cells, storage_class(o));
    cell_path(cells, o, "spec.volumeAttributesClassName", "<unset>");
    cell_created(cells, o);
    cell_path(cells, o, "spec.volumeMode", "<unset>");
}

static bool is_claim_or_snapshot(const cJSON *source)
{
    const char *group = json_str_or(source, "apiGroup", ""),
               *kind = json_str_or(source, "kind", "");
    return (!*group && !strcmp(kind, "PersistentVolumeClaim")) ||
           (!strcmp(group, "snapshot.storage.k8s.io") && !strcmp(kind, "VolumeSnapshot"));
}

/* What a volume is filled from has an old and a new name, which say the same.
 * https://kubernetes.io/docs/concepts/storage/persistent-volumes/#volume-populators-and-data-sources
 */
static bool claim_prepare(cJSON *claim, const cJSON *old, const struct subresource *sub,
                          struct error **err)
{
    cJSON *spec = json_get(claim, "spec");
    /* The whole reference goes: without its namespace, it would name another object. */
    if (!feature_enabled(FEATURE_CrossNamespaceVolumeDataSource) &&
        *json_str_or(spec, "dataSourceRef.namespace", "") && !json_path(old, "spec.dataSourceRef"))
        json_remove(spec, "dataSourceRef");
    if (!json_path(old, "spec.dataSource") && !json_path(old, "spec.dataSourceRef") &&
        cJSON_IsObject(spec)) {
        const cJSON *source = json_get(spec, "dataSource"), *ref = json_get(spec, "dataSourceRef");
        if (source && !ref && !is_claim_or_snapshot(source)) {
            json_remove(spec, "dataSource");
            source = NULL;
        }
        if (source && !ref)
            json_map_set(spec, "dataSourceRef", json_dup(source));
        else if (ref && !source && !*json_str_or(ref, "namespace", ""))
            json_map_set(spec, "dataSource", json_dup(ref));
    } else if (!json_get(spec, "dataSourceRef") && json_get(spec, "dataSource")) {
        copy_field(claim, old,
                   "spec.dataSourceRef"); /* left out by a client that knows the old name alone */
    } else if (json_get(spec, "dataSourceRef") && !json_get(spec, "dataSource")) {
        copy_field(claim, old, "spec.dataSource");
    }
    return workload_prepare(claim, old, sub, err);
}

static struct resource resource_persistentvolumeclaims = {
    .group = "",
    .version = "v1",
    .kind = "PersistentVolumeClaim",
    .plural = "persistentvolumeclaims",
    .singular = "persistentvolumeclaim",
    .short_names = NAMES("pvc"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "persistentvolumeclaims",
    .columns = columns_persistentvolumeclaim,
    .row = row_persistentvolumeclaim,
    .has_status = true,
    .prepare = claim_prepare,
    .set_defaults = default_persistentvolumeclaim,
    .validate = validate_persistentvolumeclaim,
    .returns_deleted = true,
};

/* --- PersistentVolume --- */

static const struct resource_column columns_persistentvolume[] = {
    COL_NAME,
    COL("Capacity", "Size of the volume."),
    COL("Access Modes", "How the volume can be mounted."),
    COL("Reclaim Policy", "What becomes of the volume when its claim goes."),
    COL("Status", "Phase of the volume."),
    COL("Claim", "Claim that holds the volume."),
    COL("StorageClass", "Class of the volume."),
    COL("VolumeAttributesClass", "Attributes of the volume."),
    COL("Reason", "Why the volume is in this phase."),
    COL_AGE,
    WIDE("VolumeMode", "Whether the volume is a file system or a block device."),
    COL_END,
};

static void row_persistentvolume(const cJSON *o, cJSON *cells)
{
    cleanup_buf struct buf claim = {0};
    if (json_path(o, "spec.claimRef"))
        buf_printf(&claim, "%s/%s", json_str_or(o, "spec.claimRef.namespace", ""),
                   json_str_or(o, "spec.claimRef.name", ""));
    cell_name(cells, o);
    cell_path(cells, o, "spec.capacity.storage", "0");
    cell_access_modes(cells, json_path(o, "spec.accessModes"));
    cell_path(cells, o, "spec.persistentVolumeReclaimPolicy", "");
    cell_str(cells, volume_phase(o));
    cell_str(cells, buf_str(&claim));
    cell_str(cells, storage_class(o));
    cell_path(cells, o, "spec.volumeAttributesClassName", "<unset>");
    cell_path(cells, o, "status.reason", "");
    cell_created(cells, o);
    cell_path(cells, o, "spec.volumeMode", "<unset>");
}

static void default_persistentvolume(cJSON *o)
{
    cJSON *spec = default_object(o, "spec");
    default_string(spec, "persistentVolumeReclaimPolicy", "Retain");
    default_missing(spec, "volumeMode", "Filesystem");
    default_string(default_object(o, "status"), "phase", "Pending");
    default_volume_source(spec);
}

/* Records when the phase changed, unless the client states a time of its own. */
static bool volume_prepare(cJSON *volume, const cJSON *old, const struct subresource *sub,
                           struct error **err)
{
    static const char time_path[] = "status.lastPhaseTransitionTime";
    if (!workload_prepare(volume, old, sub, err))
        return false;
    bool stated = json_path(volume, time_path) && !json_equal_at(volume, old, time_path);
    char now[TIME_TEXT_MAX];
    if (!stated && old && json_equal_at(volume, old, "status.phase"))
        copy_field(volume, old, time_path);
    else if (!stated)
        json_set_str(volume, time_path, time_format(time_now_seconds(), now));
    return true;
}

static void volume_warnings(const cJSON *volume, const cJSON *old,
                            void (*warn)(void *context, const char *text), void *context)
{
    (void)old;
    if (!strcmp(json_str_or(volume, "spec.persistentVolumeReclaimPolicy", ""), "Recycle"))
        warn(context,
             "spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. "
             "Instead, the recommended approach is to use dynamic provisioning.");
}

static struct resource resource_persistentvolumes = {
    .group = "",
    .version = "v1",
    .kind = "PersistentVolume",
    .plural = "persistentvolumes",
    .singular = "persistentvolume",
    .short_names = NAMES("pv"),
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "persistentvolumes",
    .columns = columns_persistentvolume,
    .row = row_persistentvolume,
    .has_status = true,
    .prepare = volume_prepare,
    .set_defaults = default_persistentvolume,
    .defaults_stored = true,
    .validate = validate_persistentvolume,
    .warnings = volume_warnings,
    .returns_deleted = true,
};

struct resource *const kinds_core_volume[] = {&resource_persistentvolumeclaims,
                                              &resource_persistentvolumes, NULL};
