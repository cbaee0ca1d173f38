/* ExtendedResourceToleration: a pod that requests an extended resource tolerates the taint with
 * that resource's name. */
#include "apiserver/admission/builtin.h"
#include "apiserver/validation/names.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/json/json.h"

static void add_requested(const cJSON *containers, struct strmap *names)
{
    const cJSON *container, *request;
    cJSON_ArrayForEach (container, containers) {
        const cJSON *requests = json_path(container, "resources.requests");
        cJSON_ArrayForEach (request, requests)
            if (!name_extended_resource(request->string))
                strmap_add(names, request->string);
    }
}

bool extended_resources_mutate(struct admission_request *a, struct error **err)
{
    (void)err;
    cleanup_strmap struct strmap missing = {0};
    add_requested(json_path(a->object, "spec.containers"), &missing);
    add_requested(json_path(a->object, "spec.initContainers"), &missing);
    const cJSON *toleration;
    cJSON_ArrayForEach (toleration, json_path(a->object, "spec.tolerations"))
        if (same_text(json_str_or(toleration, "operator", ""), "Exists") &&
            same_text(json_str_or(toleration, "effect", ""), "NoSchedule"))
            strmap_remove(&missing, json_str_or(toleration, "key", ""));
    if (!missing.count)
        return true;
    cleanup_free const char **names = mem_alloc(missing.count * sizeof *names);
    size_t count = 0;
    STRMAP_EACH (entry, &missing)
        names[count++] = entry->key;
    array_sort(names, count, sizeof *names, text_compare);
    cJSON *tolerations = json_ensure_array(a->object, "spec.tolerations");
    for (size_t i = 0; i < count; i++)
        cJSON_AddItemToArray(tolerations, toleration_new(names[i], "NoSchedule"));
    return true;
}
