#include "controller-manager/cleanup/migrated_definition.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/program/features.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define API         "apiextensions.k8s.io/v1"
#define DEFINITIONS "customresourcedefinitions"
#define CONDITION   "StorageMigrating"

/* *definition is NULL if it does not exist. */
static bool read_definition(struct kube_client *client, const char *name, cJSON **definition,
                            struct error **err)
{
    cleanup_free char *path = kube_path_new(API, DEFINITIONS, NULL, name, NULL);
    cleanup_error struct error *e = NULL;
    *definition = get_or_list(client, path, &e);
    return write_settled(*definition != NULL, &e, "NotFound", err);
}

/* Writes the whole status. A conflict if the definition has changed since it was read. */
static bool write_condition(struct kube_client *client, cJSON *definition, const char *status,
                            const char *reason, const char *message, struct error **err)
{
    if (!version_reached(36))
        return true;
    condition_set(conditions_ensure(definition), CONDITION, status, reason, message);
    json_set_int(condition_of(definition, CONDITION), "observedGeneration",
                 meta_generation(definition));
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_str(patch, "metadata.resourceVersion",
                 json_str(definition, "metadata.resourceVersion"));
    json_set(patch, "status", json_dup(json_get(definition, "status")));
    cleanup_free char *path =
        kube_path_new(API, DEFINITIONS, NULL, meta_name(definition), "status");
    cleanup_json cJSON *answer = kube_merge_patch(client, path, patch, err);
    return answer != NULL;
}

bool migrated_definition_begin(struct kube_client *client, const struct api_resource *r,
                               const char *migration, cJSON **definition, struct error **err)
{
    cleanup_free char *name = mem_printf("%s.%s", r->resource, r->group);
    cleanup_free char *message = mem_printf("Migration %s is running", migration);
    return read_definition(client, name, definition, err) &&
           (!*definition ||
            write_condition(client, *definition, "True", "MigrationRunning", message, err));
}

static void trim_stored_versions(cJSON *definition)
{
    const cJSON *v;
    cJSON *stored = cJSON_CreateArray();
    cJSON_ArrayForEach (v, json_path(definition, "spec.versions"))
        if (json_bool(v, "storage", false))
            cJSON_AddItemToArray(stored, cJSON_CreateString(json_str_or(v, "name", "")));
    json_set(definition, "status.storedVersions", stored);
}

bool migrated_definition_end(struct kube_client *client, const cJSON *definition, bool succeeded,
                             struct error **err)
{
    cleanup_json cJSON *now = NULL;
    if (definition && !read_definition(client, meta_name(definition), &now, err))
        return false;
    if (!now || !json_equal_at(now, definition, "metadata.uid"))
        return true;
    if (!succeeded)
        return write_condition(client, now, "False", "MigrationFailed", "The migration has failed",
                               err);
    const char *message =
        "The migration has succeeded but the stored versions have not been updated due to a generation mismatch";
    if (meta_generation(now) == meta_generation(definition)) {
        trim_stored_versions(now);
        message = "The migration has succeeded and the stored versions have been updated";
    }
    return write_condition(client, now, "False", "MigrationSucceeded", message, err);
}
