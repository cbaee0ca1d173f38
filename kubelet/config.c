/* The fields of a KubeletConfiguration, and the flags that they stand for. */
#include "kubelet/config.h"
#include "common/config_fields.h"

static const struct config_field fields[] = {
    {"address", "address", CONFIG_TEXT, false},
    {"allowedUnsafeSysctls", "allowed-unsafe-sysctls", CONFIG_LIST, false},
    {"authentication.anonymous.enabled", "anonymous-auth", CONFIG_BOOL, true},
    {"authentication.x509.clientCAFile", "client-ca-file", CONFIG_TEXT, false},
    {"cgroupDriver", "cgroup-driver", CONFIG_TEXT, false},
    {"cgroupRoot", "cgroup-root", CONFIG_TEXT, false},
    {"clusterDNS", "cluster-dns", CONFIG_LIST, false},
    {"clusterDomain", "cluster-domain", CONFIG_TEXT, false},
    {"containerLogMaxFiles", "container-log-max-files", CONFIG_INT32, true},
    {"containerLogMaxSize", "container-log-max-size", CONFIG_TEXT, false},
    {"containerLogMonitorInterval", "container-log-monitor-interval", CONFIG_DURATION, true},
    {"containerRuntimeEndpoint", "container-runtime-endpoint", CONFIG_TEXT, false},
    {"evictionHard", "eviction-hard", CONFIG_THRESHOLDS, false},
    {"evictionMaxPodGracePeriod", "eviction-max-pod-grace-period", CONFIG_INT32, false},
    {"evictionMinimumReclaim", "eviction-minimum-reclaim", CONFIG_AMOUNTS, false},
    {"evictionPressureTransitionPeriod", "eviction-pressure-transition-period", CONFIG_DURATION,
     false},
    {"evictionSoft", "eviction-soft", CONFIG_THRESHOLDS, false},
    {"evictionSoftGracePeriod", "eviction-soft-grace-period", CONFIG_AMOUNTS, false},
    {"healthzBindAddress", "healthz-bind-address", CONFIG_TEXT, false},
    {"healthzPort", "healthz-port", CONFIG_INT32, true},
    {"imageGCHighThresholdPercent", "image-gc-high-threshold", CONFIG_INT32, true},
    {"imageGCLowThresholdPercent", "image-gc-low-threshold", CONFIG_INT32, true},
    {"imageMaximumGCAge", "image-maximum-gc-age", CONFIG_DURATION, false},
    {"imageMinimumGCAge", "minimum-image-ttl-duration", CONFIG_DURATION, false},
    {"kubeReserved", "kube-reserved", CONFIG_AMOUNTS, false},
    {"maxPods", "max-pods", CONFIG_INT32, false},
    {"nodeLeaseDurationSeconds", "node-lease-duration-seconds", CONFIG_INT32, false},
    {"nodeStatusMaxImages", "node-status-max-images", CONFIG_INT32, true},
    {"nodeStatusReportFrequency", "node-status-report-frequency", CONFIG_DURATION, false},
    {"nodeStatusUpdateFrequency", "node-status-update-frequency", CONFIG_DURATION, false},
    {"podPidsLimit", "pod-max-pids", CONFIG_INT64, true},
    {"podsPerCore", "pods-per-core", CONFIG_INT32, false},
    {"port", "port", CONFIG_INT32, false},
    {"providerID", "provider-id", CONFIG_TEXT, false},
    {"registerNode", "register-node", CONFIG_BOOL, true},
    {"registerWithTaints", "register-with-taints", CONFIG_TAINTS, false},
    {"resolvConf", "resolv-conf", CONFIG_TEXT, true},
    {"rotateCertificates", "rotate-certificates", CONFIG_BOOL, true},
    {"seccompDefault", "seccomp-default", CONFIG_BOOL, true},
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
    {"tlsMinVersion", "tls-min-version", CONFIG_TEXT, false},
    {"tlsPrivateKeyFile", "tls-private-key-file", CONFIG_TEXT, false},
    {"volumeStatsAggPeriod", "volume-stats-agg-period", CONFIG_DURATION, false},
    {0},
};

/* Fields of Kubernetes' that have no flag here. */
static const char unused[] =
    " apiVersion kind authentication.webhook authorization "
    "configMapAndSecretChangeDetectionStrategy"
    " containerLogMaxWorkers contentType cpuCFSQuota cpuCFSQuotaPeriod cpuManagerPolicy"
    " cpuManagerPolicyOptions cpuManagerReconcilePeriod crashLoopBackOff cgroupsPerQOS"
    " draManagerReconcilePeriod enableContentionProfiling enableControllerAttachDetach"
    " enableDebugFlagsHandler enableDebuggingHandlers enableProfilingHandler enableServer"
    " enableSystemLogHandler enableSystemLogQuery enforceNodeAllocatable eventBurst eventRecordQPS"
    " failCgroupV1 failSwapOn featureGates fileCheckFrequency hairpinMode"
    " httpCheckFrequency imagePullCredentialsVerificationPolicy imageServiceEndpoint"
    " iptablesDropBit iptablesMasqueradeBit kernelMemcgNotification kubeAPIBurst kubeAPIQPS"
    " kubeReservedCgroup kubeletCgroups localStorageCapacityIsolation logging"
    " makeIPTablesUtilChains maxOpenFiles maxParallelImagePulls memoryManagerPolicy"
    " memoryReservationPolicy memorySwap memoryThrottlingFactor mergeDefaultEvictionSettings"
    " oomScoreAdj podCIDR podLogsDir"
    " preloadedImagesVerificationAllowlist protectKernelDefaults qosReserved"
    " readOnlyPort registryBurst registryPullQPS reservedMemory"
    " reservedSystemCPUs runOnce runtimeRequestTimeout"
    " serializeImagePulls showHiddenMetricsForVersion singleProcessOOMKill"
    " staticPodURL staticPodURLHeader streamingConnectionIdleTimeout syncFrequency systemCgroups"
    " systemReservedCgroup tlsCurvePreferences"
    " topologyManagerPolicy topologyManagerPolicyOptions topologyManagerScope tracing"
    " userNamespaces volumePluginDir ";

static const char *const always[] = {
    "authentication.webhook.enabled",
    "true",
    "authorization.mode",
    "\"Webhook\"",
    "cgroupsPerQOS",
    "true",
    "enableControllerAttachDetach",
    "true",
    "enableServer",
    "true",
    "failSwapOn",
    "false",
    NULL,
};

static const struct config_format format = {.program = "kubelet",
                                            .api_version = "kubelet.config.k8s.io/v1beta1",
                                            .kind = "KubeletConfiguration",
                                            .fields = fields,
                                            .unused = unused,
                                            .always = always};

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
