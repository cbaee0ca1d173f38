/* Decides which plugins a profile runs, by kube-scheduler's rules. `multiPoint` changes the default
 * list, which then applies to each extension point that a plugin has; a point's own lists win over
 * it. Here a plugin prepares its own filter and score, so the points preFilter, preScore, reserve
 * and preBind are only checked to agree with those. */
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "scheduler/config/profiles.h"
#include "scheduler/config/schema.h"
#include "scheduler/framework.h"

static const char *const point_names[] = {"preEnqueue", "queueSort", "preFilter", "filter",
                                          "postFilter", "preScore",  "score",     "reserve",
                                          "permit",     "preBind",   "bind",      "postBind"};
enum point {
    PRE_ENQUEUE,
    QUEUE_SORT,
    PRE_FILTER,
    FILTER,
    POST_FILTER,
    PRE_SCORE,
    SCORE,
    RESERVE,
    PERMIT,
    PRE_BIND,
    BIND,
    POST_BIND,
    POINTS,
};

/* In the order of the default profile. */
static const struct known_plugin {
    const char *name;
    const struct plugin *code;
    const char *points;
    const char *filter_needs, *score_needs; /* the points without which it fails in Kubernetes */
} known[] = {
    {"SchedulingGates", NULL, "preEnqueue", "", ""},
    {"PrioritySort", NULL, "queueSort", "", ""},
    {"NodeUnschedulable", &plugin_node_unschedulable, "filter", "", ""},
    {"NodeName", NULL, "filter", "", ""}, /* a pod that names its node is never scheduled */
    {"TaintToleration", &plugin_taint_toleration, "filter,preScore,score", "", "preScore"},
    {"NodeAffinity", &plugin_node_affinity, "preFilter,filter,preScore,score", "", ""},
    {"NodePorts", &plugin_node_ports, "preFilter,filter", "preFilter", ""},
    {"NodeResourcesFit", &plugin_node_resources_fit, "preFilter,filter,preScore,score", "preFilter",
     ""},
    {"VolumeRestrictions", &plugin_volume_restrictions, "preFilter,filter", "preFilter", ""},
    {"NodeVolumeLimits", &plugin_volume_limits, "preFilter,filter", "", ""},
    {"VolumeBinding", &plugin_volume_binding, "preFilter,filter,preScore,score,reserve,preBind",
     "preFilter,reserve,preBind", ""},
    {"VolumeZone", &plugin_volume_zone, "preFilter,filter", "", ""},
    {"PodTopologySpread", &plugin_pod_topology_spread, "preFilter,filter,preScore,score",
     "preFilter", "preScore"},
    {"InterPodAffinity", &plugin_inter_pod_affinity, "preFilter,filter,preScore,score", "preFilter",
     "preScore"},
    {"DynamicResources", &plugin_dynamic_resources,
     "preEnqueue,preFilter,filter,postFilter,score,reserve,preBind", "preFilter,reserve,preBind",
     ""},
    {"DefaultPreemption", NULL, "preEnqueue,postFilter", "", ""},
    {"NodeResourcesBalancedAllocation", &plugin_balanced_allocation, "preScore,score", "", ""},
    {"ImageLocality", &plugin_image_locality, "score", "", ""},
    {"DefaultBinder", NULL, "bind", "", ""},
    {"NodeDeclaredFeatures", &plugin_declared_features, "preFilter,filter", "preFilter", ""},
};
_Static_assert(ARRAY_LEN(known) <= PLUGINS_MAX, "a list can hold every plugin");

/* Kubernetes has these for features that Skiff lacks. */
#define MISSING_PLUGINS                                                                            \
    "DeferredPodScheduling,GangScheduling,PodGroupPodsCount,TopologyPlacementGenerator"

/* Plugins in order, each at most once. */
struct plugin_list {
    struct listed_plugin {
        const struct known_plugin *plugin;
        int64_t weight;
    } items[PLUGINS_MAX];
    size_t count;
};

/* One of the members of `plugins`. */
struct plugin_set {
    struct plugin_list enabled, disabled;
    bool disables_all;
};

static const struct known_plugin *find_known(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        if (same_text(known[i].name, name))
            return &known[i];
    return NULL;
}

bool plugin_exists(const char *name)
{
    return find_known(name) || one_of(name, MISSING_PLUGINS);
}

static const struct listed_plugin *find_listed(const struct plugin_list *list,
                                               const struct known_plugin *plugin)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->items[i].plugin == plugin)
            return &list->items[i];
    return NULL;
}

static void append_once(struct plugin_list *list, struct listed_plugin item)
{
    if (!find_listed(list, item.plugin))
        list->items[list->count++] = item;
}

static bool is_disabled(const struct plugin_set *set, const struct known_plugin *plugin)
{
    return set->disables_all || find_listed(&set->disabled, plugin);
}

