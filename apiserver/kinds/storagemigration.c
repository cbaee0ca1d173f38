/* StorageVersionMigrations. */
#include "apiserver/kinds/kind.h"
#include "common/api/conditions.h"

/* --- checks that the schema names --- */

void check_migration(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    const cJSON *named = json_get(spec, "resource");
    const struct field_path *at = PATH_CHILD(p, "resource");
    if (!*text_of(named, "resource"))
        field_required(e, PATH_CHILD(at, "resource"), "resource is required to be set");
    else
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

static void check_outcome(const cJSON *object, const cJSON *old, struct field_errors *e)
{
    const struct field_path *at = PATH_ROOT("status.conditions");
    const cJSON *conditions = json_path(object, "status.conditions");
    bool succeeded = condition_is(object, "Succeeded", "True");
    bool failed = condition_is(object, "Failed", "True");
    if (succeeded && failed)
        field_invalid(e, at, conditions,
                      "Both success and failed conditions cannot be true at the same time");
    if (!succeeded && condition_is(old, "Succeeded", "True"))
        field_invalid(e, at, conditions,
                      "Success condition cannot be set to false once it is true");
    if (!failed && condition_is(old, "Failed", "True"))
        field_invalid(e, at, conditions, "Failed condition cannot be set to false once it is true");
}

static void validate_migration(const cJSON *object, const cJSON *old, const struct subresource *sub,
                               struct field_errors *e)
{
    if (!subresource_is_status(sub))
        return;
    const struct field_path *at = PATH_ROOT("status.resourceVersion");
    const char *version = json_str_or(object, "status.resourceVersion", "");
    const char *before = json_str_or(old, "status.resourceVersion", "");
    if (*version == '0' || version[strspn(version, "0123456789")])
        field_invalid_str(e, at, version, "resource version is not well formed: %s", version);
    if (*before && !same_text(before, version))
        field_invalid_str(e, at, version, "field is immutable");
    check_outcome(object, old, e);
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
    .validates_status = true,
    .prepare = workload_prepare,
    .validate = validate_migration,
};

struct resource *const kinds_storagemigration[] = {&resource_storageversionmigrations, NULL};
