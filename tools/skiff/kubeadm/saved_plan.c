#include "tools/skiff/kubeadm/saved_plan.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/files.h"

/* Flags, volumes and variables are told apart by their names. */
static bool has_item(const cJSON *list, const cJSON *wanted)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, list)
        if (json_get(wanted, "name") ? json_equal_at(item, wanted, "name")
                                     : json_equal(item, wanted))
            return true;
    return false;
}

static void inherit(cJSON *own, const cJSON *saved)
{
    cleanup_json cJSON *given = json_dup(own);
    const cJSON *item;
    cJSON_ArrayForEach (item, saved) {
        if (cJSON_IsArray(own) && !has_item(given, item))
            cJSON_AddItemToArray(own, json_dup(item));
        else if (item->string && json_get(own, item->string))
            inherit(json_get(own, item->string), item);
        else if (item->string && cJSON_IsObject(own))
            json_map_set(own, item->string, json_dup(item));
    }
}

/* A copy keeps kube-proxy's DaemonSet, whose flags follow this setting. */
static void keep_failover(cJSON *plan, const cJSON *saved)
{
    const char *given = json_str(plan, "cluster.failover");
    if (given && !same_text(given, json_str_or(saved, "settings.failover", "")))
        json_append_str(json_ensure_array(plan, "ignored"),
                        "ClusterConfiguration.failover has no effect on a prepared cluster");
    json_remove(plan, "cluster.failover");
    json_remove(plan, "settings.failover");
}

void kubeadm_inherit_plan(cJSON *plan, const cJSON *saved)
{
    /* kind always writes these. With IPv6, it must be told, because it gives the node its
     * addresses. */
    static const char *const defaults[][2] = {
        {"settings.networking.podSubnet", "10.244.0.0/16"},
        {"settings.networking.serviceSubnet", "10.96.0.0/16"}};
    for (size_t i = 0; i < ARRAY_LEN(defaults); i++)
        if (same_text(json_str_or(plan, defaults[i][0], ""), defaults[i][1]) &&
            !strchr(json_str_or(saved, defaults[i][0], ""), ':'))
            json_remove(plan, defaults[i][0]);
    keep_failover(plan, saved);
    inherit(plan, saved);
}

/* kind creates the first and applies the second. The first is not stored, and the second exists. */
bool kubeadm_disarm_manifests(struct error **err)
{
    return file_write("/kind/manifests/default-cni.yaml",
                      "apiVersion: authentication.k8s.io/v1\nkind: SelfSubjectReview\n", 0644,
                      err) &&
           file_write(
               "/kind/manifests/default-storage.yaml",
               "apiVersion: admissionregistration.k8s.io/v1\nkind: ValidatingAdmissionPolicyBinding\n"
               "metadata: {name: descriptions.skiff.dev}\n"
               "spec: {policyName: descriptions.skiff.dev, validationActions: [Deny]}\n",
               0644, err);
}
