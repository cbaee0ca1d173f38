/* The garbage collector: deletes what has no owner any more, lets foreground deletion wait for
 * dependents, and orphans. https://kubernetes.io/docs/concepts/architecture/garbage-collection/
 *
 * Three queues share one state: deletions and orphanings of objects (by uid), and discovery, which
 * follows every resource that can be deleted. Before anything is deleted, the object and each of
 * its owners are asked for at the API. */
#include "controller-manager/cleanup/gc_graph.h"
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/discovery.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define VIRTUAL_PREFIX                                                                             \
    "virtual/" /* keys of the deletion queue that only ask whether an unseen owner exists */
#define VERIFY_PREFIX "verify/" /* and those of objects whose deletion may have been missed */
#define RESYNC "resync"
enum { SYNC_LIMIT_MS = 30000, NEW_DEFINITION_MS = 200, FINALIZER_ATTEMPTS = 5 };
enum { UNSERVED_RESYNC_MS = 1000, ORPHANING_OWNERS_MAX = 10000 };

struct monitor {
    char *api_version, *resource;
    struct informer *informer;
};

struct gc {
    struct recorder *recorder;
    struct controller *deletions, *orphans,
        *discovery; /* orphans and discovery are NULL when left out */
    pthread_mutex_t lock;
    pthread_cond_t changed; /* of synced and stopping */
    struct gc_graph graph;
    /* UID of an owner that has orphaned its dependents -> when, in seconds since 1970. A dependent
     * that the graph lacked at that time is orphaned when it appears, not deleted. */
    struct strmap orphaning_owners;
    struct api_resources resources;
    struct monitor *monitors; /* of resources that nobody else follows */
    size_t monitor_count;
    bool synced, stopping;
};

/* A copy of what the graph knows of an object. */
struct item {
    const char *api_version, *kind; /* interned: live as long as the graph */
    char *ns, *name, *uid;
    bool is_virtual, is_unwatched, being_deleted, deleting_dependents, has_dependents, dependents_wait;
};

static void item_clear(struct item *i)
{
    free(i->ns);
    free(i->name);
    free(i->uid);
}
#define cleanup_item __attribute__((cleanup(item_clear)))

static bool item_of(struct gc *gc, const char *uid, struct item *out)
{
    pthread_mutex_lock(&gc->lock);
    const struct gc_node *n = gc_graph_node(&gc->graph, uid);
    if (n) {
        *out = (struct item){.api_version = n->api_version,
                             .kind = n->kind,
                             .ns = mem_strdup(n->ns),
                             .name = mem_strdup(n->name),
                             .uid = mem_strdup(n->uid),
                             .is_virtual = n->is_virtual,
                             .is_unwatched = n->is_unwatched,
                             .being_deleted = n->being_deleted,
                             .deleting_dependents = n->deleting_dependents,
                             .has_dependents = n->dependents != NULL};
        for (const struct gc_edge *e = n->dependents; e; e = e->next)
            out->dependents_wait |= e->dependent->deleting_dependents;
    }
    pthread_mutex_unlock(&gc->lock);
    return n != NULL;
}

/* --- where an object lives --- */

static bool is_kind_known(struct gc *gc, const char *api_version, const char *kind)
{
    pthread_mutex_lock(&gc->lock);
    bool is_known = api_resource_of_kind(&gc->resources, api_version, kind) != NULL;
    pthread_mutex_unlock(&gc->lock);
    return is_known;
}

/* The path of an object; NULL while discovery does not list its kind. An owner that is only known
 * from a reference is looked for in the version that this names. Any user can write that version,
 * so discovery must list it too. *namespaced may be NULL. */
static char *path_of(struct gc *gc, const struct item *item, bool *namespaced)
{
    char *path = NULL;
    pthread_mutex_lock(&gc->lock);
    const struct api_resource *r = api_resource_of_kind(&gc->resources, item->api_version, item->kind);
    const char *api_version = r && !item->is_virtual ? r->api_version : item->api_version;
    if (r && api_resource_is_served(&gc->resources, api_version, r->resource)) {
        path = kube_path_new(api_version, r->resource, r->namespaced ? item->ns : NULL, item->name, NULL);
        if (namespaced)
            *namespaced = r->namespaced;
    }
    pthread_mutex_unlock(&gc->lock);
    if (!path)
        log_debug(2, "Unknown kind in an owner reference", "apiVersion", item->api_version, "kind", item->kind);
    return path;
}

