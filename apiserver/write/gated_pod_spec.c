#include "apiserver/write/gated_pod_spec.h"
#include "apiserver/validation/common.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/program/features.h"

#define RESTART_ALL "RestartAllContainers"

static const char *const lists[] = {"initContainers", "containers", "ephemeralContainers"};

static bool has_gated_policy(const char *list, const cJSON *container)
{
    const char *policy = json_map_str(container, "restartPolicy");
    return policy && !(same_text(list, "initContainers") && same_text(policy, "Always"));
}

void pod_spec_note_gates(const cJSON *spec, struct strmap *gates)
{
    EACH (volume, json_get(spec, "volumes"))
        if (json_get(volume, "image"))
            strmap_add(gates, feature_name(FEATURE_ImageVolume));
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        EACH (container, json_get(spec, lists[i])) {
            if (has_gated_policy(lists[i], container))
                strmap_add(gates, feature_name(FEATURE_ContainerRestartRules));
            if (json_path(container, "lifecycle.stopSignal"))
                strmap_add(gates, feature_name(FEATURE_ContainerStopSignals));
            EACH (rule, json_get(container, "restartPolicyRules"))
                if (same_text(text_of(rule, "action"), RESTART_ALL))
                    strmap_add(gates, feature_name(FEATURE_RestartAllContainersOnContainerExits));
        }
}

static void remove_named(cJSON *holder, const char *member, const struct strmap *names)
{
    cJSON *list = json_get(holder, member);
    for (cJSON *item = list ? list->child : NULL, *next; item; item = next) {
        next = item->next;
        if (strmap_has(names, text_of(item, "name")))
            cJSON_Delete(cJSON_DetachItemViaPointer(list, item));
    }
    if (list && !list->child)
        json_remove(holder, member);
}

void pod_spec_drop_image_volumes(cJSON *spec)
{
    cleanup_strmap struct strmap names = {0};
    EACH (volume, json_get(spec, "volumes"))
        if (json_get(volume, "image"))
            strmap_add(&names, text_of(volume, "name"));
    remove_named(spec, "volumes", &names);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        EACH (container, json_get(spec, lists[i]))
            remove_named(container, "volumeMounts", &names);
}

void pod_spec_drop_restart_policies(cJSON *spec)
{
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        EACH (container, json_get(spec, lists[i]))
            if (has_gated_policy(lists[i], container))
                json_remove(container, "restartPolicy");
}

void pod_spec_drop_stop_signals(cJSON *spec)
{
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        EACH (container, json_get(spec, lists[i]))
            if (json_path(container, "lifecycle.stopSignal") &&
                cJSON_GetArraySize(json_get(container, "lifecycle")) == 1)
                json_remove(container, "lifecycle");
}

void pod_spec_refuse_restart_all(const cJSON *spec, const struct field_path *path,
                                 struct field_errors *errors)
{
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        int position = 0;
        EACH (container, json_get(spec, lists[i])) {
            const struct field_path *rules = PATH_CHILD(
                PATH_INDEX(PATH_CHILD(path, lists[i]), position++), "restartPolicyRules");
            int index = 0;
            EACH (rule, json_get(container, "restartPolicyRules")) {
                if (same_text(text_of(rule, "action"), RESTART_ALL))
                    field_not_supported(errors, PATH_CHILD(PATH_INDEX(rules, index), "action"),
                                        RESTART_ALL, "Restart");
                index++;
            }
        }
    }
}
