/* PodTopologySpread: DoNotSchedule constraints filter out nodes whose domain would exceed maxSkew,
 * and ScheduleAnyway ones score emptier domains higher. The numbers of pods come from the cache's
 * counters (cache/pod_index.h).
 * https://kubernetes.io/docs/concepts/scheduling-eviction/topology-spread-constraints/ */
#include <math.h>
#include "common/base/text.h"
#include "scheduler/framework.h"
#include "scheduler/plugins/spread_defaults.h"

/* Each constraint depends on the keys of all others, so the work grows with the square. */
enum { CONSTRAINTS_MAX = 32 };

struct counted_constraint {
    int max_skew, min_domains;
    bool selects_itself;
    bool by_node; /* a soft constraint on the host name, which counts each node's own pods */
    struct topology *topology;
    const struct node_set *nodes;      /* NULL: all */
    const struct pod_counter *counter; /* NULL: an empty selector, which counts nothing */
    /* Of hard constraints. */
    int32_t lowest, second_lowest; /* counts of two different domains */
    int32_t moved;                 /* by the current trial */
};

struct spread_state {
    struct counted_constraint *items;
    size_t count;
    bool needs_all_keys; /* nodes that lack one of the topology keys do not count */
};

/* --- counting --- */

static struct counted_constraint count_constraint(struct cycle *c,
                                                  const struct spread_constraint *k,
                                                  struct topology **required, size_t required_count)
{
    const struct pod_template *t = c->template;
    struct counted_constraint counted = {
        .max_skew = k->max_skew,
        .min_domains = k->min_domains,
        .selects_itself = label_selector_matches_flat(k->matcher->selector, c->pod->labels->flat),
        .by_node = !k->hard && same_text(k->topology_key, "kubernetes.io/hostname"),
        .topology = topology_get(c->cache, k->topology_key),
    };
    const struct node_set_rules eligible = {
        .pod = t,
        .honor_affinity = k->honor_affinity && (t->node_selector || t->required_nodes),
        .honor_taints = k->honor_taints,
        .topology = counted.topology,
        .required = required,
        .required_count = required_count,
    };
    struct counter_rules rules = {
        .matchers = &k->matcher, .matcher_count = 1, .skips_terminating = true};
    if (!counted.by_node) {
        rules.topology = counted.topology;
        if (required_count || eligible.honor_affinity || eligible.honor_taints)
            counted.nodes = rules.nodes = node_set_get(c->cache, &eligible);
    }
    if (!label_selector_empty(k->matcher->selector))
        counted.counter = pod_counter_get(c->cache, &rules);
    return counted;
}

static struct spread_state *count_constraints(struct cycle *c, const struct spread_constraint *all,
                                              size_t count, bool hard)
{
    struct spread_state *s = arena_alloc(&c->arena, sizeof *s);
    s->items = CYCLE_ARRAY(c, struct counted_constraint, count);
    /* With the system's defaults, a cluster without zones is still spread over its hosts. */
    s->needs_all_keys = c->template->spread_count || !c->profile->system_spreading;
    struct topology **required = CYCLE_ARRAY(c, struct topology *, count);
    size_t required_count = 0;
    for (size_t i = 0; s->needs_all_keys && i < count; i++)
        if (all[i].hard == hard)
            required[required_count++] = topology_get(c->cache, all[i].topology_key);
    for (size_t i = 0; i < count; i++)
        if (all[i].hard == hard)
            s->items[s->count++] = count_constraint(c, &all[i], required, required_count);
    return s;
}

/* The pod's hard or soft constraints, or else the profile's. NULL if there are none. */
static struct spread_state *prepare(struct cycle *c, bool hard)
{
    struct spread_state *s = NULL;
    if (c->template->spread_count > CONSTRAINTS_MAX)
        return NULL;
    if (c->template->spread_count) {
        s = count_constraints(c, c->template->spread, c->template->spread_count, hard);
    } else if (!hard || c->profile->has_hard_defaults) {
        const struct pod_matcher *matcher = spread_default_matcher(c);
        if (!matcher)
            return NULL;
        size_t count;
        struct spread_constraint *defaults = spread_default_constraints(c, &count);
        for (size_t i = 0; i < count; i++)
            defaults[i].matcher = matcher;
        s = count_constraints(c, defaults, count, hard);
        intern_unref(matcher);
    }
    return s && s->count ? s : NULL;
}

static int32_t pods_in(const struct counted_constraint *k, uint32_t domain)
{
    return k->counter ? count_map_get(&k->counter->pods, domain) : 0;
}

/* --- hard constraints --- */

static void find_lowest_counts(struct counted_constraint *k)
{
    static const struct count_map none;
    const struct count_map *pods = k->counter ? &k->counter->pods : &none;
    int64_t domains = k->nodes->domains.size, empty = domains - pods->size;
    /* With too few domains, the ones to come count as empty. */
    if (empty > 1 || !domains || domains < k->min_domains)
        return;
    k->lowest = empty ? 0 : INT32_MAX;
    k->second_lowest = INT32_MAX;
    for (uint32_t i = 0; i < pods->capacity; i++) {
        int32_t count = pods->slots[i].count;
        if (!count || count >= k->second_lowest)
            continue;
        k->second_lowest = count < k->lowest ? k->lowest : count;
        k->lowest = count < k->lowest ? count : k->lowest;
    }
}

