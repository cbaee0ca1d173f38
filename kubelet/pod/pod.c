/* The reference-counted pod and the scheduling of its syncs (the sync itself is in sync.c). A
 * worker is a pool job, not a thread: wake-ups coalesce, and any number of them during a sync cause
 * one more. Each queued job and each timer holds a reference to the pod. */
#include "kubelet/pod/pod.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include <stdarg.h>
#include <string.h>

void kubelet_event(struct kubelet *k, const cJSON *object, const char *field_path, const char *type, const char *reason,
                   const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    cleanup_free char *text = NULL;
    if (vasprintf(&text, fmt, ap) < 0)
        text = NULL;
    va_end(ap);
    cleanup_json cJSON *node = NULL;
    if (!object) { /* with its name as uid, as Kubernetes' kubelet does: kubectl describe looks for it */
        node = cJSON_CreateObject();
        json_set_str(node, "apiVersion", "v1");
        json_set_str(node, "kind", "Node");
        json_set_str(node, "metadata.name", k->node_name);
        json_set_str(node, "metadata.uid", k->node_name);
        object = node;
    }
    if (k->api.event)
        k->api.event(k->api.userdata, object, field_path, type, reason, text ? text : "");
}

/* --- life --- */

struct pod *pod_new(struct kubelet *k, struct kube_object *object)
{
    struct pod *p = mem_alloc(sizeof(*p));
    atomic_init(&p->refs, 1);
    p->kubelet = k;
    p->uid = mem_strdup(object->uid);
    p->key = mem_strdup(object->key);
    p->namespace = mem_strndup(object->key, strcspn(object->key, "/"));
    p->object = kube_object_ref(object);
    char now[TIME_TEXT_MAX];
    p->seen = mem_strdup(time_format_micro(time_now_micros(), now));
    p->first_seen_ms = time_monotonic_ms();
    pthread_mutex_init(&p->lock, NULL);
    return p;
}

struct pod *pod_ref(struct pod *p)
{
    if (p)
        atomic_fetch_add(&p->refs, 1);
    return p;
}

static void state_clear(struct pod_container_state *s)
{
    char *all[] = {s->name,        s->waiting_reason, s->waiting_message, s->instance,
                   s->kill_reason, s->stopping,       s->prepared,        s->replaced};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        free(all[i]);
    image_state_clear(&s->image);
    free(s->image.name);
    cJSON_Delete(s->applied);
    cJSON_Delete(s->pod_resources);
    free(s->probe_totals);
}

void pod_unref(struct pod *p)
{
    if (!p || atomic_fetch_sub(&p->refs, 1) != 1)
        return;
    for (size_t i = 0; i < p->state_count; i++)
        state_clear(&p->states[i]);
    free(p->states);
    for (size_t i = 0; i < p->image_volume_count; i++) {
        free(p->image_volumes[i].name);
        image_state_clear(&p->image_volumes[i].image);
        free(p->image_volumes[i].image.name);
    }
    free(p->image_volumes);
    runtime_sandboxes_clear(&p->sandboxes);
    runtime_containers_clear(&p->containers);
    kube_object_unref(p->object);
    kube_object_unref(p->mirror);
    kube_object_unref(p->effective);
    cJSON_Delete(p->allocation);
    cJSON_Delete(p->applied);
    free(p->resize_reason);
    free(p->resize_message);
    free(p->resize_error);
    cJSON_Delete(p->status);
    free(p->status_sent);
    free(p->status_sent_at);
    free(p->end_phase);
    free(p->end_reason);
    free(p->end_message);
    free(p->ended_id);
    free(p->cause);
    free(p->seen);
    free(p->uid);
    free(p->key);
    free(p->namespace);
    pthread_mutex_destroy(&p->lock);
    free(p);
}

void pod_cleanup(struct pod **p)
{
    pod_unref(*p);
}

/* --- the worker --- */

static void run_pod_worker(void *arg)
{
    struct pod *p = arg; /* with the reference that pod_wake() took */
    pthread_mutex_lock(&p->lock);
    p->queued = false;
    p->running = true;
    pthread_mutex_unlock(&p->lock);
    struct step *step = pod_step_begin(p);
    pod_sync(p);
    step_end(step);
    pod_cancel_ended_waits(p);
    pthread_mutex_lock(&p->lock);
    p->running = false;
    bool again = p->again;
    p->again = false;
    pthread_mutex_unlock(&p->lock);
    if (again)
        pod_wake(p);
    pod_unref(p);
}

