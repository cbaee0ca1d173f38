/* Pods that want to be near, or far from, other pods. The pod's own terms are answered by the
 * cache's counters, and those of the other pods by its shared terms (cache/pod_index.h).
 * https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/#inter-pod-affinity-and-anti-affinity
 */
#include "scheduler/framework.h"

struct term_count {
    const struct pod_counter *counter;
    int32_t moved; /* by the current trial */
};

struct repelling_term {
    const struct pod_counter *term;
    struct repelling_term *next;
};

struct pod_affinity_state {
    struct term_count *affinity, *anti_affinity; /* one for each of the pod's terms */
    bool selects_itself;                         /* with all of its affinity terms */
    struct repelling_term *repelling;            /* other pods' anti-affinity to this pod */
    int32_t repelling_moved;
};

static bool matches(const struct cycle *c, const struct pod_term *t, const struct pod_info *p)
{
    return pod_matcher_matches(t->matcher, p->ns, p->labels, &c->cache->namespaces);
}

static const struct pod_counter *counter_of(struct cycle *c, const struct pod_term *term,
                                            const struct pod_matcher *const *matchers, size_t count)
{
    const struct counter_rules rules = {.matchers = matchers,
                                        .matcher_count = count,
                                        .topology = topology_get(c->cache, term->topology_key)};
    return pod_counter_get(c->cache, &rules);
}

static uint32_t domain_in(const struct pod_counter *counter, const struct node_info *n)
{
    return topology_domain(counter->rules.topology, n);
}

/* --- required terms --- */

static void note_repelling_term(void *cycle, const struct pod_counter *term)
{
    struct cycle *c = cycle;
    if (!term->terms[TERM_ANTI_AFFINITY].size)
        return;
    struct repelling_term first = {term, c->affinity->repelling};
    c->affinity->repelling = arena_dup(&c->arena, &first, sizeof first);
}

static bool pre_filter(struct cycle *c)
{
    const struct pod_terms *near = &c->template->terms[TERM_AFFINITY];
    const struct pod_terms *far = &c->template->terms[TERM_ANTI_AFFINITY];
    struct pod_affinity_state *s = c->affinity = arena_alloc(&c->arena, sizeof *s);
    s->affinity = CYCLE_ARRAY(c, struct term_count, near->count);
    s->anti_affinity = CYCLE_ARRAY(c, struct term_count, far->count);

    /* For affinity, a pod counts only if it matches all terms. */
    const struct pod_matcher **all = CYCLE_ARRAY(c, const struct pod_matcher *, near->count);
    s->selects_itself = true;
    for (size_t i = 0; i < near->count; i++) {
        all[i] = near->items[i].matcher;
        s->selects_itself &= matches(c, &near->items[i], c->pod);
    }
    for (size_t i = 0; i < near->count; i++)
        s->affinity[i].counter = counter_of(c, &near->items[i], all, near->count);
    for (size_t i = 0; i < far->count; i++)
        s->anti_affinity[i].counter = counter_of(c, &far->items[i], &far->items[i].matcher, 1);
    shared_terms_each(c->cache, c->pod, note_repelling_term, c);
    return near->count || far->count || s->repelling;
}

static void move_in_counts(struct cycle *c, struct term_count *counts, size_t count,
                           const struct pod_info *p, const struct node_info *n, int sign)
{
    for (size_t i = 0; i < count; i++)
        if (domain_in(counts[i].counter, n) &&
            pod_counter_counts(c->cache, counts[i].counter, p, n))
            counts[i].moved += sign;
}

static void move_pod(struct cycle *c, const struct pod_info *p, const struct node_info *n, int sign)
{
    struct pod_affinity_state *s = c->affinity;
    move_in_counts(c, s->affinity, c->template->terms[TERM_AFFINITY].count, p, n, sign);
    move_in_counts(c, s->anti_affinity, c->template->terms[TERM_ANTI_AFFINITY].count, p, n, sign);
    const struct pod_terms *its = &p->template->terms[TERM_ANTI_AFFINITY];
    for (size_t i = 0; i < its->count; i++)
        if (matches(c, &its->items[i], c->pod) &&
            topology_domain(topology_get(c->cache, its->items[i].topology_key), n))
            s->repelling_moved += sign;
}

