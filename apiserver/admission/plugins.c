#include "apiserver/admission/plugins.h"
#include <string.h>
#include "apiserver/admission/event_rate_limit.h"
#include "apiserver/admission/pod_security.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/yaml.h"

static const char *const names[PLUGINS_COUNT] = {
    [CERTIFICATE_APPROVAL] = "CertificateApproval",
    [CERTIFICATE_SIGNING] = "CertificateSigning",
    [CERTIFICATE_SUBJECT_RESTRICTION] = "CertificateSubjectRestriction",
    [CLUSTER_TRUST_BUNDLE_ATTEST] = "ClusterTrustBundleAttest",
    [DEFAULT_INGRESS_CLASS] = "DefaultIngressClass",
    [DEFAULT_STORAGE_CLASS] = "DefaultStorageClass",
    [DEFAULT_TOLERATION_SECONDS] = "DefaultTolerationSeconds",
    [LIMIT_RANGER] = "LimitRanger",
    [MUTATING_ADMISSION_POLICY] = "MutatingAdmissionPolicy",
    [MUTATING_ADMISSION_WEBHOOK] = "MutatingAdmissionWebhook",
    [NAMESPACE_LIFECYCLE] = "NamespaceLifecycle",
    [NODE_RESTRICTION] = "NodeRestriction",
    [PERSISTENT_VOLUME_CLAIM_RESIZE] = "PersistentVolumeClaimResize",
    [POD_SECURITY] = "PodSecurity",
    [PRIORITY] = "Priority",
    [RESOURCE_QUOTA] = "ResourceQuota",
    [RUNTIME_CLASS] = "RuntimeClass",
    [SERVICE_ACCOUNT] = "ServiceAccount",
    [STORAGE_OBJECT_IN_USE_PROTECTION] = "StorageObjectInUseProtection",
    [TAINT_NODES_BY_CONDITION] = "TaintNodesByCondition",
    [VALIDATING_ADMISSION_POLICY] = "ValidatingAdmissionPolicy",
    [VALIDATING_ADMISSION_WEBHOOK] = "ValidatingAdmissionWebhook",
    [ALWAYS_PULL_IMAGES] = "AlwaysPullImages",
    [DENY_SERVICE_EXTERNAL_IPS] = "DenyServiceExternalIPs",
    [EVENT_RATE_LIMIT] = "EventRateLimit",
};
/* On by default in Kubernetes, so that many name them; here they have nothing to do. */
static const char idle[] = "AlwaysAdmit,PodTopologyLabels";

/* Constant after admission_configure(). */
static bool off[PLUGINS_COUNT] = {
    [ALWAYS_PULL_IMAGES] = true, [DENY_SERVICE_EXTERNAL_IPS] = true, [EVENT_RATE_LIMIT] = true};

bool admission_runs(enum admission_plugin plugin)
{
    return !off[plugin];
}

static bool switch_plugins(const char *list, bool on, struct error **err)
{
    cleanup_free char *copy = mem_strdup(list ? list : "");
    char *save = NULL;
    for (char *name = strtok_r(copy, ",", &save); name; name = strtok_r(NULL, ",", &save)) {
        size_t i = 0;
        while (i < PLUGINS_COUNT && strcmp(names[i], name) != 0)
            i++;
        if (i < PLUGINS_COUNT) {
            off[i] = !on;
        } else if (one_of(name, idle)) {
            log_warn("Ignoring an admission plugin that is not implemented", "plugin", name);
        } else {
            error_setf(err, "--%s-admission-plugins: plugin \"%s\" is unknown",
                       on ? "enable" : "disable", name);
            return false;
        }
    }
    return true;
}

/* --- the file --- */

static cJSON *load_yaml(const char *path, struct error **err)
{
    cleanup_buf struct buf text = {0};
    cJSON *document =
        buf_read_file(&text, path, err) ? yaml_to_json(buf_str(&text), text.len, err) : NULL;
    if (!document)
        error_wrap(err, "read %s", path);
    return document;
}

/* A plug-in's part: in the file, or in another one that it names by a path relative to itself. */
static cJSON *configuration_of(const cJSON *plugin, const char *config_file, struct error **err)
{
    const cJSON *here = json_get(plugin, "configuration");
    const char *path = json_str_or(plugin, "path", ""), *slash = strrchr(config_file, '/');
    if (here || !*path)
        return here ? json_dup(here) : cJSON_CreateObject();
    cleanup_free char *whole =
        *path == '/' || !slash
            ? mem_strdup(path)
            : mem_printf("%.*s/%s", (int)(slash - config_file), config_file, path);
    return load_yaml(whole, err);
}

static bool configure_from_file(const char *path, struct error **err)
{
    cleanup_json cJSON *document = load_yaml(path, err);
    const cJSON *plugin;
    if (!document)
        return false;
    if (strcmp(json_str_or(document, "kind", ""), "AdmissionConfiguration") != 0) {
        error_setf(err, "%s is not an AdmissionConfiguration", path);
        return false;
    }
    cJSON_ArrayForEach (plugin, json_get(document, "plugins")) {
        const char *name = json_str_or(plugin, "name", "");
        cleanup_json cJSON *configuration = configuration_of(plugin, path, err);
        bool ok = configuration != NULL;
        if (ok && !strcmp(name, names[EVENT_RATE_LIMIT]))
            ok = event_rate_limit_configure(configuration, err);
        else if (ok && !strcmp(name, names[POD_SECURITY]))
            ok = pod_security_configure(configuration, err);
        else if (ok)
            log_warn("Ignoring the configuration of an admission plugin", "plugin", name);
        if (!ok) {
            error_wrap(err, "%s: plugin \"%s\"", path, name);
            return false;
        }
    }
    return true;
}

bool admission_configure(const char *enable, const char *disable, const char *config_file,
                         struct error **err)
{
    if (!switch_plugins(enable, true, err) || !switch_plugins(disable, false, err) ||
        (config_file && *config_file && !configure_from_file(config_file, err)))
        return false;
    if (admission_runs(EVENT_RATE_LIMIT) && !event_rate_limit_is_configured()) {
        error_setf(err, "EventRateLimit needs its limits in --admission-control-config-file");
        return false;
    }
    return true;
}
