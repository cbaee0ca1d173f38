#include "apiserver/schema/default_pod_resources.h"
#include "apiserver/schema/members.h"
#include "apiserver/schema/schema.h"
#include "common/api/pod_qos.h"
#include "common/api/quota.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/program/features.h"

static bool has_amounts(const cJSON *spec, const char *list)
{
    const cJSON *amounts = json_get(json_get(spec, "resources"), list);
    return cJSON_IsObject(amounts) && amounts->child;
}

static bool has_resources(const cJSON *spec)
{
    return has_amounts(spec, "requests") || has_amounts(spec, "limits");
}

/* Adds the amounts that the pod's list lacks: huge pages, and the resources in `others`. */
static void add_missing(cJSON *spec, const char *list, const cJSON *amounts, bool huge_pages,
                        const char *others)
{
    cJSON *whole = json_get(spec, "resources"), *own = json_ensure_object(whole, list);
    cleanup_members struct members members = members_of(own);
    EACH (amount, amounts) {
        const char *name = amount->string;
        if ((text_after(name, "hugepages-") ? huge_pages : one_of(name, others)) &&
            !members_get(&members, name))
            members_set(&members, name, json_dup(amount));
    }
    if (!own->child)
        json_remove(whole, list);
}

/* The containers' sum, or else the pod's limit. */
static void default_requests(cJSON *spec)
{
    cleanup_json cJSON *sums = quota_container_amounts(spec, "requests");
    add_missing(spec, "requests", sums, false, "cpu,memory");
    add_missing(spec, "requests", json_path(spec, "resources.limits"), true, "cpu,memory");
}

static void default_huge_page_limits(cJSON *spec, const cJSON *sums)
{
    cleanup_json_index struct json_index index = {0};
    cleanup_json cJSON *unrequested = cJSON_CreateObject();
    EACH (sum, sums)
        if (!json_index_get(&index, json_path(spec, "resources.requests"), sum->string))
            cJSON_AddItemToObject(unrequested, sum->string, json_dup(sum));
    add_missing(spec, "limits", unrequested, true, "");
}

static int count_limits(const cJSON *containers, struct strmap *counts)
{
    EACH (container, containers)
        EACH (limit, json_path(container, "resources.limits"))
            strmap_count(counts, limit->string, 1);
    return cJSON_GetArraySize(containers);
}

static __int128 nano_units(const cJSON *amount)
{
    struct quantity q;
    return cJSON_IsString(amount) && quantity_parse(amount->valuestring, &q) ? q.nano : 0;
}

/* If every container has a limit, the pod gets their sum, but no less than it requests. */
static void default_limits(cJSON *spec, const cJSON *sums)
{
    cleanup_strmap struct strmap counts = {0};
    int containers = count_limits(json_get(spec, "containers"), &counts);
    containers += count_limits(json_get(spec, "initContainers"), &counts);
    containers += cJSON_GetArraySize(json_get(spec, "ephemeralContainers"));
    cleanup_json_index struct json_index index = {0};
    cleanup_json cJSON *limits = cJSON_CreateObject();
    EACH (request, json_path(spec, "resources.requests")) {
        const cJSON *sum = json_index_get(&index, sums, request->string);
        if (sum && strmap_number(&counts, request->string, 0) == containers)
            cJSON_AddItemToObject(limits, request->string,
                                  json_dup(nano_units(request) > nano_units(sum) ? request : sum));
    }
    add_missing(spec, "limits", limits, true, "cpu,memory");
}

void default_pod_resources_before_admission(cJSON *spec)
{
    if (!feature_enabled(FEATURE_PodLevelResourcesFixDefaulting) && has_amounts(spec, "limits"))
        default_requests(spec);
}

void default_pod_resources_after_admission(cJSON *spec)
{
    if (!has_resources(spec))
        return;
    bool is_fixed = feature_enabled(FEATURE_PodLevelResourcesFixDefaulting);
    cleanup_json cJSON *sums = quota_container_amounts(spec, "limits");
    default_huge_page_limits(spec, sums);
    if (is_fixed || has_amounts(spec, "limits"))
        default_requests(spec);
    if (is_fixed)
        default_limits(spec, sums);
}

const char *default_qos_class(const cJSON *pod)
{
    const cJSON *spec = json_get(pod, "spec");
    if (json_get(spec, "resources") && !has_resources(spec) &&
        !feature_enabled(FEATURE_PodLevelResourcesFixKubeletQOSClass))
        return "BestEffort";
    return pod_qos_class(pod);
}
