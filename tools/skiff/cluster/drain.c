#include "tools/skiff/cluster/drain.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/console.h"

struct drain {
    struct kube_client *client;
    const char *node;
};

static bool stays_with_node(const cJSON *pod)
{
    const cJSON *owner;
    cJSON_ArrayForEach (owner, json_path(pod, "metadata.ownerReferences"))
        if (one_of(json_str_or(owner, "kind", ""), "DaemonSet,Node"))
            return true;
    return false;
}

char *drain_evict_pod(struct kube_client *client, const char *namespace, const char *name,
                      bool is_deleted)
{
    cleanup_error struct error *refusal = NULL;
    if (!is_deleted) {
        cleanup_free char *path = kube_path_new("v1", "pods", namespace, name, "eviction");
        cleanup_json cJSON *eviction = cJSON_CreateObject();
        json_set_str(eviction, "apiVersion", "policy/v1");
        json_set_str(eviction, "kind", "Eviction");
        json_set_str(eviction, "metadata.name", name);
        cJSON_Delete(kube_create(client, path, eviction, &refusal));
    }
    cleanup_json cJSON *details = refusal && refusal->details
                                      ? json_parse(refusal->details, strlen(refusal->details), NULL)
                                      : NULL;
    const char *cause = json_str(cJSON_GetArrayItem(json_get(details, "causes"), 0), "message");
    return mem_printf("pod %s/%s: %s%s%s", namespace, name,
                      refusal ? refusal->message : "it is shutting down", cause ? " " : "",
                      cause ? cause : "");
}

static bool is_empty(void *argument, struct error **err)
{
    const struct drain *drain = argument;
    cleanup_json cJSON *pods =
        api_get(drain->client, err, "/api/v1/pods?fieldSelector=spec.nodeName%%3D%s", drain->node);
    cleanup_free char *reason = NULL;
    const cJSON *pod;
    cJSON_ArrayForEach (pod, json_get(pods, "items")) {
        if (stays_with_node(pod))
            continue;
        free(reason);
        reason = drain_evict_pod(drain->client, json_str_or(pod, "metadata.namespace", ""),
                                 json_str_or(pod, "metadata.name", ""),
                                 json_path(pod, "metadata.deletionTimestamp") != NULL);
    }
    if (reason)
        error_setf(err, "%s", reason);
    return pods && !reason;
}

bool drain_node(struct kube_client *client, const char *name, int64_t timeout_ms,
                struct error **err)
{
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, name, NULL);
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_bool(patch, "spec.unschedulable", true);
    struct error *failure = NULL;
    cleanup_json cJSON *node = kube_merge_patch(client, path, patch, &failure);
    if (node)
        return wait_until(timeout_ms, is_empty, &(struct drain){client, name}, err);
    bool is_gone = failure->code == 404;
    error_move(is_gone ? NULL : err, failure);
    return is_gone;
}
