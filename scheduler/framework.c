#include "scheduler/framework.h"
#include <string.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"

/* kube-scheduler logs the same line at this verbosity. */
enum { LOG_SCORES = 10 };

void cycle_begin(struct cycle *c, const struct pod_info *pod, const struct profile *profile,
                 struct cache *cache, const struct owners *owners)
{
    static const struct owners none;
    *c = (struct cycle){.pod = pod,
                        .template = pod->template,
                        .profile = profile,
                        .cache = cache,
                        .owners = owners ? owners : &none};
    cache_begin_cycle(cache);
}

void cycle_pre_filter(struct cycle *c)
{
    c->filter_count = 0;
    for (size_t i = 0; i < c->profile->filter_count && !c->rejected; i++) {
        const struct plugin *p = c->profile->filters[i];
        if (!p->pre_filter || p->pre_filter(c))
            c->filters[c->filter_count++] = p;
        c->rejecter = c->rejected ? p : NULL;
    }
}

void cycle_move_pod(struct cycle *c, struct pod_info *p, struct node_info *n, int sign)
{
    if (sign > 0)
        node_info_add(n, p);
    else
        node_info_remove(n, p);
    for (size_t i = 0; i < c->filter_count; i++)
        if (c->filters[i]->move_pod)
            c->filters[i]->move_pod(c, p, n, sign);
}

static enum verdict run_filters(struct cycle *c, struct node_info *n, unsigned *events)
{
    for (size_t i = 0; i < c->filter_count; i++) {
        enum verdict verdict = c->filters[i]->filter(c, n);
        if (verdict != VERDICT_FITS) {
            *events |= c->filters[i]->events;
            return verdict;
        }
    }
    return VERDICT_FITS;
}

static void move_nominated_pods(struct cycle *c, struct node_info *n, int sign)
{
    for (const struct nomination *other = n->nominations; other; other = other->next)
        if (other->pod->priority >= c->pod->priority && !same_text(other->pod->uid, c->pod->uid))
            cycle_move_pod(c, other->pod, n, sign);
}

enum verdict cycle_filter(struct cycle *c, struct node_info *n, unsigned *events)
{
    if (n->nominations) {
        move_nominated_pods(c, n, 1);
        enum verdict verdict = run_filters(c, n, events);
        move_nominated_pods(c, n, -1);
        if (verdict != VERDICT_FITS)
            return verdict;
        /* They may never arrive, so the pod must fit without them too. */
    }
    return run_filters(c, n, events);
}

void cycle_score(struct cycle *c, int64_t *totals)
{
    int64_t *scores = CYCLE_ARRAY(c, int64_t, c->node_count);
    for (size_t i = 0; i < c->profile->scorer_count; i++) {
        const struct plugin *p = c->profile->scorers[i];
        int64_t weight = c->profile->weights[i];
        memset(scores, 0, c->node_count * sizeof *scores);
        if (!p->score(c, scores))
            continue;
        for (size_t n = 0; n < c->node_count; n++)
            totals[n] += scores[n] * weight;
        for (size_t n = 0; log_verbosity >= LOG_SCORES && n < c->node_count; n++)
            log_info("Plugin scored node for pod", "pod", c->pod->key, "plugin", p->name, "node",
                     c->nodes[n]->name, "score", log_int(scores[n] * weight));
    }
}

void cycle_end(struct cycle *c)
{
    strmap_clear(&c->csi_volumes, free);
    strmap_clear(&c->csi_drivers, NULL);
    volume_state_free(c->volumes);
    device_state_free(c->devices);
    arena_free(&c->arena);
    cache_end_cycle(c->cache);
}

void scores_normalize(int64_t *scores, size_t count, bool reverse)
{
    int64_t max = 0;
    for (size_t i = 0; i < count; i++)
        if (scores[i] > max)
            max = scores[i];
    for (size_t i = 0; i < count; i++) {
        int64_t v = scores[i] ? SCORE_MAX * scores[i] / max : 0;
        scores[i] = reverse ? SCORE_MAX - v : v;
    }
}
