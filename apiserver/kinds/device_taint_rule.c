/* DeviceTaintRules (resource.k8s.io). All of their validation is in the schema. */
#include "apiserver/kinds/kind.h"
#include "apiserver/object/metadata.h"
#include "common/base/timefmt.h"

#define TIME_ADDED "spec.taint.timeAdded"

static const struct resource_column columns[] = {
    COL_NAME,
    COL("Key", "Key of the taint."),
    COL("Value", "Value of the taint."),
    COL("Effect", "What the taint does to claims that do not tolerate it."),
    COL("TimeAdded", "Time since the taint got this effect."),
    COL_AGE,
    COL_END,
};

static void fill_row(const cJSON *rule, cJSON *cells)
{
    cell_name(cells, rule);
    cell_path(cells, rule, "spec.taint.key", "");
    cell_path(cells, rule, "spec.taint.value", "");
    cell_path(cells, rule, "spec.taint.effect", "");
    cell_age(cells, json_str(rule, TIME_ADDED));
    cell_created(cells, rule);
}

static void set_time_added(cJSON *rule)
{
    char now[TIME_TEXT_MAX];
    meta_now(now);
    json_set_str(rule, TIME_ADDED, now);
}

static void default_rule(cJSON *rule)
{
    if (!json_str(rule, TIME_ADDED))
        set_time_added(rule);
}

/* Tolerations count from timeAdded, so it starts again with a new effect. */
static bool prepare_rule(cJSON *rule, const cJSON *old, const struct subresource *sub,
                         struct error **err)
{
    if (old && !json_equal_at(rule, old, "spec.taint.effect") &&
        json_equal_at(rule, old, TIME_ADDED))
        set_time_added(rule);
    return workload_prepare(rule, old, sub, err);
}

static struct resource resource_devicetaintrules = {
    .group = "resource.k8s.io",
    .version = "v1",
    .kind = "DeviceTaintRule",
    .plural = "devicetaintrules",
    .singular = "devicetaintrule",
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "devicetaintrules",
    .columns = columns,
    .row = fill_row,
    .has_status = true,
    .status_keeps = "metadata",
    .validates_status = true,
    .generation = true,
    .set_defaults = default_rule,
    .prepare = prepare_rule,
    .returns_deleted = true,
};

struct resource *const kinds_device_taint_rule[] = {&resource_devicetaintrules, NULL};
