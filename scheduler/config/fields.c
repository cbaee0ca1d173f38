/* The fields of KubeSchedulerConfiguration v1 and of the plugins' arguments, as tables for
 * schema.c. A field that is not listed is refused. One that Kubernetes knows but that does nothing
 * here is marked HARMLESS, and is named in the log when a file sets it. There is no mark for a
 * protective field: it has to be implemented. */
#include "common/base/mem.h"
#include "common/base/text.h"
#include "scheduler/config/schema.h"

/* clang-format off */
#define FIELDS(table)            static const struct field table[]
#define TEXT(n, ...)             {.name = (n), .type = FIELD_TEXT, __VA_ARGS__}
#define TEXTS(n)                 {.name = (n), .type = FIELD_TEXTS}
#define BASE64(n)                {.name = (n), .type = FIELD_BASE64}
#define BOOL(n, ...)             {.name = (n), .type = FIELD_BOOL, __VA_ARGS__}
#define INTEGER(n, lo, hi, ...)  {.name = (n), .type = FIELD_INTEGER, .min = (lo), .max = (hi), __VA_ARGS__}
#define DURATION(n)              {.name = (n), .type = FIELD_DURATION}
#define OBJECT(n, table, ...)    {.name = (n), .type = FIELD_OBJECT, .members = (table), __VA_ARGS__}
#define OBJECTS(n, table, ...)   {.name = (n), .type = FIELD_OBJECTS, .members = (table), __VA_ARGS__}
#define REQUIRED                 .required = true
#define HARMLESS                 .without_effect = true
#define API_VERSION              "kubescheduler.config.k8s.io/v1"
#define TYPE(kind)               TEXT("apiVersion", .choices = API_VERSION), TEXT("kind", .choices = (kind))
#define END                      {0}

/* --- arguments --- */

FIELDS(scored_resource) = {TEXT("name", REQUIRED), INTEGER("weight", 0, 100), END};
FIELDS(balanced_resource) = {TEXT("name", REQUIRED), INTEGER("weight", 0, 1), END};
FIELDS(shape_point) = {INTEGER("utilization", 0, 100), INTEGER("score", 0, 10), END};
FIELDS(ratio) = {OBJECTS("shape", shape_point, REQUIRED), END};
FIELDS(strategy) = {
    TEXT("type", REQUIRED, .choices = "LeastAllocated,MostAllocated,RequestedToCapacityRatio"),
    OBJECTS("resources", scored_resource),
    OBJECT("requestedToCapacityRatio", ratio),
    END,
};
FIELDS(fit) = {
    TYPE("NodeResourcesFitArgs"),
    TEXTS("ignoredResources"),
    TEXTS("ignoredResourceGroups"),
    OBJECT("scoringStrategy", strategy),
    END,
};
FIELDS(balanced) = {
    TYPE("NodeResourcesBalancedAllocationArgs"),
    OBJECTS("resources", balanced_resource),
    END,
};

FIELDS(label_requirement) = {
    TEXT("key", REQUIRED),
    TEXT("operator", REQUIRED, .choices = "In,NotIn,Exists,DoesNotExist,Gt,Lt"),
    TEXTS("values"),
    END,
};
FIELDS(field_requirement) = {
    TEXT("key", REQUIRED, .choices = "metadata.name"),
    TEXT("operator", REQUIRED, .choices = "In,NotIn"),
    TEXTS("values"),
    END,
};
FIELDS(node_term) = {
    OBJECTS("matchExpressions", label_requirement),
    OBJECTS("matchFields", field_requirement),
    END,
};
FIELDS(node_selector) = {OBJECTS("nodeSelectorTerms", node_term, REQUIRED), END};
FIELDS(node_preference) = {INTEGER("weight", 0, INT32_MAX), OBJECT("preference", node_term), END};
FIELDS(added_affinity) = {
    OBJECT("requiredDuringSchedulingIgnoredDuringExecution", node_selector),
    OBJECTS("preferredDuringSchedulingIgnoredDuringExecution", node_preference),
    END,
};
FIELDS(node_affinity) = {TYPE("NodeAffinityArgs"), OBJECT("addedAffinity", added_affinity), END};

FIELDS(constraint) = {
    INTEGER("maxSkew", 1, INT32_MAX, REQUIRED),
    TEXT("topologyKey", REQUIRED),
    TEXT("whenUnsatisfiable", REQUIRED, .choices = "DoNotSchedule,ScheduleAnyway"),
    INTEGER("minDomains", 1, INT32_MAX),
    TEXT("nodeAffinityPolicy", .choices = "Honor,Ignore"),
    TEXT("nodeTaintsPolicy", .choices = "Honor,Ignore"),
    OBJECT("labelSelector", NULL), /* refused with an explanation */
    {.name = "matchLabelKeys", .type = FIELD_TEXTS, HARMLESS}, /* as in kube-scheduler */
    END,
};
FIELDS(spread) = {
    TYPE("PodTopologySpreadArgs"),
    OBJECTS("defaultConstraints", constraint),
    TEXT("defaultingType", .choices = "System,List"),
    END,
};
FIELDS(pod_affinity) = {
    TYPE("InterPodAffinityArgs"),
    INTEGER("hardPodAffinityWeight", 0, 100),
    BOOL("ignorePreferredTermsOfExistingPods"),
    END,
};
FIELDS(preemption) = {
    TYPE("DefaultPreemptionArgs"),
    INTEGER("minCandidateNodesPercentage", 0, 100),
    INTEGER("minCandidateNodesAbsolute", 0, INT32_MAX),
    END,
};
FIELDS(volume_binding) = {
    TYPE("VolumeBindingArgs"),
    INTEGER("bindTimeoutSeconds", 0, INT32_MAX),
    OBJECTS("shape", shape_point),
    END,
};
FIELDS(devices) = {
    TYPE("DynamicResourcesArgs"),
    DURATION("filterTimeout"),
    DURATION("bindingTimeout"),
    END,
};

