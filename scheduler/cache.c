/* The scheduler cache: each node's pods and the running sums of their requests. Pods and nodes
 * arrive on separate watches, so an entry lives as long as its Node exists or a pod names it; only
 * those with a Node are in the list that scheduling walks. Updates return the cluster events that
 * may help unschedulable pods. */
#include "scheduler/cache.h"
#include <stdlib.h>
#include <string.h>
#include "common/json.h"
#include "common/mem.h"
#include "scheduler/queue.h"

struct cached_pod {
    struct pod_info *pod;
    struct node_info *node;
    bool assumed;
};

void cache_init(struct cache *c)
{
    *c = (struct cache){0};
    pthread_mutex_init(&c->lock, NULL);
}

static void node_free(void *p)
{
    struct node_info *n = p;
    for (size_t i = 0; i < n->pod_count; i++)
        pod_info_unref(n->pods[i]);
    free(n->pods);
    free(n->name);
    resources_clear(&n->allocatable);
    resources_clear(&n->requested);
    kube_object_unref(n->object);
    free(n);
}

static void pod_free(void *p)
{
    struct cached_pod *cp = p;
    pod_info_unref(cp->pod);
    free(cp);
}

static void object_free(void *p)
{
    kube_object_unref(p);
}

struct nomination {
    struct pod_info *pod;
    char *node;
};

static void nominated_free(void *p)
{
    struct nomination *n = p;
    if (!n)
        return;
    pod_info_unref(n->pod);
    free(n->node);
    free(n);
}

