#include "kubelet/pod/shared_cpus.h"
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/program/features.h"
#include "kubelet/devices/allocations.h"
#include "kubelet/pod/pod.h"

/* {container ID: CPUs} as the runtime was last told. The lock also makes the rounds take turns. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static cJSON *applied;

static void add_sharing_containers(struct pod *p, cJSON *ids)
{
    cleanup_json cJSON *record = allocations_of(p->kubelet->allocations, p->uid);
    pthread_mutex_lock(&p->lock);
    for (size_t i = 0; i < p->state_count && !p->resources_released; i++) {
        const struct pod_container_state *s = &p->states[i];
        const struct runtime_container *c = pod_instance(p, s->name, NULL);
        if (c && c->state == CONTAINER_RUNNING && !json_get(json_get(record, s->name), "cpu"))
            json_append_str(ids, c->id);
    }
    pthread_mutex_unlock(&p->lock);
}

static bool update_container(struct kubelet *k, const char *id, char *cpus)
{
    cri_resources resources = RUNTIME__V1__LINUX_CONTAINER_RESOURCES__INIT;
    resources.cpuset_cpus = cpus;
    cleanup_error struct error *failure = NULL;
    if (cri_update_resources(&k->cri, id, &resources, &failure))
        return true;
    log_warn("Cannot set a container's CPUs; will retry", "id", id, "err", error_message(failure));
    return false;
}

void shared_cpus_apply(void *kubelet)
{
    struct kubelet *k = kubelet;
    pthread_mutex_lock(&lock);
    cleanup_free char *cpus = allocations_shared_cpus(k->allocations);
    cleanup_json cJSON *ids = cJSON_CreateArray(), *before = applied;
    struct pod **pods = cpus ? pods_all(k) : NULL;
    for (size_t i = 0; pods && pods[i]; i++)
        add_sharing_containers(pods[i], ids);
    if (pods)
        pods_free_list(pods);
    applied = cJSON_CreateObject();
    const cJSON *id;
    cJSON_ArrayForEach (id, ids) {
        const char *had = json_map_str(before, id->valuestring);
        if ((had && !strcmp(had, cpus)) || update_container(k, id->valuestring, cpus))
            json_map_set_str(applied, id->valuestring, cpus);
    }
    pthread_mutex_unlock(&lock);
}

bool cpu_quota_is_waived(const struct pod *p, const char *container)
{
    cleanup_json cJSON *record = allocations_of(p->kubelet->allocations, p->uid);
    cleanup_free char *shared = record ? allocations_shared_cpus(p->kubelet->allocations) : NULL;
    if (!shared || !feature_enabled(FEATURE_DisableCPUQuotaWithExclusiveCPUs))
        return false;
    for (const cJSON *grants = record->child; grants; grants = grants->next)
        if (json_get(grants, "cpu") && (!container || !strcmp(grants->string, container)))
            return true;
    return false;
}
