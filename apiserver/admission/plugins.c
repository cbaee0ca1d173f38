/* The names of the admission plugins, and which of them run. The flags are applied first. Then the
 * configuration file is split into one part for each plugin, and the plugins that run read theirs.
 * A part that none has read causes a warning. */
#include "apiserver/admission/plugins.h"
#include <string.h>
#include "apiserver/admission/configured.h"
#include "apiserver/admission/event_rate_limit.h"
#include "apiserver/admission/limited_resources.h"
#include "apiserver/admission/manifests.h"
#include "apiserver/admission/pod_security.h"
#include "apiserver/config/config_file.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/yaml.h"
#include "common/program/features.h"
#include "common/program/unenforced.h"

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
    [NODE_DECLARED_FEATURE_VALIDATOR] = "NodeDeclaredFeatureValidator",
    [NODE_RESTRICTION] = "NodeRestriction",
    [PERSISTENT_VOLUME_CLAIM_RESIZE] = "PersistentVolumeClaimResize",
    [POD_RESIZE_VALIDATOR] = "PodResizeValidator",
    [POD_SECURITY] = "PodSecurity",
    [POD_TOPOLOGY_LABELS] = "PodTopologyLabels",
    [PRIORITY] = "Priority",
    [RESOURCE_QUOTA] = "ResourceQuota",
    [RUNTIME_CLASS] = "RuntimeClass",
    [SERVICE_ACCOUNT] = "ServiceAccount",
    [STORAGE_OBJECT_IN_USE_PROTECTION] = "StorageObjectInUseProtection",
    [TAINT_NODES_BY_CONDITION] = "TaintNodesByCondition",
    [VALIDATING_ADMISSION_POLICY] = "ValidatingAdmissionPolicy",
    [VALIDATING_ADMISSION_WEBHOOK] = "ValidatingAdmissionWebhook",
    [ALWAYS_ADMIT] = "AlwaysAdmit",
    [ALWAYS_DENY] = "AlwaysDeny",
    [ALWAYS_PULL_IMAGES] = "AlwaysPullImages",
    [DENY_SERVICE_EXTERNAL_IPS] = "DenyServiceExternalIPs",
    [EVENT_RATE_LIMIT] = "EventRateLimit",
    [EXTENDED_RESOURCE_TOLERATION] = "ExtendedResourceToleration",
    [IMAGE_POLICY_WEBHOOK] = "ImagePolicyWebhook",
    [LIMIT_POD_HARD_ANTI_AFFINITY_TOPOLOGY] = "LimitPodHardAntiAffinityTopology",
    [NAMESPACE_AUTO_PROVISION] = "NamespaceAutoProvision",
    [NAMESPACE_EXISTS] = "NamespaceExists",
    [OWNER_REFERENCES_PERMISSION_ENFORCEMENT] = "OwnerReferencesPermissionEnforcement",
    [POD_NODE_SELECTOR] = "PodNodeSelector",
    [POD_TOLERATION_RESTRICTION] = "PodTolerationRestriction",
};
/* On by default in Kubernetes 1.36, so a complete list of plugins names them. They do nothing while
 * the feature gate GenericWorkload is off, and Skiff cannot turn it on. */
static const char idle[] = "JobValidation,PodGroupProtection,PodGroupWorkloadExists";

/* Constant after admission_configure(). */
static enum { AS_BY_DEFAULT, ENABLED, DISABLED } state[PLUGINS_COUNT];

static const enum feature gates[PLUGINS_COUNT] = {
    [MUTATING_ADMISSION_POLICY] = FEATURE_MutatingAdmissionPolicy,
    [POD_TOPOLOGY_LABELS] = FEATURE_PodTopologyLabelsAdmission,
};

bool admission_runs(enum admission_plugin plugin)
{
    if (!feature_enabled(gates[plugin]))
        return false;
    return state[plugin] == AS_BY_DEFAULT ? plugin < FIRST_OPTIONAL_PLUGIN
                                          : state[plugin] == ENABLED;
}

