/* One sync of a pod: reads its state from the runtime, admits it if it is new, checks its deadline,
 * and then either starts its containers (containers.c) or terminates it (terminate.c). Finally it
 * reports the status and starts the probes. */
#include "common/json/json.h"
#include "common/base/backoff.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/timefmt.h"
#include "common/client/offline.h"
#include "kubelet/metrics.h"
#include "kubelet/pod/orphans.h"
#include "kubelet/pod/pod.h"
#include "kubelet/pod/preemption.h"
#include "kubelet/pod/resize.h"
#include "kubelet/pod/restart_all.h"
#include <string.h>

/* States for the containers that the spec names; of those that are known already, the old ones. */
static void update_states(struct pod *p, const struct kube_object *o)
{
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(o->json, &all);
    pthread_mutex_lock(&p->lock);
    for (size_t i = 0; i < all.count; i++) {
        if (pod_state(p, all.items[i].name))
            continue;
        ARRAY_GROW(p->states, p->state_count);
        p->states[p->state_count++] =
            (struct pod_container_state){.name = mem_strdup(all.items[i].name), .kind = all.items[i].kind};
    }
    pthread_mutex_unlock(&p->lock);
}

static void end_pod(struct pod *p, const char *phase, const char *reason, const char *message)
{
    pthread_mutex_lock(&p->lock);
    if (!p->end_phase) {
        p->end_phase = mem_strdup(phase);
        p->end_reason = mem_strdup(reason);
        p->end_message = mem_strdup(message);
    }
    pthread_mutex_unlock(&p->lock);
}

/* activeDeadlineSeconds counts from the pod's start on this node. */
static void check_deadline(struct pod *p, const struct kube_object *o)
{
    int64_t limit = json_int(o->json, "spec.activeDeadlineSeconds", 0), started = 0;
    const char *text = json_str(p->status, "startTime");
    if (!text)
        text = json_str(o->json, "status.startTime");
    if (limit <= 0 || !text || !time_parse(text, &started))
        return;
    int64_t left_ms = saturate_seconds(limit) * 1000 - (time_now_micros() - started) / 1000;
    if (left_ms > 0) {
        pod_wake_after(p, left_ms);
        return;
    }
    kubelet_event(p->kubelet, o->json, NULL, "Normal", "DeadlineExceeded",
                  "Pod was active on the node longer than the specified deadline");
    end_pod(p, "Failed", "DeadlineExceeded", "Pod was active on the node longer than the specified deadline");
}

/* containerd tells the end of a container before its own CRI part has taken note of it: milliseconds, or seconds on a
 * busy machine. */
static void look_again(struct pod *p)
{
    enum { LOOKS = 50, LONGEST_MS = 250 }; /* until the next listing of everything */
    pthread_mutex_lock(&p->lock);
    bool again = false;
    for (size_t i = 0; p->ended_id && i < p->containers.count; i++)
        again = again || (strcmp(p->containers.items[i].id, p->ended_id) == 0 &&
                          p->containers.items[i].state == CONTAINER_RUNNING);
    for (size_t i = 0; p->ended_id && i < p->sandboxes.count; i++)
        again = again || (strcmp(p->sandboxes.items[i].id, p->ended_id) == 0 && p->sandboxes.items[i].ready);
    int looks = p->ended_looks++;
    if (!again || looks >= LOOKS) {
        free(p->ended_id);
        p->ended_id = NULL;
        again = false;
    }
    pthread_mutex_unlock(&p->lock);
    if (again)
        pod_wake_after(p, backoff_delay(5, LONGEST_MS, looks));
}

/* Just after the kubelet's start, a pod may arrive before the Node whose labels decide on its admission. */
static bool waits_for_node(struct pod *p, const struct kube_object *o)
{
    enum { RETRY_MS = 200 };
    struct node_agent *agent = __atomic_load_n(&p->kubelet->agent, __ATOMIC_ACQUIRE);
    if (!agent || p->is_static || p->sandboxes.count || offline_is_active() ||
        (!json_path(o->json, "spec.nodeSelector") && !json_path(o->json, "spec.affinity.nodeAffinity")))
        return false;
    cleanup_object struct kube_object *node = p->kubelet->node_object(agent);
    if (!node)
        pod_wake_after(p, RETRY_MS);
    return !node;
}

void pod_sync(struct pod *p)
{
    struct kubelet *k = p->kubelet;
    if (atomic_load(&k->stopping))
        return;
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *o = kube_object_ref(p->object);
    bool removed = p->removed, settled = p->settled, delete_ready = p->delete_ready;
    pthread_mutex_unlock(&p->lock);
    update_states(p, o);
    cleanup_error struct error *failure = NULL;
    if (!(settled && delete_ready) && !pod_refresh_runtime(p, &failure)) {
        log_debug(1, "Could not list a pod's containers", "pod", p->key, "err", error_message(failure));
        pod_wake_after(p, 1000);
        return;
    }
    look_again(p);
    int64_t began = time_now_micros();
    bool ending = false, restarting = false;
    if (p->is_static && !p->admitted && !removed) { /* a file's new content waits until the old pod has ended */
        cleanup_pod struct pod *before = pods_predecessor(p);
        if (before || orphan_blocks_static_pod(p, o))
            return;
    }
    bool deleting = json_str(o->json, "metadata.deletionTimestamp") != NULL;
    if (!deleting && !removed && !p->end_phase && !pod_is_terminal(o->json) && !p->terminating) {
        if (!p->admitted && waits_for_node(p, o))
            return;
        if (!p->admitted && !pods_admit(p, o)) {
            pod_update_status(p, o);
            return; /* it comes back when its phase is known to the API; nothing of it runs here */
        }
        if (preemption_is_pending(p))
            return;
        check_deadline(p, o);
        restarting = pod_restart_all_if_due(p, o);
    }
    cleanup_object struct kube_object *run = NULL; /* the pod with the resources that it was given */
    if (deleting || removed || p->end_phase || p->terminating || pod_is_terminal(o->json) || pod_is_done(p, o)) {
        ending = true;
        run = pod_as_allocated(p, o);
        pod_sync_terminating(p, run);
    } else {
        run = pod_allocate(p, o);
        if (!pod_sync_suspending(p) && !restarting)
            pod_sync_containers(p, run);
        cleanup_error struct error *lost = NULL;
        if ((p->listing_outdated || restarting) && !pod_refresh_runtime(p, &lost))
            pod_wake_after(p, 1000);
    }
    bool first = !p->status;
    pod_update_status(p, run);
    kubelet_metrics_pod_sync(ending ? "terminate" : "sync", (double)(time_now_micros() - began) / 1e6);
    if (p->first_seen_ms && strcmp(json_str_or(p->status, "phase", ""), "Running") == 0) {
        kubelet_metrics_pod_start((double)(time_monotonic_ms() - p->first_seen_ms) / 1000);
        p->first_seen_ms = 0;
    }
    pod_arm_probes(p, o);
    if (first && p->admitted && !p->terminating)
        check_deadline(p, o); /* its start is known now */
}
