/* Three parts: the names that each kind can use, the usage of pods, Services and claims, and the
 * scopes. Objects of other kinds are only counted; the devices of ResourceClaims are in
 * device_quota.c. */
#include "common/api/quota_usage.h"
#include <string.h>
#include "common/api/conditions.h"
#include "common/api/devices.h"
#include "common/api/pod_qos.h"
#include "common/api/quota.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/text_match.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/program/features.h"

#define BY_STORAGE_CLASS ".storageclass.storage.k8s.io/"
#define COUNTED_BY_NAME  "configmaps,secrets,replicationcontrollers,resourcequotas"

static const int64_t NANO = 1000000000;

/* --- names --- */

static bool is_pod_name(const char *name)
{
    const char *request = text_after(name, "requests."), *limit = text_after(name, "limits.");
    const char *resource = request ? request : name;
    if (request && strchr(request, '/'))
        return !strstr(request, "kubernetes.io/") || text_after(request, DEVICE_CLASS_RESOURCE);
    return same_text(name, "pods") || text_after(resource, "hugepages-") ||
           one_of(limit ? limit : resource, "cpu,memory,ephemeral-storage");
}

static bool is_service_name(const char *name)
{
    return one_of(name, "services,services.nodeports,services.loadbalancers");
}

static bool is_claim_name(const char *name)
{
    return one_of(name, "persistentvolumeclaims,requests.storage") ||
           text_ends_with(name, BY_STORAGE_CLASS "persistentvolumeclaims") ||
           text_ends_with(name, BY_STORAGE_CLASS "requests.storage");
}

static bool is_device_name(const char *name)
{
    return text_ends_with(name, ".deviceclass.resource.k8s.io/devices") ||
           (version_reached(35) && text_after(name, "requests.") && strchr(name, '/'));
}

static char *count_name(const char *group, const char *plural)
{
    return mem_printf("count/%s%s%s", plural, *group ? "." : "", group);
}

bool quota_name_applies(const char *name, const char *group, const char *plural)
{
    cleanup_free char *count = count_name(group, plural);
    if (same_text(name, count))
        return true;
    if (*group)
        return same_text(count, "count/resourceclaims.resource.k8s.io") && is_device_name(name);
    if (same_text(plural, "pods"))
        return is_pod_name(name);
    if (same_text(plural, "services"))
        return is_service_name(name);
    if (same_text(plural, "persistentvolumeclaims"))
        return is_claim_name(name);
    return same_text(name, plural) && one_of(name, COUNTED_BY_NAME);
}

bool quota_name_is_built_in(const char *name)
{
    const char *plural = text_after(name, "count/");
    if (plural)
        return one_of(plural, "pods,services,persistentvolumeclaims," COUNTED_BY_NAME);
    return is_pod_name(name) || is_service_name(name) || is_claim_name(name) ||
           is_device_name(name) || one_of(name, COUNTED_BY_NAME);
}

/* --- usage --- */

static void put_amount(cJSON *usage, const char *name, struct quantity amount)
{
    char text[QUANTITY_TEXT_MAX];
    cJSON_AddStringToObject(usage, name, quantity_print(amount, text));
}

static void put_count(cJSON *usage, const char *name, int64_t count)
{
    put_amount(usage, name, (struct quantity){(__int128)count * NANO, QUANTITY_DECIMAL_SI});
}

bool quota_pod_is_charged(const cJSON *pod)
{
    const char *deleted = json_str(pod, "metadata.deletionTimestamp");
    int64_t micros;
    if (one_of(json_str_or(pod, "status.phase", ""), "Succeeded,Failed"))
        return false;
    return !deleted || !time_parse(deleted, &micros) ||
           time_now_seconds() - micros / 1000000 <
               json_int(pod, "metadata.deletionGracePeriodSeconds", INT64_MAX);
}

/* A container that is being resized holds the larger of its old and new resources, and only the old
 * ones if the new ones can never fit. */
static void apply_statuses(cJSON *containers, const cJSON *statuses, bool is_infeasible,
                           bool only_sidecars)
{
    cleanup_json_index struct json_index index = {0};
    cJSON *container;
    cJSON_ArrayForEach (container, containers) {
        const cJSON *status =
            json_index_find(&index, statuses, "name", json_str_or(container, "name", ""));
        const cJSON *actual = json_get(status, "resources");
        if (!actual || (only_sidecars && !json_get(container, "restartPolicy")))
            continue;
        if (is_infeasible)
            json_remove(container, "resources");
        cJSON *requests = json_ensure_object(container, "resources.requests");
        quota_keep_larger(requests, json_get(actual, "requests"));
        quota_keep_larger(requests, json_get(status, "allocatedResources"));
        quota_keep_larger(json_ensure_object(container, "resources.limits"),
                          json_get(actual, "limits"));
    }
}

