/* Deletes pods from nodes with NoExecute taints that they do not, or no longer, tolerate. The time
 * of a toleration counts from when the taint was added, so another leader goes on where this one
 * stopped; for taints that do not say it, from when the pod was first seen with them. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/linux/clock_jump.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/nodes/node_taints.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

struct taint_eviction {
    struct informer *nodes, *pods;
    struct recorder *recorder;
    pthread_mutex_t lock;
    struct strmap scheduled; /* keys of pods that wait for their end -> since when (monotonic ms) */
    struct clock_watch clock;
    bool clock_jumped;
    int64_t started; /* seconds since 1970 */
};

/* 0: it does not wait. */
static int64_t waiting_since(struct taint_eviction *s, const char *key)
{
    pthread_mutex_lock(&s->lock);
    int64_t since = (intptr_t)strmap_get(&s->scheduled, key);
    pthread_mutex_unlock(&s->lock);
    return since;
}

static void set_waiting(struct taint_eviction *s, const char *key, int64_t since)
{
    pthread_mutex_lock(&s->lock);
    strmap_put(&s->scheduled, key, (void *)(intptr_t)since);
    pthread_mutex_unlock(&s->lock);
}

/* Did it wait? */
static bool end_waiting(struct taint_eviction *s, const char *key)
{
    pthread_mutex_lock(&s->lock);
    bool waited = strmap_remove(&s->scheduled, key) != NULL;
    pthread_mutex_unlock(&s->lock);
    return waited;
}

/* After the clock has jumped, timeAdded no longer tells how old a taint is. Nor does it for a node that
 * went down before this controller started: the whole cluster may have been switched off since, and
 * the node gets its full time to come back, as in Kubernetes. The caller frees. */
static cJSON *taints_of(struct taint_eviction *s, const struct kube_object *node)
{
    cJSON *taints = json_dup(json_path(node ? node->json : NULL, "spec.taints")), *taint;
    pthread_mutex_lock(&s->lock);
    s->clock_jumped |= clock_has_jumped(&s->clock);
    bool jumped = s->clock_jumped;
    pthread_mutex_unlock(&s->lock);
    cJSON_ArrayForEach (taint, taints)
        if (jumped || (json_time(taint, "timeAdded", 0) < s->started &&
                       one_of(json_str_or(taint, "key", ""),
                              "node.kubernetes.io/not-ready,node.kubernetes.io/unreachable")))
            json_remove(taint, "timeAdded");
    return taints;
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
    if (!pod || !*node_name || meta_deleting(pod->json) || pod_terminal(pod->json)) {
        end_waiting(s, key);
        return true;
    }
    cleanup_object struct kube_object *node = informer_get(s->nodes, node_name);
    cleanup_json cJSON *taints = taints_of(s, node);
    int64_t monotonic_ms = time_monotonic_ms(), waiting = waiting_since(s, key);
    int64_t now_ms = time_now_micros() / 1000, now = now_ms / 1000, at = now;
    waiting = waiting ? waiting : monotonic_ms;
    int64_t seen = (now_ms - (monotonic_ms - waiting)) / 1000;
    switch (taints_evict(pod->json, json_path(pod->json, "spec.tolerations"), taints, seen, &at)) {
    case EVICT_NEVER:
        if (end_waiting(s, key))
            recorder_event(s->recorder, pod->json, "Normal", "TaintManagerEviction",
                           "Cancelling deletion of Pod %s", pod->key);
        return true;
    case EVICT_NOW:
        at = now;
        break;
    case EVICT_LATER:
        break;
    }
    set_waiting(s, key, waiting);
    if (at <= now)
        return evict(c, pod, node, err);
    workqueue_add_after(c->queue, key, (at - now) * 1000);
    return true;
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct taint_eviction *s = c->state;
    if (event == INFORMER_DELETED) {
        end_waiting(s, old->key);
        return;
    }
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
    const cJSON *before = old ? json_path(old->json, "spec.taints") : NULL,
                *after = json_path(new_object->json, "spec.taints");
    if (before == after || (before && after && json_equal(before, after)) ||
        (!has_no_execute_taint(before) && !has_no_execute_taint(after)))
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
    s->started = time_now_seconds();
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
