/* The eviction manager's loop, a pool job that reschedules itself. Each pass observes the signals,
 * reports pressure and enforces local storage limits (local.c). If a threshold is due, it tries
 * garbage collection for disk space, then evicts one pod and gives it time to end before the next.
 * Thresholds and ranking are in ../thresholds.c. */
#include "kubelet/eviction/eviction.h"
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/api/quantity.h"
#include "common/base/timefmt.h"
#include "common/base/saturate.h"
#include "common/pod/admission.h"
#include "kubelet/garbage/garbage.h"
#include "kubelet/node/node.h"
#include "kubelet/pod/pod.h"
#include "kubelet/stats/stats.h"
#include "kubelet/metrics.h"

static struct { /* of the one that runs; touched by its job alone */
    struct kubelet *k;
    struct eviction_options options;
    struct node_agent *agent;
    struct eviction_state state;
    char *ending_uid; /* the pod that ends now: nobody else is ended while it does */
    int64_t ending_until_ms;
    int64_t measuring_since_ms; /* an eviction waits for pods' disk usage; 0: none does */
} eviction;

static bool is_memory(enum eviction_signal s)
{
    return eviction_pressure(s) == PRESSURE_MEMORY;
}

/* --- words --- */

char *eviction_amount(enum eviction_signal s, int64_t value)
{
    char text[QUANTITY_TEXT_MAX];
    bool bytes = is_memory(s) || s == SIGNAL_NODEFS || s == SIGNAL_IMAGEFS;
    /* As Kubernetes: Ki where it is known to that degree. */
    struct quantity q = {(__int128)value * 1000000000,
                         bytes ? QUANTITY_BINARY_SI : QUANTITY_DECIMAL_SI};
    return mem_strdup(quantity_print(q, text));
}

/* --- looking --- */

static struct observation observe_memory(uint64_t limit, const struct cgroup_usage *u)
{
    int64_t available = (int64_t)limit - (int64_t)u->working_set;
    return (struct observation){u->has_memory && limit, available > 0 ? available : 0, (int64_t)limit};
}

void eviction_observe(struct kubelet *k, uint64_t pods_limit, struct observation out[SIGNAL_COUNT])
{
    memset(out, 0, SIGNAL_COUNT * sizeof(*out));
    struct cgroup_usage node, pods;
    usage_of_node(k->cgroups, &node);
    out[SIGNAL_MEMORY] = observe_memory(node.memory_limit, &node);
    /* With memory reserved for the system, the pods reach the limit of their cgroup before the node runs out. */
    cleanup_free char *all_pods = cgroups_all_pods(k->cgroups);
    usage_of_cgroup(k->cgroups, all_pods, &pods);
    out[SIGNAL_PODS_MEMORY] = observe_memory(pods_limit ? pods_limit : pods.memory_limit, &pods);
    const char *paths[] = {k->root_dir, k->image_dir};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        struct fs_usage fs;
        if (!paths[i] || !usage_of_filesystem(paths[i], &fs))
            continue;
        enum eviction_signal s = i ? SIGNAL_IMAGEFS : SIGNAL_NODEFS;
        out[s] = (struct observation){true, (int64_t)fs.available, (int64_t)fs.capacity};
        if (fs.inodes) /* some file systems make them as needed */
            out[s + 1] = (struct observation){true, (int64_t)fs.inodes_free, (int64_t)fs.inodes};
    }
    int64_t running, max;
    usage_of_pids(&running, &max);
    if (max > 0 && running > 0)
        out[SIGNAL_PIDS] = (struct observation){true, max - running, max};
}

/* --- ending a pod --- */

static uint64_t container_use(const struct container_stats *c, enum eviction_signal s)
{
    switch (s) {
    case SIGNAL_MEMORY:
    case SIGNAL_PODS_MEMORY:
        return c->m.usage.working_set;
    case SIGNAL_PIDS:
        return c->m.usage.pids;
    case SIGNAL_NODEFS_INODES:
    case SIGNAL_IMAGEFS_INODES:
        return c->rootfs_inodes + c->log_inodes;
    default:
        return c->rootfs_bytes + c->log_bytes;
    }
}

