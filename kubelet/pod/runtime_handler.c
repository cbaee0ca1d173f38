#include "kubelet/pod/runtime_handler.h"
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/pod/sandbox.h"

static bool has_feature(struct kubelet *k, const char *handler, const char *feature)
{
    bool found = false;
    pthread_mutex_lock(&k->runtime_lock);
    const cJSON *entry;
    cJSON_ArrayForEach (entry, k->runtime_handlers)
        if (strcmp(json_str_or(entry, "name", ""), handler) == 0)
            found = json_bool(json_get(entry, "features"), feature, false);
    pthread_mutex_unlock(&k->runtime_lock);
    return found;
}

bool runtime_handler_has_recursive_read_only(struct kubelet *k, const char *handler)
{
    return has_feature(k, handler ? handler : "", "recursiveReadOnlyMounts");
}

char *runtime_handler_choose(struct kubelet *k, const cJSON *pod, struct error **err)
{
    char *handler = sandbox_runtime_handler(&k->api, pod, err);
    if (!handler || json_bool(pod, "spec.hostUsers", true) ||
        has_feature(k, handler, "userNamespaces"))
        return handler;
    /* An older runtime would ignore the mappings, and the pod's root would be the node's. */
    cleanup_free char *who =
        *handler ? mem_printf("RuntimeClass handler \"%s\"", handler) : mem_strdup("runtime");
    error_setf(err, "can't set `spec.hostUsers: false`, %s does not support user namespaces", who);
    free(handler);
    return NULL;
}
