/* The scheduler's metrics, by the names of kube-scheduler. Times are monotonic. */
#pragma once
#include "scheduler/queue.h"

void metrics_init(void); /* once, at start */
/* `result` is "scheduled", "unschedulable" or "error". */
void metrics_attempt(const struct pod_info *p, const char *result, int64_t started_us);
void metrics_algorithm(int64_t started_us);
void metrics_preemption(size_t victims);
void metrics_binding(int64_t started_us);
void metrics_bound(const struct queued_pod *qp, int64_t started_us);
void metrics_pending(struct queue_counts c);
