/* kube-proxy: Services on one node, by nftables; also the routes to other nodes' pods, and
 * NetworkPolicies. Here are the flags and the start; the sync loop stands in proxy.c. Flags of
 * Kubernetes' kube-proxy that mean nothing here (IPVS, conntrack) are accepted and ignored. */
#include <ctype.h>
#include <string.h>
#include <unistd.h>
#include "common/component/component_main.h"
#include "common/component/component_server.h"
#include "common/program/component.h"
#include "common/client/kube_client.h"
#include "common/base/address.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/service_notify.h"
#include "common/network/local_pods.h"
#include "common/program/features.h"
#include "common/program/validate_only.h"
#include "common/program/zpages.h"
#include "common/trace/span_export.h"
#include "kube-proxy/api_servers.h"
#include "kube-proxy/cleanup.h"
#include "kube-proxy/config.h"
#include "kube-proxy/config_watch.h"
#include "kube-proxy/kernel/kernel_support.h"
#include "kube-proxy/services/localhost_routing.h"
#include "kube-proxy/network_agent.h"
#include "kube-proxy/peers/avoidance.h"
#include "kube-proxy/proxy.h"
#include "kube-proxy/report.h"

static char *kubeconfig, *node_name, *healthz_address, *metrics_address, *api_servers_file;
static char *cluster_cidr, *service_cidr, *detect_local_mode, *bridge_interface, *interface_prefix,
    *node_port_addresses, *bind_address;
static char *backend, *cni_conf_dir, *config_file, *offline_dir, *only, *mode, *avoided_nodes_file;
static char *floating_address;
static int argument_count;
static char **arguments;
static bool cleanup, init_only, behind_nat, avoid_silent_nodes;
static int64_t min_sync_ms = 10, sync_ms = 30000, masquerade_bit = 14;
static bool network_policy = true, configure_routes = true, masquerade_all, localhost_node_ports = true;

