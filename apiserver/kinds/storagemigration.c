/* StorageVersionMigrations. */
#include "apiserver/kinds/kind.h"

/* --- checks that the schema names --- */

void check_migration(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    const cJSON *named = json_get(spec, "resource");
    const struct field_path *at = PATH_CHILD(p, "resource");
    check_name(text_of(named, "resource"), name_dns1035_label, PATH_CHILD(at, "resource"), e);
    if (*text_of(named, "group"))
        check_name(text_of(named, "group"), name_dns_subdomain, PATH_CHILD(at, "group"), e);
}

/* --- StorageVersionMigration --- */

static const struct resource_column columns_migration[] = {
    COL_NAME,
    COL("Resource", "Resource whose objects are migrated."),
    COL_END,
};

static void row_migration(const cJSON *o, cJSON *cells)
{
    const char *group = json_str_or(o, "spec.resource.group", "");
    cleanup_free char *resource = mem_printf("%s%s%s", json_str_or(o, "spec.resource.resource", ""),
                                             *group ? "." : "", group);
    cell_name(cells, o);
    cell_str(cells, resource);
}

static struct resource resource_storageversionmigrations = {
    .group = "storagemigration.k8s.io",
    .version = "v1beta1",
    .kind = "StorageVersionMigration",
    .plural = "storageversionmigrations",
    .singular = "storageversionmigration",
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "storageversionmigrations",
    .columns = columns_migration,
    .row = row_migration,
    .has_status = true,
    .prepare = workload_prepare,
};

struct resource *const kinds_storagemigration[] = {&resource_storageversionmigrations, NULL};
