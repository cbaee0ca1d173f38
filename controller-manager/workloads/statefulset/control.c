/* Writes to a StatefulSet's pods and claims; statefulset.c decides which and when. Their names
 * follow from the ordinal, so a lost answer or a stale cache never makes a second pod or claim.
 * Claims are never deleted here: they get owner references, and the garbage collector does the
 * rest. */
#include "controller-manager/workloads/statefulset/control.h"
#include <string.h>
#include "common/api/improvement.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "controller-manager/workloads/history.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"
#include "controller-manager/workloads/statefulset/pod.h"

#define CLAIMS "persistentvolumeclaims"

/* --- events --- */

/* verb: "create", with "Create" for the reason. e: why it failed, or NULL. */
static void record_pod_event(const struct stateful_control *c, const char *verb, const char *reason,
                             const char *pod, const struct error *e)
{
    cleanup_free char *full = mem_printf("%s%s", e ? "Failed" : "Successful", reason);
    if (e)
        recorder_event(c->recorder, c->set->json, "Warning", full,
                       "%s Pod %s in StatefulSet %s failed error: %s", verb, pod, c->set->name,
                       error_message(e));
    else
        recorder_event(c->recorder, c->set->json, "Normal", full,
                       "%s Pod %s in StatefulSet %s successful", verb, pod, c->set->name);
}

static void record_claim_event(const struct stateful_control *c, const char *claim, int64_t ordinal,
                               const struct error *e)
{
    if (e)
        recorder_event(c->recorder, c->set->json, "Warning", "FailedCreate",
                       "create Claim %s for Pod %s-%lld in StatefulSet %s failed error: %s", claim,
                       c->set->name, (long long)ordinal, c->set->name, error_message(e));
    else
        recorder_event(c->recorder, c->set->json, "Normal", "SuccessfulCreate",
                       "create Claim %s Pod %s-%lld in StatefulSet %s success", claim, c->set->name,
                       (long long)ordinal, c->set->name);
}

/* --- claims --- */

static struct kube_object *claim_of(const struct stateful_control *c, const cJSON *template,
                                    int64_t ordinal)
{
    cleanup_free char *name = stateful_claim_name(c->set->json, template, ordinal);
    return informer_get_ns(c->claims, c->set->ns, name);
}

bool stateful_has_stale_claim(const struct stateful_control *c, int64_t ordinal)
{
    const cJSON *t;
    cJSON_ArrayForEach (t, json_path(c->set->json, "spec.volumeClaimTemplates")) {
        cleanup_object struct kube_object *claim = claim_of(c, t, ordinal);
        if (claim && stateful_claim_stale(c->set->json, claim->json, ordinal))
            return true;
    }
    return false;
}

