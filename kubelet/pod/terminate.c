/* Terminates containers and pods. Each stop is two waits (wait.h): preStop, then StopContainer with the
 * rest of the grace period; sidecars go last. When nothing runs, the sandbox, devices, volumes and
 * cgroup are released; dead containers and logs stay until the pod is deleted.
 * https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#pod-termination */
#include "common/api/improvement.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/timefmt.h"
#include "common/linux/remove_tree.h"
#include "kubelet/files/log_directory.h"
#include "kubelet/pod/pod.h"
#include "kubelet/pod/resize.h"
#include "kubelet/pod/static.h"
#include "kubelet/pod/wait.h"
#include "kubelet/dra/claims.h"
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include "kubelet/devices/allocations.h"

#define MINIMUM_GRACE 2 /* seconds that any container has for TERM, whatever its hook or its turn left of its grace */

struct stop {
    struct pod *pod;
    struct kube_object *object;
    char *container, *id, *message, *field_path;
    int64_t grace, began_us;
    struct step *step; /* current on no thread during a wait */
    bool hook;    /* preStop first */
    bool prepare; /* no more than the hook: it is stopped when its turn comes */
};

static void stop_free(struct stop *j)
{
    step_end(j->step);
    pod_unref(j->pod);
    kube_object_unref(j->object);
    free(j->container);
    free(j->id);
    free(j->message);
    free(j->field_path);
    free(j);
}

static void end_stop(void *arg, const struct wait_outcome *outcome)
{
    struct stop *j = arg;
    struct pod *p = j->pod;
    step_set_current(j->step);
    if (outcome->is_cancelled && outcome->failure) { /* a shorter stop has replaced it, or the pod is gone */
        stop_free(j);
        return;
    }
    bool ok = !outcome->failure, is_gone = ok || outcome->failure->code == 404;
    step_phase("stop-container", j->container, j->began_us, is_gone ? NULL : outcome->message);
    step_summarize("%s container %s", is_gone ? "stopped" : "could not stop", j->container);
    if (!is_gone)
        log_warn("Could not stop a container", "pod", p->key, "container", j->container, "err", outcome->message);
    pthread_mutex_lock(&p->lock);
    struct pod_container_state *s = pod_state(p, j->container);
    if (s && s->stopping && strcmp(s->stopping, j->id) == 0) {
        free(s->stopping);
        s->stopping = NULL;
        if (ok) {
            free(s->kill_reason);
            s->kill_reason = NULL;
        }
    }
    pthread_mutex_unlock(&p->lock);
    if (is_gone)
        pod_wake(p);
    else
        pod_wake_after(p, 1000);
    stop_free(j);
}

static void continue_after_hook(struct stop *j)
{
    struct pod *p = j->pod;
    if (!j->prepare) {
        pod_wait_stop((struct waiter){p, j->id, end_stop, j}, j->grace < MINIMUM_GRACE ? MINIMUM_GRACE : j->grace);
        return;
    }
    pthread_mutex_lock(&p->lock);
    struct pod_container_state *s = pod_state(p, j->container);
    if (s && s->prepared && strcmp(s->prepared, j->id) == 0)
        s->preparing = false;
    pthread_mutex_unlock(&p->lock);
    pod_wake(p);
    stop_free(j);
}

static void end_pre_stop(void *arg, const struct wait_outcome *outcome)
{
    struct stop *j = arg;
    if (hook_has_failed(outcome))
        kubelet_event(j->pod->kubelet, j->object->json, j->field_path, "Warning", "FailedPreStopHook", "PreStopHook failed");
    j->grace -= (time_monotonic_us() - j->began_us) / 1000000;
    continue_after_hook(j);
}

static void stop_container(void *arg)
{
    struct stop *j = arg;
    struct pod *p = j->pod;
    const cJSON *spec = pod_find_container(j->object->json, j->container, NULL);
    const cJSON *handler = json_path(spec, "lifecycle.preStop");
    j->began_us = time_monotonic_us();
    j->step = pod_step_begin(p);
    if (j->message)
        kubelet_event(p->kubelet, j->object->json, j->field_path, "Normal", "Killing", "%s", j->message);
    step_set_current(NULL);
    if (handler && j->hook && j->grace > 0)
        pod_wait_hook((struct waiter){p, j->id, end_pre_stop, j}, spec, handler, j->grace);
    else
        continue_after_hook(j);
}

static struct stop *stop_new(struct pod *p, const struct pod_container_state *s, const char *id, int64_t grace_seconds)
{
    struct stop *j = mem_alloc(sizeof(*j));
    j->pod = pod_ref(p);
    j->object = kube_object_ref(p->object);
    j->container = mem_strdup(s->name);
    j->id = mem_strdup(id);
    j->field_path = pod_field_path(s);
    j->grace = saturate_seconds(grace_seconds);
    return j;
}

/* The event and the hook of a container that is stopped later. With the lock held. */
static void begin_pre_stop(struct pod *p, struct pod_container_state *s, const char *id,
                           int64_t grace_seconds, const char *message)
{
    struct stop *j = stop_new(p, s, id, grace_seconds);
    j->message = mem_strdup(message);
    j->hook = j->prepare = true;
    free(s->prepared);
    s->prepared = mem_strdup(id);
    s->preparing = true;
    pool_run_for(p->kubelet->waits, p->namespace, stop_container, j);
}

