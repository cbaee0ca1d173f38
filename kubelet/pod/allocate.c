#include "kubelet/pod/allocate.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "kubelet/devices/allocations.h"

static bool is_leaving(struct kubelet *k, const char *uid)
{
    cleanup_pod struct pod *holder = pods_find_uid(k, uid);
    if (!holder)
        return true;
    pthread_mutex_lock(&holder->lock);
    bool stays = pod_holds_resources(holder);
    pthread_mutex_unlock(&holder->lock);
    return !stays;
}

/* A pod waits for the devices that it has had before, as after a reboot, and for those of a pod
 * that has ended but is not cleaned up yet. The scheduler already counts the latter as free. */
static bool is_worth_waiting(const struct pod *p)
{
    cleanup_json cJSON *holders = allocations_holders(p->kubelet->allocations);
    const cJSON *uid;
    cJSON_ArrayForEach (uid, holders)
        if (is_leaving(p->kubelet, uid->valuestring))
            return true;
    return json_has_str(holders, p->uid);
}

bool pod_allocate_devices(struct pod *p, const struct kube_object *o)
{
    bool may_wait = is_worth_waiting(p); /* first, since a pod may leave during the attempt */
    cleanup_error struct error *failure = NULL;
    if (allocations_ensure(p->kubelet->allocations, o->json, &failure))
        return true;
    if (may_wait || !error_is(failure, ALLOCATION_REFUSED)) {
        kubelet_event(p->kubelet, o->json, NULL, "Warning", "FailedAllocation",
                      "Allocate failed due to %s", error_message(failure));
        return false;
    }
    cleanup_free char *message =
        mem_printf("Allocate failed due to %s, which is unexpected", error_message(failure));
    pod_reject(p, o, "UnexpectedAdmissionError", message);
    pod_wake(p);
    return false;
}
