#include "common/api/devices.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/program/features.h"

const cJSON *device_find(const cJSON *list, const cJSON *device)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, list)
        if (json_equal_at(item, device, "device") && json_equal_at(item, device, "pool") &&
            json_equal_at(item, device, "driver") && json_equal_at(item, device, "shareID"))
            return item;
    return NULL;
}

__int128 device_range_amount(struct quantity q)
{
    if (feature_enabled(FEATURE_DRAFractionalCapacityRange))
        return q.nano;
    return (__int128)quantity_value(q) * 1000000000;
}

const char *taint_rule_api_version(void)
{
    if (!feature_enabled(FEATURE_DRADeviceTaints) || !feature_enabled(FEATURE_DRADeviceTaintRules))
        return NULL;
    return version_reached(37)   ? "resource.k8s.io/v1"
           : version_reached(36) ? "resource.k8s.io/v1beta2"
                                 : "resource.k8s.io/v1alpha3";
}

bool taint_rule_selects(const cJSON *rule, const char *driver, const char *pool, const char *device)
{
    const cJSON *selector = json_path(rule, "spec.deviceSelector");
    return cJSON_IsObject(selector) && same_text(json_str_or(selector, "pool", pool), pool) &&
           same_text(json_str_or(selector, "device", device), device) &&
           same_text(json_str_or(selector, "driver", driver), driver);
}

const cJSON *extended_claim_owner(const cJSON *claim)
{
    const char *mark =
        json_map_str(json_path(claim, "metadata.annotations"), EXTENDED_CLAIM_ANNOTATION);
    if (!mark || !same_text(mark, "true"))
        return NULL;
    const cJSON *owner;
    cJSON_ArrayForEach (owner, json_path(claim, "metadata.ownerReferences"))
        if (json_bool(owner, "controller", false) &&
            same_text(json_str_or(owner, "kind", ""), "Pod"))
            return owner;
    return NULL;
}
