/* Keeps the status of PodDisruptionBudgets: how many of their pods may be evicted now. (The API
 * server takes one out of that number at each eviction and writes the pod down; here it is counted
 * anew.) https://kubernetes.io/docs/concepts/workloads/pods/disruptions/ */
#include <stdlib.h>
#include <string.h>
#include "common/api/improvement.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/discovery.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/pod_index.h"
#include "controller-manager/framework/requests.h"

enum {
    DELETION_TIMEOUT_S = 120 /* as in Kubernetes */
}; /* how long an evicted pod counts as gone though nobody has deleted it */

/* Each failure is an Event, and quick retries would use up those that a budget may have. */
enum { FAILURE_RECHECK_MS = 10000 };

struct disruption {
    struct informer *budgets, *pods, *sets, *deployments;
    struct recorder *recorder;
    struct discovery kinds; /* the worker's */
};

/* The pods that a budget selects, counted a group at a time. */
struct selected {
    struct label_selector *selector; /* NULL: it is invalid and selects none */
    int64_t count, healthy;
    size_t unmanaged;
    struct strmap controllers; /* UID -> the name and owners of one of its pods */
};

/* --- how many pods there should be --- */

/* The scale of what controls a pod; -1 with an error. *uid: whose it is (caller frees). */
static int64_t scale_of(struct controller *c, const cJSON *pod, const cJSON *ref, char **uid,
                        struct error **err)
{
    struct disruption *d = c->state;
    const char *kind = json_str_or(ref, "kind", ""), *name = json_str_or(ref, "name", "");
    const char *api_version = json_str_or(ref, "apiVersion", "");
    *uid = mem_strdup(json_str_or(ref, "uid", ""));
    if (!strcmp(kind, "ReplicaSet") && !strcmp(api_version, "apps/v1")) {
        cleanup_object struct kube_object *set = informer_get_ns(d->sets, meta_ns(pod), name);
        if (!set || strcmp(set->uid, *uid) != 0) {
            error_setf(err, "found no controllers for pod \"%s\"", meta_name(pod));
            return -1;
        }
        const cJSON *owner = controller_ref(set->json);
        if (!owner || strcmp(json_str_or(owner, "kind", ""), "Deployment") != 0)
            return json_int(set->json, "spec.replicas", 0);
        cleanup_object struct kube_object *deployment =
            informer_get_ns(d->deployments, meta_ns(pod), json_str_or(owner, "name", ""));
        if (!deployment || strcmp(deployment->uid, json_str_or(owner, "uid", "")) != 0)
            return json_int(set->json, "spec.replicas", 0);
        free(*uid);
        *uid = mem_strdup(deployment->uid);
        return json_int(deployment->json, "spec.replicas", 0);
    }
    const struct api_resources *kinds =
        discovery_recall(&d->kinds, c->client, manager_config(c->manager)->discovery_period_ms, err);
    if (!kinds)
        return -1;
    const struct api_resource *r = api_resource_of_kind(kinds, api_version, kind);
    if (!r) {
        error_setf(err, "no matches for kind \"%s\" in version \"%s\"", kind, api_version);
        return -1;
    }
    cleanup_free char *path =
        kube_path_new(r->api_version, r->resource, meta_ns(pod), name, "scale");
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *scale = kube_get(c->client, path, &e);
    if (scale && !strcmp(meta_uid(scale), *uid))
        return json_int(scale, "spec.replicas", 0);
    if (kube_error_is(e, "NotFound") && !is_object_gone(e))
        error_setf(err, "%s%s%s does not implement the scale subresource", r->resource,
                   *r->group ? "." : "", r->group);
    else if (e && !kube_error_is(e, "NotFound"))
        error_setf(err, "%s", error_message(e));
    else
        error_setf(err, "found no controllers for pod \"%s\"", meta_name(pod));
    return -1;
}

