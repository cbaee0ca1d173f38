/* The kinds of storage.k8s.io: CSIDrivers, CSINodes, CSIStorageCapacities, StorageClasses,
 * VolumeAttachments and VolumeAttributesClasses. Mostly columns and defaults: nearly all of their
 * validation is declared in the schema. Volumes and claims are in kinds/core/volume.c. */
#include <string.h>
#include "apiserver/kinds/kind.h"
#include "common/base/strmap.h"
#include "common/program/features.h"

/* --- checks that the schema names --- */

void check_class_parameters(const cJSON *parameters, const struct field_path *p,
                            struct field_errors *e)
{
    enum { PARAMETERS_MAX = 512, SIZE_MAX_BYTES = 256 * 1024 };
    size_t size = 0;
    int count = 0;
    EACH (m, parameters) {
        if (!*m->string)
            field_invalid_str(e, p, m->string, "field can not be empty.");
        size += strlen(m->string) + (cJSON_IsString(m) ? strlen(m->valuestring) : 0);
        count++;
    }
    if (count > PARAMETERS_MAX)
        field_too_long(e, p, PARAMETERS_MAX);
    else if (size > SIZE_MAX_BYTES)
        field_too_long(e, p, SIZE_MAX_BYTES);
}

void check_attachment_source(const cJSON *source, const struct field_path *p,
                             struct field_errors *e)
{
    static const char one[] =
        "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
    const cJSON *spec = json_get(source, "inlineVolumeSpec"),
                *name = json_get(source, "persistentVolumeName");
    if (!spec && !name)
        field_required(e, p, one);
    else if (spec && name)
        field_forbidden(e, p, "%s", one);
    const struct field_path *at = PATH_CHILD(p, "inlineVolumeSpec");
    check_unset(spec, "capacity,claimRef,nodeAffinity,storageClassName",
                "may not be specified in the context of inline volumes", at, e);
    if (!strcmp(text_of(spec, "volumeMode"), "Block"))
        check_unset(
            spec, "volumeMode",
            "may not specify volumeMode other than Filesystem in the context of inline volumes", at,
            e);
    if (one_of(text_of(spec, "persistentVolumeReclaimPolicy"), "Delete,Recycle"))
        check_unset(spec, "persistentVolumeReclaimPolicy",
                    "may only be Retain in the context of inline volumes", at, e);
    if (spec && !json_get(spec, "csi"))
        field_required(e, PATH_CHILD(at, "csi"),
                       "has to be specified in the context of inline volumes");
}

/* --- CSIDriver --- */

static const struct resource_column columns_csidriver[] = {
    COL_NAME,
    COL("AttachRequired", "Whether volumes must be attached."),
    COL("PodInfoOnMount", "Whether the driver is told of the pod."),
    COL("StorageCapacity", "Whether the scheduler looks at capacity."),
    COL("TokenRequests", "Audiences of the tokens that the driver gets."),
    COL("RequiresRepublish", "Whether volumes are published again and again."),
    COL("Modes", "Life cycles that the driver knows."),
    COL_AGE,
    COL_END,
};

static void cell_joined(cJSON *cells, const cJSON *list, const char *member, const char *otherwise)
{
    cleanup_buf struct buf b = {0};
    const cJSON *i;
    cJSON_ArrayForEach (i, list) {
        const char *text = member ? json_str_or(i, member, "") : cJSON_GetStringValue(i);
        buf_printf(&b, "%s%s", b.len ? "," : "", text ? text : "");
    }
    cell_str(cells, b.len ? buf_str(&b) : otherwise);
}

static void row_csidriver(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_bool(cells, json_bool(o, "spec.attachRequired", true));
    cell_bool(cells, json_bool(o, "spec.podInfoOnMount", false));
    cell_bool(cells, json_bool(o, "spec.storageCapacity", false));
    cell_joined(cells, json_path(o, "spec.tokenRequests"), "audience", "<unset>");
    cell_bool(cells, json_bool(o, "spec.requiresRepublish", false));
    cell_joined(cells, json_path(o, "spec.volumeLifecycleModes"), NULL, "<none>");
    cell_created(cells, o);
}

