/* HorizontalPodAutoscalers of autoscaling/v2 and v1: columns, defaults and validation. They are
 * stored as v2, and versions.c converts them to v1 and back. A v1 object is validated after its
 * conversion, so all checks here speak of v2's fields. */
#include <string.h>
#include "apiserver/kinds/kind.h"
#include "common/api/quantity.h"
#include "common/program/features.h"

/* --- HorizontalPodAutoscaler --- */

/* The member of a metric that carries its details. */
static const cJSON *metric_source(const cJSON *metric)
{
    static const char *const members[] = {"resource", "containerResource", "pods", "object",
                                          "external"};
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        const cJSON *s = json_get(metric, members[i]);
        if (s)
            return s;
    }
    return NULL;
}

static void add_current(struct buf *b, const cJSON *current, const cJSON *target)
{
    const char *type = json_str_or(target, "type", "");
    if (!strcmp(type, "Utilization") && json_path(current, "averageUtilization"))
        buf_printf(b, "%lld%%", (long long)json_int(current, "averageUtilization", 0));
    else if (!strcmp(type, "AverageValue"))
        buf_adds(b, json_str_or(current, "averageValue", "<unknown>"));
    else
        buf_adds(b, json_str_or(current, "value", "<unknown>"));
}

/* The value of a metric's target: "80%", "100m (avg)". */
static void add_target(struct buf *b, const cJSON *target)
{
    const char *type = json_str_or(target, "type", "");
    if (!strcmp(type, "Utilization"))
        buf_printf(b, "%lld%%", (long long)json_int(target, "averageUtilization", 0));
    else if (!strcmp(type, "AverageValue"))
        buf_printf(b, "%s", json_str_or(target, "averageValue", "<auto>"));
    else
        buf_printf(b, "%s", json_str_or(target, "value", "<auto>"));
}

static void row_horizontalpodautoscaler(const cJSON *o, cJSON *cells)
{
    enum { SHOWN = 2 };
    cleanup_buf struct buf reference = {0}, targets = {0};
    buf_printf(&reference, "%s/%s", json_str_or(o, "spec.scaleTargetRef.kind", ""),
               json_str_or(o, "spec.scaleTargetRef.name", ""));
    const cJSON *metrics = json_path(o, "spec.metrics"), *m;
    int i = 0, count = cJSON_GetArraySize(metrics);
    cJSON_ArrayForEach (m, metrics) {
        if (i == SHOWN) {
            buf_printf(&targets, " + %d more...", count - SHOWN);
            break;
        }
        const cJSON *source = metric_source(m), *target = json_get(source, "target");
        const cJSON *now =
            metric_source(cJSON_GetArrayItem(json_path(o, "status.currentMetrics"), i));
        if (i++)
            buf_adds(&targets, ", ");
        const char *name = json_str(source, "name");
        if (name)
            buf_printf(&targets, "%s: ", name);
        add_current(&targets, json_get(now, "current"), target);
        buf_addc(&targets, '/');
        add_target(&targets, target);
        if (!strcmp(json_str_or(target, "type", ""), "AverageValue") && !name)
            buf_adds(&targets, " (avg)");
    }
    cell_name(cells, o);
    cell_str(cells, buf_str(&reference));
    cell_str(cells, count ? buf_str(&targets) : "<none>");
    cell_path(cells, o, "spec.minReplicas", "<unset>");
    cell_path(cells, o, "spec.maxReplicas", "0");
    cell_int(cells, json_int(o, "status.currentReplicas", 0));
    cell_created(cells, o);
}

static const struct resource_column columns_horizontalpodautoscaler[] = {
    COL_NAME,
    COL("Reference", "What is scaled."),
    COL("Targets", "Measured and wanted values of the metrics."),
    COL("MinPods", "Least number of pods."),
    COL("MaxPods", "Greatest number of pods."),
    COLI("Replicas", "Number of pods now."),
    COL_AGE,
    COL_END,
};

static void default_scaling_rules(cJSON *rules, bool up)
{
    default_missing(rules, "selectPolicy", "Max");
    if (up)
        default_int(rules, "stabilizationWindowSeconds", 0);
    if (json_get(rules, "policies"))
        return;
    cJSON *policies = cJSON_AddArrayToObject(rules, "policies");
    for (int i = up ? 0 : 1; i < 2; i++) {
        cJSON *p = cJSON_CreateObject();
        cJSON_AddStringToObject(p, "type", i ? "Percent" : "Pods");
        cJSON_AddNumberToObject(p, "value", i ? 100 : 4);
        cJSON_AddNumberToObject(p, "periodSeconds", 15);
        cJSON_AddItemToArray(policies, p);
    }
}

