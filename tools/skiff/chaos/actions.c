/* Processes are found anew for each signal, by name or by container, because a recorded process ID
 * may be another's by then. A partition is a table of nftables in each host that must not receive,
 * so nothing changes in the computer's own network. It matches the senders' MAC addresses, and so
 * covers their pods and both IP families. */
#include "tools/skiff/chaos/actions.h"
#include <inttypes.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/linux/child.h"
#include "common/testing/rule_file.h"
#include "tools/skiff/cluster/api.h"

/* $1 is the signal, or 0. Resuming is complete also if nothing is left. */
#define SEND_SIGNAL                                                                                \
    "hit=; for pid in $pids; do kill -$1 $pid 2>/dev/null && hit=1; done;"                         \
    "[ -n \"$hit\" ] || [ $1 = CONT ] || { echo 'the process does not run' >&2; exit 3; }"
/* $2 is the name, and $3 chooses one of several. Programs in pods have another namespace. */
#define SIGNAL_PROGRAM                                                                             \
    "pids=$(pgrep --ns 1 --nslist pid --exact \"$2\");"                                            \
    "[ -z \"$3\" ] || [ -z \"$pids\" ] ||"                                                         \
    " pids=$(echo \"$pids\" | sed -n $(($3 % $(echo \"$pids\" | wc -l) + 1))p);" SEND_SIGNAL
/* $2 has the containers' IDs, which are in the names of their cgroups. */
#define SIGNAL_CONTAINERS "pids=$(grep -lsE \"$2\" /proc/[0-9]*/cgroup | cut -d/ -f3);" SEND_SIGNAL
#define PRINT_MAC         "ip -brief link show eth0 | grep -oE '([0-9a-f]{2}:){5}[0-9a-f]{2}'"
#define LOAD_RULES        "echo \"$1\" | nft -f -"
#define LIST_TABLE        "nft list table inet \"$1\""
enum { NOT_RUNNING = 3, COMMAND_NAME_MAX = 15, CONTAINER_ID_LENGTH = 64 };

static bool is_fault(const cJSON *action, const char *faults)
{
    return one_of(json_str_or(action, "fault", ""), faults);
}

static int signal_program(const struct test_cluster *cluster, const char *host, const char *program,
                          const char *name, const char *index, struct error **err)
{
    cleanup_free char *pattern = same_text(program, "etcd-lite")
                                     ? mem_strdup("etcd-lite|etcd")
                                     : mem_strndup(program, strnlen(program, COMMAND_NAME_MAX));
    return test_cluster_run(cluster, host, SIGNAL_PROGRAM, ARGV(name, pattern, index), NULL, err);
}

bool action_program_runs(const struct test_cluster *cluster, const char *host, const char *program)
{
    return signal_program(cluster, host, program, "0", "", NULL) == 0;
}

static enum action_result result_of(bool is_done)
{
    return is_done ? ACTION_DONE : ACTION_FAILED;
}

static enum action_result send_signal(const struct test_cluster *cluster, const cJSON *action,
                                      const char *name, struct error **err)
{
    const char *host = json_str_or(action, "host", ""), *program = json_str(action, "program");
    cleanup_buf struct buf word = {0};
    if (program && json_get(action, "replica") && !same_text(name, "CONT"))
        buf_printf(&word, "%" PRId64, json_int(action, "replica", 0));
    if (program) { /* which may just have exited by itself */
        struct error *failure = NULL;
        int status = signal_program(cluster, host, program, name, buf_str(&word), &failure);
        error_move(status == NOT_RUNNING ? NULL : err, failure);
        return status == NOT_RUNNING ? ACTION_MISSED : result_of(!status);
    }
    const cJSON *id;
    cJSON_ArrayForEach (id, json_get(action, "containers"))
        if (cJSON_IsString(id) && strlen(id->valuestring) == CONTAINER_ID_LENGTH &&
            strspn(id->valuestring, "0123456789abcdef") == CONTAINER_ID_LENGTH)
            buf_printf(&word, "%s%s", word.len ? "|" : "", id->valuestring);
    if (!word.len) /* which would match every process */
        error_setf(err, "the pod's status has no valid container ID");
    return result_of(word.len && !test_cluster_run(cluster, host, SIGNAL_CONTAINERS,
                                                   ARGV(name, word.data), NULL, err));
}

static bool set_cordon(const struct test_cluster *cluster, const char *node, bool is_cordoned,
                       struct error **err)
{
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set(patch, "spec.unschedulable", is_cordoned ? cJSON_CreateTrue() : cJSON_CreateNull());
    struct error *failure = NULL;
    cleanup_json cJSON *patched =
        api_request_retrying(cluster->client, "PATCH", patch, &failure, "/api/v1/nodes/%s", node);
    bool is_done = patched || (!is_cordoned && failure->code == 404);
    error_move(is_done ? NULL : err, failure);
    return is_done;
}

enum action_result action_do(const struct test_cluster *cluster, const cJSON *action,
                             struct error **err)
{
    const char *host = json_str(action, "host");
    if (is_fault(action, "kill,pause"))
        return send_signal(cluster, action, is_fault(action, "kill") ? "KILL" : "STOP", err);
    if (is_fault(action, "drain"))
        return result_of(set_cordon(cluster, host, true, err));
    if (is_fault(action, "power-off"))
        return result_of(test_cluster_switch(cluster, host, false, err));
    return result_of(
        !test_cluster_run(cluster, host, LOAD_RULES, ARGV(json_str(action, "rules")), NULL, err));
}

