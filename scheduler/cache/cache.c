/* The pods, nominations and namespaces of the cache; its nodes are in nodes.c. Placing a pod
 * updates its node's sums and the index of pods together, so the two always agree. Updates return
 * the cluster events that may help unschedulable pods. */
#include "scheduler/cache/cache.h"
#include <assert.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

/* Derived data is freed when it was not used for this many pods, or for this long. */
enum { SWEEP_CYCLES = 4096, SWEEP_MS = 60000 };

void cache_init(struct cache *c)
{
    *c = (struct cache){0};
    pthread_mutex_init(&c->lock, NULL);
}

static void sweep(struct cache *c)
{
    pod_index_sweep(c);
    node_sets_sweep(c);
    topologies_sweep(c);
}

static void free_labels(void *labels)
{
    cJSON_Delete(labels);
}

void cache_destroy(struct cache *c)
{
    STRMAP_EACH (e, &c->nominated)
        cache_nominate(c, ((struct nomination *)e->value)->pod, NULL);
    STRMAP_EACH (e, &c->pods_by_uid)
        cache_remove_pod(c, e->key);
    STRMAP_EACH (e, &c->nodes_by_name) {
        struct node_info *n = e->value;
        n->volume_limit = INT64_MAX;
        n->attachment_count = 0;
        cache_remove_node(c, n->name);
    }
    sweep(c); /* the first marks everything as unused */
    sweep(c);
    struct strmap *emptied[] = {&c->nominated,   &c->pods_by_uid, &c->nodes_by_name, &c->images,
                                &c->claim_users, &c->topologies,  &c->node_sets,     &c->postings,
                                &c->counters,    &c->shared_terms};
    for (size_t i = 0; i < ARRAY_LEN(emptied); i++) {
        assert(!emptied[i]->count);
        strmap_clear(emptied[i], NULL);
    }
    strmap_clear(&c->namespaces, free_labels);
    strmap_clear(&c->assumed_volumes, free);
    strmap_clear(&c->assumed_claims, free);
    strmap_clear(&c->device_resources, free);
    strmap_clear(&c->assumed_allocations, NULL);
    buf_free(&c->scratch);
    free(c->nodes);
    free(c->free_ids);
    pthread_mutex_destroy(&c->lock);
}

void cache_lock(struct cache *c)
{
    pthread_mutex_lock(&c->lock);
}

void cache_unlock(struct cache *c)
{
    pthread_mutex_unlock(&c->lock);
}

void cache_begin_cycle(struct cache *c)
{
    int64_t now_ms = time_monotonic_ms();
    if (++c->cycles % SWEEP_CYCLES == 0 || now_ms - c->swept_ms > SWEEP_MS) {
        sweep(c);
        c->swept_ms = now_ms;
    }
    if (!c->nodes_in_order)
        cache_order_nodes(c);
    c->in_cycle = true;
}

void cache_end_cycle(struct cache *c)
{
    c->in_cycle = false;
    STRMAP_EACH (e, &c->released)
        cache_release_node(c, cache_node(c, e->key));
    strmap_clear(&c->released, NULL);
}

/* --- pods on nodes --- */

struct placed_pod *cache_pod(const struct cache *c, const char *uid)
{
    return strmap_get(&c->pods_by_uid, uid);
}

static void count_claims(struct cache *c, const struct pod_info *p, int sign)
{
    for (size_t i = 0; i < p->extras->claim_count; i++)
        strmap_count(&c->claim_users, p->extras->claims[i].key, sign);
}

static struct placed_pod *place(struct cache *c, struct pod_info *p, struct node_info *n)
{
    c->generation++;
    node_info_add(n, pod_info_ref(p));
    if (p->priority < n->lowest_priority)
        n->lowest_priority = p->priority;
    count_claims(c, p, 1);
    return pod_index_add(c, p, n);
}

static void unplace(struct cache *c, struct placed_pod *placed)
{
    struct pod_info *p = placed->pod;
    struct node_info *n = placed->node;
    c->generation++;
    pod_index_remove(c, placed);
    count_claims(c, p, -1);
    node_info_remove(n, p);
    int32_t lowest = INT32_MAX;
    for (size_t i = n->pod_count; i-- && lowest > n->lowest_priority;)
        if (n->pods[i]->priority < lowest)
            lowest = n->pods[i]->priority;
    n->lowest_priority = lowest;
    pod_info_unref(p);
    cache_release_node(c, n);
}

