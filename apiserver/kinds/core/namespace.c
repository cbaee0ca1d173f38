/* Namespaces. */
#include <string.h>
#include "apiserver/kinds/kind.h"

static const struct subresource subs_namespace[] = {
    {"finalize", .verbs = VERB_UPDATE},
    SUB_STATUS,
    SUB_END,
};

static const struct resource_column columns_namespace[] = {
    COL_NAME,
    COL("Status", "Phase of the namespace."),
    COL_AGE,
    COL_END,
};

static void row_namespace(const cJSON *ns, cJSON *cells)
{
    cell_name(cells, ns);
    cell_str(cells, json_str(ns, "status.phase"));
    cell_age(cells, json_str(ns, "metadata.creationTimestamp"));
}

static bool namespace_prepare(cJSON *ns, const cJSON *old, const struct subresource *sub,
                              struct error **err)
{
    (void)err;
    if (!old) {
        cJSON *status = cJSON_CreateObject();
        json_map_set_str(status, "phase", "Active");
        json_map_set(ns, "status", status);
        if (!json_has_str(json_path(ns, "spec.finalizers"), "kubernetes"))
            cJSON_AddItemToArray(json_ensure_array(ns, "spec.finalizers"),
                                 cJSON_CreateString("kubernetes"));
    } else if (!sub) {
        /* Only /finalize may change them. */
        copy_field(ns, old, "spec.finalizers");
    }
    json_map_set_str(json_ensure_object(ns, "metadata.labels"), "kubernetes.io/metadata.name",
                     json_str(ns, "metadata.name"));
    return true;
}

static void default_namespace(cJSON *object)
{
    default_string(default_object(object, "status"), "phase", "Active");
    cJSON *meta = default_object(object, "metadata");
    const char *name = json_str_or(meta, "name", "");
    if (!*name)
        return;
    cJSON *labels = default_object(meta, "labels");
    if (labels)
        json_map_set_str(labels, "kubernetes.io/metadata.name", name);
}

static void validate_namespace(const cJSON *object, const cJSON *old, const struct subresource *sub,
                               struct field_errors *e)
{
    (void)old;
    check_finalizer_names(json_path(object, "spec.finalizers"), PATH_CHILD(SPEC, "finalizers"), e);
    if (!subresource_is_status(sub))
        return;
    const char *phase = json_str_or(object, "status.phase", "");
    bool deleting = json_path(object, "metadata.deletionTimestamp") != NULL;
    if (strcmp(phase, deleting ? "Terminating" : "Active") != 0)
        field_invalid_str(e, PATH_CHILD(PATH_ROOT("status"), "Phase"), phase,
                          deleting ? "may only be 'Terminating' if `deletionTimestamp` is not empty"
                                   : "may only be 'Active' if `deletionTimestamp` is empty");
}

static void namespace_begin_deletion(cJSON *ns)
{
    json_set_str(ns, "status.phase", "Terminating");
}

/* The namespace controller takes the finalizer "kubernetes" away when the content is gone. */
static bool namespace_is_held(const cJSON *ns)
{
    return cJSON_GetArraySize(json_path(ns, "spec.finalizers")) > 0;
}

static struct resource resource_namespaces = {
    .group = "",
    .version = "v1",
    .kind = "Namespace",
    .plural = "namespaces",
    .singular = "namespace",
    .short_names = NAMES("ns"),
    .verbs = VERBS_ALL & ~VERB_DELETECOLLECTION,
    .subresources = subs_namespace,
    .storage_prefix = "namespaces",
    .columns = columns_namespace,
    .row = row_namespace,
    .field_selectors = NAMES("status.phase"),
    .has_status = true,
    .prepare = namespace_prepare,
    .set_defaults = default_namespace,
    .validate = validate_namespace,
    .validates_status = true,
    .is_namespace = true,
    .begin_deletion = namespace_begin_deletion,
    .is_held = namespace_is_held,
};

struct resource *const kinds_core_namespace[] = {&resource_namespaces, NULL};
