#include "kube-proxy/config.h"
#include <string.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/json/yaml.h"
#include "common/program/config_render.h"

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

static const struct config_format proxy_config_format = {
    .program = "kube-proxy",
    .api_version = "kubeproxy.config.k8s.io/v1alpha1",
    .kind = "KubeProxyConfiguration",
    .fields = fields,
    .harmless = harmless,
    .always = always,
};

/* kubeadm writes the sections of all modes. Only the mode nftables takes its masquerade settings
 * from its own section, and all others from that of iptables. */
static const char *unused_section(const char *mode)
{
    return same_text(mode, "nftables") ? "iptables" : "nftables";
}

static void choose_fields(const char *mode, struct config_field chosen[ARRAY_LEN(fields)])
{
    memcpy(chosen, fields, sizeof fields);
    for (struct config_field *field = chosen; field->path; field++) {
        const char *name = text_after(field->path, unused_section(mode));
        if (name && text_after(name, ".masquerade"))
            field->flag = "";
    }
}

bool proxy_config_load(const char *path, const char *mode, const struct flag *flags, int argc,
                       char **argv, struct error **err)
{
    cleanup_buf struct buf text = {0};
    if (!buf_read_file(&text, path, NULL))
        return config_fields_load(&proxy_config_format, path, flags, argc, argv, err);
    cleanup_json cJSON *file = yaml_to_json(buf_str(&text), text.len, NULL);
    if (!component_flag_given(argc, argv, "proxy-mode"))
        mode = json_str_or(file, "mode", mode);
    if (json_bool(json_get(file, unused_section(mode)), "masqueradeAll", false))
        log_warn("Ignoring masqueradeAll in the section of another mode", "section",
                 unused_section(mode));
    struct config_field chosen[ARRAY_LEN(fields)];
    choose_fields(mode, chosen);
    struct config_format format = proxy_config_format;
    format.fields = chosen;
    return config_fields_load_text(&format, path, &text, flags, argc, argv, err);
}

char *proxy_config_render(const char *mode, const struct flag *flags)
{
    struct config_field chosen[ARRAY_LEN(fields)];
    choose_fields(mode, chosen);
    cleanup_json cJSON *page = cJSON_CreateObject();
    cJSON *config = cJSON_AddObjectToObject(page, "kubeproxy.config.k8s.io");
    json_set_str(config, "apiVersion", proxy_config_format.api_version);
    json_set_str(config, "kind", proxy_config_format.kind);
    config_render(config, chosen, flags);
    return json_text(page);
}
