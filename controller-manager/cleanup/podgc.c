/* Removes pods that nobody else will: those of nodes that are gone, those that end without ever
 * having been scheduled, those of nodes marked out of service, and, when there are very many of
 * them, terminated ones.
 * https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#pod-garbage-collection */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/nodes/node_taints.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define TICK      "tick"
#define END_INDEX "end" /* "terminal", "deleting" */
enum { CONFLICT_RETRY_MS = 500 };

struct pod_gc {
    struct informer *nodes, *pods;
    pthread_mutex_t lock;
    struct strmap missing_nodes; /* name -> monotonic ms since when it is missing */
};

/* A Job's failure policy can match the condition DisruptionTarget. As in Kubernetes, only a pod whose
 * node is gone gets it. */
static bool mark_failed(struct controller *c, const cJSON *pod, bool is_orphan, struct error **err)
{
    cleanup_json cJSON *patch = cJSON_CreateObject();
    if (is_orphan) {
        condition_set(conditions_ensure(patch), "DisruptionTarget", "True", "DeletionByPodGC",
                      "PodGC: node no longer exists");
        json_set_nonzero(condition_of(patch, "DisruptionTarget"), "observedGeneration", meta_generation(pod));
    }
    json_set_str(patch, "metadata.uid", meta_uid(pod));
    json_set_str(patch, "metadata.resourceVersion", json_str(pod, "metadata.resourceVersion"));
    json_set_str(patch, "status.phase", "Failed");
    json_set_nonzero(patch, "status.observedGeneration", meta_generation(pod));
    cleanup_free char *path = kube_path_new("v1", "pods", meta_ns(pod), meta_name(pod), "status");
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = kube_request(c->client, "PATCH", path, "application/strategic-merge-patch+json", patch, &e);
    return write_settled(answer != NULL, &e, "NotFound", err);
}

static bool remove_pod(struct controller *c, const struct kube_object *pod, const char *why, bool is_orphan)
{
    cleanup_error struct error *e = NULL;
    log_info("Removing a pod", "pod", pod->key, "why", why);
    bool marked = pod_terminal(pod->json) || mark_failed(c, pod->json, is_orphan, &e);
    if (marked && delete_pod(c->client, pod->json, true, &e))
        return true;
    if (kube_error_is(e, "Conflict"))
        workqueue_add_after(c->queue, TICK, CONFLICT_RETRY_MS);
    else
        log_warn("Cannot remove a pod", "pod", pod->key, "err", error_message(e));
    return false;
}

/* There may be too many to hold as objects. */
struct terminated_pods {
    struct terminated_pod {
        char *key;
        int64_t created;
        bool evicted;
    } *items;
    size_t count;
};

static bool note_terminated(void *ctx, const cJSON *pod, size_t count)
{
    struct terminated_pods *pods = ctx;
    (void)count;
    ARRAY_GROW(pods->items, pods->count);
    pods->items[pods->count++] =
        (struct terminated_pod){.key = mem_printf("%s/%s", meta_ns(pod), meta_name(pod)),
                                .created = meta_created(pod),
                                .evicted = !strcmp(json_str_or(pod, "status.reason", ""), "Evicted")};
    return false;
}

/* Evicted pods first, then by age. */
static int compare_age(const void *pa, const void *pb)
{
    const struct terminated_pod *a = pa, *b = pb;
    if (a->evicted != b->evicted)
        return a->evicted ? -1 : 1;
    return a->created != b->created ? (a->created < b->created ? -1 : 1) : strcmp(a->key, b->key);
}

static void collect_terminated(struct controller *c)
{
    struct pod_gc *s = c->state;
    int64_t threshold = manager_config(c->manager)->terminated_pod_gc_threshold;
    if (threshold <= 0 || (int64_t)informer_count_by_index(s->pods, END_INDEX, "terminal") <= threshold)
        return;
    struct terminated_pods pods = {0};
    informer_by_group(s->pods, END_INDEX, "terminal", note_terminated, &pods, NULL);
    array_sort(pods.items, pods.count, sizeof *pods.items, compare_age);
    for (size_t i = 0; i + (size_t)threshold < pods.count && !manager_stopping(c->manager); i++) {
        cleanup_object struct kube_object *pod = informer_get(s->pods, pods.items[i].key);
        /* A new pod may have taken the name. */
        if (pod && pod_terminal(pod->json) && meta_created(pod->json) == pods.items[i].created)
            remove_pod(c, pod, "too many terminated pods", false);
    }
    for (size_t i = 0; i < pods.count; i++)
        free(pods.items[i].key);
    free(pods.items);
}

static bool out_of_service(const cJSON *node)
{
    if (strcmp(node_ready_status(node), "True") == 0)
        return false;
    const cJSON *t;
    cJSON_ArrayForEach(t, json_path(node, "spec.taints")) if (strcmp(taint_from_json(t).key,
                                                                     TAINT_OUT_OF_SERVICE) ==
                                                              0) return true;
    return false;
}