static bool affinity_satisfied(const struct cycle *c, const struct node_info *n)
{
    bool all_here = true, any_elsewhere = false, any_here = false;
    for (size_t i = 0; i < c->template->terms[TERM_AFFINITY].count; i++) {
        const struct term_count *t = &c->affinity->affinity[i];
        uint32_t domain = domain_in(t->counter, n);
        if (!domain)
            return false;
        int32_t count = count_map_get(&t->counter->pods, domain);
        all_here &= count + t->moved > 0;
        any_here |= count + t->moved > 0;
        any_elsewhere |= t->counter->pods.size > (count > 0);
    }
    /* The first of a group of pods that want to be with each other has nobody to go to. */
    return all_here || (!any_here && !any_elsewhere && c->affinity->selects_itself);
}

static enum verdict filter(struct cycle *c, struct node_info *n)
{
    const struct pod_affinity_state *s = c->affinity;
    if (!affinity_satisfied(c, n))
        return cycle_refuse(c, VERDICT_UNRESOLVABLE, "node(s) didn't match pod affinity rules");
    for (size_t i = 0; i < c->template->terms[TERM_ANTI_AFFINITY].count; i++) {
        const struct term_count *t = &s->anti_affinity[i];
        if (count_map_get(&t->counter->pods, domain_in(t->counter, n)) + t->moved > 0)
            return cycle_refuse(c, VERDICT_UNSCHEDULABLE,
                                "node(s) didn't match pod anti-affinity rules");
    }
    int64_t repelling = s->repelling_moved;
    for (const struct repelling_term *r = s->repelling; r; r = r->next)
        repelling += count_map_get(&r->term->terms[TERM_ANTI_AFFINITY], domain_in(r->term, n));
    if (repelling > 0)
        return cycle_refuse(c, VERDICT_UNSCHEDULABLE,
                            "node(s) didn't satisfy existing pods anti-affinity rules");
    return VERDICT_FITS;
}

/* --- preferred terms --- */

struct scoring {
    struct cycle *cycle;
    int64_t *scores;
    bool has_opinion;
};

static void add_counts(struct scoring *s, const struct pod_counter *counter,
                       const struct count_map *counts, int64_t weight)
{
    if (!counts->size || !weight)
        return;
    s->has_opinion = true;
    for (size_t i = 0; i < s->cycle->node_count; i++)
        s->scores[i] += weight * count_map_get(counts, domain_in(counter, s->cycle->nodes[i]));
}

/* Other pods like to have this pod near or far as well; what they require counts a little. */
static void add_shared_term(void *scoring, const struct pod_counter *term)
{
    struct scoring *s = scoring;
    add_counts(s, term, &term->terms[TERM_PREFERRED], 1);
    add_counts(s, term, &term->terms[TERM_AFFINITY], s->cycle->profile->hard_affinity_weight);
}

static bool score(struct cycle *c, int64_t *scores)
{
    const struct pod_terms *preferred = &c->template->terms[TERM_PREFERRED];
    if (!preferred->count && c->profile->ignores_existing_preferences)
        return false;
    struct scoring scoring = {.cycle = c, .scores = scores};
    for (size_t i = 0; i < preferred->count; i++) {
        const struct pod_term *t = &preferred->items[i];
        const struct pod_counter *counter = counter_of(c, t, &t->matcher, 1);
        add_counts(&scoring, counter, &counter->pods, t->weight);
    }
    shared_terms_each(c->cache, c->pod, add_shared_term, &scoring);
    if (!scoring.has_opinion)
        return false;
    int64_t min = INT64_MAX, max = INT64_MIN;
    for (size_t i = 0; i < c->node_count; i++) {
        min = scores[i] < min ? scores[i] : min;
        max = scores[i] > max ? scores[i] : max;
    }
    /* Kubernetes divides as floating point here, which sometimes gives one point less. */
    for (size_t i = 0; i < c->node_count; i++)
        scores[i] = max > min
                        ? (int64_t)(SCORE_MAX * ((double)(scores[i] - min) / (double)(max - min)))
                        : 0;
    return true;
}

const struct plugin plugin_inter_pod_affinity = {
    .name = "InterPodAffinity",
    .events = EVENT_NODE_ADD | EVENT_NODE_LABEL | EVENT_NODE_DELETE | EVENT_POD_ADD |
              EVENT_POD_LABEL | EVENT_POD_DELETE | EVENT_NAMESPACE,
    .pre_filter = pre_filter,
    .filter = filter,
    .move_pod = move_pod,
    .weight = 2,
    .score = score,
};