static bool switch_plugins(const char *flag, const char *list, bool on, struct error **err)
{
    cleanup_free char *copy = mem_strdup(list ? list : "");
    char *save = NULL;
    for (char *name = strtok_r(copy, ",", &save); name; name = strtok_r(NULL, ",", &save)) {
        size_t i = 0;
        while (i < PLUGINS_COUNT && strcmp(names[i], name) != 0)
            i++;
        if (i < PLUGINS_COUNT) {
            state[i] = on ? ENABLED : DISABLED;
        } else if (!one_of(name, idle)) {
            error_setf(err, "--%s: plugin \"%s\" is unknown", flag, name);
            return false;
        }
    }
    return true;
}

static bool choose_plugins(const struct admission_flags *flags, struct error **err)
{
    if (!flags->only)
        return switch_plugins("enable-admission-plugins", flags->enable, true, err) &&
               switch_plugins("disable-admission-plugins", flags->disable, false, err);
    if (flags->enable || flags->disable) {
        error_setf(err, "admission-control and enable-admission-plugins/disable-admission-plugins "
                        "flags are mutually exclusive");
        return false;
    }
    for (size_t i = 0; i < PLUGINS_COUNT; i++)
        state[i] = DISABLED;
    return switch_plugins("admission-control", flags->only, true, err);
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
    if (cJSON_IsNull(here) && *path)
        here = NULL;
    if (here || !*path)
        return here ? json_dup(here) : cJSON_CreateObject();
    cleanup_free char *whole =
        *path == '/' || !slash
            ? mem_strdup(path)
            : mem_printf("%.*s/%s", (int)(slash - config_file), config_file, path);
    return load_yaml(whole, err);
}

/* A mistyped field would leave the default, which allows everything. */
#define FILE_SHAPE                                                                                 \
    "{apiVersion: string, kind: string, plugins: [{name: string, path: string, configuration: any}]}"
#define POD_SECURITY_SHAPE                                                                         \
    "{apiVersion: string, kind: string, defaults: {enforce: string, enforce-version: string, "     \
    "audit: string, audit-version: string, warn: string, warn-version: string}, "                  \
    "exemptions: {usernames: [string], namespaces: [string], runtimeClasses: [string]}}"

static bool has_shape(const cJSON *value, const char *name, const char *shape, struct error **err)
{
    cleanup_field_errors struct field_errors errors = {0};
    cleanup_json cJSON *copy = json_dup(value);
    if (!cJSON_IsNull(copy))
        config_check_shape(&errors, PATH_ROOT(name), copy, shape);
    return config_is_valid(&errors, err);
}

static bool configure_pod_security(const cJSON *configuration, struct error **err)
{
    return has_shape(configuration, "configuration", POD_SECURITY_SHAPE, err) &&
           pod_security_configure(configuration, err);
}

#define RESOURCE_QUOTA_SHAPE                                                                       \
    "{apiVersion: string, kind: string, limitedResources: [{apiGroup: string, resource: string, "  \
    "matchContains: [string], matchScopes: [{scopeName: string, operator: string, "                \
    "values: [string]}]}]}"

static bool configure_resource_quota(const cJSON *configuration, struct error **err)
{
    return has_shape(configuration, "configuration", RESOURCE_QUOTA_SHAPE, err) &&
           limited_resources_configure(configuration, err);
}

static const struct configurable {
    enum admission_plugin plugin;
    bool (*configure)(const cJSON *configuration, struct error **err);
    bool needs_configuration;
    const char *legacy_key; /* with this member, the whole file is the plugin's configuration */
} configurable[] = {
    {EVENT_RATE_LIMIT, event_rate_limit_configure, true, NULL},
    {IMAGE_POLICY_WEBHOOK, image_policy_configure, true, "imagePolicy"},
    {POD_NODE_SELECTOR, node_selector_configure, false, "podNodeSelectorPluginConfig"},
    {POD_SECURITY, configure_pod_security, false, NULL},
    {POD_TOLERATION_RESTRICTION, toleration_restriction_configure, false, NULL},
    {RESOURCE_QUOTA, configure_resource_quota, false, NULL},
};

