/* Chooses the pods of lower priority that must make room for a pod. On each node all of them are
 * taken off on trial and put back as long as the pod still fits; the node with the least harm wins.
 * The cache is left as it was: the binder evicts the victims.
 * https://kubernetes.io/docs/concepts/scheduling-eviction/pod-priority-preemption/#preemption */
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/program/features.h"
#include "scheduler/algorithm.h"
#include "scheduler/budgets.h"
#include "scheduler/extender.h"

/* Higher priority first, then the pod that has run longer. */
static int compare_importance(const void *a, const void *b)
{
    const struct pod_info *x = *(struct pod_info *const *)a, *y = *(struct pod_info *const *)b;
    if (x->priority != y->priority)
        return x->priority > y->priority ? -1 : 1;
    return (x->started_micros > y->started_micros) - (x->started_micros < y->started_micros);
}

static bool fits(struct cycle *c, struct node_info *n)
{
    unsigned events = 0;
    return cycle_filter(c, n, &events) == VERDICT_FITS;
}

/* Puts pods back as long as the incoming one fits beside them: first those that a budget protects,
 * and each time the most important first. The others become victims. */
static void spare_victims(struct cycle *c, struct budgets *budgets, struct pod_info **lower,
                          size_t count, struct candidate *out)
{
    cleanup_free bool *violates = mem_alloc(count * sizeof *violates);
    array_sort(lower, count, sizeof(struct pod_info *), compare_importance);
    budgets_mark_violations(budgets, lower, count, violates);
    struct reasons *reasons = c->reasons;
    c->reasons = NULL;
    for (int pass = 1; pass >= 0; pass--) {
        for (size_t i = 0; i < count; i++) {
            if (violates[i] != pass)
                continue;
            cycle_move_pod(c, lower[i], out->node, 1);
            if (fits(c, out->node))
                continue;
            cycle_move_pod(c, lower[i], out->node, -1);
            ARRAY_GROW(out->victims, out->count);
            out->victims[out->count++] = pod_info_ref(lower[i]);
            out->violations += violates[i];
        }
    }
    c->reasons = reasons;
    for (size_t i = 0; i < out->count; i++)
        cycle_move_pod(c, out->victims[i], out->node, 1);
    array_sort(out->victims, out->count, sizeof(struct pod_info *), compare_importance);
}

/* The pods that must leave this node. If there are none, the reason is counted. */
static struct candidate select_victims(struct cycle *c, struct budgets *budgets,
                                       struct node_info *n)
{
    struct candidate candidate = {.node = n};
    if (n->lowest_priority >= c->pod->priority || !n->known) {
        reasons_add(c->reasons, "No preemption victims found for incoming pod");
        return candidate;
    }
    cleanup_free struct pod_info **lower = mem_alloc(n->pod_count * sizeof(struct pod_info *));
    size_t count = 0;
    for (size_t i = n->pod_count; i--;) {
        if (n->pods[i]->priority >= c->pod->priority)
            continue;
        lower[count++] = n->pods[i];
        cycle_move_pod(c, n->pods[i], n, -1);
    }
    if (fits(c, n))
        spare_victims(c, budgets, lower, count, &candidate);
    else
        for (size_t i = 0; i < count; i++)
            cycle_move_pod(c, lower[i], n, 1);
    return candidate;
}

/* Begins at a random node, and stops when there are enough candidates to choose from. */
static void find_candidates(struct algorithm *a, struct cycle *c, struct node_info *const *nodes,
                            size_t count, struct candidates *out)
{
    size_t enough = count * (size_t)c->profile->candidate_percentage / 100;
    if (enough < (size_t)c->profile->candidate_minimum)
        enough = (size_t)c->profile->candidate_minimum;
    struct budgets budgets = {.informer = c->owners->budgets};
    bool any_within_budgets = false;
    size_t at = count ? (size_t)rand_r(&a->seed) % count : 0;
    for (size_t i = 0; i < count && !(any_within_budgets && out->count >= enough); i++) {
        struct candidate candidate = select_victims(c, &budgets, nodes[at]);
        at = at + 1 < count ? at + 1 : 0;
        if (!candidate.count)
            continue;
        any_within_budgets |= !candidate.violations;
        ARRAY_GROW(out->items, out->count);
        out->items[out->count++] = candidate;
    }
    budgets_clear(&budgets);
}

