/* Watches over nodes: one that stops posting status or renewing its Lease becomes Unknown, gets
 * tainted, and its pods count as not ready. Three queues: the nodes' taints, a clock, and pods.
 * https://kubernetes.io/docs/concepts/architecture/nodes/#node-controller */
#include <stdlib.h>
#include <string.h>
#include "common/api/improvement.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/nodes/node_taints.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define LEASE_NAMESPACE "kube-node-lease"
#define MONITOR_KEY     "monitor"
#define LOST_REASON     "NodeStatusUnknown"

struct node_health {
    char *seen; /* what the last sign of life looked like: heartbeats and the Lease's renewal */
    int64_t probe_ms; /* monotonic time of that sign */
    char *renewed;    /* renewTime of the Lease when the API was asked directly */
    char *zone;
};

struct zone {
    enum zone_state state;
    size_t ready, not_ready;
    int64_t next_eviction_ms; /* rate limit of NoExecute taints */
};

struct node_lifecycle {
    struct informer *nodes, *leases, *pods;
    struct recorder *recorder;
    /* The clock's own: it has one worker. */
    struct strmap health, zones;
    bool all_disrupted;
    bool blind;           /* the API could not be asked: silence of nodes may be ours */
    int64_t last_tick_ms; /* 0 before the first */
};

/* --- taints --- */

static bool write_taints(struct controller *c, const struct kube_object *node, cJSON *taints_taken,
                         struct error **err)
{
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_str(patch, "metadata.resourceVersion", node->resource_version);
    if (taints_taken->child) {
        json_set(patch, "spec.taints", taints_taken);
    } else {
        json_set(patch, "spec.taints", cJSON_CreateNull());
        cJSON_Delete(taints_taken);
    }
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, node->name, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = kube_merge_patch(c->client, path, patch, &e);
    return write_settled(answer != NULL, &e, "NotFound", err);
}

/* The deprecated labels follow those that replaced them. */
static bool copy_system_labels(struct controller *c, const struct kube_object *node, struct error **err)
{
    static const char *const deprecated[] = {"beta.kubernetes.io/os", "beta.kubernetes.io/arch"};
    const cJSON *labels = meta_labels(node->json);
    cleanup_json cJSON *patch = cJSON_CreateObject();
    for (size_t i = 0; i < ARRAY_LEN(deprecated); i++) {
        const char *value = json_map_str(labels, deprecated[i] + strlen("beta."));
        const char *copy = json_map_str(labels, deprecated[i]);
        if (value && (!copy || strcmp(value, copy) != 0))
            json_map_set_str(json_ensure_object(patch, "metadata.labels"), deprecated[i], value);
    }
    if (!patch->child)
        return true;
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, node->name, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = kube_merge_patch(c->client, path, patch, &e);
    return write_settled(answer != NULL, &e, "NotFound", err);
}

/* NoSchedule taints follow conditions at once; a node that is ready loses its NoExecute taints at
 * once, too. Adding those is the clock's business, which limits their rate. */
static bool reconcile_node(struct controller *c, const char *key, struct error **err)
{
    struct node_lifecycle *s = c->state;
    cleanup_object struct kube_object *node = informer_get(s->nodes, key);
    if (!node)
        return true;
    char now[TIME_TEXT_MAX];
    time_now_text(now);
    const cJSON *taints = json_path(node->json, "spec.taints");
    cJSON *changed = taints_for_conditions(node->json, taints, now);
    if (strcmp(node_ready_status(node->json), "True") == 0) {
        cJSON *reachable = taints_for_eviction(changed ? changed : taints, NULL, now);
        if (reachable) {
            cJSON_Delete(changed);
            changed = reachable;
        }
    }
    return (!changed || write_taints(c, node, changed, err)) && copy_system_labels(c, node, err);
}

/* --- the clock --- */

static void health_free(void *p)
{
    struct node_health *h = p;
    free(h->seen);
    free(h->renewed);
    free(h->zone);
    free(h);
}

