/* Limits of local storage: of containers (written layer and log), of pods, of emptyDir volumes.
 * A pod is evicted when it exceeds one, or keeps a volume that has one from being measured.
 * https://kubernetes.io/docs/concepts/storage/ephemeral-storage/ */
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/quantity.h"
#include "common/base/saturate.h"
#include "kubelet/eviction/eviction.h"
#include "kubelet/pod/pod.h"
#include "kubelet/stats/stats.h"
#include "kubelet/metrics.h"
#include "kubelet/volume/type.h"

static const char *size_limit(const cJSON *volume)
{
    const char *field = volume_type_of(volume)->size_limit_field;
    const char *limit = field ? json_str(volume, field) : NULL;
    return limit && quantity_text_value(limit) > 0 ? limit : NULL;
}

static const char *storage_limit(const cJSON *container)
{
    return json_map_str(json_path(container, "resources.limits"), "ephemeral-storage");
}

bool eviction_has_local_limits(const cJSON *pod)
{
    const cJSON *e;
    cJSON_ArrayForEach(e, json_path(pod, "spec.volumes"))
    {
        if (size_limit(e))
            return true;
    }
    cJSON_ArrayForEach(e, json_path(pod, "spec.containers"))
    {
        if (storage_limit(e))
            return true;
    }
    return false;
}

/* What cannot be measured counts as being over its limit. */
static char *unmeasurable(const char *kind, const char *name, const char *obstacle)
{
    return mem_printf("Usage of %s \"%s\" has a limit and cannot be measured: %s. ", kind, name, obstacle);
}

static char *volume_over(const struct pod_stats *p)
{
    const cJSON *v;
    cJSON_ArrayForEach(v, json_path(p->object->json, "spec.volumes"))
    {
        const char *limit = size_limit(v), *name = json_str_or(v, "name", "");
        for (size_t i = 0; limit && i < p->volume_count; i++) {
            if (strcmp(p->volumes[i].name, name) != 0)
                continue;
            if (p->volumes[i].used > (uint64_t)quantity_text_value(limit))
                return mem_printf("Usage of %s volume \"%s\" exceeds the limit \"%s\". ",
                                  volume_type_of(v)->eviction_name, name, limit);
            if (p->volumes[i].obstacle)
                return unmeasurable("volume", p->volumes[i].name, p->volumes[i].obstacle);
        }
    }
    return NULL;
}

static char *pod_over(const struct pod_stats *p)
{
    int64_t sum = 0;
    bool any = false;
    const cJSON *c;
    cJSON_ArrayForEach(c, json_path(p->object->json, "spec.containers"))
    {
        const char *limit = storage_limit(c);
        if (!limit)
            return NULL; /* one without a limit: the pod as a whole has none */
        any = true;
        sum = saturating_add(sum, quantity_text_value(limit));
    }
    if (!any || pod_stats_ephemeral(p) <= (uint64_t)sum) {
        for (size_t i = 0; any && i < p->volume_count; i++)
            if (p->volumes[i].obstacle)
                return unmeasurable("volume", p->volumes[i].name, p->volumes[i].obstacle);
        return NULL;
    }
    cleanup_free char *text = eviction_amount(SIGNAL_NODEFS, sum);
    return mem_printf(
        "Pod ephemeral local storage usage exceeds the total limit of containers %s. ", text);
}

static char *container_over(const struct pod_stats *p)
{
    const cJSON *c;
    cJSON_ArrayForEach(c, json_path(p->object->json, "spec.containers"))
    {
        const char *limit = storage_limit(c), *name = json_str_or(c, "name", "");
        for (size_t i = 0; limit && i < p->container_count; i++) {
            const struct container_stats *used = &p->containers[i];
            if (strcmp(used->name, name) != 0)
                continue;
            if (used->rootfs_bytes + used->log_bytes > (uint64_t)quantity_text_value(limit))
                return mem_printf(
                    "Container %s exceeded its local ephemeral storage limit \"%s\". ", name,
                    limit);
            if (used->rootfs_obstacle)
                return unmeasurable("container", name, used->rootfs_obstacle);
        }
    }
    return NULL;
}

char *eviction_over_local_limit(const struct pod_stats *p, const char **signal)
{
    static const struct {
        const char *signal;
        char *(*exceeded)(const struct pod_stats *p);
    } limits[] = {{"emptydirfs.limit", volume_over},
                  {"ephemeralpodfs.limit", pod_over},
                  {"ephemeralcontainerfs.limit", container_over}};
    for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
        char *why = limits[i].exceeded(p);
        if (why) {
            *signal = limits[i].signal;
            return why;
        }
    }
    return NULL;
}

static bool any_limits(struct kubelet *k)
{
    bool any = false;
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i] && !any; i++) {
        pthread_mutex_lock(&list[i]->lock);
        any = !list[i]->resources_released && eviction_has_local_limits(list[i]->object->json);
        pthread_mutex_unlock(&list[i]->lock);
    }
    pods_free_list(list);
    return any;
}

bool eviction_local_storage(struct kubelet *k)
{
    if (!any_limits(k))
        return false;
    bool ended = false;
    cleanup_stats struct node_stats s = {0};
    stats_collect_some(k, STATS_DISK, eviction_has_local_limits, &s);
    for (size_t i = 0; i < s.count; i++) {
        if (!eviction_has_local_limits(s.items[i].object->json))
            continue;
        const char *signal = NULL;
        cleanup_free char *why = eviction_over_local_limit(&s.items[i], &signal);
        cleanup_pod struct pod *p = why ? pods_find_uid(k, s.items[i].object->uid) : NULL;
        if (p && pod_evict(p, why, 1)) {
            kubelet_metrics_eviction(signal);
            ended = true;
        }
    }
    return ended;
}
