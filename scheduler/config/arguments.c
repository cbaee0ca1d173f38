/* Applies the arguments of plugins to a profile, with kube-scheduler's defaults for what is left
 * out. The schema has checked each field by itself; what depends on several fields is checked
 * here. The profile keeps pointers into the configuration's JSON. */
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/program/features.h"
#include "scheduler/config/profiles.h"
#include "scheduler/config/schema.h"

#define REFUSE(err, ...) (error_setf(err, __VA_ARGS__), false)

/* --- resources --- */

static void add_resource(struct scored_resources *r, const char *name, int64_t weight)
{
    r->items[r->count++] = (struct scored_resource){
        .kind = same_text(name, "cpu")                 ? RESOURCE_CPU
                : same_text(name, "memory")            ? RESOURCE_MEMORY
                : same_text(name, "ephemeral-storage") ? RESOURCE_STORAGE
                                                       : RESOURCE_SCALAR,
        .name = name,
        .weight = weight ? weight : 1,
    };
}

static bool read_resources(struct scored_resources *r, const cJSON *list, struct error **err)
{
    if (cJSON_GetArraySize(list) > SCORED_RESOURCES_MAX)
        return REFUSE(err, "at most %d resources can be scored", SCORED_RESOURCES_MAX);
    const cJSON *item;
    cJSON_ArrayForEach (item, list)
        add_resource(r, json_str(item, "name"), json_int(item, "weight", 0));
    if (!r->count) {
        add_resource(r, "cpu", 1);
        add_resource(r, "memory", 1);
    }
    return true;
}

/* Connects the points with straight lines, and continues level beyond the first and the last. */
static bool read_shape(int64_t *shape, const cJSON *points, struct error **err)
{
    int64_t last_x = -1, last_y = 0;
    const cJSON *point;
    cJSON_ArrayForEach (point, points) {
        int64_t x = json_int(point, "utilization", 0), y = 10 * json_int(point, "score", 0);
        if (x <= last_x)
            return REFUSE(err, "the utilization values of the shape must increase");
        for (int64_t at = last_x + 1; at <= UTILIZATION_MAX; at++)
            shape[at] =
                last_x < 0 || at > x ? y : last_y + (y - last_y) * (at - last_x) / (x - last_x);
        last_x = x;
        last_y = y;
    }
    return true;
}

static bool read_fit(struct profile *p, const cJSON *args, struct error **err)
{
    const char *type = json_str_or(args, "scoringStrategy.type", "LeastAllocated");
    const cJSON *shape = json_path(args, "scoringStrategy.requestedToCapacityRatio.shape"), *group;
    p->strategy = same_text(type, "LeastAllocated")  ? LEAST_ALLOCATED
                  : same_text(type, "MostAllocated") ? MOST_ALLOCATED
                                                     : REQUESTED_TO_CAPACITY_RATIO;
    if ((p->strategy == REQUESTED_TO_CAPACITY_RATIO) != (shape != NULL))
        return REFUSE(err, "requestedToCapacityRatio must be set if, and only if, the strategy is "
                           "RequestedToCapacityRatio");
    p->ignored_resources = json_get(args, "ignoredResources");
    p->ignored_groups = json_get(args, "ignoredResourceGroups");
    cJSON_ArrayForEach (group, p->ignored_groups)
        if (strchr(group->valuestring, '/'))
            return REFUSE(err, "the resource group \"%s\" contains a slash", group->valuestring);
    return read_shape(p->shape, shape, err) &&
           read_resources(&p->fit_resources, json_path(args, "scoringStrategy.resources"), err);
}

static bool read_balanced(struct profile *p, const cJSON *args, struct error **err)
{
    return read_resources(&p->balanced_resources, json_get(args, "resources"), err);
}

/* --- affinity and spreading --- */

static bool has_right_values(const cJSON *requirement)
{
    const char *comparison = json_str(requirement, "operator");
    const cJSON *values = json_get(requirement, "values");
    int count = cJSON_GetArraySize(values);
    if (!one_of(comparison, "Gt,Lt"))
        return one_of(comparison, "In,NotIn") == (count > 0);
    const char *digits = count == 1 ? values->child->valuestring : "";
    digits += *digits == '-';
    return *digits && !digits[strspn(digits, "0123456789")];
}

static bool check_node_term(const cJSON *term, struct error **err)
{
    const cJSON *list, *requirement;
    cJSON_ArrayForEach (list, term)
        cJSON_ArrayForEach (requirement, list)
            if (!has_right_values(requirement))
                return REFUSE(err,
                              "addedAffinity: the values for \"%s\" do not suit the operator %s",
                              json_str(requirement, "key"), json_str(requirement, "operator"));
    return true;
}

static bool read_node_affinity(struct profile *p, const cJSON *args, struct error **err)
{
    p->added_required =
        json_path(args, "addedAffinity.requiredDuringSchedulingIgnoredDuringExecution");
    p->added_preferred =
        json_path(args, "addedAffinity.preferredDuringSchedulingIgnoredDuringExecution");
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(p->added_required, "nodeSelectorTerms"))
        if (!check_node_term(item, err))
            return false;
    cJSON_ArrayForEach (item, p->added_preferred)
        if (!check_node_term(json_get(item, "preference"), err))
            return false;
    return true;
}