void cache_remove_pod(struct cache *c, const char *uid)
{
    struct placed_pod *placed = strmap_remove(&c->pods_by_uid, uid);
    if (placed)
        unplace(c, placed);
}

static bool requests_shrank(const struct resources *old, const struct resources *now)
{
    struct resources larger = {0};
    resources_max(&larger, old);
    resources_max(&larger, now);
    bool shrank = !resources_equal(&larger, now);
    resources_clear(&larger);
    return shrank;
}

static unsigned events_of_update(const struct placed_pod *old, const struct pod_info *p)
{
    if (!old)
        return EVENT_POD_ADD;
    unsigned events = old->assumed ? EVENT_POD_ADD : 0;
    /* A terminating pod no longer counts for spreading, as if it had lost its labels. */
    if (old->pod->labels != p->labels || old->pod->terminating != p->terminating)
        events |= EVENT_POD_LABEL;
    if (!same_text(old->node->name, p->node_name))
        events |= EVENT_ROOM | EVENT_POD_DELETE;
    else if (requests_shrank(&old->pod->template->requests, &p->template->requests))
        events |= EVENT_ROOM;
    return events;
}

unsigned cache_set_pod(struct cache *c, struct pod_info *p)
{
    struct strmap_entry *entry = strmap_at(&c->pods_by_uid, p->uid);
    struct placed_pod *old = entry->value;
    if (old && old->pod->template == p->template && old->pod->labels == p->labels &&
        old->pod->terminating == p->terminating && old->pod->started_micros == p->started_micros &&
        same_text(old->node->name, p->node_name) && !p->extras->text)
        return 0;
    unsigned events = events_of_update(old, p);
    /* In this order, what the two versions share is not freed and built again. */
    struct placed_pod *placed = entry->value = place(c, p, cache_node_at(c, p->node_name));
    if (old) {
        placed->preempted = old->preempted;
        placed->evicting = old->evicting && !p->terminating;
        unplace(c, old);
    }
    return events;
}

void cache_assume(struct cache *c, struct pod_info *p, struct node_info *node)
{
    struct strmap_entry *entry = strmap_at(&c->pods_by_uid, p->uid);
    if (entry->value)
        return;
    struct placed_pod *placed = entry->value = place(c, p, node);
    placed->assumed = true;
}

void cache_forget(struct cache *c, const char *uid)
{
    const struct placed_pod *placed = cache_pod(c, uid);
    if (placed && placed->assumed)
        cache_remove_pod(c, uid);
}

/* --- nominations --- */

static void end_nomination(struct cache *c, struct nomination *nomination)
{
    struct nomination **link = &nomination->node->nominations;
    while (*link != nomination)
        link = &(*link)->next;
    *link = nomination->next;
    cache_release_node(c, nomination->node);
    pod_info_unref(nomination->pod);
    free(nomination);
}

bool cache_nominate(struct cache *c, struct pod_info *p, const char *node)
{
    struct nomination *old = strmap_remove(&c->nominated, p->uid), *now = NULL;
    if (node && *node) {
        struct node_info *n = cache_node_at(c, node);
        now = mem_dup(&(struct nomination){pod_info_ref(p), n, n->nominations}, sizeof *now);
        n->nominations = now;
        strmap_put(&c->nominated, p->uid, now);
    }
    bool freed = old && (!now || now->node != old->node);
    c->generation += old || now;
    if (old)
        end_nomination(c, old);
    return freed;
}

const struct nomination *cache_nomination(const struct cache *c, const char *uid)
{
    return strmap_get(&c->nominated, uid);
}

/* --- namespaces --- */

bool cache_set_namespace(struct cache *c, const char *name, const cJSON *labels)
{
    if (json_equal(strmap_get(&c->namespaces, name), labels))
        return false;
    cJSON_Delete(strmap_remove(&c->namespaces, name));
    if (labels)
        strmap_put(&c->namespaces, name, json_dup(labels));
    c->generation++;
    pod_index_namespace_changed(c, name);
    return true;
}
