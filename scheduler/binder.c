/* The binding cycle (volumes, devices, then the Binding) and the scheduler's other writes, as jobs
 * for the workers. A binding that waits for its claims does not block a thread. One that fails
 * forgets the assumed pod and requeues it. */
#include "scheduler/binder.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/client/recorder.h"
#include "common/base/timefmt.h"
#include "common/program/features.h"
#include "scheduler/devices/plan.h"
#include "scheduler/extender.h"
#include "scheduler/metrics.h"
#include "scheduler/pod_writes.h"
#include "scheduler/volumes.h"

enum { EVENT_PATIENCE_US = 60 * 1000 * 1000 };

struct pod_job {
    struct job job;
    struct binder *binder;
    struct pod_info *pod;
    char *node;
    struct step *step;
    int64_t started_us; /* of the attempt (monotonic), or the time of the Event (wall clock) */

    struct queued_pod *queued; /* a binding has these four */
    struct volume_plan *volumes;
    struct device_plan *devices;
    bool announced;
    const char *reason; /* a report has these three */
    char *message;
    struct kube_object *claim;
    struct pod_info *preemptor; /* of an eviction */
};

static struct pod_job *job_new(struct binder *b, struct pod_info *p, const char *node,
                               enum job_result (*run)(struct job *, bool))
{
    const struct pod_job j = {.job = {.run = run, .key = p->uid},
                              .binder = b,
                              .pod = pod_info_ref(p),
                              .node = mem_strdup(node)};
    return mem_dup(&j, sizeof j);
}

static enum job_result finish(struct pod_job *j)
{
    step_set_current(NULL);
    step_end(j->step);
    pod_info_unref(j->pod);
    pod_info_unref(j->preemptor);
    kube_object_unref(j->claim);
    free(j->node);
    free(j->message);
    free(j);
    return JOB_DONE;
}

/* The Event comes from the profile of `pending`. */
static void record_event(struct binder *b, const struct pod_info *pending,
                         const struct pod_info *about, const char *type, const char *reason,
                         const char *message)
{
    const struct profile *profile = config_profile(b->config, pending->template->scheduler_name);
    cleanup_json cJSON *identity = pod_info_identity(about);
    recorder_event(b->recorders[profile - b->config->profiles], identity, type, reason, "%s",
                   message);
}

/* --- binding --- */

static enum job_result run_scheduled_event(struct job *job, bool cancelled)
{
    struct pod_job *j = (struct pod_job *)job;
    if (cancelled || write_scheduled_event(j->binder->client, j->pod, j->node, j->started_us) ||
        time_now_micros() - j->started_us > EVENT_PATIENCE_US)
        return finish(j);
    return JOB_WAITS;
}

static void drop_plans(struct pod_job *j)
{
    struct binder *b = j->binder;
    if (!j->volumes && !j->devices)
        return;
    cache_lock(b->cache);
    volume_plan_free(j->volumes, b->cache);
    device_plan_free(j->devices, b->cache);
    cache_unlock(b->cache);
    /* What the plan had assumed may be free again. */
    queue_event(b->queue, j->devices ? EVENT_DEVICE : 0, NULL, NULL);
    j->volumes = NULL;
    j->devices = NULL;
}

/* A binding that waits for claims can take minutes. Meanwhile, autoscalers and the next leader
 * learn from nominatedNodeName that the node is needed (KEP-5278). */
static void announce_node(struct pod_job *j)
{
    if (j->announced || !(j->volumes || j->devices) ||
        !feature_enabled(FEATURE_NominatedNodeNameForExpectation))
        return;
    write_nomination(j->binder->client, j->pod, j->node);
    j->announced = true;
}

/* The pod or its node may go while the claims are being bound. */
static enum volume_progress advance_volumes(struct pod_job *j, struct error **err)
{
    struct binder *b = j->binder;
    cache_lock(b->cache);
    const struct node_info *n = cache_node(b->cache, j->node);
    if (!n || !n->known)
        error_setf(err, "failed to get node \"%s\": node \"%s\" not found", j->node, j->node);
    else if (!cache_pod(b->cache, j->pod->uid))
        error_setf(err, "pod does not exist any more: pod \"%s\" not found", j->pod->name);
    cleanup_json cJSON *labels = n ? json_dup(n->labels) : NULL;
    cache_unlock(b->cache);
    return *err ? VOLUMES_FAILED
                : volume_plan_advance(j->volumes, b->client, b->owners, j->node, labels, err);
}