struct expected {
    int64_t count, healthy; /* pods that there should be; of these, how many must be healthy */
    size_t unmanaged;       /* pods without a controller */
};

/* The scales of all that control the pods, each once. */
static bool sum_scales(struct controller *c, const struct selected *pods,
                       struct expected *out, struct error **err)
{
    struct strmap seen = {0};
    bool ok = true;
    out->unmanaged = pods->unmanaged;
    for (const struct strmap_entry *e = pods->controllers.first; ok && e; e = e->next) {
        const cJSON *pod = e->value, *ref = controller_ref(pod);
        if (strmap_get(&seen, json_str_or(ref, "uid", "")))
            continue;
        cleanup_free char *uid = NULL;
        int64_t scale = scale_of(c, pod, ref, &uid, err);
        ok = scale >= 0;
        strmap_put(&seen, json_str_or(ref, "uid", ""), c);
        /* Two ReplicaSets of one Deployment have one scale. */
        if (ok && (!strcmp(uid, json_str_or(ref, "uid", "")) || !strmap_get(&seen, uid)))
            out->count += scale;
        if (ok)
            strmap_put(&seen, uid, c);
    }
    strmap_clear(&seen, NULL);
    return ok;
}

static bool expect(struct controller *c, const cJSON *budget, const struct selected *pods,
                   struct expected *out, struct error **err)
{
    const cJSON *min = json_path(budget, "spec.minAvailable"),
                *max = json_path(budget, "spec.maxUnavailable");
    *out = (struct expected){0};
    if (cJSON_IsNumber(min)) {
        out->count = pods->count;
        out->healthy = json_number_int(min);
        return true;
    }
    if ((!min && !max) || !sum_scales(c, pods, out, err))
        return !min && !max;
    int64_t n = 0;
    if (!int_or_percent(max ? max : min, out->count, true, &n)) {
        error_setf(err, "invalid value for IntOrString: invalid type: string is not a percentage");
        return false;
    }
    out->healthy = max ? out->count - n : n;
    if (out->healthy < 0)
        out->healthy = 0;
    return true;
}

/* --- the pods --- */

static void free_json(void *json)
{
    cJSON_Delete(json);
}

static void selected_clear(struct selected *pods)
{
    label_selector_free(pods->selector);
    strmap_clear(&pods->controllers, free_json);
}

static bool is_healthy(const cJSON *pod)
{
    return !meta_deleting(pod) && pod_ready(pod);
}

static void count_group(void *selected, const cJSON *pod, size_t count)
{
    struct selected *pods = selected;
    pods->count += (int64_t)count;
    pods->healthy += is_healthy(pod) ? (int64_t)count : 0;
    const char *controller = controller_uid(pod);
    if (!controller) {
        pods->unmanaged += count;
    } else if (!strmap_has(&pods->controllers, controller)) {
        cJSON *copy = cJSON_CreateObject();
        json_set(copy, "metadata", json_dup(json_get(pod, "metadata")));
        strmap_put(&pods->controllers, controller, copy);
    }
}

/* The pod of that name, if the budget selects it and it is not being deleted. */
static struct kube_object *remaining_pod(struct disruption *d, const cJSON *budget,
                                         const struct selected *pods, const char *name)
{
    cleanup_object struct kube_object *pod = informer_get_ns(d->pods, meta_ns(budget), name);
    return pod && !meta_deleting(pod->json) &&
                   label_selector_matches(pods->selector, meta_labels(pod->json))
               ? kube_object_ref(pod)
               : NULL;
}

/* Evicted pods whose end is still to come; `ready` gets the names of those that are ready. *again:
 * seconds until one of them must be looked at anew, 0 for never. */