void pod_kill_container(struct pod *p, struct pod_container_state *s, const char *id, int64_t grace_seconds,
                        const char *message)
{
    struct stop *j = stop_new(p, s, id, grace_seconds);
    /* Told of its end already: there is no second event or hook. */
    bool stopping = s->stopping && strcmp(s->stopping, id) == 0;
    bool again = stopping || (s->prepared && strcmp(s->prepared, id) == 0);
    j->hook = !again;
    j->message = again ? NULL : mem_strdup(message);
    if (!stopping) {
        free(s->stopping);
        s->stopping = mem_strdup(id);
    }
    s->stop_deadline_ms = time_monotonic_ms() + saturate_seconds(grace_seconds) * 1000;
    pool_run_for(p->kubelet->waits, p->namespace, stop_container, j);
}

void pod_restart_container(struct pod *p, struct pod_container_state *s, const char *id, int64_t grace_seconds,
                           const char *message)
{
    free(s->replaced);
    s->replaced = mem_strdup(id);
    pod_kill_container(p, s, id, grace_seconds, message);
}

/* --- the pod --- */

/* Stops one running container unless that is under way with as little grace. Who has to wait for its turn hears of its
 * end nevertheless: its hook runs at once, beside the others'. With the lock held. */
static void stop_one(struct pod *p, struct pod_container_state *s, const struct runtime_container *c, bool waits,
                     int64_t deadline_ms)
{
    int64_t remaining_ms = deadline_ms - time_monotonic_ms();
    int64_t grace = remaining_ms > 0 ? (remaining_ms + 999) / 1000 : 0;
    if (s->stopping && strcmp(s->stopping, c->id) == 0 && s->stop_deadline_ms <= deadline_ms + 1000)
        return;
    cleanup_free char *message = mem_printf("Stopping container %s", s->name);
    bool prepared = s->prepared && strcmp(s->prepared, c->id) == 0;
    if (remaining_ms > 0 && (waits || (prepared && s->preparing))) {
        if (!prepared)
            begin_pre_stop(p, s, c->id, grace, message);
        return;
    }
    pod_kill_container(p, s, c->id, grace, message);
}

/* Starts stopping all that runs, and counts it. Sidecars are there for the main containers and for the sidecars that
 * started after them: each waits until those have ended, as long as there is time.
 * https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#termination-with-sidecars */
static size_t stop_all(struct pod *p, int64_t deadline_ms)
{
    size_t running = 0;
    bool needed = false; /* something that sidecars wait for runs */
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = p->state_count; i-- > 0;) {
            struct pod_container_state *s = &p->states[i];
            bool sidecar = s->kind == CONTAINER_SIDECAR, runs = false;
            if (sidecar != (pass == 1))
                continue;
            for (size_t n = 0; n < p->containers.count; n++) {
                const struct runtime_container *c = &p->containers.items[n];
                if (strcmp(c->name, s->name) != 0 || (c->state != CONTAINER_RUNNING && c->state != CONTAINER_UNKNOWN))
                    continue;
                runs = true;
                running++;
                stop_one(p, s, c, sidecar && needed, deadline_ms);
            }
            if (runs && (sidecar || s->kind == CONTAINER_MAIN))
                needed = true;
        }
    }
    return running;
}

bool pod_sync_suspending(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    int64_t deadline = p->suspend_deadline_ms, left_ms = deadline - time_monotonic_ms();
    p->suspended = deadline && stop_all(p, deadline) == 0;
    pthread_mutex_unlock(&p->lock);
    if (left_ms > 0)
        pod_wake_after(p, left_ms + 1); /* sidecars wait no longer than that */
    return deadline != 0;
}

bool pod_empty_sandbox(struct pod *p, const struct kube_object *o)
{
    enum { KILLED = 137 };
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(o->json, &all);
    pthread_mutex_lock(&p->lock);
    for (size_t i = 0; i < all.count; i++) { /* being stopped is a failure, even with the exit code 0 */
        const struct pod_container *want = &all.items[i];
        const struct runtime_container *c = pod_instance(p, want->name, NULL);
        struct pod_container_state *s = pod_state(p, want->name);
        if (c && c->state == CONTAINER_RUNNING && container_restarts(o->json, want, KILLED) && !container_restarts(o->json, want, 0)) {
            free(s->replaced);
            s->replaced = mem_strdup(c->id);
        }
    }
    int64_t now = time_monotonic_ms(), deadline = p->sandbox_deadline_ms;
    if (!deadline)
        deadline = now + saturate_seconds(json_int(o->json, "spec.terminationGracePeriodSeconds", 30)) * 1000;
    bool running = stop_all(p, deadline) > 0;
    p->sandbox_deadline_ms = running ? deadline : 0;
    pthread_mutex_unlock(&p->lock);
    if (running && deadline > now)
        pod_wake_after(p, deadline - now + 1); /* sidecars wait no longer than that */
    return running;
}

