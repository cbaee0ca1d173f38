/* A wait is a timer, a check (probe/check.h) or a call to the runtime (cri/long_call.h), listed in
 * its pod. It is started and cancelled under the pod's lock, and finish() takes that lock first.
 * So a wait that ends at once is never freed under the thread that starts it. */
#include "kubelet/pod/wait.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "common/pod/handlers.h"
#include "kubelet/cri/long_call.h"

enum wait_kind { WAIT_SLEEP, WAIT_CHECK, WAIT_EXEC, WAIT_STOP, WAIT_SHORTER_STOP };

struct pod_wait {
    struct pod_wait *next, **link; /* in the pod's list; *link points to this wait */
    struct waiter waiter;
    enum wait_kind kind;
    bool is_cancelled;
    int64_t kill_at_ms; /* of a stop; monotonic */
    struct check *check;
    struct cri_long_call call;
};

static struct wait_outcome outcome_of(const struct pod_wait *w)
{
    struct wait_outcome outcome = {w->is_cancelled, CHECK_SUCCESS, buf_str(&w->call.output),
                                   w->call.failure};
    if (w->check) {
        outcome.result = check_result(w->check, &outcome.message);
    } else if (outcome.failure) {
        outcome.result = CHECK_UNKNOWN;
        outcome.message = error_message(outcome.failure);
    } else if (w->call.exit_code) {
        outcome.result = CHECK_FAILURE;
    }
    return outcome;
}

static void report_fallback(struct pod *p, const char *peer)
{
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *o = kube_object_ref(p->object);
    pthread_mutex_unlock(&p->lock);
    kubelet_event(p->kubelet, o->json, NULL, "Warning", "LifecycleHTTPFallback",
                  "request to HTTPS lifecycle hook %s got HTTP response, retry with HTTP succeeded",
                  peer);
}

static void finish(void *wait)
{
    struct pod_wait *w = wait;
    pthread_mutex_lock(&w->waiter.pod->lock);
    *w->link = w->next;
    if (w->next)
        w->next->link = w->link;
    pthread_mutex_unlock(&w->waiter.pod->lock);
    const struct wait_outcome outcome = outcome_of(w);
    if (w->check && check_fallback_peer(w->check) && !w->is_cancelled && !hook_has_failed(&outcome))
        report_fallback(w->waiter.pod, check_fallback_peer(w->check));
    w->waiter.done(w->waiter.userdata, &outcome);
    check_free(w->check);
    cri_long_call_clear(&w->call);
    free(w);
}

static void finish_on_pool(void *wait)
{
    const struct pod_wait *w = wait;
    pool_run_for(w->waiter.pod->kubelet->waits, w->waiter.pod->namespace, finish, wait);
}

static void cancel(struct pod_wait *w)
{
    if (w->is_cancelled)
        return;
    w->is_cancelled = true;
    if (w->kind == WAIT_CHECK)
        check_cancel(w->check);
    else if (w->kind != WAIT_SLEEP)
        cri_long_call_cancel(&w->call);
    else if (pool_cancel_timer(w->waiter.pod->kubelet->waits, finish_on_pool, w))
        finish_on_pool(w);
}

/* A container that was just started may be missing from the last listing. */
static bool has_ended(const struct pod *p, const char *id, bool is_listing_current)
{
    if (p->resources_released)
        return true;
    for (size_t i = 0; i < p->containers.count; i++)
        if (same_text(p->containers.items[i].id, id))
            return p->containers.items[i].state == CONTAINER_EXITED;
    return is_listing_current;
}

void pod_cancel_ended_waits(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    /* The runtime ends a stop when the container exits, and its result is still needed. */
    for (struct pod_wait *w = p->waits; w; w = w->next)
        if (w->kind == WAIT_STOP || w->kind == WAIT_SHORTER_STOP
                ? p->delete_ready
                : has_ended(p, w->waiter.container_id, !p->listing_outdated))
            cancel(w);
    pthread_mutex_unlock(&p->lock);
}

/* Returns with the pod's lock held, for the caller to start the wait. */
static struct pod_wait *lock_and_add(struct waiter waiter, enum wait_kind kind)
{
    struct pod *p = waiter.pod;
    struct pod_wait *w = mem_alloc(sizeof *w);
    pthread_mutex_lock(&p->lock);
    *w = (struct pod_wait){p->waits, &p->waits, waiter, kind,
                           .call = {.done = finish_on_pool, .userdata = w}};
    if (w->next)
        w->next->link = &w->next;
    p->waits = w;
    return w;
}

/* The sync that saw the container's end may be over already. */
static void unlock_after_start(struct pod_wait *w)
{
    struct pod *p = w->waiter.pod;
    if (has_ended(p, w->waiter.container_id, false))
        cancel(w);
    pthread_mutex_unlock(&p->lock);
}

void pod_wait_sleep(struct waiter waiter, int64_t duration_ms)
{
    struct pod_wait *w = lock_and_add(waiter, WAIT_SLEEP);
    pool_run_after(waiter.pod->kubelet->waits, duration_ms, finish_on_pool, w);
    unlock_after_start(w);
}

