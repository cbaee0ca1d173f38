/* Checks whether this machine can be a node, before anything is changed. */
#pragma once
#include "tools/skiff/machine/machine.h"

/* Prints warnings, and fails with every problem and its fix. Ports and routes are not checked on a
 * machine that is set up already, where they are Skiff's own. */
bool preflight_run(const struct machine *machine, struct error **err);
/* Whether the settings turn the check of this name into a warning. */
bool preflight_is_ignored(const struct machine *machine, const char *check);
