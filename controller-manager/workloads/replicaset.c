/* Keeps as many pods as a ReplicaSet wants, or a ReplicationController: the workload's kind is a
 * parameter. A sync claims the pods, creates or deletes up to 500, and writes the status. While the
 * cache lacks the last sync's writes, nothing is counted or written. */
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "common/program/features.h"
#include "controller-manager/framework/claim.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/workloads/large_sets.h"
#include "controller-manager/framework/creation_pace.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/workloads/pod_control.h"
#include "controller-manager/framework/pod_index.h"
#include "controller-manager/workloads/ranking.h"
#include "controller-manager/framework/requests.h"

enum { BURST = 500, STALE_CACHE_RECHECK_MS = 1000, KEPT_ORDER_SHARE = 32 };

struct replicas_kind {
    const char *api_version, *kind, *resource, *component;
    struct label_selector *(*selector_of)(const cJSON *set); /* NULL when it is invalid */
    bool counts_terminating;                                 /* status.terminatingReplicas */
};

static struct label_selector *selector_of_set(const cJSON *set)
{
    return label_selector_from_json(json_path(set, "spec.selector"), NULL);
}

/* A map of labels. */
static struct label_selector *selector_of_controller(const cJSON *set)
{
    return label_selector_from_map(json_path(set, "spec.selector"));
}

static const struct replicas_kind replicaset_kind = {
    "apps/v1", "ReplicaSet", "replicasets", "replicaset-controller", selector_of_set, true};
static const struct replicas_kind replication_kind = {"v1", "ReplicationController", "replicationcontrollers",
                                                      "replication-controller", selector_of_controller, false};

struct replicas {
    const struct replicas_kind *kind;
    struct informer *sets, *pods;
    struct recorder *recorder;
    struct expectations *expectations;
    struct large_sets *large;
};

/* --- what feeds the queue --- */

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct replicas *r = c->state;
    (void)event;
    enqueue_pod_owners(c->queue, r->sets, r->kind->kind, r->kind->selector_of, old, new_object);
}

static void on_set(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct replicas *r = c->state;
    const char *key = new_object ? new_object->key : old->key;
    if (event == INFORMER_DELETED || (old && new_object && strcmp(old->uid, new_object->uid) != 0)) {
        expectations_forget(r->expectations, key);
        large_sets_forget(r->large, old->uid);
    }
    workqueue_add(c->queue, key);
}

/* --- more and fewer pods --- */

struct creation {
    const struct replicas_kind *kind;
    const struct pod_control *pods;
};

static bool create_one(void *ctx, int i, struct error **err)
{
    const struct creation *x = ctx;
    (void)i;
    cleanup_json cJSON *pod =
        pod_from_template(x->pods->owner->json, x->kind->api_version, x->kind->kind);
    return pod_control_create(x->pods, pod, err);
}

struct scale_down {
    const struct pod_control *pods;
    const struct kube_object_list *victims;
};

static bool delete_one(void *ctx, int i, struct error **err)
{
    const struct scale_down *x = ctx;
    return pod_control_delete(x->pods, x->victims->items[i]->json, err);
}

/* Active pods of all sets with the same owner (a Deployment's other ReplicaSets): they double up on
 * nodes, too. As in Kubernetes, a set without an owner has none, not even its own. */
static void count_related(struct replicas *r, const struct kube_object *set,
                          struct ranked_pod *ranked, size_t count)
{
    cleanup_objects struct kube_object_list related = {0};
    const char *owner = controller_uid(set->json);
    cleanup_objects struct kube_object_list siblings = {0};
    cleanup_free char *value = children_index_value(set->ns, owner);
    if (owner)
        informer_by_index(r->sets, "controller", value, &siblings);
    for (size_t i = 0; i < siblings.count; i++) {
        cleanup_objects struct kube_object_list pods = {0};
        children_of(r->pods, siblings.items[i]->json, &pods);
        for (size_t p = 0; p < pods.count; p++)
            object_list_add(&related, pods.items[p]);
    }
    cleanup_strmap struct strmap on_node = {0};
    for (size_t n = 0; n < related.count; n++)
        if (pod_active(related.items[n]->json))
            strmap_count(&on_node, json_str_or(related.items[n]->json, "spec.nodeName", ""), 1);
    for (size_t i = 0; i < count; i++)
        ranked[i].related_on_node = (int)strmap_number(&on_node, json_str_or(ranked[i].pod, "spec.nodeName", ""), 0);
}

