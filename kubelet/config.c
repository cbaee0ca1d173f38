/* Applies a KubeletConfiguration by rendering each field as the text of its flag, so both go
 * through one parser; the table `fields` pairs them. The command line wins over the file. A value
 * of the wrong type is an error, while unknown and unsupported fields only cause a warning. */
#include "kubelet/config.h"
#include "common/json.h"
#include "common/log.h"
#include "common/mem.h"
#include "common/yaml.h"
#include <math.h>
#include <string.h>

#define API_VERSION "kubelet.config.k8s.io/v1beta1"
#define KIND        "KubeletConfiguration"

enum kind {
    TEXT,
    INT32,
    INT64,
    TRUTH,
    DURATION,
    LIST,
    AMOUNTS,    /* {cpu: 100m} is "cpu=100m" */
    THRESHOLDS, /* {memory.available: 1Gi} is "memory.available<1Gi" */
    PRIORITIES, /* [{priority: 0, shutdownGracePeriodSeconds: 9}] is "0=9s" */
    TAINTS      /* [{key: a, value: b, effect: NoSchedule}] is "a=b:NoSchedule" */
};
static const char *const go_types[] = {"string",
                                       "int32",
                                       "int64",
                                       "bool",
                                       "string",
                                       "[]string",
                                       "map[string]string",
                                       "map[string]string",
                                       "[]v1beta1.ShutdownGracePeriodByPodPriority",
                                       "[]v1.Taint"};

static const struct field {
    const char *path, *flag;
    enum kind kind;
    bool zero_counts; /* of others, 0 and "" mean the default */
} fields[] = {
    {"address", "address", TEXT, false},
    {"allowedUnsafeSysctls", "allowed-unsafe-sysctls", LIST, false},
    {"authentication.anonymous.enabled", "anonymous-auth", TRUTH, true},
    {"authentication.x509.clientCAFile", "client-ca-file", TEXT, false},
    {"cgroupDriver", "cgroup-driver", TEXT, false},
    {"cgroupRoot", "cgroup-root", TEXT, false},
    {"clusterDNS", "cluster-dns", LIST, false},
    {"clusterDomain", "cluster-domain", TEXT, false},
    {"containerLogMaxFiles", "container-log-max-files", INT32, true},
    {"containerLogMaxSize", "container-log-max-size", TEXT, false},
    {"containerLogMonitorInterval", "container-log-monitor-interval", DURATION, true},
    {"containerRuntimeEndpoint", "container-runtime-endpoint", TEXT, false},
    {"evictionHard", "eviction-hard", THRESHOLDS, false},
    {"evictionMaxPodGracePeriod", "eviction-max-pod-grace-period", INT32, false},
    {"evictionMinimumReclaim", "eviction-minimum-reclaim", AMOUNTS, false},
    {"evictionPressureTransitionPeriod", "eviction-pressure-transition-period", DURATION, false},
    {"evictionSoft", "eviction-soft", THRESHOLDS, false},
    {"evictionSoftGracePeriod", "eviction-soft-grace-period", AMOUNTS, false},
    {"healthzBindAddress", "healthz-bind-address", TEXT, false},
    {"healthzPort", "healthz-port", INT32, true},
    {"imageGCHighThresholdPercent", "image-gc-high-threshold", INT32, true},
    {"imageGCLowThresholdPercent", "image-gc-low-threshold", INT32, true},
    {"imageMaximumGCAge", "image-maximum-gc-age", DURATION, false},
    {"imageMinimumGCAge", "minimum-image-ttl-duration", DURATION, false},
    {"kubeReserved", "kube-reserved", AMOUNTS, false},
    {"maxPods", "max-pods", INT32, false},
    {"nodeLeaseDurationSeconds", "node-lease-duration-seconds", INT32, false},
    {"nodeStatusMaxImages", "node-status-max-images", INT32, true},
    {"nodeStatusReportFrequency", "node-status-report-frequency", DURATION, false},
    {"nodeStatusUpdateFrequency", "node-status-update-frequency", DURATION, false},
    {"podPidsLimit", "pod-max-pids", INT64, true},
    {"podsPerCore", "pods-per-core", INT32, false},
    {"port", "port", INT32, false},
    {"providerID", "provider-id", TEXT, false},
    {"registerNode", "register-node", TRUTH, true},
    {"registerWithTaints", "register-with-taints", TAINTS, false},
    {"resolvConf", "resolv-conf", TEXT, true},
    {"rotateCertificates", "rotate-certificates", TRUTH, true},
    {"seccompDefault", "seccomp-default", TRUTH, true},
    {"serverTLSBootstrap", "rotate-server-certificates", TRUTH, true},
    {"shutdownGracePeriod", "shutdown-grace-period", DURATION, false},
    {"shutdownGracePeriodByPodPriority", "shutdown-grace-period-by-pod-priority", PRIORITIES,
     false},
    {"shutdownGracePeriodCriticalPods", "shutdown-grace-period-critical-pods", DURATION, false},
    {"staticPodPath", "pod-manifest-path", TEXT, false},
    {"systemReserved", "system-reserved", AMOUNTS, false},
    {"tlsCertFile", "tls-cert-file", TEXT, false},
    {"tlsCipherSuites", "tls-cipher-suites", LIST, false},
    {"tlsMinVersion", "tls-min-version", TEXT, false},
    {"tlsPrivateKeyFile", "tls-private-key-file", TEXT, false},
    {"volumeStatsAggPeriod", "volume-stats-agg-period", DURATION, false},
};

