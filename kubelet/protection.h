/* The flags that protect the node's memory, disks and process IDs, beyond the thresholds
 * themselves. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "common/base/error.h"

#define DEFAULT_HARD_THRESHOLDS                                                                    \
    "memory.available<100Mi,nodefs.available<10%,nodefs.inodesFree<5%,"                            \
    "imagefs.available<15%,imagefs.inodesFree<5%"

/* Adds the default of each signal that the list of hard thresholds does not name. */
void protection_merge_thresholds(char **thresholds);
/* For --fail-swap-on. `path` is that of /proc/swaps. */
bool protection_refuse_swap(const char *path, struct error **err);
/* For --protect-kernel-defaults. */
bool protection_check_kernel(struct error **err);
/* Checks the names in the value of a flag such as --kube-reserved, which may be NULL. Adds the
 * process IDs that it reserves to *pids. */
bool protection_check_reserved(const char *flag, const char *list, int64_t *pids,
                               struct error **err);
