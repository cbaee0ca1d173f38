/* Translates kubeadm's configuration. It does no I/O.
 * Each field that is translated, or that asks for what Skiff does anyway, is taken out of a copy of
 * the configuration. Whatever remains is reported, so that no setting is ignored silently. */
#include "tools/skiff/kubeadm/translate.h"
#include <fnmatch.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/yaml.h"
#include "common/program/features.h"
#include "tools/skiff/base/toml_tree.h"
#include "tools/skiff/machine/kind_node.h"
#include "tools/skiff/machine/settings.h"
#include "tools/skiff/node/flags.h"

#define CONTROL_PLANE_TAINT "node-role.kubernetes.io/control-plane:NoSchedule"
#define CONTROL_PLANE_LABEL "node.kubernetes.io/exclude-from-external-load-balancers="

static const struct {
    const char *section, *component;
} control_plane[] = {{"apiServer", "apiserver"},
                     {"controllerManager", "controller-manager"},
                     {"scheduler", "scheduler"},
                     {"etcd.local", "etcd-lite"}};

static cJSON *literal(const char *yaml)
{
    return yaml_to_json(yaml, strlen(yaml), NULL);
}

cJSON *kubeadm_node_settings(void)
{
    /* The pod network and kube-proxy are DaemonSets. */
    return literal(
        "containerd: {root: /var/lib/containerd, state: /run/containerd, runtime: crun,\n"
        "  cniConfigDirectory: /etc/cni/net.d, configFile: /etc/containerd/config.toml}\n"
        "networking: {backend: none}\nproxy: {enabled: false}\n"
        "nodeRegistration: {ignorePreflightErrors: [all],\n"
        "  kubeletExtraArgs: {config: " KIND_KUBELET_CONFIG "}}\n"
        "upgrade: {rollback: false}");
}

static void move(cJSON *from, const char *field, cJSON *to, const char *name)
{
    const cJSON *value = json_path(from, field);
    if (value && !cJSON_IsNull(value))
        json_set(to, name, json_dup(value));
    json_remove(from, field);
}

static void drop_if(cJSON *object, const char *field, const char *values)
{
    const cJSON *value = json_path(object, field);
    cleanup_free char *text = value ? json_text(value) : NULL;
    if (text && one_of(cJSON_IsString(value) ? value->valuestring : text, values))
        json_remove(object, field);
}

/* Ignoring the fields that match this pattern leaves nothing less protected. Any other field that
 * is not translated counts as protective. */
static const char harmless[] =
    "@(KubeProxyConfiguration.mode|*.kubernetesVersion|*.imageRepository|*.imageTag|*.dryRun|"
    "*.timeouts.*|*.timeout|*.timeoutForControlPlane|*.localAPIEndpoint.bindPort|*.certificateKey|"
    "*.certificatesDir|*.caCertPath|*.tlsBootstrapToken|*.etcd.local.@(server|peer)CertSANs|"
    "*.nodeRegistration.imagePull@(Policy|Serial))";

static void report(cJSON *plan, const char *path, const cJSON *value)
{
    const cJSON *member;
    if (cJSON_IsObject(value)) {
        cJSON_ArrayForEach (member, value) {
            cleanup_free char *longer =
                mem_printf("%s%s%s", path, *path ? "." : "", member->string);
            report(plan, longer, member);
        }
    } else if (value && !cJSON_IsNull(value) && (!cJSON_IsArray(value) || value->child)) {
        cleanup_free char *text = json_text(value);
        cleanup_free char *message = mem_printf(
            "%s: %.200s has no effect in Skiff%s", path, text,
            fnmatch(harmless, path, FNM_EXTMATCH) ? "; what it may protect is not protected" : "");
        json_append_str(json_ensure_array(plan, "ignored"), message);
    }
}

static void add_argument(cJSON *arguments, const char *name, const char *value)
{
    cJSON *argument = cJSON_CreateObject();
    json_set_str(argument, "name", name);
    json_set_str(argument, "value", value);
    cJSON_AddItemToArray(arguments, argument);
}

