/* Notices that somebody has deleted a pod's network interface. The runtime does not: it keeps
 * reporting the sandbox as ready, with its address. */
#pragma once
#include <stdbool.h>

/* True if Skiff's CNI plugin made a veth pair for this sandbox, and the pair no longer exists. */
bool pod_interface_was_deleted(const char *sandbox_id);