static bool pre_filter(struct cycle *c)
{
    if (c->template->spread_count > CONSTRAINTS_MAX) {
        c->rejected = arena_printf(
            &c->arena, "the pod has more than %d topology spread constraints", CONSTRAINTS_MAX);
        c->rejected_until = plugin_pod_topology_spread.events;
    }
    c->spread = prepare(c, true);
    for (size_t i = 0; c->spread && i < c->spread->count; i++)
        find_lowest_counts(&c->spread->items[i]);
    return c->spread;
}

static void move_pod(struct cycle *c, const struct pod_info *p, const struct node_info *n, int sign)
{
    for (size_t i = 0; i < c->spread->count; i++) {
        struct counted_constraint *k = &c->spread->items[i];
        if (k->counter && pod_counter_counts(c->cache, k->counter, p, n))
            k->moved += sign;
    }
}

static enum verdict filter(struct cycle *c, struct node_info *n)
{
    for (size_t i = 0; i < c->spread->count; i++) {
        const struct counted_constraint *k = &c->spread->items[i];
        uint32_t domain = topology_domain(k->topology, n);
        if (!domain)
            return cycle_refuse(
                c, VERDICT_UNRESOLVABLE,
                "node(s) didn't match pod topology spread constraints (missing required label)");
        int64_t count = pods_in(k, domain), lowest = k->lowest;
        if (k->moved) {
            int64_t elsewhere = count == k->lowest ? k->second_lowest : k->lowest;
            count += k->moved;
            lowest = count < elsewhere ? count : elsewhere;
        }
        if (count + k->selects_itself - lowest > k->max_skew)
            return cycle_refuse(c, VERDICT_UNSCHEDULABLE,
                                "node(s) didn't match pod topology spread constraints");
    }
    return VERDICT_FITS;
}

/* --- soft constraints --- */

static size_t find_ignored_nodes(const struct cycle *c, const struct spread_state *s, bool *ignored)
{
    size_t count = 0;
    for (size_t i = 0; s->needs_all_keys && i < c->node_count; i++) {
        for (size_t k = 0; k < s->count; k++)
            ignored[i] |= !topology_domain(s->items[k].topology, c->nodes[i]);
        count += ignored[i];
    }
    return count;
}

/* The nodes that lack the label are one domain. */
static size_t count_domains(const struct cycle *c, const struct topology *t, const bool *ignored)
{
    struct count_map seen = {0};
    for (size_t i = 0; i < c->node_count; i++) {
        uint32_t key = topology_domain(t, c->nodes[i]) + 1;
        if (!ignored[i] && !count_map_get(&seen, key))
            count_map_add(&seen, key, 1);
    }
    size_t count = seen.size;
    count_map_clear(&seen);
    return count;
}

static bool score(struct cycle *c, int64_t *scores)
{
    const struct spread_state *s = prepare(c, false);
    if (!s)
        return false;
    bool *ignored = CYCLE_ARRAY(c, bool, c->node_count);
    double *raw = CYCLE_ARRAY(c, double, c->node_count);
    size_t considered = c->node_count - find_ignored_nodes(c, s, ignored);
    for (const struct counted_constraint *k = s->items; k < s->items + s->count; k++) {
        /* A topology with many domains weighs more, or hosts could never outweigh zones. */
        size_t domains = k->by_node ? considered : count_domains(c, k->topology, ignored);
        double weight = log((double)domains + 2);
        for (size_t i = 0; i < c->node_count; i++) {
            uint32_t domain = topology_domain(k->topology, c->nodes[i]);
            if (domain)
                raw[i] +=
                    pods_in(k, k->by_node ? c->nodes[i]->id : domain) * weight + (k->max_skew - 1);
        }
    }
    int64_t min = INT64_MAX, max = 0;
    for (size_t i = 0; i < c->node_count; i++) {
        if (ignored[i])
            continue;
        scores[i] = llround(raw[i]);
        min = scores[i] < min ? scores[i] : min;
        max = scores[i] > max ? scores[i] : max;
    }
    for (size_t i = 0; i < c->node_count; i++)
        if (!ignored[i])
            scores[i] = scores[i] == min ? SCORE_MAX : SCORE_MAX * (max + min - scores[i]) / max;
    return true;
}

const struct plugin plugin_pod_topology_spread = {
    .name = "PodTopologySpread",
    .events = EVENT_NODE_ADD | EVENT_NODE_LABEL | EVENT_NODE_TAINT | EVENT_NODE_DELETE |
              EVENT_POD_ADD | EVENT_POD_LABEL | EVENT_POD_DELETE,
    .pre_filter = pre_filter,
    .filter = filter,
    .move_pod = move_pod,
    .weight = 2,
    .score = score,
};
