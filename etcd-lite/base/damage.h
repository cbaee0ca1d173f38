/* What happens when a member finds its data damaged. Damage can show on any thread, in the middle
 * of any operation, so the process does not unwind: it executes itself again, which is as safe as a
 * crash, and the new process begins with the repair (repair.h). */
#pragma once
#include "common/base/error.h"

/* Saves the arguments and the environment. Call it before anything changes them. Returns the reason
 * if this process was started by damage_restart(), else NULL. */
const char *damage_init(char **argv);
/* Until this is called, damage_restart() does nothing. It also handles SIGBUS, which is how an
 * unreadable snapshot file shows. */
void damage_enable_restart(void);
/* Returns only if restarts are not enabled, or if the program cannot be executed. It is
 * async-signal-safe. */
void damage_restart(const char *reason);
/* Whether a failure to read the member's files means that they are damaged, missing or unreadable.
 * Other failures, such as a lack of descriptors, say nothing about the files. */
bool damage_is_cause(const struct error *e);