bool action_has_dropped_packets(const struct test_cluster *cluster, const cJSON *action)
{
    cleanup_buf struct buf table = {0};
    test_cluster_run(cluster, json_str(action, "host"), LIST_TABLE, ARGV(json_str(action, "table")),
                     &table, NULL);
    for (const char *rest = buf_str(&table); (rest = strstr(rest, "counter packets ")); rest++)
        if (!text_after(rest, "counter packets 0 "))
            return true;
    return false;
}

bool action_needs_undo(const cJSON *action)
{
    return !is_fault(action, "kill");
}

/* A host that has been switched off meanwhile has lost its processes. The sandbox's namespaces may
 * keep their tables, so a partition is undone only when the host is back. */
bool action_undo(const struct test_cluster *cluster, const cJSON *action, struct error **err)
{
    const char *host = json_str_or(action, "host", "");
    if (!json_has_str(cluster->hosts, host))
        return true;
    if (is_fault(action, "pause"))
        return !test_cluster_is_on(cluster, host) ||
               send_signal(cluster, action, "CONT", err) != ACTION_FAILED;
    if (is_fault(action, "drain"))
        return set_cordon(cluster, host, false, err);
    if (is_fault(action, "power-off"))
        return test_cluster_switch(cluster, host, true, err);
    const char *table = json_str_or(action, "table", "");
    cleanup_free char *rules = mem_printf("add table inet %s; delete table inet %s", table, table);
    return !test_cluster_run(cluster, host, LOAD_RULES, ARGV(rules), NULL, err);
}

static cJSON *add_action(cJSON *actions, const cJSON *step, const char *host)
{
    cJSON *action = json_dup(step);
    json_set_str(action, "host", host);
    cJSON_AddItemToArray(actions, action);
    return action;
}

/* The sandbox reaches its virtual machines with ssh, from the load balancer's address. */
static void add_cut(cJSON *actions, const cJSON *step, const char *host, const cJSON *senders,
                    const cJSON *addresses)
{
    cleanup_free char *table =
        mem_printf("skiff-chaos-%d-%" PRId64, (int)getpid(), time_now_micros());
    cleanup_free char *drop = json_int(step, "loss", 100) < 100
                                  ? mem_printf("numgen random mod 100 < %" PRId64 " counter drop",
                                               json_int(step, "loss", 0))
                                  : mem_strdup("counter drop");
    cleanup_buf struct buf rules = {0};
    buf_printf(&rules, "table inet %s {\nchain cut {\ntype filter hook prerouting priority -350\n",
               table);
    const cJSON *item;
    cJSON_ArrayForEach (item, senders)
        buf_printf(&rules, "ether saddr %s %s\n", item->valuestring, drop);
    buf_adds(&rules, "tcp dport 22 accept\n");
    cJSON_ArrayForEach (item, addresses)
        buf_printf(&rules, "%s saddr %s %s\n", strchr(item->valuestring, ':') ? "ip6" : "ip",
                   item->valuestring, drop);
    buf_adds(&rules, "}\n}");
    cJSON *action = add_action(actions, step, host);
    json_set_str(action, "table", table);
    json_set_str(action, "rules", rules.data);
}

static void add_partition(const struct test_cluster *cluster, const cJSON *step, cJSON *actions)
{
    cleanup_json cJSON *from = rule_file_split(json_str(step, "from"));
    cleanup_json cJSON *inside = cJSON_CreateObject(), *outside = cJSON_CreateObject();
    const cJSON *host;
    cJSON_ArrayForEach (host, cluster->hosts) {
        bool is_inside = json_has_str(json_get(step, "hosts"), host->valuestring);
        cleanup_buf struct buf mac = {0};
        if ((!is_inside && from->child && !json_has_str(from, host->valuestring)) ||
            test_cluster_run(cluster, host->valuestring, PRINT_MAC, NULL, &mac, NULL) || !mac.len)
            continue;
        mac.data[strcspn(mac.data, "\n")] = '\0';
        json_map_set_str(is_inside ? inside : outside, host->valuestring, mac.data);
    }
    if (from->child && !outside->child)
        return;
    cJSON_ArrayForEach (host, inside)
        add_cut(actions, step, host->string, outside,
                from->child ? NULL : cluster->balancer_addresses);
    if (inside->child && !json_bool(step, "one-way", false))
        cJSON_ArrayForEach (host, outside)
            add_cut(actions, step, host->string, inside, NULL);
}

cJSON *actions_of_step(const struct test_cluster *cluster, const cJSON *step, struct error **err)
{
    cleanup_json cJSON *actions = cJSON_CreateArray();
    if (is_fault(step, "partition")) {
        add_partition(cluster, step, actions);
        return json_dup(actions);
    }
    const cJSON *host;
    cJSON_ArrayForEach (host, json_get(step, "hosts")) {
        const char *name = host->valuestring, *program = json_str(step, "program");
        cleanup_json cJSON *node =
            is_fault(step, "drain")
                ? api_request_retrying(cluster->client, "GET", NULL, err, "/api/v1/nodes/%s", name)
                : NULL;
        if (is_fault(step, "drain") && !node)
            return NULL;
        if (node      ? !json_bool(node, "spec.unschedulable", false)
            : program ? action_program_runs(cluster, name, program)
                      : test_cluster_is_on(cluster, name))
            add_action(actions, step, name);
    }
    return json_dup(actions);
}
