#include "common/api/device_quota.h"
#include "common/api/devices.h"
#include "common/api/quota.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/program/features.h"

enum { ALL_DEVICES = 32 }; /* the most that one claim can be given */

void device_quota_note_class(cJSON *names, const cJSON *class)
{
    const char *resource = json_str(class, "spec.extendedResourceName");
    if (resource)
        cJSON_AddStringToObject(names, json_str_or(class, "metadata.name", ""), resource);
}

bool device_quota_pod_covers(const cJSON *pod, const cJSON *claim)
{
    const char *owner = json_str(extended_claim_owner(claim), "uid");
    if (!owner || !same_text(owner, json_str_or(pod, "metadata.uid", "")) ||
        one_of(json_str_or(pod, "status.phase", ""), "Succeeded,Failed"))
        return false;
    const char *name = json_str(pod, "status.extendedResourceClaimStatus.resourceClaimName");
    return name ? same_text(name, json_str_or(claim, "metadata.name", ""))
                : !json_str(pod, "spec.nodeName");
}

static void add_number(struct strmap *sums, const char *key, int64_t number)
{
    struct strmap_entry *sum = strmap_at(sums, key);
    sum->number = saturating_add(sum->number, number);
}

static void keep_largest(struct strmap *by_class, const cJSON *request)
{
    if (!request)
        return;
    bool all = same_text(json_str_or(request, "allocationMode", ""), "All");
    int64_t count = all ? ALL_DEVICES : json_int(request, "count", 1);
    struct strmap_entry *most = strmap_at(by_class, json_str_or(request, "deviceClassName", ""));
    if (count > most->number)
        most->number = count;
}

static void count_by_class(const cJSON *claim, struct strmap *by_class)
{
    const cJSON *request, *alternative;
    cJSON_ArrayForEach (request, json_path(claim, "spec.devices.requests")) {
        cleanup_strmap struct strmap most = {0};
        keep_largest(&most, json_get(request, "exactly"));
        cJSON_ArrayForEach (alternative, json_get(request, "firstAvailable"))
            keep_largest(&most, alternative);
        STRMAP_EACH (class, &most)
            add_number(by_class, class->key, class->number);
    }
}

static void charge(cJSON *amounts, const char *prefix, const char *suffix, int64_t count)
{
    cleanup_free char *name = mem_printf("%s%s", prefix, suffix);
    cleanup_free char *text = mem_printf("%lld", (long long)count);
    if (count > 0)
        cJSON_AddStringToObject(amounts, name, text);
}

void device_quota_add_claim(const cJSON *claim, const cJSON *names, const cJSON *pod, cJSON *used)
{
    cleanup_strmap struct strmap by_class = {0}, by_resource = {0};
    cleanup_json cJSON *amounts = cJSON_CreateObject(),
                       *charged = quota_pod_amounts(pod, "requests");
    count_by_class(claim, &by_class);
    STRMAP_EACH (class, &by_class) {
        charge(amounts, class->key, ".deviceclass.resource.k8s.io/devices", class->number);
        if (!feature_enabled(FEATURE_DRAExtendedResource) || !version_reached(35))
            continue;
        cleanup_free char *implicit = mem_printf(DEVICE_CLASS_RESOURCE "%s", class->key);
        add_number(&by_resource, implicit, class->number);
        if (json_map_str(names, class->key))
            add_number(&by_resource, json_map_str(names, class->key), class->number);
    }
    STRMAP_EACH (resource, &by_resource)
        charge(amounts, "requests.", resource->key,
               resource->number - quantity_text_value(json_map_str(charged, resource->key)));
    quota_sum(used, amounts, NULL, false);
}