void pod_wait_stop(struct waiter waiter, int64_t grace_seconds)
{
    struct pod_wait *w = lock_and_add(waiter, WAIT_STOP);
    w->kill_at_ms = time_monotonic_ms() + saturate_seconds(grace_seconds) * 1000;
    /* The first stop is kept, because only it makes containerd send SIGTERM. */
    for (struct pod_wait *earlier = w->next; earlier; earlier = earlier->next) {
        if (!same_text(earlier->waiter.container_id, waiter.container_id))
            continue;
        if (earlier->kind == WAIT_STOP)
            w->kind = WAIT_SHORTER_STOP;
        else if (earlier->kind == WAIT_SHORTER_STOP && w->kill_at_ms <= earlier->kill_at_ms)
            cancel(earlier);
    }
    cri_start_stop(&waiter.pod->kubelet->cri, waiter.container_id, grace_seconds, &w->call);
    pthread_mutex_unlock(&waiter.pod->lock);
}

/* --- the actions of probes and hooks --- */

static void wait_for_command(struct waiter waiter, const cJSON *command, int64_t timeout_seconds)
{
    struct pod_wait *w = lock_and_add(waiter, WAIT_EXEC);
    cri_start_exec(&waiter.pod->kubelet->cri, waiter.container_id, command, timeout_seconds,
                   &w->call);
    unlock_after_start(w);
}

/* Takes the error. */
static void report_failure(struct waiter waiter, struct error *failure)
{
    struct pod_wait *w = lock_and_add(waiter, WAIT_SLEEP);
    w->call.failure = failure;
    finish_on_pool(w);
    unlock_after_start(w);
}

static struct check *new_check(struct pod *p, const cJSON *container, const cJSON *handler,
                               bool is_hook, struct error **err)
{
    pthread_mutex_lock(&p->lock);
    const char *ips = pod_ips(p);
    cleanup_free char *ip = ips ? mem_strndup(ips, strcspn(ips, ",")) : mem_strdup("");
    pthread_mutex_unlock(&p->lock);
    const cJSON *action;
    if ((action = json_get(handler, "httpGet")))
        return check_new_http(action, container, ip, p->kubelet->version, is_hook, err);
    if ((action = json_get(handler, "grpc")))
        return check_new_grpc(ip, (int)json_int(action, "port", 0),
                              json_str_or(action, "service", ""));
    if (!(action = json_get(handler, "tcpSocket"))) {
        error_setf(err, "missing probe handler");
        return NULL;
    }
    int port = handler_port(action, "tcpSocket", container, err);
    const char *host = json_str_or(action, "host", "");
    return port < 0 ? NULL : check_new_tcp(*host ? host : ip, port);
}

static void wait_for_check(struct waiter waiter, const cJSON *container, const cJSON *handler,
                           bool is_hook, int64_t timeout_seconds)
{
    struct error *failure = NULL;
    struct check *check = new_check(waiter.pod, container, handler, is_hook, &failure);
    if (!check) {
        report_failure(waiter, failure);
        return;
    }
    struct pod_wait *w = lock_and_add(waiter, WAIT_CHECK);
    w->check = check;
    check_start(check, waiter.pod->namespace, saturate_seconds(timeout_seconds) * 1000,
                finish_on_pool, w);
    unlock_after_start(w);
}

/* As in Kubernetes, $(NAME) sees only the literal values in `env`. */
static cJSON *expand_command(const cJSON *command, const cJSON *container)
{
    cleanup_env struct env_list env = {0};
    env_add_literals(&env, container);
    const cJSON *item;
    cJSON *words = cJSON_CreateArray();
    cJSON_ArrayForEach (item, command) {
        cleanup_free char *word =
            env_expand(cJSON_IsString(item) ? item->valuestring : "", &env, NULL);
        cJSON_AddItemToArray(words, cJSON_CreateString(word));
    }
    return words;
}

void pod_wait_probe(struct waiter waiter, const cJSON *container, const cJSON *probe,
                    int64_t timeout_seconds)
{
    if (json_get(probe, "exec")) {
        cleanup_json cJSON *command = expand_command(json_path(probe, "exec.command"), container);
        wait_for_command(waiter, command, timeout_seconds);
    } else {
        wait_for_check(waiter, container, probe, false, timeout_seconds);
    }
}

void pod_wait_hook(struct waiter waiter, const cJSON *container, const cJSON *handler,
                   int64_t timeout_seconds)
{
    struct error *failure = NULL;
    int64_t seconds = json_int(handler, "sleep.seconds", 0);
    if (timeout_seconds && timeout_seconds < seconds)
        seconds = timeout_seconds;
    if (!hook_check(handler, container, &failure))
        report_failure(waiter, failure);
    else if (json_get(handler, "exec"))
        wait_for_command(waiter, json_path(handler, "exec.command"), timeout_seconds);
    else if (json_get(handler, "httpGet"))
        wait_for_check(waiter, container, handler, true, timeout_seconds);
    else
        pod_wait_sleep(waiter, saturate_seconds(seconds) * 1000);
}

bool hook_has_failed(const struct wait_outcome *outcome)
{
    return !outcome->is_cancelled && outcome->result != CHECK_SUCCESS &&
           outcome->result != CHECK_WARNING;
}
