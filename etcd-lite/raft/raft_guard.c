/* Wraps libraft's I/O, so that every message and tick passes here before libraft sees it. Once the
 * guard has stopped (a term or vote was not stored, or a leader contradicts what is committed),
 * nothing goes in or out any more. Numbers in comments refer to the list below. */
#include "etcd-lite/raft/raft_guard.h"
#include <stdint.h>
#include <string.h>
#include "etcd-lite/raft/little_endian.h"

/* What libraft makes wrong in both releases, and what is done about it:
 *
 * 1. A member grants no vote when its own log does not say that it is a voter. If the leader that
 *    promoted it dies before it could say so, nobody is left who votes: a cluster that grows from
 *    one to two members is dead. Raft (dissertation, 4.2.2) wants votes granted to whoever asks:
 *    only the candidate's configuration counts. -> with_vote.
 * 2. Entries that a leader sends from before the start of a member's log (which a snapshot has
 *    replaced) are appended behind its end. Leaders do send so: they start from the beginning with
 *    whoever could not be reached at first. -> trim.
 * 3. The leader that removes itself breaks when it appends anything after that. -> member_change.c
 *    lets another member lead first.
 * 4. Spares get no entries, stand-bys do: a member that is added is made a stand-by at once.
 *
 * Three more are described where they are handled: raft_guard_claim_term, correct_refusal and
 * hide_failure.
 *
 * And what no release can know: members that lost their disks may have begun anew without this one.
 * Their log then contradicts what is committed here, which stays. -> is_contradicted. */

int raft_guard_decode(const struct raft_buffer *buf, struct raft_configuration *out)
{
    /* format (1 byte, 1); number of servers (8); of each: id (8), address and NUL, role (1). */
    const uint8_t *p = buf->base;
    raft_configuration_init(out);
    if (buf->len < 9 || *p != 1)
        return RAFT_MALFORMED;
    const uint8_t *end = p + buf->len;
    uint64_t n = get64(p + 1);
    p += 9;
    int rc = 0;
    while (n-- > 0 && rc == 0) {
        const uint8_t *nul = end - p > 9 ? memchr(p + 8, '\0', (size_t)(end - p) - 8) : NULL;
        rc = nul && nul + 1 < end
                 ? raft_configuration_add(out, get64(p), (const char *)p + 8, nul[1])
                 : RAFT_MALFORMED;
        if (rc == 0)
            p = nul + 2;
    }
    if (rc != 0) {
        raft_configuration_close(out);
        raft_configuration_init(out);
    }
    return rc;
}

static void stop_on_fault(struct raft_guard *g, struct raft_io *io, enum raft_guard_fault why)
{
    if (g->stopped)
        return;
    g->stopped = true;
    raft_guard_stopped(io, why);
}

/* --- 2: what is committed here, the leader has as well --- */
void raft_guard_drop_entries(struct raft_append_entries *a)
{
    if (a->n_entries == 0)
        return;
    raft_free(a->entries[0].batch);
    raft_free(a->entries);
    a->entries = NULL;
    a->n_entries = 0;
}

static void trim(struct raft *r, struct raft_append_entries *a)
{
    raft_index offset = libraft_log_offset(r);
    if (a->prev_log_index >= offset || a->n_entries == 0 ||
        r->commit_index < offset /* a snapshot is being installed */)
        return;
    raft_index drop = r->commit_index - a->prev_log_index;
    if (drop >= a->n_entries) {
        raft_guard_drop_entries(a);
    } else {
        a->n_entries -= (unsigned)drop;
        memmove(a->entries, a->entries + drop, a->n_entries * sizeof(*a->entries));
    }
    a->prev_log_index = r->commit_index;
    a->prev_log_term = libraft_term_of(r, r->commit_index);
}

static bool is_other(const struct raft *r, raft_index index, raft_term term)
{
    raft_term ours = index && index <= r->commit_index ? libraft_term_of(r, index) : 0;
    return ours != 0 && ours != term;
}

static bool is_contradicted(const struct raft *r, const struct raft_append_entries *a)
{
    bool other = is_other(r, a->prev_log_index, a->prev_log_term);
    for (unsigned i = 0; i < a->n_entries && !other; i++)
        other = is_other(r, a->prev_log_index + 1 + i, a->entries[i].term);
    return other;
}

/* libraft commits as far as this member's log reaches. But behind what the message covers, that log
 * may hold a former leader's entries, which are about to be replaced (Raft, figure 2, rule 5).
 * 0.22 lowers its commit index instead, and may then save its state under an earlier index. */
void raft_guard_limit_commit(struct raft_append_entries *a)
{
    raft_index compared = a->prev_log_index + a->n_entries;
    if (a->leader_commit > compared)
        a->leader_commit = compared;
}

static void on_append_entries(struct raft_guard *g, struct raft_io *io, struct raft_message *m)
{
    struct raft_append_entries *a = &m->append_entries;
    struct raft *r = g->raft;
    if (a->term >= r->current_term) { /* else it will be refused */
        g->heard_of_leader = io->time(io);
        if (is_contradicted(r, a)) {
            raft_guard_drop_entries(a);
            stop_on_fault(g, io, GUARD_CONTRADICTED);
            return;
        }
        trim(r, a);
        raft_guard_limit_commit(a);
    }
    raft_guard_deliver(g, io, m);
}

