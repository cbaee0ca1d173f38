/* Tells the control plane that this node's programs have been upgraded (common/api/pod_view.h). */
#pragma once
#include "tools/skiff/machine/machine.h"

/* Annotates the Node with Skiff's version, once in the process's life. It does nothing while a
 * change may still be rolled back. After a failure, the next call tries again. */
void release_mark_node(const struct machine *machine);
