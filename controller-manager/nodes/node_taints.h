/* What taints a node should have, and what a pod may bear of them. No state, no requests. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TAINT_NOT_READY      "node.kubernetes.io/not-ready"
#define TAINT_UNREACHABLE    "node.kubernetes.io/unreachable"
#define TAINT_OUT_OF_SERVICE "node.kubernetes.io/out-of-service"

/* spec.taints with the NoSchedule taints that conditions and spec.unschedulable call for, others
 * untouched; NULL when it is so already. now: metav1.Time text. */
cJSON *taints_for_conditions(const cJSON *node, const cJSON *taints, const char *now);
/* spec.taints with NoExecute of exactly this key (TAINT_NOT_READY, TAINT_UNREACHABLE, or NULL for
 * neither); NULL when it is so already. */
cJSON *taints_for_eviction(const cJSON *taints, const char *key, const char *now);
/* The status of the node's Ready condition; "" when it has none. */
const char *node_ready_status(const cJSON *node);

enum eviction { EVICT_NEVER, EVICT_NOW, EVICT_LATER };
/* What NoExecute taints mean for a pod or a claim. For EVICT_LATER, *at is when the first of its
 * tolerations is over: counted from when the taint was added, or from `seen` for one that does not
 * say it (kubectl's do not), but never from before it was made. It is 0 for a toleration of no
 * time. */
enum eviction taints_evict(const cJSON *object, const cJSON *tolerations, const cJSON *taints,
                           int64_t seen, int64_t *at);
bool has_no_execute_taint(const cJSON *taints);
/* A new array with copies of the NoExecute taints. */
cJSON *no_execute_taints(const cJSON *taints);

enum zone_state { ZONE_NORMAL, ZONE_PARTIAL_DISRUPTION, ZONE_FULL_DISRUPTION };
enum zone_state zone_state_of(size_t ready, size_t not_ready, double threshold);
