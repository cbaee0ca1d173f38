/* The state of an instance in our own terms, and its periodic work. */
#include "etcd-lite/raft/consensus_internal.h"

static enum consensus_state state_of(const struct raft *r)
{
    switch (r->state) {
    case RAFT_FOLLOWER:
        return CONSENSUS_FOLLOWER;
    case RAFT_CANDIDATE:
        return CONSENSUS_CANDIDATE;
    case RAFT_LEADER:
        return CONSENSUS_LEADER;
    default:
        return CONSENSUS_STOPPED;
    }
}

static unsigned count_servers(const struct consensus *c)
{
    return c->open ? c->raft.configuration.n : 0;
}

struct consensus_status consensus_status(const struct consensus *c)
{
    if (!c->open)
        return (struct consensus_status){0};
    struct raft *r = (struct raft *)&c->raft;
    raft_id leader = 0;
    const char *address = NULL;
    if (r->state != RAFT_UNAVAILABLE)
        raft_leader(r, &leader, &address);
    return (struct consensus_status){
        .state = state_of(r),
        .term = r->current_term,
        .leader = leader,
        .leader_address = address,
        .last_index = raft_last_index(r),
        .stored = r->last_stored,
        .committed = r->commit_index,
        .applied = c->unapplied ? c->unapplied - 1 : raft_last_applied(r),
        .committed_change = libraft_committed_change(r),
        .uncommitted_change = r->configuration_uncommitted_index,
        .election_ms = c->election.timeout_ms,
        .n_servers = count_servers(c),
        .changing = r->configuration_uncommitted_index || r->transfer ||
                    (r->state == RAFT_LEADER && r->leader_state.promotee_id),
        .storing_snapshot = c->taking_snapshot || c->puts > 0,
        .disk_stalls = c->disk_stalls,
        .disk_failure = admission_disk_failure(c),
    };
}

struct consensus_server consensus_server(const struct consensus *c, unsigned position)
{
    const struct raft_server *server = &c->raft.configuration.servers[position];
    enum consensus_role role = server->role == RAFT_VOTER     ? CONSENSUS_VOTER
                               : server->role == RAFT_STANDBY ? CONSENSUS_STANDBY
                                                              : CONSENSUS_SPARE;
    return (struct consensus_server){server->id, server->address, role};
}

struct consensus_server consensus_find(const struct consensus *c, uint64_t id)
{
    for (unsigned i = 0; i < count_servers(c); i++)
        if (c->raft.configuration.servers[i].id == id)
            return consensus_server(c, i);
    return (struct consensus_server){0};
}

unsigned consensus_voters(const struct consensus *c)
{
    return c->open ? libraft_voters(&c->raft) : 0;
}

const char *consensus_error(const struct consensus *c)
{
    return c->raft.errmsg;
}

void consensus_tick(struct consensus *c)
{
    election_tick(&c->io);
}

void consensus_maintain(struct consensus *c)
{
    append_check_stall(c);
    if (!c->taking_snapshot && libraft_log_hides_snapshot(&c->raft))
        consensus_request_snapshot(c);
}

void consensus_work(struct consensus *c)
{
    leader_announce_commit(c);
}
