/* NodeResourcesFit checks that the pod fits into what is left of a node, and scores nodes by how
 * full they would be. NodeResourcesBalancedAllocation prefers nodes whose resources would be used
 * in equal proportions. */
#include <math.h>
#include <string.h>
#include "common/json/json.h"
#include "common/program/features.h"
#include "scheduler/devices/extended.h"
#include "scheduler/framework.h"

/* --- the filter --- */

/* Only extended resources can be ignored. */
static bool is_ignored(struct cycle *c, const char *name)
{
    const char *slash = strchr(name, '/');
    if (!slash || strstr(name, "kubernetes.io/"))
        return false;
    return json_has_str(c->profile->ignored_resources, name) ||
           json_has_str(c->profile->ignored_groups,
                        arena_strndup(&c->arena, name, (size_t)(slash - name)));
}

static bool pre_filter(struct cycle *c)
{
    const struct resources *asked = &c->template->requests;
    c->insufficient = CYCLE_ARRAY(c, const char *, asked->scalar_count);
    for (size_t i = 0; i < asked->scalar_count; i++)
        if (!is_ignored(c, asked->scalars[i].name))
            c->insufficient[i] = arena_printf(&c->arena, "Insufficient %s", asked->scalars[i].name);
    return true;
}

static inline void check_resource(struct cycle *c, const char *reason, int64_t asked,
                                  int64_t allocatable, int64_t requested, enum verdict *worst)
{
    if (amount_fits(asked, allocatable, requested))
        return;
    reasons_add(c->reasons, reason);
    if (*worst != VERDICT_UNRESOLVABLE)
        *worst = asked > allocatable ? VERDICT_UNRESOLVABLE : VERDICT_UNSCHEDULABLE;
}

static enum verdict filter(struct cycle *c, struct node_info *n)
{
    const struct resources *asked = &c->template->requests;
    const struct resources *all = &n->allocatable, *used = &n->requested;
    enum verdict v = VERDICT_FITS;
    if (n->pod_count >= all->pods)
        v = cycle_refuse(c, VERDICT_UNSCHEDULABLE, "Too many pods");
    check_resource(c, "Insufficient cpu", asked->cpu, all->cpu, used->cpu, &v);
    check_resource(c, "Insufficient memory", asked->memory, all->memory, used->memory, &v);
    check_resource(c, "Insufficient ephemeral-storage", asked->ephemeral_storage,
                   all->ephemeral_storage, used->ephemeral_storage, &v);
    for (size_t i = 0; i < asked->scalar_count; i++) {
        const struct scalar *s = &asked->scalars[i];
        if (c->insufficient[i] && !(c->devices && extended_resource_class(c->cache, n, s)))
            check_resource(c, c->insufficient[i], s->value, resources_scalar(all, s->name),
                           resources_scalar(used, s->name), &v);
    }
    return v;
}

/* --- scores --- */

static inline int64_t amount_of(const struct resources *r, const struct scored_resource *which)
{
    switch (which->kind) {
    case RESOURCE_CPU:
        return r->cpu;
    case RESOURCE_MEMORY:
        return r->memory;
    case RESOURCE_STORAGE:
        return r->ephemeral_storage;
    default:
        return resources_scalar(r, which->name);
    }
}

struct usage {
    int64_t before;   /* without the pod */
    int64_t used;     /* with the pod; at most the capacity */
    int64_t capacity; /* 0: the resource does not count on this node */
};

/* With `nonzero`, containers without CPU or memory requests count with defaults. */
static inline struct usage usage_of(const struct cycle *c, const struct node_info *n,
                                    const struct scored_resource *which, bool nonzero)
{
    int64_t asked = amount_of(&c->template->requests, which), used;
    int64_t capacity = amount_of(&n->allocatable, which), before = amount_of(&n->requested, which);
    if (which->kind == RESOURCE_SCALAR && asked && !capacity && version_reached(35)) {
        before = 0;
        device_state_count(c, n, which->name, &capacity, &before);
    }
    if (capacity <= 0 || (which->kind == RESOURCE_SCALAR && !asked))
        return (struct usage){0};
    if (nonzero && which->kind == RESOURCE_CPU)
        used = saturating_add(n->nonzero_cpu, c->template->nonzero_cpu);
    else if (nonzero && which->kind == RESOURCE_MEMORY)
        used = saturating_add(n->nonzero_memory, c->template->nonzero_memory);
    else
        used = saturating_add(before, asked);
    return (struct usage){before, used < 0 ? 0 : used < capacity ? used : capacity, capacity};
}

