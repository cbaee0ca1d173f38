/* Validation of pods' volume sources, PersistentVolumes and PersistentVolumeClaims, where one field
 * alone does not decide. On update, immutability is checked on copies of the old and the new spec:
 * the fields that may change are removed, and the rest must be equal. */
#include <string.h>
#include "apiserver/validation/common.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/quantity.h"
#include "common/base/strmap.h"
#include "common/program/features.h"

static bool has_items(const cJSON *o, const char *list)
{
    return cJSON_GetArraySize(json_get(o, list)) > 0;
}

/* --- kinds of volumes --- */

void check_size_limit(const cJSON *size, const struct field_path *p, struct field_errors *e)
{
    struct quantity q;
    if (cJSON_IsString(size) && quantity_parse(size->valuestring, &q) && q.nano < 0)
        field_forbidden(e, p, "SizeLimit field must be a valid resource quantity");
}

void check_fibre_channel(const cJSON *fc, const struct field_path *p, struct field_errors *e)
{
    const struct field_path *names = PATH_CHILD(p, "targetWWNs");
    const cJSON *lun = json_get(fc, "lun");
    bool targets = has_items(fc, "targetWWNs"), ids = has_items(fc, "wwids");
    if (!targets && !ids)
        field_required(e, names, "must specify either targetWWNs or wwids, but not both");
    if (targets && ids)
        field_invalid(e, names, json_get(fc, "targetWWNs"),
                      "targetWWNs and wwids can not be specified simultaneously");
    if (targets && !lun)
        field_required(e, PATH_CHILD(p, "lun"), "lun is required if targetWWNs is specified");
    else if (targets && (lun->valuedouble < 0 || lun->valuedouble > 255))
        field_invalid(e, PATH_CHILD(p, "lun"), lun, "must be between 0 and 255, inclusive");
}

void check_flocker(const cJSON *flocker, const struct field_path *p, struct field_errors *e)
{
    const char *name = text_of(flocker, "datasetName"), *uuid = text_of(flocker, "datasetUUID");
    if (!*name && !*uuid)
        field_required(e, p, "one of datasetName and datasetUUID is required");
    if (*name && *uuid)
        field_invalid_str(e, p, "resource",
                          "datasetName and datasetUUID can not be specified simultaneously");
    if (strchr(name, '/'))
        field_invalid_str(e, PATH_CHILD(p, "datasetName"), name, "must not contain '/'");
}

void check_iscsi(const cJSON *iscsi, const struct field_path *p, struct field_errors *e)
{
    if ((json_bool(iscsi, "chapAuthDiscovery", false) ||
         json_bool(iscsi, "chapAuthSession", false)) &&
        !json_get(iscsi, "secretRef"))
        field_required(e, PATH_CHILD(p, "secretRef"), "");
}

void check_volume(const cJSON *volume, const struct field_path *p, struct field_errors *e)
{
    const char *name = text_of(volume, "name");
    if (json_path(volume, "iscsi.initiatorName") &&
        strlen(name) + 1 + strlen(json_str_or(volume, "iscsi.targetPortal", "")) > 64)
        field_invalid_str(e, PATH_CHILD(p, "name"), name,
                          "Total length of <volume name>:<iscsi.targetPortal> must be under 64 "
                          "characters if iscsi.initiatorName is specified.");
}

const char *name_flex_option(const char *s)
{
    cleanup_free char *domain = mem_strndup(s, strcspn(s, "/"));
    return name_is_or_below(domain, "kubernetes.io") || name_is_or_below(domain, "k8s.io")
               ? "kubernetes.io and k8s.io namespaces are reserved"
               : NULL;
}

const char *name_registries(const char *s)
{
    for (size_t n;; s += n + 1) {
        n = strcspn(s, ",");
        if (!memchr(s, ':', n))
            return "must be a host:port pair or multiple pairs separated by commas";
        if (!s[n])
            return NULL;
    }
}

