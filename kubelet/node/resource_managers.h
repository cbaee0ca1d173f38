/* Starts what gives containers devices and CPUs of their own, and applies the swap policy. */
#pragma once
#include "kubelet/node/node.h"

struct resource_manager_flags {
    char *cpu_policy, *reserved_cpus, *swap_behavior; /* each may be NULL */
};

/* Checks the flags. *reserved_cpu_milli: what --reserved-cpus withholds from pods, or 0. */
bool resource_managers_check(const struct resource_manager_flags *flags,
                             int64_t *reserved_cpu_milli, struct error **err);
/* After the node's cgroups are set up, and before its agent and its pods start. */
bool resource_managers_start(struct kubelet *k, const struct resource_manager_flags *flags,
                             const struct node_facts *facts, struct error **err);
