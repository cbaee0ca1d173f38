/* The flags that skiff gives each component.
 * A flag of the same name in the component's extraArgs replaces the one that is set here, except
 * that feature gates add up. `skiff init --dry-run` prints the result. */
#include "tools/skiff/node/flags.h"
#include <string.h>
#include "common/base/address.h"
#include "common/base/mem.h"
#include "common/network/node_resolver.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/machine/address.h"
#include "tools/skiff/machine/emulation.h"
#include "tools/skiff/machine/floating_address.h"
#include "tools/skiff/node/containerd.h"
#include "tools/skiff/node/disk_space.h"
#include "tools/skiff/node/images.h"

/* For the apiserver on the same machine, which needs neither TLS nor the network. */
#define STORE_SOCKET_URL "unix://" STORE_DIR "/client.sock"
#define ISSUER_PREFIX    "https://kubernetes.default.svc."

/* A flag without a value is left out. */
static void set(cJSON *flags, const char *name, const char *value)
{
    if (value && *value)
        json_map_set_str(flags, name, value);
}

static void set_and_free(cJSON *flags, const char *name, char *value)
{
    set(flags, name, value);
    free(value);
}

static void set_from(cJSON *flags, const char *name, const struct machine *machine,
                     const char *setting)
{
    set(flags, name, settings_text(machine->settings, setting));
}

static void set_if_enabled(cJSON *flags, const char *name, const char *value,
                           const struct machine *machine, const char *setting)
{
    if (settings_bool(machine->settings, setting))
        set(flags, name, value);
}

static void set_emulation(const struct machine *machine, cJSON *flags)
{
    set_and_free(flags, "emulated-version", emulation_version(machine));
    set_and_free(flags, "feature-gates", emulation_gates(machine));
}

static bool has_ipv6_address(const struct machine *machine)
{
    return strchr(machine_address(machine), ':') != NULL;
}

static bool runs_etcd_lite(const struct machine *machine)
{
    return strcmp(settings_text(machine->settings, "etcd.local.program"), "etcd-lite") == 0;
}

/* An address that is not fixed may be missing when the store starts. */
static void set_store_listeners(const struct machine *machine, cJSON *flags)
{
    bool fixed = address_is_fixed(machine);
    const char *host = fixed                       ? machine_address(machine)
                       : has_ipv6_address(machine) ? "::"
                                                   : "0.0.0.0";
    cleanup_free char *client = address_join(host, STORE_CLIENT_PORT);
    cleanup_free char *peer = address_join(host, STORE_PEER_PORT);
    set_and_free(flags, "listen-client-urls",
                 mem_printf("%shttps://%s%s", fixed ? "https://127.0.0.1:2379," : "", client,
                            runs_etcd_lite(machine) ? "," STORE_SOCKET_URL : ""));
    set_and_free(flags, "listen-peer-urls", mem_printf("https://%s", peer));
    if (runs_etcd_lite(machine)) {
        set(flags, "peer-discovery-file", DISCOVERED_FILE);
        set(flags, "listen-metrics-urls", STORE_METRICS_URL);
    }
}

void flags_of_store(const struct machine *machine, cJSON *flags)
{
    cleanup_free char *client = address_join(machine_address(machine), STORE_CLIENT_PORT);
    cleanup_free char *peer = address_join(machine_address(machine), STORE_PEER_PORT);
    set(flags, "name", machine_name(machine));
    set(flags, "data-dir", STORE_DATA_DIR);
    set_store_listeners(machine, flags);
    set_and_free(flags, "advertise-client-urls", mem_printf("https://%s", client));
    set_and_free(flags, "initial-advertise-peer-urls", mem_printf("https://%s", peer));
    set(flags, "initial-cluster", json_str(machine->state, "store.initialCluster"));
    set(flags, "initial-cluster-state", json_str(machine->state, "store.initialClusterState"));
    set(flags, "initial-cluster-token", json_str(machine->state, "store.initialClusterToken"));
    set(flags, "experimental-initial-corrupt-check", "true");
    set(flags, "cert-file", PKI_DIR "/etcd.crt");
    set(flags, "key-file", PKI_DIR "/etcd.key");
    set(flags, "trusted-ca-file", PKI_DIR "/etcd-ca.crt");
    set(flags, "client-cert-auth", "true");
    set(flags, "peer-cert-file", PKI_DIR "/etcd.crt");
    set(flags, "peer-key-file", PKI_DIR "/etcd.key");
    set(flags, "peer-trusted-ca-file", PKI_DIR "/etcd-ca.crt");
    set(flags, "peer-client-cert-auth", "true");
    if (!runs_etcd_lite(machine)) {
        set(flags, "logger", "zap");
        set(flags, "log-level", "warn");
    }
}