/* A large set keeps the beginning of the order for its next syncs. It then deletes as if it had
 * shrunk by that much at once, and ranking costs the same for each pod whatever the set's size. */
static void choose_victims(struct replicas *r, const struct kube_object *set,
                           const struct kube_object_list *active, size_t surplus,
                           struct kube_object_list *victims)
{
    cleanup_free struct ranked_pod *ranked = mem_alloc((active->count + 1) * sizeof(*ranked));
    for (size_t i = 0; i < active->count; i++)
        ranked[i] = (struct ranked_pod){.pod = active->items[i]->json, .object = active->items[i]};
    if (surplus < active->count) {
        count_related(r, set, ranked, active->count);
        rank_pods_for_deletion(ranked, active->count, time_now_seconds());
    }
    struct kube_object_list later = {0};
    size_t kept = active->count < LARGE_SET_PODS ? 0 : active->count / KEPT_ORDER_SHARE;
    for (size_t i = 0; i < active->count && i < surplus + kept; i++)
        object_list_add(i < surplus ? victims : &later, ranked[i].object);
    large_sets_keep_order(r->large, set->uid, later);
}

/* diff: pods too many (positive) or too few. */
static bool manage_replicas(struct controller *c, const struct kube_object *set,
                            const struct kube_object_list *victims, int64_t diff, struct error **err)
{
    struct replicas *r = c->state;
    const struct pod_control control = {.client = c->client,
                                        .recorder = r->recorder,
                                        .expectations = r->expectations,
                                        .owner = set};
    if (diff < 0) {
        int64_t missing = -diff < BURST ? -diff : BURST;
        struct creation x = {.kind = r->kind, .pods = &control};
        cleanup_error struct error *e = NULL;
        log_debug(2, "Too few replicas", "set", set->key, "creating", log_int(missing));
        int created = run_slow_start((int)missing, create_one, &x, &e);
        creation_pace_count(c, r->recorder, set->json, created, json_int(set->json, "spec.replicas", 1) + diff);
        return write_settled(!e || refused_by_namespace_end(e), &e, NULL, err);
    }
    struct scale_down x = {.pods = &control, .victims = victims};
    struct error *e = NULL;
    log_debug(2, "Too many replicas", "set", set->key, "deleting", log_int((long long)victims->count));
    if (is_spec_current(c->client, r->kind->api_version, r->kind->resource, set->json, &e) &&
        run_parallel((int)victims->count, delete_one, &x, &e) == (int)victims->count)
        return true;
    large_sets_forget(r->large, set->uid); /* the pods that stayed are still the first to go */
    error_move(err, e);
    return false;
}

/* --- status --- */

static bool labels_include(const cJSON *labels, const cJSON *wanted)
{
    const cJSON *w;
    cJSON_ArrayForEach(w, wanted)
    {
        const char *have = json_map_str(labels, w->string);
        if (!have || !cJSON_IsString(w) || strcmp(have, w->valuestring) != 0)
            return false;
    }
    return true;
}

struct pod_counts {
    const cJSON *template_labels;
    int64_t min_ready, now;
    int64_t active, labeled, ready, available, terminating;
    int64_t next_available; /* seconds until one more is; 0: none is waiting */
};

static void count_pods(void *ctx, const cJSON *pod, size_t alike)
{
    struct pod_counts *n = ctx;
    int64_t count = (int64_t)alike;
    if (!pod_active(pod)) {
        n->terminating += pod_terminal(pod) ? 0 : count;
        return;
    }
    n->active += count;
    n->labeled += labels_include(meta_labels(pod), n->template_labels) * count;
    n->ready += pod_ready(pod) * count;
    n->available += pod_available(pod, n->min_ready, n->now) * count;
}