static bool set_error(struct error **err, struct error **e)
{
    error_move(err, *e);
    *e = NULL;
    return false;
}

/* read_live(). If the version is not served, discovery is repeated soon. */
static bool read_object(struct gc *gc, const char *path, const char *uid, cJSON **live,
                        struct error **err)
{
    cleanup_error struct error *e = NULL;
    if (read_live(gc->deletions->client, path, uid, live, &e))
        return true;
    if (!kube_error_is(e, "NotFound"))
        return set_error(err, &e);
    if (gc->discovery)
        workqueue_add_after(gc->discovery->queue, RESYNC, UNSERVED_RESYNC_MS);
    return false;
}

/* --- finalizers --- */

static bool detach_finalizer(struct gc *gc, const struct item *item, const char *finalizer,
                             struct error **err)
{
    cleanup_free char *path = path_of(gc, item, NULL);
    if (!path)
        return false;
    for (int attempt = 0;; attempt++) {
        cleanup_error struct error *e = NULL;
        cleanup_json cJSON *live = NULL;
        if (!read_object(gc, path, item->uid, &live, err))
            return false;
        if (!meta_has_finalizer(live, finalizer) ||
            remove_finalizer(gc->deletions->client, path, live, finalizer, FINALIZER_BY_PATCH, NULL, &e))
            return true;
        if (!kube_error_is(e, "Conflict") || attempt == FINALIZER_ATTEMPTS)
            return set_error(err, &e);
    }
}

/* --- deletion --- */

static bool delete_object(struct gc *gc, const char *path, const cJSON *live, const char *policy,
                          struct error **err)
{
    cleanup_error struct error *e = NULL;
    bool gone = delete_observed(gc->deletions->client, path, live,
                                (struct deletion){.propagation = policy}, &e);
    log_debug(2, "Deleted an object", "path", path, "policy", policy, "err", error_message(e));
    return gone || set_error(err, &e);
}

enum owner_state { OWNER_SOLID, OWNER_DANGLING, OWNER_WAITING, OWNER_INVALID, OWNER_UNKNOWN };

static enum owner_state classify_owner(struct gc *gc, const struct item *item, const cJSON *ref,
                                       struct error **err)
{
    const char *api_version = json_str_or(ref, "apiVersion", ""),
               *kind = json_str_or(ref, "kind", "");
    const char *name = json_str_or(ref, "name", ""), *uid = json_str_or(ref, "uid", "");
    pthread_mutex_lock(&gc->lock);
    enum gc_absence absent = gc_graph_owner_known_absent(&gc->graph, api_version, kind, item->ns, name, uid);
    pthread_mutex_unlock(&gc->lock);
    if (absent == GC_CONFIRMED_ABSENT)
        return OWNER_DANGLING;
    bool namespaced = false;
    const struct item named = {
        .api_version = api_version, .kind = kind, .ns = item->ns, .name = (char *)name, .is_virtual = true};
    cleanup_free char *path = path_of(gc, &named, &namespaced);
    if (!path) /* the objects of a deleted CRD cannot be asked for */
        return absent == GC_SEEN_DELETED && !is_kind_known(gc, api_version, kind) ? OWNER_DANGLING : OWNER_UNKNOWN;
    if (namespaced && !*item->ns)
        return OWNER_INVALID; /* a cluster-scoped object cannot have a namespaced owner: hands off
                               */
    cleanup_json cJSON *owner = NULL;
    if (!read_object(gc, path, uid, &owner, err))
        return OWNER_UNKNOWN;
    if (!owner) {
        pthread_mutex_lock(&gc->lock);
        gc_graph_note_absent_owner(&gc->graph, api_version, kind, namespaced ? item->ns : "", name,
                                   uid, GC_CONFIRMED_ABSENT);
        pthread_mutex_unlock(&gc->lock);
        return OWNER_DANGLING;
    }
    return meta_deleting(owner) && meta_has_finalizer(owner, FINALIZER_FOREGROUND) ? OWNER_WAITING
                                                                                   : OWNER_SOLID;
}

