/* kube-apiserver keeps storing a kind in its beta version for one release after it became stable,
 * and an object stays in the version of its last write. Most of these versions differ from the
 * stable one only in their name. CustomResourceDefinitions are still stored as v1beta1. */
#include "apiserver/storage/older_versions.h"
#include <string.h>
#include "apiserver/schema/schema.h"
#include "common/json/json.h"
#include "common/base/mem.h"

/* These have the fields, the field numbers and the meaning of their group's v1. */
static const struct {
    const char *group, *version, *kind; /* no kind: all of the group */
} same_as_v1[] = {
    {"admissionregistration.k8s.io", "v1beta1", NULL},
    {"admissionregistration.k8s.io", "v1alpha1", NULL},
    {"apiregistration.k8s.io", "v1beta1", NULL},
    {"batch", "v1beta1", "CronJob"},
    {"coordination.k8s.io", "v1beta1", "Lease"},
    {"flowcontrol.apiserver.k8s.io", "v1beta2", "FlowSchema"},
    {"flowcontrol.apiserver.k8s.io", "v1beta3", NULL},
    {"networking.k8s.io", "v1beta1", "IPAddress"},
    {"networking.k8s.io", "v1beta1", "IngressClass"},
    {"networking.k8s.io", "v1beta1", "ServiceCIDR"},
    {"node.k8s.io", "v1beta1", "RuntimeClass"},
    {"rbac.authorization.k8s.io", "v1beta1", NULL},
    {"resource.k8s.io", "v1beta2", NULL},
    {"scheduling.k8s.io", "v1beta1", "PriorityClass"},
    {"storage.k8s.io", "v1beta1", NULL},
};

static bool is_api_version(const char *api_version, const char *group, const char *version)
{
    size_t length = strlen(group);
    if (!length)
        return strcmp(api_version, version) == 0;
    return strncmp(api_version, group, length) == 0 && api_version[length] == '/' &&
           strcmp(api_version + length + 1, version) == 0;
}

const struct schema_type *older_version_type(const char *api_version, const char *kind)
{
    const struct schema_type *type = schema_find_api_version(api_version, kind);
    for (size_t i = 0; !type && i < ARRAY_LEN(same_as_v1); i++)
        if (is_api_version(api_version, same_as_v1[i].group, same_as_v1[i].version) &&
            (!same_as_v1[i].kind || strcmp(same_as_v1[i].kind, kind) == 0))
            type = schema_find(same_as_v1[i].group, "v1", kind);
    return type;
}

static void move_member(cJSON *from, const char *name, cJSON *to, const char *path)
{
    cJSON *value = cJSON_DetachItemFromObjectCaseSensitive(from, name);
    if (value)
        json_set(to, path, value);
}

/* In v1beta1, what all versions of a definition have in common is written once, in its spec. */
static void convert_definition(cJSON *definition)
{
    static const char *const shared[][2] = {
        {"validation", "schema"},
        {"subresources", "subresources"},
        {"additionalPrinterColumns", "additionalPrinterColumns"},
        {"selectableFields", "selectableFields"}};
    cJSON *spec = json_get(definition, "spec");
    for (size_t i = 0; i < ARRAY_LEN(shared); i++) {
        cleanup_json cJSON *value = cJSON_DetachItemFromObjectCaseSensitive(spec, shared[i][0]);
        EACH (version, json_get(spec, "versions"))
            if (value && cJSON_IsObject(version))
                json_map_set(version, shared[i][1], json_dup(value));
    }
    EACH (version, json_get(spec, "versions"))
        EACH (column, json_get(version, "additionalPrinterColumns"))
            move_member(column, "JSONPath", column, "jsonPath");
    cJSON *conversion = json_get(spec, "conversion");
    move_member(conversion, "webhookClientConfig", conversion, "webhook.clientConfig");
    move_member(conversion, "conversionReviewVersions", conversion,
                "webhook.conversionReviewVersions");
    json_remove(definition, "spec.version");
    if (json_bool(spec, "preserveUnknownFields", true))
        json_set_bool(definition, "spec.preserveUnknownFields", true);
    else
        json_remove(definition, "spec.preserveUnknownFields");
}

cJSON *older_version_convert(const struct resource *resource, const cJSON *object,
                             struct error **err)
{
    const char *api_version = json_str_or(object, "apiVersion", "");
    const char *kind = json_str_or(object, "kind", "");
    const struct schema_type *type = older_version_type(api_version, kind);
    const struct resource *served =
        type ? resource_find_kind(type->group, type->version, kind) : NULL;
    if (served && served->stored_as == resource)
        return resource_to_stored(served, object, err);
    bool is_definition = strcmp(api_version, "apiextensions.k8s.io/v1beta1") == 0 &&
                         strcmp(resource->group, "apiextensions.k8s.io") == 0;
    if (type != resource->type && !is_definition) {
        error_setf(err, "kind \"%s\" of version \"%s\" cannot be converted to %s %s", kind,
                   api_version, resource->version, resource->kind);
        return NULL;
    }
    cJSON *converted = json_dup(object);
    cleanup_free char *own = group_version_text(resource->group, resource->version);
    json_map_set_str(converted, "apiVersion", own);
    if (is_definition)
        convert_definition(converted);
    return converted;
}