/* Extra arguments are a map in v1beta3 and a list in v1beta4. `arguments` is such a list. */
static void take_arguments(cJSON *from, const char *field, cJSON *arguments)
{
    const cJSON *item, *given = json_path(from, field);
    cJSON_ArrayForEach (item, given) {
        const char *name = item->string ? item->string : json_str_or(item, "name", "");
        const cJSON *value = item->string ? item : json_get(item, "value");
        cleanup_free char *printed = value ? json_text(value) : mem_strdup("");
        const char *text = cJSON_IsString(value) ? value->valuestring : printed;
        if (same_text(name, "enable-hostpath-provisioner") ||
            (!*text && one_of(name, "runtime-config,node-labels")))
            continue;
        cleanup_free char *completed =
            same_text(name, "controllers") ? mem_printf("%s," WORKER_CONTROLLERS, text) : NULL;
        add_argument(arguments, name, completed ? completed : text);
    }
    if (cJSON_IsObject(given) || cJSON_IsArray(given))
        json_remove(from, field);
}

static void take_pod_additions(cJSON *cluster, cJSON *plan)
{
    const char *const lists[] = {"extraVolumes", "extraEnvs"};
    for (size_t i = 0; i < ARRAY_LEN(control_plane); i++)
        for (size_t j = 0; j < ARRAY_LEN(lists); j++) {
            cleanup_free char *field = mem_printf("%s.%s", control_plane[i].section, lists[j]);
            cleanup_free char *name =
                mem_printf("pods.components.%s.%s", control_plane[i].component, lists[j]);
            if (!cJSON_IsArray(json_path(cluster, field)))
                continue;
            json_set(json_ensure_object(plan, "cluster"), field,
                     json_dup(json_path(cluster, field)));
            move(cluster, field, plan, name);
        }
}

/* The probes of the store's pod need the metrics listener. */
static void take_store(cJSON *cluster, cJSON *plan)
{
    const char *field = "etcd.local.extraArgs";
    cJSON *settings = json_get(plan, "settings");
    const char *directory = json_str_or(cluster, "etcd.local.dataDir", "/var/lib/etcd");
    if (json_path(settings, "etcd.external"))
        return;
    json_set_str(plan, "cluster.etcd.local.dataDir", directory);
    if (!settings_find_arg(settings, field, "data-dir"))
        add_argument(json_ensure_array(settings, field), "data-dir", directory);
    if (!settings_find_arg(settings, field, "listen-metrics-urls"))
        add_argument(json_ensure_array(settings, field), "listen-metrics-urls",
                     "http://127.0.0.1:2381");
    json_remove(cluster, "etcd.local.dataDir");
}

static void describe_setting(cJSON *plan, const char *field)
{
    const cJSON *value = json_path(json_get(plan, "settings"), field);
    if (value && (!cJSON_IsArray(value) || value->child))
        json_set(json_ensure_object(plan, "cluster"), field, json_dup(value));
}

static void take_cluster(cJSON *cluster, cJSON *plan)
{
    static const char *const same[] = {
        "clusterName",          "controlPlaneEndpoint", "certificateValidityPeriod",
        "apiServer.certSANs",   "networking.podSubnet", "networking.serviceSubnet",
        "networking.dnsDomain", "etcd.external",        "failover"};
    cJSON *settings = json_get(plan, "settings");
    cleanup_json cJSON *defaults =
        literal("addons: {ingress: false, storage: false, loadBalancer: false, flow: true}\n"
                "encryptSecrets: false\nbackup: {interval: 0s}");
    settings_overlay(settings, defaults);
    for (size_t i = 0; i < ARRAY_LEN(same); i++) {
        move(cluster, same[i], settings, same[i]);
        describe_setting(plan, same[i]);
    }
    for (size_t i = 0; i < ARRAY_LEN(control_plane); i++) {
        cleanup_free char *field = mem_printf("%s.extraArgs", control_plane[i].section);
        take_arguments(cluster, field, json_ensure_array(settings, field));
        describe_setting(plan, field);
    }
    /* People test under kind what will run on Kubernetes. Nodes that join copy the setting. */
    if (!json_get(settings, "failover"))
        json_set_str(settings, "failover", "kubernetes");
    take_store(cluster, plan);
    drop_if(cluster, "certificatesDir", PKI_DIR);
    if (json_bool(cluster, "proxy.disabled", false))
        json_remove(plan, "proxy");
    json_remove(cluster, "proxy.disabled");
    if (json_bool(cluster, "dns.disabled", false))
        json_set_bool(settings, "addons.dns", false);
    json_remove(cluster, "dns.disabled");
}