/* Takes out every reference to one of these UIDs. */
static bool drop_owner_references(struct gc *gc, const char *path, const cJSON *live,
                                  const struct strmap *dropped, struct error **err)
{
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_str(patch, "metadata.uid", meta_uid(live));
    json_set_str(patch, "metadata.resourceVersion", json_str(live, "metadata.resourceVersion"));
    cJSON *kept = json_ensure_array(patch, "metadata.ownerReferences");
    const cJSON *ref, *refs = json_path(live, "metadata.ownerReferences");
    cJSON_ArrayForEach (ref, refs)
        if (!strmap_has(dropped, json_str(ref, "uid")))
            cJSON_AddItemToArray(kept, json_dup(ref));
    if (cJSON_GetArraySize(kept) == cJSON_GetArraySize(refs))
        return true;
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = kube_merge_patch(gc->deletions->client, path, patch, &e);
    return answer || is_object_gone(e) || set_error(err, &e);
}

/* Two objects that wait for each other's end would wait for ever, so this one stops blocking its
 * owners before it is deleted. */
static bool unblock_owners_and_delete(struct gc *gc, const char *path, const cJSON *live,
                                      struct error **err)
{
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_str(patch, "metadata.uid", meta_uid(live));
    json_set_str(patch, "metadata.resourceVersion", json_str(live, "metadata.resourceVersion"));
    cJSON *refs = json_dup(json_path(live, "metadata.ownerReferences")), *ref;
    cJSON_ArrayForEach(ref, refs) if (json_bool(ref, "blockOwnerDeletion", false))
        json_set_bool(ref, "blockOwnerDeletion", false);
    json_set(patch, "metadata.ownerReferences", refs);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = kube_merge_patch(gc->deletions->client, path, patch, &e);
    if (!answer)
        return is_object_gone(e) || set_error(err, &e);
    return delete_object(gc, path, answer, "Foreground", err);
}

/* Foreground deletion: when no dependent blocks any more, the object may go; else the dependents
 * are looked at. */
static bool process_waiting_owner(struct gc *gc, const struct item *item, struct error **err)
{
    enum { LOOKED_AT = 1000 };
    cleanup_free struct gc_node **blocking = mem_alloc(LOOKED_AT * sizeof(struct gc_node *));
    pthread_mutex_lock(&gc->lock);
    const struct gc_node *n = gc_graph_node(&gc->graph, item->uid);
    size_t count = n ? gc_graph_blocking_dependents(n, blocking, LOOKED_AT) : 0;
    for (size_t i = 0; i < count && i < LOOKED_AT; i++)
        if (!blocking[i]->deleting_dependents)
            workqueue_add(gc->deletions->queue, blocking[i]->uid);
    pthread_mutex_unlock(&gc->lock);
    return !n || count > 0 || detach_finalizer(gc, item, FINALIZER_FOREGROUND, err);
}

static bool was_orphaned_by(struct gc *gc, const cJSON *live, const cJSON *ref)
{
    pthread_mutex_lock(&gc->lock);
    int64_t orphaned = strmap_number(&gc->orphaning_owners, json_str(ref, "uid"), -1);
    pthread_mutex_unlock(&gc->lock);
    return meta_created(live) <= orphaned;
}

static bool collect_if_unowned(struct gc *gc, const struct item *item, const char *path,
                               const cJSON *live, struct error **err)
{
    const cJSON *refs = json_path(live, "metadata.ownerReferences"), *ref;
    if (!cJSON_GetArraySize(refs))
        return true;
    bool solid = false, waiting = false, orphaned = false;
    cleanup_strmap struct strmap leaving = {0}; /* UIDs */
    cJSON_ArrayForEach(ref, refs)
    {
        switch (classify_owner(gc, item, ref, err)) {
        case OWNER_SOLID:
            solid = true;
            continue;
        case OWNER_DANGLING:
            orphaned |= was_orphaned_by(gc, live, ref);
            break;
        case OWNER_WAITING:
            waiting = true;
            break;
        case OWNER_INVALID:
            return true;
        case OWNER_UNKNOWN:
            return false;
        }
        strmap_add(&leaving, json_str_or(ref, "uid", ""));
    }
    if (solid || orphaned)
        return drop_owner_references(gc, path, live, &leaving, err);
    if (waiting && item->dependents_wait)
        return unblock_owners_and_delete(gc, path, live, err);
    if (waiting && item->has_dependents)
        return delete_object(gc, path, live, "Foreground", err);
    const char *policy = meta_has_finalizer(live, FINALIZER_ORPHAN)       ? "Orphan"
                         : meta_has_finalizer(live, FINALIZER_FOREGROUND) ? "Foreground"
                                                                          : "Background";
    return delete_object(gc, path, live, policy, err);
}

