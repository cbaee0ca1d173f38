/* Every setting, with its type, its default and how it may change.
 * Names are those of kubeadm's InitConfiguration and ClusterConfiguration where these have one,
 * but without apiVersion and kind. `skiff settings`, docs/reference/settings.md, the check before a
 * change, the rollback and the random tests of changes all read this table. */
#include "tools/skiff/machine/settings_table.h"
#include "common/base/address.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "tools/skiff/base/lan.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/machine/paths.h"

#define KUBELET     "nodeRegistration.kubeletExtraArgs."
#define APISERVER   "apiServer.extraArgs."
#define CONTROLLERS "controllerManager.extraArgs."
#define PROXY       "proxy.extraArgs."
#define STORE       "etcd.local.extraArgs."

static const struct change_rule freely = {.kind = CHANGE_FREELY};
static const struct change_rule stops_pods = {.kind = CHANGE_WITH_PODS_STOPPED};
static const struct change_rule own_network = {.kind = CHANGE_WITH_PODS_STOPPED,
                                               .part = WHETHER_NONE,
                                               .note =
                                                   "only a change to or from none stops the pods"};
static const struct change_rule store_access = {
    .kind = CHANGE_ONE_WAY,
    .note = "the apiserver must still find and decrypt all of the cluster's objects"};
static const struct change_rule first_encryption = {
    .kind = CHANGE_NEVER,
    .exception = IF_KEY_FILE_AGREES,
    .note = "give the apiserver an encryption-provider-config of your own instead"};
static const struct change_rule node_name = {.kind = CHANGE_NEVER,
                                             .exception = IF_STATE_AGREES,
                                             .note =
                                                 "to rename a machine, reset it and join again"};
static const struct change_rule node_flag = {.kind = CHANGE_NEVER,
                                             .note = "it follows nodeRegistration.name"};
static const struct change_rule first_range = {
    .kind = CHANGE_NEVER,
    .part = FIRST_ITEM,
    .exception = IF_STATE_AGREES,
    .note = "only the range of a second IP family may change"};
static const struct change_rule range_flag = {
    .kind = CHANGE_NEVER, .part = FIRST_ITEM, .note = "it follows the ranges in networking"};
static const struct change_rule registration = {
    .kind = CHANGE_NEVER,
    .exception = IF_NODE_AGREES,
    .note = "the kubelet reads it only for a new Node, so change the Node with kubectl first"};
static const struct change_rule kubelet_files = {
    .kind = CHANGE_NEVER, .note = "to move the pods' files, mount a disk there"};
static const struct change_rule store_files = {
    .kind = CHANGE_NEVER,
    .exception = IF_DATA_IS_THERE,
    .note = "the store would not find its data, unless you have moved or converted it first"};
static const struct change_rule store_identity = {
    .kind = CHANGE_NEVER, .note = "the store would take its data for another cluster's"};
static const struct change_rule service_files = {
    .kind = CHANGE_NEVER,
    .exception = IF_NO_SERVICE_MOVES,
    .note = "the running services would stay; `skiff reset --keep-data` removes them first"};
static const struct change_rule api_port = {
    .kind = CHANGE_NEVER, .note = "the other components expect the API at this port"};

static const char *check_ranges_of_size(const char *text, int host_bits)
{
    cleanup_json cJSON *ranges = json_split_commas(text);
    const cJSON *range;
    unsigned families = 0;
    cJSON_ArrayForEach (range, ranges) {
        struct address start;
        uint8_t prefix;
        if (!address_parse_cidr(range->valuestring, &start, &prefix))
            return "must be a range such as 10.244.0.0/16";
        unsigned family = start.family == AF_INET ? 1 : 2;
        if (families & family)
            return "must have at most one range of each IP family";
        if (prefix > (start.family == AF_INET ? 32 : 128) - host_bits)
            return host_bits == 8 ? "must have room for at least 256 addresses"
                                  : "must have room for at least 16 addresses";
        families |= family;
    }
    return families ? NULL : "must be a range such as 10.244.0.0/16";
}

static const char *check_ranges(const char *text)
{
    return check_ranges_of_size(text, 8);
}

/* The DNS Service has the tenth address. */
static const char *check_service_ranges(const char *text)
{
    return check_ranges_of_size(text, 4);
}

static const char *check_pools(const char *text)
{
    return check_ranges_of_size(text, 0);
}

static const char *check_service_type(const char *text)
{
    return one_of(text, "LoadBalancer,NodePort") ? NULL : "must be LoadBalancer or NodePort";
}

const char *settings_check_endpoint(const char *text)
{
    int port = 0;
    cleanup_free char *host = network_split_port(text, &port);
    return host ? NULL : "must be a host name or an IP address, with an optional port";
}