/* Returns false while the pod's claims are not ready, and true when they are or never will be. */
static bool advance_plans(struct pod_job *j, struct error **err)
{
    struct binder *b = j->binder;
    if (j->volumes && advance_volumes(j, err) == VOLUMES_WAIT)
        return false;
    if (*err) {
        error_wrap(err, "running PreBind plugin \"VolumeBinding\": binding volumes");
        return true;
    }
    if (j->devices &&
        !device_plan_advance(j->devices, b->client, b->owners->resource_claims, j->pod, err))
        return false;
    error_wrap(err, "running PreBind plugin \"DynamicResources\"");
    return true;
}

static bool bind_pod(const struct pod_job *j, struct error **err)
{
    const struct config *config = j->binder->config;
    for (size_t i = 0; i < config->extender_count; i++)
        if (extender_binds(&config->extenders[i], j->pod))
            return extender_bind(&config->extenders[i], j->pod, j->node, err);
    if (write_binding(j->binder->client, j->pod, j->node, err))
        return true;
    error_wrap(err, "running Bind plugin \"DefaultBinder\"");
    return false;
}

static void handle_bound(struct pod_job *j)
{
    struct binder *b = j->binder;
    log_debug(2, "Bound", "pod", j->pod->key, "node", j->node);
    metrics_bound(j->queued, j->started_us);
    step_summarize("bound to %s", j->node);
    queue_done(b->queue, j->queued);
    struct pod_job *event = job_new(b, j->pod, j->node, run_scheduled_event);
    event->job.key = NULL;
    event->started_us = time_now_micros();
    workers_submit(b->workers, &event->job);
}

static void handle_not_bound(struct pod_job *j, const struct error *err)
{
    struct binder *b = j->binder;
    log_warn("Cannot bind", "pod", j->pod->key, "node", j->node, "error", err->message);
    metrics_attempt(j->pod, "error", j->started_us);
    /* If the pod is gone, or bound after all, the watch will say so. */
    if (err->code != 404 && err->code != 409) {
        step_fail(err->message);
        record_event(b, j->pod, j->pod, "Warning", "FailedScheduling", err->message);
        write_unscheduled(b->client, j->pod, "SchedulerError", err->message,
                          j->pod->nominated_node);
    }
    if (j->announced || (*j->pod->nominated_node && version_reached(35)))
        write_nomination(b->client, j->pod, "");
    cache_lock(b->cache);
    cache_forget(b->cache, j->pod->uid);
    cache_unlock(b->cache);
    queue_retry(b->queue, j->queued, 0, false);
    queue_event(b->queue, EVENT_ROOM | EVENT_POD_DELETE, NULL, NULL);
}

/* Returns false if the binding was cancelled during its last wait. */
static bool set_awaits_claims(const struct pod_job *j, bool awaits_claims)
{
    cache_lock(j->binder->cache);
    struct placed_pod *placed = cache_pod(j->binder->cache, j->pod->uid);
    bool is_cancelled = placed && placed->is_cancelled;
    if (placed)
        placed->awaits_claims = awaits_claims;
    cache_unlock(j->binder->cache);
    return !is_cancelled;
}

static enum job_result run_binding(struct job *job, bool cancelled)
{
    struct pod_job *j = (struct pod_job *)job;
    cleanup_error struct error *err = NULL;
    if (cancelled) {
        drop_plans(j);
        queue_done(j->binder->queue, j->queued);
        return finish(j);
    }
    step_set_current(j->step);
    announce_node(j);
    if ((j->volumes || j->devices) && !set_awaits_claims(j, false)) {
        error_setf(&err, "preempted by DefaultPreemption");
    } else if (!advance_plans(j, &err)) {
        set_awaits_claims(j, true);
        step_set_current(NULL);
        return JOB_WAITS;
    }
    bool frees_volumes = err && j->volumes;
    drop_plans(j);
    queue_event(j->binder->queue, frees_volumes ? EVENT_VOLUME : 0, NULL, NULL);
    int64_t binding_us = time_monotonic_us();
    if (!err && bind_pod(j, &err)) {
        metrics_binding(binding_us);
        handle_bound(j);
    } else {
        handle_not_bound(j, err);
    }
    return finish(j);
}

