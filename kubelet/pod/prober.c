/* Startup, liveness and readiness probes. A session runs one probe of one container instance, once
 * a period, and ends with the instance; it has no thread, only the pool's timers. Results mark the
 * container as started, ready or to be killed, and the pod's next sync acts on that. */
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/cri-client/rpc.h"
#include "kubelet/pod/pod.h"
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
    bool wants_extra, is_extra;
};

/* grpc.health.v1.Health/Check. Its request is one string and its answer one enumeration, both field 1. */
static enum check_result run_grpc_probe(const char *ip, int port, const char *service,
                                        int64_t timeout_ms, struct buf *message)
{
    cleanup_free char *target = mem_printf(strchr(ip, ':') ? "ipv6:[%s]:%d" : "ipv4:%s:%d", ip, port);
    struct rpc_client *client = rpc_client_new(target);
    cleanup_buf struct buf request = {0}, answer = {0};
    size_t len = strlen(service);
    if (len > 0 && len < 128) {
        buf_addc(&request, 0x0a);
        buf_addc(&request, (char)len);
        buf_adds(&request, service);
    }
    cleanup_error struct error *failure = NULL;
    bool ok = rpc_unary(client, "/grpc.health.v1.Health/Check", buf_str(&request), request.len, timeout_ms, &answer,
                        &failure);
    rpc_client_free(client);
    if (!ok) {
        if (failure->code == 503 || failure->code == 504)
            buf_printf(message, "timeout: failed to connect service \"%s\" within %llds: %s", strchr(target, ':') + 1,
                       (long long)timeout_ms / 1000, error_message(failure));
        else
            buf_printf(message, "error: health rpc failed: %s", error_message(failure));
        return CHECK_FAILURE;
    }
    static const char *const names[] = {"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"};
    unsigned status = answer.len >= 2 && answer.data[0] == 0x08 ? (unsigned char)answer.data[1] : 0;
    if (status == 1)
        return CHECK_SUCCESS;
    buf_printf(message, "service unhealthy (responded with \"%s\")", names[status < 4 ? status : 0]);
    return CHECK_FAILURE;
}

/* As in Kubernetes, $(NAME) sees only the literal values in `env`. */
static cJSON *expand_command(const cJSON *command, const cJSON *container)
{
    cleanup_env struct env_list env = {0};
    const cJSON *e;
    cJSON_ArrayForEach(e, json_get(container, "env"))
    {
        env_set(&env, json_str_or(e, "name", ""), json_str_or(e, "value", ""));
    }
    cJSON *words = cJSON_CreateArray();
    cJSON_ArrayForEach(e, command)
    {
        cleanup_free char *word = env_expand(cJSON_IsString(e) ? e->valuestring : "", &env, NULL);
        cJSON_AddItemToArray(words, cJSON_CreateString(word));
    }
    return words;
}