/* --- 1 --- */
static void with_vote(struct raft_guard *g, struct raft_io *io, struct raft_message *m)
{
    struct raft *r = g->raft;
    struct raft_server *self = NULL;
    for (unsigned i = 0; i < r->configuration.n; i++)
        if (r->configuration.servers[i].id == r->id && r->state == RAFT_FOLLOWER)
            self = &r->configuration.servers[i];
    int role = self ? self->role : RAFT_VOTER;
    /* It also refuses as long as it knows of a leader, which who does not vote never forgets. */
    if (role != RAFT_VOTER && io->time(io) - g->heard_of_leader >= r->election_timeout) {
        r->follower_state.current_leader.id = 0;
        raft_free(r->follower_state.current_leader.address);
        r->follower_state.current_leader.address = NULL;
    }
    if (self)
        self->role = RAFT_VOTER;
    raft_guard_deliver(g, io, m);
    if (self)
        self->role = role;
}

/* The only voter makes itself the leader without a new term. But it sends entries to standbys before
 * they are on its own disk. After a crash it would write others with the same index and term, and
 * the standbys would keep and apply the first ones. */
void raft_guard_claim_term(struct raft_guard *g)
{
    struct raft *r = g->raft;
    if (r->state != RAFT_LEADER || r->configuration.n == 1 || libraft_voters(r) > 1)
        return;
    r->current_term++;
    r->voted_for = r->id;
    r->io->set_term(r->io, r->current_term);
    r->io->set_vote(r->io, r->id);
}

/* --- libraft's I/O --- */
static void drop_message(struct raft_message *m)
{
    if (m->type == RAFT_APPEND_ENTRIES) {
        raft_guard_drop_entries(&m->append_entries);
    } else if (m->type == RAFT_INSTALL_SNAPSHOT) {
        raft_configuration_close(&m->install_snapshot.conf);
        raft_free(m->install_snapshot.data.base);
    }
}

static bool is_from_former_leader(const struct raft *r, const struct raft_message *m)
{
    return (m->type == RAFT_APPEND_ENTRIES && m->append_entries.term < r->current_term) ||
           (m->type == RAFT_INSTALL_SNAPSHOT && m->install_snapshot.term < r->current_term);
}

static void guard_recv(struct raft_io *io, struct raft_message *m)
{
    struct raft_guard *g = raft_guard_of(io);
    g->refusing = is_from_former_leader(g->raft, m);
    if (g->stopped)
        drop_message(m);
    else if (m->type == RAFT_APPEND_ENTRIES)
        on_append_entries(g, io, m);
    else if (m->type == RAFT_REQUEST_VOTE)
        with_vote(g, io, m);
    else
        raft_guard_deliver(g, io, m);
    g->refusing = false;
}

static void guard_tick(struct raft_io *io)
{
    struct raft_guard *g = raft_guard_of(io);
    if (g->stopped)
        return;
    raft_guard_before_tick(g, io);
    bool was_leader = g->raft->state == RAFT_LEADER;
    g->tick(io);
    if (!was_leader)
        raft_guard_claim_term(g);
}

static int guard_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick,
                       raft_io_recv_cb recv)
{
    struct raft_guard *g = raft_guard_of(io);
    g->tick = tick;
    g->recv = recv;
    return g->io_start(io, msecs, guard_tick, guard_recv);
}

/* A vote that is forgotten could be given twice, so the guard stops. A running libraft is not told,
 * because its error paths free memory twice. */
static int hide_failure(struct raft_guard *g, struct raft_io *io, int rc)
{
    if (rc != 0)
        stop_on_fault(g, io, GUARD_TERM_LOST);
    return g->recv ? 0 : rc;
}

static int guard_set_term(struct raft_io *io, raft_term term)
{
    struct raft_guard *g = raft_guard_of(io);
    return hide_failure(g, io, g->io_set_term(io, term));
}

/* If the term was not stored, this vote would replace the one of the term before. */
static int guard_set_vote(struct raft_io *io, raft_id id)
{
    struct raft_guard *g = raft_guard_of(io);
    return hide_failure(g, io, g->stopped ? RAFT_IOERR : g->io_set_vote(io, id));
}

/* The refusal of a former leader's message carries the current term and may look like a success, in
 * 0.22 with an uninitialized index. If that member leads again, it would count this as a copy.
 * The refusal of a pre-vote lacks the current term. A member with the longest log and an old term
 * would never learn it, and then nobody could be elected. */
static void correct_refusal(const struct raft_guard *g, struct raft_message *m)
{
    if (g->refusing && m->type == RAFT_APPEND_ENTRIES_RESULT)
        m->append_entries_result.rejected = m->append_entries_result.last_log_index = 0;
    struct raft_request_vote_result *vote = &m->request_vote_result;
    if (m->type == RAFT_REQUEST_VOTE_RESULT && !vote->vote_granted && vote->term < g->raft->current_term)
        vote->term = g->raft->current_term;
}

static int guard_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *m,
                      raft_io_send_cb cb)
{
    struct raft_guard *g = raft_guard_of(io);
    struct raft_message sent = *m;
    correct_refusal(g, &sent);
    if (!g->stopped)
        return raft_guard_send(g, io, req, &sent, cb);
    if (cb)
        cb(req, RAFT_CANCELED);
    return 0;
}

void raft_guard_init(struct raft_guard *g, struct raft *r, struct raft_io *io)
{
    g->raft = r;
    g->io_start = io->start;
    io->start = guard_start;
    g->io_send = io->send;
    io->send = guard_send;
    g->io_set_term = io->set_term;
    io->set_term = guard_set_term;
    g->io_set_vote = io->set_vote;
    io->set_vote = guard_set_vote;
    raft_guard_init_release(g, io);
}