static void default_horizontalpodautoscaler(cJSON *o)
{
    cJSON *spec = default_object(o, "spec");
    default_int(spec, "minReplicas", 1);
    if (spec && !cJSON_GetArraySize(json_get(spec, "metrics"))) {
        cJSON *m = cJSON_CreateObject();
        json_set_str(m, "type", "Resource");
        json_set_str(m, "resource.name", "cpu");
        json_set_str(m, "resource.target.type", "Utilization");
        json_set_int(m, "resource.target.averageUtilization", 80);
        cJSON_AddItemToArray(json_ensure_array(spec, "metrics"), m);
    }
    cJSON *behavior = json_get(spec, "behavior");
    if (cJSON_IsObject(behavior)) { /* both directions get defaults */
        default_scaling_rules(json_ensure_object(behavior, "scaleUp"), true);
        default_scaling_rules(json_ensure_object(behavior, "scaleDown"), false);
    }
}

/* What an apiVersion may be. */
enum reference_rule { GROUP_REQUIRED, ANY_VERSION, NO_RULE };

static const char *bad_version(const char *version, enum reference_rule rule)
{
    const char *slash = strchr(version, '/');
    if (rule == NO_RULE)
        return NULL;
    if (slash && strchr(slash + 1, '/'))
        return "unexpected GroupVersion string: ";
    return rule == GROUP_REQUIRED && (!slash || slash == version)
               ? "apiVersion must specify API group"
               : NULL;
}

static void check_reference(const cJSON *target, enum reference_rule rule,
                            const struct field_path *p, struct field_errors *e)
{
    check_name(text_of(target, "kind"), name_path_segment, PATH_CHILD(p, "kind"), e);
    check_name(text_of(target, "name"), name_path_segment, PATH_CHILD(p, "name"), e);
    const char *version = text_of(target, "apiVersion"), *why = bad_version(version, rule);
    if (why)
        field_invalid_str(e, PATH_CHILD(p, "apiVersion"), version, "%s%s", why,
                          why[strlen(why) - 1] == ' ' ? version : "");
}

/* What was accepted before there was a rule may stay. */
static enum reference_rule target_rule(const cJSON *spec, const cJSON *old_spec)
{
    const cJSON *now = json_get(spec, "scaleTargetRef"),
                *old = json_get(old_spec, "scaleTargetRef");
    if (old && !strcmp(text_of(now, "apiVersion"), text_of(old, "apiVersion")) &&
        !strcmp(text_of(now, "kind"), text_of(old, "kind")))
        return NO_RULE;
    return !strcmp(text_of(now, "kind"), "ReplicationController") ? ANY_VERSION : GROUP_REQUIRED;
}

static enum reference_rule described_rule(const cJSON *old_spec)
{
    EACH (m, json_get(old_spec, "metrics")) {
        if (bad_version(json_str_or(m, "object.describedObject.apiVersion", ""), ANY_VERSION))
            return NO_RULE;
    }
    return ANY_VERSION;
}

static const char sources[] = "ContainerResource,External,Object,Pods,Resource";

/* In the order in which one is taken for the metric's own, when there are several. */
static const struct {
    const char *type, *member;
} members[] = {{"Object", "object"},
               {"External", "external"},
               {"Pods", "pods"},
               {"Resource", "resource"},
               {"ContainerResource", "containerResource"}};

static void check_container_resource(const cJSON *source, const struct field_path *p,
                                     struct field_errors *e)
{
    const char *name = text_of(source, "name"), *container = text_of(source, "container");
    if (*name)
        check_format(name, name_container_resource, PATH_CHILD(p, "name"), e);
    if (!*container)
        field_required(e, PATH_CHILD(p, "container"), "must specify a container");
    else
        check_name(container, name_dns_label, PATH_CHILD(p, "container"), e);
}

static void check_identifier(const cJSON *metric, const struct field_path *p,
                             struct field_errors *e)
{
    if (!*text_of(metric, "name"))
        field_required(e, PATH_CHILD(p, "name"), "must specify a metric name");
    else
        check_name(text_of(metric, "name"), name_path_segment, PATH_CHILD(p, "name"), e);
}