static char *sign_of_life(struct node_lifecycle *s, const struct kube_object *node)
{
    cleanup_object struct kube_object *lease =
        informer_get_ns(s->leases, LEASE_NAMESPACE, node->name);
    const cJSON *ready = condition_of(node->json, "Ready");
    /* A status that we wrote ourselves is no sign of the kubelet's life: it leaves
     * lastHeartbeatTime alone. */
    return mem_printf("%s %s", json_str_or(ready, "lastHeartbeatTime", ""),
                      json_str_or(lease ? lease->json : NULL, "spec.renewTime", ""));
}

static const char *topology_of(const cJSON *node, const char *deprecated, const char *label)
{
    const char *value = json_map_str(meta_labels(node), deprecated);
    value = value ? value : json_map_str(meta_labels(node), label);
    return value ? value : "";
}

static struct node_health *health_of(struct controller *c, const struct kube_object *node)
{
    struct node_lifecycle *s = c->state;
    struct node_health *h = strmap_get(&s->health, node->name);
    if (!h) {
        h = mem_alloc(sizeof(*h));
        strmap_put(&s->health, node->name, h);
        recorder_event(s->recorder, node->json, "Normal", "RegisteredNode",
                       "Node %s event: Registered Node %s in Controller", node->name, node->name);
    }
    cleanup_free char *sign = sign_of_life(s, node);
    if (!h->seen || strcmp(h->seen, sign) != 0) {
        free(h->seen);
        h->seen = sign;
        sign = NULL;
        h->probe_ms = time_monotonic_ms();
    }
    free(h->zone);
    h->zone = mem_printf(
        "%s:%s", topology_of(node->json, "failure-domain.beta.kubernetes.io/region", "topology.kubernetes.io/region"),
        topology_of(node->json, "failure-domain.beta.kubernetes.io/zone", "topology.kubernetes.io/zone"));
    return h;
}

/* Turns conditions to Unknown that nobody vouches for any more. Returns the changed node, or NULL.
 */
static cJSON *with_unknown_conditions(const cJSON *node)
{
    static const char *const types[] = {"Ready", "MemoryPressure", "DiskPressure", "PIDPressure"};
    cJSON *changed = json_dup(node);
    cJSON *conditions = json_ensure_array(changed, "status.conditions");
    bool any = false;
    char now[TIME_TEXT_MAX];
    time_now_text(now);
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        cJSON *c = condition_find(conditions, types[i]);
        if (!c) {
            c = cJSON_CreateObject();
            json_map_set_str(c, "type", types[i]);
            json_map_set_str(c, "status", "Unknown");
            json_map_set_str(c, "reason", "NodeStatusNeverUpdated");
            json_map_set_str(c, "message", "Kubelet never posted node status.");
            json_map_set_str(c, "lastHeartbeatTime", json_str(node, "metadata.creationTimestamp"));
            json_map_set_str(c, "lastTransitionTime", now);
            cJSON_AddItemToArray(conditions, c);
            any = true;
        } else if (strcmp(json_str_or(c, "status", ""), "Unknown") != 0) {
            json_map_set_str(c, "status", "Unknown");
            json_map_set_str(c, "reason", LOST_REASON);
            json_map_set_str(c, "message", "Kubelet stopped posting node status.");
            json_map_set_str(c, "lastTransitionTime", now);
            any = true;
        }
    }
    if (any)
        return changed;
    cJSON_Delete(changed);
    return NULL;
}

/* We could not see for a while: every node gets its whole time again. */
static void restart_all_timers(struct node_lifecycle *s)
{
    STRMAP_EACH (e, &s->health)
        ((struct node_health *)e->value)->probe_ms = time_monotonic_ms();
    s->blind = false;
}

/* Asks the API itself before a node is given up: our cache may be behind, or the API may have been
 * away, in which case no kubelet could have reported. True when the node is silent indeed. */
