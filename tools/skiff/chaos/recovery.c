/* For a while after a fault, the API still reports pods and nodes as they were. So a container that
 * the fault has ended must be replaced by another, a program must be seen running, and all must
 * stay well for a moment. */
#include "tools/skiff/chaos/recovery.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "tools/skiff/chaos/actions.h"
#include "tools/skiff/chaos/pods.h"
#include "tools/skiff/chaos/timing.h"
#include "tools/skiff/cluster/api.h"

enum { POLL_MS = 300, STABLE_MS = 1000, REMINDER_MS = 30000, START_MS = 30000 };
/* kube-proxy holds a node back for longer after each of our own faults, up to this. */
enum { HOLD_MAX_MS = 120000 };

struct expectation {
    struct chaos *chaos;
    const cJSON *step, *before;
    cJSON *ended; /* IDs of containers */
    int64_t began_ms;
    bool are_programs_back, is_traffic_back, is_avoided;
};

static cJSON *list_ended_containers(const cJSON *step, const cJSON *before)
{
    const char *fault = json_str_or(step, "fault", "");
    if (same_text(fault, "kill") && json_get(step, "containers"))
        return json_dup(json_get(step, "containers"));
    cJSON *ended = cJSON_CreateArray();
    const cJSON *pod, *id;
    cJSON_ArrayForEach (pod, before)
        if (same_text(fault, "power-off") &&
            json_has_str(json_get(step, "hosts"), json_str(pod, "node")))
            cJSON_ArrayForEach (id, json_get(pod, "containers"))
                json_append_str(ended, id->valuestring);
    return ended;
}

static bool check_programs(struct expectation *expected, struct error **err)
{
    const struct test_cluster *cluster = &expected->chaos->cluster;
    const char *named = json_str(expected->step, "program");
    if (expected->are_programs_back ||
        (named ? same_text(named, "containerd-shim")
               : !same_text(json_str_or(expected->step, "fault", ""), "power-off")))
        return true;
    const cJSON *host;
    cJSON_ArrayForEach (host, json_get(expected->step, "hosts")) {
        const char *program = named                                             ? named
                              : json_has_str(cluster->nodes, host->valuestring) ? "kubelet"
                                                                                : "apiserver";
        if (!action_program_runs(cluster, host->valuestring, program)) {
            error_setf(err, "%s does not run on %s", program, host->valuestring);
            return false;
        }
    }
    expected->are_programs_back = true;
    return true;
}

/* Otherwise the next fault could hit a node that has no traffic to lose. */
static bool check_traffic(struct expectation *expected, struct error **err)
{
    expected->is_traffic_back =
        expected->is_traffic_back ||
        !one_of(json_str_or(expected->step, "fault", ""), "power-off,partition") ||
        timing_check_not_avoided(&expected->chaos->cluster, json_get(expected->step, "hosts"), err);
    expected->is_avoided = !expected->is_traffic_back;
    return expected->is_traffic_back;
}

static bool check_nodes(const struct test_cluster *cluster, struct error **err)
{
    cleanup_json cJSON *list = api_get(cluster->client, err, "/api/v1/nodes");
    const cJSON *node;
    cJSON_ArrayForEach (node, json_get(list, "items")) {
        const char *name = json_str_or(node, "metadata.name", "");
        if (json_has_str(cluster->nodes, name) && !node_is_ready(node)) {
            error_setf(err, "the node %s is not ready", name);
            return false;
        }
    }
    return list != NULL;
}

static enum recovery check(struct expectation *expected, cJSON **pods, struct error **err)
{
    struct chaos *chaos = expected->chaos;
    cJSON *now = check_programs(expected, err) && check_nodes(&chaos->cluster, err)
                     ? pods_read(&chaos->cluster, chaos->namespaces, err)
                     : NULL;
    if (!now)
        return CLUSTER_IS_BROKEN;
    cJSON_Delete(*pods);
    *pods = now;
    bool may_be_starting = !expected->before && time_monotonic_ms() - expected->began_ms <
                                                    (int64_t)START_MS * chaos->cluster.slowness;
    const cJSON *missing = may_be_starting
                               ? pods_find_starting(now)
                               : pods_find_missing(expected->before, now, expected->ended);
    if (missing) {
        error_setf(err, "a pod of %s is not ready", json_str(missing, "workload"));
        return json_bool(missing, "own", false) ? APPLICATION_IS_BROKEN : CLUSTER_IS_BROKEN;
    }
    if (!check_traffic(expected, err))
        return CLUSTER_IS_BROKEN;
    if (!monitor_is_quiet(chaos->api, expected->began_ms)) {
        error_setf(err, "the API fails: %s", monitor_read(chaos->api).last_error);
        return CLUSTER_IS_BROKEN;
    }
    if (!monitor_is_quiet(chaos->probe, expected->began_ms)) {
        error_setf(err, "the probe fails: %s", monitor_read(chaos->probe).last_error);
        return APPLICATION_IS_BROKEN;
    }
    return RECOVERED;
}

/* The kubelet's back-off grows to five minutes with our own kills, so it does not count. */
static enum recovery wait_until_stable(struct expectation *expected, cJSON **pods,
                                       struct error **err)
{
    struct chaos *chaos = expected->chaos;
    int64_t counted_from_ms = expected->began_ms, reminded_ms = counted_from_ms, well_ms = 0;
    while (chaos_wait(chaos, POLL_MS)) {
        cleanup_error struct error *reason = NULL;
        enum recovery state = check(expected, pods, &reason);
        int64_t now = time_monotonic_ms();
        well_ms = state != RECOVERED ? 0 : well_ms ? well_ms : now;
        if (well_ms && now - well_ms >= STABLE_MS)
            return RECOVERED;
        bool is_backing_off =
            state != CLUSTER_IS_BROKEN && pods_await_restart(expected->before, *pods);
        if (is_backing_off)
            counted_from_ms = now;
        int64_t limit_ms = chaos->timeout_ms + (expected->is_avoided ? HOLD_MAX_MS : 0);
        if (reason && now - counted_from_ms >= limit_ms) {
            error_setf(err, "%s", error_message(reason));
            return state;
        }
        if (reason && now - reminded_ms >= REMINDER_MS) {
            reminded_ms = now;
            printf(CHAOS_INDENT "waiting: %s%s\n", error_message(reason),
                   is_backing_off ? ", because of the kubelet's back-off" : "");
        }
    }
    return INTERRUPTED;
}

enum recovery recovery_wait(struct chaos *chaos, const cJSON *step, const cJSON *before,
                            cJSON **pods, struct error **err)
{
    cleanup_json cJSON *ended = list_ended_containers(step, before);
    struct expectation expected = {chaos, step,  before, ended, time_monotonic_ms(),
                                   false, false, false};
    return wait_until_stable(&expected, pods, err);
}