/* --- the configuration --- */

FIELDS(plugin) = {TEXT("name", REQUIRED), INTEGER("weight", 0, INT32_MAX), END};
FIELDS(plugin_set) = {OBJECTS("enabled", plugin), OBJECTS("disabled", plugin), END};
FIELDS(plugins) = {
    OBJECT("multiPoint", plugin_set), OBJECT("preEnqueue", plugin_set),
    OBJECT("queueSort", plugin_set),  OBJECT("preFilter", plugin_set),
    OBJECT("filter", plugin_set),     OBJECT("postFilter", plugin_set),
    OBJECT("preScore", plugin_set),   OBJECT("score", plugin_set),
    OBJECT("reserve", plugin_set),    OBJECT("permit", plugin_set),
    OBJECT("preBind", plugin_set),    OBJECT("bind", plugin_set),
    OBJECT("postBind", plugin_set),
    OBJECT("placementGenerate", plugin_set, HARMLESS),
    OBJECT("placementScore", plugin_set, HARMLESS),
    OBJECT("podGroupPostFilter", plugin_set, HARMLESS),
    END,
};
FIELDS(plugin_config) = {TEXT("name", REQUIRED), OBJECT("args", NULL), END};
FIELDS(profile) = {
    TEXT("schedulerName"),
    INTEGER("percentageOfNodesToScore", 0, 100),
    OBJECT("plugins", plugins),
    OBJECTS("pluginConfig", plugin_config),
    END,
};

FIELDS(tls) = {
    BOOL("insecure"),   TEXT("serverName"),
    TEXT("certFile"),   TEXT("keyFile"),   TEXT("caFile"),
    BASE64("certData"), BASE64("keyData"), BASE64("caData"),
    END,
};
FIELDS(managed_resource) = {TEXT("name", REQUIRED), BOOL("ignoredByScheduler"), END};
FIELDS(extender) = {
    TEXT("urlPrefix", REQUIRED),
    TEXT("filterVerb"), TEXT("prioritizeVerb"), TEXT("bindVerb"), TEXT("preemptVerb"),
    INTEGER("weight", 0, INT32_MAX),
    BOOL("enableHTTPS"),
    OBJECT("tlsConfig", tls),
    DURATION("httpTimeout"),
    BOOL("nodeCacheCapable"),
    OBJECTS("managedResources", managed_resource),
    BOOL("ignorable"),
    END,
};

FIELDS(election) = {
    BOOL("leaderElect"),
    DURATION("leaseDuration"), DURATION("renewDeadline"), DURATION("retryPeriod"),
    TEXT("resourceLock", .choices = "leases"),
    TEXT("resourceName"), TEXT("resourceNamespace"),
    END,
};
FIELDS(connection) = {
    TEXT("kubeconfig"),
    {.name = "qps", .type = FIELD_NUMBER},
    INTEGER("burst", 0, INT32_MAX),
    TEXT("acceptContentTypes", HARMLESS),
    TEXT("contentType", HARMLESS),
    END,
};
const struct field configuration_fields[] = {
    TEXT("apiVersion", REQUIRED, .choices = API_VERSION),
    TEXT("kind", REQUIRED, .choices = "KubeSchedulerConfiguration"),
    OBJECT("leaderElection", election),
    OBJECT("clientConnection", connection),
    INTEGER("percentageOfNodesToScore", 0, 100),
    INTEGER("podInitialBackoffSeconds", 1, INT32_MAX),
    INTEGER("podMaxBackoffSeconds", 1, INT32_MAX),
    OBJECTS("profiles", profile),
    OBJECTS("extenders", extender),
    INTEGER("parallelism", 1, INT32_MAX, HARMLESS),
    BOOL("enableProfiling", HARMLESS),
    BOOL("enableContentionProfiling", HARMLESS),
    BOOL("delayCacheUntilActive", HARMLESS),
    END,
};
/* clang-format on */

const struct field *schema_of_arguments(const char *name)
{
    static const struct {
        const char *plugin;
        const struct field *fields;
    } tables[] = {
        {"NodeResourcesFit", fit},          {"NodeResourcesBalancedAllocation", balanced},
        {"NodeAffinity", node_affinity},    {"PodTopologySpread", spread},
        {"InterPodAffinity", pod_affinity}, {"DefaultPreemption", preemption},
        {"VolumeBinding", volume_binding},  {"DynamicResources", devices},
    };
    for (size_t i = 0; i < ARRAY_LEN(tables); i++)
        if (same_text(tables[i].plugin, name))
            return tables[i].fields;
    return NULL;
}
