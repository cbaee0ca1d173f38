/* Leader election with a coordination.k8s.io/v1 Lease in kube-system, compatible with client-go's
 * (holderIdentity, leaseDurationSeconds, acquireTime, renewTime, leaseTransitions). Differences
 * between clocks do no harm: another candidate's Lease counts as expired when it has not changed
 * for its duration on this process's monotonic clock. */
#pragma once
#include <stdbool.h>
#include "common/client/kube_client.h"

#define LEADER_ALONE_EXTRA_MS 18000

struct leader_election_options {
    struct kube_client *client;
    const char *ns;        /* "kube-system" */
    const char *name;      /* "kube-scheduler" */
    const char *identity;  /* "cp-1_<uuid>" */
    const char *component; /* the source of the Events about leadership; NULL for no Events */
    int lease_duration_ms, renew_deadline_ms, retry_period_ms; /* Kubernetes: 15000, 10000, 2000 */
    /* Added to all three while there is no other candidate, to spare the store's disk. If it is 0,
     * components that skiff runs get LEADER_ALONE_EXTRA_MS. */
    int alone_extra_ms;
    /* If not 0, a leader with rivals publishes a lease of this length, which grows up to
     * lease_duration_ms while its renewals are slow. */
    int min_lease_duration_ms;
    /* While this candidate leads, the writes of `client` and of its accounts' clients are sent only
     * as long as no other candidate can have taken over, and otherwise wait for a renewal. At most
     * one election of a client may set this. */
    bool guards_writes;
};
/* With other times, a leader could go on after its Lease has expired. */
bool leader_election_check_times(int64_t lease_ms, int64_t renew_ms, int64_t retry_ms,
                                 struct error **err);
/* Checks the flag --leader-elect-min-lease-duration. */
bool leader_election_check_min_lease(int64_t min_ms, int64_t lease_duration_ms, struct error **err);
#define FLAG_MIN_LEASE_DURATION(target)                                                            \
    {                                                                                              \
        "leader-elect-min-lease-duration", FLAG_DURATION_MS, target,                               \
            "Shorten the Lease to this while there are other candidates and renewals are quick; "  \
            "0 keeps it at --leader-elect-lease-duration"                                          \
    }

struct leader_election;
/* Starts a thread that tries to become the leader. started() is called once on that thread when it
 * succeeds, and must return soon, so it should start threads for the work. lost() is called when
 * leadership is lost. The process must then stop acting at once; Skiff's components exit, as
 * Kubernetes' do. */
struct leader_election *leader_election_start(const struct leader_election_options *o,
                                              void (*started)(void *), void (*lost)(void *),
                                              void *userdata);
bool leader_election_is_leader(const struct leader_election *e);
/* Stops and frees the election. A leader releases its Lease (holderIdentity ""), so that the next
 * candidate need not wait. */
void leader_election_release(struct leader_election *e);
/* "<host name>_<random uuid>", caller frees. */
char *leader_election_identity(void);