static inline int64_t percentage(int64_t part, int64_t whole)
{
    return part < INT64_MAX / 100 ? part * 100 / whole : (int64_t)((__int128)part * 100 / whole);
}

static int64_t score_node(const struct cycle *c, const struct node_info *n)
{
    const struct profile *p = c->profile;
    bool by_shape = p->strategy == REQUESTED_TO_CAPACITY_RATIO;
    uint32_t sum = 0, weights = 0;
    for (size_t i = 0; i < p->fit_resources.count; i++) {
        const struct scored_resource *which = &p->fit_resources.items[i];
        struct usage u = usage_of(c, n, which, true);
        if (!u.capacity)
            continue;
        int64_t score =
            percentage(p->strategy == LEAST_ALLOCATED ? u.capacity - u.used : u.used, u.capacity);
        if (by_shape && !(score = p->shape[score]))
            continue; /* Kubernetes leaves such a resource out of the mean */
        sum += (uint32_t)(score * which->weight);
        weights += (uint32_t)which->weight;
    }
    if (!weights)
        return 0;
    return by_shape ? (2 * sum + weights) / (2 * weights) : sum / weights;
}

static bool score_fit(struct cycle *c, int64_t *scores)
{
    for (size_t i = 0; i < c->node_count; i++)
        scores[i] = score_node(c, c->nodes[i]);
    return true;
}

const struct plugin plugin_node_resources_fit = {
    .name = "NodeResourcesFit",
    .events = EVENT_NODE_ADD | EVENT_NODE_ALLOCATABLE | EVENT_ROOM,
    .pre_filter = pre_filter,
    .filter = filter,
    .weight = 1,
    .score = score_fit,
};

static double standard_deviation(const double *values, size_t count)
{
    if (count <= 2)
        return count < 2 ? 0 : fabs((values[0] - values[1]) / 2);
    double mean = 0, sum = 0;
    for (size_t i = 0; i < count; i++)
        mean += values[i];
    mean /= (double)count;
    for (size_t i = 0; i < count; i++)
        sum += (values[i] - mean) * (values[i] - mean);
    return sqrt(sum / (double)count);
}

static int64_t balance_of(const double *fractions, size_t count)
{
    return (int64_t)((1 - standard_deviation(fractions, count)) * SCORE_MAX);
}

static bool score_balanced(struct cycle *c, int64_t *scores)
{
    const struct scored_resources *resources = &c->profile->balanced_resources;
    bool asks = false;
    for (size_t k = 0; k < resources->count; k++)
        asks |= amount_of(&c->template->requests, &resources->items[k]) != 0;
    if (!asks) /* the pod changes no node's balance */
        return false;
    double before[SCORED_RESOURCES_MAX] = {0}, after[SCORED_RESOURCES_MAX] = {0};
    bool by_change = version_reached(36); /* from then on, the improvement counts */
    for (size_t i = 0; i < c->node_count; i++) {
        size_t count = 0;
        for (size_t k = 0; k < resources->count; k++) {
            struct usage u = usage_of(c, c->nodes[i], &resources->items[k], false);
            if (!u.capacity)
                continue;
            int64_t used = u.before;
            before[count] = (double)(used < 0        ? 0
                                     : used < u.used ? used
                                                     : u.used) /
                            (double)u.capacity;
            after[count++] = (double)u.used / (double)u.capacity;
        }
        scores[i] = balance_of(after, count);
        if (by_change)
            scores[i] = SCORE_MAX / 2 + (SCORE_MAX / 2 + scores[i] - balance_of(before, count)) / 2;
    }
    return true;
}

const struct plugin plugin_balanced_allocation = {
    .name = "NodeResourcesBalancedAllocation",
    .weight = 1,
    .score = score_balanced,
};