static bool create_claim(const struct stateful_control *c, const cJSON *template, int64_t ordinal,
                         struct error **err)
{
    cleanup_json cJSON *claim = stateful_claim_new(c->set->json, template, ordinal);
    cleanup_free char *path = kube_path_new("v1", CLAIMS, c->set->ns, NULL, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *created = kube_create(c->client, path, claim, &e);
    *c->created += created != NULL;
    if (created) /* a pod must not be deleted before the cache shows the claim that it is to own */
        expectations_wrote(c->written_claims, c->set->key, meta_version(created));
    if (created || !(kube_error_is(e, "AlreadyExists") || refused_by_namespace_end(e)))
        record_claim_event(c, meta_name(claim), ordinal, e);
    if (write_settled(created != NULL, &e, "AlreadyExists",
                      err)) /* the cache may be a little behind */
        return true;
    error_wrap(err, "failed to create PVC %s", meta_name(claim));
    return false;
}

static bool create_missing_claims(const struct stateful_control *c, int64_t ordinal,
                                  struct error **err)
{
    bool done = true;
    const cJSON *t;
    cJSON_ArrayForEach (t, json_path(c->set->json, "spec.volumeClaimTemplates")) {
        cleanup_object struct kube_object *claim = claim_of(c, t, ordinal);
        struct error **first_error = done ? err : NULL;
        if (claim && meta_deleting(claim->json)) {
            error_setf(first_error, "pvc %s is being deleted", claim->name);
            done = false;
        } else if (!claim && !create_claim(c, t, ordinal, first_error)) {
            done = false;
        }
    }
    return done;
}

static bool is_set_current(const struct stateful_control *c, struct error **err)
{
    return is_spec_current(c->client, "apps/v1", "statefulsets", c->set->json, err);
}

/* An owner reference can have the claim deleted, so the policy and the size must be current. */
static bool own_claim(const struct stateful_control *c, const struct kube_object *claim,
                      cJSON *owners_taken, struct error **err)
{
    cleanup_json cJSON *changed = json_dup(claim->json);
    json_set(changed, "metadata.ownerReferences", owners_taken);
    if (!is_set_current(c, err))
        return false;
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = update_object(c->client, "v1", CLAIMS, changed, &e);
    if (answer)
        expectations_wrote(c->written_claims, c->set->key, meta_version(answer));
    if (write_settled(answer != NULL, &e, "NotFound", err))
        return true;
    error_wrap(err, "could not update claim %s for delete policy ownerRefs", claim->name);
    return false;
}

bool stateful_own_claims(const struct stateful_control *c, const cJSON *pod, int64_t ordinal,
                         struct error **err)
{
    const cJSON *t;
    cJSON_ArrayForEach (t, json_path(c->set->json, "spec.volumeClaimTemplates")) {
        cleanup_object struct kube_object *claim = claim_of(c, t, ordinal);
        if (!claim)
            continue;
        bool conflicting;
        cJSON *owners =
            stateful_claim_owners(c->set->json, pod, ordinal, claim->json, &conflicting);
        if (conflicting)
            recorder_event(
                c->recorder, c->set->json, "Warning", "ConflictingController",
                "PersistentVolumeClaim %s has a conflicting OwnerReference that acts as a managing controller, the "
                "retention policy is ignored for this claim",
                claim->name);
        if (owners && !own_claim(c, claim, owners, err))
            return false;
    }
    return true;
}

bool stateful_save_claims(const struct stateful_control *c, const cJSON *pod, int64_t ordinal,
                          struct error **err)
{
    const cJSON *t;
    cJSON_ArrayForEach (t, json_path(c->set->json, "spec.volumeClaimTemplates")) {
        cleanup_object struct kube_object *claim = claim_of(c, t, ordinal);
        if (!claim || !stateful_claim_endangered(c->set->json, pod, claim->json))
            continue;
        bool conflicting;
        cJSON *owners =
            stateful_claim_owners(c->set->json, pod, ordinal, claim->json, &conflicting);
        if (!owners)
            continue;
        if (!own_claim(c, claim, owners, err))
            return false;
        recorder_event(
            c->recorder, c->set->json, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
            "Claim %s is retained from now on. Kubernetes would delete it with its former "
            "owner until Pod %s and all lower pods are available.",
            claim->name, meta_name(pod));
    }
    return true;
}

/* --- pods --- */

/* The name is taken: by the pod that we made when the answer got lost? */
static cJSON *own_existing_pod(const struct stateful_control *c, const char *name,
                               struct error **err)
{
    cleanup_free char *path = kube_path_new("v1", "pods", c->set->ns, name, NULL);
    cJSON *existing = kube_get(c->client, path, err);
    const char *owner = controller_uid(existing);
    if (!existing || (owner && strcmp(owner, c->set->uid) == 0))
        return existing;
    cJSON_Delete(existing);
    error_set(err, 409, "AlreadyExists", "pods \"%s\" already exists", name);
    return NULL;
}

bool stateful_create_pod(const struct stateful_control *c, int64_t ordinal, const cJSON *revision,
                         struct error **err)
{
    cleanup_json cJSON *pod =
        stateful_pod_new(c->set->json, revision_template(revision), meta_name(revision), ordinal);
    cleanup_free char *path = kube_path_new("v1", "pods", c->set->ns, NULL, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *created =
        create_missing_claims(c, ordinal, &e) ? kube_create(c->client, path, pod, &e) : NULL;
    *c->created += created != NULL;
    bool taken = kube_error_is(e, "AlreadyExists");
    if (taken) {
        error_free(e);
        e = NULL;
        created = own_existing_pod(c, meta_name(pod), &e);
    }
    if (created)
        expectations_wrote(c->expectations, c->set->key, meta_version(created));
    if (refused_by_namespace_end(e))
        return true;
    if (created || !taken)
        record_pod_event(c, "create", "Create", meta_name(pod), e);
    return write_settled(created != NULL, &e, NULL, err) &&
           stateful_own_claims(c, created, ordinal, err);
}

/* e: why it failed, or NULL. */
static void record_deletion(const struct stateful_control *c, const cJSON *pod,
                            const struct error *e)
{
    cleanup_free char *key = mem_printf("%s/%s", c->set->ns, meta_name(pod));
    if (!e)
        expectations_deleted(c->expectations, c->set->key, key, meta_uid(pod));
    record_pod_event(c, "delete", "Delete", meta_name(pod), e);
}

bool stateful_delete_pod(const struct stateful_control *c, const cJSON *pod, bool only_unchanged,
                         struct error **err)
{
    if (!is_set_current(c, err))
        return false;
    cleanup_error struct error *e = NULL;
    cleanup_free char *path = object_path("v1", "pods", pod);
    bool gone = only_unchanged ? delete_observed(c->client, path, pod, (struct deletion){0}, &e)
                               : delete_controlled_pod(c->client, pod, &e);
    if (!kube_error_is(e, "Conflict"))
        record_deletion(c, pod, e);
    return write_settled(gone, &e, NULL, err);
}

static bool waits_for_claims(const cJSON *pod)
{
    return strcmp(pod_phase(pod), "Pending") == 0;
}

bool stateful_pod_settled(const struct stateful_control *c, const cJSON *pod, int64_t ordinal)
{
    const cJSON *t;
    if (!stateful_pod_conforms(c->set->json, pod, ordinal))
        return false;
    cJSON_ArrayForEach (t, json_path(c->set->json, "spec.volumeClaimTemplates")) {
        cleanup_object struct kube_object *claim = claim_of(c, t, ordinal);
        bool conflicting;
        if (waits_for_claims(pod) && (!claim || meta_deleting(claim->json)))
            return false;
        cleanup_json cJSON *owners =
            claim ? stateful_claim_owners(c->set->json, pod, ordinal, claim->json, &conflicting)
                  : NULL;
        if (owners)
            return false;
    }
    return true;
}

bool stateful_settle_pod(const struct stateful_control *c, const cJSON *pod, int64_t ordinal,
                         bool may_update, struct error **err)
{
    bool is_pending = waits_for_claims(pod);
    if (!is_pending && !may_update)
        return true;
    bool conforms = !may_update || stateful_pod_conforms(c->set->json, pod, ordinal);
    if ((!conforms || is_pending) && !create_missing_claims(c, ordinal, err))
        return false;
    cleanup_error struct error *e = NULL;
    if (!stateful_own_claims(c, pod, ordinal, &e)) {
        if (e && !kube_error_is(e, "Conflict"))
            record_pod_event(c, "update", "Update", meta_name(pod), e);
        return write_settled(false, &e, NULL, err);
    }
    if (conforms && !is_pending)
        record_pod_event(c, "update", "Update", meta_name(pod), NULL);
    if (conforms)
        return true;
    /* The cache holds only part of a pod. */
    cleanup_free char *path = kube_path_new("v1", "pods", meta_ns(pod), meta_name(pod), NULL);
    cleanup_json cJSON *changed = kube_get(c->client, path, err);
    if (!changed)
        return false;
    json_set_str(changed, "metadata.resourceVersion", json_str(pod, "metadata.resourceVersion"));
    stateful_pod_conform(c->set->json, changed, ordinal);
    cleanup_json cJSON *answer = update_object(c->client, "v1", "pods", changed, &e);
    if (answer)
        expectations_wrote(c->expectations, c->set->key, meta_version(answer));
    if (!kube_error_is(e, "Conflict"))
        record_pod_event(c, "update", "Update", meta_name(pod), e);
    return write_settled(answer != NULL, &e, NULL, err);
}