/* A new pod that has only a spec, with the resources that the pod holds. */
static cJSON *pod_as_held(const cJSON *pod)
{
    const cJSON *status = json_get(pod, "status");
    const cJSON *pending = condition_find(json_get(status, "conditions"), "PodResizePending");
    bool is_infeasible = same_text(json_str_or(pending, "reason", ""), "Infeasible");
    cJSON *held = cJSON_CreateObject(), *spec = json_ensure_object(held, "spec");
    static const char *const fields[] = {"containers", "initContainers", "resources", "overhead"};
    for (size_t i = 0; i < ARRAY_LEN(fields); i++)
        if (json_get(json_get(pod, "spec"), fields[i]))
            json_map_set(spec, fields[i], json_dup(json_get(json_get(pod, "spec"), fields[i])));
    apply_statuses(json_get(spec, "containers"), json_get(status, "containerStatuses"),
                   is_infeasible, false);
    apply_statuses(json_get(spec, "initContainers"), json_get(status, "initContainerStatuses"),
                   is_infeasible, true);
    return held;
}

static void put_pod_amounts(cJSON *usage, const cJSON *pod, const char *list)
{
    cleanup_json cJSON *amounts = quota_pod_amounts(pod, list);
    const cJSON *amount;
    cJSON_ArrayForEach (amount, amounts) {
        cleanup_free char *name = mem_printf("%s.%s", list, amount->string);
        if (is_pod_name(name))
            cJSON_AddStringToObject(usage, name, amount->valuestring);
        /* "cpu" is another name of "requests.cpu". */
        if (same_text(list, "requests") && !strchr(name, '/'))
            cJSON_AddStringToObject(usage, amount->string, amount->valuestring);
    }
}

static void put_pod(cJSON *usage, const cJSON *pod)
{
    if (!quota_pod_is_charged(pod))
        return;
    bool has_started = json_path(pod, "status.containerStatuses") != NULL;
    cleanup_json cJSON *held = has_started ? pod_as_held(pod) : NULL;
    put_count(usage, "pods", 1);
    put_pod_amounts(usage, held ? held : pod, "requests");
    put_pod_amounts(usage, held ? held : pod, "limits");
}

static void put_service(cJSON *usage, const cJSON *service)
{
    const char *type = json_str_or(service, "spec.type", "");
    bool is_balancer = same_text(type, "LoadBalancer");
    bool allocates = !is_balancer || json_bool(service, "spec.allocateLoadBalancerNodePorts", true);
    int64_t node_ports = 0;
    const cJSON *port;
    cJSON_ArrayForEach (port, json_path(service, "spec.ports"))
        node_ports += allocates || json_int(port, "nodePort", 0);
    put_count(usage, "services", 1);
    put_count(usage, "services.loadbalancers", is_balancer);
    put_count(usage, "services.nodeports",
              is_balancer || same_text(type, "NodePort") ? node_ports : 0);
}

static void put_claim(cJSON *usage, const cJSON *claim)
{
    struct quantity size = {0}, allocated;
    if (quota_amount(json_path(claim, "spec.resources.requests"), "storage", &size) &&
        quota_amount(json_path(claim, "status.allocatedResources"), "storage", &allocated) &&
        allocated.nano > size.nano)
        size = allocated;
    size.nano = (__int128)quantity_value(size) * NANO;
    put_count(usage, "persistentvolumeclaims", 1);
    put_amount(usage, "requests.storage", size);
    const char *class = json_map_str(json_path(claim, "metadata.annotations"),
                                     "volume.beta.kubernetes.io/storage-class");
    class = class ? class : json_str_or(claim, "spec.storageClassName", "");
    if (!*class)
        return;
    cleanup_free char *claims = mem_printf("%s" BY_STORAGE_CLASS "persistentvolumeclaims", class);
    cleanup_free char *sizes = mem_printf("%s" BY_STORAGE_CLASS "requests.storage", class);
    put_count(usage, claims, 1);
    put_amount(usage, sizes, size);
}