static void check_target(const cJSON *target, bool utilization, const struct field_path *p,
                         struct field_errors *e)
{
    static const char types[] = "AverageValue,Utilization,Value";
    const char *type = text_of(target, "type");
    if (!*type)
        field_required(e, PATH_CHILD(p, "type"), "must specify a metric target type");
    if (!one_of(type, types))
        field_invalid_str(e, PATH_CHILD(p, "type"), type,
                          "must be either Utilization, Value, or AverageValue");
    static const char *const values[] = {"value", "averageValue"};
    for (int i = 0; i < 2; i++) {
        const char *text = text_of(target, values[i]);
        struct quantity q;
        if (*text && quantity_parse(text, &q) && q.nano <= 0)
            field_invalid_str(e, PATH_CHILD(p, values[i]), text, "must be positive");
    }
    if (json_get(target, "averageUtilization") && json_int(target, "averageUtilization", 0) < 1)
        field_invalid_int(e, PATH_CHILD(p, "averageUtilization"),
                          json_int(target, "averageUtilization", 0), "must be greater than 0");
    bool percent = json_get(target, "averageUtilization"),
         average = json_get(target, "averageValue");
    if (utilization && !percent && !average)
        field_required(e, PATH_CHILD(p, "averageUtilization"),
                       "must set either a target raw value or a target utilization");
    if (utilization && percent && average)
        field_forbidden(e, PATH_CHILD(p, "averageValue"),
                        "may not set both a target raw value and a target utilization");
}

static void check_source(const char *type, const cJSON *source, enum reference_rule rule,
                         const struct field_path *p, struct field_errors *e)
{
    bool resource = one_of(type, "Resource,ContainerResource");
    const struct field_path metric = {p, "metric", NULL, 0}, target = {p, "target", NULL, 0};
    if (resource && !*text_of(source, "name"))
        field_required(e, PATH_CHILD(p, "name"), "must specify a resource name");
    if (!strcmp(type, "ContainerResource"))
        check_container_resource(source, p, e);
    if (!strcmp(type, "Object"))
        check_reference(json_get(source, "describedObject"), rule, PATH_CHILD(p, "describedObject"),
                        e);
    if (!resource)
        check_identifier(json_get(source, "metric"), &metric, e);
    const cJSON *t = json_get(source, "target");
    check_target(t, resource, &target, e);
    bool value = json_get(t, "value"), average = json_get(t, "averageValue");
    if (!strcmp(type, "Pods") && !average)
        field_required(e, PATH_CHILD(&target, "averageValue"),
                       "must specify a positive target averageValue");
    if (!strcmp(type, "Object") && !value && !average)
        field_required(e, PATH_CHILD(&target, "averageValue"),
                       "must set either a target value or averageValue");
    if (!strcmp(type, "External") && !value && !average)
        field_required(e, PATH_CHILD(&target, "averageValue"),
                       "must set either a target value for metric or a per-pod target");
    if (!strcmp(type, "External") && value && average)
        field_forbidden(e, PATH_CHILD(&target, "value"),
                        "may not set both a target value for metric and a per-pod target");
}

static void check_metric(const cJSON *m, enum reference_rule rule, const struct field_path *p,
                         struct field_errors *e)
{
    const char *type = text_of(m, "type");
    int present = 0;
    if (!*type)
        field_required(e, PATH_CHILD(p, "type"), "must specify a metric source type");
    if (!one_of(type, sources))
        field_not_supported(e, PATH_CHILD(p, "type"), type, sources);
    for (size_t k = 0; k < ARRAY_LEN(members); k++) {
        const cJSON *source = json_get(m, members[k].member);
        if (source && !present++)
            check_source(members[k].type, source, rule, PATH_CHILD(p, members[k].member), e);
    }
    for (size_t k = 0; k < ARRAY_LEN(members); k++) {
        bool own = !strcmp(type, members[k].type), there = json_get(m, members[k].member);
        if (own && !there)
            field_required(e, PATH_CHILD(p, members[k].member),
                           "must populate information for the given metric source");
        if (!own && there && present > 1)
            field_forbidden(e, PATH_CHILD(p, members[k].member),
                            "must populate the given metric source only");
    }
}

