#include "kube-proxy/config.h"

/* kubeadm writes the sections of all modes. Where two set one flag, the later one wins, which in
 * its files is that of nftables. */
static const struct config_field fields[] = {
    {"bindAddress", "bind-address", CONFIG_TEXT, false},
    {"clientConnection.kubeconfig", "kubeconfig", CONFIG_TEXT, false},
    {"clusterCIDR", "cluster-cidr", CONFIG_TEXT, false},
    {"detectLocal.bridgeInterface", "pod-bridge-interface", CONFIG_TEXT, false},
    {"detectLocal.interfaceNamePrefix", "pod-interface-name-prefix", CONFIG_TEXT, false},
    {"detectLocalMode", "detect-local-mode", CONFIG_TEXT, false},
    {"featureGates", "feature-gates", CONFIG_GATES, false},
    {"healthzBindAddress", "healthz-bind-address", CONFIG_TEXT, false},
    {"hostnameOverride", "hostname-override", CONFIG_TEXT, false},
    {"iptables.localhostNodePorts", "iptables-localhost-nodeports", CONFIG_BOOL, true},
    {"iptables.masqueradeAll", "masquerade-all", CONFIG_BOOL, false},
    {"iptables.masqueradeBit", "iptables-masquerade-bit", CONFIG_INT32, true},
    {"metricsBindAddress", "metrics-bind-address", CONFIG_TEXT, false},
    {"mode", "proxy-mode", CONFIG_TEXT, false},
    {"nftables.masqueradeAll", "masquerade-all", CONFIG_BOOL, false},
    {"nftables.masqueradeBit", "iptables-masquerade-bit", CONFIG_INT32, true},
    {"nftables.minSyncPeriod", "nftables-min-sync-period", CONFIG_DURATION, false},
    {"nftables.syncPeriod", "nftables-sync-period", CONFIG_DURATION, false},
    {"nodePortAddresses", "nodeport-addresses", CONFIG_LIST, false},
    {0},
};

static const char harmless[] =
    " apiVersion kind bindAddressHardFail clientConnection.acceptContentTypes"
    " clientConnection.burst clientConnection.contentType clientConnection.qps configSyncPeriod"
    " conntrack enableProfiling iptables.minSyncPeriod"
    " iptables.syncPeriod ipvs logging oomScoreAdj portRange showHiddenMetricsForVersion"
    " windowsRunAsService winkernel ";

static const char *const always[] = {
    "bindAddressHardFail",
    "false",
    "conntrack.tcpBeLiberal",
    "false",
    "enableProfiling",
    "false",
    "ipvs.strictARP",
    "false",
    "winkernel.enableDSR",
    "false",
    "winkernel.forwardHealthCheckVip",
    "false",
    NULL,
};

const struct config_format proxy_config_format = {
    .program = "kube-proxy",
    .api_version = "kubeproxy.config.k8s.io/v1alpha1",
    .kind = "KubeProxyConfiguration",
    .fields = fields,
    .harmless = harmless,
    .always = always,
};
