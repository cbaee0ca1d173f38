/* The fields of a KubeletConfiguration, and the flags that they stand for. Drop-in files are merged
 * over the main file as JSON before any field is read, so a later file can change one member of a
 * map and leave the others. */
#include "kubelet/config.h"
#include <dirent.h>
#include <errno.h>
#include <string.h>
#include "common/program/config_fields.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/json/yaml.h"

static const struct config_field fields[] = {
    {"address", "address", CONFIG_TEXT, false},
    {"allowedUnsafeSysctls", "allowed-unsafe-sysctls", CONFIG_LIST, false},
    {"authentication.anonymous.enabled", "anonymous-auth", CONFIG_BOOL, true},
    {"authentication.webhook.cacheTTL", "authentication-token-webhook-cache-ttl", CONFIG_DURATION,
     false},
    {"authentication.webhook.enabled", "authentication-token-webhook", CONFIG_BOOL, true},
    {"authentication.x509.clientCAFile", "client-ca-file", CONFIG_TEXT, false},
    {"authorization.webhook.cacheAuthorizedTTL", "authorization-webhook-cache-authorized-ttl",
     CONFIG_DURATION, false},
    {"cgroupDriver", "cgroup-driver", CONFIG_TEXT, false},
    {"cgroupRoot", "cgroup-root", CONFIG_TEXT, false},
    {"clusterDNS", "cluster-dns", CONFIG_LIST, false},
    {"clusterDomain", "cluster-domain", CONFIG_TEXT, false},
    {"containerLogMaxFiles", "container-log-max-files", CONFIG_INT32, true},
    {"containerLogMaxSize", "container-log-max-size", CONFIG_TEXT, false},
    {"containerLogMonitorInterval", "container-log-monitor-interval", CONFIG_DURATION, true},
    {"containerRuntimeEndpoint", "container-runtime-endpoint", CONFIG_TEXT, false},
    {"cpuManagerPolicy", "cpu-manager-policy", CONFIG_TEXT, false},
    {"crashLoopBackOff.maxContainerRestartPeriod", "max-container-restart-period", CONFIG_DURATION,
     false},
    {"enableDebuggingHandlers", "enable-debugging-handlers", CONFIG_BOOL, true},
    {"enableServer", "enable-server", CONFIG_BOOL, true},
    {"enableSystemLogHandler", "enable-system-log-handler", CONFIG_BOOL, true},
    {"enableSystemLogQuery", "enable-system-log-query", CONFIG_BOOL, true},
    {"evictionHard", "eviction-hard", CONFIG_THRESHOLDS, false},
    {"evictionMaxPodGracePeriod", "eviction-max-pod-grace-period", CONFIG_INT32, false},
    {"evictionMinimumReclaim", "eviction-minimum-reclaim", CONFIG_AMOUNTS, false},
    {"evictionPressureTransitionPeriod", "eviction-pressure-transition-period", CONFIG_DURATION,
     false},
    {"evictionSoft", "eviction-soft", CONFIG_THRESHOLDS, false},
    {"evictionSoftGracePeriod", "eviction-soft-grace-period", CONFIG_AMOUNTS, false},
    {"failCgroupV1", "fail-cgroupv1", CONFIG_BOOL, true},
    {"failSwapOn", "fail-swap-on", CONFIG_BOOL, true},
    {"featureGates", "feature-gates", CONFIG_GATES, false},
    {"healthzBindAddress", "healthz-bind-address", CONFIG_TEXT, false},
    {"healthzPort", "healthz-port", CONFIG_INT32, true},
    {"imageGCHighThresholdPercent", "image-gc-high-threshold", CONFIG_INT32, true},
    {"imageGCLowThresholdPercent", "image-gc-low-threshold", CONFIG_INT32, true},
    {"imageMaximumGCAge", "image-maximum-gc-age", CONFIG_DURATION, false},
    {"imageMinimumGCAge", "minimum-image-ttl-duration", CONFIG_DURATION, false},
    {"imagePullCredentialsVerificationPolicy", "image-pull-credentials-verification-policy",
     CONFIG_TEXT, false},
    {"kubeReserved", "kube-reserved", CONFIG_AMOUNTS, false},
    {"maxParallelImagePulls", "max-parallel-image-pulls", CONFIG_INT32, false},
    {"maxPods", "max-pods", CONFIG_INT32, false},
    {"memoryReservationPolicy", "memory-reservation-policy", CONFIG_TEXT, false},
    {"memorySwap.swapBehavior", "swap-behavior", CONFIG_TEXT, false},
    {"memoryThrottlingFactor", "memory-throttling-factor", CONFIG_FLOAT, true},
    {"mergeDefaultEvictionSettings", "merge-default-eviction-settings", CONFIG_BOOL, true},
    {"nodeLeaseDurationSeconds", "node-lease-duration-seconds", CONFIG_INT32, false},
    {"nodeStatusMaxImages", "node-status-max-images", CONFIG_INT32, true},
    {"nodeStatusReportFrequency", "node-status-report-frequency", CONFIG_DURATION, false},
    {"nodeStatusUpdateFrequency", "node-status-update-frequency", CONFIG_DURATION, false},
    {"podPidsLimit", "pod-max-pids", CONFIG_INT64, true},
    {"podsPerCore", "pods-per-core", CONFIG_INT32, false},
    {"port", "port", CONFIG_INT32, false},
    {"preloadedImagesVerificationAllowlist", "preloaded-images-verification-allowlist", CONFIG_LIST,
     false},
    {"protectKernelDefaults", "protect-kernel-defaults", CONFIG_BOOL, true},
    {"providerID", "provider-id", CONFIG_TEXT, false},
    {"readOnlyPort", "read-only-port", CONFIG_INT32, false},
    {"registerNode", "register-node", CONFIG_BOOL, true},
    {"registerWithTaints", "register-with-taints", CONFIG_TAINTS, false},
    {"reservedSystemCPUs", "reserved-cpus", CONFIG_TEXT, false},
    {"resolvConf", "resolv-conf", CONFIG_TEXT, true},
    {"rotateCertificates", "rotate-certificates", CONFIG_BOOL, true},
    {"runtimeRequestTimeout", "runtime-request-timeout", CONFIG_DURATION, false},
    {"seccompDefault", "seccomp-default", CONFIG_BOOL, true},
    {"serializeImagePulls", "serialize-image-pulls", CONFIG_BOOL, true},
    {"serverTLSBootstrap", "rotate-server-certificates", CONFIG_BOOL, true},
    {"shutdownGracePeriod", "shutdown-grace-period", CONFIG_DURATION, false},
    {"shutdownGracePeriodByPodPriority", "shutdown-grace-period-by-pod-priority", CONFIG_PRIORITIES,
     false},
    {"shutdownGracePeriodCriticalPods", "shutdown-grace-period-critical-pods", CONFIG_DURATION,
     false},
    {"staticPodPath", "pod-manifest-path", CONFIG_TEXT, false},
    {"systemReserved", "system-reserved", CONFIG_AMOUNTS, false},
    {"tlsCertFile", "tls-cert-file", CONFIG_TEXT, false},
    {"tlsCipherSuites", "tls-cipher-suites", CONFIG_LIST, false},
    {"tlsCurvePreferences", "tls-curve-preferences", CONFIG_NUMBERS, false},
    {"tlsMinVersion", "tls-min-version", CONFIG_TEXT, false},
    {"tlsPrivateKeyFile", "tls-private-key-file", CONFIG_TEXT, false},
    {"userNamespaces.idsPerPod", "user-namespace-ids-per-pod", CONFIG_INT64, true},
    {"volumeStatsAggPeriod", "volume-stats-agg-period", CONFIG_DURATION, false},
    {0},
};

