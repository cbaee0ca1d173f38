/* The kubelet's admission checks: shutdown, OS, node pressure, sysctls, security features and node
 * affinity, then room beside the pods already admitted. They only give a reason and a message;
 * manager.c fails the pod, and runs the check for room for one pod at a time. */
#include "kubelet/pod/admit.h"
#include <string.h>
#include <unistd.h>
#include "common/base/text.h"
#include "common/api/apparmor.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/node_selector.h"
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "common/api/taints.h"
#include "common/base/saturate.h"
#include "common/pod/declared_features.h"
#include "common/program/features.h"
#include "kubelet/cgroup/usage.h"
#include "kubelet/pod/host_ports.h"
#include "kubelet/pod/pod.h"
#include "kubelet/thresholds.h"

/* --- sysctls: https://kubernetes.io/docs/tasks/administer-cluster/sysctl-cluster/ --- */

bool admit_sysctl_is_safe(const char *name)
{
    static const char *const safe[] = {
        "kernel.shm_rmid_forced",
        "net.ipv4.ip_local_port_range",
        "net.ipv4.tcp_syncookies",
        "net.ipv4.ping_group_range",
        "net.ipv4.ip_unprivileged_port_start",
        "net.ipv4.ip_local_reserved_ports",
        "net.ipv4.tcp_keepalive_time",
        "net.ipv4.tcp_fin_timeout",
        "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes",
        "net.ipv4.tcp_rmem",
        "net.ipv4.tcp_wmem",
    };
    for (size_t i = 0; i < ARRAY_LEN(safe); i++)
        if (strcmp(name, safe[i]) == 0)
            return true;
    return version_reached(37) && one_of(name, "net.ipv4.tcp_notsent_lowat,net.ipv4.tcp_slow_start_after_idle");
}

static bool listed(const char *name, const char *allowed)
{
    cleanup_free char *copy = mem_strdup(allowed ? allowed : "");
    char *save = NULL;
    for (char *p = strtok_r(copy, ", ", &save); p; p = strtok_r(NULL, ", ", &save)) {
        size_t n = strlen(p);
        bool prefix = n && p[n - 1] == '*';
        if (prefix ? strncmp(name, p, n - 1) == 0 : strcmp(name, p) == 0)
            return true;
    }
    return false;
}

/* In a namespace of the pod's own? Others would change the node. */
static bool is_namespaced(const char *name, bool *network)
{
    *network = strncmp(name, "net.", 4) == 0;
    static const char *const ipc[] = {"kernel.sem", "kernel.shm", "kernel.msg", "fs.mqueue."};
    for (size_t i = 0; i < ARRAY_LEN(ipc); i++)
        if (strncmp(name, ipc[i], strlen(ipc[i])) == 0)
            return true;
    return *network;
}

char *admit_sysctls(const cJSON *pod, const char *allowed)
{
    const cJSON *s;
    cJSON_ArrayForEach(s, json_path(pod, "spec.securityContext.sysctls"))
    {
        cleanup_free char *name = sysctl_with_dots(json_str_or(s, "name", ""));
        bool network;
        if (!is_namespaced(name, &network) ||
            (!admit_sysctl_is_safe(name) && !listed(name, allowed)))
            return mem_printf("forbidden sysctl: \"%s\" not allowlisted", name);
        if (network && pod_host_network(pod))
            return mem_printf("forbidden sysctl: \"%s\" not allowed with host net enabled", name);
        if (!network && json_bool(pod, "spec.hostIPC", false))
            return mem_printf("forbidden sysctl: \"%s\" not allowed with host ipc enabled", name);
    }
    return NULL;
}

/* --- AppArmor --- */

static bool apparmor_is_enabled(void)
{
    cleanup_buf struct buf enabled = {0};
    return access("/sys/kernel/security/apparmor", F_OK) == 0 &&
           buf_read_file(&enabled, "/sys/module/apparmor/parameters/enabled", NULL) &&
           *buf_str(&enabled) == 'Y';
}