static size_t surplus_of(const cJSON *set, const struct pod_counts *n)
{
    int64_t diff = n->active - json_int(set, "spec.replicas", 1);
    return diff < 0 ? 0 : (size_t)(diff < BURST ? diff : BURST);
}

/* Completes counts that were taken by group. False if the single pods must be read. */
static bool groups_suffice(struct replicas *r, const struct kube_object *set, size_t surplus,
                           struct pod_counts *n, struct kube_object_list *victims)
{
    if (n->active < LARGE_SET_PODS) {
        large_sets_forget(r->large, set->uid);
        return n->min_ready <= 0 && !surplus;
    }
    if (n->min_ready > 0) {
        struct availability a = large_sets_availability(r->large, set, n->min_ready, n->now);
        n->available = a.available < n->ready ? a.available : n->ready;
        n->next_available = a.next_seconds;
    }
    return !surplus || large_sets_take_victims(r->large, set, surplus, victims);
}

/* Counts the pods, and chooses those to delete. Single pods are read when some are to be adopted or
 * released, or when large_sets.h cannot say which are available or go first. */
static bool find_pods(struct replicas *r, const struct kube_object *set, const struct claim *claim,
                      bool may_delete, struct pod_counts *n, struct kube_object_list *victims,
                      struct error **err)
{
    const struct pod_counts none = {.template_labels = json_path(claim->owner, "spec.template.metadata.labels"),
                                    .min_ready = json_int(claim->owner, "spec.minReadySeconds", 0),
                                    .now = time_now_seconds()};
    *n = none;
    if (!claim_count(claim, r->pods, count_pods, n))
        large_sets_forget(r->large, set->uid);
    else if (groups_suffice(r, set, may_delete ? surplus_of(set->json, n) : 0, n, victims))
        return true;
    *n = none;
    cleanup_objects struct kube_object_list pods = {0}, active = {0};
    if (!claim_children(claim, r->pods, &pods, err))
        return false;
    for (size_t i = 0; i < pods.count; i++) {
        count_pods(n, pods.items[i]->json, 1);
        if (pod_active(pods.items[i]->json))
            object_list_add(&active, pods.items[i]);
    }
    n->next_available = pods_next_available(&active, n->min_ready);
    if (may_delete && surplus_of(set->json, n))
        choose_victims(r, set, &active, surplus_of(set->json, n), victims);
    return true;
}

static cJSON *new_status(const struct replicas *r, const cJSON *set, const struct pod_counts *counts, int64_t diff,
                         const struct error *failure)
{
    const cJSON *old = json_get(set, "status");
    cJSON *status = cJSON_IsObject(old) ? json_dup(old) : cJSON_CreateObject();
    cJSON *conditions = json_get(status, "conditions");
    cJSON *failed = condition_find(conditions, "ReplicaFailure");
    if (failure && !failed) {
        condition_set(json_ensure_array(status, "conditions"), "ReplicaFailure", "True",
                      diff < 0 ? "FailedCreate" : "FailedDelete", error_message(failure));
    } else if (!failure && failed) {
        cJSON_Delete(cJSON_DetachItemViaPointer(conditions, failed));
        if (!conditions->child)
            json_remove(status, "conditions");
    }
    json_set_int(status, "replicas", counts->active);
    json_set_nonzero(status, "fullyLabeledReplicas", counts->labeled);
    json_set_nonzero(status, "readyReplicas", counts->ready);
    json_set_nonzero(status, "availableReplicas", counts->available);
    if (r->kind->counts_terminating && feature_enabled(FEATURE_DeploymentReplicaSetTerminatingReplicas))
        json_set_int(status, "terminatingReplicas", counts->terminating);
    else
        json_remove(status, "terminatingReplicas");
    json_set_nonzero(status, "observedGeneration", meta_generation(set));
    return status;
}

