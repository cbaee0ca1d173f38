/* The kubelet's admission checks that depend on this machine: shutdown, node pressure, security features, and what the pods
 * already admitted use. The others are in common/pod/admission.h. They only give a reason and a message;
 * manager.c fails the pod, and runs the check for room for one pod at a time. */
#include "kubelet/pod/admit.h"
#include <string.h>
#include <unistd.h>
#include "common/base/text.h"
#include "common/api/apparmor.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/quota.h"
#include "common/pod/admission.h"
#include "common/pod/host_ports.h"
#include "kubelet/cgroup/usage.h"
#include "kubelet/devices/plugins.h"
#include "kubelet/pod/pod.h"
#include "kubelet/pod/preemption.h"
#include "kubelet/thresholds.h"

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

/* Sums the requests of the other pods if `used` is not NULL. Returns whether one of them has a host port of this pod. */
static bool survey_other_pods(const struct pod *p, const cJSON *pod, cJSON *used)
{
    bool is_port_taken = false;
    struct pod **list = pods_all(p->kubelet);
    for (size_t i = 0; list[i]; i++) {
        pthread_mutex_lock(&list[i]->lock);
        if (list[i] != p && pod_holds_resources(list[i])) {
            cleanup_json cJSON *requests = used ? quota_pod_amounts(list[i]->object->json, "requests") : NULL;
            quota_sum(used, requests, NULL, false);
            is_port_taken = is_port_taken || host_ports_conflict(pod, list[i]->object->json);
        }
        pthread_mutex_unlock(&list[i]->lock);
    }
    pods_free_list(list);
    return is_port_taken;
}

/* The node's huge pages, ephemeral storage and extended resources. That of a device plugin is left out while the plugin has no
 * healthy device, as after a reboot; allocate.c then decides. */
static cJSON *scalar_capacity(struct kubelet *k)
{
    cleanup_object struct kube_object *node = k->agent ? k->node_object(k->agent) : NULL;
    cleanup_json cJSON *devices = cJSON_CreateObject();
    if (k->device_plugins)
        device_plugins_report(k->device_plugins, devices);
    cJSON *capacity = cJSON_CreateObject();
    const cJSON *published = node ? json_path(node->json, "status.capacity") : NULL, *amount;
    cJSON_ArrayForEach (amount, published)
        if (admission_is_extended(amount->string) && !json_get(json_get(devices, "capacity"), amount->string))
            json_map_set(capacity, amount->string, json_dup(amount));
    cJSON_ArrayForEach (amount, json_get(devices, "capacity"))
        if (!same_text(json_map_str(json_get(devices, "allocatable"), amount->string), "0"))
            json_map_set(capacity, amount->string, json_dup(amount));
    node_add_hugepages(capacity);
    cleanup_free char *storage = mem_printf("%lld", (long long)(k->allocatable_ephemeral > 0 ? k->allocatable_ephemeral : INT64_MAX));
    json_map_set_str(capacity, "ephemeral-storage", storage);
    return capacity;
}

/* Kubernetes allocates devices before it counts anything else, and preempts no pod for them. */
static bool check_devices(struct kubelet *k, const struct shortages *shortages, struct error **err)
{
    for (size_t i = 0; k->device_plugins && i < shortages->count; i++) {
        const struct shortage *s = &shortages->items[i];
        if (!device_plugins_own(k->device_plugins, s->resource))
            continue;
        error_set(err, 0, "UnexpectedAdmissionError",
                  "Allocate failed due to requested number of devices unavailable for %s. Requested: %lld, Available: %lld, which is unexpected",
                  s->resource, (long long)s->requested, (long long)(s->capacity > s->used ? s->capacity - s->used : 0));
        return false;
    }
    return true;
}

bool admit_resources(struct kubelet *k, struct pod *p, const cJSON *pod, struct error **err)
{
    struct pod_resources held;
    int64_t pods;
    pods_used(k, p, &pods, &held);
    cleanup_json cJSON *capacity = admission_needs_scalars(pod) ? scalar_capacity(k) : NULL;
    cleanup_json cJSON *requested = capacity ? cJSON_CreateObject() : NULL;
    bool is_port_taken = survey_other_pods(p, pod, requested);
    const struct node_amounts used = {pods, held.cpu_request_milli, held.memory_request, requested};
    const struct node_amounts all = {k->max_pods, k->allocatable_cpu_milli, k->allocatable_memory, capacity};
    cleanup_shortages struct shortages shortages = admission_find_shortages(pod, &used, &all);
    if (!check_devices(k, &shortages, err))
        return false;
    if (!shortages.count || !pod_is_critical(pod))
        return admission_check_fit(&shortages, is_port_taken, err);
    return admission_check_fit(&(struct shortages){0}, is_port_taken, err) && preemption_start(p, pod, &shortages, err);
}

bool admit_pod(const struct kubelet *k, const cJSON *pod, struct error **err)
{
    cleanup_object struct kube_object *node = k->agent ? k->node_object(k->agent) : NULL;
    cleanup_free char *pressure = pod_refused_under_pressure(pod, atomic_load(&k->pressure)), *apparmor = admit_apparmor(pod);
    if (atomic_load(&k->shutting_down))
        error_set(err, 0, "NodeShutdown", "Pod was rejected as the node is shutting down.");
    else if (pressure)
        error_set(err, 0, "Evicted", "%s", pressure);
    else if (!atomic_load(&k->strict_groups) && pod_strict_groups(pod))
        error_set(err, 0, "SupplementalGroupsPolicyNotSupported", "SupplementalGroupsPolicy=Strict is not supported in this node");
    else if (apparmor)
        error_set(err, 0, "AppArmor", "%s", apparmor);
    else
        return admission_check_pod(pod, node ? node->json : NULL, k->allowed_sysctls, err);
    return false;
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