void pod_wake(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    pod_note_cause(p);
    bool run = false;
    if (p->running)
        p->again = true;
    else if (!p->queued)
        run = p->queued = true;
    pthread_mutex_unlock(&p->lock);
    if (run)
        pool_run_for(p->kubelet->workers, p->namespace, run_pod_worker, pod_ref(p));
}

static void timer_fired(void *arg)
{
    cleanup_pod struct pod *p = arg;
    pthread_mutex_lock(&p->lock);
    if (p->timer_at && p->timer_at <= time_monotonic_ms())
        p->timer_at = 0;
    pthread_mutex_unlock(&p->lock);
    pod_wake(p);
}

/* With the lock held. The caller has another reference. */
static void cancel_timer(struct pod *p)
{
    if (p->timer_at && pool_cancel_timer(p->kubelet->pool, timer_fired, p))
        pod_unref(p);
    p->timer_at = 0;
}

void pod_wake_after(struct pod *p, int64_t delay_ms)
{
    int64_t at = time_monotonic_ms() + (delay_ms > 0 ? delay_ms : 0);
    pthread_mutex_lock(&p->lock);
    if (!p->timer_at || at < p->timer_at) {
        cancel_timer(p);
        p->timer_at = at;
        pool_run_after(p->kubelet->pool, delay_ms, timer_fired, pod_ref(p));
    }
    pthread_mutex_unlock(&p->lock);
}

void pod_cancel_wake(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    cancel_timer(p);
    pthread_mutex_unlock(&p->lock);
}

/* --- questions --- */

struct pod_container_state *pod_state(struct pod *p, const char *name)
{
    for (size_t i = 0; i < p->state_count; i++)
        if (strcmp(p->states[i].name, name) == 0)
            return &p->states[i];
    return NULL;
}

/* The scheduler has already given away what a pod had that has left the API. */
bool pod_holds_resources(const struct pod *p)
{
    return p->admitted && !p->resources_released && !p->removed && !p->is_preempted && !pod_is_terminal(p->object->json);
}

const struct runtime_sandbox *pod_current_sandbox(const struct pod *p)
{
    return p->sandboxes.count ? &p->sandboxes.items[0] : NULL;
}

struct runtime_container *pod_instance(struct pod *p, const char *name, const char *in_sandbox)
{
    for (size_t i = 0; i < p->containers.count; i++) {
        struct runtime_container *c = &p->containers.items[i];
        if (strcmp(c->name, name) == 0 && (!in_sandbox || strcmp(c->sandbox_id, in_sandbox) == 0))
            return c;
    }
    return NULL;
}

const cJSON *pod_reported_status(const struct pod *p, const struct kube_object *o)
{
    if (!p->is_static)
        return json_get(o->json, "status");
    /* The mirror may still be that of the manifest's former content. */
    const char *of = p->mirror ? json_map_str(json_path(p->mirror->json, "metadata.annotations"), "kubernetes.io/config.mirror") : NULL;
    return of && strcmp(of, p->uid) == 0 ? json_get(p->mirror->json, "status") : NULL;
}

const char *pod_ips(const struct pod *p)
{
    const struct runtime_sandbox *s = pod_current_sandbox(p);
    if (pod_host_network(p->object->json))
        return p->kubelet->node_ip;
    return s && s->ip ? s->ip : NULL;
}

void pod_set_waiting(struct pod_container_state *s, const char *reason, const char *message)
{
    char *r = mem_strdup(reason), *m = mem_strdup(message);
    free(s->waiting_reason);
    free(s->waiting_message);
    s->waiting_reason = r;
    s->waiting_message = m;
}

void pod_downward(const struct pod *p, const struct kube_object *o, struct downward_source *out)
{
    const struct kubelet *k = p->kubelet;
    *out = (struct downward_source){
        .pod = o->json,
        .seen = p->seen,
        .node_name = k->node_name,
        .host_ip = k->node_ip,
        .pod_ips = pod_ips(p),
        .allocatable_cpu_milli = k->allocatable_cpu_milli,
        .allocatable_memory = k->allocatable_memory,
        .allocatable_ephemeral = k->allocatable_ephemeral,
    };
}

bool pod_container_is_replaced(const struct pod_container_state *s, const struct runtime_container *c)
{
    return s && s->replaced && strcmp(s->replaced, c->id) == 0;
}

char *pod_field_path(const struct pod_container_state *s)
{
    return mem_printf("spec.%s{%s}", container_kind_field(s->kind), s->name);
}
