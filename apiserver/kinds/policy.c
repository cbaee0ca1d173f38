/* PodDisruptionBudgets. */
#include "apiserver/kinds/kind.h"

/* --- checks that the schema names --- */

void check_budget(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    if (json_get(spec, "minAvailable") && json_get(spec, "maxUnavailable"))
        field_invalid(e, p, spec, "minAvailable and maxUnavailable cannot be both set");
}

/* --- PodDisruptionBudget --- */

static const struct resource_column columns_poddisruptionbudget[] = {
    COL_NAME,
    COL("Min Available", "Pods that must stay available."),
    COL("Max Unavailable", "Pods that may be unavailable."),
    COLI("Allowed Disruptions", "Evictions that are allowed now."),
    COL_AGE,
    COL_END,
};

static void row_poddisruptionbudget(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_path(cells, o, "spec.minAvailable", "N/A");
    cell_path(cells, o, "spec.maxUnavailable", "N/A");
    cell_int(cells, json_int(o, "status.disruptionsAllowed", 0));
    cell_created(cells, o);
}

static struct resource resource_poddisruptionbudgets = {
    .group = "policy",
    .version = "v1",
    .kind = "PodDisruptionBudget",
    .plural = "poddisruptionbudgets",
    .singular = "poddisruptionbudget",
    .short_names = NAMES("pdb"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "poddisruptionbudgets",
    .columns = columns_poddisruptionbudget,
    .row = row_poddisruptionbudget,
    .generation = true,
    .has_status = true,
    .prepare = workload_prepare,
    .needs_resource_version = true,
    .any_finalizers = true,
};

struct resource *const kinds_policy[] = {&resource_poddisruptionbudgets, NULL};