/* False when the process is to end. */
static bool wait_synced(struct gc *gc)
{
    pthread_mutex_lock(&gc->lock);
    while (!gc->synced && !gc->stopping)
        pthread_cond_wait(&gc->changed, &gc->lock);
    bool go = !gc->stopping;
    pthread_mutex_unlock(&gc->lock);
    return go;
}

static bool reconcile_deletion(struct controller *c, const char *key, struct error **err)
{
    struct gc *gc = c->state;
    bool only_virtual = strncmp(key, VIRTUAL_PREFIX, strlen(VIRTUAL_PREFIX)) == 0;
    bool verifies = strncmp(key, VERIFY_PREFIX, strlen(VERIFY_PREFIX)) == 0;
    const char *uid = only_virtual || verifies ? strchr(key, '/') + 1 : key;
    if (!wait_synced(gc))
        return true;
    cleanup_item struct item item = {0};
    if (!item_of(gc, uid, &item) || (only_virtual && !item.is_virtual) || (verifies && !item.is_unwatched))
        return true;
    if (item.being_deleted && !item.deleting_dependents && !verifies)
        return true;
    bool namespaced = true;
    cleanup_free char *path = path_of(gc, &item, &namespaced);
    if (!path)
        return false;
    if (namespaced && !*item.ns)
        return true; /* the invalid owner of a cluster-scoped object: there is nowhere to look */
    cleanup_json cJSON *live = NULL;
    if (!read_object(gc, path, item.uid, &live, err))
        return false;
    if (!live) {
        pthread_mutex_lock(&gc->lock);
        gc_graph_absent(&gc->graph, item.api_version, item.kind, item.ns, item.name, item.uid);
        pthread_mutex_unlock(&gc->lock);
        return true;
    }
    if (item.is_virtual || verifies)
        return false; /* it exists; its own event is on the way */
    if (item.deleting_dependents)
        return process_waiting_owner(gc, &item, err);
    return collect_if_unowned(gc, &item, path, live, err);
}

/* --- orphaning --- */

struct orphaning {
    struct gc *gc;
    const char *owner_uid;
    struct item *dependents;
};

static bool orphan_one(void *ctx, int i, struct error **err)
{
    struct orphaning *x = ctx;
    const struct item *d = &x->dependents[i];
    cleanup_free char *path = path_of(x->gc, d, NULL);
    if (!path) {
        error_setf(err, "unknown kind %s", d->kind);
        return false;
    }
    cleanup_strmap struct strmap owner = {0};
    strmap_add(&owner, x->owner_uid);
    for (int attempt = 0;; attempt++) {
        cleanup_error struct error *e = NULL;
        cleanup_json cJSON *live = NULL;
        if (!read_object(x->gc, path, d->uid, &live, err))
            return false;
        if (drop_owner_references(x->gc, path, live, &owner, &e))
            return true;
        if (!kube_error_is(e, "Conflict") || attempt == FINALIZER_ATTEMPTS)
            return set_error(err, &e);
    }
}