static enum check_result run_probe_handler(struct session *x, const cJSON *pod, const cJSON *spec,
                                           const cJSON *probe, const char *ip, struct buf *message)
{
    struct kubelet *k = x->pod->kubelet;
    const cJSON *action;
    (void)pod;
    if ((action = json_get(probe, "exec"))) {
        cleanup_json cJSON *command = expand_command(json_get(action, "command"), spec);
        struct check_argv argv;
        check_argv_from_json(command, &argv);
        cleanup_error struct error *failure = NULL;
        int code = 0;
        bool ok = cri_exec_sync(&k->cri, x->id, argv.items, argv.count, x->settings.timeout_ms / 1000, message, &code,
                                &failure);
        check_argv_clear(&argv);
        if (ok)
            return code == 0 ? CHECK_SUCCESS : CHECK_FAILURE;
        bool timeout = failure->code == 504 || strstr(failure->message, "timed out") || strstr(failure->message, "timeout");
        buf_clear(message);
        if (timeout)
            buf_printf(message, "command timed out: %s", error_message(failure));
        else
            buf_adds(message, error_message(failure));
        return timeout ? CHECK_FAILURE : CHECK_UNKNOWN;
    }
    if ((action = json_get(probe, "httpGet"))) {
        struct check_http http;
        cleanup_error struct error *failure = NULL;
        if (!check_http_from_json(action, spec, ip, &http, &failure)) {
            buf_adds(message, error_message(failure));
            return CHECK_UNKNOWN;
        }
        enum check_result r = check_http(&http, x->settings.timeout_ms, k->version, message);
        check_http_clear(&http);
        return r;
    }
    if ((action = json_get(probe, "tcpSocket"))) {
        cleanup_error struct error *failure = NULL;
        int port = handler_port(action, "tcpSocket", spec, &failure);
        const char *host = json_str(action, "host");
        if (port < 0) {
            buf_adds(message, error_message(failure));
            return CHECK_UNKNOWN;
        }
        return check_tcp(host && *host ? host : ip, port, x->settings.timeout_ms, message);
    }
    if ((action = json_get(probe, "grpc")))
        return run_grpc_probe(ip, (int)json_int(action, "port", 0),
                              json_str_or(action, "service", ""), x->settings.timeout_ms, message);
    buf_adds(message, "missing probe handler");
    return CHECK_UNKNOWN;
}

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

static void probe_once(void *arg)
{
    struct session *x = arg;
    struct pod *p = x->pod;
    int64_t began = time_monotonic_ms();
    pthread_mutex_lock(&p->lock);
    struct pod_container_state *s = container_to_probe(x);
    cleanup_object struct kube_object *o = kube_object_ref(p->object);
    const char *ips = pod_ips(p);
    cleanup_free char *ip = ips ? mem_strndup(ips, strcspn(ips, ",")) : mem_strdup("");
    pthread_mutex_unlock(&p->lock);
    const cJSON *spec = pod_find_container(o->json, x->container, NULL);
    const cJSON *probe = json_get(spec, probe_field(x->kind));
    if (!s || !probe || atomic_load(&p->kubelet->stopping)) {
        session_free(x);
        return;
    }
    cleanup_buf struct buf message = {0};
    enum check_result r = CHECK_UNKNOWN;
    for (int i = 0; i < ERROR_RETRIES && r == CHECK_UNKNOWN; i++) {
        buf_clear(&message);
        r = run_probe_handler(x, o->json, spec, probe, ip, &message);
    }
    const enum check_result seen = r;
    if (r == CHECK_WARNING)
        r = CHECK_SUCCESS;
    if (x->is_extra && r != CHECK_SUCCESS) {
        pool_run_after(p->kubelet->pool, plan_next_probe(x), probe_once, x);
        return;
    }
    x->wants_extra &= r != CHECK_SUCCESS;
    x->due_ms = began + x->settings.period_ms;
    /* The first probe runs as early as possible; Kubernetes' comes up to a period later. So a
     * container is not killed for failing it. */
    if (!x->first_result_ms && x->kind != PROBE_READINESS && r == CHECK_FAILURE) {
        pool_run_after(p->kubelet->pool, plan_next_probe(x), probe_once, x);
        return;
    }
    bool wake = false, told = true;
    pthread_mutex_lock(&p->lock);
    s = container_to_probe(x); /* things may have changed meanwhile */
    if (s && !s->probe_totals)
        s->probe_totals = mem_alloc((PROBE_READINESS + 1) * sizeof *s->probe_totals);
    if (s)
        probe_totals_add(&s->probe_totals[x->kind], r, (double)(time_monotonic_ms() - began) / 1e3);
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
        record_probe_event(x, o->json, seen, buf_str(&message));
    if (wake)
        pod_wake(p);
    pool_run_after(p->kubelet->pool, plan_next_probe(x), probe_once, x);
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
    int64_t delay = x->settings.initial_delay_ms - (running_for_ms > 0 ? running_for_ms : 0);
    pool_run_after(p->kubelet->pool, delay > 0 ? delay : 0, probe_once, x);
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
