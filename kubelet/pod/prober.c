/* Startup, liveness and readiness probes. A session runs one probe of one container instance, once
 * a period, and ends with the instance; it has no thread, only waits (wait.h). Results mark the
 * container as started, ready or to be killed, and the pod's next sync acts on that. */
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "kubelet/pod/wait.h"
#include "kubelet/probe/probe.h"
#include <string.h>

#define ERROR_RETRIES 3 /* as in Kubernetes */
/* The first readiness probe comes before most servers listen. Kubernetes allows further ones outside
 * the period while a container is not ready. Only their success counts. */
enum { EXTRA_PROBES_FOR_MS = 1000, EXTRA_PAUSE_MS = 10 };

struct session {
    struct pod *pod;
    char *container, *id;
    enum probe_kind kind;
    struct probe_settings settings;
    struct probe_run run;
    int64_t first_result_ms, due_ms; /* due: the next regular probe */
    int64_t began_ms;                /* the current probe */
    int attempts;
    bool wants_extra, is_extra;
};

static void session_free(struct session *x)
{
    pod_unref(x->pod);
    free(x->container);
    free(x->id);
    free(x);
}

/* Is there still something to look after? With the lock held. */
static struct pod_container_state *container_to_probe(struct session *x)
{
    struct pod *p = x->pod;
    struct pod_container_state *s = pod_state(p, x->container);
    if (!s || !s->instance || strcmp(s->instance, x->id) != 0 || p->removed || p->resources_released)
        return NULL;
    struct runtime_container *c = NULL;
    for (size_t i = 0; i < p->containers.count && !c; i++)
        if (strcmp(p->containers.items[i].id, x->id) == 0)
            c = &p->containers.items[i];
    if (c && c->state == CONTAINER_EXITED)
        return NULL;
    if (x->kind == PROBE_STARTUP && s->started)
        return NULL;
    /* A pod that is being ended is not killed once more; its readiness goes on being watched. */
    if (x->kind != PROBE_READINESS && (p->terminating || s->kill_reason))
        return NULL;
    return s;
}

static void record_probe_event(struct session *x, const cJSON *pod, enum check_result r,
                               const char *message)
{
    if (r == CHECK_SUCCESS)
        return;
    struct pod *p = x->pod;
    pthread_mutex_lock(&p->lock);
    struct pod_container_state *s = pod_state(p, x->container);
    cleanup_free char *path = s ? pod_field_path(s) : NULL;
    pthread_mutex_unlock(&p->lock);
    if (r == CHECK_WARNING) {
        kubelet_event(p->kubelet, pod, path, "Warning", "ProbeWarning", "%s probe warning: %s", probe_title(x->kind), message);
        return;
    }
    kubelet_event(p->kubelet, pod, path, "Warning", "Unhealthy", "%s probe %s: %s", probe_title(x->kind),
                  r == CHECK_FAILURE ? "failed" : "errored", message);
}

static int64_t plan_next_probe(struct session *x)
{
    int64_t now = time_monotonic_ms();
    if (!x->first_result_ms)
        x->first_result_ms = now;
    int64_t age = now - x->first_result_ms, pause = EXTRA_PAUSE_MS + age / 5;
    x->is_extra = x->wants_extra && age < EXTRA_PROBES_FOR_MS && now + pause < x->due_ms;
    return x->is_extra ? pause : x->due_ms > now ? x->due_ms - now : 0;
}

static void begin_probe(void *arg, const struct wait_outcome *pause);
static void end_probe(void *arg, const struct wait_outcome *outcome);

static void probe_after(struct session *x, int64_t delay_ms)
{
    pod_wait_sleep((struct waiter){x->pod, x->id, begin_probe, x}, delay_ms);
}

/* Ends the session if its container needs no further probe. */
static void attempt_probe(struct session *x, bool is_cancelled)
{
    struct pod *p = x->pod;
    pthread_mutex_lock(&p->lock);
    bool is_wanted = !is_cancelled && container_to_probe(x);
    cleanup_object struct kube_object *o = kube_object_ref(p->object);
    pthread_mutex_unlock(&p->lock);
    const cJSON *spec = pod_find_container(o->json, x->container, NULL);
    const cJSON *probe = json_get(spec, probe_field(x->kind));
    if (!is_wanted || !probe || atomic_load(&p->kubelet->stopping)) {
        session_free(x);
        return;
    }
    x->attempts++;
    pod_wait_probe((struct waiter){p, x->id, end_probe, x}, spec, probe, x->settings.timeout_ms / 1000);
}

static void begin_probe(void *arg, const struct wait_outcome *pause)
{
    struct session *x = arg;
    x->began_ms = time_monotonic_ms();
    x->attempts = 0;
    attempt_probe(x, pause->is_cancelled);
}