/* Priorities are shifted so that more victims always weigh more. */
static int64_t priority_sum(const struct candidate *k)
{
    int64_t sum = 0;
    for (size_t i = 0; i < k->count; i++)
        sum += (int64_t)k->victims[i]->priority - INT32_MIN;
    return sum;
}

/* Less harm is, in this order: fewer victims that a budget protects, a lower highest priority, a
 * smaller sum of priorities, fewer victims, and victims that have done less work. */
static bool does_less_harm(const struct candidate *a, const struct candidate *b)
{
    if (a->violations != b->violations)
        return a->violations < b->violations;
    if (a->victims[0]->priority != b->victims[0]->priority)
        return a->victims[0]->priority < b->victims[0]->priority;
    int64_t sum_a = priority_sum(a), sum_b = priority_sum(b);
    if (sum_a != sum_b)
        return sum_a < sum_b;
    if (a->count != b->count)
        return a->count < b->count;
    return a->victims[0]->started_micros > b->victims[0]->started_micros;
}

static void take_best(const struct cycle *c, struct candidates *candidates, struct outcome *out)
{
    struct candidate *best = NULL;
    for (size_t i = 0; i < candidates->count; i++) {
        struct candidate *k = &candidates->items[i];
        if (k->count && (!best || does_less_harm(k, best)))
            best = k;
    }
    if (!best)
        return;
    for (size_t i = 0; i < best->count; i++) {
        struct placed_pod *victim = cache_pod(c->cache, best->victims[i]->uid);
        if (!victim)
            continue;
        victim->preempted = true;
        victim->evicting = !victim->pod->terminating;
    }
    for (const struct nomination *other = best->node->nominations; other; other = other->next) {
        if (other->pod->priority >= c->pod->priority)
            continue;
        ARRAY_GROW(out->overtaken, out->overtaken_count);
        out->overtaken[out->overtaken_count++] = pod_info_ref(other->pod);
    }
    out->nominated = mem_strdup(best->node->name);
    out->victims = best->victims;
    out->victim_count = best->count;
    *best = (struct candidate){0};
}

/* Is room being made already, by preempted pods? One that is terminating for another reason may
 * stay for ever. */
static bool is_waiting_for_victims(const struct cycle *c, const struct node_info *n)
{
    for (size_t i = 0; i < n->pod_count; i++) {
        const struct pod_info *p = n->pods[i];
        if (p->priority < c->pod->priority &&
            (p->preempted || cache_pod(c->cache, p->uid)->preempted))
            return true;
    }
    return false;
}

static bool is_among(const struct node_info *n, struct node_info *const *nodes, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (nodes[i] == n)
            return true;
    return false;
}

char *preempt(struct algorithm *a, struct cycle *c, struct node_info *const *nodes, size_t count,
              struct outcome *out)
{
    if (!c->template->may_preempt)
        return mem_strdup("not eligible due to preemptionPolicy=Never.");
    out->keeps_nomination = false;
    const struct nomination *nomination = cache_nomination(c->cache, c->pod->uid);
    if (nomination && is_among(nomination->node, nodes, count) &&
        is_waiting_for_victims(c, nomination->node)) {
        out->nominated = mem_strdup(nomination->node->name);
        return mem_strdup("not eligible due to a terminating pod on the nominated node.");
    }
    out->tried_preemption = true;
    cleanup_reasons struct reasons reasons = {0};
    size_t node_count = c->cache->node_count;
    if (node_count > count)
        reasons_add_count(&reasons, "Preemption is not helpful for scheduling", node_count - count);
    c->reasons = &reasons;
    struct candidates candidates = {0};
    find_candidates(a, c, nodes, count, &candidates);
    c->reasons = NULL;

    cleanup_error struct error *err = NULL;
    for (size_t i = 0; i < a->extender_count && candidates.count && !err; i++)
        extender_preempt(&a->extenders[i], c, &candidates, &err);
    if (!err)
        take_best(c, &candidates, out);
    bool had_candidates = candidates.count;
    candidates_clear(&candidates);
    if (out->nominated && version_reached(37))
        return mem_printf("found a potential placement for pod on node %s, preempting %zu victims",
                          out->nominated, out->victim_count);
    if (out->nominated)
        return NULL;
    if (err)
        return mem_strdup(error_message(err));
    return had_candidates ? mem_strdup("no candidate node for preemption")
                          : reasons_message(&reasons, node_count);
}