void quota_add_usage(const char *group, const char *plural, const cJSON *object, cJSON *used)
{
    cleanup_free char *name = count_name(group, plural);
    cleanup_json cJSON *usage = cJSON_CreateObject();
    put_count(usage, name, 1);
    if (same_text(name, "count/pods"))
        put_pod(usage, object);
    else if (same_text(name, "count/services"))
        put_service(usage, object);
    else if (same_text(name, "count/persistentvolumeclaims"))
        put_claim(usage, object);
    else if (!*group && one_of(plural, COUNTED_BY_NAME))
        put_count(usage, plural, 1);
    quota_sum(used, usage, NULL, false);
}

/* --- scopes --- */

static bool names_namespaces(const cJSON *term)
{
    return cJSON_GetArraySize(json_get(term, "namespaces")) || json_get(term, "namespaceSelector");
}

static bool crosses_namespaces(const cJSON *affinity)
{
    const cJSON *term;
    cJSON_ArrayForEach (term, json_get(affinity, "requiredDuringSchedulingIgnoredDuringExecution"))
        if (names_namespaces(term))
            return true;
    cJSON_ArrayForEach (term, json_get(affinity, "preferredDuringSchedulingIgnoredDuringExecution"))
        if (names_namespaces(json_get(term, "podAffinityTerm")))
            return true;
    return false;
}

/* requirement: of a scope selector; NULL means Exists. class: "" is none. */
static bool class_matches(const cJSON *requirement, const char *class)
{
    const char *op = json_str_or(requirement, "operator", "Exists");
    bool is_listed = *class && json_has_str(json_get(requirement, "values"), class);
    if (one_of(op, "In,NotIn"))
        return is_listed == same_text(op, "In");
    return (*class != 0) == same_text(op, "Exists");
}

static bool pod_matches(const char *scope, const cJSON *requirement, const cJSON *pod)
{
    if (one_of(scope, "Terminating,NotTerminating"))
        return cJSON_IsNumber(json_path(pod, "spec.activeDeadlineSeconds")) ==
               same_text(scope, "Terminating");
    if (one_of(scope, "BestEffort,NotBestEffort"))
        return same_text(pod_qos_class(pod), "BestEffort") == same_text(scope, "BestEffort");
    if (same_text(scope, "CrossNamespacePodAffinity"))
        return crosses_namespaces(json_path(pod, "spec.affinity.podAffinity")) ||
               crosses_namespaces(json_path(pod, "spec.affinity.podAntiAffinity"));
    return same_text(scope, "PriorityClass") &&
           class_matches(requirement, json_str_or(pod, "spec.priorityClassName", ""));
}

/* A claim that is being modified has several classes, and one of them must match. */
static bool claim_matches_scope(const char *scope, const cJSON *requirement, const cJSON *claim)
{
    static const char *const paths[] = {
        "spec.volumeAttributesClassName", "status.currentVolumeAttributesClassName",
        "status.modifyVolumeStatus.targetVolumeAttributesClassName"};
    bool has_class = false;
    if (!same_text(scope, "VolumeAttributesClass"))
        return false;
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        const char *class = json_str_or(claim, paths[i], "");
        if (*class && class_matches(requirement, class))
            return true;
        has_class = has_class || *class;
    }
    return !has_class && class_matches(requirement, "");
}

static bool scope_matches(const char *scope, const cJSON *requirement, const char *plural,
                          const cJSON *object)
{
    if (same_text(plural, "pods"))
        return pod_matches(scope, requirement, object);
    return same_text(plural, "persistentvolumeclaims") &&
           claim_matches_scope(scope, requirement, object);
}

bool quota_scope_matches(const cJSON *requirement, const char *group, const char *plural,
                         const cJSON *object)
{
    return !*group &&
           scope_matches(json_str_or(requirement, "scopeName", ""), requirement, plural, object);
}

bool quota_in_scope(const cJSON *quota, const char *group, const char *plural, const cJSON *object)
{
    const cJSON *each;
    cJSON_ArrayForEach (each, json_path(quota, "spec.scopes"))
        if (*group || !cJSON_IsString(each) ||
            !scope_matches(each->valuestring, NULL, plural, object))
            return false;
    cJSON_ArrayForEach (each, json_path(quota, "spec.scopeSelector.matchExpressions"))
        if (!quota_scope_matches(each, group, plural, object))
            return false;
    return true;
}
