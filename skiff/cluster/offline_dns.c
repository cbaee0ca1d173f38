#include "skiff/cluster/offline_dns.h"
#include "common/network/local_pods.h"
#include "skiff/cluster/manifests.h"
#include "skiff/cluster/ownership.h"
#include "skiff/cluster/removal.h"

#define APPS     "/apis/apps/v1/namespaces/kube-system"
#define LABELS   "{k8s-app: " OFFLINE_DNS_NAME "}"
#define METADATA "metadata: {name: " OFFLINE_DNS_NAME ", namespace: kube-system}\n"

/* An emptyDir survives a reboot, and is deleted with its pod. */
static const char manifest[] =
    "apiVersion: apps/v1\n"
    "kind: DaemonSet\n" METADATA "spec:\n"
    "  selector: {matchLabels: " LABELS "}\n"
    "  updateStrategy: {rollingUpdate: {maxUnavailable: 100%}}\n"
    "  template:\n"
    "    metadata: {labels: " LABELS "}\n"
    "    spec:\n"
    "      nodeSelector: {" OFFLINE_RESTART_KEY ": 'true'}\n"
    "      tolerations: [{operator: Exists}]\n"
    "      topologySpreadConstraints: []\n"
    "      affinity: {}\n"
    "      volumes:\n"
    "        - {name: saved, emptyDir: {}}\n"
    "        - {name: local-pods, hostPath: {path: " LOCAL_PODS_DIR "}}\n"
    "      containers:\n"
    "        - args: [--offline-dir=/saved]\n"
    "          volumeMounts:\n"
    "            - {name: saved, mountPath: /saved}\n"
    "            - {name: local-pods, mountPath: " LOCAL_PODS_DIR ", readOnly: true}\n"
    "---\n"
    "apiVersion: v1\n"
    "kind: Service\n" METADATA "spec:\n"
    "  selector: " LABELS "\n"
    "  ports: [{name: dns, port: 53, protocol: UDP}, {name: dns-tcp, port: 53, protocol: TCP}]\n";

static void add_missing_members(cJSON *to, const cJSON *from)
{
    const cJSON *member;
    cJSON_ArrayForEach (member, from)
        if (!json_get(to, member->string))
            json_map_set(to, member->string, json_dup(member));
}

static void append_items(cJSON *to, const cJSON *from, const char *list)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(from, list))
        cJSON_AddItemToArray(json_get(to, list), json_dup(item));
}

static void inherit_template(cJSON *daemon_set, const cJSON *deployment)
{
    cJSON *pod = json_path(daemon_set, "spec.template.spec");
    cJSON *container = json_get(pod, "containers")->child;
    const cJSON *model = json_path(deployment, "spec.template.spec");
    const cJSON *model_container = cJSON_GetArrayItem(json_get(model, "containers"), 0);
    add_missing_members(json_path(daemon_set, "spec.template.metadata"),
                        json_path(deployment, "spec.template.metadata"));
    add_missing_members(pod, model);
    add_missing_members(container, model_container);
    append_items(pod, model, "volumes");
    append_items(container, model_container, "args");
    append_items(container, model_container, "volumeMounts");
    json_omit_empty(pod);
}

bool offline_dns_reconcile(struct kube_client *client, struct error **err)
{
    cleanup_json cJSON *nodes =
        api_get(client, err,
                "/api/v1/nodes?resourceVersion=0&labelSelector=" OFFLINE_RESTART_KEY "%%3Dtrue");
    cleanup_json cJSON *objects = nodes ? manifests_parse(manifest, err) : NULL;
    if (!objects)
        return false;
    if (cJSON_GetArraySize(json_get(nodes, "items"))) {
        cleanup_json cJSON *found =
            api_get(client, err, APPS "/deployments?fieldSelector=metadata.name%%3Ddns");
        if (!found)
            return false;
        const cJSON *deployment = cJSON_GetArrayItem(json_get(found, "items"), 0);
        if (deployment) {
            inherit_template(objects->child, deployment);
            return ownership_apply(client, objects, err);
        }
    }
    cleanup_json cJSON *present = api_get(client, NULL, APPS "/daemonsets/" OFFLINE_DNS_NAME);
    return !present || removal_run(NULL, client, objects, REMOVAL_WITHOUT_BACKUP, err);
}

bool offline_dns_adopt(struct kube_client *client, struct error **err)
{
    cleanup_json cJSON *objects = manifests_parse(manifest, err);
    return objects && ownership_adopt(client, objects, false, err);
}
