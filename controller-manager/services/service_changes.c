#include "controller-manager/services/service_changes.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/pod_index.h"
#include "controller-manager/services/service_pods.h"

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

static bool gives_same_endpoint(const cJSON *a, const cJSON *b)
{
    return pod_ready(a) == pod_ready(b) && meta_deleting(a) == meta_deleting(b) &&
           pod_terminal(a) == pod_terminal(b) && json_equal_at(a, b, "status.podIP") &&
           json_equal_at(a, b, "status.podIPs") && json_equal_at(a, b, "spec.nodeName");
}

static void note_pod(struct service_changes *changes, const struct kube_object *pod,
                     int64_t trigger)
{
    cleanup_objects struct kube_object_list services = {0};
    selector_candidates(changes->services, pod->json, &services);
    for (size_t i = 0; i < services.count; i++) {
        const struct kube_object *service = services.items[i];
        if (!service_has_selector(service->json) || !service_selects(service->json, pod->json))
            continue;
        pthread_mutex_lock(&changes->lock);
        struct service_change *change = strmap_get(&changes->by_service, service->key);
        if (change) {
            strmap_add(&change->pods, pod->name);
            change->trigger = earlier(change->trigger, trigger);
        }
        pthread_mutex_unlock(&changes->lock);
        workqueue_add(changes->controller->queue, service->key);
    }
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *pod)
{
    bool was_endpoint = old && pod_is_endpoint(old->json, true);
    bool is_endpoint = pod && pod_is_endpoint(pod->json, true);
    bool same_labels =
        event == INFORMER_UPDATED && json_equal_at(old->json, pod->json, "metadata.labels");
    if (same_labels && gives_same_endpoint(old->json, pod->json))
        return;
    if (was_endpoint && !(is_endpoint && same_labels))
        note_pod(userdata, old, 0);
    if (is_endpoint) {
        int64_t at = pod_trigger_time(pod->json);
        bool is_new = !was_endpoint || !same_labels || at > pod_trigger_time(old->json);
        note_pod(userdata, pod, is_new ? at : 0);
    }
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

struct service_change service_changes_take(struct service_changes *changes, const char *key)
{
    pthread_mutex_lock(&changes->lock);
    cleanup_free struct service_change *before =
        strmap_put(&changes->by_service, key, mem_alloc(sizeof *before));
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
