/* Keeps some of the process's descriptors for the log, the snapshots and the other members. */
#pragma once
#include <stdbool.h>

/* Whether a client may be given another descriptor. Monitors may use a few more than other clients,
 * so that a member that is full of clients can still be probed. */
bool descriptors_allow_client(bool is_monitor);