static bool reconcile_orphan(struct controller *c, const char *key, struct error **err)
{
    struct gc *gc = c->state;
    if (!wait_synced(gc))
        return true;
    cleanup_item struct item owner = {0};
    if (!item_of(gc, key, &owner))
        return true;
    pthread_mutex_lock(&gc->lock);
    strmap_at(&gc->orphaning_owners, key)->number = time_now_seconds();
    if (gc->orphaning_owners.count > ORPHANING_OWNERS_MAX)
        strmap_remove(&gc->orphaning_owners, gc->orphaning_owners.first->key);
    const struct gc_node *n = gc_graph_node(&gc->graph, key);
    size_t count = 0;
    struct item *dependents = NULL;
    for (const struct gc_edge *e = n ? n->dependents : NULL; e; e = e->next) {
        const struct gc_node *d = e->dependent;
        ARRAY_GROW(dependents, count);
        dependents[count++] = (struct item){.api_version = d->api_version,
                                            .kind = d->kind,
                                            .ns = mem_strdup(d->ns),
                                            .name = mem_strdup(d->name),
                                            .uid = mem_strdup(d->uid)};
    }
    pthread_mutex_unlock(&gc->lock);
    struct orphaning x = {.gc = gc, .owner_uid = owner.uid, .dependents = dependents};
    bool ok = run_parallel((int)count, orphan_one, &x, err) == (int)count;
    for (size_t i = 0; i < count; i++)
        item_clear(&dependents[i]);
    free(dependents);
    return ok && detach_finalizer(gc, &owner, FINALIZER_ORPHAN, err);
}

/* --- the graph's feed --- */

/* With the lock held. */
static void on_look(void *userdata, const struct gc_node *node, int kind)
{
    struct gc *gc = userdata;
    if (kind == GC_LOOK_ORPHAN) {
        if (gc->orphans)
            workqueue_add(gc->orphans->queue, node->uid);
        return;
    }
    if (kind == GC_LOOK_DELETE) {
        workqueue_add(gc->deletions->queue, node->uid);
        return;
    }
    cleanup_free char *key = mem_printf(VIRTUAL_PREFIX "%s", node->uid);
    workqueue_add(gc->deletions->queue, key);
}

static void on_foreign_owner(void *userdata, const struct gc_edge *edge)
{
    struct gc *gc = userdata;
    const struct gc_node *n = edge->dependent;
    const struct gc_owner *ref = edge->reference;
    cleanup_json cJSON *dependent = cJSON_CreateObject();
    json_set_str(dependent, "apiVersion", n->api_version);
    json_set_str(dependent, "kind", n->kind);
    json_set_str(dependent, "metadata.name", n->name);
    json_set_str(dependent, "metadata.uid", n->uid);
    if (*n->ns)
        json_set_str(dependent, "metadata.namespace", n->ns);
    recorder_event(gc->recorder, dependent, "Warning", "OwnerRefInvalidNamespace",
                   "ownerRef [%s/%s, namespace: %s, name: %s, uid: %s] does not exist in namespace \"%s\"",
                   ref->api_version, ref->kind, n->ns, ref->name, ref->uid, n->ns);
}

static void on_object(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *new_object)
{
    struct gc *gc = userdata;
    pthread_mutex_lock(&gc->lock);
    if (event == INFORMER_DELETED)
        gc_graph_deleted(&gc->graph, old->uid);
    else
        gc_graph_observe(&gc->graph, old ? old->json : NULL, new_object->json);
    /* The objects of a new CRD are collected at once, not from the next periodic discovery on. */
    if (event != INFORMER_DELETED && gc->discovery && !gc->stopping &&
        !strcmp(json_str_or(new_object->json, "kind", ""), "CustomResourceDefinition"))
        workqueue_add_after(gc->discovery->queue, RESYNC, NEW_DEFINITION_MS);
    pthread_mutex_unlock(&gc->lock);
}

/* --- discovery --- */

static bool followed(const struct api_resource *r)
{
    return r->can_delete && r->can_list && r->can_watch && !api_resource_is_events(r);
}

static bool same_resource(const char *api_version, const char *resource,
                          const struct api_resource *r)
{
    const char *slash = strchr(api_version, '/');
    size_t n = slash ? (size_t)(slash - api_version) : 0;
    return strcmp(resource, r->resource) == 0 && strlen(r->group) == n &&
           strncmp(api_version, r->group, n) == 0;
}

static bool shared_with_others(struct controller *c, const struct api_resource *r)
{
    const char *api_version, *resource;
    struct informer *i;
    for (size_t n = 0; (i = manager_informer_at(c->manager, n, &api_version, &resource)); n++)
        if (same_resource(api_version, resource, r))
            return informer_served(i) || !strcmp(api_version, r->api_version);
    return false;
}