static char *admit_apparmor(const cJSON *pod)
{
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(pod, &all);
    for (size_t i = 0; i < all.count; i++) {
        cleanup_json cJSON *profile = apparmor_effective_profile(pod, all.items[i].spec);
        if (strcmp(json_str_or(profile, "type", "Unconfined"), "Unconfined") == 0)
            continue;
        if (!apparmor_is_enabled())
            return mem_strdup("Cannot enforce AppArmor: AppArmor is not enabled on the host");
        const char *name = json_str(profile, "localhostProfile");
        if (name && text_is_blank(name))
            return mem_strdup("Cannot enforce AppArmor: invalid empty AppArmor profile name");
    }
    return NULL;
}

/* --- what the scheduler would have seen to, for pods that name their node themselves --- */

static char *node_unfit(const struct kubelet *k, const cJSON *pod, const char **reason)
{
    cleanup_object struct kube_object *node = k->agent ? k->node_object(k->agent) : NULL;
    if (!node)
        return NULL; /* not known yet */
    *reason = "NodeAffinity";
    if (!node_suits_pod(json_get(pod, "spec"), json_path(node->json, "metadata.labels"), k->node_name))
        return mem_strdup("Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector");
    *reason = "TaintToleration";
    if (untolerated_taint(json_path(node->json, "spec.taints"), json_path(pod, "spec.tolerations"), true))
        return mem_strdup("Predicate TaintToleration failed: node(s) had taints that the pod didn't tolerate");
    return NULL;
}

/* Returns the rejection message; "OutOf<resource>" goes to *reason. */
static char *out_of(const char *resource, int64_t requested, int64_t used, int64_t capacity, char **reason)
{
    *reason = mem_printf("OutOf%s", resource);
    return mem_printf("Node didn't have enough resource: %s, requested: %lld, used: %lld, capacity: %lld", resource,
                      (long long)requested, (long long)used, (long long)capacity);
}

static bool is_counted_in_bytes(const char *resource)
{
    return strncmp(resource, "hugepages-", 10) == 0 || strcmp(resource, "ephemeral-storage") == 0;
}

char *admit_hugepages(const cJSON *pod, const cJSON *used, const cJSON *capacity, char **reason)
{
    cleanup_json cJSON *own = quota_pod_amounts(pod, "requests");
    const cJSON *r;
    cJSON_ArrayForEach(r, own)
    {
        if (!is_counted_in_bytes(r->string))
            continue;
        int64_t want = quantity_text_value(json_map_str(own, r->string));
        int64_t taken = quantity_text_value(json_map_str(used, r->string));
        int64_t all = quantity_text_value(json_map_str(capacity, r->string));
        if (want <= 0 || saturating_add(want, taken) <= all)
            continue;
        return out_of(r->string, want, taken, all, reason);
    }
    return NULL;
}

/* The huge pages and ephemeral storage that the node has, and what its other pods asked for. */
static char *bytes_missing(struct kubelet *k, const struct pod *p, const cJSON *pod, char **reason)
{
    cleanup_json cJSON *own = quota_pod_amounts(pod, "requests");
    const cJSON *r;
    bool any = false;
    cJSON_ArrayForEach(r, own)
    {
        any = any || is_counted_in_bytes(r->string);
    }
    if (!any)
        return NULL;
    cleanup_json cJSON *used = cJSON_CreateObject();
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i]; i++) {
        pthread_mutex_lock(&list[i]->lock);
        if (list[i] != p && list[i]->admitted && !list[i]->resources_released &&
            !pod_is_terminal(list[i]->object->json)) {
            cleanup_json cJSON *requests = quota_pod_amounts(list[i]->object->json, "requests");
            quota_sum(used, requests, NULL, false);
        }
        pthread_mutex_unlock(&list[i]->lock);
    }
    pods_free_list(list);
    cleanup_json cJSON *capacity = cJSON_CreateObject();
    node_add_hugepages(capacity);
    cleanup_free char *storage = mem_printf("%lld", (long long)(k->allocatable_ephemeral > 0 ? k->allocatable_ephemeral : INT64_MAX));
    json_map_set_str(capacity, "ephemeral-storage", storage);
    return admit_hugepages(pod, used, capacity, reason);
}