static uint64_t pod_use(const struct pod_stats *p, enum eviction_signal s)
{
    uint64_t sum = s == SIGNAL_NODEFS ? p->file_bytes : 0;
    if (s == SIGNAL_PIDS)
        return p->m.usage.pids;
    if (is_memory(s)) /* with the sandbox, and volumes in memory that exited containers have filled */
        return p->m.usage.working_set;
    for (size_t i = 0; i < p->container_count; i++)
        sum += container_use(&p->containers[i], s);
    bool inodes = s == SIGNAL_NODEFS_INODES || s == SIGNAL_IMAGEFS_INODES;
    for (size_t i = 0; i < p->volume_count; i++)
        if (p->volumes[i].ephemeral)
            sum += inodes ? p->volumes[i].inodes_used : p->volumes[i].used;
    return sum;
}

static bool may_end(const struct pod_stats *p)
{
    return !pod_is_critical(p->object->json) && !pod_is_terminal(p->object->json);
}

static char *message_for(const struct pod_stats *p, const struct threshold *t,
                         const struct observation *o)
{
    const char *resource = eviction_resource(t->signal);
    cleanup_buf struct buf b = {0};
    cleanup_free char *limit = eviction_amount(t->signal, threshold_value(t, o->capacity));
    cleanup_free char *available = eviction_amount(t->signal, o->available);
    buf_printf(&b, "The node was low on resource: %s. Threshold quantity: %s, available: %s. ",
               resource, limit, available);
    for (size_t i = 0; i < p->container_count && t->signal != SIGNAL_PIDS; i++) {
        const struct container_stats *c = &p->containers[i];
        int64_t request =
            container_resource(pod_find_container(p->object->json, c->name, NULL), false, resource);
        int64_t use = (int64_t)container_use(c, t->signal);
        request = request > 0 ? request : 0;
        if (use <= request)
            continue;
        cleanup_free char *used = eviction_amount(t->signal, use);
        cleanup_free char *wanted = eviction_amount(t->signal, request);
        buf_printf(&b, "Container %s was using %s, request is %s, has larger consumption of %s. ",
                   c->name, used, wanted, resource);
    }
    return buf_take(&b);
}

/* Large volumes are measured in the background, perhaps only since the pressure began. */
static bool waits_for_usage(const struct node_stats *s, int64_t since_ms)
{
    enum { WAIT_MS = 20000 };
    int64_t now_ms = time_monotonic_ms();
    bool is_partial = false;
    for (size_t i = 0; i < s->count; i++)
        is_partial |= s->items[i].is_partial && may_end(&s->items[i]);
    if (is_partial)
        eviction.measuring_since_ms = since_ms ? since_ms : now_ms;
    return is_partial && now_ms - eviction.measuring_since_ms < WAIT_MS;
}

/* The one whose turn it is; false when there is none to end. As in Kubernetes, a pod whose usage is
 * not known counts as the largest. */
static bool evict_one_pod(struct kubelet *k, const struct threshold *t, const struct observation *o,
                          int64_t measuring_since_ms)
{
    cleanup_stats struct node_stats s = {0};
    stats_collect(k, is_memory(t->signal) || t->signal == SIGNAL_PIDS ? 0 : STATS_DISK, &s);
    if (waits_for_usage(&s, measuring_since_ms))
        return true;
    cleanup_free struct candidate *candidates = mem_alloc((s.count + 1) * sizeof(*candidates));
    size_t count = 0;
    for (size_t i = 0; i < s.count; i++) {
        const struct pod_stats *p = &s.items[i];
        if (may_end(p))
            candidates[count++] =
                (struct candidate){p->is_partial ? INT64_MAX : (int64_t)pod_use(p, t->signal),
                                   admission_request(p->object->json, eviction_resource(t->signal)),
                                   json_int(p->object->json, "spec.priority", 0), i};
    }
    eviction_rank(candidates, count, t->signal != SIGNAL_PIDS);
    for (size_t i = 0; i < count; i++) {
        const struct pod_stats *p = &s.items[candidates[i].index];
        cleanup_free char *message = message_for(p, t, o);
        cleanup_pod struct pod *victim = pods_find_uid(k, p->object->uid);
        int64_t grace = t->hard ? 1 : eviction.options.max_grace_seconds;
        if (!victim || !pod_evict(victim, message, grace))
            continue;
        kubelet_metrics_eviction(eviction_signal_name(t->signal));
        log_warn("Evicting a pod", "pod", victim->key, "signal", eviction_signal_name(t->signal));
        enum { WAIT_MS = 30000 }; /* Kubernetes' podCleanupTimeout */
        free(eviction.ending_uid);
        eviction.ending_uid = mem_strdup(victim->uid);
        eviction.ending_until_ms = time_monotonic_ms() + WAIT_MS + grace * 1000;
        return true;
    }
    return false;
}