static bool monitored(struct gc *gc, const struct api_resource *r)
{
    for (size_t i = 0; i < gc->monitor_count; i++)
        if (strcmp(gc->monitors[i].api_version, r->api_version) == 0 &&
            strcmp(gc->monitors[i].resource, r->resource) == 0)
            return true;
    return false;
}

/* Of an object that only the garbage collector follows, what the graph is made of. */
#define GRAPH_FIELDS "metadata.finalizers metadata.ownerReferences metadata.deletionTimestamp"

static void add_monitor(struct gc *gc, const struct api_resource *r)
{
    struct informer *i = informer_new(&(struct informer_options){.client = gc->deletions->client,
                                                                 .api_version = r->api_version,
                                                                 .resource = r->resource,
                                                                 .optional = true,
                                                                 .fields = GRAPH_FIELDS});
    informer_add_handler(i, on_object, gc);
    pthread_mutex_lock(&gc->lock);
    ARRAY_GROW(gc->monitors, gc->monitor_count);
    gc->monitors[gc->monitor_count++] = (struct monitor){.api_version = mem_strdup(r->api_version),
                                                         .resource = mem_strdup(r->resource),
                                                         .informer = i};
    bool stopping = gc->stopping;
    pthread_mutex_unlock(&gc->lock);
    if (!stopping)
        informer_start(i);
}

static void monitor_free(struct monitor *m)
{
    informer_free(m->informer);
    free(m->api_version);
    free(m->resource);
}

/* A monitor that takes over reports no deletion that happened before its first list. So each object
 * is asked for until that monitor reports it, or it is gone. */
static void verify_objects(struct gc *gc, const struct monitor *m)
{
    cleanup_objects struct kube_object_list objects = {0};
    informer_join(m->informer);
    informer_list(m->informer, &objects);
    for (size_t i = 0; i < objects.count; i++) {
        pthread_mutex_lock(&gc->lock);
        struct gc_node *n = gc_graph_node(&gc->graph, objects.items[i]->uid);
        if (n)
            n->is_unwatched = true;
        pthread_mutex_unlock(&gc->lock);
        cleanup_free char *key = mem_printf(VERIFY_PREFIX "%s", objects.items[i]->uid);
        workqueue_add_after(gc->deletions->queue, key, UNSERVED_RESYNC_MS);
    }
}

/* Resources that are served no more, or were not for a while: a new monitor lists them at once. */
static void drop_monitors(struct gc *gc, const struct api_resources *served)
{
    for (size_t i = 0; i < gc->monitor_count;) {
        const struct monitor *m = &gc->monitors[i];
        bool still = false;
        for (size_t n = 0; n < served->count && !still; n++)
            still = same_resource(m->api_version, m->resource, &served->items[n]) &&
                    strcmp(served->items[n].api_version, m->api_version) == 0;
        if (still && informer_served(gc->monitors[i].informer)) {
            i++;
            continue;
        }
        pthread_mutex_lock(&gc->lock);
        struct monitor gone = gc->monitors[i];
        gc->monitors[i] = gc->monitors[--gc->monitor_count];
        pthread_mutex_unlock(&gc->lock);
        verify_objects(gc, &gone);
        monitor_free(&gone);
    }
}

/* Waits until every monitor has its first list; one that never gets it (no permission, a broken
 * server) holds up the rest for half a minute only. */
static void wait_for_monitors(struct gc *gc)
{
    int64_t until = time_monotonic_ms() + SYNC_LIMIT_MS;
    pthread_mutex_lock(&gc->lock);
    while (!gc->stopping && time_monotonic_ms() < until) {
        size_t synced = 0;
        for (size_t i = 0; i < gc->monitor_count; i++)
            synced += informer_synced(gc->monitors[i].informer);
        if (synced == gc->monitor_count)
            break;
        thread_cond_wait_until(&gc->changed, &gc->lock, time_monotonic_ms() + 20);
    }
    gc->synced = true;
    gc->graph.is_loading = false;
    pthread_cond_broadcast(&gc->changed);
    pthread_mutex_unlock(&gc->lock);
}

