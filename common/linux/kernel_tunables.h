/* The kernel settings that Kubernetes' kubelet sets, or with protectKernelDefaults requires. */
#pragma once
#include <stdbool.h>
#include "common/base/error.h"

struct kernel_tunable {
    const char *name; /* its path below /proc/sys */
    const char *value;
};
/* The last entry has no name. */
extern const struct kernel_tunable kernel_tunables[];

/* Returns the current value, which the caller frees, or NULL if this kernel has no such setting. */
char *kernel_tunable_read(const char *name);
/* Fails if any setting has another value, and names all of those. */
bool kernel_tunables_check(struct error **err);
