/* An object that is marked for deletion and is still there: a pod that has not stopped, a finalizer
 * that nobody removes, or a namespace with such an object in it. For Kubernetes' own finalizers it
 * is known what they wait for, and that is examined in turn. */
#include "common/base/timefmt.h"
#include "common/base/saturate.h"
#include "tools/flow/diagnosis/examine.h"

enum { STOP_PATIENCE_SECONDS = 10 };

static const char *manager_of_finalizer(const cJSON *object, const char *finalizer)
{
    cleanup_free char *field = mem_printf("v:\"%s\"", finalizer);
    const cJSON *entry;
    cJSON_ArrayForEach (entry, json_path(object, "metadata.managedFields"))
        if (json_get(json_path(entry, "fieldsV1.f:metadata.f:finalizers"), field))
            return json_str(entry, "manager");
    return NULL;
}

/* deletionTimestamp is the end of the grace period. */
static int64_t seconds_overdue(struct inquiry *inquiry, const cJSON *object)
{
    return inquiry_age(inquiry, object, "metadata.deletionTimestamp");
}

static void report_foreign_finalizer(struct inquiry *inquiry, const cJSON *object,
                                     const cJSON *item)
{
    const char *finalizer = item->valuestring;
    bool is_late = seconds_overdue(inquiry, object) >= PATIENCE_SECONDS;
    cJSON *finding = report(inquiry, object, is_late ? STUCK : WORKING, NULL,
                            SAY("finalizer", ARG(finalizer, finalizer)));
    confirm_field(finding, object, "metadata.finalizers");
    const char *manager = manager_of_finalizer(object, finalizer);

    if (manager)
        add_detail(finding, SAY("finalizer/manager", ARG(manager, manager)));
    set_waits_for(finding, finalizer);
    advise(finding, SAY("finalizer/remove"));
    fix_set(finding, object, item, "", cJSON_CreateNull());
}

static void check_claim_users(struct inquiry *inquiry, const cJSON *claim)
{
    const cJSON *pod;
    cJSON_ArrayForEach (pod, inquiry_list(inquiry, "pods", namespace_of(claim), NULL)) {
        if (!json_str(pod, "spec.nodeName") || !pod_uses_claim(pod, name_of(claim)))
            continue;
        if (is_being_deleted(pod) && examine(inquiry, pod))
            return;
        confirm_field(report(inquiry, claim, STUCK, "controller-manager",
                             SAY("finalizer/claim", ARG(pod, name_of(pod)))),
                      pod, "spec.volumes");
        return;
    }
}

static void check_volume_user(struct inquiry *inquiry, const cJSON *volume)
{
    if (field_is(volume, "status.phase", "Bound"))
        confirm_field(report(inquiry, volume, STUCK, "controller-manager",
                             SAY("finalizer/volume",
                                 ARG(namespace, json_str_or(volume, "spec.claimRef.namespace", "")),
                                 ARG(claim, json_str_or(volume, "spec.claimRef.name", "")))),
                      volume, "spec.claimRef");
}

static void examine_remaining(struct inquiry *inquiry, const cJSON *items)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, items)
        if (is_being_deleted(item))
            examine(inquiry, item);
}

static void examine_dependents(struct inquiry *inquiry, const cJSON *owner)
{
    follow_dependents(inquiry, owner);
    const cJSON *map;
    cJSON_ArrayForEach (map, inquiry_list(inquiry, "configmaps", namespace_of(owner), NULL))
        if (is_owned_by(map, owner))
            examine(inquiry, map);
}

static void examine_finalizer(struct inquiry *inquiry, const cJSON *object, const cJSON *item)
{
    const char *finalizer = item->valuestring;
    size_t before = inquiry->reported;
    if (same_text(finalizer, "kubernetes.io/pvc-protection"))
        check_claim_users(inquiry, object);
    else if (same_text(finalizer, "kubernetes.io/pv-protection"))
        check_volume_user(inquiry, object);
    else if (same_text(finalizer, "foregroundDeletion"))
        examine_dependents(inquiry, object);
    else if (same_text(finalizer, "customresourcecleanup.apiextensions.k8s.io"))
        examine_remaining(inquiry, inquiry_list(inquiry, name_of(object), NULL, "?limit=50"));
    else if (
        !one_of(
            finalizer,
            "orphan,batch.kubernetes.io/job-tracking,service.kubernetes.io/load-balancer-cleanup"))
        report_foreign_finalizer(inquiry, object, item);
    const struct phrase *action = SAY("action/remove-finalizer", ARG(finalizer, finalizer));
    if (inquiry->reported == before)
        report_waiting(inquiry, object, (struct duty){"controller-manager", NULL, action}, 0);
}

