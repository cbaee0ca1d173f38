/* Ends pods for a node shutdown in groups by priority, lowest first, waiting for each group up to
 * its grace period; the two plain grace period flags are just two such groups. It runs on the
 * thread that heard of the shutdown, logind's or SIGPWR's. New pods are rejected from then on. */
#include "kubelet/shutdown/shutdown.h"
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/backoff.h"
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/timefmt.h"
#include "common/linux/service_notify.h"
#include "kubelet/node/node.h"
#include "kubelet/pod/pod.h"
#include "kubelet/shutdown/logind.h"

#define CRITICAL                                                                                   \
    2000000000 /* the lowest priority of system-cluster-critical and system-node-critical pods */

enum { DEFAULT_GRACE_MS = 150000, DEFAULT_CRITICAL_GRACE_MS = 30000, POLL_MS = 100 };

static struct { /* settled at start */
    struct kubelet *k;
    struct shutdown_options options;
    struct node_agent *agent;
} going;

/* --- who ends when --- */

static int by_priority(const void *a, const void *b)
{
    const struct shutdown_group *x = a, *y = b;
    return (x->priority > y->priority) - (x->priority < y->priority);
}

static void add_group(struct shutdown_options *o, int64_t priority, int64_t grace_ms)
{
    ARRAY_GROW(o->groups, o->group_count);
    o->groups[o->group_count++] = (struct shutdown_group){priority, grace_ms};
}

static bool parse_group(struct shutdown_options *o, char *text, struct error **err)
{
    char *equals = strchr(text, '='), *end = text;
    long long priority = strtoll(text, &end, 10);
    int64_t ms = 0;
    if (!equals || end != equals || end == text || priority < INT32_MIN || priority > INT32_MAX ||
        !component_parse_duration(equals + 1, &ms) || ms < 0) {
        error_setf(err, "--shutdown-grace-period-by-pod-priority: \"%s\" is not priority=duration",
                   text);
        return false;
    }
    for (size_t i = 0; i < o->group_count; i++) {
        if (o->groups[i].priority == priority) {
            error_setf(err, "--shutdown-grace-period-by-pod-priority: priority %lld is there twice",
                       priority);
            return false;
        }
    }
    add_group(o, priority, ms);
    return true;
}

bool shutdown_options_settle(struct shutdown_options *o, struct error **err)
{
    bool listed = o->by_priority && *o->by_priority;
    if (o->keep_pods && !listed && !o->grace_ms) {
        o->grace_ms = DEFAULT_GRACE_MS;
        o->critical_grace_ms =
            o->critical_grace_ms ? o->critical_grace_ms : DEFAULT_CRITICAL_GRACE_MS;
    }
    if (listed && (o->grace_ms || o->critical_grace_ms)) {
        error_setf(err,
                   "--shutdown-grace-period-by-pod-priority excludes --shutdown-grace-period and "
                   "--shutdown-grace-period-critical-pods");
        return false;
    }
    if (o->critical_grace_ms > o->grace_ms || o->critical_grace_ms < 0) {
        error_setf(err, "--shutdown-grace-period-critical-pods must not be longer than "
                        "--shutdown-grace-period");
        return false;
    }
    cleanup_free char *text = listed ? mem_strdup(o->by_priority) : NULL;
    char *save = NULL;
    for (char *one = text ? strtok_r(text, ",", &save) : NULL; one;
         one = strtok_r(NULL, ",", &save))
        if (!parse_group(o, one, err))
            return false;
    array_sort(o->groups, o->group_count, sizeof(*o->groups), by_priority);
    if (!listed && o->grace_ms > 0) {
        add_group(o, 0, o->grace_ms - o->critical_grace_ms);
        add_group(o, CRITICAL, o->critical_grace_ms);
    }
    return true;
}

size_t shutdown_group_of(const struct shutdown_options *o, int64_t priority)
{
    size_t group = 0;
    for (size_t i = 1; i < o->group_count; i++)
        if (o->groups[i].priority <= priority)
            group = i;
    return group;
}

/* --- the shutdown --- */

static bool running(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    bool r = p->admitted && !p->resources_released && !p->settled && !p->suspended;
    pthread_mutex_unlock(&p->lock);
    return r;
}

static int64_t grace_of(struct pod *p, int64_t seconds)
{
    pthread_mutex_lock(&p->lock);
    int64_t own = json_int(p->object->json, "spec.terminationGracePeriodSeconds", 30);
    pthread_mutex_unlock(&p->lock);
    return own < seconds ? own : seconds;
}

/* Static pods have no priority of their own: nobody resolved their class. */
static int64_t priority_of(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    int64_t priority =
        json_int(p->object->json, "spec.priority", pod_is_critical(p->object->json) ? CRITICAL : 0);
    pthread_mutex_unlock(&p->lock);
    return priority;
}

/* A Job's container that exits with 0 on SIGTERM must not count as having done its work. */
static bool can_run_again(const cJSON *pod)
{
    const char *policy = json_str_or(pod, "spec.restartPolicy", "Always");
    return strcmp(policy, "Always") == 0 ||
           (strcmp(policy, "OnFailure") == 0 && !json_path(pod, "metadata.ownerReferences"));
}

static void stop_pod(struct pod *p, bool keep, int64_t grace_seconds)
{
    pthread_mutex_lock(&p->lock);
    keep = keep && can_run_again(p->object->json);
    if (keep)
        p->suspend_deadline_ms = time_monotonic_ms() + grace_seconds * 1000;
    pthread_mutex_unlock(&p->lock);
    if (keep)
        pod_wake(p);
    else
        pod_end_by_kubelet(p, "Terminated",
                           "Pod was terminated in response to imminent node shutdown.",
                           grace_seconds);
}