static cJSON *still_disrupted(struct disruption *d, const cJSON *budget,
                              const struct selected *pods, struct strmap *ready, int64_t *again)
{
    cJSON *result = cJSON_CreateObject();
    const cJSON *since;
    int64_t now = time_now_seconds(), micros;
    cJSON_ArrayForEach(since, json_path(budget, "status.disruptedPods"))
    {
        cleanup_object struct kube_object *pod = remaining_pod(d, budget, pods, since->string);
        if (!pod || !cJSON_IsString(since) || !time_parse(since->valuestring, &micros))
            continue;
        int64_t left = micros / 1000000 + DELETION_TIMEOUT_S - now;
        if (left < 0) {
            recorder_event(d->recorder, pod->json, "Warning", "NotDeleted",
                           "Pod was expected by PDB %s/%s to be deleted but it wasn't",
                           meta_ns(budget), meta_name(budget));
            continue;
        }
        json_map_set_str(result, pod->name, since->valuestring);
        if (pod_ready(pod->json))
            strmap_add(ready, pod->name);
        if (!*again || left + 1 < *again)
            *again = left + 1;
    }
    return result;
}

/* Counts the pods and returns still_disrupted(). An evicted pod may change while the groups are
 * counted, so it is subtracted if it is ready before or after: an error then allows fewer
 * evictions, not more. */
static cJSON *find_pods(struct disruption *d, const cJSON *budget, struct selected *pods,
                        int64_t *again)
{
    *again = 0;
    if (!pods->selector)
        return cJSON_CreateObject();
    cleanup_strmap struct strmap ready = {0};
    cJSON *disrupted = still_disrupted(d, budget, pods, &ready, again);
    pods_visit_selected(d->pods, meta_ns(budget), pods->selector, count_group, pods);
    for (const cJSON *name = disrupted->child; name; name = name->next) {
        cleanup_object struct kube_object *pod = remaining_pod(d, budget, pods, name->string);
        if (pods->healthy && (strmap_has(&ready, name->string) || (pod && pod_ready(pod->json))))
            pods->healthy--;
    }
    return disrupted;
}

/* --- the status --- */

static bool write_status(struct controller *c, const cJSON *budget, cJSON *status_taken,
                         struct error **err)
{
    cleanup_json cJSON *updated = json_dup(budget);
    bool same = json_equal(status_taken, json_get(budget, "status"));
    json_map_set(updated, "status", status_taken);
    if (same)
        return true;
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer =
        update_status(c->client, "policy/v1", "poddisruptionbudgets", updated, &e);
    return write_settled(answer, &e, "NotFound", err);
}

static void set_allowed(cJSON *status, const char *value, const char *reason, const char *message)
{
    cJSON *conditions = json_ensure_array(status, "conditions");
    condition_set(conditions, "DisruptionAllowed", value, reason, message);
    json_set_int(condition_find(conditions, "DisruptionAllowed"), "observedGeneration",
                 json_int(status, "observedGeneration", 0));
}

/* Nothing may be evicted while nobody knows what that would do. */
static bool fail_safe(struct controller *c, const cJSON *budget, const char *why,
                      struct error **err)
{
    cJSON *status = json_dup(json_get(budget, "status"));
    if (!status)
        status = cJSON_CreateObject();
    json_set_int(status, "disruptionsAllowed", 0);
    set_allowed(status, "False", "SyncFailed", why);
    return write_status(c, budget, status, err);
}

static void record_selector_events(struct disruption *d, const cJSON *budget,
                                   const struct selected *pods, const struct expected *e)
{
    if (!pods->count)
        recorder_event(d->recorder, budget, "Normal", "NoPods", "No matching pods found");
    if (!e->unmanaged)
        return;
    struct label_selector *s = label_selector_from_json(json_path(budget, "spec.selector"), NULL);
    cleanup_free char *text = s ? label_selector_text(s) : mem_strdup("");
    recorder_event(d->recorder, budget, "Warning", "UnmanagedPods",
                   "Pods selected by this PodDisruptionBudget (selector: %s) were found to be "
                   "unmanaged. As a result, the status of the PDB cannot be calculated correctly, "
                   "which may result in undefined behavior. To account for these pods please set "
                   "\".spec.minAvailable\" field of the PDB to an integer value.",
                   text);
    label_selector_free(s);
}