static const char *check_floating_address(const char *text)
{
    if (is_ip(text, AF_INET6))
        return "must be an IPv4 address; IPv6 is not supported";
    return lan_number_of(text) ? NULL : "must be an IPv4 address without a prefix length";
}

static const char *check_certificate_name(const char *text)
{
    const char *domain = text_after(text, "*.");
    return is_ip(text, 0) || !name_caseless_dns_subdomain(domain ? domain : text)
               ? NULL
               : "must be a DNS name or an IP address";
}

const char *settings_check_url(const char *text)
{
    return (text_after(text, "http://") || text_after(text, "https://")) && !strpbrk(text, " \t\n")
               ? NULL
               : "must be a URL that begins with http:// or https://";
}

static const char *check_proxy_url(const char *text)
{
    bool is_socks = text_after(text, "socks5://") || text_after(text, "socks5h://");
    return (is_socks && !strpbrk(text, " \t\n")) || !settings_check_url(text)
               ? NULL
               : "must be a URL that begins with http://, https:// or socks5://";
}

static const char *check_directory(const char *text)
{
    const char *last = strrchr(text, '/');
    return *text == '/' && last > text && last[1] && !strstr(text, "//") &&
                   !name_path_without_backsteps(text) && !strstr(text, "/./") &&
                   strcmp(last, "/.") != 0 && !strpbrk(text, "\n\"\\")
               ? NULL
               : "must be an absolute path at least two levels deep, without a trailing slash";
}

static const char *check_backend(const char *text)
{
    return one_of(text, "auto,direct,vxlan,wireguard,none")
               ? NULL
               : "must be auto, direct, vxlan, wireguard or none";
}

static const char *check_failover(const char *text)
{
    return one_of(text, "fast,kubernetes") ? NULL : "must be fast or kubernetes";
}

static const char *check_manager(const char *text)
{
    return one_of(text, "systemd,runit") ? NULL : "must be systemd or runit";
}

static const char *check_store(const char *text)
{
    return one_of(text, "etcd-lite,etcd") ? NULL : "must be etcd-lite or etcd";
}

