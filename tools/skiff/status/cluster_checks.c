/* The checks that ask the store, the API and the other nodes. Each builds on the one before: a
 * node without a Node object has no routes, and a test of its network would blame a firewall. So
 * after a problem that is a cause, a failure is shown as skipped, without advice. */
#include "common/api/conditions.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/base/patience.h"
#include "tools/skiff/cluster/addons.h"
#include "tools/skiff/cluster/pod_paths.h"
#include "tools/skiff/cluster/reachability.h"
#include "tools/skiff/cluster/store.h"
#include "tools/skiff/cluster/store_diagnosis.h"
#include "tools/skiff/cluster/volume_waits.h"
#include "tools/skiff/pki/kubeconfig.h"
#include "tools/skiff/status/checks.h"

enum { PATIENCE_MS = 3000 };

static void report_leader(const struct machine *machine, const char *url, const cJSON *members)
{
    struct store_status status;
    if (cJSON_GetArraySize(members) < 2 || !store_get_status(machine, url, &status, NULL))
        return;
    const cJSON *member;
    cJSON_ArrayForEach (member, members)
        if (strtoull(json_str_or(member, "ID", ""), NULL, 10) == status.leader)
            report_ok("leader", "%s leads the store", json_str_or(member, "name", "a new member"));
}

static void check_members(struct report *report, const char *url)
{
    const struct machine *machine = report->machine;
    bool is_local = machine_runs_store(machine);
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *members = store_members(machine, url, &err);
    if (!members) {
        report_error(report, err, is_local ? PROBLEM_STORE_UNRESPONSIVE : PROBLEM_ETCD_DOWN);
        return;
    }
    cleanup_name_list struct name_list up = {0};
    const cJSON *member;
    cJSON_ArrayForEach (member, members) {
        int port;
        cleanup_free char *address = network_split_port(store_member_peer_url(member), &port);
        const char *name = json_str_or(member, "name", address ? address : "");
        cleanup_error struct error *health = NULL, *problem = NULL;
        if (store_is_healthy(machine, store_member_url(member), &health))
            name_list_add(&up, name);
        else if (!store_check_keeps_up(health, name, &problem))
            report_error(report, problem, PROBLEM_MEMBER_DOWN);
        else
            report_problem(report, is_local ? PROBLEM_MEMBER_DOWN : PROBLEM_ETCD_MEMBER_DOWN,
                           ARGV(name));
    }
    report_ok("store", "%s%s", buf_str(&up.text),
              cJSON_GetArraySize(members) == 2 ? " (two members survive no failure; add a third)"
                                               : "");
    report_leader(machine, url, members);
}

void status_check_store(struct report *report)
{
    if (machine_is_worker(report->machine))
        return;
    if (report->has_cause) {
        report_skipped("store", NULL);
        return;
    }
    cleanup_error struct error *err = NULL;
    cleanup_free char *url = store_client_url(report->machine, NULL);
    enum store_condition condition = store_diagnose(report->machine, url, &err);
    if (condition == STORE_WORKS)
        check_members(report, url);
    else if (condition == STORE_HAS_PROBLEM)
        report_error(report, err, PROBLEM_STORE_UNRESPONSIVE);
}

static void report_api_failure(struct report *report, const struct error *err)
{
    cleanup_free char *port = mem_printf("%d", API_PORT);
    if (report->has_cause)
        report_skipped("API", error_message(err));
    else if (machine_is_control_plane(report->machine))
        report_error(report, err, PROBLEM_API_UNRESPONSIVE);
    else if (err && err->code == 401)
        report_problem(report, PROBLEM_NODE_REFUSED, NULL);
    else
        report_problem(report, PROBLEM_API_UNREACHABLE, ARGV(error_message(err), port));
}

/* A worker may read only its own Node. */
static cJSON *fetch_nodes(const struct machine *machine, struct kube_client *client,
                          struct error **err)
{
    if (machine_is_control_plane(machine))
        return api_get(client, err, "/api/v1/nodes");
    return api_get(client, err, "/api/v1/nodes?fieldSelector=metadata.name%%3D%s",
                   machine_name(machine));
}

/* `node` is NULL if the Node does not exist. */
static void explain_own_node(struct report *report, const cJSON *node)
{
    const char *name = machine_name(report->machine);
    cleanup_free char *restart = report_restart_command(report, "kubelet");
    cleanup_free char *detail = mem_printf("%s is not ready", name);
    if (report->has_cause)
        report_skipped("nodes", detail);
    else if (!node)
        report_problem(report, PROBLEM_NODE_DELETED, ARGV(name, restart));
    else if (condition_is(node, "Ready", "False"))
        report_problem(report, PROBLEM_RUNTIME_NOT_READY,
                       ARGV(name, json_str_or(condition_of(node, "Ready"), "message", "")));
    else
        report_problem(report, PROBLEM_KUBELET_SILENT, ARGV(name));
}

