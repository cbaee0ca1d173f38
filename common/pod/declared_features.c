#include "common/pod/declared_features.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/pod/containers.h"
#include "common/program/features.h"

static bool resizes_whole_pod(const cJSON *pod, const cJSON *old)
{
    return !json_equal_at(pod, old, "spec.resources");
}

static bool resizes_init_container(const cJSON *pod, const cJSON *old)
{
    cleanup_pod_containers struct pod_container_list now = {0}, before = {0};
    pod_containers(pod, &now);
    pod_containers(old, &before);
    for (size_t i = 0; i < now.count && i < before.count; i++)
        if (now.items[i].kind == CONTAINER_INIT &&
            !(json_equal_at(now.items[i].spec, before.items[i].spec, "resources.requests") &&
              json_equal_at(now.items[i].spec, before.items[i].spec, "resources.limits")))
            return true;
    return false;
}

/* Each is declared by the name of its gate. The API wants the names sorted. */
static const struct {
    enum feature gate;
    bool (*is_needed_by_pod)(const cJSON *pod);
    bool (*is_needed_by_update)(const cJSON *pod, const cJSON *old);
} features[] = {
    {FEATURE_InPlacePodLevelResourcesVerticalScaling, NULL, resizes_whole_pod},
    {FEATURE_InPlacePodVerticalScalingInitContainers, NULL, resizes_init_container},
    {FEATURE_RestartAllContainersOnContainerExits, pod_may_restart_all, NULL},
};

static unsigned if_gate_is_on(unsigned set)
{
    return feature_enabled(FEATURE_NodeDeclaredFeatures) ? set : 0;
}

unsigned declared_features_enabled(void)
{
    unsigned set = 0;
    for (size_t i = 0; i < ARRAY_LEN(features); i++)
        if (feature_enabled(features[i].gate))
            set |= 1u << i;
    return if_gate_is_on(set);
}

unsigned declared_features_parse(const cJSON *names)
{
    unsigned set = 0;
    for (size_t i = 0; i < ARRAY_LEN(features); i++)
        if (json_has_str(names, feature_name(features[i].gate)))
            set |= 1u << i;
    return set;
}

unsigned declared_features_for_pod(const cJSON *pod)
{
    unsigned set = 0;
    for (size_t i = 0; i < ARRAY_LEN(features); i++)
        if (features[i].is_needed_by_pod && features[i].is_needed_by_pod(pod))
            set |= 1u << i;
    return if_gate_is_on(set);
}

unsigned declared_features_for_update(const cJSON *pod, const cJSON *old)
{
    unsigned set = 0;
    for (size_t i = 0; i < ARRAY_LEN(features); i++)
        if (features[i].is_needed_by_update && features[i].is_needed_by_update(pod, old))
            set |= 1u << i;
    return if_gate_is_on(set);
}

cJSON *declared_features_json(unsigned set)
{
    cJSON *names = set ? cJSON_CreateArray() : NULL;
    for (size_t i = 0; i < ARRAY_LEN(features); i++)
        if (set & 1u << i)
            json_append_str(names, feature_name(features[i].gate));
    return names;
}

char *declared_features_text(unsigned set)
{
    struct buf text = {0};
    for (size_t i = 0; i < ARRAY_LEN(features); i++)
        if (set & 1u << i)
            buf_printf(&text, "%s%s", text.len ? ", " : "", feature_name(features[i].gate));
    return buf_take(&text);
}