static bool has_no_kubelet(void *nodes, const cJSON *pod, size_t count)
{
    (void)count;
    const char *node_name = json_str_or(pod, "spec.nodeName", "");
    cleanup_object struct kube_object *node = informer_get(nodes, node_name);
    return !*node_name || (node && out_of_service(node->json));
}

/* A pod that is deleted by force is replaced at once, so its node must really be off. */
static bool is_out_of_service_now(struct controller *c, const char *node_name)
{
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, node_name, NULL);
    cleanup_json cJSON *node = NULL;
    return read_live(c->client, path, NULL, &node, NULL) && node && out_of_service(node);
}

static void collect_deleting(struct controller *c)
{
    struct pod_gc *s = c->state;
    cleanup_objects struct kube_object_list pods = {0};
    informer_by_group(s->pods, END_INDEX, "deleting", has_no_kubelet, s->nodes, &pods);
    for (size_t i = 0; i < pods.count && !manager_stopping(c->manager); i++) {
        const cJSON *pod = pods.items[i]->json;
        const char *node_name = json_str_or(pod, "spec.nodeName", "");
        bool scheduled = *node_name;
        if (!scheduled || is_out_of_service_now(c, node_name))
            remove_pod(c, pods.items[i], scheduled ? "node is out of service" : "never scheduled", false);
    }
}

/* The nodes that have pods and have been missing for the quarantine. */
static void find_missing_nodes(struct controller *c, struct strmap *names)
{
    struct pod_gc *s = c->state;
    pthread_mutex_lock(&s->lock);
    STRMAP_EACH (e, &s->missing_nodes) {
        cleanup_object struct kube_object *node = informer_get(s->nodes, e->key);
        if (node || !informer_count_by_index(s->pods, "node", e->key))
            strmap_remove(&s->missing_nodes, e->key);
        else if (time_monotonic_ms() - e->number >= manager_config(c->manager)->pod_gc_quarantine_ms)
            strmap_add(names, e->key);
    }
    pthread_mutex_unlock(&s->lock);
}

static void collect_orphaned(struct controller *c, const char *node_name)
{
    struct pod_gc *s = c->state;
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, node_name, NULL);
    cleanup_json cJSON *live = NULL;
    cleanup_objects struct kube_object_list pods = {0};
    if (read_live(c->client, path, NULL, &live, NULL) && !live)
        informer_by_index(s->pods, "node", node_name, &pods);
    for (size_t i = 0; i < pods.count && !manager_stopping(c->manager); i++)
        remove_pod(c, pods.items[i], "node no longer exists", true);
}

static bool collect_pods(struct controller *c, const char *key, struct error **err)
{
    (void)err;
    workqueue_add_after(c->queue, key, manager_config(c->manager)->pod_gc_period_ms);
    collect_terminated(c);
    collect_deleting(c);
    cleanup_strmap struct strmap missing = {0};
    find_missing_nodes(c, &missing);
    STRMAP_EACH (node, &missing)
        if (!manager_stopping(c->manager))
            collect_orphaned(c, node->key);
    return true;
}

static void note_missing(struct pod_gc *s, const char *node_name, bool anew)
{
    pthread_mutex_lock(&s->lock);
    if (strmap_add(&s->missing_nodes, node_name) || anew)
        strmap_at(&s->missing_nodes, node_name)->number = time_monotonic_ms();
    pthread_mutex_unlock(&s->lock);
}

static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *new_object)
{
    (void)new_object;
    if (event == INFORMER_DELETED)
        note_missing(userdata, old->name, true);
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    struct pod_gc *s = userdata;
    (void)old;
    const char *node_name = event == INFORMER_DELETED ? "" : json_str_or(new_object->json, "spec.nodeName", "");
    cleanup_object struct kube_object *node = informer_get(s->nodes, node_name);
    if (*node_name && !node)
        note_missing(s, node_name, false);
}

static void index_end(const cJSON *pod, void (*add)(void *, const char *), void *ctx)
{
    if (pod_terminal(pod))
        add(ctx, "terminal");
    if (meta_deleting(pod))
        add(ctx, "deleting");
}

static void start_pod_collector(struct controller *c)
{
    workqueue_add(c->queue, TICK);
}

static void setup_pod_collector(struct controller *c)
{
    struct pod_gc *s = mem_alloc(sizeof(*s));
    c->state = s;
    s->nodes = manager_informer(c->manager, "v1", "nodes");
    s->pods = manager_informer(c->manager, "v1", "pods");
    pthread_mutex_init(&s->lock, NULL);
    manager_index(c->manager, s->pods, END_INDEX, index_end);
    manager_index(c->manager, s->pods, "node", informer_index_node_name);
    informer_add_handler(s->nodes, on_node, s);
    informer_add_handler(s->pods, on_pod, s);
}

static void free_pod_collector(struct controller *c)
{
    struct pod_gc *s = c->state;
    strmap_clear(&s->missing_nodes, NULL);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

const struct controller_type pod_gc_controller = {.name = "pod-garbage-collector-controller",
                                                  .queue = "pod_garbage_collector",
                                                  .workers = 1,
                                                  .setup = setup_pod_collector,
                                                  .start = start_pod_collector,
                                                  .reconcile = collect_pods,
                                                  .free_state = free_pod_collector};
