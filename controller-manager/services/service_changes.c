/* Turns the events of pods into syncs of Services. The same events start a sync as in Kubernetes,
 * because a sync also undoes a user's edit and picks up a node's new zone. Where nothing like that
 * is pending and no endpoint has changed, the Service is not queued. */
#include "controller-manager/services/service_changes.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/pod_index.h"
#include "controller-manager/services/service_pods.h"

enum { STALE_CACHE_RECHECK_MS = 1000 };

void service_change_clear(struct service_change *change)
{
    strmap_clear(&change->pods, NULL);
}

static void change_free(void *change)
{
    if (change)
        service_change_clear(change);
    free(change);
}

uint64_t version_mark(unsigned long long resource_version)
{
    uint64_t mixed = resource_version * 0x9e3779b97f4a7c15;
    return (mixed ^ mixed >> 32) * 0x9e3779b97f4a7c15;
}

static int64_t pod_trigger_time(const cJSON *pod)
{
    return json_time(condition_of(pod, "Ready"), "lastTransitionTime", meta_created(pod));
}

static int64_t earlier(int64_t a, int64_t b)
{
    return !a || (b && b < a) ? b : a;
}

int64_t service_change_trigger(const struct service_change *change, const cJSON *service,
                               const struct kube_object_list *pods)
{
    if (!change->first)
        return change->trigger;
    int64_t oldest = meta_created(service);
    for (size_t i = 0; i < pods->count; i++)
        oldest = earlier(oldest, pod_trigger_time(pods->items[i]->json));
    return oldest;
}

/* The phase is not compared: Kubernetes keeps a pod that finishes while it is not ready in the
 * endpoints until the next sync. */
static bool gives_same_endpoint(const cJSON *a, const cJSON *b)
{
    return pod_ready(a) == pod_ready(b) && meta_deleting(a) == meta_deleting(b) &&
           json_equal_at(a, b, "status.podIP") && json_equal_at(a, b, "status.podIPs");
}

/* An event of a pod as one Service sees it: `old` or `pod` is NULL where it is not selected. */
static void note_pod(struct service_changes *changes, const char *key, const cJSON *old,
                     const cJSON *pod)
{
    bool was_endpoint = old && pod_is_endpoint(old, true);
    bool is_endpoint = pod && pod_is_endpoint(pod, true);
    bool starts_sync = !old || !pod || !gives_same_endpoint(old, pod) || meta_deleting(pod);
    bool has_changed = was_endpoint != is_endpoint || (is_endpoint && starts_sync);
    int64_t trigger = is_endpoint ? pod_trigger_time(pod) : 0;
    if (was_endpoint && trigger <= pod_trigger_time(old))
        trigger = 0;
    pthread_mutex_lock(&changes->lock);
    struct service_change *change = strmap_get(&changes->by_service, key);
    bool has_work = has_changed;
    if (change && has_changed) {
        strmap_add(&change->pods, meta_name(pod ? pod : old));
        change->trigger = earlier(change->trigger, trigger);
    }
    if (change)
        has_work = change->pods.count || change->is_postponed ||
                   change->node_changes != atomic_load(&changes->node_changes);
    pthread_mutex_unlock(&changes->lock);
    if (starts_sync && has_work)
        workqueue_add(changes->controller->queue, key);
}

static const cJSON *if_selected(const struct kube_object *service, const struct kube_object *pod)
{
    bool is_selected =
        pod && service_has_selector(service->json) && service_selects(service->json, pod->json);
    return is_selected ? pod->json : NULL;
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *pod)
{
    struct service_changes *changes = userdata;
    bool same_labels =
        event == INFORMER_UPDATED && json_equal_at(old->json, pod->json, "metadata.labels");
    if (same_labels && gives_same_endpoint(old->json, pod->json) &&
        pod_terminal(old->json) == pod_terminal(pod->json))
        return;
    cleanup_objects struct kube_object_list services = {0};
    if (pod)
        selector_candidates(changes->services, pod->json, &services);
    cleanup_objects struct kube_object_list former = {0};
    if (old && !same_labels)
        selector_candidates(changes->services, old->json, &former);
    for (size_t i = 0; i < services.count; i++)
        if (if_selected(services.items[i], pod))
            note_pod(changes, services.items[i]->key, if_selected(services.items[i], old),
                     pod->json);
    for (size_t i = 0; i < former.count; i++)
        if (if_selected(former.items[i], old) && !if_selected(former.items[i], pod))
            note_pod(changes, former.items[i]->key, old->json, NULL);
}

void service_changes_init(struct service_changes *changes, struct controller *c)
{
    struct informer *pods = manager_informer(c->manager, "v1", "pods");
    *changes = (struct service_changes){.controller = c,
                                        .services = manager_informer(c->manager, "v1", "services")};
    pthread_mutex_init(&changes->lock, NULL);
    manager_index(c->manager, changes->services, SELECTOR_INDEX, index_selector);
    manager_index(c->manager, pods, POD_LABELS_INDEX, index_pod_labels);
    informer_add_change_handler(pods, on_pod, changes);
}

void service_changes_clear(struct service_changes *changes)
{
    strmap_clear(&changes->by_service, change_free);
    pthread_mutex_destroy(&changes->lock);
}

bool service_changes_is_cache_current(struct service_changes *changes, const char *key,
                                      struct expectations *expectations, struct informer *cache)
{
    pthread_mutex_lock(&changes->lock);
    struct service_change *change = strmap_get(&changes->by_service, key);
    if (change)
        change->waits_for_cache = true;
    pthread_mutex_unlock(&changes->lock);
    if (expectations_met(expectations, key, cache))
        return true;
    workqueue_add_after(changes->controller->queue, key, STALE_CACHE_RECHECK_MS);
    return false;
}

void service_changes_postpone(struct service_changes *changes, const char *key)
{
    pthread_mutex_lock(&changes->lock);
    struct service_change *change = strmap_get(&changes->by_service, key);
    bool is_due = change && change->waits_for_cache;
    if (change)
        change->is_postponed = true;
    pthread_mutex_unlock(&changes->lock);
    if (is_due)
        workqueue_add(changes->controller->queue, key);
}

struct service_change service_changes_take(struct service_changes *changes, const char *key)
{
    struct service_change next = {.node_changes = atomic_load(&changes->node_changes)};
    pthread_mutex_lock(&changes->lock);
    cleanup_free struct service_change *before =
        strmap_put(&changes->by_service, key, mem_dup(&next, sizeof next));
    pthread_mutex_unlock(&changes->lock);
    return before ? *before : (struct service_change){.first = true};
}

void service_changes_synced(struct service_changes *changes, const char *key, uint64_t mark)
{
    pthread_mutex_lock(&changes->lock);
    struct service_change *change = strmap_get(&changes->by_service, key);
    if (change)
        change->mark = mark;
    pthread_mutex_unlock(&changes->lock);
}

void service_changes_forget(struct service_changes *changes, const char *key)
{
    pthread_mutex_lock(&changes->lock);
    change_free(strmap_remove(&changes->by_service, key));
    pthread_mutex_unlock(&changes->lock);
}