/* Takes everything of the pod off the node but what the runtime keeps for its logs. */
static bool release_pod_resources(struct pod *p, const struct kube_object *o, struct error **err)
{
    struct kubelet *k = p->kubelet;
    for (size_t i = 0; i < p->sandboxes.count; i++) {
        const struct runtime_sandbox *s = &p->sandboxes.items[i];
        /* One whose process has died keeps its address until it is stopped. */
        if ((s->ready || s->ip) && !cri_stop_sandbox(&k->cri, s->id, err))
            return false;
    }
    if (!dra_unprepare_pod(k->claims, p->uid, err) || !volumes_teardown(&k->volumes, p->uid, err))
        return false;
    allocations_release(k->allocations, p->uid);
    cleanup_free char *cgroup = cgroups_pod_path(k->cgroups, pod_qos_class(o->json), p->uid);
    return cgroups_remove_pod(k->cgroups, cgroup, err);
}

static bool remove_from_runtime(struct pod *p, const struct kube_object *o, struct error **err)
{
    struct kubelet *k = p->kubelet;
    for (size_t i = 0; i < p->containers.count; i++) {
        const struct runtime_container *c = &p->containers.items[i];
        log_directory_unlink(o->json, c->name, c->id);
        if (!cri_remove_container(&k->cri, c->id, err))
            return false;
    }
    for (size_t i = 0; i < p->sandboxes.count; i++)
        if (!cri_remove_sandbox(&k->cri, p->sandboxes.items[i].id, err))
            return false;
    cleanup_free char *logs = pod_log_dir(o->json);
    remove_tree(logs, NULL);
    return true;
}

void pod_sync_terminating(struct pod *p, const struct kube_object *o)
{
    pthread_mutex_lock(&p->lock);
    int64_t now = time_monotonic_ms();
    bool asked = json_str(o->json, "metadata.deletionTimestamp") != NULL;
    int64_t grace = json_int(o->json, "spec.terminationGracePeriodSeconds", 30);
    if (asked)
        grace = json_int(o->json, "metadata.deletionGracePeriodSeconds", grace);
    else if (p->ended_by_kubelet)
        grace = p->end_grace;
    else if (p->removed && !p->is_static)
        grace = 1; /* deleted by force: nobody waits */
    if (grace < 1 && (asked || p->removed))
        grace = 1;
    bool cancels_pull = false, shortens = p->terminating && grace < p->grace_seconds;
    int64_t deadline = now + saturate_seconds(grace) * 1000;
    if (!p->terminating) {
        cancels_pull = pod_cancel_pulls(p);
        p->terminating = true;
        p->kill_deadline_ms = deadline;
        p->grace_seconds = grace;
    } else if (shortens) { /* counted from now */
        p->kill_deadline_ms = MIN(p->kill_deadline_ms, deadline);
        p->grace_seconds = grace;
    }
    deadline = p->suspend_deadline_ms ? MIN(p->kill_deadline_ms, p->suspend_deadline_ms) : p->kill_deadline_ms;
    size_t running = stop_all(p, deadline);
    bool done = p->resources_released, delete = asked || p->removed;
    pthread_mutex_unlock(&p->lock);
    if (cancels_pull)
        kubelet_event(p->kubelet, o->json, NULL, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
                      "The image pull is cancelled. Kubernetes 1.34 would keep the pod until the pull has ended.");
    if (shortens && running)
        kubelet_event(p->kubelet, o->json, NULL, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
                      "The shorter grace period applies. Kubernetes 1.34 would let the containers use up the first one.");
    if (running) {
        if (deadline > now)
            pod_wake_after(p, deadline - now + 1); /* nobody's turn outlasts the pod's time */
        return;
    }

    cleanup_error struct error *failure = NULL;
    if (!done) {
        if (!release_pod_resources(p, o, &failure)) {
            log_warn("Could not release a pod's resources", "pod", p->key, "err", error_message(failure));
            pod_wake_after(p, 1000);
            return;
        }
        pod_update_status(p, o); /* while the runtime still knows how the containers ended */
        pthread_mutex_lock(&p->lock);
        p->resources_released = true;
        p->settled = true;
        pthread_mutex_unlock(&p->lock);
        pods_weigh(p->kubelet);
        pods_retry_resizes(p->kubelet); /* there may be room now */
        step_summarize("released the sandbox and the volumes");
        log_debug(1, "Pod ended", "pod", p->key, "uid", p->uid);
    }
    if (!delete)
        return;
    if (!remove_from_runtime(p, o, &failure)) {
        log_warn("Could not remove a pod's containers", "pod", p->key, "err", error_message(failure));
        pod_wake_after(p, 1000);
        return;
    }
    pthread_mutex_lock(&p->lock);
    runtime_containers_clear(&p->containers);
    runtime_sandboxes_clear(&p->sandboxes);
    bool gone = p->removed;
    p->delete_ready = true;
    pthread_mutex_unlock(&p->lock);
    if (gone && p->is_static)
        static_pod_ended(p);
    if (gone)
        pods_forget(p);
}