/* --- one look --- */

static bool one_is_ending(struct kubelet *k)
{
    if (!eviction.ending_uid)
        return false;
    cleanup_pod struct pod *p = pods_find_uid(k, eviction.ending_uid);
    bool ending = false;
    if (p) {
        pthread_mutex_lock(&p->lock);
        ending = !p->resources_released;
        pthread_mutex_unlock(&p->lock);
    }
    if (ending && time_monotonic_ms() < eviction.ending_until_ms)
        return true;
    free(eviction.ending_uid);
    eviction.ending_uid = NULL;
    return false;
}

/* Frees what no pod uses. True when that was enough. */
static bool reclaim(struct kubelet *k, const struct threshold *t)
{
    if (eviction_pressure(t->signal) != PRESSURE_DISK)
        return false;
    garbage_remove_dead(k);
    garbage_remove_unused_images(k);
    struct observation now[SIGNAL_COUNT];
    eviction_observe(k, 0, now);
    return now[t->signal].known &&
           now[t->signal].available >= threshold_value(t, now[t->signal].capacity);
}

static struct eviction_decision update_pressure(struct kubelet *k, struct observation now[SIGNAL_COUNT])
{
    eviction_observe(k, 0, now);
    struct eviction_decision d = eviction_decide(&eviction.state, &eviction.options.thresholds, now,
                                                 time_monotonic_ms(), eviction.options.transition_ms);
    if (atomic_exchange(&k->pressure, d.pressure) != d.pressure)
        node_agent_report(eviction.agent);
    return d;
}

static void check_node_pressure(struct kubelet *k)
{
    struct observation now[SIGNAL_COUNT];
    const struct thresholds *all = &eviction.options.thresholds;
    struct eviction_decision d = update_pressure(k, now);
    int64_t measuring_since_ms = eviction.measuring_since_ms;
    eviction.measuring_since_ms = 0;
    if (eviction_local_storage(k) || one_is_ending(k) || d.act_on < 0)
        return;
    const struct threshold *t = &all->items[d.act_on];
    kubelet_event(k, NULL, NULL, "Warning", "EvictionThresholdMet", "Attempting to reclaim %s",
                     eviction_resource(t->signal));
    if (reclaim(k, t))
        return;
    if (!evict_one_pod(k, t, &now[t->signal], measuring_since_ms))
        log_warn("No pod to evict", "signal", eviction_signal_name(t->signal));
}

static void run_eviction_pass(void *arg)
{
    struct kubelet *k = arg;
    if (atomic_load(&k->stopping))
        return;
    check_node_pressure(k);
    /* While a pod ends the next one may be due: look sooner. */
    pool_run_after(k->pool,
                   eviction.ending_uid || eviction.measuring_since_ms ? eviction.options.interval_ms / 5
                                                                      : eviction.options.interval_ms,
                   run_eviction_pass, k);
}

void eviction_prepare(struct kubelet *k, const struct eviction_options *o, struct node_agent *agent)
{
    eviction.k = k;
    eviction.options = *o;
    eviction.agent = agent;
    struct observation now[SIGNAL_COUNT];
    update_pressure(k, now);
}

void eviction_start(struct kubelet *k)
{
    pool_run(k->pool, run_eviction_pass, k);
}