void check_azure_disk(const cJSON *disk, const struct field_path *p, struct field_errors *e)
{
    const char *kind = text_of(disk, "kind"), *uri = text_of(disk, "diskURI");
    bool managed = !strcmp(kind, "Managed");
    if (*kind && strncmp(uri, managed ? "/subscriptions/" : "https://", managed ? 15 : 8) != 0)
        field_not_supported(
            e, PATH_CHILD(p, "diskURI"), uri,
            managed
                ? "/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/"
                  "disks/{disk-id}"
                : "https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd");
}

void check_downward_file(const cJSON *file, const struct field_path *p, struct field_errors *e)
{
    const struct field_path *volume = p->parent->parent;
    const cJSON *field = json_get(file, "fieldRef"), *resource = json_get(file, "resourceFieldRef");
    if (!field && !resource)
        field_required(e, volume, "one of fieldRef and resourceFieldRef is required");
    else if (field && resource)
        field_invalid_str(e, volume, "resource",
                          "fieldRef and resourceFieldRef can not be specified simultaneously");
}

/* Several sources may not write the same file. */
static void check_paths(const cJSON *source, struct strmap *taken, const struct field_path *p,
                        struct field_errors *e)
{
    EACH (item, json_get(source, "items")) {
        const char *path = text_of(item, "path"), *name = text_of(source, "name");
        if (*path && strmap_has(taken, path))
            field_invalid_str(e, p, *name ? name : path, "conflicting duplicate paths");
        strmap_add(taken, path);
    }
    if (!one_of(source->string, "clusterTrustBundle,podCertificate"))
        return;
    EACH (member, source) {
        const char *path = cJSON_GetStringValue(member);
        if (path && *path &&
            one_of(member->string, "path,credentialBundlePath,keyPath,certificateChainPath") &&
            !strmap_add(taken, path))
            field_invalid_str(e, p, path, "conflicting duplicate paths");
    }
}

void check_projected(const cJSON *volume, const struct field_path *p, struct field_errors *e)
{
    const struct field_path sources = {p, "sources", NULL, 0};
    cleanup_strmap struct strmap taken = {0};
    int i = 0;
    EACH (source, json_get(volume, "sources")) {
        if (cJSON_GetArraySize(source) > 1)
            field_forbidden(e, PATH_INDEX(&sources, i),
                            "may not specify more than 1 volume type per source");
        EACH (kind, source) {
            check_paths(kind, &taken, p, e);
        }
        i++;
    }
}

static void check_reference(const cJSON *ref, bool has_namespace, const struct field_path *p,
                            struct field_errors *e)
{
    check_name(text_of(ref, "name"), name_dns_subdomain, PATH_CHILD(p, "name"), e);
    if (has_namespace)
        check_name(text_of(ref, "namespace"), name_dns_label, PATH_CHILD(p, "namespace"), e);
}

void check_named(const cJSON *ref, const struct field_path *p, struct field_errors *e)
{
    check_not_empty(json_get(ref, "name"), PATH_CHILD(p, "name"), e);
}

void check_named_in_namespace(const cJSON *ref, const struct field_path *p, struct field_errors *e)
{
    check_named(ref, p, e);
    check_not_empty(json_get(ref, "namespace"), PATH_CHILD(p, "namespace"), e);
}

/* Before 1.37, only pods needed the reference (kinds/core/pod.c). */
void check_image_source(const cJSON *image, const struct field_path *p, struct field_errors *e)
{
    if (version_reached(37) && !*text_of(image, "reference"))
        field_required(e, PATH_CHILD(p, "reference"), "");
}

void check_secret_reference(const cJSON *ref, const struct field_path *p, struct field_errors *e)
{
    check_reference(ref, true, p, e);
}

void check_secret_name(const cJSON *ref, const struct field_path *p, struct field_errors *e)
{
    check_reference(ref, false, p, e);
}

