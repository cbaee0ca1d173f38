/* Finds out what an object is waiting for, from ordinary API reads with the user's own rights. */
#pragma once
#include "flow/client/kinds.h"

/* Returns a new diagnosis, in the form that docs/flow.md describes. An object that does not exist
 * has the state "gone". It fails only if the object itself cannot be read; what else is missing is
 * said in the notes. Thread-safe. */
cJSON *diagnose(struct api *api, const struct kinds *kinds, const struct kind *kind,
                const char *namespace, const char *name, struct error **err);
