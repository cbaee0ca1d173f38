/* Pods that start together share the lookups: one runs at a time, and its result is good for every
 * pod that asked before it began. Only if the cluster has policies is kube-proxy asked, together
 * with a hash of the namespace's policies, so that it cannot confirm rules that are out of date. */
#include "kubelet/policy_gate.h"
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum {
    LOOKUP_WAIT_MS = 5000, /* for one check; the next one takes a result that comes later */
    FIRST_RETRY_MS = 10,
    LONGEST_RETRY_MS = 1000,
    WARN_AFTER_MS = 3000,
    /* kube-proxy never learns of a static pod whose mirror pod the apiserver refuses. */
    STATIC_POD_WAIT_MS = 60000,
};

enum lookup { NO_POLICIES, SOME_POLICIES, LOOKUP_FORBIDDEN, LOOKUP_FAILED };

struct policy_gate {
    const struct kubelet_api *api;
    struct pool *pool;
    bool (*needs_kube_proxy)(void);
    pthread_mutex_t lock; /* for what follows */
    pthread_cond_t finished;
    bool running;
    int64_t wanted_us; /* when a lookup was last asked for */
    int64_t began_us;  /* when the lookup began that gave the result */
    enum lookup result;
};

struct policy_gate *policy_gate_new(const struct kubelet_api *api, struct pool *pool,
                                    bool (*needs_kube_proxy)(void))
{
    struct policy_gate *g = mem_alloc(sizeof *g);
    *g = (struct policy_gate){.api = api, .pool = pool, .needs_kube_proxy = needs_kube_proxy};
    pthread_mutex_init(&g->lock, NULL);
    thread_cond_init(&g->finished);
    return g;
}

/* --- does the cluster have any policy? --- */

static enum lookup look_up_policies(const struct kubelet_api *api)
{
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *list =
        api->request(api->userdata, "GET", "/apis/networking.k8s.io/v1/networkpolicies?limit=1",
                     NULL, NULL, &err);
    if (list)
        return cJSON_GetArraySize(json_get(list, "items")) ? SOME_POLICIES : NO_POLICIES;
    log_debug(1, "Could not list NetworkPolicies", "err", error_message(err));
    return error_is(err, "Forbidden") ? LOOKUP_FORBIDDEN : LOOKUP_FAILED;
}

static void run_lookups(void *arg)
{
    struct policy_gate *g = arg;
    pthread_mutex_lock(&g->lock);
    while (g->began_us < g->wanted_us) {
        int64_t began = time_monotonic_us();
        pthread_mutex_unlock(&g->lock);
        enum lookup result = look_up_policies(g->api);
        pthread_mutex_lock(&g->lock);
        if (result == LOOKUP_FORBIDDEN && g->result != LOOKUP_FORBIDDEN)
            log_warn(
                "This node may not list NetworkPolicies, so a new pod can start before they apply to it if kube-proxy is slow or stopped");
        g->result = result;
        g->began_us = began;
        pthread_cond_broadcast(&g->finished);
    }
    g->running = false;
    pthread_mutex_unlock(&g->lock);
}

/* Returns the time from which a result is new enough. */
static int64_t request_lookup(struct policy_gate *g)
{
    pthread_mutex_lock(&g->lock);
    int64_t now = g->wanted_us = time_monotonic_us();
    bool start = !g->running;
    g->running = true;
    pthread_mutex_unlock(&g->lock);
    if (start)
        pool_run(g->pool, run_lookups, g);
    return now;
}

static enum lookup await_lookup(struct policy_gate *g, struct policy_gate_pass *pass)
{
    int64_t since_us = pass->prefetched_us ? pass->prefetched_us : request_lookup(g);
    int64_t until = time_monotonic_ms() + LOOKUP_WAIT_MS;
    pthread_mutex_lock(&g->lock);
    while (g->began_us < since_us && thread_cond_wait_until(&g->finished, &g->lock, until))
        ;
    bool is_pending = g->began_us < since_us;
    enum lookup result = is_pending ? LOOKUP_FAILED : g->result;
    pass->prefetched_us = is_pending ? since_us : 0;
    pthread_mutex_unlock(&g->lock);
    return result;
}

void policy_gate_prefetch(struct policy_gate *g, struct policy_gate_pass *pass)
{
    *pass = (struct policy_gate_pass){.prefetched_us = request_lookup(g)};
}

/* --- are they in force for the pod? --- */

static bool hash_policies(const struct kubelet_api *api, const char *ns, uint64_t *sum)
{
    cleanup_free char *path =
        kube_path_new("networking.k8s.io/v1", "networkpolicies", ns, NULL, NULL);
    cleanup_json cJSON *list = api->request(api->userdata, "GET", path, NULL, NULL, NULL);
    const cJSON *policy;
    cJSON_ArrayForEach (policy, json_get(list, "items"))
        *sum += policy_query_hash(json_str_or(policy, "metadata.name", ""),
                                  json_str_or(policy, "metadata.resourceVersion", ""));
    return list != NULL;
}

static bool may_start(struct policy_gate *g, enum lookup lookup, const struct policy_gate_pod *pod,
                      struct error **why)
{
    if (lookup == NO_POLICIES)
        return true;
    struct policy_query query = {
        .pod = pod->object->key, .uid = pod->is_static ? NULL : pod->object->uid, .ips = pod->ips};
    query.knows_policies =
        lookup == SOME_POLICIES && hash_policies(g->api, pod->object->ns, &query.policies);
    bool api_failed = !query.knows_policies && lookup != LOOKUP_FORBIDDEN;
    if (api_failed && pod->is_static)
        return true; /* these run without an apiserver */
    cleanup_error struct error *reason = NULL;
    enum policy_answer answer = policy_query_ask(&query, &reason);
    if (answer == POLICY_NO_LISTENER && (lookup == LOOKUP_FORBIDDEN || !g->needs_kube_proxy()))
        return true;
    if (answer != POLICY_IN_FORCE) {
        error_setf(why, "%s", error_message(reason));
        return false;
    }
    /* A node that is cut off restarts its pods under the policies that kube-proxy knows. */
    if (api_failed && !pod->has_run) {
        error_setf(why, "the NetworkPolicies cannot be read from the apiserver");
        return false;
    }
    return true;
}

int64_t policy_gate_check(struct policy_gate *g, struct policy_gate_pass *pass,
                          const struct policy_gate_pod *pod, struct error **warning)
{
    if (pass->passed)
        return 0;
    if (!pass->waiting_since_ms)
        pass->waiting_since_ms = time_monotonic_ms();
    enum lookup lookup = await_lookup(g, pass);
    cleanup_error struct error *why = NULL;
    pass->passed = may_start(g, lookup, pod, &why);
    int64_t waited = time_monotonic_ms() - pass->waiting_since_ms;
    if (!pass->passed && pod->is_static && waited >= STATIC_POD_WAIT_MS) {
        error_setf(warning, "The static pod starts without its NetworkPolicies: %s",
                   error_message(why));
        pass->passed = true;
    }
    if (pass->passed)
        return 0;
    if (waited >= WARN_AFTER_MS && !pass->reported) {
        error_setf(warning, "Containers wait until NetworkPolicies apply to the pod: %s",
                   error_message(why));
        pass->reported = true;
    }
    int64_t delay = FIRST_RETRY_MS + waited / 4;
    return delay < LONGEST_RETRY_MS ? delay : LONGEST_RETRY_MS;
}
