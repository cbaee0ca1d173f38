#include "kubelet/pod/device_health.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/program/features.h"
#include "kubelet/devices/allocations.h"
#include "kubelet/dra/claims.h"

#define FIELD "allocatedResourcesStatus"

/* Returns the array for its devices. */
static cJSON *add_resource(cJSON *container_status, const char *name)
{
    cJSON *resource = cJSON_CreateObject();
    json_set_str(resource, "name", name);
    cJSON_AddItemToArray(json_ensure_array(container_status, FIELD), resource);
    return json_ensure_array(resource, "resources");
}

static void add_plugin_devices(const struct kubelet *k, const cJSON *grant, cJSON *container_status)
{
    const cJSON *ids = json_get(grant, "ids"), *id;
    cJSON *devices = ids ? add_resource(container_status, grant->string) : NULL;
    cleanup_strmap struct strmap seen = {0};
    cJSON_ArrayForEach (id, ids) {
        if (!cJSON_IsString(id) || !strmap_add(&seen, id->valuestring))
            continue;
        cJSON *health = cJSON_CreateObject();
        json_set_str(health, "resourceID", id->valuestring);
        json_set_str(health, "health",
                     device_plugins_health(k->device_plugins, grant->string, id->valuestring));
        cJSON_AddItemToArray(devices, health);
    }
}

static char *resource_id(const cJSON *device)
{
    const char *cdi = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(device, "cdi"), 0));
    if (cdi)
        return mem_strdup(cdi);
    return mem_printf("%s/%s/%s", json_str_or(device, "driver", ""),
                      json_str_or(device, "pool", ""), json_str_or(device, "device", ""));
}

static void add_claimed_devices(const struct kubelet *k, const cJSON *use, cJSON *container_status)
{
    const char *claim = json_str(use, "name"), *request = json_str_or(use, "request", "");
    if (!claim || !json_get(use, "devices"))
        return;
    cleanup_free char *name = mem_printf("claim:%s%s%s", claim, *request ? "/" : "", request);
    cleanup_strmap struct strmap seen = {0};
    cJSON *devices = add_resource(container_status, name);
    const cJSON *device;
    cJSON_ArrayForEach (device, json_get(use, "devices")) {
        cleanup_free char *id = resource_id(device);
        if (!strmap_add(&seen, id))
            continue;
        cJSON *health = dra_device_health(k->dra_drivers, device);
        json_set_str(health, "resourceID", id);
        cJSON_AddItemToArray(devices, health);
    }
}

void device_health_status(const struct pod *p, const cJSON *pod, const cJSON *old_status,
                          cJSON *status)
{
    if (!feature_enabled(FEATURE_ResourceHealthStatus))
        return;
    const struct kubelet *k = p->kubelet;
    cleanup_json cJSON *record = allocations_of(k->allocations, p->uid);
    cleanup_json_index struct json_index index = {0};
    cJSON *container;
    cJSON_ArrayForEach (container, json_get(status, "containerStatuses")) {
        const char *name = json_str_or(container, "name", "");
        cleanup_json cJSON *uses =
            dra_container_devices(k->claims, pod, pod_find_container(pod, name, NULL));
        const cJSON *item,
            *old = json_index_find(&index, json_get(old_status, "containerStatuses"), "name", name);
        json_remove(container, FIELD);
        cJSON_ArrayForEach (item, json_get(record, name))
            add_plugin_devices(k, item, container);
        cJSON_ArrayForEach (item, uses)
            add_claimed_devices(k, item, container);
        if (!json_get(container, FIELD) && json_get(old, FIELD))
            json_set(container, FIELD, json_dup(json_get(old, FIELD)));
    }
}

void device_health_changed(struct kubelet *k)
{
    struct pod **pods = pods_all(k);
    for (struct pod **p = pods; *p; p++) {
        bool reports = false;
        const cJSON *container;
        pthread_mutex_lock(&(*p)->lock);
        cJSON_ArrayForEach (container, json_get((*p)->status, "containerStatuses"))
            reports |= json_get(container, FIELD) != NULL;
        pthread_mutex_unlock(&(*p)->lock);
        if (reports)
            pod_wake(*p);
    }
    pods_free_list(pods);
}