static void take_phases(cJSON *node, cJSON *plan)
{
    const cJSON *phase;
    cJSON_ArrayForEach (phase, json_get(node, "skipPhases")) {
        const char *name = cJSON_IsString(phase) ? phase->valuestring : "";
        if (same_text(name, "addon/coredns"))
            json_set_bool(plan, "settings.addons.dns", false);
        else if (same_text(name, "addon/kube-proxy"))
            json_remove(plan, "proxy");
        else if (!same_text(name, "preflight"))
            report(plan, "skipPhases", phase);
    }
    json_remove(node, "skipPhases");
}

static void take_taints(cJSON *node, bool is_control_plane, cJSON *arguments)
{
    const cJSON *taint, *taints = json_path(node, "nodeRegistration.taints");
    if (is_control_plane && !cJSON_IsArray(taints))
        add_argument(arguments, "register-with-taints", CONTROL_PLANE_TAINT);
    cJSON_ArrayForEach (taint, taints) {
        const char *value = json_str_or(taint, "value", "");
        cleanup_free char *text =
            mem_printf("%s%s%s:%s", json_str_or(taint, "key", ""), *value ? "=" : "", value,
                       json_str_or(taint, "effect", ""));
        add_argument(arguments, "register-with-taints", text);
    }
    json_remove(node, "nodeRegistration.taints");
}

/* An IPv4 address is found and followed, but only a setting makes IPv6 the node's first family. */
static void take_address(cJSON *config, cJSON *node, cJSON *plan)
{
    const char *address =
        json_str_or(config, "InitConfiguration.localAPIEndpoint.advertiseAddress", "");
    if (strchr(address, ':'))
        json_set_str(plan, "settings.localAPIEndpoint.advertiseAddress", address);
    cJSON *owner =
        cJSON_IsObject(json_get(node, "controlPlane")) ? json_get(node, "controlPlane") : node;
    json_remove(owner, "localAPIEndpoint.advertiseAddress");
    drop_if(owner, "localAPIEndpoint.bindPort", "6443");
}

static void take_registration(cJSON *config, cJSON *node, cJSON *plan)
{
    cJSON *arguments = json_ensure_array(plan, "kubeletFlags");
    take_arguments(node, "nodeRegistration.kubeletExtraArgs", arguments);
    bool is_control_plane = json_bool(plan, "controlPlane", false);
    take_taints(node, is_control_plane, arguments);
    if (is_control_plane)
        add_argument(arguments, "node-labels", CONTROL_PLANE_LABEL);
    move(node, "nodeRegistration.name", plan, "settings.nodeRegistration.name");
    drop_if(node, "nodeRegistration.criSocket", "unix:///run/containerd/containerd.sock");
    json_remove(node, "nodeRegistration.ignorePreflightErrors");
    move(config, "KubeletConfiguration", plan, "kubelet");
    cJSON *kubelet = json_ensure_object(plan, "kubelet");
    json_set_str(kubelet, "apiVersion", "kubelet.config.k8s.io/v1beta1");
    json_set_str(kubelet, "kind", "KubeletConfiguration");
    drop_if(kubelet, "cgroupRoot", "/kubelet");
}