/* --- persistent volumes --- */

/* The access mode for one pod alone goes with no other. */
static void check_single_pod(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    const cJSON *modes = json_get(spec, "accessModes");
    if (json_has_str(modes, "ReadWriteOncePod") &&
        (json_has_str(modes, "ReadWriteOnce") || json_has_str(modes, "ReadOnlyMany") ||
         json_has_str(modes, "ReadWriteMany")))
        field_forbidden(e, PATH_CHILD(p, "accessModes"),
                        "may not use ReadWriteOncePod with other access modes");
}

/* The volume itself, without what else its specification says. */
static cJSON *source_of(const cJSON *pv)
{
    static const char *const others[] = {"capacity",
                                         "accessModes",
                                         "claimRef",
                                         "persistentVolumeReclaimPolicy",
                                         "storageClassName",
                                         "mountOptions",
                                         "nodeAffinity",
                                         "volumeMode",
                                         "volumeAttributesClassName"};
    cJSON *source = json_dup(json_get(pv, "spec"));
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        json_remove(source, others[i]);
    return source;
}

void validate_persistentvolume(const cJSON *object, const cJSON *old, const struct subresource *sub,
                               struct field_errors *e)
{
    (void)sub;
    const cJSON *spec = json_get(object, "spec"), *capacity = json_get(spec, "capacity");
    const struct field_path at = {SPEC, "capacity", NULL, 0}, csi = {SPEC, "csi", NULL, 0};
    check_single_pod(spec, SPEC, e);
    if (!capacity || !capacity->child)
        field_required(e, &at, "");
    else if (!json_get(capacity, "storage") || capacity->child->next)
        field_not_supported(e, &at, capacity->child->string, "storage");
    if (json_get(spec, "local") && !json_get(spec, "nodeAffinity"))
        field_required(e, PATH_CHILD(SPEC, "nodeAffinity"), "Local volume requires node affinity");
    if (!strcmp(json_str_or(spec, "hostPath.path", ""), "/") &&
        !strcmp(text_of(spec, "persistentVolumeReclaimPolicy"), "Recycle"))
        field_forbidden(e, PATH_CHILD(SPEC, "persistentVolumeReclaimPolicy"),
                        "may not be 'recycle' for a hostPath mount of '/'");
    const cJSON *class = json_get(spec, "volumeAttributesClassName");
    if (class && !*text_of(spec, "volumeAttributesClassName"))
        field_required(e, PATH_CHILD(SPEC, "volumeAttributesClassName"),
                       "an empty string is disallowed");
    if (class && !json_get(spec, "csi"))
        field_required(e, &csi, "has to be specified when using volumeAttributesClassName");
    if (!old)
        return;
    if (json_path(old, "spec.nodeAffinity"))
        check_immutable(spec, json_get(old, "spec"), "nodeAffinity", SPEC, e);
    cleanup_json cJSON *now = source_of(object), *before = source_of(old);
    if (!json_path(before, "csi.controllerExpandSecretRef")) /* may come later */
        json_remove(now, "csi.controllerExpandSecretRef");
    if (!json_equal(now, before))
        field_forbidden(e, PATH_CHILD(SPEC, "persistentvolumesource"),
                        "spec.persistentvolumesource is immutable after creation");
}

/* --- claims --- */

const char *name_claim_resource(const char *s)
{
    const char *why = name_qualified(s);
    return why || !strcmp(s, "storage") || !name_extended_resource(s)
               ? why
               : "must be \"storage\" or have a domain";
}

