/* Keeps a node from being Ready on a kernel that cannot run Skiff's pod network and Services. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct kernel_check {
    bool has_passed;
    int64_t retry_at_ms;
    char *problem;
};

/* Returns what the kernel lacks, or NULL; also NULL on a node with another CNI plugin. The text
 * belongs to the check. cni_directory is empty or NULL if the kubelet writes no configuration. */
const char *kernel_check_run(struct kernel_check *check, const char *cni_directory, bool has_ipv6);
