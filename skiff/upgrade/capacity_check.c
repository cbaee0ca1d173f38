#include "skiff/upgrade/capacity_check.h"
#include "common/api/quota.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "skiff/cluster/api.h"
#include "skiff/node/services.h"
#include "skiff/node/validation.h"

static const char *const resources[] = {"pods", "cpu", "memory"};

static bool is_less(const cJSON *amounts, const cJSON *others, const char *resource)
{
    struct quantity amount, other;
    return quota_amount(amounts, resource, &amount) && quota_amount(others, resource, &other) &&
           amount.nano < other.nano;
}

static cJSON *sum_requests(const struct machine *machine)
{
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, NULL);
    cleanup_json cJSON *pods =
        client ? api_get(client, NULL, "/api/v1/pods?fieldSelector=spec.nodeName%%3D%s",
                         machine_name(machine))
               : NULL;
    cJSON *sum = cJSON_CreateObject();
    const cJSON *pod;
    cJSON_ArrayForEach (pod, json_get(pods, "items")) {
        if (one_of(json_str_or(pod, "status.phase", ""), "Succeeded,Failed") ||
            json_str(pod, "metadata.deletionTimestamp"))
            continue;
        cleanup_json cJSON *requests = quota_pod_amounts(pod, "requests");
        json_set_str(requests, "pods", "1");
        quota_sum(sum, requests, NULL, false);
    }
    return sum;
}

bool capacity_check(const struct machine *from, const struct machine *to, struct error **err)
{
    /* A file that the flags name may have changed too. */
    if (!machine_runs_pods(from) || !machine_runs_pods(to) || !services_pid(from, "kubelet") ||
        services_is_current(to, "kubelet"))
        return true;
    cleanup_api struct kube_client *client = api_connect_as_machine(to, NULL);
    cleanup_json cJSON *node =
        client ? api_get(client, NULL, "/api/v1/nodes/%s", machine_name(to)) : NULL;
    cleanup_json cJSON *wanted = node ? validation_allocatable(to) : NULL;
    cleanup_json cJSON *requested = NULL;
    for (size_t i = 0; i < ARRAY_LEN(resources); i++) {
        if (!is_less(wanted, json_path(node, "status.allocatable"), resources[i]))
            continue;
        requested = requested ? requested : sum_requests(to);
        if (!is_less(wanted, requested, resources[i]))
            continue;
        error_setf(err,
                   "nodeRegistration.kubeletExtraArgs: the node's allocatable %s would be %s, but "
                   "its pods need %s; move or delete some of them first",
                   resources[i], json_str(wanted, resources[i]), json_str(requested, resources[i]));
        return false;
    }
    return true;
}
