/* Tests the network paths from this machine to the other nodes. */
#pragma once
#include "skiff/machine/machine.h"

/* Connects to the kubelet of other ready nodes, at the node's address and over the pod network. The
 * error names the port that seems to be blocked. patience_ms: how long to go on trying, while the
 * other nodes learn of a new one. */
bool reachability_check(const struct machine *machine, int64_t patience_ms, struct error **err);
