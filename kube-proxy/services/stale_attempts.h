/* Deletes the connection tracking entries of TCP and SCTP connection attempts that a Service sent
 * to an endpoint it no longer has, and that were never answered, as after a node has lost power.
 * The kernel keeps such an entry for two minutes. Until then it sends the client's retransmissions,
 * and on older kernels any new connection from that source port, to the same dead endpoint. */
#pragma once
#include <stdbool.h>
#include "common/base/strmap.h"
#include "kube-proxy/services/rules.h"

/* One for each IP family. Zero-initialized, it has nothing to do. */
struct stale_attempts {
    bool has_removal;       /* set by the caller, from rules_take_removal() */
    struct strmap suspects; /* IDs of the entries that were stale in the last run */
};

/* To be called about once a second, while the kernel's table matches `rules`. An entry is deleted
 * when two runs in a row find it stale, so a terminating endpoint has time to answer. It does
 * nothing unless an endpoint was removed or there are suspects. Failures are logged. */
void stale_attempts_run(struct stale_attempts *attempts, int family, const struct rules *rules);
/* Deletes all that are stale at this moment, for when a node is known not to answer. */
void stale_attempts_delete_now(int family, const struct rules *rules);
void stale_attempts_clear(struct stale_attempts *attempts);