/* Fields of Kubernetes' that have no flag here. */
static const char *const others_known =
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

/* --- values as flags have them --- */

static void wrong_type(const cJSON *v, const char *path, const char *type, struct error **err)
{
    bool misfit = cJSON_IsNumber(v) && strncmp(type, "int", 3) == 0; /* too large, or a fraction */
    cleanup_free char *number = misfit ? json_text(v) : NULL;
    const char *what = cJSON_IsString(v)   ? "string"
                       : cJSON_IsBool(v)   ? "bool"
                       : cJSON_IsArray(v)  ? "array"
                       : cJSON_IsObject(v) ? "object"
                                           : "number";
    error_setf(err, "json: cannot unmarshal %s%s%s into Go struct field " KIND ".%s of type %s",
               what, misfit ? " " : "", misfit ? number : "", path, type);
}

/* Members joined by commas: "a,b", or "name=a,name=b". */
static bool join(const cJSON *v, const struct field *f, struct buf *out, struct error **err)
{
    const cJSON *m;
    bool map = f->kind != LIST;
    cJSON_ArrayForEach (m, v) {
        if (!cJSON_IsString(m)) {
            wrong_type(m, f->path, "string", err);
            return false;
        }
        buf_printf(out, "%s%s%s%s", out->len ? "," : "", map ? m->string : "",
                   !map                    ? ""
                   : f->kind == THRESHOLDS ? "<"
                                           : "=",
                   m->valuestring);
    }
    return true;
}

static bool whole_number(const cJSON *v, enum kind kind)
{
    double limit = kind == INT32 ? 2147483648.0 : 9007199254740992.0;
    return cJSON_IsNumber(v) && v->valuedouble == floor(v->valuedouble) &&
           v->valuedouble >= -limit && v->valuedouble < limit;
}

static bool join_taints(const cJSON *v, const struct field *f, struct buf *out, struct error **err)
{
    const cJSON *e;
    cJSON_ArrayForEach (e, v) {
        const char *key = json_str_or(e, "key", ""), *value = json_str_or(e, "value", "");
        const char *effect = json_str_or(e, "effect", "");
        if (!*key || !*effect || strpbrk(key, "=:,") || strpbrk(value, "=:,")) {
            error_setf(err, "%s: each taint has a key and an effect", f->path);
            return false;
        }
        buf_printf(out, "%s%s%s%s:%s", out->len ? "," : "", key, *value ? "=" : "", value, effect);
    }
    return true;
}