/* The kubelet sets the grace period to 0 when the containers have stopped. */
static bool check_stopping(struct inquiry *inquiry, const cJSON *pod)
{
    const char *node = json_str(pod, "spec.nodeName");
    int64_t grace = json_int(pod, "metadata.deletionGracePeriodSeconds", 0),
            overdue = seconds_overdue(inquiry, pod);
    if (!node || !grace)
        return false;
    if (check_node_of_pod(inquiry, pod))
        return true;
    if (overdue >= STOP_PATIENCE_SECONDS) {
        report_waiting(inquiry, pod, (struct duty){"kubelet", node, SAY("action/stop")}, overdue);
        return true;
    }
    char left[TIME_TEXT_MAX];
    cJSON *finding = report(inquiry, pod, WORKING, "kubelet", SAY("stopping"));
    confirm_field(finding, pod, "metadata.deletionTimestamp");
    if (overdue < 0)
        add_detail(finding, SAY("stopping/grace", ARG(left, time_human_duration(-overdue, left))));
    if (saturating_add(overdue, grace) >= PATIENCE_SECONDS)
        advise(finding, SAY("stopping/slow"));
    return true;
}

static void examine_terminating_namespace(struct inquiry *inquiry, const cJSON *namespace)
{
    size_t before = inquiry->reported;
    for (size_t i = 0; i < inquiry->kinds->count; i++) {
        const struct kind *kind = &inquiry->kinds->items[i];
        if (kind->namespaced && kind->listable && !same_text(kind->resource, "events") &&
            json_has_str(json_get(kind->entry, "verbs"), "delete") &&
            kind == kinds_find(inquiry->kinds, kind->api_version, kind->name))
            examine_remaining(inquiry,
                              inquiry_list_kind(inquiry, kind, name_of(namespace), "?limit=50"));
    }
    const cJSON *discovery = condition_of(namespace, "NamespaceDeletionDiscoveryFailure");
    const cJSON *deletion = condition_of(namespace, "NamespaceDeletionContentFailure");
    const cJSON *finalizers = condition_of(namespace, "NamespaceFinalizersRemaining"), *finalizer;
    if (field_is(discovery, "status", "True")) {
        const cJSON *service;
        cJSON_ArrayForEach (service, inquiry_list(inquiry, "apiservices", NULL, NULL))
            examine(inquiry, service);
        cJSON *finding =
            report(inquiry, namespace, STUCK, "controller-manager", SAY("api-unavailable"));
        confirm_part(finding, namespace, discovery);
        add_detail(finding, QUOTE(json_str_or(discovery, "message", "")));
    }
    if (field_is(deletion, "status", "True"))
        report_refusal(inquiry, namespace, SAY("action/be-emptied"),
                       json_str_or(deletion, "message", ""));
    if (field_is(finalizers, "status", "True") && inquiry->reported == before &&
        inquiry->unreadable.count)
        confirm_part(report(inquiry, namespace, STUCK, NULL,
                            SAY("finalizer/remaining",
                                ARG(message, json_str_or(finalizers, "message", "")))),
                     namespace, finalizers);
    cJSON_ArrayForEach (finalizer, json_path(namespace, "spec.finalizers"))
        if (cJSON_IsString(finalizer) && !same_text(finalizer->valuestring, "kubernetes"))
            confirm_part(report(inquiry, namespace, STUCK, NULL,
                                SAY("finalizer/namespace", ARG(finalizer, finalizer->valuestring))),
                         namespace, finalizer);
    if (inquiry->reported == before && json_path(namespace, "spec.finalizers"))
        report_waiting(inquiry, namespace,
                       (struct duty){"controller-manager", NULL, SAY("action/delete-contents")}, 0);
}

void examine_deletion(struct inquiry *inquiry, const cJSON *object)
{
    bool is_core = field_is(object, "apiVersion", "v1");
    if (is_core && field_is(object, "kind", "Namespace"))
        examine_terminating_namespace(inquiry, object);
    bool is_stopping =
        is_core && field_is(object, "kind", "Pod") && check_stopping(inquiry, object);
    const cJSON *finalizer;
    cJSON_ArrayForEach (finalizer, json_path(object, "metadata.finalizers"))
        if (cJSON_IsString(finalizer) &&
            !(is_stopping && same_text(finalizer->valuestring, "batch.kubernetes.io/job-tracking")))
            examine_finalizer(inquiry, object, finalizer);
}