/* Adds each plugin's configuration to `parts`, under the plugin's name. */
static bool read_config_file(const char *path, cJSON *parts, struct error **err)
{
    cleanup_json cJSON *document = load_yaml(path, err);
    const cJSON *plugin;
    if (!document)
        return false;
    if (strcmp(json_str_or(document, "kind", ""), "AdmissionConfiguration") != 0) {
        for (size_t i = 0; i < ARRAY_LEN(configurable); i++)
            if (configurable[i].legacy_key && json_get(document, configurable[i].legacy_key))
                json_map_set(parts, names[configurable[i].plugin], json_dup(document));
        if (!parts->child)
            error_setf(err, "%s is not an AdmissionConfiguration", path);
        return parts->child != NULL;
    }
    if (!has_shape(document, "AdmissionConfiguration", FILE_SHAPE, err))
        return false;
    cJSON_ArrayForEach (plugin, json_get(document, "plugins")) {
        const char *name = json_str_or(plugin, "name", "");
        cJSON *configuration = configuration_of(plugin, path, err);
        if (!configuration) {
            error_wrap(err, "%s: plugin \"%s\"", path, name);
            return false;
        }
        json_map_set(parts, name, configuration);
    }
    return true;
}

/* Removes the plugin's part from `parts`. */
static bool configure_plugin(const struct configurable *c, cJSON *parts, struct error **err)
{
    const char *name = names[c->plugin];
    cleanup_json cJSON *part = cJSON_DetachItemFromObjectCaseSensitive(parts, name);
    if (part ? c->configure(part, err) : !c->needs_configuration)
        return true;
    if (!part)
        error_setf(err, "no config specified");
    error_wrap(err, "--admission-control-config-file: plugin \"%s\"", name);
    return false;
}

/* Removes the parts that name a directory of manifests. */
static bool configure_manifests(cJSON *parts, struct error **err)
{
    for (enum admission_plugin i = 0; i < PLUGINS_COUNT; i++) {
        const cJSON *part = json_get(parts, names[i]);
        if (!admission_runs(i) || !json_get(part, "staticManifestsDir"))
            continue;
        if (!manifests_configure(names[i], part, err)) {
            error_wrap(err, "--admission-control-config-file: plugin \"%s\"", names[i]);
            return false;
        }
        json_remove(parts, names[i]);
    }
    return true;
}

/* Kubernetes does not read the configuration of a plugin that is off either. */
static void report_unused(const cJSON *part)
{
    enum admission_plugin plugin = 0;
    while (plugin < PLUGINS_COUNT && !same_text(names[plugin], part->string))
        plugin++;
    cleanup_free char *setting = mem_printf("the admission configuration of %s", part->string);
    if (plugin == PLUGINS_COUNT)
        unenforced_report(setting, "No plugin has this name; if it is mistyped, defaults apply");
    else if (admission_runs(plugin) && *json_str_or(part, "kubeConfigFile", ""))
        unenforced_report(setting, "The plugin runs without kubeConfigFile");
    else
        log_warn("Ignoring the configuration of an admission plugin", "plugin", part->string);
}

bool admission_configure(const struct admission_flags *flags, struct error **err)
{
    const char *path = flags->config_file;
    cleanup_json cJSON *parts = cJSON_CreateObject();
    if (!choose_plugins(flags, err) || (path && *path && !read_config_file(path, parts, err)))
        return false;
    for (size_t i = 0; i < ARRAY_LEN(configurable); i++)
        if (admission_runs(configurable[i].plugin) &&
            !configure_plugin(&configurable[i], parts, err))
            return false;
    if (!configure_manifests(parts, err))
        return false;
    for (const cJSON *part = parts->child; part; part = part->next)
        report_unused(part);
    if (!admission_runs(NAMESPACE_LIFECYCLE))
        log_warn("NamespaceLifecycle is disabled, so objects can outlive their namespace");
    return true;
}