static bool really_silent(struct controller *c, struct node_health *h, const char *name)
{
    struct node_lifecycle *s = c->state;
    cleanup_free char *path =
        kube_path_new("coordination.k8s.io/v1", "leases", LEASE_NAMESPACE, name, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *lease = get_or_list(manager_config(c->manager)->client, path, &e);
    if (!lease && !kube_error_is(e, "NotFound")) {
        s->blind = true;
        return false;
    }
    if (s->blind) {
        log_info("The API answers again: all nodes' timers are restarted");
        restart_all_timers(s);
        return false;
    }
    const char *renewed = json_str_or(lease, "spec.renewTime", "");
    cleanup_object struct kube_object *cached = informer_get_ns(s->leases, LEASE_NAMESPACE, name);
    const char *known = json_str_or(cached ? cached->json : NULL, "spec.renewTime", "");
    if (strcmp(renewed, known) == 0 || (h->renewed && strcmp(renewed, h->renewed) == 0))
        return true;
    free(h->renewed);
    h->renewed = mem_strdup(renewed);
    h->probe_ms = time_monotonic_ms();
    return false;
}

/* Returns the status of Ready after this look; *node is replaced when it was written. */
static const char *check_node(struct controller *c, struct kube_object **node)
{
    struct node_lifecycle *s = c->state;
    const struct manager_options *o = manager_config(c->manager);
    struct node_health *h = health_of(c, *node);
    const char *ready = node_ready_status((*node)->json);
    int64_t grace = *ready ? o->node_monitor_grace_period_ms : o->node_startup_grace_period_ms;
    if (time_monotonic_ms() - h->probe_ms <= grace)
        return ready;
    cleanup_json cJSON *changed = with_unknown_conditions((*node)->json);
    if (!changed || !really_silent(c, h, (*node)->name))
        return ready;
    bool was_ready = strcmp(ready, "True") == 0;
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_str(patch, "metadata.resourceVersion", (*node)->resource_version);
    json_set(patch, "status.conditions", json_dup(json_path(changed, "status.conditions")));
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, (*node)->name, "status");
    cJSON *answer = kube_merge_patch(c->client, path, patch, &e);
    if (!answer) {
        log_warn("Cannot update the status of a node", "node", (*node)->name, "err",
                 error_message(e));
        return ready; /* the next tick tries again */
    }
    log_info("Node has stopped posting its status", "node", (*node)->name);
    kube_object_unref(*node);
    *node = kube_object_new(answer);
    if (was_ready)
        recorder_event(s->recorder, (*node)->json, "Normal", "NodeNotReady",
                       "Node %s status is now: NodeNotReady", (*node)->name);
    return node_ready_status((*node)->json);
}

/* False when it was not written: somebody else has changed the node meanwhile; the clock comes
 * again soon. */
static bool set_eviction_taint(struct controller *c, const struct kube_object *node,
                               const char *taint)
{
    enum { RETRY_MS = 50 };
    char now[TIME_TEXT_MAX];
    cJSON *taints =
        taints_for_eviction(json_path(node->json, "spec.taints"), taint, time_now_text(now));
    cleanup_error struct error *e = NULL;
    if (!taints || write_taints(c, node, taints, &e))
        return true;
    if (!kube_error_is(e, "Conflict"))
        log_warn("Cannot taint a node", "node", node->name, "err", error_message(e));
    workqueue_add_after(c->queue, MONITOR_KEY, RETRY_MS);
    return false;
}

static void forget_gone_nodes(struct node_lifecycle *s)
{
    STRMAP_EACH (e, &s->health) {
        cleanup_object struct kube_object *node = informer_get(s->nodes, e->key);
        if (!node)
            health_free(strmap_remove(&s->health, e->key));
    }
}

