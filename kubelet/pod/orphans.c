#include "kubelet/pod/orphans.h"
#include <string.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "kubelet/dra/claims.h"

enum { STATIC_GRACE_SECONDS_MAX = 30, FORCED_GRACE_SECONDS = 2, RETRY_MS = 1000 };

struct orphan {
    struct kubelet *kubelet;
    char *uid;
    struct pod *successor; /* or NULL */
};

/* The API's UIDs have dashes. */
static bool is_static_uid(const char *uid)
{
    return !strchr(uid, '-');
}

/* A pod of the API has left it only if it was deleted by force. */
static void stop_container(struct kubelet *k, const struct runtime_container *container)
{
    int64_t grace =
        is_static_uid(container->pod_uid) ? container->grace_seconds : FORCED_GRACE_SECONDS;
    if (container->pod_name && container->pod_namespace) {
        cleanup_json cJSON *pod = cJSON_CreateObject();
        json_set_str(pod, "apiVersion", "v1");
        json_set_str(pod, "kind", "Pod");
        json_set_str(pod, "metadata.name", container->pod_name);
        json_set_str(pod, "metadata.namespace", container->pod_namespace);
        json_set_str(pod, "metadata.uid", container->pod_uid);
        kubelet_event(k, pod, NULL, "Normal", "Killing", "Stopping container %s", container->name);
    }
    cri_stop_container(&k->cri, container->id,
                       grace < STATIC_GRACE_SECONDS_MAX ? grace : STATIC_GRACE_SECONDS_MAX, NULL);
}

static bool remove_from_runtime(struct kubelet *k, const char *uid, struct error **err)
{
    const struct cri *cri = &k->cri;
    cleanup_runtime_sandboxes struct runtime_sandboxes sandboxes = {0};
    cleanup_runtime_containers struct runtime_containers containers = {0};
    bool ok = cri_list_sandboxes(cri, uid, &sandboxes, err) &&
              cri_list_containers(cri, uid, &containers, err);
    for (size_t i = 0; ok && i < containers.count; i++) {
        const struct runtime_container *container = &containers.items[i];
        if (container->state == CONTAINER_RUNNING)
            stop_container(k, container);
        ok = cri_remove_container(cri, container->id, err);
    }
    for (size_t i = 0; ok && i < sandboxes.count; i++)
        ok = cri_stop_sandbox(cri, sandboxes.items[i].id, err) &&
             cri_remove_sandbox(cri, sandboxes.items[i].id, err);
    return ok;
}

/* Its successor may be waiting for the volumes on another node. pods_collect_garbage() tries again
 * after a failure. */
static void release_volumes(struct kubelet *k, const char *uid)
{
    cleanup_pod struct pod *known = pods_find_uid(k, uid);
    if (!known && !is_static_uid(uid) && dra_unprepare_pod(k->claims, uid, NULL))
        volumes_teardown(&k->volumes, uid, NULL);
}

static void end_orphan(void *arg)
{
    cleanup_free struct orphan *orphan = arg;
    cleanup_free char *uid = orphan->uid;
    cleanup_pod struct pod *successor = orphan->successor;
    cleanup_pod struct pod *known = pods_find_uid(orphan->kubelet, uid); /* it may have arrived */
    cleanup_error struct error *err = NULL;
    if (!known && remove_from_runtime(orphan->kubelet, uid, &err)) {
        log_info("Removed a pod that is not in the API any more", "uid", uid);
        release_volumes(orphan->kubelet, uid);
    } else if (err) {
        log_warn("Could not remove a pod that is not in the API any more", "uid", uid, "err",
                 error_message(err));
    }
    if (successor)
        pod_wake_after(successor, RETRY_MS);
}

static void start_job(struct kubelet *k, const char *uid, struct pod *successor)
{
    struct orphan *orphan = mem_alloc(sizeof *orphan);
    *orphan = (struct orphan){k, mem_strdup(uid), successor};
    pool_run_for(k->workers, NO_NAMESPACE, end_orphan, orphan);
}

void orphan_end(struct kubelet *k, const char *uid)
{
    start_job(k, uid, NULL);
}

bool orphan_blocks_static_pod(struct pod *pod, const struct kube_object *object)
{
    cleanup_runtime_containers struct runtime_containers containers = {0};
    if (!cri_list_containers(&pod->kubelet->cri, NULL, &containers, NULL)) {
        pod_wake_after(pod, RETRY_MS);
        return true;
    }
    for (size_t i = 0; i < containers.count; i++) {
        const struct runtime_container *other = &containers.items[i];
        bool is_static = other->pod_name && other->pod_namespace && is_static_uid(other->pod_uid);
        if (is_static && other->state == CONTAINER_RUNNING &&
            !same_text(other->pod_uid, pod->uid) && same_text(other->pod_name, object->name) &&
            same_text(other->pod_namespace, object->ns)) {
            start_job(pod->kubelet, other->pod_uid, pod_ref(pod));
            return true;
        }
    }
    return false;
}