static cJSON *new_status(const cJSON *budget, const struct expected *e, int64_t healthy,
                         cJSON *disrupted_taken)
{
    int64_t allowed = healthy - e->healthy;
    if (e->count <= 0 || allowed < 0)
        allowed = 0;
    cJSON *status = cJSON_CreateObject();
    const cJSON *conditions = json_path(budget, "status.conditions");
    if (conditions)
        json_map_set(status, "conditions", json_dup(conditions));
    json_set_int(status, "observedGeneration", meta_generation(budget));
    json_set_int(status, "currentHealthy", healthy);
    json_set_int(status, "desiredHealthy", e->healthy);
    json_set_int(status, "expectedPods", e->count);
    json_set_int(status, "disruptionsAllowed", allowed);
    if (disrupted_taken->child)
        json_map_set(status, "disruptedPods", disrupted_taken);
    else
        cJSON_Delete(disrupted_taken);
    set_allowed(status, allowed ? "True" : "False", allowed ? "SufficientPods" : "InsufficientPods",
                "");
    return status;
}

static bool sync_budget(struct controller *c, const char *key, struct error **err)
{
    struct disruption *d = c->state;
    cleanup_object struct kube_object *cached = informer_get(d->budgets, key);
    if (!cached)
        return true;
    const cJSON *budget = cached->json;
    __attribute__((cleanup(selected_clear))) struct selected pods = {
        .selector = label_selector_from_json(json_path(budget, "spec.selector"), NULL)};
    int64_t again;
    cleanup_json cJSON *disrupted = find_pods(d, budget, &pods, &again);
    struct expected expected;
    cleanup_error struct error *e = NULL;
    bool known = expect(c, budget, &pods, &expected, &e);
    if (known) {
        record_selector_events(d, budget, &pods, &expected);
    } else {
        recorder_event(d->recorder, budget, "Warning", "CalculateExpectedPodCountFailed",
                       "Failed to calculate the number of expected pods: %s", error_message(e));
        workqueue_add_after(c->queue, key, FAILURE_RECHECK_MS);
        return fail_safe(c, budget, error_message(e), err);
    }
    if (again)
        workqueue_add_after(c->queue, key, again * 1000);
    return write_status(c, budget, new_status(budget, &expected, pods.healthy, json_dup(disrupted)), err);
}

/* --- what feeds the queue --- */

static void find_budgets(struct disruption *d, const struct kube_object *pod, struct kube_object_list *out)
{
    cleanup_objects struct kube_object_list budgets = {0};
    selector_candidates(d->budgets, pod->json, &budgets);
    for (size_t i = 0; i < budgets.count; i++) {
        struct label_selector *s =
            label_selector_from_json(json_path(budgets.items[i]->json, "spec.selector"), NULL);
        if (s && label_selector_matches(s, meta_labels(pod->json)))
            object_list_add(out, budgets.items[i]);
        label_selector_free(s);
    }
}

/* A budget that still counted a pod which has left it would allow one eviction too many. */
static void enqueue_former_budgets(struct controller *c, const struct kube_object *old,
                                   const struct kube_object_list *present)
{
    struct disruption *d = c->state;
    cleanup_objects struct kube_object_list former = {0};
    find_budgets(d, old, &former);
    for (size_t i = 0; i < former.count; i++) {
        const struct kube_object *budget = former.items[i];
        bool stays = false;
        for (size_t k = 0; k < present->count; k++)
            stays |= !strcmp(present->items[k]->uid, budget->uid);
        if (stays)
            continue;
        workqueue_add(c->queue, budget->key);
        recorder_event(d->recorder, budget->json, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
                       "Pod %s no longer matches the selector. Kubernetes would count it until the budget or "
                       "another of its pods changes.", old->name);
    }
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    (void)event;
    struct controller *c = userdata;
    struct disruption *d = c->state;
    const struct kube_object *pod = new_object ? new_object : old;
    cleanup_objects struct kube_object_list budgets = {0};
    find_budgets(d, pod, &budgets);
    for (size_t i = 0; i < budgets.count; i++)
        workqueue_add(c->queue, budgets.items[i]->key);
    if (budgets.count > 1)
        recorder_event(d->recorder, pod->json, "Warning", "MultiplePodDisruptionBudgets",
                       "Pod \"%s\"/\"%s\" matches multiple PodDisruptionBudgets.", pod->ns, pod->name);
    if (old && new_object && !json_equal(meta_labels(old->json), meta_labels(pod->json)))
        enqueue_former_budgets(c, old, &budgets);
}

