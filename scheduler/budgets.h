/* PodDisruptionBudgets, as preemption minds them.
 * https://kubernetes.io/docs/concepts/scheduling-eviction/pod-priority-preemption/#poddisruptionbudget-is-supported-but-not-guaranteed
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include "common/informer.h"
#include "scheduler/pod_info.h"

struct budget;
/* All that there are, read at the first question: most pods that find no room have nobody to push
 * out. */
struct budgets {
    struct informer *informer; /* NULL: there are none */
    struct budget *items;
    size_t count;
    bool read;
};
/* If all these pods went, the most important ones first: whose end would a budget not allow? */
void budgets_mark_violations(struct budgets *b, struct pod_info *const *pods, size_t count,
                             bool *violates);
void budgets_clear(struct budgets *b);