static const struct flag flags[] = {
    {"api-servers-file", FLAG_STRING, &api_servers_file,
     "File with the URLs of all API servers, one per line, to fail over to; kube-proxy keeps it "
     "up to date"},
    {"avoid-silent-nodes", FLAG_BOOL, &avoid_silent_nodes,
     "Probe the other nodes, and keep Services' traffic away from those that stop answering"},
    {"avoided-nodes-file", FLAG_STRING, &avoided_nodes_file,
     "File in which to remember the avoided nodes across a restart"},
    {"behind-nat", FLAG_BOOL, &behind_nat, "Reach the API servers at the public addresses of their Nodes"},
    {"config", FLAG_STRING, &config_file,
     "KubeProxyConfiguration file; flags take precedence. With it, --configure-routes and "
     "--network-policy default to false, since such a cluster has a network plugin"},
    {"floating-address", FLAG_STRING, &floating_address,
     "An address that moves between the control planes; Services cannot take the cluster's ports there"},
    {"kubeconfig", FLAG_STRING, &kubeconfig, "Kubeconfig file for connecting to the API server"},
    {"offline-dir", FLAG_STRING, &offline_dir,
     "Directory in which to save API objects, for use while the API is unreachable; needs a kubelet with --offline-restart"},
    {"hostname-override", FLAG_STRING, &node_name,
     "Name of this node, if it differs from the host name"},
    {"bind-address", FLAG_STRING, &bind_address,
     "Primary IP address of this node (default: the one in its Node object)"},
    {"cluster-cidr", FLAG_STRING, &cluster_cidr,
     "CIDR of the cluster's pods, or one for each IP family. With "
     "--detect-local-mode=ClusterCIDR, Service traffic from other addresses is masqueraded"},
    {"service-cluster-ip-range", FLAG_STRING, &service_cidr,
     "CIDR of the cluster's Services, or one for each IP family, in addition to the "
     "ServiceCIDRs. Packets to unused addresses in it are dropped"},
    {"detect-local-mode", FLAG_STRING, &detect_local_mode,
     "How to recognize traffic from pods: ClusterCIDR (the default), NodeCIDR, BridgeInterface "
     "or InterfaceNamePrefix"},
    {"pod-bridge-interface", FLAG_STRING, &bridge_interface,
     "Name of the pods' bridge, for --detect-local-mode=BridgeInterface"},
    {"pod-interface-name-prefix", FLAG_STRING, &interface_prefix,
     "Name prefix of the pods' interfaces, for --detect-local-mode=InterfaceNamePrefix"},
    {"masquerade-all", FLAG_BOOL, &masquerade_all,
     "Masquerade all traffic to cluster IPs, including traffic from pods"},
    {"iptables-masquerade-bit", FLAG_INT, &masquerade_bit,
     "Bit of the packet mark, 0 to 31, that marks packets for masquerading"},
    {"nodeport-addresses", FLAG_STRINGS, &node_port_addresses,
     "CIDRs of the addresses on which node ports are open, or \"primary\" for the addresses in "
     "the Node object (default: primary with --proxy-mode=nftables, otherwise all)"},
    {"proxy-mode", FLAG_STRING, &mode,
     "Which of Kubernetes' modes to follow: nftables or iptables. The rules are nftables rules "
     "in any mode"},
    {"iptables-localhost-nodeports", FLAG_BOOL, &localhost_node_ports,
     "With --proxy-mode=iptables, also open node ports on 127.0.0.1, which sets route_localnet"},
    {"only", FLAG_STRING, &only,
     "Do half of the work, in a pod: services, which exits when --config changes; or pod-network, "
     "which also writes the CNI configuration. Variables such as SKIFF_PROXY_ONLY set flags too"},
    {"configure-routes", FLAG_BOOL, &configure_routes,
     "Maintain routes to the pods of other nodes, and masquerade pod traffic that leaves "
     "--cluster-cidr. Set to false if a network plugin does both"},
    {"pod-network-backend", FLAG_STRING, &backend,
     "How to reach the pods of other nodes: direct (routes, for nodes on one link), vxlan (UDP "
     "port 8472), auto (routes where possible, VXLAN otherwise), or wireguard (encrypted, UDP "
     "port 51820)"},
    {"cni-conf-dir", FLAG_STRING, &cni_conf_dir,
     "Directory of the CNI configuration. If that is Skiff's, its bridge and hostPort rules are "
     "kept in place; empty to leave them alone"},
    {"cleanup", FLAG_BOOL, &cleanup,
     "Remove the nftables tables, routes and interfaces of kube-proxy and Skiff's CNI plugin, and "
     "exit"},
    {"init-only", FLAG_BOOL, &init_only,
     "Check the flags and exit, as an init container would; nothing needs preparing"},
    {"healthz-bind-address", FLAG_STRING, &healthz_address,
     "Address and port for /healthz and /livez; empty disables them"},
    {"metrics-bind-address", FLAG_STRING, &metrics_address,
     "Address and port for /metrics; empty disables it"},
    {"nftables-min-sync-period", FLAG_DURATION_MS, &min_sync_ms,
     "Minimum time between updates of the nftables rules"},
    {"nftables-sync-period", FLAG_DURATION_MS, &sync_ms,
     "How often to check that the rules and routes still exist"},
    {"network-policy", FLAG_BOOL, &network_policy,
     "Enforce NetworkPolicies for this node's pods. Set to false if a network plugin enforces "
     "them"},
    FLAG_FLOW,
    FLAG_VALIDATE_ONLY,
    FEATURE_FLAGS,
    FLAGS_IGNORED_EVERYWHERE,
    {"bind-address-hard-fail,conntrack-tcp-be-liberal,ipvs-strict-arp",
     FLAG_HARMLESS_BOOL, NULL, NULL},
    {"master,kube-api-qps,kube-api-burst,kube-api-content-type,config-sync-period,oom-score-adj,"
     "conntrack-max-per-core,conntrack-min,conntrack-tcp-timeout-close-wait,"
     "conntrack-tcp-timeout-established,conntrack-udp-timeout,conntrack-udp-timeout-stream,"
     "iptables-min-sync-period,iptables-sync-period,ipvs-exclude-cidrs,"
     "boot-id-file,machine-id-file,ipvs-tcp-timeout,ipvs-tcpfin-timeout,ipvs-udp-timeout,"
     "ipvs-min-sync-period,ipvs-scheduler,ipvs-sync-period,proxy-port-range,write-config-to",
     FLAG_HARMLESS, NULL, NULL},
    {0},
};

