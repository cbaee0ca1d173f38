/* Keeps the node alive when it runs out of memory, disk or processes: tells the pressure, frees
 * what nobody uses, ends pods by rank, one at a time; and ends pods that use more local storage
 * than they may. */
#pragma once
#include "kubelet/kubelet.h"
#include "kubelet/thresholds.h"

struct node_agent;
struct eviction_options {
    struct thresholds thresholds;
    int64_t transition_ms;     /* Kubernetes: 5 minutes */
    int64_t max_grace_seconds; /* of pods that end for a soft threshold */
    int64_t interval_ms;       /* between two looks; Kubernetes: 10 s */
};
/* Sets k->pressure, which admission needs before the first pod. agent: woken when it changes. */
void eviction_prepare(struct kubelet *k, const struct eviction_options *o,
                      struct node_agent *agent);
/* Starts the passes that evict pods. */
void eviction_start(struct kubelet *k);

/* Measures every signal. pods_limit: the bytes of memory that all pods may use; 0 stands for the
 * limit that their cgroup has now. */
void eviction_observe(struct kubelet *k, uint64_t pods_limit, struct observation out[SIGNAL_COUNT]);

/* Quantities as messages show them; caller frees. */
char *eviction_amount(enum eviction_signal s, int64_t value);

/* --- local storage (local.c) --- */
/* Ends pods over a limit of theirs; true if there was one. */
bool eviction_local_storage(struct kubelet *k);
struct pod_stats;
/* Why this pod is over a limit (caller frees), or NULL. *signal names the limit in metrics. */
char *eviction_over_local_limit(const struct pod_stats *p, const char **signal);
/* Has it limits at all? */
bool eviction_has_local_limits(const cJSON *pod);
