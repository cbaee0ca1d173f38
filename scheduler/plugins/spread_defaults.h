/* The topology spread constraints of a pod that has none of its own. */
#pragma once
#include "scheduler/framework.h"

/* Selects the pods of the Services that select this pod, and of its controller. The result is an
 * interned reference, or NULL if nothing groups the pod with others. */
const struct pod_matcher *spread_default_matcher(const struct cycle *c);
/* The profile's default constraints, without matchers, in the cycle's arena. */
struct spread_constraint *spread_default_constraints(struct cycle *c, size_t *count);
