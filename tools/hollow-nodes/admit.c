/* The kubelet's admission. Most pods are admitted from what this process has in memory. That may be
 * stale, and a rejection is final, so a pod is rejected only after reading the API. */
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/pod/admission.h"
#include "common/pod/host_ports.h"
#include "tools/hollow-nodes/lifecycle.h"

static void add_requests(struct node_amounts *used, const struct pod_resources *requests)
{
    used->pods++;
    used->cpu_milli = saturating_add(used->cpu_milli, requests->cpu_request_milli);
    used->memory = saturating_add(used->memory, requests->memory_request);
}

static bool check(const cJSON *pod, const cJSON *node, const struct node_amounts *used,
                  bool is_port_taken, struct error **err)
{
    const cJSON *has = json_path(node, "status.allocatable");
    const struct node_amounts allocatable = {quantity_text_value(json_str(has, "pods")),
                                             quantity_text_milli(json_str(has, "cpu")),
                                             quantity_text_value(json_str(has, "memory")), has};
    cleanup_shortages struct shortages shortages =
        admission_find_shortages(pod, used, &allocatable);
    return admission_check_pod(pod, node, NULL, err) &&
           admission_check_fit(&shortages, is_port_taken, err);
}

static bool clearly_fits(const struct node *node, const cJSON *pod)
{
    cleanup_object struct kube_object *object = node_object(node);
    if (!object || pod_has_host_ports(pod) || admission_needs_scalars(pod))
        return false;
    struct node_amounts used = {0};
    STRMAP_EACH (entry, &node->pods) {
        const struct pod *other = entry->value;
        if (other->holds_resources)
            add_requests(&used, &other->requests);
    }
    return check(pod, object->json, &used, false, NULL);
}

/* Returns false if the API has not answered. */
static bool check_with_api(const struct node *node, const cJSON *pod, struct error **rejection)
{
    cleanup_free char *node_path = kube_path_new("v1", "nodes", NULL, node->name, NULL);
    cleanup_free char *pods_path = mem_printf(PODS_OF_NODE, node->name);
    cleanup_json cJSON *object = kube_get(client_admin(), node_path, NULL);
    cleanup_json cJSON *pods = kube_get(client_admin(), pods_path, NULL),
                       *scalars = cJSON_CreateObject();
    if (!object || !pods)
        return false;
    struct node_amounts used = {.scalars = scalars};
    bool is_port_taken = false;
    const cJSON *other;
    cJSON_ArrayForEach (other, json_get(pods, "items")) {
        const struct pod *state = strmap_get(&node->pods, json_str(other, "metadata.uid"));
        if (!state || !state->is_admitted || pod_is_terminal(other))
            continue;
        struct pod_resources requests;
        pod_effective_resources(other, &requests);
        add_requests(&used, &requests);
        cleanup_json cJSON *amounts = quota_pod_amounts(other, "requests");
        quota_sum(scalars, amounts, NULL, false);
        is_port_taken = is_port_taken || host_ports_conflict(pod, other);
    }
    check(pod, object, &used, is_port_taken, rejection);
    return true;
}

bool admit_pod(const struct node *node, struct pod *state, const cJSON *pod)
{
    if (!state->is_admitted && !state->rejection && !pod_is_terminal(pod) &&
        !json_str(pod, "metadata.deletionTimestamp")) {
        if (!clearly_fits(node, pod) && !check_with_api(node, pod, &state->rejection))
            return false;
        state->is_admitted = !state->rejection;
        if (state->rejection)
            event_post(pod, NULL, "Warning", state->rejection->reason, "%s",
                       state->rejection->message);
    }
    state->holds_resources = state->is_admitted && !pod_is_terminal(pod);
    pod_effective_resources(pod, &state->requests);
    return true;
}