static void check_data_source(const cJSON *source, const struct field_path *p,
                              struct field_errors *e)
{
    const char *kind = text_of(source, "kind"), *group = text_of(source, "apiGroup"),
               *ns = text_of(source, "namespace");
    if (!source)
        return;
    if (!*text_of(source, "name"))
        field_required(e, PATH_CHILD(p, "name"), "");
    if (!*kind)
        field_required(e, PATH_CHILD(p, "kind"), "");
    if (!*group && strcmp(kind, "PersistentVolumeClaim") != 0)
        field_invalid_str(e, p, kind,
                          "must be 'PersistentVolumeClaim' when referencing the default apiGroup");
    if (*group)
        check_name(group, name_dns_subdomain, PATH_CHILD(p, "apiGroup"), e);
    if (*ns)
        check_name(ns, name_dns_label, PATH_CHILD(p, "namespace"), e);
}

void check_claim(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    static const char *const classes[] = {"storageClassName", "volumeAttributesClassName"};
    const char *size = json_str_or(spec, "resources.requests.storage", "");
    const struct field_path resources = {p, "resources", NULL, 0};
    struct quantity q;
    check_single_pod(spec, p, e);
    if (!*size)
        field_required(e, PATH_KEY(&resources, "storage"), "");
    else if (quantity_parse(size, &q) && q.nano <= 0)
        field_invalid_str(e, PATH_KEY(&resources, "storage"), size, "must be greater than zero");
    for (size_t i = 0; i < ARRAY_LEN(classes); i++) /* "" is a class of its own: none */
        if (*text_of(spec, classes[i]))
            check_name(text_of(spec, classes[i]), name_dns_subdomain, PATH_CHILD(p, classes[i]), e);
    const cJSON *source = json_get(spec, "dataSource"), *ref = json_get(spec, "dataSourceRef");
    check_data_source(source, PATH_CHILD(p, "dataSource"), e);
    check_data_source(ref, PATH_CHILD(p, "dataSourceRef"), e);
    if (!source || !ref)
        return;
    if (*text_of(ref, "namespace"))
        field_invalid_str(e, p, "dataSource",
                          "may not be specified when dataSourceRef.namespace is specified");
    else if (!json_equal(source, ref))
        field_invalid(e, p, source, "must match dataSourceRef");
}

/* The volume's name and a missing class may be filled in. A bound claim may get another size, above
 * what it has already, and another class of attributes. */
void validate_persistentvolumeclaim(const cJSON *object, const cJSON *old,
                                    const struct subresource *sub, struct field_errors *e)
{
    (void)sub;
    if (!old)
        return;
    const cJSON *spec = json_get(object, "spec");
    cleanup_json cJSON *now = json_dup(spec), *before = json_dup(json_get(old, "spec"));
    if (!*text_of(before, "volumeName"))
        json_remove(now, "volumeName");
    if (!json_get(before, "storageClassName"))
        json_remove(now, "storageClassName");
    bool bound = !strcmp(json_str_or(old, "status.phase", ""), "Bound");
    cJSON *const both[] = {now, before};
    for (int i = 0; bound && i < 2; i++) {
        json_remove(both[i], "resources.requests.storage");
        json_remove(both[i], "volumeAttributesClassName");
    }
    if (!json_equal(now, before))
        field_forbidden(e, SPEC,
                        "spec is immutable after creation except resources.requests and "
                        "volumeAttributesClassName for bound claims");
    int64_t size = quantity_text_value(json_str(spec, "resources.requests.storage"));
    if (size < quantity_text_value(json_str(old, "spec.resources.requests.storage")) &&
        size <= quantity_text_value(json_str(old, "status.capacity.storage")))
        field_forbidden(e, PATH_CHILD(SPEC, "resources.requests.storage"),
                        "field can not be less than status.capacity");
    if (json_path(old, "status.currentVolumeAttributesClassName") &&
        *json_str_or(old, "spec.volumeAttributesClassName", "") &&
        !*text_of(spec, "volumeAttributesClassName"))
        field_forbidden(
            e, PATH_CHILD(SPEC, "volumeAttributesClassName"),
            "update to %s is forbidden when status.currentVolumeAttributesClassName is not nil",
            json_get(spec, "volumeAttributesClassName") ? "empty string" : "nil");
}
