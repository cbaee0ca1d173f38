/* Deletes pods from nodes with NoExecute taints that they do not, or no longer, tolerate, also pods
 * that have finished or are terminating. As in Kubernetes, a pod's deadline is set when it is first
 * seen with such a taint. It does not move with later taints or tolerations, and the next leader
 * sets a new one. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/nodes/node_taints.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

struct taint_eviction {
    struct informer *nodes, *pods;
    struct recorder *recorder;
    pthread_mutex_t lock;
    struct strmap scheduled; /* keys of pods that wait for their end -> deadline (monotonic ms) */
};

/* The milliseconds until the pod's deadline, which is set now if it has none. */
static int64_t time_left(struct taint_eviction *s, const char *key, int64_t seconds)
{
    int64_t now = time_monotonic_ms();
    pthread_mutex_lock(&s->lock);
    if (strmap_add(&s->scheduled, key))
        strmap_at(&s->scheduled, key)->number = now + seconds * 1000;
    int64_t deadline = strmap_at(&s->scheduled, key)->number;
    pthread_mutex_unlock(&s->lock);
    return deadline - now;
}

/* Did it wait? */
static bool end_waiting(struct taint_eviction *s, const char *key)
{
    pthread_mutex_lock(&s->lock);
    bool waited = strmap_has(&s->scheduled, key);
    strmap_remove(&s->scheduled, key);
    pthread_mutex_unlock(&s->lock);
    return waited;
}

static void cancel_eviction(struct taint_eviction *s, const struct kube_object *pod)
{
    if (end_waiting(s, pod->key))
        recorder_event(s->recorder, pod->json, "Normal", "TaintManagerEviction",
                       "Cancelling deletion of Pod %s", pod->key);
}

static bool evict(struct controller *c, const struct kube_object *pod,
                  const struct kube_object *node, struct error **err)
{
    struct taint_eviction *s = c->state;
    cleanup_free char *path = object_path("v1", "nodes", node->json);
    cleanup_json cJSON *live = NULL;
    if (!read_live(c->client, path, node->uid, &live, err) ||
        !json_equal_at(live, node->json, "spec.taints"))
        return false; /* the taint may just have been removed */
    log_info("Deleting a pod that does not tolerate its node's taints", "pod", pod->key);
    recorder_event(s->recorder, pod->json, "Normal", "TaintManagerEviction",
                   "Marking for deletion Pod %s", pod->key);
    return patch_pod_condition(c->client, pod->json, NULL, "DisruptionTarget", "True",
                               "DeletionByTaintManager",
                               "Taint manager: deleting due to NoExecute taint", err) &&
           delete_pod(c->client, pod->json, false, err);
}

static bool sync_pod_eviction(struct controller *c, const char *key, struct error **err)
{
    struct taint_eviction *s = c->state;
    cleanup_object struct kube_object *pod = informer_get(s->pods, key);
    const char *node_name = pod ? json_str_or(pod->json, "spec.nodeName", "") : "";
    if (!pod || !*node_name) {
        end_waiting(s, key);
        return true;
    }
    cleanup_object struct kube_object *node = informer_get(s->nodes, node_name);
    int64_t seconds = 0; /* with the time 0 as its start, a toleration ends after its length */
    enum eviction verdict = taints_evict(pod->json, json_path(pod->json, "spec.tolerations"),
                                         json_path(node ? node->json : NULL, "spec.taints"), 0, &seconds);
    if (verdict == EVICT_NEVER) {
        cancel_eviction(s, pod);
        return true;
    }
    int64_t left_ms = verdict == EVICT_LATER ? time_left(s, key, seconds) : 0;
    if (left_ms > 0) {
        workqueue_add_after(c->queue, key, left_ms);
        return true;
    }
    /* The deletion must not look like the cancellation of a deadline. */
    bool waited = end_waiting(s, key), is_evicted = evict(c, pod, node, err);
    if (waited && !is_evicted)
        time_left(s, key, 0);
    return is_evicted;
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct taint_eviction *s = c->state;
    if (event == INFORMER_DELETED || (old && strcmp(old->uid, new_object->uid) != 0)) {
        cancel_eviction(s, old);
        old = NULL;
    }
    if (event == INFORMER_DELETED)
        return;
    const char *node_name = json_str_or(new_object->json, "spec.nodeName", "");
    if (!*node_name)
        return;
    const cJSON *before = old ? json_path(old->json, "spec.tolerations") : NULL;
    const cJSON *after = json_path(new_object->json, "spec.tolerations");
    bool same = old && strcmp(json_str_or(old->json, "spec.nodeName", ""), node_name) == 0 &&
                (before == after || json_equal(before, after));
    cleanup_object struct kube_object *node = same ? NULL : informer_get(s->nodes, node_name);
    if (node && has_no_execute_taint(json_path(node->json, "spec.taints")))
        workqueue_add(c->queue, new_object->key);
}

static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct taint_eviction *s = c->state;
    if (event == INFORMER_DELETED)
        return;
    cleanup_json cJSON *before = no_execute_taints(old ? json_path(old->json, "spec.taints") : NULL);
    cleanup_json cJSON *after = no_execute_taints(json_path(new_object->json, "spec.taints"));
    if (json_equal(before, after))
        return;
    cleanup_objects struct kube_object_list pods = {0};
    informer_by_index(s->pods, "node", new_object->name, &pods);
    for (size_t i = 0; i < pods.count; i++)
        workqueue_add(c->queue, pods.items[i]->key);
}

/* Handlers of one informer may have run before the other had synced. */
static void start_taint_eviction(struct controller *c)
{
    struct taint_eviction *s = c->state;
    cleanup_objects struct kube_object_list nodes = {0};
    informer_list(s->nodes, &nodes);
    for (size_t i = 0; i < nodes.count; i++) {
        if (!has_no_execute_taint(json_path(nodes.items[i]->json, "spec.taints")))
            continue;
        cleanup_objects struct kube_object_list pods = {0};
        informer_by_index(s->pods, "node", nodes.items[i]->name, &pods);
        for (size_t p = 0; p < pods.count; p++)
            workqueue_add(c->queue, pods.items[p]->key);
    }
}

static void setup_taint_eviction(struct controller *c)
{
    struct taint_eviction *s = mem_alloc(sizeof(*s));
    c->state = s;
    pthread_mutex_init(&s->lock, NULL);
    s->recorder = manager_recorder(c->manager, "taint-eviction-controller");
    s->nodes = manager_informer(c->manager, "v1", "nodes");
    s->pods = manager_informer(c->manager, "v1", "pods");
    manager_index(c->manager, s->pods, "node", informer_index_node_name);
    informer_add_handler(s->nodes, on_node, c);
    informer_add_change_handler(s->pods, on_pod, c);
}

static void free_taint_eviction(struct controller *c)
{
    struct taint_eviction *s = c->state;
    strmap_clear(&s->scheduled, NULL);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

const struct controller_type taint_eviction_controller = {.name = "taint-eviction-controller",
                                                          .queue = "noexec_taint_pod",
                                                          .workers = 2,
                                                          .setup = setup_taint_eviction,
                                                          .start = start_taint_eviction,
                                                          .reconcile = sync_pod_eviction,
                                                          .free_state = free_taint_eviction};