static bool read_set(const cJSON *plugins, const char *point, const char *path,
                     struct plugin_set *set, struct buf *without_effect, struct error **err)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(json_get(plugins, point), "enabled")) {
        const char *name = json_str(item, "name"), *problem = NULL;
        const struct known_plugin *plugin = find_known(name);
        if (one_of(name, MISSING_PLUGINS)) {
            cleanup_free char *where = mem_printf("%s.plugins.%s.enabled", path, point);
            schema_note(without_effect, where, name);
            continue;
        }
        if (!plugin)
            problem = "does not exist";
        else if (!same_text(point, "multiPoint") && !one_of(point, plugin->points))
            problem = "does not have this extension point";
        else if (find_listed(&set->enabled, plugin))
            problem = "is listed twice";
        if (problem) {
            error_setf(err, "%s.plugins.%s: the plugin \"%s\" %s", path, point, name, problem);
            return false;
        }
        int64_t weight = json_int(item, "weight", 0);
        append_once(&set->enabled, (struct listed_plugin){plugin, weight ? weight : 1});
    }
    cJSON_ArrayForEach (item, json_get(json_get(plugins, point), "disabled")) {
        const char *name = json_str(item, "name");
        if (same_text(name, "*")) {
            set->disables_all = true;
        } else if (find_known(name)) {
            append_once(&set->disabled, (struct listed_plugin){find_known(name), 0});
        } else { /* files for older releases disable plugins that no longer exist */
            cleanup_free char *where = mem_printf("%s.plugins.%s.disabled", path, point);
            schema_note(without_effect, where, name);
        }
    }
    return true;
}

/* A default plugin that is enabled again keeps its place, and takes the new weight. */
static struct plugin_list merge_defaults(const struct plugin_set *multi)
{
    struct plugin_list list = {0};
    for (const struct known_plugin *k = known; k < known + ARRAY_LEN(known); k++) {
        const struct listed_plugin *again = find_listed(&multi->enabled, k);
        if (!is_disabled(multi, k))
            append_once(&list,
                        again ? *again : (struct listed_plugin){k, k->code ? k->code->weight : 0});
    }
    for (size_t i = 0; i < multi->enabled.count; i++)
        append_once(&list, multi->enabled.items[i]);
    return list;
}

/* First the point's own plugins that multiPoint has too, then multiPoint's, then its others. */
static struct plugin_list expand_point(const struct plugin_list *multi,
                                       const struct plugin_set *own, const char *point)
{
    struct plugin_list list = {0};
    for (size_t i = 0; i < own->enabled.count; i++)
        if (find_listed(multi, own->enabled.items[i].plugin) &&
            !is_disabled(own, own->enabled.items[i].plugin))
            append_once(&list, own->enabled.items[i]);
    for (size_t i = 0; i < multi->count; i++)
        if (one_of(point, multi->items[i].plugin->points) &&
            !is_disabled(own, multi->items[i].plugin))
            append_once(&list, multi->items[i]);
    for (size_t i = 0; i < own->enabled.count; i++)
        append_once(&list, own->enabled.items[i]);
    return list;
}

static bool check_needs(const struct plugin_list *lists, enum point user, const char *path,
                        struct error **err)
{
    for (size_t i = 0; i < lists[user].count; i++) {
        const struct known_plugin *k = lists[user].items[i].plugin;
        for (size_t point = 0; point < POINTS; point++) {
            if (!one_of(point_names[point], user == FILTER ? k->filter_needs : k->score_needs) ||
                find_listed(&lists[point], k))
                continue;
            error_setf(err, "%s.plugins: \"%s\" is enabled for %s, so it must be for %s too", path,
                       k->name, point_names[user], point_names[point]);
            return false;
        }
    }
    return true;
}

static void apply_lists(struct profile *p, const struct plugin_list *lists)
{
    for (size_t i = 0; i < lists[FILTER].count; i++)
        if (lists[FILTER].items[i].plugin->code)
            p->filters[p->filter_count++] = lists[FILTER].items[i].plugin->code;
    for (size_t i = 0; i < lists[SCORE].count; i++) {
        const struct listed_plugin *item = &lists[SCORE].items[i];
        p->weights[p->scorer_count] = item->weight;
        p->scorers[p->scorer_count++] = item->plugin->code;
    }
    p->preempts = find_listed(&lists[POST_FILTER], find_known("DefaultPreemption"));
    p->deallocates_claims = find_listed(&lists[POST_FILTER], find_known("DynamicResources"));
    p->awaits_claims = find_listed(&lists[PRE_ENQUEUE], find_known("DynamicResources"));
    p->checks_all_resources = find_listed(&lists[FILTER], find_known("NodeResourcesFit"));
}

bool profile_read_plugins(struct profile *p, const cJSON *json, const char *path,
                          struct buf *without_effect, struct error **err)
{
    struct plugin_set multi = {0};
    if (!read_set(json, "multiPoint", path, &multi, without_effect, err))
        return false;
    struct plugin_list defaults = merge_defaults(&multi), lists[POINTS];
    for (size_t point = 0; point < POINTS; point++) {
        struct plugin_set own = {0};
        if (!read_set(json, point_names[point], path, &own, without_effect, err))
            return false;
        lists[point] = expand_point(&defaults, &own, point_names[point]);
    }
    if (!lists[QUEUE_SORT].count || !lists[BIND].count) {
        error_setf(err, "%s.plugins: PrioritySort and DefaultBinder must be enabled", path);
        return false;
    }
    /* The API refuses to bind a pod that has gates, so it waits in any case. */
    if (!find_listed(&lists[PRE_ENQUEUE], find_known("SchedulingGates")))
        schema_note(without_effect, path, "plugins (disabling SchedulingGates)");
    apply_lists(p, lists);
    return check_needs(lists, FILTER, path, err) && check_needs(lists, SCORE, path, err);
}