/* How many milliseconds must pass between two NoExecute taints in a zone; -1: none at all. */
static int64_t eviction_interval(struct node_lifecycle *s, const struct zone *z,
                                 const struct manager_options *o)
{
    double rate = o->node_eviction_rate;
    /* When much of a small zone fails, the fault is more likely the control plane's. */
    if (z->state == ZONE_PARTIAL_DISRUPTION)
        rate = (int64_t)(z->ready + z->not_ready) > o->large_zone_nodes ? o->secondary_eviction_rate
                                                                        : 0;
    return s->all_disrupted || rate <= 0 ? -1 : (int64_t)(1000 / rate);
}

static void update_zones(struct node_lifecycle *s, struct kube_object **nodes, const char **ready,
                         size_t count, double unhealthy_threshold)
{
    STRMAP_EACH (e, &s->zones)
        ((struct zone *)e->value)->ready = ((struct zone *)e->value)->not_ready = 0;
    for (size_t i = 0; i < count; i++) {
        struct node_health *h = strmap_get(&s->health, nodes[i]->name);
        struct zone *z = strmap_get(&s->zones, h->zone);
        if (!z) {
            z = mem_alloc(sizeof(*z));
            strmap_put(&s->zones, h->zone, z);
        }
        if (json_map_str(meta_labels(nodes[i]->json), "node.kubernetes.io/exclude-disruption"))
            continue;
        if (strcmp(ready[i], "True") == 0)
            z->ready++;
        else
            z->not_ready++;
    }
    bool all = true, any = false;
    STRMAP_EACH (e, &s->zones) {
        struct zone *z = e->value;
        z->state = zone_state_of(z->ready, z->not_ready, unhealthy_threshold);
        all = all && (z->state == ZONE_FULL_DISRUPTION || z->ready + z->not_ready == 0);
        any = any || z->not_ready;
    }
    all = all && any;
    if (s->all_disrupted && !all)
        restart_all_timers(s);
    if (all != s->all_disrupted)
        log_info(all ? "All nodes are unhealthy: rather our network than they; nothing is evicted"
                     : "Some nodes are healthy again: evictions are possible");
    s->all_disrupted = all;
}

static bool reconcile_monitor(struct controller *c, const char *key, struct error **err)
{
    struct node_lifecycle *s = c->state;
    (void)err;
    if (strcmp(key, MONITOR_KEY) != 0) {
        cleanup_object struct kube_object *added = informer_get(s->nodes, key);
        if (added)
            health_of(c, added);
        return true;
    }
    const struct manager_options *o = manager_config(c->manager);
    /* A tick that is very late (the process was stopped, or hung on the API) is blindness, too. */
    int64_t tick_ms = time_monotonic_ms();
    if (s->last_tick_ms &&
        tick_ms - s->last_tick_ms > o->node_monitor_period_ms + o->node_monitor_grace_period_ms / 2)
        restart_all_timers(s);
    s->last_tick_ms = tick_ms;
    workqueue_add_after(c->queue, key, o->node_monitor_period_ms);
    forget_gone_nodes(s);
    cleanup_objects struct kube_object_list nodes = {0};
    informer_list(s->nodes, &nodes);
    cleanup_free const char **ready = mem_alloc((nodes.count + 1) * sizeof(*ready));
    for (size_t i = 0; i < nodes.count && !manager_stopping(c->manager); i++)
        ready[i] = check_node(c, &nodes.items[i]);
    if (manager_stopping(c->manager))
        return true;
    update_zones(s, nodes.items, ready, nodes.count, o->unhealthy_zone_threshold);
    for (size_t i = 0; i < nodes.count; i++) {
        struct kube_object *node = nodes.items[i];
        struct zone *z =
            strmap_get(&s->zones, ((struct node_health *)strmap_get(&s->health, node->name))->zone);
        const char *taint = strcmp(ready[i], "False") == 0     ? TAINT_NOT_READY
                            : strcmp(ready[i], "Unknown") == 0 ? TAINT_UNREACHABLE
                                                               : NULL;
        const cJSON *taints = json_path(node->json, "spec.taints");
        bool tainted = false;
        const cJSON *t;
        cJSON_ArrayForEach(t, taints)
        {
            struct taint x = taint_from_json(t);
            tainted =
                tainted ||
                (strcmp(x.effect, "NoExecute") == 0 &&
                 (strcmp(x.key, TAINT_NOT_READY) == 0 || strcmp(x.key, TAINT_UNREACHABLE) == 0));
        }
        if (!taint || s->all_disrupted) {
            if (tainted && (*ready[i] || s->all_disrupted))
                set_eviction_taint(c, node, NULL);
            continue;
        }
        int64_t interval = eviction_interval(s, z, o);
        if (!tainted && (interval < 0 || tick_ms < z->next_eviction_ms))
            continue;
        /* A rate of more than one node a period allows several in one tick. */
        int64_t earliest = tick_ms - (o->node_monitor_period_ms > interval ? o->node_monitor_period_ms - interval : 0);
        if (set_eviction_taint(c, node, taint) && !tainted)
            z->next_eviction_ms = (z->next_eviction_ms > earliest ? z->next_eviction_ms : earliest) + interval;
    }
    return true;
}