static void check_readiness(struct report *report, const cJSON *nodes)
{
    const struct machine *machine = report->machine;
    cleanup_name_list struct name_list ready = {0};
    cleanup_name_list struct name_list others = {0};
    const cJSON *node, *own = NULL;
    cJSON_ArrayForEach (node, nodes) {
        const char *name = json_str_or(node, "metadata.name", "");
        if (machine_runs_pods(machine) && same_text(name, machine_name(machine)))
            own = node;
        if (node_is_ready(node))
            name_list_add(&ready, name);
        else if (node != own)
            name_list_add(&others, name);
    }
    cleanup_free char *count = mem_printf("%d", others.count);
    if (machine_runs_pods(machine) && !node_is_ready(own))
        explain_own_node(report, own);
    else if (!ready.count && !others.count)
        report_problem(report, PROBLEM_NO_NODES, NULL);
    if (others.count)
        report_problem(
            report, PROBLEM_NODE_NOT_READY,
            ARGV(count, others.text.data, others.count == 1 ? others.text.data : "NAME"));
    if (ready.count)
        report_ok("nodes", "%d ready: %s", ready.count, ready.text.data);
}

/* A node under pressure is still Ready. */
static void check_pressure(struct report *report, const cJSON *nodes, const char *condition,
                           const char *resource)
{
    cleanup_name_list struct name_list affected = {0};
    const cJSON *node;
    cJSON_ArrayForEach (node, nodes)
        if (condition_is(node, condition, "True"))
            name_list_add(&affected, json_str_or(node, "metadata.name", ""));
    if (affected.count)
        report_problem(report, PROBLEM_NODE_PRESSURE,
                       ARGV(condition, affected.text.data, resource));
}

/* Returns whether all nodes can run pods. */
static bool check_nodes(struct report *report, const cJSON *nodes)
{
    int earlier = report->problem_count;
    check_readiness(report, nodes);
    check_pressure(report, nodes, "DiskPressure", "disk space or inodes");
    check_pressure(report, nodes, "MemoryPressure", "memory");
    check_pressure(report, nodes, "PIDPressure", "process IDs");
    return report->problem_count == earlier;
}

static void check_addons(struct report *report, struct kube_client *client, bool nodes_work)
{
    cleanup_error struct error *err = NULL;
    if (addons_are_available(report->machine, client, &err))
        report_ok("add-ons", "available");
    else if (report->has_cause || !nodes_work)
        report_skipped("add-ons", error_message(err));
    else
        report_error(report, err, PROBLEM_ADDON_UNAVAILABLE);
}

static void check_volumes(struct report *report, struct kube_client *client)
{
    cleanup_error struct error *err = NULL;
    if (volume_waits_check(client, &err))
        return;
    if (problem_of(err))
        report_error(report, err, PROBLEM_API_UNRESPONSIVE);
    else
        report_api_failure(report, err);
}

static void check_pod_paths(struct report *report)
{
    cleanup_error struct error *err = NULL;
    cleanup_buf struct buf summary = {0};
    report->pod_path_failed =
        !pod_paths_check(report->machine, POD_PATH_API | POD_PATH_NODES | POD_PATH_DNS,
                         patience_ms(PATIENCE_MS), &summary, &err);
    if (report->pod_path_failed)
        report_error(report, err, PROBLEM_NETWORK_TEST_FAILED);
    else
        report_ok("pod paths", "%s", buf_str(&summary));
}

static void check_network(struct report *report)
{
    const struct machine *machine = report->machine;
    cleanup_error struct error *err = NULL;
    if (!machine_has_pod_network(machine)) {
        report_ok("pod network", "not tested, because another CNI provides it");
    } else if (report->has_cause) {
        report_skipped("pod network", NULL);
    } else if (!reachability_check(machine, 0, &err)) {
        report_error(report, err, PROBLEM_NETWORK_TEST_FAILED);
    } else {
        report_ok("pod network", "the ready nodes are reachable");
        if (machine_runs_pods(machine))
            check_pod_paths(report);
    }
}

void status_check_cluster(struct report *report)
{
    const struct machine *machine = report->machine;
    cleanup_error struct error *err = NULL;
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, &err);
    cleanup_json cJSON *version =
        client && (machine_is_worker(machine) || api_is_ready(LOCAL_API_URL, &err))
            ? api_get(client, &err, "/version")
            : NULL;
    cleanup_json cJSON *nodes = version ? fetch_nodes(machine, client, &err) : NULL;
    if (!nodes) {
        report_api_failure(report, err);
        return;
    }
    report_ok("API", "%s", json_str_or(version, "gitVersion", ""));
    bool nodes_work = check_nodes(report, json_get(nodes, "items"));
    if (machine_is_control_plane(machine)) {
        check_addons(report, client, nodes_work);
        check_volumes(report, client);
    }
    check_network(report);
    report->cluster_works = !report->problem_count;
}