/* Ends the pods of one group and waits for them, at most for their time. */
static void end_group(struct kubelet *k, const struct shutdown_options *o, size_t group)
{
    int64_t time_ms = o->groups[group].grace_ms, deadline = time_monotonic_ms() + time_ms;
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i]; i++)
        if (shutdown_group_of(o, priority_of(list[i])) == group && running(list[i]))
            stop_pod(list[i], o->keep_pods, grace_of(list[i], time_ms / 1000));
    for (size_t i = 0; list[i]; i++)
        while (shutdown_group_of(o, priority_of(list[i])) == group && running(list[i]) &&
               time_monotonic_ms() < deadline)
            time_sleep_ms(POLL_MS);
    pods_free_list(list);
}

void shutdown_run(struct kubelet *k, const struct shutdown_options *o, struct node_agent *agent)
{
    if (atomic_exchange(&k->shutting_down, true))
        return;
    log_info("Shutdown manager detected new shutdown event, ending pods");
    node_agent_report(agent);
    kubelet_event(k, NULL, NULL, "Normal", "Shutdown", "Shutdown manager detected shutdown event");
    for (size_t i = 0; i < o->group_count; i++)
        end_group(k, o, i);
    log_info("Shutdown manager completed processing shutdown event, node will shutdown shortly");
}

static bool has_unsent_status(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    bool unsent = p->status_dirty || p->status_busy;
    pthread_mutex_unlock(&p->lock);
    return unsent;
}

static bool runs_apiserver(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    const char *component = json_str_or(p->object->json, "metadata.labels.component", "");
    bool runs = p->is_static && strcmp(component, "kube-apiserver") == 0;
    pthread_mutex_unlock(&p->lock);
    return runs;
}

/* The API may be off already, so the wait is short. There is none if it ran in a pod here. */
static void wait_for_statuses(struct kubelet *k)
{
    enum { WAIT_MS = 5000 };
    int64_t deadline = time_monotonic_ms() + WAIT_MS;
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i]; i++)
        if (runs_apiserver(list[i]))
            deadline = 0;
    for (size_t i = 0; list[i]; i++)
        while (has_unsent_status(list[i]) && time_monotonic_ms() < deadline)
            time_sleep_ms(POLL_MS);
    pods_free_list(list);
}

static int64_t total_grace_ms(const struct shutdown_options *o)
{
    int64_t total = 0;
    for (size_t i = 0; i < o->group_count; i++)
        total += o->groups[i].grace_ms;
    return total;
}

static void stop_pods_and_exit(void)
{
    enum { MARGIN_MS = 15000 };
    cleanup_free char *request = mem_printf(
        "EXTEND_TIMEOUT_USEC=%lld", (long long)(total_grace_ms(&going.options) + MARGIN_MS) * 1000);
    service_notify(request);
    shutdown_run(going.k, &going.options, going.agent);
    wait_for_statuses(going.k);
    component_request_stop();
}

/* --- who tells --- */

static void power_signal(sigset_t *set)
{
    sigemptyset(set);
    sigaddset(set, SIGPWR);
}

void shutdown_block_signal(void)
{
    sigset_t set;
    power_signal(&set);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
}

static void *wait_for_signal(void *arg)
{
    (void)arg;
    sigset_t set;
    power_signal(&set);
    int got;
    while (sigwait(&set, &got) != 0)
        ;
    if (going.options.keep_pods)
        stop_pods_and_exit();
    else
        shutdown_run(going.k, &going.options, going.agent);
    return NULL;
}

static void logind_shutdown(void *userdata)
{
    (void)userdata;
    shutdown_run(going.k, &going.options, going.agent);
}

static void logind_cancelled(void *userdata)
{
    (void)userdata;
    if (!atomic_exchange(&going.k->shutting_down, false))
        return;
    log_info("Shutdown manager detected new shutdown event, it was cancelled");
    node_agent_report(going.agent);
    kubelet_event(going.k, NULL, NULL, "Normal", "Shutdown",
                  "Shutdown manager detected cancelled event");
}

/* logind may be restarted: it is asked again, less and less often where there is none. */
static void *wait_for_logind(void *arg)
{
    (void)arg;
    struct logind_options o = {
        .conf_dir = LOGIND_CONF_DIR, .shutdown = logind_shutdown, .cancelled = logind_cancelled};
    o.delay_ms = total_grace_ms(&going.options);
    for (int64_t wait_s = 1;; wait_s = backoff_double(wait_s, 512)) {
        cleanup_error struct error *failure = NULL;
        int64_t began = time_monotonic_ms();
        logind_run(&o, &failure);
        log_debug(1, "No logind watches over shutdowns", "err", error_message(failure));
        if (time_monotonic_ms() - began > 60000)
            wait_s = 1;
        time_sleep_ms(wait_s * 1000);
    }
    return NULL;
}

static void start_thread(void *(*run)(void *))
{
    pthread_t thread;
    pthread_attr_t attr;
    pthread_attr_init(&attr);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    pthread_attr_setstacksize(&attr, 128 * 1024);
    if (pthread_create(&thread, &attr, run, NULL) != 0)
        log_warn("No thread to wait for a shutdown of the node");
    pthread_attr_destroy(&attr);
}

void shutdown_start(struct kubelet *k, const struct shutdown_options *o, struct node_agent *agent)
{
    going.k = k;
    going.options = *o;
    going.agent = agent;
    start_thread(wait_for_signal);
    if (o->group_count && !o->keep_pods)
        start_thread(wait_for_logind);
}
