#include "tools/skiff/chaos/step.h"
#include <inttypes.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/testing/rule_file.h"
#include "tools/skiff/chaos/pods.h"
#include "tools/skiff/chaos/rules.h"
#include "tools/skiff/cluster/api.h"

#define IS_STORE_LEADER                                                                            \
    "curl -sf --max-time 5 --unix-socket /var/lib/etcd-lite/metrics.sock http://store/metrics |"   \
    "grep -qx 'etcd_server_is_leader 1'"

static void add_names(struct buf *out, const cJSON *names)
{
    const cJSON *name;
    cJSON_ArrayForEach (name, names)
        buf_printf(out, "%s%s", name == names->child ? "" : ", ", name->valuestring);
}

static bool check_hosts(const char *list, const cJSON *allowed, struct error **err)
{
    cleanup_json cJSON *hosts = rule_file_split(list);
    const cJSON *host;
    cJSON_ArrayForEach (host, hosts)
        if (!json_has_str(allowed, host->valuestring))
            break;
    if (!list || (hosts->child && !host))
        return true;
    cleanup_buf struct buf names = {0};
    add_names(&names, allowed);
    error_setf(err, "\"%s\" is not one of the hosts for this fault: %s",
               host ? host->valuestring : list, names.data);
    return false;
}

static const cJSON *hosts_of_program(const struct test_cluster *cluster, const char *program)
{
    if (same_text(program, "kube-proxy"))
        return cluster->hosts;
    return one_of(program, CHAOS_CONTROL_PLANE_PROGRAMS) ? cluster->control_planes : cluster->nodes;
}

bool step_check_rule(const struct test_cluster *cluster, const cJSON *rule, struct error **err)
{
    struct chaos_target target = chaos_target_parse(json_str(rule, "target"));
    cleanup_free char *program = target.program;
    const cJSON *allowed = program ? hosts_of_program(cluster, program)
                           : same_text(json_str(rule, "fault"), "drain") ? cluster->nodes
                                                                         : cluster->hosts;
    return check_hosts(target.hosts, allowed, err) &&
           check_hosts(json_str(rule, "from"), cluster->hosts, err);
}

/* The holder of a Lease is HOST_SUFFIX. */
static cJSON *find_leader(const struct test_cluster *cluster, const char *program,
                          struct error **err)
{
    bool is_store = same_text(program, "etcd-lite");
    cleanup_json cJSON *lease =
        is_store ? NULL
                 : api_get(cluster->client, NULL,
                           "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-%s",
                           program);
    const cJSON *host;
    cJSON_ArrayForEach (host, cluster->control_planes) {
        const char *rest =
            text_after(json_str_or(lease, "spec.holderIdentity", ""), host->valuestring);
        if (is_store
                ? !test_cluster_run(cluster, host->valuestring, IS_STORE_LEADER, NULL, NULL, NULL)
                : rest && *rest == '_')
            return rule_file_split(host->valuestring);
    }
    error_setf(err, "%s has no leader", program);
    return NULL;
}

static bool choose_containers(cJSON *step, const cJSON *pod, struct error **err)
{
    const char *wanted = json_str(step, "container");
    cJSON *ids = json_ensure_array(step, "containers");
    const cJSON *container;
    cJSON_ArrayForEach (container, json_get(pod, "containers"))
        if (!wanted || same_text(container->string, wanted))
            json_append_str(ids, container->valuestring);
    if (!ids->child)
        error_setf(err, "%s has no running container %s", json_str(pod, "name"),
                   wanted ? wanted : "");
    return ids->child != NULL;
}

static void describe(cJSON *step, const cJSON *pod, bool is_leader)
{
    const char *fault = json_str(step, "fault"), *program = json_str(step, "program");
    cleanup_buf struct buf text = {0};
    buf_printf(&text, "%s ", same_text(fault, "power-off") ? "power off" : fault);
    if (json_str(step, "container"))
        buf_printf(&text, "%s in ", json_str(step, "container"));
    if (one_of(fault, "kill,pause"))
        buf_printf(&text, "%s on ", program ? program : json_str(pod, "name"));
    if (same_text(fault, "restart"))
        buf_adds(&text, json_str(step, "workload"));
    else
        add_names(&text, json_get(step, "hosts"));
    if (is_leader)
        buf_printf(&text, " (%s)", json_str(step, "target"));
    if (same_text(fault, "partition"))
        buf_printf(&text, " from %s%s", json_str_or(step, "from", "the others"),
                   json_bool(step, "one-way", false) ? ", inbound only" : "");
    if (json_get(step, "loss"))
        buf_printf(&text, ", with %" PRId64 " %% loss", json_int(step, "loss", 0));
    json_set_str(step, "text", text.data);
}

cJSON *step_from_rule(const struct test_cluster *cluster, const cJSON *rule, const cJSON *pods,
                      struct error **err)
{
    struct chaos_target target = chaos_target_parse(json_str(rule, "target"));
    cleanup_free char *program = target.program;
    const cJSON *pod =
        target.workload ? pods_pick(pods, target.workload, json_int(rule, "replica", 0)) : NULL;
    if (target.workload && !json_has_str(cluster->nodes, json_str_or(pod, "node", ""))) {
        error_setf(err, "%s has no ready pod on a host of %s", target.workload, cluster->title);
        return NULL;
    }
    cJSON *hosts = pod                ? rule_file_split(json_str(pod, "node"))
                   : target.is_leader ? find_leader(cluster, program, err)
                   : target.hosts     ? rule_file_split(target.hosts)
                                      : json_dup(hosts_of_program(cluster, program));
    if (!hosts)
        return NULL;
    cleanup_json cJSON *step = json_dup(rule);
    json_set(step, "hosts", hosts);
    if (one_of(json_str(rule, "fault"), "kill,pause")) {
        json_set_str(step, "program", program);
        if (pod && !choose_containers(step, pod, err))
            return NULL;
    }
    if (same_text(json_str(rule, "fault"), "restart")) {
        json_set_str(step, "workload", json_str(pod, "workload"));
        json_set_str(step, "kind", json_str(pod, "kind"));
        json_set(step, "hosts", cJSON_CreateArray());
    }
    describe(step, pod, target.is_leader);
    return json_dup(step);
}
