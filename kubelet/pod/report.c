/* Sends pod statuses to the API. The worker computes them (common/pod/); at most one pool job per pod
 * patches the newest, retrying until it arrives. The same job creates a static pod's mirror, and
 * deletes a terminated pod from the API after its final status. */
#include "common/json/json.h"
#include "common/base/backoff.h"
#include "common/client/kube_client.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/pod/status_patch.h"
#include "kubelet/pod/device_health.h"
#include "kubelet/pod/resize.h"
#include "kubelet/pod/restart_all.h"
#include "kubelet/pod/static.h"
#include "kubelet/pod/runtime_handler.h"
#include "common/pod/status.h"
#include "kubelet/pod/changes.h"
#include <string.h>

static void send_pod_status(void *arg);

static void queue_report(void *pod)
{
    struct pod *p = pod;
    pool_run_for(p->kubelet->reports, p->namespace, send_pod_status, p);
}

static void send_later(struct pod *p, int64_t delay_ms)
{
    if (delay_ms)
        pool_run_after(p->kubelet->pool, delay_ms, queue_report, pod_ref(p));
    else
        queue_report(pod_ref(p));
}

static void schedule(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    bool start = !p->status_busy && p->status_dirty;
    if (start)
        p->status_busy = true;
    pthread_mutex_unlock(&p->lock);
    if (start)
        send_later(p, 0);
}

static bool gone(const struct error *e)
{
    return e && (e->code == 404 || e->code == 409 || e->code == 422);
}

static void send_pod_status(void *arg)
{
    cleanup_pod struct pod *p = arg;
    struct kubelet *k = p->kubelet;
    if (atomic_load(&k->stopping))
        return;
    cleanup_step struct step *step = pod_step_begin(p);
    pthread_mutex_lock(&p->lock);
    p->status_dirty = false;
    cleanup_json cJSON *status = json_dup(p->status);
    bool removed = p->removed;
    pthread_mutex_unlock(&p->lock);
    cleanup_error struct error *failure = NULL;
    bool ok = removed || !p->is_static || static_mirror_ensure(p, &failure);
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *o = kube_object_ref(p->is_static ? p->mirror : p->object);
    bool delete = p->delete_ready && !p->is_static && json_str(o->json, "metadata.deletionTimestamp");
    pthread_mutex_unlock(&p->lock);
    if (ok && o && !removed && status && !status_is_reported(json_get(o->json, "status"), status)) {
        cleanup_json cJSON *patch = status_patch(o->uid, json_get(o->json, "status"), status);
        cleanup_free char *path = kube_path_new("v1", "pods", o->ns, o->name, "status");
        cleanup_json cJSON *answer =
            k->api.request(k->api.userdata, "PATCH", path, "application/strategic-merge-patch+json", patch, &failure);
        ok = answer || gone(failure);
        pod_step_summarize_status(status);
        /* The watch brings the new object as well; but what is computed next compares with it. */
        if (answer && strcmp(json_str_or(answer, "metadata.uid", ""), o->uid) == 0) {
            if (!p->is_static)
                pod_drop_source(answer);
            struct kube_object *fresh = kube_object_new(answer);
            answer = NULL;
            cleanup_free char *text = json_text(status);
            pthread_mutex_lock(&p->lock);
            free(p->status_sent);
            free(p->status_sent_at);
            p->status_sent = mem_strdup(text);
            p->status_sent_at = mem_strdup(fresh->resource_version);
            struct kube_object **known = p->is_static ? &p->mirror : &p->object;
            if (*known == o) {
                kube_object_unref(*known);
                *known = fresh;
            } else {
                kube_object_unref(fresh);
            }
            pthread_mutex_unlock(&p->lock);
        }
    }
    if (ok && delete && !removed) {
        bool deleted = kubelet_api_delete_pod(&k->api, o, &failure);
        if (deleted)
            step_summarize("removed the pod from the API, because nothing of it is left on the node");
        ok = deleted || gone(failure);
    }
    pthread_mutex_lock(&p->lock);
    p->status_failures = ok ? 0 : p->status_failures + 1;
    int failures = p->status_failures;
    if (!ok)
        p->status_dirty = true;
    bool again = p->status_dirty;
    p->status_busy = again;
    pthread_mutex_unlock(&p->lock);
    if (!ok)
        log_debug(1, "Could not report a pod's status", "pod", p->key, "err", error_message(failure));
    if (again)
        send_later(p, ok ? 0 : backoff_delay(200, 5000, failures));
}

