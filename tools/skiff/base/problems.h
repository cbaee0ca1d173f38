/* Every problem that `skiff status` can report, with its advice. Checks choose an entry and supply
 * the facts; other commands that meet the same problem use the same words.
 *
 * A new entry needs a test that follows its advice, and a row in docs/tasks/troubleshooting.md.
 * tests/unit/skiff/test_problems.c checks both. */
#pragma once
#include "common/base/error.h"
#include "common/linux/child.h" /* ARGV */

enum problem_id {
    PROBLEM_INIT_UNFINISHED,
    PROBLEM_JOIN_UNFINISHED,
    PROBLEM_LEAVE_UNFINISHED,
    PROBLEM_REPLACEMENT_UNFINISHED,
    PROBLEM_RESTART_UNFINISHED,
    PROBLEM_ADDRESS_LOST,
    PROBLEM_FIXED_ADDRESS_LOST,
    PROBLEM_CERTIFICATE_EXPIRING,
    PROBLEM_CERTIFICATE_EXPIRED,
    PROBLEM_WORKER_CERTIFICATE_EXPIRED,
    PROBLEM_STORE_DATA_MISSING,
    PROBLEM_MEMBER_DATA_MISSING,
    PROBLEM_STORE_DAMAGED,
    PROBLEM_MEMBER_DAMAGED,
    PROBLEM_MEMBER_REMOVED,
    PROBLEM_MEMBER_REPLACED,
    PROBLEM_MEMBER_CUT_OFF,
    PROBLEM_MEMBER_DOWN,
    PROBLEM_NO_QUORUM,
    PROBLEM_ETCD_DOWN,
    PROBLEM_ETCD_MEMBER_DOWN,
    PROBLEM_STORE_UNRESPONSIVE,
    PROBLEM_STORE_DISK_FULL,
    PROBLEM_MEMBER_CANNOT_WRITE,
    PROBLEM_MEMBER_BEHIND,
    PROBLEM_STORE_OVER_QUOTA,
    PROBLEM_STORE_CORRUPT,
    PROBLEM_RUNTIME_DATABASE_DAMAGED,
    PROBLEM_SERVICE_STOPPED,
    PROBLEM_SERVICE_OUTDATED,
    PROBLEM_CHANGE_PENDING,
    PROBLEM_SETTINGS_INVALID,
    PROBLEM_PROTECTION_IGNORED,
    PROBLEM_DROP_INS_REFUSED,
    PROBLEM_CNI_UNUSABLE,
    PROBLEM_PROXY_FAILING,
    PROBLEM_NODE_AVOIDED,
    PROBLEM_API_UNRESPONSIVE,
    PROBLEM_API_UNREACHABLE,
    PROBLEM_NODE_REFUSED,
    PROBLEM_NODE_DELETED,
    PROBLEM_KUBELET_SILENT,
    PROBLEM_RUNTIME_NOT_READY,
    PROBLEM_NODE_NOT_READY,
    PROBLEM_NO_NODES,
    PROBLEM_NODE_PRESSURE,
    PROBLEM_ADDON_UNAVAILABLE,
    PROBLEM_VOLUME_DATA_MISSING,
    PROBLEM_KUBELET_PORT_BLOCKED,
    PROBLEM_ROUTE_MISSING,
    PROBLEM_TUNNEL_BLOCKED,
    PROBLEM_POD_PACKETS_DROPPED,
    PROBLEM_NAT_NEEDS_WIREGUARD,
    PROBLEM_NAT_TUNNEL_BLOCKED,
    PROBLEM_NETWORK_TEST_FAILED,
    PROBLEM_SERVICE_RULES_MISSING,
    PROBLEM_POD_TO_API_BLOCKED,
    PROBLEM_POD_TO_DNS_BLOCKED,
    PROBLEM_POD_TO_NODE_BLOCKED,
    PROBLEM_LARGE_PACKETS_LOST,
    PROBLEM_FIREWALL_RULES,
    PROBLEM_FLOATING_ADDRESS_SILENT,
    PROBLEM_FLOATING_ADDRESS_CONFLICT,
    PROBLEM_SETTING_HARMFUL,
    PROBLEM_CONTROLLERS_INACTIVE,
    PROBLEM_SCHEDULER_INACTIVE,
    PROBLEM_POD_START_FAILED,
    PROBLEM_LOGS_UNREADABLE,
    PROBLEM_OUTSIDE_NAMES_UNRESOLVED,
    PROBLEM_INGRESS_UNREACHABLE,
    PROBLEM_JOIN_IMPOSSIBLE,
    PROBLEM_BACKUP_OVERDUE,
    PROBLEM_BACKUP_COMMAND_FAILED,
    PROBLEM_DISK_NOT_MOUNTED,
    PROBLEM_DISK_LOW,
    PROBLEM_AGENT_TASK_FAILED,
    PROBLEM_COUNT
};

struct problem {
    const char *name; /* users and their scripts may rely on it */
    const char *topic;
    /* The finding and the advice. {1} to {9} stand for the facts, and commands are in backticks. */
    const char *text;
    /* It makes later checks fail, whose advice would then be wrong. */
    bool is_cause;
    /* The component whose log and restart `skiff status` also recommends, or NULL. */
    const char *component;
};
extern const struct problem problem_table[PROBLEM_COUNT];

/* Sets an error whose reason is the problem's name. `facts` ends with NULL, or is NULL. Returns
 * false, for a check to return. */
bool problem_set(struct error **err, enum problem_id id, const char *const *facts);
/* The problem that an error stands for, or NULL. */
const struct problem *problem_of(const struct error *error);
