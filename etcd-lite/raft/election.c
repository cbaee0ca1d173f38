/* Decides when a member stands for election. Only progress depends on this file, never safety.
 *
 * A pre-vote changes nothing, and a late answer to one still counts. So a member without a leader
 * repeats it quickly, on any network and however long the others are away. A real election discards
 * the one before it, so it gets the whole election timeout. That timeout begins at the setting,
 * grows when members turn out to be slow, and returns when they are quick again. */
#include <sys/param.h>
#include "common/base/log.h"
#include "etcd-lite/raft/consensus_internal.h"

#define PRE_VOTE_MS    50
#define YIELD_EXTRA_MS 1500  /* for a rival to write its vote to a disk of unknown speed */
#define MAX_FACTOR     32    /* of the setting; it bounds how long a dead leader goes unnoticed */
#define CALM_MS        10000 /* of prompt messages, after which a raised timeout is halved */
#define MAX_STEP_MS    (4 * (raft_time)CONSENSUS_TICK_MS)
#define CLOCK_START_MS UINT32_MAX /* leaves room to backdate a timer */

/* libraft's clock stops while this thread is blocked, by an fsync or for lack of processor time.
 * Otherwise timers would expire before the messages that arrived meanwhile are read. */
static raft_time running_time(struct raft_io *io)
{
    struct consensus *c = consensus_of(io);
    struct election *e = &c->election;
    raft_time now = c->backend.time(io);
    e->clock += MIN(now - e->backend_clock, MAX_STEP_MS);
    e->backend_clock = now;
    return e->clock;
}

static void raise_timeout(struct consensus *c, uint64_t ms)
{
    struct election *e = &c->election;
    e->wanted_ms = (unsigned)MIN(MAX(e->wanted_ms, ms), (uint64_t)MAX_FACTOR * c->o.election_ms);
    e->calm_since = e->clock;
}

static void double_timeout(struct consensus *c)
{
    raise_timeout(c, 2 * (uint64_t)c->election.timeout_ms);
}

/* A voter writes twice before it answers, and its disk is probably as slow as this one. */
static int store_vote(struct raft_io *io, raft_id id)
{
    struct consensus *c = consensus_of(io);
    int64_t began_ms = c->now_ms(io);
    int rc = c->backend.set_vote(io, id);
    raise_timeout(c, 4 * (uint64_t)(c->now_ms(io) - began_ms));
    if (id) {
        c->election.voted = true;
        c->election.leaderless = false;
        c->election.yielded_at = c->election.yielded_to = 0;
    }
    return rc;
}

void election_wrap_io(struct consensus *c)
{
    c->election = (struct election){.clock = CLOCK_START_MS,
                                    .timeout_ms = c->o.election_ms,
                                    .wanted_ms = c->o.election_ms,
                                    .leaderless = true};
    c->io.time = running_time;
    c->io.set_vote = store_vote;
}

/* The leader has heard from a follower, or the reverse. The timeout stays at twice the silences
 * between such messages, but one long outage only doubles it. */
static void note_contact(struct consensus *c, raft_term term)
{
    struct election *e = &c->election;
    if (term < c->raft.current_term)
        return;
    raft_time now = running_time(&c->io), silence = now - e->contact_at;
    if (term != e->contact_term) {
        e->calm_since = now;
    } else if (silence > e->timeout_ms / 4 + CONSENSUS_TICK_MS) {
        raise_timeout(c, 2 * MIN(silence, e->timeout_ms));
    } else if (now - e->calm_since >= CALM_MS) {
        e->wanted_ms = MAX(e->timeout_ms / 2, c->o.election_ms);
        e->calm_since = now;
    }
    e->contact_at = now;
    e->contact_term = term;
    e->leaderless = e->voted = false;
    e->yielded_at = e->yielded_to = 0;
}

static bool is_pre_vote_grant(const struct raft_message *m)
{
    return m->type == RAFT_REQUEST_VOTE_RESULT && m->request_vote_result.vote_granted &&
           libraft_is_pre_vote(&m->request_vote_result);
}

static bool is_in_pre_vote(const struct raft *r)
{
    return r->state == RAFT_CANDIDATE && r->candidate_state.in_pre_vote;
}