static bool join_priorities(const cJSON *v, const struct field *f, struct buf *out,
                            struct error **err)
{
    const cJSON *e;
    cJSON_ArrayForEach (e, v) {
        const cJSON *priority = json_get(e, "priority"),
                    *seconds = json_get(e, "shutdownGracePeriodSeconds");
        if (!whole_number(priority, INT32) || !whole_number(seconds, INT64)) {
            error_setf(err, "%s: each entry has a priority and shutdownGracePeriodSeconds",
                       f->path);
            return false;
        }
        buf_printf(out, "%s%.0f=%.0fs", out->len ? "," : "", priority->valuedouble,
                   seconds->valuedouble);
    }
    return true;
}

/* False with an error for a value that the field cannot have. */
static bool to_text(const cJSON *v, const struct field *f, struct buf *out, struct error **err)
{
    int64_t ms;
    bool fits = f->kind == TEXT || f->kind == DURATION ? cJSON_IsString(v)
                : f->kind == INT32 || f->kind == INT64 ? whole_number(v, f->kind)
                : f->kind == TRUTH                     ? cJSON_IsBool(v)
                : f->kind == LIST || f->kind == PRIORITIES || f->kind == TAINTS ? cJSON_IsArray(v)
                                                                                : cJSON_IsObject(v);
    if (!fits) {
        wrong_type(v, f->path, go_types[f->kind], err);
        return false;
    }
    if (f->kind == DURATION && !component_parse_duration(v->valuestring, &ms)) {
        error_setf(err, "time: invalid duration \"%s\"", v->valuestring);
        return false;
    }
    if (cJSON_IsString(v))
        buf_adds(out, v->valuestring);
    else if (cJSON_IsArray(v) || cJSON_IsObject(v))
        return f->kind == PRIORITIES ? join_priorities(v, f, out, err)
               : f->kind == TAINTS   ? join_taints(v, f, out, err)
                                     : join(v, f, out, err);
    else
        json_print(v, out);
    return true;
}

static bool means_default(const struct field *f, const char *text)
{
    int64_t ms;
    if (f->zero_counts)
        return false;
    return !*text || (f->kind == INT32 && strcmp(text, "0") == 0) ||
           (f->kind == DURATION && component_parse_duration(text, &ms) && ms == 0);
}

/* --- the document --- */

static bool set_flag_from_field(const cJSON *v, const struct field *f, const struct flag *flags,
                                int argc, char **argv, struct error **err)
{
    cleanup_buf struct buf text = {0};
    if (!to_text(v, f, &text, err))
        return false;
    if (means_default(f, buf_str(&text)) || component_flag_given(argc, argv, f->flag))
        return true;
    while (flags->name && strcmp(flags->name, f->flag) != 0)
        flags++;
    if (!flags->name)
        return true;
    if (flags->type == FLAG_STRINGS) { /* setting it would add */
        free(*(char **)flags->value);
        *(char **)flags->value = NULL;
    }
    return component_set_flag(flags, buf_str(&text), err);
}

static bool is_parent(const char *path)
{
    cleanup_free char *start = mem_printf("%s.", path);
    for (size_t i = 0; i < ARRAY_LEN(fields); i++)
        if (strncmp(fields[i].path, start, strlen(start)) == 0)
            return true;
    return false;
}

static void add_to(struct buf *list, const char *before, const char *name, const char *after)
{
    buf_printf(list, "%s%s%s%s", list->len ? ", " : "", before, name, after);
}

/* A field that says nothing, or what this kubelet does anyway: {"cacheTTL": "0s", "enabled": true}.
 */
static bool asks_for_nothing(const cJSON *v, const char *path)
{
    static const char *const done[][2] = {{"authentication.webhook.enabled", "true"},
                                          {"authorization.mode", "\"Webhook\""},
                                          {"cgroupsPerQOS", "true"},
                                          {"enableControllerAttachDetach", "true"},
                                          {"enableServer", "true"},
                                          {"failSwapOn", "false"}};
    const cJSON *m;
    int64_t ms;
    if (cJSON_IsString(v) &&
        (!*v->valuestring || (component_parse_duration(v->valuestring, &ms) && ms == 0)))
        return true;
    if (cJSON_IsNull(v) || (cJSON_IsNumber(v) && v->valuedouble == 0))
        return true;
    if (cJSON_IsObject(v) || cJSON_IsArray(v)) {
        cJSON_ArrayForEach (m, v) {
            cleanup_free char *inner = mem_printf("%s.%s", path, m->string ? m->string : "");
            if (!asks_for_nothing(m, inner))
                return false;
        }
        return true;
    }
    cleanup_free char *text = json_text(v);
    for (size_t i = 0; i < ARRAY_LEN(done); i++)
        if (strcmp(done[i][0], path) == 0 && strcmp(done[i][1], text) == 0)
            return true;
    return false;
}