/* A pod that has left the API is about to give its ports up, and the scheduler counts them as free. */
static bool host_port_is_taken(struct kubelet *k, const struct pod *p, const cJSON *pod)
{
    bool taken = false;
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i] && !taken; i++) {
        pthread_mutex_lock(&list[i]->lock);
        taken = list[i] != p && list[i]->admitted && !list[i]->resources_released && !list[i]->removed &&
                !pod_is_terminal(list[i]->object->json) && host_ports_conflict(pod, list[i]->object->json);
        pthread_mutex_unlock(&list[i]->lock);
    }
    pods_free_list(list);
    return taken;
}

char *admit_resources(struct kubelet *k, const struct pod *p, const cJSON *pod, char **reason)
{
    struct pod_resources own, used;
    pod_effective_resources(pod, &own);
    int64_t pods;
    pods_used(k, p, &pods, &used);
    const struct {
        const char *name;
        int64_t own, used, capacity;
    } limits[] = {
        {"pods", 1, pods, k->max_pods},
        {"cpu", own.cpu_request_milli, used.cpu_request_milli, k->allocatable_cpu_milli},
        {"memory", own.memory_request, used.memory_request, k->allocatable_memory},
    };
    for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
        if (limits[i].own > 0 && limits[i].capacity > 0 && saturating_add(limits[i].own, limits[i].used) > limits[i].capacity)
            return out_of(limits[i].name, limits[i].own, limits[i].used, limits[i].capacity, reason);
    }
    if (host_port_is_taken(k, p, pod)) {
        *reason = mem_strdup("NodePorts");
        return mem_strdup("Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports");
    }
    return bytes_missing(k, p, pod, reason);
}

char *admit_refuses(const struct kubelet *k, const cJSON *pod, const char **reason)
{
    if (atomic_load(&k->shutting_down)) {
        *reason = "NodeShutdown";
        return mem_strdup("Pod was rejected as the node is shutting down.");
    }
    *reason = "PodOSNotSupported";
    if (strcmp(json_str_or(pod, "spec.os.name", "linux"), "linux") != 0)
        return mem_strdup("Failed to admit pod as the OS field doesn't match node OS");
    *reason = "Evicted";
    char *why = pod_refused_under_pressure(pod, atomic_load(&k->pressure));
    if (why)
        return why;
    *reason = "SysctlForbidden";
    why = admit_sysctls(pod, k->allowed_sysctls);
    if (why)
        return why;
    *reason = "SupplementalGroupsPolicyNotSupported";
    if (!atomic_load(&k->strict_groups) && pod_strict_groups(pod))
        return mem_strdup("SupplementalGroupsPolicy=Strict is not supported in this node");
    *reason = "AppArmor";
    why = admit_apparmor(pod);
    if (why)
        return why;
    *reason = "PodFeatureUnsupported";
    cleanup_free char *missing = declared_features_text(declared_features_for_pod(pod) & ~declared_features_enabled());
    if (*missing)
        return mem_printf("Pod requires node features that are not available: %s", missing);
    return node_unfit(k, pod, reason);
}

char *pod_refused_under_pressure(const cJSON *pod, unsigned pressure)
{
    if (!pressure || pod_is_critical(pod))
        return NULL;
    if (pressure == PRESSURE_MEMORY) { /* pods that requested memory may start */
        if (strcmp(pod_qos_class(pod), "BestEffort") != 0)
            return NULL;
        const cJSON *t;
        cJSON_ArrayForEach (t, json_path(pod, "spec.tolerations")) {
            const char *key = json_str_or(t, "key", ""), *effect = json_str_or(t, "effect", "");
            bool all = !*key && strcmp(json_str_or(t, "operator", ""), "Exists") == 0;
            if ((all || strcmp(key, "node.kubernetes.io/memory-pressure") == 0) &&
                (!*effect || strcmp(effect, "NoSchedule") == 0))
                return NULL;
        }
    }
    cleanup_buf struct buf list = {0};
    for (unsigned bit = PRESSURE_MEMORY; bit <= PRESSURE_PID; bit <<= 1)
        if (pressure & bit)
            buf_printf(&list, "%s%s", list.len ? " " : "", pressure_condition(bit));
    return mem_printf("The node had condition: [%s]. ", buf_str(&list));
}
