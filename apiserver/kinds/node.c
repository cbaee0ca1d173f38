/* RuntimeClasses. */
#include "apiserver/kinds/kind.h"

static const struct resource_column columns_runtimeclass[] = {
    COL_NAME,
    COL("Handler", "Name that the container runtime knows."),
    COL_AGE,
    COL_END,
};

static void row_runtimeclass(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_path(cells, o, "handler", "");
    cell_created(cells, o);
}

static struct resource resource_runtimeclasses = {
    .group = "node.k8s.io",
    .version = "v1",
    .kind = "RuntimeClass",
    .plural = "runtimeclasses",
    .singular = "runtimeclass",
    .verbs = VERBS_ALL,
    .storage_prefix = "runtimeclasses",
    .columns = columns_runtimeclass,
    .row = row_runtimeclass,
    .needs_resource_version = true,
    .any_finalizers = true,
};

struct resource *const kinds_node[] = {&resource_runtimeclasses, NULL};
