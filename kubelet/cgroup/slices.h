/* Control groups that systemd makes (--cgroup-driver=systemd): each is a transient slice, whose
 * limits systemd must know, as it writes them again whenever it likes. Names as Kubernetes gives
 * them. Any thread. https://systemd.io/CGROUP_DELEGATION/ */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "common/base/error.h"

struct slice_limits {
    uint64_t cpu_weight; /* 1..10000 */
    uint64_t cpu_us, memory,
        tasks; /* processor time a second, bytes, processes; UINT64_MAX: no limit */
    uint64_t memory_min, memory_low;
    uint64_t memory_high; /* 0: left as it is */
};

/* "/kubepods/burstable/pod1-2" ->
 * "/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod1_2.slice", caller frees. */
char *slice_path(const char *group);
/* "1-2" of "kubepods-burstable-pod1_2.slice" in "kubepods-burstable.slice" or its path, caller
 * frees; NULL: the slice is no pod's. */
char *slice_pod_uid(const char *parent, const char *slice);
/* path: as of slice_path(). Makes the slice, or sets its limits. */
bool slice_ensure(const char *path, const struct slice_limits *l, struct error **err);
bool slice_stop(const char *path, struct error **err);