static void set_store_client(const struct machine *machine, cJSON *flags)
{
    if (machine_runs_store(machine)) {
        set(flags, "etcd-servers",
            runs_etcd_lite(machine) ? STORE_SOCKET_URL : "https://127.0.0.1:2379");
        set(flags, "etcd-cafile", PKI_DIR "/etcd-ca.crt");
        set(flags, "etcd-certfile", PKI_DIR "/apiserver-etcd-client.crt");
        set(flags, "etcd-keyfile", PKI_DIR "/apiserver-etcd-client.key");
        return;
    }
    struct buf servers = {0};
    const cJSON *endpoint;
    cJSON_ArrayForEach (endpoint, json_path(machine->settings, "etcd.external.endpoints"))
        buf_printf(&servers, "%s%s", servers.len ? "," : "", endpoint->valuestring);
    set_and_free(flags, "etcd-servers", buf_take(&servers));
    set_from(flags, "etcd-cafile", machine, "etcd.external.caFile");
    set_from(flags, "etcd-certfile", machine, "etcd.external.certFile");
    set_from(flags, "etcd-keyfile", machine, "etcd.external.keyFile");
}

/* The first one issues tokens. Those of the cluster's other domains stay valid until they expire.
 */
static char *token_issuers(const struct machine *machine)
{
    const char *current = settings_text(machine->settings, "networking.dnsDomain");
    struct buf issuers = {0};
    buf_printf(&issuers, ISSUER_PREFIX "%s", current);
    const cJSON *domain;
    cJSON_ArrayForEach (domain, json_get(machine->state, "domains"))
        if (strcmp(domain->valuestring, current) != 0)
            buf_printf(&issuers, "," ISSUER_PREFIX "%s", domain->valuestring);
    return buf_take(&issuers);
}

void flags_of_apiserver(const struct machine *machine, cJSON *flags)
{
    set_emulation(machine, flags);
    set_store_client(machine, flags);
    set(flags, "bind-address", has_ipv6_address(machine) ? "::" : "0.0.0.0");
    set(flags, "advertise-address", machine_address(machine));
    set(flags, "tls-cert-file", PKI_DIR "/apiserver.crt");
    set(flags, "tls-private-key-file", PKI_DIR "/apiserver.key");
    set(flags, "client-ca-file", CA_FILE);
    set(flags, "enable-bootstrap-token-auth", "true");
    set_from(flags, "service-cluster-ip-range", machine, "networking.serviceSubnet");
    set(flags, "service-account-key-file", PKI_DIR "/sa.pub");
    set(flags, "service-account-signing-key-file", PKI_DIR "/sa.key");
    set_and_free(flags, "service-account-issuer", token_issuers(machine));
    set(flags, "proxy-client-cert-file", PKI_DIR "/front-proxy-client.crt");
    set(flags, "proxy-client-key-file", PKI_DIR "/front-proxy-client.key");
    set(flags, "requestheader-client-ca-file", PKI_DIR "/front-proxy-ca.crt");
    set(flags, "requestheader-allowed-names", "front-proxy-client");
    set(flags, "kubelet-client-certificate", PKI_DIR "/apiserver-kubelet-client.crt");
    set(flags, "kubelet-client-key", PKI_DIR "/apiserver-kubelet-client.key");
    set(flags, "kubelet-certificate-authority", CA_FILE);
    if (file_exists(ENCRYPTION_FILE)) {
        set(flags, "encryption-provider-config", ENCRYPTION_FILE);
        set(flags, "encryption-provider-config-automatic-reload", "true");
    }
    if (!settings_bool(machine->settings, "addons.metrics"))
        set(flags, "enable-metrics-api", "false");
    if (machine_runs_flow(machine))
        set(flags, "flow-socket", FLOW_SOCKET);
}

