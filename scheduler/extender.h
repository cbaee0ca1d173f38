/* Scheduler extenders: HTTP services that filter and score nodes, bind pods, and review
 * preemption. The messages are those of k8s.io/kube-scheduler/extender/v1.
 *
 * The functions that take a cycle unlock the cache during the call. They do nothing if the extender
 * lacks the verb or manages none of the pod's resources. They return false with an error if the
 * call failed, unless the extender is ignorable. */
#pragma once
#include "scheduler/candidates.h"
#include "scheduler/config/config.h"
#include "scheduler/framework.h"

typedef void extender_refusal(void *context, struct node_info *n, const char *reason,
                              bool resolvable);
/* Removes the nodes that it refuses from c->nodes, and calls `refused` with each. */
bool extender_filter(const struct extender *e, struct cycle *c, extender_refusal *refused,
                     void *context, struct error **err);
/* Adds its weighted scores to `scores`, by node name. A failure is logged and changes nothing. */
void extender_prioritize(const struct extender *e, struct cycle *c, struct strmap *scores);
/* Lets it drop candidates and change their victims. */
bool extender_preempt(const struct extender *e, struct cycle *c, struct candidates *candidates,
                      struct error **err);

bool extender_binds(const struct extender *e, const struct pod_info *p);
/* Any thread may call it; the cache is not locked. */
bool extender_bind(const struct extender *e, const struct pod_info *p, const char *node,
                   struct error **err);