const struct setting settings_table[] = {
    {"clusterName", TEXT, CLUSTER, &freely, "skiff", name_dns_subdomain,
     "the name used in kubeconfigs"},
    {"kubernetesVersion", VERSION, CLUSTER, &freely, "", NULL,
     "such as 1.35; if empty, the newest, or on a worker the control planes'"},
    {"featureGates", GATES, CLUSTER, &freely, "{}", NULL,
     "for all components, for example {EnvFiles: false}; workers add theirs to the cluster's"},
    {"controlPlaneEndpoint", TEXT, CLUSTER, &freely, "", settings_check_endpoint,
     "a load balancer or DNS name in front of the API, if you have one"},
    {"floatingAddress", TEXT, CLUSTER, &freely, "", check_floating_address,
     "an unused IPv4 address in the control planes' network, for the API and the Ingress"},
    {"failover", TEXT, CLUSTER, &freely, "fast", check_failover,
     "or kubernetes, to react to a dead machine as late as Kubernetes does"},
    {"certificateValidityPeriod", DURATION, CLUSTER, &freely, "8760h", NULL,
     "certificates are renewed when a third of this is left, or a year if that is less"},
    {"encryptSecrets", BOOLEAN, CLUSTER, &first_encryption, "true", NULL,
     "whether `skiff init` creates a key for them"},
    {"timeout", DURATION, MACHINE, &freely, "4m", NULL, "how long a command waits for one step"},
    {"localAPIEndpoint.advertiseAddress", TEXT, MACHINE, &freely, "", name_ip,
     "the address at which other machines reach this one; detected and followed if empty"},
    {"localAPIEndpoint.publicAddress", TEXT, MACHINE, &freely, "", name_ip,
     "an address that a cloud or a router forwards to this machine"},
    {"nodeRegistration.name", TEXT, MACHINE, &node_name, "", name_caseless_dns_subdomain,
     "the host name if empty"},
    {"nodeRegistration.enabled", BOOLEAN, MACHINE, &stops_pods, "true", NULL,
     "false for a control plane that runs no pods and is not a Node"},
    {"nodeRegistration.behindNAT", BOOLEAN, MACHINE, &freely, "false", NULL,
     "true for a worker that accepts no connections; `skiff join` detects NAT if this is absent"},
    {"nodeRegistration.offlineRestart", BOOLEAN, MACHINE, &freely, "false", NULL,
     "start the last pods after a reboot without the API; keeps their Secrets on disk"},
    {"nodeRegistration.kubeletExtraArgs", ARGUMENTS, MACHINE, &freely, "{}", NULL,
     "flags without dashes, for example {max-pods: 200, node-labels: disk=ssd}"},
    {"nodeRegistration.ignorePreflightErrors", LIST, MACHINE, &freely, "[]", NULL,
     "names of checks that only warn, or all"},
    {"networking.podSubnet", TEXT, CLUSTER, &first_range, "10.244.0.0/16", check_ranges,
     "each node gets a /24; add an IPv6 range after a comma for dual stack"},
    {"networking.serviceSubnet", TEXT, CLUSTER, &first_range, "10.96.0.0/16", check_service_ranges,
     NULL},
    {"networking.dnsDomain", TEXT, CLUSTER, &stops_pods, "cluster.local", name_dns_subdomain, NULL},
    {"networking.backend", TEXT, CLUSTER, &own_network, "auto", check_backend,
     "auto, direct, vxlan or wireguard; none for a CNI of your own"},
    {"networking.loadBalancerSubnet", TEXT, CLUSTER, &freely, "", check_pools,
     "addresses for LoadBalancer Services; the nodes' own if empty"},
    {"addons.dns", BOOLEAN, CLUSTER, &freely, "true", NULL, NULL},
    {"addons.ingress", BOOLEAN, CLUSTER, &freely, "true", NULL,
     "the ingress controller on ports 80 and 443"},
    {"addons.storage", BOOLEAN, CLUSTER, &freely, "true", NULL,
     "the default StorageClass local-path"},
    {"addons.loadBalancer", BOOLEAN, CLUSTER, &freely, "true", NULL,
     "addresses for LoadBalancer Services"},
    {"addons.metrics", BOOLEAN, CLUSTER, &freely, "true", NULL,
     "the metrics API that `kubectl top` reads"},
    {"addons.flow", BOOLEAN, CLUSTER, &freely, "false", NULL,
     "record what each component does, for `kubectl flow`"},
    {"ingress.serviceType", TEXT, CLUSTER, &freely, "LoadBalancer", check_service_type,
     "of the ingress controller's Service; NodePort gives up ports 80 and 443"},
    {"tracing.endpoint", TEXT, CLUSTER, &freely, "", settings_check_url,
     "an OpenTelemetry collector for the components' steps, such as http://collector:4318"},
    {"apiServer.certSANs", LIST, CLUSTER, &freely, "[]", check_certificate_name,
     "more names and addresses for the API's certificate"},
    {"apiServer.extraArgs", ARGUMENTS, CLUSTER, &freely, "{}", NULL, NULL},
    {"controllerManager.extraArgs", ARGUMENTS, CLUSTER, &freely, "{}", NULL, NULL},
    {"scheduler.extraArgs", ARGUMENTS, CLUSTER, &freely, "{}", NULL, NULL},
    {"proxy.enabled", BOOLEAN, CLUSTER, &freely, "true", NULL,
     "false if your CNI replaces kube-proxy"},
    {"proxy.extraArgs", ARGUMENTS, CLUSTER, &freely, "{}", NULL, NULL},
    {"flow.extraArgs", ARGUMENTS, CLUSTER, &freely, "{}", NULL,
     "for example {history-size: 100Mi}"},
    {"etcd.local.program", TEXT, CLUSTER, &store_files, "etcd-lite", check_store,
     "or etcd, if it is installed"},
    {"etcd.local.extraArgs", ARGUMENTS, CLUSTER, &freely, "{}", NULL, NULL},
    {"etcd.external.endpoints", LIST, CLUSTER, &store_access, "[]", settings_check_url,
     "an etcd of your own in place of the local store"},
    {"etcd.external.caFile", TEXT, CLUSTER, &store_access, "", name_absolute_path, NULL},
    {"etcd.external.certFile", TEXT, CLUSTER, &store_access, "", name_absolute_path, NULL},
    {"etcd.external.keyFile", TEXT, CLUSTER, &store_access, "", name_absolute_path, NULL},
    {"backup.interval", DURATION, CLUSTER, &freely, "12h", NULL, "0 turns scheduled backups off"},
    {"backup.keep", NUMBER, CLUSTER, &freely, "6", NULL, "how many scheduled backups are kept"},
    {"backup.directory", TEXT, CLUSTER, &freely, "/var/lib/skiff/backups", check_directory, NULL},
    {"backup.command", TEXT, MACHINE, &freely, "", NULL,
     "a shell command that runs after each backup, whose path is $1"},
    {"backup.timeout", DURATION, MACHINE, &freely, "30m", NULL,
     "the limit for one backup, and for backup.command"},
    {"upgrade.rollback", BOOLEAN, MACHINE, &freely, "true", NULL,
     "false: services follow this file, and an upgrade has no backup or health check"},
    {"registries", REGISTRIES, MACHINE, &freely, "{}", NULL,
     "by host: {docker.io: {mirrors: [URL], username: U, password: P, caFile: F, insecure: false}}"},
    {"httpProxy.url", TEXT, MACHINE, &freely, "", check_proxy_url, "used to pull images"},
    {"httpProxy.noProxy", LIST, MACHINE, &freely, "[]", NULL, "hosts that are reached directly"},
    {"containerd.root", TEXT, MACHINE, &stops_pods, "/var/lib/skiff/containerd", check_directory,
     NULL},
    {"containerd.state", TEXT, MACHINE, &stops_pods, "/run/skiff/containerd", check_directory,
     "holds containerd.sock"},
    {"containerd.cniConfigDirectory", TEXT, MACHINE, &freely, "/etc/kubernetes/cni",
     check_directory, NULL},
    {"containerd.configFile", TEXT, MACHINE, &freely, "", name_absolute_path,
     "your own copy of /etc/kubernetes/containerd.toml, with the same root and state"},
    {"containerd.runtime", TEXT, MACHINE, &freely, "", NULL,
     "crun where it works, else runc, if empty"},
    {"containerd.shim", TEXT, MACHINE, &freely, "", NULL,
     "Skiff's own if empty, or io.containerd.runc.v2"},
    {"containerd.snapshotter", TEXT, MACHINE, &freely, "", NULL,
     "overlayfs where it works, else native, if empty"},
    {"services.manager", TEXT, MACHINE, &service_files, "systemd", check_manager, "or runit"},
    {"services.directory", TEXT, MACHINE, &service_files, "/etc/service", check_directory,
     "the directory that runit's runsvdir watches"},
    /* Flags that may not change as freely as the others of their extraArgs. */
    {KUBELET "root-dir", FLAG, MACHINE, &kubelet_files, KUBELET_DIR, NULL, NULL},
    {KUBELET "hostname-override", FLAG, MACHINE, &node_flag, "", NULL, NULL},
    {KUBELET "register-with-taints", FLAG, MACHINE, &registration, "", NULL, NULL},
    {KUBELET "provider-id", FLAG, MACHINE, &registration, "", NULL, NULL},
    {KUBELET "container-runtime-endpoint", FLAG, MACHINE, &stops_pods, "", NULL, NULL},
    {KUBELET "cgroup-driver", FLAG, MACHINE, &stops_pods, "", NULL, NULL},
    {KUBELET "cgroup-root", FLAG, MACHINE, &stops_pods, "/", NULL, NULL},
    {KUBELET "cpu-manager-policy", FLAG, MACHINE, &stops_pods, "none", NULL, NULL},
    {APISERVER "encryption-provider-config", FLAG, CLUSTER, &store_access, "", NULL, NULL},
    {APISERVER "etcd-servers", FLAG, CLUSTER, &store_access, "", NULL, NULL},
    {APISERVER "etcd-cafile", FLAG, CLUSTER, &store_access, "", NULL, NULL},
    {APISERVER "etcd-certfile", FLAG, CLUSTER, &store_access, "", NULL, NULL},
    {APISERVER "etcd-keyfile", FLAG, CLUSTER, &store_access, "", NULL, NULL},
    {APISERVER "secure-port", FLAG, CLUSTER, &api_port, "6443", NULL, NULL},
    {APISERVER "service-cluster-ip-range", FLAG, CLUSTER, &range_flag, "", NULL, NULL},
    {CONTROLLERS "service-cluster-ip-range", FLAG, CLUSTER, &range_flag, "", NULL, NULL},
    {CONTROLLERS "cluster-cidr", FLAG, CLUSTER, &range_flag, "", NULL, NULL},
    {PROXY "cluster-cidr", FLAG, CLUSTER, &range_flag, "", NULL, NULL},
    {PROXY "hostname-override", FLAG, CLUSTER, &node_flag, "", NULL, NULL},
    {STORE "data-dir", FLAG, CLUSTER, &store_files, STORE_DATA_DIR, NULL, NULL},
    {STORE "initial-cluster-token", FLAG, CLUSTER, &store_identity, "", NULL, NULL},
    {STORE "name", FLAG, CLUSTER, &node_flag, "", NULL, NULL},
    {0},
};

const struct setting *settings_find(const char *path)
{
    for (const struct setting *setting = settings_table; setting->path; setting++)
        if (same_text(setting->path, path))
            return setting;
    return NULL;
}
