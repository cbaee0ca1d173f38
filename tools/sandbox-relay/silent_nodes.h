/* Finds the nodes that are off or frozen. */
#pragma once
#include "tools/sandbox-relay/targets.h"

/* Moves targets to the end of the list until the first is on a node that answers. If none does, the
 * order stays. Blocks for less than a second for each silent node. */
void silent_nodes_move_last(struct targets *targets);
