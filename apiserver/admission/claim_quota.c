/* Finds the objects that decide what a new ResourceClaim takes from quotas. */
#include "apiserver/admission/builtin.h"
#include "common/api/device_quota.h"
#include "common/api/devices.h"
#include "common/json/json.h"

static bool note_class(void *names, const cJSON *class)
{
    device_quota_note_class(names, class);
    return true;
}

static bool is_unrelated(void *pod, const cJSON *claim)
{
    return !device_quota_pod_covers(pod, claim);
}

/* The pod whose requests already count for the claim's devices, as a new tree; or NULL. */
static cJSON *find_covering_pod(const struct admission_request *a)
{
    const char *name = json_str(extended_claim_owner(a->object), "name");
    cleanup_stored struct stored *stored =
        name ? storage_get(a->storage, resource_find("", "v1", "pods"), a->ns, name, NULL) : NULL;
    cJSON *pod = stored ? json_parse(stored->json, stored->len, NULL) : NULL;
    if (pod && device_quota_pod_covers(pod, a->object) &&
        admission_each(a->storage, a->r->group, a->r->plural, a->ns, is_unrelated, pod))
        return pod;
    cJSON_Delete(pod);
    return NULL;
}

void claim_quota_add_usage(const struct admission_request *a, cJSON *used)
{
    cleanup_json cJSON *claim = resource_to_stored(a->r, a->object, NULL);
    cleanup_json cJSON *names = cJSON_CreateObject(), *pod = find_covering_pod(a);
    admission_each(a->storage, a->r->group, "deviceclasses", "", note_class, names);
    device_quota_add_claim(claim, names, pod, used);
}