void cache_destroy(struct cache *c)
{
    strmap_clear(&c->pods_by_uid, pod_free);
    strmap_clear(&c->nodes_by_name, node_free);
    strmap_clear(&c->namespaces, object_free);
    strmap_clear(&c->nominated, nominated_free);
    strmap_clear(&c->assumed_volumes, free);
    strmap_clear(&c->assumed_claims, free);
    strmap_clear(&c->assumed_allocations, NULL);
    free(c->nodes);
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

/* --- nodes --- */

struct node_info *cache_node(struct cache *c, const char *name)
{
    return strmap_get(&c->nodes_by_name, name);
}

static struct node_info *node_at(struct cache *c, const char *name)
{
    struct strmap_entry *v = strmap_at(&c->nodes_by_name, name);
    if (!v->value) {
        struct node_info *n = mem_alloc(sizeof(*n));
        n->name = mem_strdup(name);
        v->value = n;
    }
    return v->value;
}

static void drop_if_empty(struct cache *c, struct node_info *n)
{
    if (n->object || n->pod_count)
        return;
    strmap_remove(&c->nodes_by_name, n->name);
    node_free(n);
}

static bool resources_differ(const struct resources *a, const struct resources *b)
{
    if (a->cpu != b->cpu || a->memory != b->memory || a->ephemeral_storage != b->ephemeral_storage ||
        a->pods != b->pods || a->scalar_count != b->scalar_count)
        return true;
    for (size_t i = 0; i < a->scalar_count; i++)
        if (resources_scalar(b, a->scalars[i].name) != a->scalars[i].value)
            return true;
    return false;
}

unsigned cache_set_node(struct cache *c, struct kube_object *object)
{
    struct node_info *n = node_at(c, object->name);
    unsigned events = 0;
    struct resources allocatable = {0};
    resources_from_json(&allocatable, json_path(object->json, "status.allocatable"));
    const cJSON *labels = json_path(object->json, "metadata.labels");
    const cJSON *taints = json_path(object->json, "spec.taints");
    bool unschedulable = json_bool(object->json, "spec.unschedulable", false);
    if (!n->object) {
        events = EVENT_NODE_ADD;
        ARRAY_RESERVE(c->nodes, c->node_count, c->node_cap);
        n->index = c->node_count;
        c->nodes[c->node_count++] = n;
    } else {
        if (resources_differ(&n->allocatable, &allocatable))
            events |= EVENT_NODE_ALLOCATABLE;
        if (!json_equal(n->labels, labels))
            events |= EVENT_NODE_LABEL;
        if (!json_equal(n->taints, taints) || n->unschedulable != unschedulable)
            events |= EVENT_NODE_TAINT;
    }
    resources_clear(&n->allocatable);
    n->allocatable = allocatable;
    kube_object_unref(n->object);
    n->object = kube_object_ref(object);
    n->labels = labels;
    n->taints = taints;
    n->unschedulable = unschedulable;
    return events;
}

void cache_remove_node(struct cache *c, const char *name)
{
    struct node_info *n = cache_node(c, name);
    if (!n || !n->object)
        return;
    c->nodes[n->index] = c->nodes[--c->node_count];
    c->nodes[n->index]->index = n->index;
    kube_object_unref(n->object);
    n->object = NULL;
    n->labels = n->taints = NULL;
    drop_if_empty(c, n);
}

/* --- pods on nodes --- */

void node_info_add(struct node_info *n, struct pod_info *p)
{
    ARRAY_RESERVE(n->pods, n->pod_count, n->pod_cap);
    n->pods[n->pod_count++] = pod_info_ref(p);
    resources_add(&n->requested, &p->requests, 1);
    n->nonzero_cpu += p->nonzero_cpu;
    n->nonzero_memory += p->nonzero_memory;
}

bool node_info_remove(struct node_info *n, struct pod_info *p)
{
    for (size_t i = 0; i < n->pod_count; i++) {
        if (n->pods[i] != p)
            continue;
        n->pods[i] = n->pods[--n->pod_count];
        resources_add(&n->requested, &p->requests, -1);
        n->nonzero_cpu -= p->nonzero_cpu;
        n->nonzero_memory -= p->nonzero_memory;
        pod_info_unref(p);
        return true;
    }
    return false;
}

static struct cached_pod *cached(struct cache *c, const char *uid)
{
    return strmap_get(&c->pods_by_uid, uid);
}

static void place(struct cache *c, struct pod_info *p, struct node_info *n, bool assumed)
{
    struct cached_pod *cp = mem_alloc(sizeof(*cp));
    cp->pod = pod_info_ref(p);
    cp->node = n;
    cp->assumed = assumed;
    node_info_add(n, p);
    strmap_at(&c->pods_by_uid, p->uid)->value = cp;
}

bool cache_remove_pod(struct cache *c, const char *uid)
{
    struct cached_pod *cp = cached(c, uid);
    if (!cp)
        return false;
    struct node_info *n = cp->node;
    node_info_remove(n, cp->pod);
    strmap_remove(&c->pods_by_uid, uid);
    pod_free(cp);
    drop_if_empty(c, n);
    return true;
}

unsigned cache_set_pod(struct cache *c, struct pod_info *p)
{
    struct cached_pod *cp = cached(c, p->uid);
    unsigned event = 0;
    if (!cp || cp->assumed) {
        event = EVENT_POD_ADD;
    } else {
        if (!json_equal(cp->pod->labels, p->labels))
            event |= EVENT_POD_LABEL;
        struct resources grown = {0};
        resources_max(&grown, &cp->pod->requests);
        resources_max(&grown, &p->requests);
        if (resources_differ(&grown, &p->requests))
            event |= EVENT_POD_SCALE_DOWN;
        resources_clear(&grown);
    }
    cache_remove_pod(c, p->uid);
    place(c, p, node_at(c, p->node_name), false);
    return event;
}

void cache_assume(struct cache *c, struct pod_info *p, struct node_info *node)
{
    if (!cached(c, p->uid))
        place(c, p, node, true);
}

void cache_forget(struct cache *c, const char *uid)
{
    struct cached_pod *cp = cached(c, uid);
    if (cp && cp->assumed)
        cache_remove_pod(c, uid);
}

bool cache_has_pod(struct cache *c, const char *uid)
{
    return cached(c, uid) != NULL;
}

/* --- nominations --- */

void cache_nominate(struct cache *c, struct pod_info *p, const char *node)
{
    nominated_free(strmap_remove(&c->nominated, p->uid));
    if (!node || !*node)
        return;
    struct nomination *n = mem_alloc(sizeof(*n));
    n->pod = pod_info_ref(p);
    n->node = mem_strdup(node);
    strmap_at(&c->nominated, p->uid)->value = n;
}

const char *cache_nominated_node(const struct cache *c, const char *uid)
{
    const struct strmap_entry *v = strmap_find(&c->nominated, uid);
    return v ? ((struct nomination *)v->value)->node : NULL;
}

size_t cache_nominated_pods(const struct cache *c, const char *node, int64_t priority, const char *but_uid,
                            struct pod_info **out, size_t max)
{
    size_t count = 0;
    STRMAP_EACH (e, &c->nominated) {
        const struct nomination *n = e->value;
        if (count < max && !strcmp(n->node, node) && n->pod->priority >= priority &&
            strcmp(e->key, but_uid) != 0)
            out[count++] = n->pod;
    }
    return count;
}

/* --- namespaces --- */

void cache_set_namespace(struct cache *c, struct kube_object *ns, const char *name)
{
    kube_object_unref(strmap_remove(&c->namespaces, name));
    if (ns)
        strmap_at(&c->namespaces, name)->value = kube_object_ref(ns);
}

const cJSON *cache_namespace_labels(const struct cache *c, const char *name)
{
    struct strmap_entry *v = strmap_find(&c->namespaces, name);
    struct kube_object *o = v ? v->value : NULL;
    return o ? json_path(o->json, "metadata.labels") : NULL;
}