static void set_health_server(cJSON *flags)
{
    set(flags, "bind-address", "127.0.0.1");
    set(flags, "tls-cert-file", PKI_DIR "/health.crt");
    set(flags, "tls-private-key-file", PKI_DIR "/health.key");
    set(flags, "client-ca-file", CA_FILE);
}

/* With Kubernetes' 15 and 10 seconds, a leader exits when the store's disks stall for 10. */
static void set_leader_election(cJSON *flags, const struct machine *machine, const char *extra_args)
{
    /* The two must fit together, so a user who sets one gets Kubernetes' default for the other. */
    if (!machine_fails_over_fast(machine) ||
        settings_find_arg(machine->settings, extra_args,
                          "leader-elect-lease-duration,leader-elect-renew-deadline,config"))
        return;
    set(flags, "leader-elect-lease-duration", "25s");
    set(flags, "leader-elect-renew-deadline", "20s");
    if (!settings_find_arg(machine->settings, extra_args, "leader-elect-retry-period"))
        set(flags, "leader-elect-min-lease-duration", "3s");
}

void flags_of_controller_manager(const struct machine *machine, cJSON *flags)
{
    set_emulation(machine, flags);
    set(flags, "kubeconfig", CONFIG_DIR "/controller-manager.conf");
    set_health_server(flags);
    set_leader_election(flags, machine, "controllerManager.extraArgs");
    set(flags, "controllers",
        "*,bootstrap-signer-controller,token-cleaner-controller," WORKER_CONTROLLERS);
    set(flags, "use-service-account-credentials", "true");
    set(flags, "root-ca-file", CA_FILE);
    set(flags, "cluster-signing-cert-file", CA_FILE);
    set(flags, "cluster-signing-key-file", PKI_DIR "/ca.key");
    set_from(flags, "cluster-signing-duration", machine, "certificateValidityPeriod");
    set_from(flags, "cluster-cidr", machine, "networking.podSubnet");
    set_from(flags, "service-cluster-ip-range", machine, "networking.serviceSubnet");
    if (machine_balances_on_nodes(machine))
        set(flags, "load-balancer-node-addresses", "true");
    else if (settings_bool(machine->settings, "addons.loadBalancer"))
        set_from(flags, "load-balancer-ip-range", machine, "networking.loadBalancerSubnet");
}

void flags_of_scheduler(const struct machine *machine, cJSON *flags)
{
    set_emulation(machine, flags);
    set(flags, "kubeconfig", CONFIG_DIR "/scheduler.conf");
    set_health_server(flags);
    set_leader_election(flags, machine, "scheduler.extraArgs");
}

void flags_of_flow(const struct machine *machine, cJSON *flags)
{
    set(flags, "kubeconfig", FLOW_KUBECONFIG);
    set(flags, "socket", FLOW_SOCKET);
    set(flags, "hostname-override", machine_name(machine));
    if (!machine_runs_store(machine))
        return;
    if (runs_etcd_lite(machine)) {
        set(flags, "etcd-server", STORE_METRICS_URL);
        return;
    }
    set_and_free(flags, "etcd-server", mem_printf("https://127.0.0.1:%d", STORE_CLIENT_PORT));
    set(flags, "etcd-cafile", PKI_DIR "/etcd-ca.crt");
    set(flags, "etcd-certfile", PKI_DIR "/apiserver-etcd-client.crt");
    set(flags, "etcd-keyfile", PKI_DIR "/apiserver-etcd-client.key");
}

void flags_of_floating_address(const struct machine *machine, cJSON *flags)
{
    set(flags, "address", floating_address(machine));
    set_and_free(flags, "pool", floating_address_pool(machine));
}

void flags_of_containerd(const struct machine *machine, cJSON *flags)
{
    set(flags, "config", CONTAINERD_CONFIG);
    set_from(flags, "config", machine, "containerd.configFile");
}

/* Flags would override a KubeletConfiguration of the user's. */
static void set_resource_protection(const struct machine *machine, cJSON *flags)
{
    if (settings_find_arg(machine->settings, "nodeRegistration.kubeletExtraArgs", "config"))
        return;
    set_and_free(flags, "eviction-hard", disk_space_eviction_flag(machine));
    if (!machine_uses_systemd(machine))
        return;
    long long reserved = json_int(machine->state, "reservedMemoryMi", 0);
    if (reserved)
        set_and_free(flags, "kube-reserved", mem_printf("memory=%lldMi", reserved));
    set(flags, "eviction-pressure-transition-period", "30s");
}