/* "ADDRESS:PORT", or the address alone with the port that it usually has; *host: to be freed. */
static bool read_address(const char *flag, const char *text, int usual_port, char **host, int *port,
                         struct error **err)
{
    const char *bracket = strchr(text, ']'), *colon = strrchr(text, ':');
    if (bracket ? bracket > colon : colon && colon != strchr(text, ':'))
        colon = NULL; /* an IPv6 address' own */
    size_t n = colon ? (size_t)(colon - text) : strlen(text);
    char *end = "";
    long number = colon ? strtol(colon + 1, &end, 10) : usual_port;
    if (*end || number < 1 || number > 65535) {
        error_setf(err, "--%s: \"%s\" is not an address and a port", flag, text);
        return false;
    }
    bool brackets = n > 1 && text[0] == '[' && text[n - 1] == ']';
    *host = mem_strndup(text + brackets, n - 2 * brackets);
    *port = (int)number;
    return true;
}

static bool serve_health(struct proxy *p, struct error **err)
{
    cleanup_free char *host = NULL;
    int port;
    if (!*healthz_address)
        return true;
    if (!read_address("healthz-bind-address", healthz_address, 10256, &host, &port, err))
        return false;
    cleanup_free char *address = address_join(host, port);
    return healthz_serve(address, proxy_check_health, proxy_serve_avoided, p, err);
}

static bool serve_metrics(struct proxy *p, struct error **err)
{
    cleanup_free char *host = NULL;
    int port;
    if (!*metrics_address)
        return true;
    static struct component_text texts[] = {{"/proxyMode", "text/plain; charset=utf-8", NULL}, {"/configz", "application/json", NULL}, {0}};
    texts[0].body = same_text(mode, "iptables") ? "iptables" : "nftables";
    texts[1].body = proxy_config_render(mode, flags);
    zpages_start("kube-proxy", flags, COMPONENT_SERVER_PATHS);
    return read_address("metrics-bind-address", metrics_address, 10249, &host, &port, err) &&
           component_serve(
               &(struct component_server_options){
                   .bind_address = host, .port = port, .ready = proxy_ready, .userdata = p,
                   .page = {.path = "/failures", .render = report_render_failures},
                   .second_page = {.path = AVOIDED_NODES_PATH, .render = proxy_render_avoided, .userdata = p},
                   .texts = texts, .has_zpages = true},
               err);
}

/* For the watchdog: takes the proxy's lock. */
static void probe_proxy(void *proxy)
{
    proxy_ready(proxy, NULL);
}

static bool read_config_file(struct error **err)
{
    if (!config_file)
        return features_configure(err);
    if (!component_flag_given(argument_count, arguments, "configure-routes"))
        configure_routes = false;
    if (!component_flag_given(argument_count, arguments, "network-policy"))
        network_policy = false;
    if (!component_flag_given(argument_count, arguments, "cluster-cidr"))
        *cluster_cidr = 0;
    return proxy_config_load(config_file, mode, flags, argument_count, arguments, err) &&
           features_configure(err);
}

static bool check_role(struct error **err)
{
    if (*mode && !one_of(mode, "iptables,nftables,ipvs,kernelspace")) {
        error_setf(err, "--proxy-mode must be iptables, nftables or ipvs");
        return false;
    }
    if (*mode && !one_of(mode, "iptables,nftables"))
        log_warn("Ignoring a mode that Skiff does not implement; using nftables", "mode", mode);
    if (!*only || one_of(only, "services,pod-network"))
        return true;
    error_setf(err, "--only must be services or pod-network");
    return false;
}

static bool run_pod_network(struct kube_client *client, const struct settings *settings, struct error **err)
{
    const struct network_agent_options options = {.client = client,
                                                  .node_name = node_name,
                                                  .cni_conf_dir = cni_conf_dir,
                                                  .settings = settings,
                                                  .network_policy = network_policy};
    bool ok = network_agent_run(&options, err);
    report_stop();
    span_export_stop();
    kube_client_free(client);
    return ok;
}