/* streamingConnectionIdleTimeout has no effect in Kubernetes either. */
static const char harmless[] =
    " apiVersion kind authorization.mode authorization.webhook.cacheUnauthorizedTTL "
    "configMapAndSecretChangeDetectionStrategy"
    " containerLogMaxWorkers contentType cpuCFSQuota cpuCFSQuotaPeriod"
    " cpuManagerReconcilePeriod cgroupsPerQOS"
    " draManagerReconcilePeriod enableContentionProfiling enableControllerAttachDetach"
    " enableDebugFlagsHandler enableProfilingHandler"
    " eventBurst eventRecordQPS"
    " fileCheckFrequency hairpinMode"
    " httpCheckFrequency"
    " iptablesDropBit iptablesMasqueradeBit kernelMemcgNotification kubeAPIBurst kubeAPIQPS"
    " kubeReservedCgroup kubeletCgroups localStorageCapacityIsolation logging"
    " makeIPTablesUtilChains maxOpenFiles memoryManagerPolicy"
    " oomScoreAdj podCIDR"
    " registryBurst registryPullQPS reservedMemory"
    " runOnce"
    " showHiddenMetricsForVersion singleProcessOOMKill"
    " staticPodURL staticPodURLHeader streamingConnectionIdleTimeout syncFrequency systemCgroups"
    " systemReservedCgroup"
    " topologyManagerPolicy topologyManagerPolicyOptions topologyManagerScope tracing"
    " volumePluginDir ";

