/* Leases. */
#include "apiserver/kinds/kind.h"

static const struct resource_column columns_lease[] = {
    COL_NAME,
    COL("Holder", "Identity of the current holder."),
    COL_AGE,
    COL_END,
};

static void row_lease(const cJSON *lease, cJSON *cells)
{
    cell_name(cells, lease);
    cell_str(cells, json_str(lease, "spec.holderIdentity"));
    cell_age(cells, json_str(lease, "metadata.creationTimestamp"));
}

static struct resource resource_leases = {
    .group = "coordination.k8s.io",
    .version = "v1",
    .kind = "Lease",
    .plural = "leases",
    .singular = "lease",
    .namespaced = true,
    .verbs = VERBS_ALL,
    .storage_prefix = "leases",
    .columns = columns_lease,
    .row = row_lease,
    .create_on_update = true,
    .needs_resource_version = true,
    .any_finalizers = true,
};

struct resource *const kinds_coordination[] = {&resource_leases, NULL};
