/* PriorityClasses. */
#include <string.h>
#include "apiserver/kinds/kind.h"

static const struct resource_column columns_priorityclass[] = {
    COL_NAME,
    COLI("Value", "Priority of pods of this class."),
    {"Global-Default", "boolean", "", "Whether pods without a class get this one.", 0},
    COL_AGE,
    COL("PreemptionPolicy", "Whether pods of this class may take others' place."),
    COL_END,
};

static void row_priorityclass(const cJSON *class, cJSON *cells)
{
    cell_name(cells, class);
    cell_int(cells, json_int(class, "value", 0));
    cJSON_AddItemToArray(cells, cJSON_CreateBool(json_bool(class, "globalDefault", false)));
    cell_age(cells, json_str(class, "metadata.creationTimestamp"));
    cell_str(cells, json_str_or(class, "preemptionPolicy", "PreemptLowerPriority"));
}

static void default_priorityclass(cJSON *o)
{
    default_missing(o, "preemptionPolicy", "PreemptLowerPriority");
    default_int(o, "value", 0);
}

enum { HIGHEST_USER_PRIORITY = 1000000000 };

static void validate_priorityclass(const cJSON *class, const cJSON *old,
                                   const struct subresource *sub, struct field_errors *e)
{
    (void)old, (void)sub;
    const char *name = json_str_or(class, "metadata.name", "");
    bool system = !strcmp(name, "system-cluster-critical") || !strcmp(name, "system-node-critical");
    if (!strncmp(name, "system-", 7) && !system)
        field_forbidden(e, PATH_CHILD(PATH_ROOT("metadata"), "name"),
                        "priority class names with 'system-' prefix are reserved for system use "
                        "only. error: %s is "
                        "not a known system priority class",
                        name);
    if (json_int(class, "value", 0) > HIGHEST_USER_PRIORITY && !system)
        field_forbidden(e, PATH_ROOT("value"),
                        "maximum allowed value of a user defined priority is %d",
                        HIGHEST_USER_PRIORITY);
}

/* As in Kubernetes, its generation stays 1. */
static bool prepare_priorityclass(cJSON *class, const cJSON *old, const struct subresource *sub,
                                  struct error **err)
{
    (void)sub, (void)err;
    if (!old)
        json_set_int(class, "metadata.generation", 1);
    return true;
}

static struct resource resource_priorityclasses = {
    .group = "scheduling.k8s.io",
    .version = "v1",
    .kind = "PriorityClass",
    .plural = "priorityclasses",
    .singular = "priorityclass",
    .short_names = NAMES("pc"),
    .verbs = VERBS_ALL,
    .storage_prefix = "priorityclasses",
    .columns = columns_priorityclass,
    .row = row_priorityclass,
    .prepare = prepare_priorityclass,
    .set_defaults = default_priorityclass,
    .validate = validate_priorityclass,
    .defaults_stored = true,
};

struct resource *const kinds_scheduling[] = {&resource_priorityclasses, NULL};