/* The API took exactly this and made something else of it: sending it again would not change that. */
static bool was_taken(const struct pod *p, const struct kube_object *o)
{
    if (!p->status_sent || strtoull(o->resource_version, NULL, 10) > strtoull(p->status_sent_at, NULL, 10))
        return false;
    cleanup_free char *text = json_text(p->status);
    return strcmp(text, p->status_sent) == 0;
}

/* With the lock held. The caller frees the array, which points into the pod's states. */
static struct container_progress *list_progress(const struct pod *p)
{
    struct container_progress *all = mem_alloc((p->state_count + 1) * sizeof *all);
    for (size_t i = 0; i < p->state_count; i++) {
        const struct pod_container_state *s = &p->states[i];
        all[i] = (struct container_progress){.name = s->name,
                                             .waiting_reason = s->waiting_reason,
                                             .waiting_message = s->waiting_message,
                                             .instance = s->instance,
                                             .replaced = s->replaced,
                                             .starting = s->post_start_running || s->settling_until_ms,
                                             .started = s->started,
                                             .ready = s->ready,
                                             .applied = s->applied};
    }
    return all;
}

void pod_update_status(struct pod *p, const struct kube_object *o)
{
    pthread_mutex_lock(&p->lock);
    const struct kube_object *shown = p->is_static ? p->mirror : o; /* how the API shows it */
    const cJSON *api_status = pod_reported_status(p, o);
    if (!p->settled) {
        const struct runtime_sandbox *sandbox = pod_current_sandbox(p);
        cleanup_free struct container_progress *progress = list_progress(p);
        struct status_input in = {
            .pod = o->json,
            .old_status = p->status ? p->status : api_status,
            .sandboxes = &p->sandboxes,
            .containers = &p->containers,
            .states = progress,
            .state_count = p->state_count,
            .pod_ips = pod_ips(p),
            .host_ip = p->kubelet->node_ip,
            .runtime = p->kubelet->runtime_name,
            .end_phase = p->end_phase,
            .end_reason = p->end_reason,
            .end_message = p->end_message,
            .rejected = p->rejected,
            .disruption = !p->ended_by_kubelet ? NULL
                          : p->is_preempted    ? "Pod was preempted by Kubelet to accommodate a critical pod."
                                               : p->end_message,
            .recursive_read_only = runtime_handler_has_recursive_read_only(p->kubelet, sandbox ? sandbox->handler : NULL),
            .terminal = false,
            .now = time_now_seconds(),
        };
        bool running = status_may_have_running(&p->containers);
        in.terminal = p->terminating && !running;
        if (p->end_phase && running)
            in.end_phase = NULL; /* it fails when it has ended */
        /* A pod that had ended before we came: what was reported of it stands. */
        if (!(pod_is_terminal(o->json) && !p->containers.count)) {
            cJSON *fresh = status_compute(&in);
            status_keep_end(p->status || !p->is_static ? in.old_status : NULL, fresh); /* a file's pod starts anew with the kubelet */
            status_keep_end(p->is_static ? NULL : api_status, fresh); /* somebody else may have ended it */
            resize_status(p, fresh, in.now);
            restart_all_condition(p, o->json, fresh);
            device_health_status(p, o->json, in.old_status, fresh);
            cJSON_Delete(p->status);
            p->status = fresh;
        }
    }
    bool delete = p->delete_ready && !p->removed && !p->is_static && json_str(o->json, "metadata.deletionTimestamp");
    if (delete || (p->status && !status_is_reported(api_status, p->status) && !(shown && was_taken(p, shown))))
        p->status_dirty = true;
    p->change = pod_changes_announce();
    pthread_mutex_unlock(&p->lock);
    schedule(p);
}