static void setup_disruption_budgets(struct controller *c)
{
    struct disruption *d = mem_alloc(sizeof *d);
    c->state = d;
    d->budgets = manager_informer(c->manager, "policy/v1", "poddisruptionbudgets");
    d->pods = manager_informer(c->manager, "v1", "pods");
    d->sets = manager_informer(c->manager, "apps/v1", "replicasets");
    d->deployments = manager_informer(c->manager, "apps/v1", "deployments");
    d->recorder = manager_recorder(c->manager, "controllermanager");
    manager_index(c->manager, d->pods, POD_LABELS_INDEX, index_pod_labels);
    manager_index(c->manager, d->budgets, SELECTOR_INDEX, index_selector);
    informer_add_handler(d->budgets, controller_enqueue_object, c);
    informer_add_change_handler(d->pods, on_pod, c);
}

static void free_disruption_budgets(struct controller *c)
{
    struct disruption *d = c->state;
    api_resources_clear(&d->kinds.resources);
    free(d);
}

const struct controller_type disruption_controller = {.name = "disruption-controller",
                                                      .queue = "disruption",
                                                      .workers = 1,
                                                      .setup = setup_disruption_budgets,
                                                      .reconcile = sync_budget,
                                                      .free_state = free_disruption_budgets};

/* --- pods that were to be disrupted, and were not --- */

/* A kubelet may take any time to stop a pod, so its condition is never stale. */
static bool is_target(const cJSON *pod, int64_t *since)
{
    *since = json_time(condition_of(pod, "DisruptionTarget"), "lastTransitionTime", 0);
    return pod_marked_for_deletion(pod) && pod_active(pod);
}

static bool reconcile_stale(struct controller *c, const char *key, struct error **err)
{
    struct disruption *d = c->state;
    cleanup_object struct kube_object *pod = informer_get(d->pods, key);
    int64_t since;
    if (!pod || !is_target(pod->json, &since))
        return true;
    int64_t left = since + DELETION_TIMEOUT_S - time_now_seconds();
    if (left > 0) {
        workqueue_add_after(c->queue, key, left * 1000);
        return true;
    }
    log_info("Resetting a stale DisruptionTarget condition", "pod", key);
    return patch_pod_condition(c->client, pod->json, NULL, "DisruptionTarget", "False", NULL, NULL,
                               err);
}

static void on_target(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *new_object)
{
    struct controller *c = userdata;
    int64_t since;
    (void)event;
    (void)old;
    if (new_object && is_target(new_object->json, &since))
        workqueue_add(c->queue, new_object->key);
}

static void setup_stale(struct controller *c)
{
    struct disruption *d = mem_alloc(sizeof *d);
    c->state = d;
    d->pods = manager_informer(c->manager, "v1", "pods");
    informer_add_handler(d->pods, on_target, c);
}

const struct controller_type stale_disruption_controller = {.name = "disruption-controller-stale",
                                                            .part_of = "disruption-controller",
                                                            .queue = "stale_pod_disruption",
                                                            .workers = 1,
                                                            .setup = setup_stale,
                                                            .reconcile = reconcile_stale,
                                                            .free_state = free_disruption_budgets};