static void default_csidriver(cJSON *o)
{
    cJSON *spec = default_object(o, "spec");
    default_bool(spec, "attachRequired", true);
    default_bool(spec, "podInfoOnMount", false);
    default_bool(spec, "storageCapacity", false);
    default_missing(spec, "fsGroupPolicy", "ReadWriteOnceWithFSType");
    default_bool(spec, "requiresRepublish", false);
    default_bool(spec, "seLinuxMount", false);
    if (feature_enabled(FEATURE_VolumeLimitScaling))
        default_bool(spec, "preventPodSchedulingIfMissing", false);
    if (spec && !json_get(spec, "volumeLifecycleModes"))
        cJSON_AddItemToArray(json_ensure_array(spec, "volumeLifecycleModes"),
                             cJSON_CreateString("Persistent"));
}

/* As in Kubernetes, it has no generation until its spec changes. */
static bool prepare_csidriver(cJSON *driver, const cJSON *old, const struct subresource *sub,
                              struct error **err)
{
    (void)sub, (void)err;
    if (old && !json_equal_at(driver, old, "spec"))
        json_set_int(driver, "metadata.generation", json_int(old, "metadata.generation", 0) + 1);
    return true;
}

static struct resource resource_csidrivers = {
    .group = "storage.k8s.io",
    .version = "v1",
    .kind = "CSIDriver",
    .plural = "csidrivers",
    .singular = "csidriver",
    .verbs = VERBS_ALL,
    .storage_prefix = "csidrivers",
    .columns = columns_csidriver,
    .row = row_csidriver,
    .prepare = prepare_csidriver,
    .set_defaults = default_csidriver,
    .defaults_stored = true,
    .needs_resource_version = true,
    .returns_deleted = true,
};

/* --- CSINode --- */

static const struct resource_column columns_csinode[] = {
    COL_NAME,
    COLI("Drivers", "Drivers on the node."),
    COL_AGE,
    COL_END,
};

static void row_csinode(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_int(cells, cJSON_GetArraySize(json_path(o, "spec.drivers")));
    cell_created(cells, o);
}

/* What a driver says of its node stays while it is there. */
static void validate_csinode(const cJSON *object, const cJSON *old, const struct subresource *sub,
                             struct field_errors *e)
{
    (void)sub;
    cleanup_strmap struct strmap before = {0};
    EACH (o, json_path(old, "spec.drivers"))
        strmap_put(&before, text_of(o, "name"), o);
    EACH (n, json_path(object, "spec.drivers")) {
        const cJSON *o = strmap_get(&before, text_of(n, "name"));
        if (o && !(json_equal_at(n, o, "nodeID") && json_equal_at(n, o, "topologyKeys") &&
                   (json_equal_at(n, o, "allocatable") ||
                    feature_enabled(FEATURE_MutableCSINodeAllocatableCount))))
            field_invalid(e, PATH_ROOT("CSINodeDriver"), n, IMMUTABLE);
    }
}

static struct resource resource_csinodes = {
    .group = "storage.k8s.io",
    .version = "v1",
    .kind = "CSINode",
    .plural = "csinodes",
    .singular = "csinode",
    .verbs = VERBS_ALL,
    .storage_prefix = "csinodes",
    .columns = columns_csinode,
    .row = row_csinode,
    .validate = validate_csinode,
    .needs_resource_version = true,
    .returns_deleted = true,
};

/* --- CSIStorageCapacity --- */

static const struct resource_column columns_csistoragecapacity[] = {
    COL_NAME,
    COL("StorageClassName", "Class that the capacity is of."),
    COL("Capacity", "Space that is left."),
    COL_END,
};

static void row_csistoragecapacity(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_path(cells, o, "storageClassName", "");
    cell_path(cells, o, "capacity", "<unset>");
}

static struct resource resource_csistoragecapacities = {
    .group = "storage.k8s.io",
    .version = "v1",
    .kind = "CSIStorageCapacity",
    .plural = "csistoragecapacities",
    .singular = "csistoragecapacity",
    .namespaced = true,
    .verbs = VERBS_ALL,
    .storage_prefix = "csistoragecapacities",
    .columns = columns_csistoragecapacity,
    .row = row_csistoragecapacity,
};