/* --- pods --- */

struct lost_pods {
    struct controller *c;
    struct kube_object_list pods;
};

static bool mark_not_ready(void *ctx, int i, struct error **err)
{
    const struct lost_pods *lost = ctx;
    const struct node_lifecycle *s = lost->c->state;
    cleanup_json cJSON *pod = json_dup(lost->pods.items[i]->json);
    json_remove(pod, "metadata.generation"); /* the condition's observedGeneration is the kubelet's */
    if (!patch_pod_condition(lost->c->client, pod, NULL, "Ready", "False", NULL, NULL, err))
        return false;
    recorder_event(s->recorder, pod, "Warning", "NodeNotReady", "Node is not ready");
    return true;
}

static bool is_ready(void *ctx, const cJSON *pod, size_t count)
{
    (void)ctx, (void)count;
    return pod_ready(pod);
}

static bool is_not_ready(const cJSON *node)
{
    return condition_is(node, "Ready", "False") || condition_is(node, "Ready", "Unknown");
}

/* The key is a node. */
static bool reconcile_pods(struct controller *c, const char *key, struct error **err)
{
    struct node_lifecycle *s = c->state;
    cleanup_objects struct kube_object_list pods = {0};
    informer_by_group(s->pods, "node", key, is_ready, NULL, &pods);
    if (!pods.count)
        return true;
    /* The node may have come back a moment ago; ask for the newest. */
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, key, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *node = kube_get(c->client, path, &e);
    if (!node)
        return write_settled(false, &e, "NotFound", err);
    if (!is_not_ready(node))
        return true;
    struct lost_pods lost = {c, pods};
    return run_parallel((int)pods.count, mark_not_ready, &lost, err) == (int)pods.count;
}

/* As in Kubernetes, a new leader marks the pods of every node that is not ready. */
static void start_pods(struct controller *c)
{
    struct node_lifecycle *s = c->state;
    cleanup_objects struct kube_object_list nodes = {0};
    informer_list(s->nodes, &nodes);
    for (size_t i = 0; i < nodes.count; i++)
        if (is_not_ready(nodes.items[i]->json))
            workqueue_add(c->queue, nodes.items[i]->name);
}

/* A kubelet that reports its own node as not ready, as while containerd restarts, still reports the
 * readiness of its pods. The condition of a lost node comes from the clock, or from skiff when it
 * replaces a control plane. */
static bool is_lost(const cJSON *node)
{
    return condition_is(node, "Ready", "Unknown") &&
           strcmp(json_str_or(condition_of(node, "Ready"), "reason", ""), LOST_REASON) == 0;
}

/* Kubernetes marks pods only when its own clock gives up a ready node. The clock changes all conditions at once. */
static bool kubernetes_marks_pods(const cJSON *before, const cJSON *now)
{
    return condition_is(before, "Ready", "True") && condition_is(now, "PIDPressure", "Unknown");
}

