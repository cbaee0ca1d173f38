/* Carries out a step (step.h). The caller undoes it with undo_log_undo(), also after a failure. */
#pragma once
#include "tools/skiff/chaos/chaos.h"

/* `before` is from pods_read(). With NULL, a drain also cordons a node that has nothing to evict.
 * A drain or restart returns when the pods have left, or cannot. */
bool injection_start(struct chaos *chaos, const cJSON *step, const cJSON *before,
                     struct injection *injection, struct error **err);
/* Call this just before the undoing: a partition that has dropped nothing is missed. */
void injection_confirm(const struct chaos *chaos, struct injection *injection);