static void validate_horizontalpodautoscaler(const cJSON *object, const cJSON *old,
                                             const struct subresource *sub, struct field_errors *e)
{
    (void)sub;
    const cJSON *spec = json_get(object, "spec"), *old_spec = json_get(old, "spec");
    int64_t min = json_int(spec, "minReplicas", 1), max = json_int(spec, "maxReplicas", 0);
    int least =
        feature_enabled(FEATURE_HPAScaleToZero) || !json_int(old_spec, "minReplicas", 1) ? 0 : 1;
    if (min < least)
        field_invalid_int(e, PATH_CHILD(SPEC, "minReplicas"), min,
                          "must be greater than or equal to %d", least);
    if (!max)
        field_required(e, PATH_CHILD(SPEC, "maxReplicas"), "must be set and greater than 0");
    else if (max < 1)
        field_invalid_int(e, PATH_CHILD(SPEC, "maxReplicas"), max,
                          "must be greater than or equal to 1");
    if (max < min)
        field_invalid_int(e, PATH_CHILD(SPEC, "maxReplicas"), max,
                          "must be greater than or equal to `minReplicas`");
    check_reference(json_get(spec, "scaleTargetRef"), target_rule(spec, old_spec),
                    PATH_CHILD(SPEC, "scaleTargetRef"), e);
    const struct field_path metrics = {SPEC, "metrics", NULL, 0};
    const enum reference_rule described = described_rule(old_spec);
    int i = 0;
    bool measures_without_pods = false;
    EACH (m, json_get(spec, "metrics")) {
        check_metric(m, described, PATH_INDEX(&metrics, i++), e);
        measures_without_pods |= one_of(text_of(m, "type"), "Object,External");
    }
    if (!min && !measures_without_pods)
        field_forbidden(
            e, &metrics,
            "must specify at least one Object or External metric to support scaling to zero replicas");
}

static struct resource resource_horizontalpodautoscalers = {
    .group = "autoscaling",
    .version = "v2",
    .kind = "HorizontalPodAutoscaler",
    .plural = "horizontalpodautoscalers",
    .singular = "horizontalpodautoscaler",
    .short_names = NAMES("hpa"),
    .categories = NAMES("all"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .row = row_horizontalpodautoscaler,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "horizontalpodautoscalers",
    .columns = columns_horizontalpodautoscaler,
    .has_status = true,
    .prepare = autoscaler_prepare,
    .set_defaults = default_horizontalpodautoscaler,
    .defaults_stored = true, /* a behavior that was written through v1 */
    .validate = validate_horizontalpodautoscaler,
};

/* --- HorizontalPodAutoscaler of autoscaling/v1 --- */

static void row_horizontalpodautoscaler_v1(const cJSON *o, cJSON *cells)
{
    cleanup_buf struct buf reference = {0}, targets = {0};
    buf_printf(&reference, "%s/%s", json_str_or(o, "spec.scaleTargetRef.kind", ""),
               json_str_or(o, "spec.scaleTargetRef.name", ""));
    const cJSON *wanted = json_path(o, "spec.targetCPUUtilizationPercentage"),
                *now = json_path(o, "status.currentCPUUtilizationPercentage");
    if (now)
        buf_printf(&targets, "cpu: %d%%/", now->valueint);
    else
        buf_adds(&targets, "cpu: <unknown>/");
    if (wanted)
        buf_printf(&targets, "%d%%", wanted->valueint);
    cell_name(cells, o);
    cell_str(cells, buf_str(&reference));
    cell_str(cells, wanted ? buf_str(&targets) : "<none>");
    cell_path(cells, o, "spec.minReplicas", "<unset>");
    cell_path(cells, o, "spec.maxReplicas", "0");
    cell_int(cells, json_int(o, "status.currentReplicas", 0));
    cell_created(cells, o);
}

static void default_horizontalpodautoscaler_v1(cJSON *o)
{
    cJSON *spec = default_object(o, "spec");
    default_int(spec, "minReplicas", 1);
    if (!json_get(json_path(o, "metadata.annotations"), "autoscaling.alpha.kubernetes.io/metrics"))
        default_int(spec, "targetCPUUtilizationPercentage", 80);
}

static struct resource resource_horizontalpodautoscalers_v1 = {
    .group = "autoscaling",
    .version = "v1",
    .kind = "HorizontalPodAutoscaler",
    .plural = "horizontalpodautoscalers",
    .singular = "horizontalpodautoscaler",
    .short_names = NAMES("hpa"),
    .categories = NAMES("all"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .row = row_horizontalpodautoscaler_v1,
    .stored_as = &resource_horizontalpodautoscalers,
    .from_stored = autoscaler_v1_from_v2,
    .to_stored = autoscaler_v2_from_v1,
    .validate_as_stored = true,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "horizontalpodautoscalers",
    .columns = columns_horizontalpodautoscaler,
    .has_status = true,
    .prepare = autoscaler_v1_prepare,
    .set_defaults = default_horizontalpodautoscaler_v1,
};

struct resource *const kinds_autoscaling[] = {&resource_horizontalpodautoscalers,
                                              &resource_horizontalpodautoscalers_v1, NULL};
