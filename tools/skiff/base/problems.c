/* The wording of all problems, in the order in which `skiff status` looks for them.
 * A text says what was found, and then what to do. Where it is only "{1}", the check belongs to a
 * module that words both itself, because other commands print the same message. */
#include "tools/skiff/base/problems.h"
#include <assert.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/text.h"

#define JOIN_COMMAND "the command that `skiff token create` prints on a control plane"
#define JOIN_AS_CONTROL_PLANE                                                                      \
    "the command that `skiff token create --control-plane` prints on a control plane"
#define WITHOUT_MAJORITY                                                                           \
    "Without such a majority, run `skiff recover` on a control plane that has its data"

/* clang-format off */
const struct problem problem_table[PROBLEM_COUNT] = {
    [PROBLEM_INIT_UNFINISHED] = {"init-unfinished", "setup", .text =
        "`skiff init` has not finished; run it again", .is_cause = true},
    [PROBLEM_JOIN_UNFINISHED] = {"join-unfinished", "setup", .text =
        "this machine has not finished joining; run the command that `skiff token create{1}` "
        "prints on a control plane", .is_cause = true},
    [PROBLEM_LEAVE_UNFINISHED] = {"leave-unfinished", "setup", .text =
        "`skiff leave` has not finished; run it again", .is_cause = true},
    [PROBLEM_REPLACEMENT_UNFINISHED] = {"replacement-unfinished", "setup", .text =
        "`skiff {1}` has not finished; run `skiff {2}` again", .is_cause = true},
    [PROBLEM_RESTART_UNFINISHED] = {"restart-unfinished", "setup", .text =
        "a restore or recovery has replaced the data, but has not started the cluster; run "
        "`skiff recover` to finish it", .is_cause = true},

    [PROBLEM_ADDRESS_LOST] = {"address-lost", "address", .text =
        "{1}; check its network connection", .is_cause = true},
    [PROBLEM_FIXED_ADDRESS_LOST] = {"fixed-address-lost", "address", .text =
        "{1}", .is_cause = true},

    [PROBLEM_CERTIFICATE_EXPIRING] = {"certificate-expiring", "certificates", .text =
        "{1} expires soon; run `skiff certs renew`"},
    [PROBLEM_CERTIFICATE_EXPIRED] = {"certificate-expired", "certificates", .text =
        "{1} has expired or is unreadable; run `skiff certs renew`", .is_cause = true},
    [PROBLEM_WORKER_CERTIFICATE_EXPIRED] = {"worker-certificate-expired", "certificates", .text =
        "{1} has expired or is unreadable; the agent renews it when it reaches the API. If it "
        "cannot, run " JOIN_COMMAND, .is_cause = true},

    [PROBLEM_STORE_DATA_MISSING] = {"store-data-missing", "store", .text =
        "the store's data in {1} is {2}; waiting for its disk{3}. If it is lost, run "
        "`skiff restore {4}`", .is_cause = true},
    [PROBLEM_MEMBER_DATA_MISSING] = {"member-data-missing", "store", .text =
        "the store's data in {1} is {2}; waiting for its disk{3}. If it is lost, an empty disk is "
        "filled from a majority of the control planes. " WITHOUT_MAJORITY, .is_cause = true},
    [PROBLEM_STORE_DAMAGED] = {"store-damaged", "store", .text =
        "the store's data is damaged ({1}), and no other control plane has a copy; check the disk, "
        "and run `skiff restore {2}`", .is_cause = true},
    [PROBLEM_MEMBER_DAMAGED] = {"member-damaged", "store", .text =
        "the store's data is damaged ({1}); it is repaired once a majority of the control planes "
        "is healthy. " WITHOUT_MAJORITY ", or if none has, `skiff restore {2}`", .is_cause = true},
    [PROBLEM_MEMBER_REMOVED] = {"member-removed", "store", .text =
        "this control plane was removed from the cluster; run `skiff reset`. To add it again, then "
        "run " JOIN_AS_CONTROL_PLANE, .is_cause = true},
    [PROBLEM_MEMBER_REPLACED] = {"member-replaced", "store", .text =
        "this control plane is stopped, because the cluster continues without it at {1}; save its "
        "data with `skiff backup` if you need it, then run `skiff reset` and "
        JOIN_AS_CONTROL_PLANE, .is_cause = true},
    [PROBLEM_MEMBER_CUT_OFF] = {"member-cut-off", "store", .text =
        "the store at {1} has a quorum, but this member has not caught up with it; if this lasts, "
        "allow TCP port {2} in both directions between the control planes", .is_cause = true},
    [PROBLEM_MEMBER_DOWN] = {"member-down", "store", .text =
        "{1} does not answer; start it, or remove it with `skiff leave {1}`"},
    [PROBLEM_NO_QUORUM] = {"no-quorum", "store", .text =
        "{1}; a majority of the control planes must run and reach each other on TCP port {2}. If "
        "the others are lost for good, run `skiff recover`", .is_cause = true},
    [PROBLEM_ETCD_DOWN] = {"etcd-down", "store", .text =
        "{1}; a majority of etcd's members must run, and be reachable", .is_cause = true},
    [PROBLEM_ETCD_MEMBER_DOWN] = {"etcd-member-down", "store", .text =
        "{1} does not answer; start it, or remove it with etcd's own tools"},
    [PROBLEM_STORE_UNRESPONSIVE] = {"store-unresponsive", "store", .text =
        "the store does not answer ({1})", .is_cause = true, .component = "etcd-lite"},
    [PROBLEM_STORE_DISK_FULL] = {"store-disk-full", "store", .text =
        "the disk of {1} is full, and the store refuses writes once its reserve is used up; free "
        "some space there", .is_cause = true},
    [PROBLEM_MEMBER_CANNOT_WRITE] = {"member-cannot-write", "store", .text =
        "the store on {1} cannot write, because its disk is full or failing; free some space there, "
        "or check the disk. It continues by itself afterwards"},
    [PROBLEM_MEMBER_BEHIND] = {"member-behind", "store", .text =
        "the store on {1} is far behind the leader; if this lasts, check its disk and its network"},
    [PROBLEM_STORE_OVER_QUOTA] = {"store-over-quota", "store", .text =
        "the store has exceeded its quota, and refuses new data (alarm NOSPACE); delete objects, "
        "or raise quota-backend-bytes in etcd.local.extraArgs and run `skiff upgrade`",
        .is_cause = true},
    [PROBLEM_STORE_CORRUPT] = {"store-corrupt", "store", .text =
        "the store's members hold different data (alarm CORRUPT); one that differs from a majority "
        "repairs itself. If this lasts, run `skiff restore {1}`", .is_cause = true},

    [PROBLEM_RUNTIME_DATABASE_DAMAGED] = {"runtime-database-damaged", "containerd", .text =
        "{1}; check the disk, and run `skiff recover --runtime`, which restarts this machine's pods "
        "and keeps their volumes", .is_cause = true},
    [PROBLEM_SERVICE_STOPPED] = {"service-stopped", "services", .text =
        "{1} is not running; see `{2}`, and start it with `skiff upgrade --restart-only`",
        .is_cause = true},
    [PROBLEM_SERVICE_OUTDATED] = {"service-outdated", "services", .text =
        "the program or settings of {1} changed; run `skiff upgrade`"},
    [PROBLEM_CHANGE_PENDING] = {"change-pending", "changes", .text = "{1}"},
    [PROBLEM_SETTINGS_INVALID] = {"settings-invalid", "changes", .text =
        "{1}; correct the file and run `skiff upgrade`, or give the edit up with `skiff rollback`"},
    [PROBLEM_PROTECTION_IGNORED] = {"protection-ignored", "protection", .text =
        "{1} ignores {2}. {3}. Correct or remove the setting, which is usually in {4} or in a "
        "file that is named there, and run `skiff upgrade`"},
    [PROBLEM_DROP_INS_REFUSED] = {"drop-ins-refused", "runtimes", .text =
        "containerd was started without its drop-ins: {1}; correct or remove them and run "
        "`skiff upgrade`, or install what they need and run `{2}`"},
    [PROBLEM_CNI_UNUSABLE] = {"cni-unusable", "CNI", .text = "{1}", .is_cause = true},
    [PROBLEM_PROXY_FAILING] = {"proxy-failing", "kube-proxy", .text =
        "kube-proxy cannot program this machine's {1} ({2}), and keeps trying; stop any program "
        "that changes or owns its tables, which `nft list ruleset` shows, and check that the "
        "kernel's modules can be loaded", .is_cause = true, .component = "kube-proxy"},
    [PROBLEM_NODE_AVOIDED] = {"node-avoided", "traffic", .text =
        "this machine avoids {1} ({2}) since {3}, because {4}; start or restart that machine, or "
        "check its network. Its pods get traffic again when it answers"},

    [PROBLEM_API_UNRESPONSIVE] = {"api-unresponsive", "API", .text =
        "{1}", .is_cause = true, .component = "apiserver"},
    [PROBLEM_API_UNREACHABLE] = {"api-unreachable", "API", .text =
        "{1}; run `skiff status` on a control plane, and allow TCP port {2} from this machine",
        .is_cause = true},
    [PROBLEM_NODE_REFUSED] = {"node-refused", "API", .text =
        "the API refuses this node, which was probably removed or revoked; to add it again, run "
        JOIN_COMMAND ". Otherwise run `skiff reset`", .is_cause = true},

    [PROBLEM_NODE_DELETED] = {"node-deleted", "nodes", .text =
        "the Node {1} was deleted; to register it again, run `{2}`. Otherwise run `skiff leave`",
        .is_cause = true},
    [PROBLEM_KUBELET_SILENT] = {"kubelet-silent", "nodes", .text =
        "{1} is not ready, because its kubelet does not report", .is_cause = true,
        .component = "kubelet"},
    [PROBLEM_RUNTIME_NOT_READY] = {"runtime-not-ready", "nodes", .text =
        "{1} is not ready ({2})", .is_cause = true, .component = "containerd"},
    [PROBLEM_NODE_NOT_READY] = {"node-not-ready", "nodes", .text =
        "{1} not ready: {2}; run `skiff status` there. Remove a machine that is gone with "
        "`skiff leave {3}`"},
    [PROBLEM_NO_NODES] = {"no-nodes", "nodes", .text =
        "no node is registered; on another machine, run " JOIN_COMMAND},
    [PROBLEM_NODE_PRESSURE] = {"node-pressure", "nodes", .text =
        "{1} on {2}, so pods are evicted; free some {3} there"},
    [PROBLEM_ADDON_UNAVAILABLE] = {"addon-unavailable", "add-ons", .text =
        "{1}. If the add-on was changed or deleted, `skiff upgrade` applies it again"},
    [PROBLEM_VOLUME_DATA_MISSING] = {"volume-data-missing", "volumes", .text =
        "the pod {1}/{2} on {3} is {4}"},

    [PROBLEM_KUBELET_PORT_BLOCKED] = {"kubelet-port-blocked", "pod network", .text =
        "TCP port {1} of {2} ({3}) is blocked, or that machine is down; allow the port, or run "
        "`skiff status` there"},
    [PROBLEM_ROUTE_MISSING] = {"route-missing", "pod network", .text =
        "kube-proxy has added no route to the pods of {1}", .component = "kube-proxy"},
    [PROBLEM_TUNNEL_BLOCKED] = {"tunnel-blocked", "pod network", .text =
        "the pods of {1} cannot be reached; allow UDP port {2} in both directions between this "
        "machine and {3}"},
    [PROBLEM_POD_PACKETS_DROPPED] = {"pod-packets-dropped", "pod network", .text =
        "the pods of {1} cannot be reached at {2}; if the network drops packets with pod "
        "addresses, set networking.backend to vxlan and run `skiff upgrade` on all machines"},
    [PROBLEM_NAT_NEEDS_WIREGUARD] = {"nat-needs-wireguard", "pod network", .text =
        "the pods of {1} cannot be reached across NAT; set networking.backend to wireguard and run "
        "`skiff upgrade` on all machines"},
    [PROBLEM_NAT_TUNNEL_BLOCKED] = {"nat-tunnel-blocked", "pod network", .text =
        "the pods of {1} cannot be reached across NAT; allow UDP port {2} to the nodes that are "
        "not behind NAT, and set localAPIEndpoint.publicAddress on those whose address is "
        "forwarded"},
    [PROBLEM_NETWORK_TEST_FAILED] = {"network-test-failed", "pod network", .text =
        "the test could not be made ({1}); fix that first"},
    [PROBLEM_SERVICE_RULES_MISSING] = {"service-rules-missing", "pod paths", .text =
        "kube-proxy has not written the rules for Services", .component = "kube-proxy"},
    [PROBLEM_POD_TO_API_BLOCKED] = {"pod-to-api-blocked", "pod paths", .text =
        "a pod cannot reach the API; the control planes' firewalls must allow TCP port {1} from "
        "pods: {2}"},
    [PROBLEM_POD_TO_DNS_BLOCKED] = {"pod-to-dns-blocked", "pod paths", .text =
        "a pod cannot reach the cluster's DNS; every node's firewall must forward the pods' "
        "packets: {1}"},
    [PROBLEM_POD_TO_NODE_BLOCKED] = {"pod-to-node-blocked", "pod paths", .text =
        "a pod cannot reach the node {1}; the firewalls of both machines must allow the pods' "
        "packets: {2}"},
    [PROBLEM_LARGE_PACKETS_LOST] = {"large-packets-lost", "pod paths", .text =
        "small packets from a pod reach the node {1}, but full-sized ones are lost; lower the MTU "
        "of both machines' interfaces to what the network between them carries, and reboot them"},
    [PROBLEM_FIREWALL_RULES] = {"firewall-rules", "firewall", .text = "{1}"},

    [PROBLEM_FLOATING_ADDRESS_SILENT] = {"floating-address-silent", "floating IP", .text =
        "the API does not answer at {1} ({2}); check that no other machine uses that address, and "
        "that keepalived is installed", .component = "floating-address"},
    [PROBLEM_FLOATING_ADDRESS_CONFLICT] = {"floating-address-conflict", "floating IP", .text =
        "{1} is held both here and by the machine with the MAC address {2}; if that is a control "
        "plane, allow VRRP (IP protocol 112) to {3} in all firewalls between them"},

    [PROBLEM_SETTING_HARMFUL] = {"setting-harmful", "settings", .text =
        "{1}; correct that and run `skiff upgrade`"},
    [PROBLEM_CONTROLLERS_INACTIVE] = {"controllers-inactive", "controllers", .text =
        "the controllers do not act on a test Deployment ({1}); check "
        "controllerManager.extraArgs", .component = "controller-manager"},
    [PROBLEM_SCHEDULER_INACTIVE] = {"scheduler-inactive", "scheduler", .text =
        "the scheduler does not act on a test pod ({1}); check scheduler.extraArgs",
        .component = "scheduler"},
    [PROBLEM_POD_START_FAILED] = {"pod-start-failed", "pods", .text =
        "a test pod does not start on this node ({1}); fix that, or if containerd has lost images "
        "or snapshots, run `skiff recover --runtime`"},
    [PROBLEM_LOGS_UNREADABLE] = {"logs-unreadable", "logs", .text =
        "the logs of this node's pods cannot be read ({1}); correct the kubelet's address, port or "
        "certificates in extraArgs, and run `skiff upgrade`"},
    [PROBLEM_OUTSIDE_NAMES_UNRESOLVED] = {"outside-names-unresolved", "outside names", .text =
        "this machine resolves outside names, but the cluster's DNS does not ({1}); pods must reach "
        "port 53 of the servers in the kubelet's resolv-conf (/etc/resolv.conf by default), or of those "
        "in the ConfigMap kube-system/coredns"},
    [PROBLEM_INGRESS_UNREACHABLE] = {"ingress-unreachable", "ingress", .text =
        "Ingresses do not answer on ports 80 and 443 ({1}); see `kubectl -n ingress-nginx describe "
        "service ingress-nginx-controller`. If it was changed, `skiff upgrade` applies it again"},
    [PROBLEM_JOIN_IMPOSSIBLE] = {"join-impossible", "joining", .text =
        "no machine can join ({1}); correct apiServer.extraArgs if needed, and run `skiff upgrade`, "
        "which also applies the roles for joining again"},

    [PROBLEM_BACKUP_OVERDUE] = {"backup-overdue", "backups", .text =
        "the newest in {1} is {2} old; run `skiff backup`, which says why if it fails"},
    [PROBLEM_BACKUP_COMMAND_FAILED] = {"backup-command-failed", "backups", .text =
        "{1}; fix that, and try again with `skiff backup`"},
    [PROBLEM_DISK_NOT_MOUNTED] = {"disk-not-mounted", "disk", .text = "{1}", .is_cause = true},
    [PROBLEM_DISK_LOW] = {"disk-low", "disk", .text = "{1}"},
    [PROBLEM_AGENT_TASK_FAILED] = {"agent-task-failed", "agent", .text =
        "{1}; the agent retries this until the cause is fixed"},
};
/* clang-format on */

static const char *fact_numbered(const char *const *facts, int number)
{
    for (int i = 0; i < number; i++)
        assert(facts && facts[i]);
    return facts[number - 1];
}

bool problem_set(struct error **err, enum problem_id id, const char *const *facts)
{
    cleanup_buf struct buf message = {0};
    for (const char *at = problem_table[id].text; *at; at++) {
        if (*at == '{') {
            buf_adds(&message, fact_numbered(facts, at[1] - '0'));
            at += strlen("1}");
        } else {
            buf_add(&message, at, 1);
        }
    }
    error_set(err, 0, problem_table[id].name, "%s", buf_str(&message));
    return false;
}

const struct problem *problem_of(const struct error *error)
{
    for (size_t id = 0; id < PROBLEM_COUNT; id++)
        if (error_is(error, problem_table[id].name))
            return &problem_table[id];
    return NULL;
}