void binder_bind(struct binder *b, struct queued_pod *qp, const char *node, const struct outcome *o,
                 struct step *step, int64_t started_us)
{
    struct pod_job *j = job_new(b, qp->pod, node, run_binding);
    j->queued = qp;
    j->volumes = o->volumes;
    j->devices = o->devices;
    j->step = step;
    j->started_us = started_us;
    workers_submit(b->workers, &j->job);
}

/* --- pods without a node --- */

/* From 1.36, a victim that still waits for its claims is queued again instead of being deleted. Its
 * binding has the same key as this job, so it is not running now. */
static bool cancel_binding(struct binder *b, const struct pod_info *victim)
{
    cache_lock(b->cache);
    struct placed_pod *placed = cache_pod(b->cache, victim->uid);
    bool cancels = version_reached(36) && placed && placed->awaits_claims;
    if (cancels)
        placed->is_cancelled = true;
    cache_unlock(b->cache);
    if (cancels)
        workers_wake(b->workers);
    return cancels;
}

static enum job_result run_eviction(struct job *job, bool cancelled)
{
    struct pod_job *j = (struct pod_job *)job;
    struct binder *b = j->binder;
    cleanup_error struct error *err = NULL;
    if (cancelled)
        return finish(j);
    if (cancel_binding(b, j->pod) ||
        write_eviction(b->client, j->pod, j->preemptor->template->scheduler_name, &err)) {
        cleanup_free char *message =
            mem_printf("Preempted by pod %s on node %s", j->preemptor->uid, j->node);
        record_event(b, j->preemptor, j->pod, "Normal", "Preempted", message);
    } else if (err->code != 404) {
        /* The preemptor waits for the victim's deletion, so this is tried again. */
        log_warn("Cannot preempt", "pod", j->pod->key, "error", err->message);
        cache_lock(b->cache);
        struct placed_pod *victim = cache_pod(b->cache, j->pod->uid);
        bool is_needed = victim && cache_nomination(b->cache, j->preemptor->uid);
        if (victim) {
            victim->evicting = false;
            victim->preempted = is_needed;
        }
        cache_unlock(b->cache);
        if (is_needed)
            return JOB_WAITS;
    }
    return finish(j);
}

static enum job_result run_report(struct job *job, bool cancelled)
{
    struct pod_job *j = (struct pod_job *)job;
    if (cancelled)
        return finish(j);
    step_set_current(j->step);
    write_unscheduled(j->binder->client, j->pod, j->reason, j->message, j->node);
    if (j->claim)
        device_claim_release(j->binder->client, j->claim, j->pod);
    return finish(j);
}

static enum job_result run_overtaken(struct job *job, bool cancelled)
{
    struct pod_job *j = (struct pod_job *)job;
    if (!cancelled)
        write_nomination(j->binder->client, j->pod, "");
    return finish(j);
}

void binder_report(struct binder *b, struct pod_info *p, const struct outcome *o, struct step *step)
{
    record_event(b, p, p, "Warning", "FailedScheduling", o->message);
    const char *nominated = o->keeps_nomination ? p->nominated_node
                            : o->nominated      ? o->nominated
                                                : "";
    struct pod_job *j = job_new(b, p, nominated, run_report);
    j->reason = o->is_error ? "SchedulerError" : "Unschedulable";
    j->message = mem_strdup(o->message);
    j->claim = o->nominated ? NULL : kube_object_ref(o->deallocate);
    j->step = step;
    workers_submit(b->workers, &j->job);
    for (size_t i = 0; i < o->overtaken_count; i++)
        workers_submit(b->workers, &job_new(b, o->overtaken[i], "", run_overtaken)->job);
    for (size_t i = 0; i < o->victim_count; i++) {
        j = job_new(b, o->victims[i], o->nominated, run_eviction);
        j->preemptor = pod_info_ref(p);
        workers_submit(b->workers, &j->job);
    }
}