static bool is_yielding(struct consensus *c)
{
    const struct election *e = &c->election;
    return running_time(&c->io) - e->yielded_at < e->timeout_ms + YIELD_EXTRA_MS;
}

/* Members that ask within one network delay of each other would all win their pre-votes, and then
 * split the vote. So one that grants a pre-vote yields; if both are asking, the higher ID does.
 * A rival that still asks after a timeout may be unable to win, and is not waited for again. */
void election_note_sent(struct consensus *c, const struct raft_message *m)
{
    struct election *e = &c->election;
    raft_id rival = m->server_id;
    if (!is_pre_vote_grant(m) || m->request_vote_result.term <= c->raft.current_term)
        return;
    if (is_yielding(c)) {
        if (rival == e->yielded_to && e->clock - e->yielded_at >= e->timeout_ms)
            e->yielded_at = 0;
    } else if (rival > e->yielded_to && (!is_in_pre_vote(&c->raft) || rival < c->o.id)) {
        e->yielded_to = rival;
        e->yielded_at = e->clock;
    }
}

/* libraft refuses pre-votes until its own randomized timeout ends, so an election would wait for
 * the slowest timer of a majority. The minimum timeout is enough (Raft dissertation, 4.2.3). */
static void note_request(struct consensus *c, const struct raft_request_vote *request)
{
    struct election *e = &c->election;
    if (!request->pre_vote)
        e->leaderless = false; /* let that election finish */
    else if (running_time(&c->io) - e->contact_at >= e->timeout_ms)
        consensus_note_gone(c, consensus_status(c).leader);
}

bool election_admit_message(struct consensus *c, const struct raft_message *m)
{
    if (m->type == RAFT_APPEND_ENTRIES)
        note_contact(c, m->append_entries.term);
    else if (m->type == RAFT_APPEND_ENTRIES_RESULT && c->raft.state == RAFT_LEADER)
        note_contact(c, m->append_entries_result.term);
    else if (m->type == RAFT_REQUEST_VOTE)
        note_request(c, &m->request_vote);
    return !(is_pre_vote_grant(m) && is_yielding(c));
}

void consensus_note_gone(struct consensus *c, uint64_t id)
{
    /* libraft still names the former leader while its successor is being elected. */
    if (consensus_status(c).leader == id && c->election.contact_term == c->raft.current_term)
        c->election.leaderless = true;
}

static void apply_timeout(struct consensus *c)
{
    struct election *e = &c->election;
    if (e->wanted_ms == e->timeout_ms)
        return;
    e->timeout_ms = e->wanted_ms;
    libraft_set_election_timeout(&c->raft, e->timeout_ms);
    log_info("Adapting the election timeout to the speed of the members", "milliseconds",
             log_int(e->timeout_ms));
}

static void adjust_timer(struct consensus *c)
{
    struct raft *r = &c->raft;
    raft_time now = running_time(&c->io), waited = now - r->election_timer_start;
    /* libraft would begin term after term, even if nobody answers. */
    if (r->state == RAFT_CANDIDATE && waited >= r->candidate_state.randomized_election_timeout) {
        r->candidate_state.in_pre_vote = true;
        r->candidate_state.disrupt_leader = false;
    }
    bool due = is_in_pre_vote(r) || (r->state == RAFT_FOLLOWER && c->election.leaderless);
    if (due && is_yielding(c))
        r->election_timer_start = now;
    else if (due && (r->state == RAFT_FOLLOWER || waited >= PRE_VOTE_MS))
        r->election_timer_start = now - 2 * (raft_time)r->election_timeout;
}

void election_tick(struct raft_io *io)
{
    struct consensus *c = consensus_of(io);
    struct election *e = &c->election;
    bool was_leader = c->raft.state == RAFT_LEADER;
    apply_timeout(c);
    adjust_timer(c);
    c->tick(io);
    bool lost_quorum = was_leader && c->raft.state != RAFT_LEADER;
    if (lost_quorum || (e->voted && is_in_pre_vote(&c->raft))) {
        double_timeout(c);
        e->voted = false;
    }
}