/* The defaults include the fields that scripts change with sed. */
static void take_proxy(cJSON *config, cJSON *plan)
{
    cJSON *proxy = literal(
        "apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n"
        "clientConnection: {kubeconfig: /var/lib/kube-proxy/kubeconfig.conf}\n"
        "bindAddress: 0.0.0.0\nhealthzBindAddress: ''\nmetricsBindAddress: ''\nmode: iptables\n"
        "iptables: {masqueradeAll: false}\nipvs: {strictARP: false}\n");
    json_set(plan, "proxy", proxy);
    json_set_str(proxy, "clusterCIDR",
                 json_str(config, "ClusterConfiguration.networking.podSubnet"));
    cJSON *given = json_get(config, "KubeProxyConfiguration");
    if (given) {
        /* kind sets these, for reasons that do not apply to Skiff's kube-proxy. */
        drop_if(given, "iptables.minSyncPeriod", "1s");
        drop_if(given, "conntrack.tcpBeLiberal", "true");
        drop_if(given, "mode", "iptables,");
        toml_tree_merge(proxy, given);
    }
    if (!one_of(json_str_or(proxy, "mode", ""), "iptables,nftables")) {
        report(plan, "KubeProxyConfiguration.mode", json_get(proxy, "mode"));
        json_set_str(proxy, "mode", "nftables");
        /* Only nftables mode restricts node ports by default. */
        static const char *const all[] = {"0.0.0.0/0", "::/0"};
        if (cJSON_GetArraySize(json_get(proxy, "nodePortAddresses")) == 0)
            json_set(proxy, "nodePortAddresses", cJSON_CreateStringArray(all, ARRAY_LEN(all)));
    }
}

static cJSON *index_by_kind(const cJSON *documents, struct error **err)
{
    cleanup_json cJSON *config = cJSON_CreateObject();
    const cJSON *document;
    cJSON_ArrayForEach (document, documents) {
        const char *kind = json_str_or(document, "kind", "");
        const char *version =
            text_after(json_str_or(document, "apiVersion", ""), "kubeadm.k8s.io/");
        if (!*kind || json_get(config, kind) || (version && !one_of(version, "v1beta3,v1beta4"))) {
            error_setf(
                err,
                "each document needs a kind of its own, and kubeadm's must be of v1beta3 or v1beta4");
            return NULL;
        }
        cJSON *copy = json_dup(document);
        json_remove(copy, "metadata");
        if (version) {
            json_remove(copy, "apiVersion");
            json_remove(copy, "kind");
        }
        json_map_set(config, kind, copy);
    }
    return json_dup(config);
}

cJSON *kubeadm_translate(const cJSON *documents, enum kubeadm_purpose purpose, struct error **err)
{
    bool joins = purpose == KUBEADM_JOIN;
    cleanup_json cJSON *config = index_by_kind(documents, err);
    if (!config)
        return NULL;
    cJSON *cluster = json_ensure_object(config, "ClusterConfiguration");
    cJSON *node = json_ensure_object(config, joins ? "JoinConfiguration" : "InitConfiguration");
    cleanup_json cJSON *plan = cJSON_CreateObject();
    json_set(plan, "settings", kubeadm_node_settings());
    json_set_bool(plan, "controlPlane", !joins || json_get(node, "controlPlane"));
    /* kind reads it from each node's image, so it also counts for a node that joins. */
    if (emulated_version_parse(json_str_or(cluster, "kubernetesVersion", ""), NULL))
        move(cluster, "kubernetesVersion", plan, "settings.kubernetesVersion");
    take_address(config, node, plan);
    take_registration(config, node, plan);
    move(node, "patches.directory", json_ensure_object(plan, "pods"), "patches");
    if (json_bool(plan, "controlPlane", false))
        take_pod_additions(cluster, plan);
    if (joins) { /* as with kubeadm, the first control plane decides the cluster's settings */
        move(node, "discovery.bootstrapToken", plan, "discovery");
        json_remove(config, "ClusterConfiguration");
    } else {
        take_proxy(config, plan);
        take_cluster(cluster, plan);
        move(node, "bootstrapTokens", plan, "tokens");
    }
    take_phases(node, plan);
    json_remove(config, "KubeProxyConfiguration");
    json_remove(config, joins ? "InitConfiguration" : "JoinConfiguration");
    report(plan, "", config);
    return settings_validate(json_get(plan, "settings"), err) ? json_dup(plan) : NULL;
}