struct visit {
    const struct flag *flags;
    int argc;
    char **argv;
    struct buf *strict, *others;
};

/* prefix: "" or "authentication." */
static bool visit_members(const struct visit *x, const cJSON *object, const char *prefix,
                          struct error **err)
{
    const cJSON *m;
    cJSON_ArrayForEach (m, object) {
        cleanup_free char *path = mem_printf("%s%s", prefix, m->string);
        cleanup_free char *word = mem_printf(" %s ", path), *inner = mem_printf("%s.", path);
        const struct field *f = fields, *end = fields + ARRAY_LEN(fields);
        while (f < end && strcmp(f->path, path) != 0)
            f++;
        if (cJSON_IsNull(m))
            continue;
        if (f < end) {
            if (!set_flag_from_field(m, f, x->flags, x->argc, x->argv, err))
                return false;
        } else if (is_parent(path)) {
            if (!cJSON_IsObject(m)) {
                wrong_type(m, path, "object", err);
                return false;
            }
            if (!visit_members(x, m, inner, err))
                return false;
        } else if (!*m->string || strchr(m->string, ' ') || !strstr(others_known, word)) {
            add_to(x->strict, "unknown field \"", path, "\"");
        } else if ((*prefix || (strcmp(path, "apiVersion") != 0 && strcmp(path, "kind") != 0)) &&
                   !asks_for_nothing(m, path)) {
            add_to(x->others, "", path, "");
        }
    }
    return true;
}

static bool is_ours(const cJSON *o, struct error **err)
{
    const char *version = json_str_or(o, "apiVersion", ""), *kind = json_str_or(o, "kind", "");
    if (!cJSON_IsObject(o) || !*kind || !*version)
        error_setf(err, "Object '%s' is missing", *kind ? "apiVersion" : "Kind");
    else if (strcmp(version, API_VERSION) != 0 || strcmp(kind, KIND) != 0)
        error_setf(err, "no kind \"%s\" is registered for version \"%s\"", kind, version);
    else
        return true;
    return false;
}

bool config_apply(const char *text, size_t len, const struct flag *flags, int argc, char **argv,
                  struct buf *strict, struct buf *others, struct error **err)
{
    cleanup_buf struct buf twice = {0};
    cleanup_json cJSON *o = yaml_to_json_noting(text, len, &twice, err);
    if (!o || !is_ours(o, err))
        return false;
    if (twice.len)
        add_to(strict, "yaml: unmarshal errors:", buf_str(&twice), "");
    const struct visit x = {flags, argc, argv, strict, others};
    return visit_members(&x, o, "", err);
}

bool config_load(const char *path, const struct flag *flags, int argc, char **argv,
                 struct error **err)
{
    cleanup_buf struct buf text = {0}, strict = {0}, others = {0};
    cleanup_error struct error *failure = NULL;
    if (!buf_read_file(&text, path, &failure)) {
        error_setf(err, "failed to read kubelet config file \"%s\", error: %s", path,
                   error_message(failure));
        return false;
    }
    if (!config_apply(buf_str(&text), text.len, flags, argc, argv, &strict, &others, &failure)) {
        error_setf(err, "failed to load kubelet config file, path: %s, error: failed to decode: %s",
                   path, error_message(failure));
        return false;
    }
    if (strict.len) {
        cleanup_free char *why = mem_printf("strict decoding error: %s", buf_str(&strict));
        log_warn("Using lenient decoding as strict decoding failed", "err", why);
    }
    if (others.len)
        log_warn("The configuration has fields that this kubelet does not use", "path", path,
                 "fields", buf_str(&others));
    return true;
}