static const struct protective_field protective[] = {
    {"cpuManagerPolicyOptions", "", UNENFORCED_CPU_OPTIONS},
    {"defaultPodSysctls", "", "Pods get only their own sysctls"},
    {"enforceNodeAllocatable", "pods,none", UNENFORCED_ALLOCATABLE},
    {"imageServiceEndpoint", CONTAINERD_ENDPOINT, UNENFORCED_IMAGE_SERVICE},
    {"podLogsDir", "/var/log/pods", "Logs are written to /var/log/pods"},
    {"qosReserved", "memory=0%", UNENFORCED_QOS},
    {0},
};

static const char *const always[] = {
    "authorization.mode",
    "\"Webhook\"",
    "cgroupsPerQOS",
    "true",
    "enableControllerAttachDetach",
    "true",
    NULL,
};

#define FOR_NEW_NODE "A change of this field does not reach a Node that exists; use kubectl"
#define FOR_NEW_PODS "A change of this field does not reach running pods; drain the node first"
static const char *const caveats[] = {"registerWithTaints",
                                      FOR_NEW_NODE,
                                      "providerID",
                                      FOR_NEW_NODE,
                                      "cgroupRoot",
                                      FOR_NEW_PODS,
                                      "cpuManagerPolicy",
                                      FOR_NEW_PODS,
                                      "memoryReservationPolicy",
                                      FOR_NEW_PODS,
                                      "memoryThrottlingFactor",
                                      FOR_NEW_PODS,
                                      NULL};

static const struct config_format format = {.program = "kubelet",
                                            .api_version = "kubelet.config.k8s.io/v1beta1",
                                            .kind = "KubeletConfiguration",
                                            .fields = fields,
                                            .harmless = harmless,
                                            .protective = protective,
                                            .always = always,
                                            .caveats = caveats};

const struct config_field *config_list_fields(void)
{
    return fields;
}

bool config_apply(const char *text, size_t len, const struct flag *flags, int argc, char **argv,
                  struct buf *strict, struct buf *others, struct error **err)
{
    return config_fields_apply(&format, text, len, flags, argc, argv, strict, others, err);
}

bool config_load(const char *path, const struct flag *flags, int argc, char **argv,
                 struct error **err)
{
    return config_fields_load(&format, path, flags, argc, argv, err);
}

/* Maps are merged; any other value, a list too, is replaced, and null removes it. */
static void merge(cJSON *into, const cJSON *from)
{
    const cJSON *member;
    cJSON_ArrayForEach (member, from) {
        cJSON *old = json_get(into, member->string);
        if (cJSON_IsObject(old) && cJSON_IsObject(member))
            merge(old, member);
        else if (cJSON_IsNull(member))
            cJSON_DeleteItemFromObjectCaseSensitive(into, member->string);
        else
            json_map_set(into, member->string, json_dup(member));
    }
}

static bool merge_file(cJSON *into, const char *path, struct error **err)
{
    cleanup_buf struct buf text = {0}, twice = {0};
    cleanup_json cJSON *file = buf_read_file(&text, path, err)
                                   ? yaml_to_json_noting(buf_str(&text), text.len, &twice, err)
                                   : NULL;
    if (!file || !config_fields_check_kind(&format, file, err)) {
        error_wrap(err, "failed to load kubelet config file, path: %s", path);
        return false;
    }
    merge(into, file);
    return true;
}

static bool merge_directory(cJSON *into, const char *dir, struct error **err)
{
    struct dirent **entries = NULL;
    int count = scandir(dir, &entries, NULL, alphasort);
    bool ok = count >= 0;
    if (!ok)
        error_set_errno(err, errno, "read the configuration directory %s", dir);
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name, *suffix = strrchr(name, '.');
        cleanup_free char *path = mem_printf("%s/%s", dir, name);
        if (entries[i]->d_type == DT_DIR)
            ok = ok && (name[0] == '.' || merge_directory(into, path, err));
        else if (suffix && !strcmp(suffix, ".conf"))
            ok = ok && merge_file(into, path, err);
        free(entries[i]);
    }
    free(entries);
    return ok;
}

bool config_load_merged(const char *path, const char *dir, const struct flag *flags, int argc,
                        char **argv, struct error **err)
{
    cleanup_json cJSON *merged = cJSON_CreateObject();
    if ((path && *path && !merge_file(merged, path, err)) || !merge_directory(merged, dir, err))
        return false;
    cleanup_buf struct buf text = {0};
    json_print(merged, &text);
    return !merged->child || config_fields_load_text(&format, dir, &text, flags, argc, argv, err);
}