static bool run_proxy(struct error **err)
{
    if (!component_read_environment(argument_count, arguments, flags, "SKIFF_PROXY_", err) ||
        !read_config_file(err) || !check_role(err))
        return false;
    bool only_services = same_text(only, "services");
    if (cleanup && !validate_only)
        return cleanup_node_network(cni_conf_dir, err);
    enum proxy_mode followed = same_text(mode, "nftables")   ? PROXY_MODE_NFTABLES
                               : same_text(mode, "iptables") ? PROXY_MODE_IPTABLES
                                                             : PROXY_MODE_UNSET;
    bool only_primary = followed == PROXY_MODE_NFTABLES && !*node_port_addresses;
    struct settings settings = {
        .mode = followed,
        .cluster_cidr = cluster_cidr,
        .service_cidr = service_cidr,
        .detect_local_mode = detect_local_mode,
        .bridge_interface = bridge_interface,
        .interface_prefix = interface_prefix,
        .node_port_addresses = only_primary ? "primary" : node_port_addresses,
        .bind_address = bind_address,
        .backend = backend,
        .floating_address = floating_address,
        .masquerade_bit = masquerade_bit,
        .masquerade_all = masquerade_all,
        .localhost_node_ports = localhost_node_ports && followed == PROXY_MODE_IPTABLES,
        .configure_routes = configure_routes && !only_services,
    };
    if (!settings_check(&settings, err))
        return false;
    if (validate_only || init_only)
        return true;
    for (char *p = node_name; *p; p++) /* as the kubelet does */
        *p = (char)tolower((unsigned char)*p);
    struct kube_client_config config = {0};
    if (!kubeconfig && !getenv("KUBERNETES_SERVICE_HOST")) {
        error_setf(err, "--kubeconfig is required");
        return false;
    }
    /* Only with our own pod network do the ranges say which families the cluster has. */
    settings.both_families = (!settings.configure_routes || (!*cluster_cidr && !*service_cidr)) && kernel_supports_ipv6_services();
    if (!kernel_support_probe(&settings, err) || !kube_client_config_find(kubeconfig, &config, err))
        return false;
    config.servers_file = mem_strdup(api_servers_file);
    cleanup_free char *api_url = mem_strdup(config.server);
    struct kube_client *client = component_connect(&config, "kube-proxy", err);
    if (!client || !local_pods_enable_offline(offline_dir, err))
        return false;
    span_export_start_client("kube-proxy", node_name, client);
    report_start(client, node_name);
    if (same_text(only, "pod-network"))
        return run_pod_network(client, &settings, err);
    if (!settings.localhost_node_ports)
        localhost_routing_undo();
    if (only_services && config_file && !config_watch_start(config_file, err))
        return false;
    struct proxy *p = proxy_start(
        &(struct proxy_options){
            .client = client,
            .node_name = node_name,
            .api_url = api_url,
            .settings = &settings,
            .cni_conf_dir = cni_conf_dir,
            .min_sync_ms = min_sync_ms,
            .sync_ms = sync_ms,
            .network_policy = network_policy,
            .only_services = only_services,
            .behind_nat = behind_nat,
            .avoids_silent_nodes = avoid_silent_nodes,
            .avoided_nodes_file = avoided_nodes_file && *avoided_nodes_file ? avoided_nodes_file : NULL,
            .api_servers_file = api_servers_file,
        },
        err);
    if (!p || !serve_health(p, err) || !serve_metrics(p, err))
        return false;
    struct api_servers *api_servers = behind_nat ? NULL : api_servers_start(client, api_servers_file);
    log_info("Running", "node", node_name, "version", SKIFF_VERSION);
    service_watchdog_set_probe(probe_proxy, p);
    component_wait();
    api_servers_stop(api_servers);
    proxy_stop(p);
    report_stop();
    span_export_stop();
    kube_client_free(client);
    return true;
}

int main(int argc, char **argv)
{
    mem_tune(MEM_CALM);
    component_init_signals();
    char host[256] = "";
    gethostname(host, sizeof host - 1);
    node_name = mem_strdup(host);
    cluster_cidr = mem_strdup("10.244.0.0/16");
    char **const empty[] = {&service_cidr,     &detect_local_mode,   &bridge_interface,
                            &interface_prefix, &node_port_addresses, &bind_address, &only, &mode};
    for (size_t i = 0; i < ARRAY_LEN(empty); i++)
        *empty[i] = mem_strdup("");
    backend = mem_strdup("auto");
    cni_conf_dir = mem_strdup("/etc/cni/net.d");
    healthz_address = mem_strdup("0.0.0.0:10256");
    metrics_address = mem_strdup("127.0.0.1:10249");
    argument_count = argc;
    arguments = argv;
    return component_main(argc, argv, flags, "Programs the node's Services and routes.", run_proxy);
}