static bool reconcile_discovery(struct controller *c, const char *key, struct error **err)
{
    struct gc *gc = c->state;
    cleanup_resources struct api_resources found = {0};
    if (!discover_resources(c->client, &found, err))
        return false;
    workqueue_add_after(c->queue, key, manager_config(c->manager)->discovery_period_ms);
    api_resources_keep_failed(&found, &gc->resources);
    drop_monitors(gc, &found);
    for (size_t i = 0; i < found.count && !manager_stopping(c->manager); i++)
        if (followed(&found.items[i]) && !shared_with_others(c, &found.items[i]) &&
            !monitored(gc, &found.items[i]))
            add_monitor(gc, &found.items[i]);
    pthread_mutex_lock(&gc->lock);
    struct api_resources before = gc->resources;
    gc->resources = found;
    pthread_mutex_unlock(&gc->lock);
    found = before;
    wait_for_monitors(gc);
    return true;
}

/* --- setup --- */

static void setup_garbage_collector(struct controller *c)
{
    struct gc *gc = mem_alloc(sizeof(*gc));
    c->state = gc;
    gc->deletions = c;
    gc->recorder = manager_recorder(c->manager, "garbage-collector-controller");
    pthread_mutex_init(&gc->lock, NULL);
    thread_cond_init(&gc->changed);
    gc->graph.is_loading = true;
    gc->graph.look = on_look;
    gc->graph.report_foreign_owner = on_foreign_owner;
    gc->graph.userdata = gc;
    const char *api_version, *resource;
    struct informer *i;
    for (size_t n = 0; (i = manager_informer_at(c->manager, n, &api_version, &resource)); n++)
        informer_add_handler(i, on_object, gc);
}

static void setup_orphan(struct controller *c)
{
    struct controller *main = manager_controller(c->manager, garbage_collector.name);
    c->state = main ? main->state : NULL;
    if (main)
        ((struct gc *)c->state)->orphans = c;
}

static void setup_discovery(struct controller *c)
{
    struct controller *main = manager_controller(c->manager, garbage_collector.name);
    c->state = main ? main->state : NULL;
    if (main)
        ((struct gc *)c->state)->discovery = c;
}

static void start_discovery(struct controller *c)
{
    if (c->state)
        workqueue_add(c->queue, RESYNC);
}

static void stop_garbage_collector(struct controller *c)
{
    struct gc *gc = c->state;
    pthread_mutex_lock(&gc->lock);
    gc->stopping = true;
    for (size_t i = 0; i < gc->monitor_count; i++)
        informer_stop(gc->monitors[i].informer);
    pthread_cond_broadcast(&gc->changed);
    pthread_mutex_unlock(&gc->lock);
}

static void free_garbage_collector(struct controller *c)
{
    struct gc *gc = c->state;
    for (size_t i = 0; i < gc->monitor_count; i++)
        monitor_free(&gc->monitors[i]);
    free(gc->monitors);
    gc_graph_clear(&gc->graph);
    strmap_clear(&gc->orphaning_owners, NULL);
    api_resources_clear(&gc->resources);
    pthread_cond_destroy(&gc->changed);
    pthread_mutex_destroy(&gc->lock);
    free(gc);
}

const struct controller_type garbage_collector = {.name = "garbage-collector-controller",
                                                  .queue = "garbage_collector_attempt_to_delete",
                                                  .workers = 4,
                                                  .setup = setup_garbage_collector,
                                                  .reconcile = reconcile_deletion,
                                                  .stop = stop_garbage_collector,
                                                  .free_state = free_garbage_collector};
const struct controller_type garbage_collector_orphan = {.name = "garbage-collector-orphan",
                                                         .part_of = "garbage-collector-controller",
                                                         .queue =
                                                             "garbage_collector_attempt_to_orphan",
                                                         .workers = 2,
                                                         .setup = setup_orphan,
                                                         .reconcile = reconcile_orphan};
const struct controller_type garbage_collector_discovery = {.name = "garbage-collector-discovery",
                                                            .part_of =
                                                                "garbage-collector-controller",
                                                            .queue = "garbage_collector_discovery",
                                                            .workers = 1,
                                                            .setup = setup_discovery,
                                                            .start = start_discovery,
                                                            .reconcile = reconcile_discovery};
