/* The thread that watches the store's disk, and looks for a second store with this cluster's keys.
 *
 * A restore on a new machine cannot know whether the original is lost or only unreachable. If the
 * two meet later, the workers decide: the one that no worker reports to stops. Without workers, or
 * with some on each side, both keep running and `skiff status` reports it. */
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/program/component.h"
#include "tools/skiff/agent/beacon.h"
#include "tools/skiff/agent/tasks.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/cluster/control_planes.h"
#include "tools/skiff/cluster/fence.h"
#include "tools/skiff/cluster/store.h"
#include "tools/skiff/cluster/store_disk.h"
#include "tools/skiff/node/services.h"

enum {
    DISK_INTERVAL_MS = 3000,
    SEARCH_INTERVAL_MS = 15000,
    OBSERVATION_MS = 25000, /* a kubelet renews its Lease every 10 seconds */
};

/* A number that grows when a worker renews its Lease in the store on a host; -1 without an answer.
 */
static int64_t last_worker_report(const struct machine *machine, const char *host)
{
    cleanup_free char *url = store_client_url(machine, host);
    cleanup_json cJSON *members = store_members(machine, url, NULL);
    cleanup_json cJSON *leases =
        store_list_keys(machine, url, "/registry/leases/kube-node-lease/", NULL);
    int64_t last = 0;
    const cJSON *lease;
    cJSON_ArrayForEach (lease, leases)
        if (!store_find_member(members, lease->string, NULL) && json_number_int(lease) > last)
            last = json_number_int(lease);
    return members && leases ? last : -1;
}

static bool has_all_workers(const struct machine *machine, const char *rival)
{
    cleanup_free char *url = store_client_url(machine, rival);
    /* A member that is still applying its log would seem to get reports. */
    if (!store_confirm_revision(machine, url, NULL))
        return false;
    int64_t ours = last_worker_report(machine, NULL), theirs = last_worker_report(machine, rival);
    if (ours < 0 || theirs < 0)
        return false;
    time_sleep_ms(OBSERVATION_MS);
    return last_worker_report(machine, NULL) == ours && last_worker_report(machine, rival) > theirs;
}

static void compare_with(const struct machine *machine, const char *host, struct error **err)
{
    enum fence_relation relation = fence_compare(machine, host);
    if (relation == FENCE_UNRELATED)
        return;
    beacon_send(machine, BEACON_HERE, host); /* so that it compares too */
    if (relation == FENCE_SUCCESSOR || (relation == FENCE_RIVAL && has_all_workers(machine, host)))
        fence_set(machine, host, err);
    else if (relation == FENCE_PREDECESSOR)
        error_setf(err, "the former control plane at %s still runs; run `skiff reset` there", host);
    else
        error_setf(err,
                   "a second copy of this cluster runs at %s; run `skiff reset` on the one that "
                   "you do not want",
                   host);
}

static void search(const struct machine *machine, struct buf *problems)
{
    struct error *err = NULL;
    control_planes_record(machine, &err);
    agent_note_problem(problems, "record the store's members", &err);
    cleanup_json cJSON *hosts = control_planes_with_store(NETWORK_CONNECT_MS);
    const cJSON *host;
    cJSON_ArrayForEach (host, hosts) {
        compare_with(machine, host->valuestring, &err);
        agent_note_problem(problems, "check the other control planes", &err);
    }
}

static void stop_fenced_components(const struct machine *machine)
{
    cleanup_json cJSON *names = json_split_commas(FENCED_COMPONENTS);
    const cJSON *name;
    cJSON_ArrayForEach (name, names)
        if (services_pid(machine, name->valuestring)) {
            log_warn("The cluster continues without this control plane; stopping a component",
                     "component", name->valuestring);
            services_stop(machine, name->valuestring, NULL);
        }
}

struct watch {
    int64_t next_search_ms;
    struct buf search_problems;
};

static void check(struct watch *watch, const struct machine *machine)
{
    cleanup_buf struct buf problems = {0};
    struct error *err = NULL;
    store_disk_update(machine, &err);
    agent_note_problem(&problems, "record the store's disk", &err);
    /* The others may have moved while this machine was off. */
    if (!watch->next_search_ms || !store_disk_check(machine, NULL))
        beacon_send(machine, BEACON_WHERE, NULL);
    if (time_monotonic_ms() >= watch->next_search_ms) {
        buf_clear(&watch->search_problems);
        if (fence_check(machine, NULL))
            search(machine, &watch->search_problems);
        if (!fence_check(machine, NULL))
            stop_fenced_components(machine);
        watch->next_search_ms = time_monotonic_ms() + SEARCH_INTERVAL_MS;
    }
    buf_adds(&problems, buf_str(&watch->search_problems));
    agent_publish_problems(AGENT_STORE, &problems);
}

void *store_watch_run(void *unused)
{
    struct watch watch = {0};
    for (; !component_stopping(); time_sleep_ms(time_until_tick_ms(DISK_INTERVAL_MS))) {
        cleanup_machine struct machine machine = {0};
        if (!agent_load_machine(&machine, NULL))
            continue;
        if (!machine_runs_store(&machine))
            break;
        check(&watch, &machine);
    }
    buf_free(&watch.search_problems);
    return unused;
}