static void on_node_of_pods(void *userdata, enum informer_event event, const struct kube_object *old,
                            const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct node_lifecycle *s = c->state;
    if (event == INFORMER_DELETED || !is_lost(new_object->json) || (old && is_lost(old->json)))
        return;
    cleanup_objects struct kube_object_list pods = {0};
    if (old && !kubernetes_marks_pods(old->json, new_object->json))
        informer_by_group(s->pods, "node", new_object->name, is_ready, NULL, &pods);
    if (pods.count)
        recorder_event(s->recorder, new_object->json, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
                       "The pods of this lost node are marked as not ready. Kubernetes would leave them ready, "
                       "because it marks them only when a ready node stops posting its status.");
    workqueue_add(c->queue, new_object->name);
}

/* --- setup: each of the three has its own small state, pointing to the shared informers --- */

static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct node_lifecycle *s = c->state;
    if (event == INFORMER_DELETED)
        recorder_event(s->recorder, old->json, "Normal", "RemovingNode",
                       "Node %s event: Removing Node %s from Controller", old->name, old->name);
    else
        workqueue_add(c->queue, new_object->key);
}

static struct node_lifecycle *setup_common(struct controller *c)
{
    struct node_lifecycle *s = mem_alloc(sizeof(*s));
    c->state = s;
    s->recorder = manager_recorder(c->manager, "node-controller");
    s->nodes = manager_informer(c->manager, "v1", "nodes");
    s->pods = manager_informer(c->manager, "v1", "pods");
    s->leases = manager_informer(c->manager, "coordination.k8s.io/v1", "leases");
    manager_index(c->manager, s->pods, "node", informer_index_node_name);
    return s;
}

static void setup_nodes(struct controller *c)
{
    struct node_lifecycle *s = setup_common(c);
    informer_add_handler(s->nodes, on_node, c);
}

/* A new node is registered, and a silent one's timer starts, at its first sight rather than at the
 * next tick. */
static void on_new_node(void *userdata, enum informer_event event, const struct kube_object *old,
                        const struct kube_object *new_object)
{
    struct controller *c = userdata;
    (void)old;
    if (event == INFORMER_ADDED)
        workqueue_add(c->queue, new_object->key);
}

static void setup_monitor(struct controller *c)
{
    struct node_lifecycle *s = setup_common(c);
    informer_add_handler(s->nodes, on_new_node, c);
}

static void start_monitor(struct controller *c)
{
    workqueue_add(c->queue, MONITOR_KEY);
}

static void setup_pods(struct controller *c)
{
    struct node_lifecycle *s = setup_common(c);
    informer_add_handler(s->nodes, on_node_of_pods, c);
}

static void free_node_lifecycle(struct controller *c)
{
    struct node_lifecycle *s = c->state;
    strmap_clear(&s->health, health_free);
    strmap_clear(&s->zones, free);
    free(s);
}

const struct controller_type node_lifecycle_controller = {.name = "node-lifecycle-controller",
                                                          .queue = "node_lifecycle_controller",
                                                          .workers = 1,
                                                          .setup = setup_nodes,
                                                          .reconcile = reconcile_node,
                                                          .free_state = free_node_lifecycle};
const struct controller_type node_monitor_controller = {.name = "node-lifecycle-monitor",
                                                        .part_of = "node-lifecycle-controller",
                                                        .queue =
                                                            "node_lifecycle_controller_monitor",
                                                        .workers = 1,
                                                        .setup = setup_monitor,
                                                        .start = start_monitor,
                                                        .reconcile = reconcile_monitor,
                                                        .free_state = free_node_lifecycle};
const struct controller_type node_pods_controller = {.name = "node-lifecycle-pods",
                                                     .part_of = "node-lifecycle-controller",
                                                     .queue = "node_lifecycle_controller_pods",
                                                     .workers = 1,
                                                     .setup = setup_pods,
                                                     .start = start_pods,
                                                     .reconcile = reconcile_pods,
                                                     .free_state = free_node_lifecycle};