/* --- StorageClass --- */

static const struct resource_column columns_storageclass[] = {
    COL_NAME,
    COL("Provisioner", "Who makes the volumes."),
    COL("ReclaimPolicy", "What becomes of a volume when its claim goes."),
    COL("VolumeBindingMode", "When a claim is bound."),
    COL("AllowVolumeExpansion", "Whether volumes can grow."),
    COL_AGE,
    COL_END,
};

static void row_storageclass(const cJSON *o, cJSON *cells)
{
    static const char *const keys[] = {"storageclass.kubernetes.io/is-default-class",
                                       "storageclass.beta.kubernetes.io/is-default-class"};
    cleanup_buf struct buf name = {0};
    buf_adds(&name, json_str_or(o, "metadata.name", ""));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        const char *is = json_map_str(json_path(o, "metadata.annotations"), keys[i]);
        if (is && !strcmp(is, "true")) {
            buf_adds(&name, " (default)");
            break;
        }
    }
    cell_str(cells, buf_str(&name));
    cell_path(cells, o, "provisioner", "");
    cell_path(cells, o, "reclaimPolicy", "Delete");
    cell_path(cells, o, "volumeBindingMode", "Immediate");
    cell_bool(cells, json_bool(o, "allowVolumeExpansion", false));
    cell_created(cells, o);
}

static void default_storageclass(cJSON *o)
{
    default_string(o, "reclaimPolicy", "Delete");
    default_missing(o, "volumeBindingMode", "Immediate");
}

static struct resource resource_storageclasses = {
    .group = "storage.k8s.io",
    .version = "v1",
    .kind = "StorageClass",
    .plural = "storageclasses",
    .singular = "storageclass",
    .short_names = NAMES("sc"),
    .verbs = VERBS_ALL,
    .storage_prefix = "storageclasses",
    .columns = columns_storageclass,
    .row = row_storageclass,
    .set_defaults = default_storageclass,
    .returns_deleted = true,
};

/* --- VolumeAttachment --- */

static const struct resource_column columns_volumeattachment[] = {
    COL_NAME,
    COL("Attacher", "Driver that attaches."),
    COL("PV", "Volume to attach."),
    COL("Node", "Node to attach it to."),
    COL("Attached", "Whether it is attached."),
    COL_AGE,
    COL_END,
};

static void row_volumeattachment(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_path(cells, o, "spec.attacher", "");
    cell_path(cells, o, "spec.source.persistentVolumeName", "");
    cell_path(cells, o, "spec.nodeName", "");
    cell_bool(cells, json_bool(o, "status.attached", false));
    cell_created(cells, o);
}

static struct resource resource_volumeattachments = {
    .group = "storage.k8s.io",
    .version = "v1",
    .kind = "VolumeAttachment",
    .plural = "volumeattachments",
    .singular = "volumeattachment",
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "volumeattachments",
    .columns = columns_volumeattachment,
    .row = row_volumeattachment,
    .has_status = true,
    .prepare = workload_prepare,
    .needs_resource_version = true,
    .returns_deleted = true,
    .status_keeps = "metadata",
};

/* --- VolumeAttributesClass --- */

static const struct resource_column columns_volumeattributesclass[] = {
    COL_NAME,
    COL("DriverName", "Driver of the class."),
    COL_AGE,
    COL_END,
};

static void row_volumeattributesclass(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_path(cells, o, "driverName", "");
    cell_created(cells, o);
}

static struct resource resource_volumeattributesclasses = {
    .group = "storage.k8s.io",
    .version = "v1",
    .kind = "VolumeAttributesClass",
    .plural = "volumeattributesclasses",
    .singular = "volumeattributesclass",
    .short_names = NAMES("vac"),
    .verbs = VERBS_ALL,
    .storage_prefix = "volumeattributesclasses",
    .columns = columns_volumeattributesclass,
    .row = row_volumeattributesclass,
    .returns_deleted = true,
};

struct resource *const kinds_storage[] = {&resource_csidrivers,
                                          &resource_csinodes,
                                          &resource_csistoragecapacities,
                                          &resource_storageclasses,
                                          &resource_volumeattachments,
                                          &resource_volumeattributesclasses,
                                          NULL};