static bool read_spread(struct profile *p, const cJSON *args, struct error **err)
{
    p->system_spreading = same_text(json_str_or(args, "defaultingType", "System"), "System");
    p->default_constraints = json_get(args, "defaultConstraints");
    cleanup_strmap struct strmap seen = {0};
    const cJSON *item;
    cJSON_ArrayForEach (item, p->default_constraints) {
        const char *when = json_str(item, "whenUnsatisfiable");
        cleanup_free char *pair = mem_printf("%s, %s", json_str(item, "topologyKey"), when);
        if (p->system_spreading)
            return REFUSE(err, "defaultConstraints needs defaultingType: List");
        if (json_get(item, "labelSelector"))
            return REFUSE(err, "a default constraint must not have a labelSelector, because it is "
                               "derived for each pod");
        if (!strmap_add(&seen, pair))
            return REFUSE(err, "defaultConstraints has {%s} twice", pair);
        p->has_hard_defaults |= same_text(when, "DoNotSchedule");
    }
    return true;
}

static bool read_pod_affinity(struct profile *p, const cJSON *args, struct error **err)
{
    (void)err;
    p->hard_affinity_weight = json_int(args, "hardPodAffinityWeight", 1);
    p->ignores_existing_preferences = json_bool(args, "ignorePreferredTermsOfExistingPods", false);
    return true;
}

/* --- the others --- */

static bool read_preemption(struct profile *p, const cJSON *args, struct error **err)
{
    p->candidate_percentage = json_int(args, "minCandidateNodesPercentage", 10);
    p->candidate_minimum = json_int(args, "minCandidateNodesAbsolute", 100);
    return p->candidate_percentage || p->candidate_minimum ||
           REFUSE(err,
                  "minCandidateNodesPercentage and minCandidateNodesAbsolute cannot both be 0");
}

static bool read_volume_binding(struct profile *p, const cJSON *args, struct error **err)
{
    p->volume_timeout_ms = 1000 * json_int(args, "bindTimeoutSeconds", 600);
    for (int at = 0; at <= UTILIZATION_MAX; at++) /* by default, the most free space wins */
        p->volume_shape[at] = UTILIZATION_MAX - at;
    return read_shape(p->volume_shape, json_get(args, "shape"), err);
}

static bool read_devices(struct profile *p, const cJSON *args, struct error **err)
{
    (void)err;
    component_parse_duration(json_str_or(args, "filterTimeout", "10s"),
                             &p->device_filter_timeout_ms);
    component_parse_duration(json_str_or(args, "bindingTimeout", "10m"), &p->device_timeout_ms);
    return true;
}

/* Each is called once for each profile, with NULL if the plugin has no arguments there. */
static const struct {
    const char *plugin;
    bool (*read)(struct profile *p, const cJSON *args, struct error **err);
} readers[] = {
    {"NodeResourcesFit", read_fit},          {"NodeResourcesBalancedAllocation", read_balanced},
    {"NodeAffinity", read_node_affinity},    {"PodTopologySpread", read_spread},
    {"InterPodAffinity", read_pod_affinity}, {"DefaultPreemption", read_preemption},
    {"VolumeBinding", read_volume_binding},  {"DynamicResources", read_devices},
};

static bool check_entry(cJSON *entry, const char *path, struct strmap *arguments,
                        struct buf *without_effect, struct error **err)
{
    static const struct field no_fields[] = {{0}};
    const char *name = json_str(entry, "name");
    if (!plugin_exists(name))
        return REFUSE(err, "%s: the plugin \"%s\" does not exist", path, name);
    if (strmap_has(arguments, name))
        return REFUSE(err, "%s: the plugin \"%s\" is configured twice", path, name);
    cJSON *args = json_get(entry, "args");
    strmap_put(arguments, name, args);
    const struct field *fields = schema_of_arguments(name);
    cleanup_free char *args_path = mem_printf("%s.args", path);
    if (json_get(args, "shape") && !feature_enabled(FEATURE_StorageCapacityScoring))
        schema_note(without_effect, args_path, "shape");
    return !args || schema_check(args, fields ? fields : no_fields, args_path, without_effect, err);
}

bool profile_read_arguments(struct profile *p, cJSON *plugin_config, const char *path,
                            struct buf *without_effect, struct error **err)
{
    cleanup_strmap struct strmap arguments = {0};
    cJSON *entry;
    cJSON_ArrayForEach (entry, plugin_config) {
        cleanup_free char *entry_path = mem_printf("%s.pluginConfig[%zu]", path, arguments.count);
        if (!check_entry(entry, entry_path, &arguments, without_effect, err))
            return false;
    }
    for (size_t i = 0; i < ARRAY_LEN(readers); i++) {
        if (!readers[i].read(p, strmap_get(&arguments, readers[i].plugin), err)) {
            error_wrap(err, "%s.pluginConfig of %s", path, readers[i].plugin);
            return false;
        }
    }
    return true;
}