/* An empty one keeps the kubelet and kube-proxy away from the configuration of another CNI. */
static void set_cni_directory(const struct machine *machine, cJSON *flags)
{
    const char *directory = settings_text(machine->settings, "containerd.cniConfigDirectory");
    json_map_set_str(flags, "cni-conf-dir", machine_has_pod_network(machine) ? directory : "");
}

void flags_of_kubelet(const struct machine *machine, cJSON *flags)
{
    set_emulation(machine, flags);
    cleanup_free char *socket = containerd_socket(machine);
    set(flags, "kubeconfig", KUBELET_KUBECONFIG);
    set(flags, "api-servers-file", API_SERVERS_FILE);
    set(flags, "hostname-override", machine_name(machine));
    set_and_free(flags, "node-ip", machine_node_addresses(machine));
    set_from(flags, "public-address", machine, "localAPIEndpoint.publicAddress");
    set_if_enabled(flags, "behind-nat", "true", machine, "nodeRegistration.behindNAT");
    if (has_ipv6_address(machine))
        set(flags, "address", "::");
    set_and_free(flags, "container-runtime-endpoint", mem_printf("unix://%s", socket));
    set(flags, "client-ca-file", CA_FILE);
    if (machine_is_worker(machine)) {
        set(flags, "bootstrap-kubeconfig", BOOTSTRAP_KUBECONFIG);
        set(flags, "cert-dir", KUBELET_PKI_DIR);
        set(flags, "rotate-certificates", "true");
        set(flags, "rotate-server-certificates", "true");
    } else {
        /* Signed here, they can be renewed even after they have expired. */
        set(flags, "tls-cert-file", PKI_DIR "/kubelet.crt");
        set(flags, "tls-private-key-file", PKI_DIR "/kubelet.key");
    }
    set(flags, "cgroup-driver", machine_uses_systemd(machine) ? "systemd" : "cgroupfs");
    set(flags, "pod-infra-container-image", PAUSE_IMAGE);
    set(flags, "pinned-images", images_bundled_names());
    set(flags, "bundled-images", images_bundled_names());
    if (machine_uses_systemd(machine)) {
        set(flags, "keep-imported-images", "true");
        set(flags, "shutdown-keep-pods", "true");
    }
    set_resource_protection(machine, flags);
    set_and_free(flags, "cluster-dns", machine_service_address(machine, DNS_SERVICE_OFFSET));
    if (settings_bool(machine->settings, "addons.dns"))
        set(flags, "resolver-dir", NODE_RESOLVER_DIR);
    set_from(flags, "cluster-domain", machine, "networking.dnsDomain");
    set_cni_directory(machine, flags);
    set(flags, "cni-bin-dir", CNI_PLUGINS_DIR);
    set_if_enabled(flags, "offline-restart", "true", machine, "nodeRegistration.offlineRestart");
    set(flags, "pod-manifest-path", STATIC_PODS_DIR);
}

void flags_of_proxy(const struct machine *machine, cJSON *flags)
{
    set_emulation(machine, flags);
    set(flags, "kubeconfig", PROXY_KUBECONFIG);
    set(flags, "floating-address", floating_address(machine));
    set_if_enabled(flags, "offline-dir", PROXY_OFFLINE_DIR, machine,
                   "nodeRegistration.offlineRestart");
    set_if_enabled(flags, "behind-nat", "true", machine, "nodeRegistration.behindNAT");
    set(flags, "api-servers-file", API_SERVERS_FILE);
    set(flags, "hostname-override", machine_name(machine));
    if (machine_fails_over_fast(machine)) {
        set(flags, "avoid-silent-nodes", "true");
        set(flags, "avoided-nodes-file", RUN_DIR "/kube-proxy/avoided-nodes.json");
    }
    set_from(flags, "cluster-cidr", machine, "networking.podSubnet");
    set_from(flags, "service-cluster-ip-range", machine, "networking.serviceSubnet");
    if (machine_has_pod_network(machine)) {
        set_from(flags, "pod-network-backend", machine, "networking.backend");
    } else {
        set(flags, "configure-routes", "false");
        set(flags, "network-policy", "false");
    }
    set_cni_directory(machine, flags);
}
