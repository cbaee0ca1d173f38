#include "tools/skiff/kubeadm/objects.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/json/yaml.h"
#include "common/program/component.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/cluster/manifests.h"
#include "tools/skiff/kubeadm/translate.h"
#include "tools/skiff/machine/kind_node.h"

#define TEMPLATES_DIR "/kind/templates/"
#define ACCOUNT_DIR   "/var/run/secrets/kubernetes.io/serviceaccount"
#define PROXY_KUBECONFIG_FORMAT                                                                    \
    "apiVersion: v1\nkind: Config\ncurrent-context: default\n"                                     \
    "clusters:\n- name: default\n  cluster:\n    certificate-authority: " ACCOUNT_DIR "/ca.crt\n"  \
    "    server: https://%s\n"                                                                     \
    "contexts:\n- name: default\n  context: {cluster: default, user: default}\n"                   \
    "users:\n- name: default\n  user:\n    tokenFile: " ACCOUNT_DIR "/token\n"

/* What the cluster runs with, in kubeadm's format. Settings without effect are not in it. */
static cJSON *describe_cluster(const struct machine *machine, const cJSON *plan)
{
    cJSON *cluster =
        json_get(plan, "cluster") ? json_dup(json_get(plan, "cluster")) : cJSON_CreateObject();
    json_set_str(cluster, "apiVersion", "kubeadm.k8s.io/v1beta4");
    json_set_str(cluster, "kind", "ClusterConfiguration");
    json_set_str(cluster, "kubernetesVersion",
                 json_str_or(plan, "settings.kubernetesVersion", KUBERNETES_VERSION));
    json_set_str(cluster, "certificatesDir", PKI_DIR);
    const char *const ranges[] = {"networking.dnsDomain", "networking.podSubnet",
                                  "networking.serviceSubnet"};
    for (size_t i = 0; i < ARRAY_LEN(ranges); i++)
        json_set_str(cluster, ranges[i], settings_text(machine->settings, ranges[i]));
    return cluster;
}

static void set_yaml(cJSON *values, const char *name, const cJSON *document)
{
    cleanup_buf struct buf text = {0};
    if (document)
        yaml_print(document, &text);
    json_set_str(values, name, buf_str(&text));
}

static cJSON *template_values(const struct machine *machine, const cJSON *plan)
{
    cJSON *values = cJSON_CreateObject();
    int port = API_PORT;
    cleanup_free char *endpoint = machine_api_endpoint(machine);
    cleanup_free char *host = network_split_port(endpoint, &port);
    cleanup_free char *port_text = mem_printf("%d", port);
    cleanup_free char *kubelet = file_text(KIND_KUBELET_CONFIG);
    cleanup_json cJSON *cluster = describe_cluster(machine, plan);
    cleanup_free char *kubeconfig = mem_printf(PROXY_KUBECONFIG_FORMAT, endpoint);
    cleanup_free char *version_flag =
        mem_printf("--emulated-version=%s", json_str(cluster, "kubernetesVersion"));
    json_set_str(values, "VERSION_FLAG", version_flag);
    cJSON *arguments = json_ensure_array(values, "PROXY_ARGUMENTS");
    if (machine_fails_over_fast(machine))
        json_append_str(arguments, "--avoid-silent-nodes");
    json_set_str(values, "PROXY_KUBECONFIG", kubeconfig);
    json_set_str(values, "API_HOST", host);
    json_set_str(values, "API_PORT", port_text);
    json_set_str(values, "POD_SUBNET", settings_text(machine->settings, "networking.podSubnet"));
    json_set_str(values, "KUBELET_CONFIG", kubelet ? kubelet : "");
    set_yaml(values, "CLUSTER_CONFIG", cluster);
    set_yaml(values, "PROXY_CONFIG", json_get(plan, "proxy"));
    return values;
}

/* In a template, "${NAME}" with its quotes stands for a value. The caller frees the result. */
static char *fill_template(const char *name, const cJSON *values, struct error **err)
{
    cleanup_free char *path = mem_printf(TEMPLATES_DIR "%s", name);
    cleanup_buf struct buf template = {0};
    if (!buf_read_file(&template, path, err))
        return NULL;
    struct buf text = {0};
    const char *rest = buf_str(&template);
    for (const char *start, *end; (start = strstr(rest, "\"${")) && (end = strstr(start, "}\""));) {
        cleanup_free char *key = mem_strndup(start + 3, (size_t)(end - start - 3));
        cleanup_free char *value =
            json_get(values, key) ? json_text(json_get(values, key)) : mem_strdup("\"\"");
        buf_add(&text, rest, (size_t)(start - rest));
        buf_adds(&text, value);
        rest = end + 2;
    }
    buf_adds(&text, rest);
    return buf_take(&text);
}

static bool apply_template(struct kube_client *client, const char *name, const cJSON *values,
                           struct error **err)
{
    cleanup_free char *text = fill_template(name, values, err);
    return text && manifests_apply_text(client, text, err);
}

bool kubeadm_apply_objects(const struct machine *machine, struct kube_client *client,
                           const cJSON *plan, struct error **err)
{
    cleanup_json cJSON *values = template_values(machine, plan);
    cleanup_free char *network = fill_template("default-cni.yaml", values, err);
    return network && file_write("/kind/manifests/default-cni.yaml", network, 0644, err) &&
           (!json_get(plan, "proxy") || apply_template(client, "kube-proxy.yaml", values, err)) &&
           apply_template(client, "kubeadm.yaml", values, err);
}

bool kubeadm_record_ignored(const struct machine *machine, struct kube_client *client,
                            const cJSON *messages, struct error **err)
{
    const cJSON *message;
    char now[TIME_TEXT_MAX];
    cJSON_ArrayForEach (message, messages) {
        cleanup_json cJSON *event = cJSON_CreateObject();
        json_set_str(event, "metadata.generateName", "ignored-setting-");
        json_set_str(event, "involvedObject.kind", "Node");
        json_set_str(event, "involvedObject.name", machine_name(machine));
        json_set_str(event, "involvedObject.uid", machine_name(machine));
        json_set_str(event, "source.component", "skiff");
        json_set_str(event, "type", "Warning");
        json_set_str(event, "reason", "IgnoredSetting");
        json_set_str(event, "message", message->valuestring);
        json_set_str(event, "firstTimestamp", time_format(time_now_seconds(), now));
        cleanup_json cJSON *created =
            kube_create(client, "/api/v1/namespaces/default/events", event, err);
        if (!created)
            return false;
    }
    return true;
}
