#include "common/pod/containers.h"
#include <string.h>
#include "common/base/mem.h"
#include "common/json/json.h"

void pod_containers(const cJSON *pod, struct pod_container_list *out)
{
    const cJSON *init = json_path(pod, "spec.initContainers"),
                *main_ones = json_path(pod, "spec.containers");
    const cJSON *ephemeral = json_path(pod, "spec.ephemeralContainers");
    int n =
        cJSON_GetArraySize(init) + cJSON_GetArraySize(main_ones) + cJSON_GetArraySize(ephemeral);
    *out = (struct pod_container_list){mem_alloc(((size_t)n + 1) * sizeof(*out->items)), 0};
    const cJSON *c;
    cJSON_ArrayForEach (c, init) {
        bool sidecar = strcmp(json_str_or(c, "restartPolicy", ""), "Always") == 0;
        out->items[out->count++] = (struct pod_container){
            c, json_str_or(c, "name", ""), sidecar ? CONTAINER_SIDECAR : CONTAINER_INIT};
    }
    cJSON_ArrayForEach (c, main_ones) {
        out->items[out->count++] =
            (struct pod_container){c, json_str_or(c, "name", ""), CONTAINER_MAIN};
    }
    cJSON_ArrayForEach (c, ephemeral) {
        out->items[out->count++] =
            (struct pod_container){c, json_str_or(c, "name", ""), CONTAINER_EPHEMERAL};
    }
}

const char *container_kind_field(enum container_kind k)
{
    return k == CONTAINER_MAIN        ? "containers"
           : k == CONTAINER_EPHEMERAL ? "ephemeralContainers"
                                      : "initContainers";
}

const char *container_kind_status(enum container_kind k)
{
    return k == CONTAINER_MAIN        ? "containerStatuses"
           : k == CONTAINER_EPHEMERAL ? "ephemeralContainerStatuses"
                                      : "initContainerStatuses";
}

void pod_container_list_clear(struct pod_container_list *l)
{
    free(l->items);
    *l = (struct pod_container_list){0};
}

const cJSON *pod_find_container(const cJSON *pod, const char *name, enum container_kind *kind)
{
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(pod, &all);
    for (size_t i = 0; i < all.count; i++) {
        if (strcmp(all.items[i].name, name) == 0) {
            if (kind)
                *kind = all.items[i].kind;
            return all.items[i].spec;
        }
    }
    return NULL;
}

const char *pod_restart_policy(const cJSON *pod)
{
    return json_str_or(pod, "spec.restartPolicy", "Always");
}

/* https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#individual-container-restart-policy-and-rules
 */
const char *container_restart_action(const cJSON *container, int exit_code)
{
    const cJSON *rules = json_get(container, "restartPolicyRules"), *rule, *v;
    cJSON_ArrayForEach (rule, rules) {
        bool in = false;
        cJSON_ArrayForEach (v, json_path(rule, "exitCodes.values")) {
            in = in || (cJSON_IsNumber(v) && json_number_int(v) == exit_code);
        }
        if (strcmp(json_str_or(rule, "exitCodes.operator", "In"), "NotIn") == 0)
            in = !in;
        if (in)
            return json_str(rule, "action");
    }
    return NULL;
}

bool container_restarts(const cJSON *pod, const struct pod_container *c, int exit_code)
{
    if (c->kind == CONTAINER_EPHEMERAL)
        return false;
    if (container_restart_action(c->spec, exit_code))
        return true;
    const char *own = json_str(c->spec, "restartPolicy");
    const char *policy = own && *own ? own : pod_restart_policy(pod);
    return strcmp(policy, "Always") == 0 || (strcmp(policy, "OnFailure") == 0 && exit_code != 0);
}

bool pod_may_restart_all(const cJSON *pod)
{
    static const char *const lists[] = {"spec.initContainers", "spec.containers"};
    const cJSON *container, *rule;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        cJSON_ArrayForEach (container, json_path(pod, lists[i]))
            cJSON_ArrayForEach (rule, json_get(container, "restartPolicyRules"))
                if (strcmp(json_str_or(rule, "action", ""), "RestartAllContainers") == 0)
                    return true;
    return false;
}

bool mount_asks_recursive_read_only(const cJSON *volume_mount)
{
    return strcmp(json_str_or(volume_mount, "recursiveReadOnly", "Disabled"), "Disabled") != 0;
}

bool pod_host_network(const cJSON *pod)
{
    return json_bool(pod, "spec.hostNetwork", false);
}

bool pod_is_terminal(const cJSON *pod)
{
    const char *phase = json_str_or(pod, "status.phase", "");
    return strcmp(phase, "Succeeded") == 0 || strcmp(phase, "Failed") == 0;
}
