/* What control groups, file systems and network namespaces say of resources in use. Any thread.
 * https://kubernetes.io/docs/reference/instrumentation/node-metrics/ */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "common/base/buf.h"
#include "kubelet/cgroup/cgroup.h"

struct cgroup_usage {
    int64_t time_us;                    /* wall clock, when it was read */
    bool has_cpu, has_memory, has_pids; /* what the kernel told */
    uint64_t cpu_ns;                    /* since the group was made */
    uint64_t memory, working_set, rss, page_faults, major_page_faults, swap;
    uint64_t memory_limit; /* 0: none */
    bool has_swap_limit;
    uint64_t swap_limit; /* for the node: its swap space */
    uint64_t pids;
};
/* path as of cgroups_pod_path(). Absent groups give nothing. */
void usage_of_cpu(const struct cgroups *g, const char *path,
                  struct cgroup_usage *out); /* nothing else */
void usage_of_cgroup(const struct cgroups *g, const char *path, struct cgroup_usage *out);
/* The whole machine, from /proc: memory_limit is what it has. As in the kernel's root cgroup, the
 * memory in use is that of processes and files, without the kernel's own and without huge pages. */
void usage_of_machine(struct cgroup_usage *out);
/* Is the root cgroup that we see of this controller a container's, and not the kernel's own? */
bool usage_root_is_nested(const struct cgroups *g, const char *controller);
/* The same as usage_of_machine(), but with the root cgroup's memory in use, and in a container also
 * its CPU time. memory_limit stays the machine's, as the Node's capacity does. */
void usage_of_node(const struct cgroups *g, struct cgroup_usage *out);
/* "name value" lines: the value of one name, 0 if absent. */
uint64_t usage_stat_value(const char *text, const char *name);
/* A process of the group, or of one below it; 0 if there is none. */
int usage_any_pid(const struct cgroups *g, const char *path);

struct fs_usage {
    uint64_t capacity, available, used, inodes, inodes_free, inodes_used;
};
bool usage_of_filesystem(const char *path, struct fs_usage *out);

struct net_interface {
    char name[32];
    uint64_t rx_bytes, rx_errors, tx_bytes, tx_errors;
    uint64_t rx_packets, rx_dropped, tx_packets, tx_dropped;
};
/* Interfaces but lo in the network namespace of a process; at most max. */
size_t usage_of_network(int pid, struct net_interface *out, size_t max);
/* Parses the text of /proc/<pid>/net/dev. */
size_t usage_parse_net_dev(const char *text, struct net_interface *out, size_t max);

/* --- processes of the machine --- */
/* Those that run and how many there may be. */
void usage_of_pids(int64_t *running, int64_t *max);

/* "hugepages-2Mi": what is set aside, into a map of quantities. Returns the sum in bytes. */
int64_t node_add_hugepages(cJSON *list);