/* Errors without a code are not the runtime's. */
static bool has_timed_out(const struct error *failure)
{
    return failure && failure->code &&
           (failure->code == 504 || strstr(failure->message, "timed out") || strstr(failure->message, "timeout"));
}

static void end_probe(void *arg, const struct wait_outcome *outcome)
{
    struct session *x = arg;
    struct pod *p = x->pod;
    bool is_timeout = has_timed_out(outcome->failure);
    enum check_result r = is_timeout ? CHECK_FAILURE : outcome->result;
    if (outcome->is_cancelled || (r == CHECK_UNKNOWN && x->attempts < ERROR_RETRIES)) {
        attempt_probe(x, outcome->is_cancelled);
        return;
    }
    cleanup_free char *message = mem_printf("%s%s", is_timeout ? "command timed out: " : "", outcome->message);
    const enum check_result seen = r;
    if (r == CHECK_WARNING)
        r = CHECK_SUCCESS;
    if (x->is_extra && r != CHECK_SUCCESS) {
        probe_after(x, plan_next_probe(x));
        return;
    }
    x->wants_extra &= r != CHECK_SUCCESS;
    x->due_ms = x->began_ms + x->settings.period_ms;
    /* The first probe runs as early as possible; Kubernetes' comes up to a period later. So a
     * container is not killed for failing it. */
    if (!x->first_result_ms && x->kind != PROBE_READINESS && r == CHECK_FAILURE) {
        probe_after(x, plan_next_probe(x));
        return;
    }
    bool wake = false, told = true;
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *o = kube_object_ref(p->object);
    struct pod_container_state *s = container_to_probe(x); /* things may have changed meanwhile */
    if (s && !s->probe_totals)
        s->probe_totals = mem_alloc((PROBE_READINESS + 1) * sizeof *s->probe_totals);
    if (s)
        probe_totals_add(&s->probe_totals[x->kind], r, (double)(time_monotonic_ms() - x->began_ms) / 1e3);
    if (!s) {
        told = false;
    } else if (probe_count(&x->run, &x->settings, r)) {
        bool good = r == CHECK_SUCCESS;
        if (x->kind == PROBE_READINESS) {
            wake = s->ready != good;
            s->ready = good;
        } else if (!good) {
            s->kill_reason = mem_strdup(x->kind == PROBE_STARTUP ? "startup" : "liveness");
            wake = true;
        } else if (x->kind == PROBE_STARTUP) {
            s->started = true;
            wake = true;
        }
    }
    pthread_mutex_unlock(&p->lock);
    if (told)
        record_probe_event(x, o->json, seen, message);
    if (wake)
        pod_wake(p);
    probe_after(x, plan_next_probe(x));
}

static void await_first_probe(void *arg)
{
    struct session *x = arg;
    probe_after(x, x->settings.initial_delay_ms);
}

static void start_session(struct pod *p, struct pod_container_state *s, const cJSON *probe, enum probe_kind kind,
                          int64_t running_for_ms)
{
    struct session *x = mem_alloc(sizeof(*x));
    x->pod = pod_ref(p);
    x->container = mem_strdup(s->name);
    x->id = mem_strdup(s->instance);
    x->kind = kind;
    probe_settings_from_json(probe, &x->settings);
    x->wants_extra = kind == PROBE_READINESS && !s->ready && !x->settings.initial_delay_ms &&
                     x->settings.success_threshold == 1 && !json_get(probe, "exec");
    s->probing |= 1u << kind;
    x->settings.initial_delay_ms -= running_for_ms > 0 ? running_for_ms : 0;
    pool_run_for(p->kubelet->waits, p->namespace, await_first_probe, x); /* without the pod's lock */
}

void pod_arm_probes(struct pod *p, const struct kube_object *o)
{
    pthread_mutex_lock(&p->lock);
    for (size_t i = 0; i < p->state_count; i++) {
        struct pod_container_state *s = &p->states[i];
        const struct runtime_container *c = pod_instance(p, s->name, NULL);
        if (!c || c->state != CONTAINER_RUNNING || !s->instance || strcmp(s->instance, c->id) != 0 ||
            s->post_start_running || s->kind == CONTAINER_INIT ||
            s->kind == CONTAINER_EPHEMERAL)
            continue;
        const cJSON *spec = pod_find_container(o->json, s->name, NULL);
        int64_t running_for = time_now_micros() / 1000 - c->started_at / 1000000;
        for (enum probe_kind kind = PROBE_STARTUP; kind <= PROBE_READINESS; kind++) {
            const cJSON *probe = json_get(spec, probe_field(kind));
            /* The others wait for the startup probe's success. */
            bool due = kind == PROBE_STARTUP ? !s->started : s->started;
            if (kind == PROBE_LIVENESS && p->terminating)
                due = false;
            if (probe && due && !(s->probing & 1u << kind))
                start_session(p, s, probe, kind, running_for);
        }
    }
    pthread_mutex_unlock(&p->lock);
}
