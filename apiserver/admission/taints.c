/* TaintNodesByCondition, DefaultTolerationSeconds: where new pods may go, and how long they stay on
 * a node that is lost. */
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/default_tolerations.h"
#include "common/json/json.h"
#include "common/base/mem.h"

#define NOT_READY   "node.kubernetes.io/not-ready"
#define UNREACHABLE "node.kubernetes.io/unreachable"

/* Nothing is scheduled to a node that has not said that it is ready. */
bool taint_new_nodes_mutate(struct admission_request *a, struct error **err)
{
    (void)err;
    cJSON *taints = json_ensure_array(a->object, "spec.taints");
    const cJSON *t;
    cJSON_ArrayForEach (t, taints) {
        if (!strcmp(json_str_or(t, "key", ""), NOT_READY) &&
            !strcmp(json_str_or(t, "effect", ""), "NoSchedule"))
            return true;
    }
    cJSON *taint = cJSON_CreateObject();
    json_map_set_str(taint, "key", NOT_READY);
    json_map_set_str(taint, "effect", "NoSchedule");
    cJSON_AddItemToArray(taints, taint);
    return true;
}

static bool tolerates(const cJSON *tolerations, const char *taint)
{
    const cJSON *t;
    cJSON_ArrayForEach (t, tolerations) {
        const char *key = json_str_or(t, "key", ""), *effect = json_str_or(t, "effect", "");
        if ((!strcmp(key, taint) || !*key) && (!strcmp(effect, "NoExecute") || !*effect))
            return true;
    }
    return false;
}

cJSON *toleration_new(const char *key, const char *effect)
{
    cJSON *t = cJSON_CreateObject();
    json_map_set_str(t, "key", key);
    json_map_set_str(t, "operator", "Exists");
    json_map_set_str(t, "effect", effect);
    return t;
}

static int64_t toleration_seconds[] = {300, 300}; /* not ready, unreachable */

void default_tolerations_configure(int64_t not_ready_seconds, int64_t unreachable_seconds)
{
    toleration_seconds[0] = not_ready_seconds;
    toleration_seconds[1] = unreachable_seconds;
}

bool default_tolerations_mutate(struct admission_request *a, struct error **err)
{
    (void)err;
    static const char *const taints[] = {NOT_READY, UNREACHABLE};
    for (size_t i = 0; i < ARRAY_LEN(taints); i++) {
        if (tolerates(json_path(a->object, "spec.tolerations"), taints[i]))
            continue;
        cJSON *t = toleration_new(taints[i], "NoExecute");
        json_set_int(t, "tolerationSeconds", toleration_seconds[i]);
        cJSON_AddItemToArray(json_ensure_array(a->object, "spec.tolerations"), t);
    }
    return true;
}