static bool sync_replicaset(struct controller *c, const char *key, struct error **err)
{
    struct replicas *r = c->state;
    cleanup_object struct kube_object *set = informer_get(r->sets, key);
    if (!set) {
        expectations_forget(r->expectations, key);
        return true;
    }
    if (!expectations_met(r->expectations, key, r->pods)) {
        workqueue_add_after(c->queue, key, STALE_CACHE_RECHECK_MS); /* the pods' events come first, as a rule */
        return true;
    }
    if (creation_pace_defers(c, set))
        return true;
    struct label_selector *selector = r->kind->selector_of(set->json);
    if (!selector)
        return true; /* validated by the API; waiting will not mend it */

    const struct claim claim = {.client = c->client,
                                .owner = set->json,
                                .owner_api_version = r->kind->api_version,
                                .owner_kind = r->kind->kind,
                                .owner_resource = r->kind->resource,
                                .child_api_version = "v1",
                                .child_resource = "pods",
                                .selector = selector,
                                .eligible = pod_active};
    struct pod_counts counts;
    cleanup_objects struct kube_object_list victims = {0};
    bool claimed = find_pods(r, set, &claim, !meta_deleting(set->json), &counts, &victims, err);
    label_selector_free(selector);
    cleanup_object struct kube_object *latest = informer_get(r->sets, key);
    if (!latest || strcmp(latest->uid, set->uid) != 0) /* on_set may have come before find_pods */
        large_sets_forget(r->large, set->uid);
    if (!claimed)
        return false;

    int64_t diff = counts.active - json_int(set->json, "spec.replicas", 1);
    cleanup_error struct error *failure = NULL;
    if (!meta_deleting(set->json) && diff != 0)
        manage_replicas(c, set, &victims, diff, &failure);

    cleanup_error struct error *status_failure = NULL;
    int64_t began_ms = time_monotonic_ms();
    bool written = write_counted_status(
        c->client, r->kind->api_version, r->kind->resource, set,
        new_status(r, set->json, &counts, diff, failure), NULL, &status_failure);
    if (counts.ready && !diff)
        controller_batch_after_write(c, key, began_ms);
    if (failure || !written) {
        error_move(err, failure ? failure : status_failure);
        if (failure)
            failure = NULL;
        else
            status_failure = NULL;
        return false;
    }
    if (counts.next_available)
        workqueue_add_after(c->queue, key, counts.next_available * 1000);
    return true;
}

static void setup_kind(struct controller *c, const struct replicas_kind *kind)
{
    struct replicas *r = mem_alloc(sizeof(*r));
    c->state = r;
    r->kind = kind;
    r->expectations = expectations_new();
    r->recorder = manager_recorder(c->manager, r->kind->component);
    r->sets = manager_informer(c->manager, r->kind->api_version, r->kind->resource);
    r->pods = manager_informer(c->manager, "v1", "pods");
    manager_index(c->manager, r->sets, "controller", index_controller);
    manager_index(c->manager, r->sets, SELECTOR_INDEX, index_selector);
    manager_index(c->manager, r->pods, "controller", index_controller);
    r->large = large_sets_new(r->pods);
    informer_add_handler(r->sets, on_set, c);
    informer_add_change_handler(r->pods, on_pod, c);
}

static void setup_replicasets(struct controller *c)
{
    setup_kind(c, &replicaset_kind);
}

static void setup_replication(struct controller *c)
{
    setup_kind(c, &replication_kind);
}

static void free_replica_sets(struct controller *c)
{
    struct replicas *r = c->state;
    expectations_free(r->expectations);
    large_sets_free(r->large);
    free(r);
}

const struct controller_type replicaset_controller = {.name = "replicaset-controller",
                                                      .queue = "replicaset",
                                                      .workers = 4,
                                                      .setup = setup_replicasets,
                                                      .reconcile = sync_replicaset,
                                                      .free_state = free_replica_sets};
const struct controller_type replication_controller = {.name = "replicationcontroller-controller",
                                                       .queue = "replicationmanager",
                                                       .workers = 2,
                                                       .setup = setup_replication,
                                                       .reconcile = sync_replicaset,
                                                       .free_state = free_replica_sets};
