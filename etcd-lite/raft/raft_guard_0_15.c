/* Workarounds for libraft 0.15; with a later release all of this is compiled out. They read and
 * change libraft's own structures (its log, configuration and role), in some places only for the
 * time of one call. Numbers in comments refer to the list below. */
#include "etcd-lite/raft/raft_guard.h"
#include <string.h>

/* libraft 0.15 alone: what it makes wrong, each with what is done about it. Numbers go on from
 * raft_guard.c.
 *
 * 5. Rolling a change back takes the former configuration from the log. When a snapshot has
 *    replaced that part of the log, libraft follows a null pointer; when two changes are not known
 *    to be committed, it goes back too far. -> before_truncation: we roll back, from the log or the
 *    latest snapshot, before libraft looks.
 * 6. After a restart the last change in the log counts as committed, whether it is or not: it is
 *    never rolled back. -> raft_guard_started marks it as uncommitted.
 * 7. A snapshot that is taken while a change is uncommitted carries it as if it were committed. ->
 *    on_snapshot (snapshots.c) waits.
 * 8. A member follows a change once it is on disk, and not at all if it stands for election in
 *    between. -> no elections while such a write is on its way.
 * 9. An entry of a former term counts as committed when a majority has it; but it may still be
 *    replaced by another leader's (Raft, figure 8). -> while the leader has nothing of its own term
 *    on disk, libraft is kept from counting (as_follower, without_quorum).
 * 10. A member that agrees to a heartbeat reports all that it has, even what it has of former
 *    leaders and the leader has not compared: this may be counted as a copy of what the leader has
 *    since appended there, and so an entry be acknowledged that only the leader has. ->
 *    raft_guard_send.
 * 11. A change stays marked as uncommitted when a snapshot replaces the log that holds it. The
 *    member then never takes a snapshot, and as the leader never changes the membership. ->
 *    raft_guard_restored.
 * 12. A follower that finishes a write reports to its leader even if it has none, and crashes. ->
 *    raft_guard_send.
 * 13. A member stands for election while it installs a snapshot. -> may_campaign.
 * 14. A leader that is handing over votes for its successor even if it has already voted for
 *    another member in that term. -> would_vote_twice.
 * 15. It truncates its log at a leader's cancelled append, and crashes if another leader has
 *    shortened the log since. -> on_appended reports success while it closes.
 * 16. A leader counts copies only of its last stored entry, so nothing is committed while newer
 *    entries keep coming within a round trip. -> commit_replicated.
 * 17. The only voter applies its log only after another append, which a full disk prevents. ->
 *    raft_guard_started.
 * 18. It frees a message's entries twice if the answer cannot be sent. -> raft_guard_send reports
 *    the answer as sent and lost. */

#ifndef RAFT_VERSION_NUMBER
/* --- libraft's log --- */
static size_t log_count(const struct raft_log *l)
{
    return l->front <= l->back ? l->back - l->front : l->size - l->front + l->back;
}

static const struct raft_entry *log_entry(const struct raft_log *l, raft_index i)
{
    if (i <= l->offset || i > l->offset + log_count(l))
        return NULL;
    return &l->entries[(l->front + (size_t)(i - l->offset - 1)) % l->size];
}

/* The last change of membership before `end`; 0 when the log has none. */
static raft_index last_change(const struct raft_log *l, raft_index end)
{
    raft_index last = l->offset + log_count(l);
    for (raft_index i = end - 1 < last ? end - 1 : last; i > l->offset; i--)
        if (log_entry(l, i)->type == RAFT_CHANGE)
            return i;
    return 0;
}

static int copy(const struct raft_configuration *from, struct raft_configuration *to)
{
    raft_configuration_init(to);
    int rc = 0;
    for (unsigned i = 0; i < from->n && rc == 0; i++)
        rc = raft_configuration_add(to, from->servers[i].id, from->servers[i].address,
                                    from->servers[i].role);
    if (rc != 0)
        raft_configuration_close(to);
    return rc;
}

static void keep_snapshot_configuration(struct raft_guard *g, const struct raft_configuration *c,
                                        raft_index index)
{
    struct raft_configuration fresh;
    if (copy(c, &fresh) != 0)
        return;
    raft_configuration_close(&g->snapshot_configuration);
    g->snapshot_configuration = fresh;
    g->snapshot_configuration_index = index;
}

/* 5: the entries from `index` on are about to be thrown away. */
static void before_truncation(struct raft_guard *g, raft_index index)
{
    struct raft *r = g->raft;
    if (r->configuration_uncommitted_index < index && r->configuration_index < index)
        return;
    raft_index at = last_change(&r->log, index);
    struct raft_configuration c;
    if (at ? raft_guard_decode(&log_entry(&r->log, at)->buf, &c) != 0
           : copy(&g->snapshot_configuration, &c) != 0)
        return;
    if (!at)
        at = g->snapshot_configuration_index;
    raft_configuration_close(&r->configuration);
    r->configuration = c;
    r->configuration_uncommitted_index = 0;
    if (at > r->commit_index) {
        r->configuration_uncommitted_index = at;
        raft_index before = last_change(&r->log, at);
        r->configuration_index = before ? before : g->snapshot_configuration_index;
    } else {
        r->configuration_index = at;
    }
}

static void note_same_as_leader(struct raft_guard *g, raft_term term, raft_index index)
{
    if (g->same_in_term != term || g->same_as_leader < index)
        g->same_as_leader = index;
    g->same_in_term = term;
}

/* 10: a snapshot that the log already covers must be acknowledged, or it is sent forever. */
static void on_snapshot_offer(struct raft_guard *g, const struct raft_install_snapshot *s)
{
    if (s->term >= g->raft->current_term && libraft_term_of(g->raft, s->last_index) == s->last_term)
        note_same_as_leader(g, s->term, s->last_index);
}

static void on_append_entries(struct raft_guard *g, struct raft_append_entries *a)
{
    struct raft *r = g->raft;
    if (a->term < r->current_term)
        return; /* it will be refused */
    if (a->prev_log_index && libraft_term_of(r, a->prev_log_index) != a->prev_log_term)
        return; /* this too */
    note_same_as_leader(g, a->term, a->prev_log_index + a->n_entries);
    for (unsigned i = 0; i < a->n_entries; i++) {
        raft_index index = a->prev_log_index + 1 + i;
        raft_term have = libraft_term_of(r, index);
        if (have == 0)
            return;
        if (have != a->entries[i].term) {
            if (index > r->commit_index)
                before_truncation(g, index);
            return;
        }
    }
}

/* --- 10, 12 and 18 --- */
int raft_guard_send(struct raft_guard *g, struct raft_io *io, struct raft_io_send *req,
                    const struct raft_message *m, raft_io_send_cb cb)
{
    struct raft *r = g->raft;
    if (!m->server_address)
        return RAFT_NOCONNECTION;
    if (m->type != RAFT_APPEND_ENTRIES_RESULT)
        return g->io_send(io, req, m, cb);
    struct raft_message copy = *m;
    raft_index same = r->commit_index;
    if (g->same_in_term == r->current_term && g->same_as_leader > same)
        same = g->same_as_leader;
    if (same > r->last_stored)
        same = r->last_stored;
    if (!m->append_entries_result.rejected && copy.append_entries_result.last_log_index > same)
        copy.append_entries_result.last_log_index = same;
    int rc = g->io_send(io, req, &copy, cb);
    if (rc != 0)
        cb(req, rc);
    return 0;
}

/* --- 9 --- */
static bool counts_former_term(const struct raft *r)
{
    return r->state == RAFT_LEADER && libraft_term_of(r, r->last_stored) < r->current_term;
}

static void without_quorum(struct raft_guard *g, struct raft_io *io, struct raft_message *m)
{
    struct raft *r = g->raft;
    raft_index stored = r->last_stored;
    r->last_stored = r->commit_index; /* "nothing new to count" */
    g->recv(io, m);
    r->last_stored = stored;
}

/* --- 16 --- */
int replicationApply(struct raft *r); /* libraft's; its static library exports it */

static bool majority_has(const struct raft *r, raft_index index)
{
    unsigned copies = 0;
    for (unsigned i = 0; i < r->configuration.n; i++)
        copies += r->configuration.servers[i].role == RAFT_VOTER &&
                  r->leader_state.progress[i].match_index >= index;
    return copies > libraft_voters(r) / 2;
}

/* Raft, figure 2: only an entry of the leader's own term is committed by counting copies. */
static void commit_replicated(struct raft *r, raft_id follower)
{
    raft_index index = libraft_match_index(r, follower);
    if (r->state != RAFT_LEADER || index <= r->commit_index || index > r->last_stored ||
        libraft_term_of(r, index) != r->current_term || !majority_has(r, index))
        return;
    r->commit_index = index;
    replicationApply(r); /* it fails only after the state machine has reported a fault */
}

/* 8 and 13 */
static bool may_campaign(const struct raft_guard *g)
{
    bool installing = g->raft->last_stored == 0 && g->raft->snapshot.put.data;
    return g->changes_in_flight == 0 && !installing;
}

static bool would_vote_twice(const struct raft *r, const struct raft_request_vote *v)
{
    return r->transfer && !v->pre_vote && v->term == r->current_term && r->voted_for &&
           r->voted_for != v->candidate_id;
}

void raft_guard_deliver(struct raft_guard *g, struct raft_io *io, struct raft_message *m)
{
    if (m->type == RAFT_TIMEOUT_NOW && !may_campaign(g))
        return;
    if (m->type == RAFT_REQUEST_VOTE && would_vote_twice(g->raft, &m->request_vote))
        return;
    if (m->type == RAFT_INSTALL_SNAPSHOT)
        on_snapshot_offer(g, &m->install_snapshot);
    if (m->type == RAFT_APPEND_ENTRIES)
        on_append_entries(g, &m->append_entries);
    bool is_result = m->type == RAFT_APPEND_ENTRIES_RESULT;
    raft_id sender = m->server_id;
    if (is_result && counts_former_term(g->raft))
        without_quorum(g, io, m);
    else
        g->recv(io, m);
    if (is_result && !g->stopped)
        commit_replicated(g->raft, sender);
}

/* --- 8 --- */
void raft_guard_before_tick(struct raft_guard *g, struct raft_io *io)
{
    if (!may_campaign(g) && g->raft->state == RAFT_FOLLOWER)
        g->raft->election_timer_start = io->time(io);
}

struct guarded_append {
    struct raft_io_append req;
    struct raft_guard *guard;
    struct raft_io_append *theirs;
    bool has_change, by_leader;
};

static void on_appended(struct raft_io_append *req, int status)
{
    struct guarded_append *a = req->data;
    struct raft_guard *g = a->guard;
    struct raft *r = g->raft;
    struct raft_io_append *theirs = a->theirs;
    g->changes_in_flight -= a->has_change;
    if (status != 0 && r->state == RAFT_UNAVAILABLE) { /* 15 */
        raft_index stored = r->last_stored;
        raft_free(a);
        theirs->cb(theirs, 0);
        r->last_stored = stored;
        return;
    }
    /* 9: libraft advances last_stored in there, and counts at once: a write that this member began
     * as the leader of a former term may end in a later one. */
    raft_term next = libraft_term_of(r, r->last_stored + 1);
    bool as_follower = status == 0 && a->by_leader && r->state == RAFT_LEADER && next != 0 &&
                       next < r->current_term;
    raft_free(a);
    if (!as_follower) {
        theirs->cb(theirs, status);
        return;
    }
    r->state = RAFT_FOLLOWER; /* nothing but whether we lead is looked at */
    theirs->cb(theirs, status);
    r->state = RAFT_LEADER;
    for (unsigned i = 0; i < r->configuration.n; i++)
        if (r->configuration.servers[i].id == r->id)
            r->leader_state.progress[i].match_index = r->last_stored;
}

static int guard_append(struct raft_io *io, struct raft_io_append *req,
                        const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
    struct raft_guard *g = raft_guard_of(io);
    struct guarded_append *a = raft_calloc(1, sizeof(*a));
    if (!a)
        return RAFT_NOMEM;
    for (unsigned i = 0; i < n; i++)
        a->has_change |= entries[i].type == RAFT_CHANGE;
    a->by_leader = g->raft->state == RAFT_LEADER;
    a->guard = g;
    a->theirs = req;
    a->req.data = a;
    req->cb = cb;
    int rc = g->io_append(io, &a->req, entries, n, on_appended);
    if (rc != 0)
        raft_free(a);
    else
        g->changes_in_flight += a->has_change;
    return rc;
}

/* --- 6 and the snapshot's configuration --- */
static int guard_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
                      struct raft_snapshot **snapshot, raft_index *start_index,
                      struct raft_entry *entries[], size_t *n_entries)
{
    struct raft_guard *g = raft_guard_of(io);
    int rc = g->io_load(io, term, voted_for, snapshot, start_index, entries, n_entries);
    if (rc == 0 && *snapshot)
        keep_snapshot_configuration(g, &(*snapshot)->configuration,
                                    (*snapshot)->configuration_index);
    return rc;
}

static int guard_snapshot_put(struct raft_io *io, unsigned trailing,
                              struct raft_io_snapshot_put *req,
                              const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    struct raft_guard *g = raft_guard_of(io);
    keep_snapshot_configuration(g, &snapshot->configuration, snapshot->configuration_index);
    return g->io_snapshot_put(io, trailing, req, snapshot, cb);
}

static void mark_uncommitted_change(struct raft_guard *g)
{
    struct raft *r = g->raft;
    raft_index last = last_change(&r->log, r->log.offset + log_count(&r->log) + 1);
    if (last <= r->commit_index || last <= g->snapshot_configuration_index)
        return;
    raft_index before = last_change(&r->log, last);
    r->configuration_uncommitted_index = last;
    r->configuration_index = before ? before : g->snapshot_configuration_index;
}

void raft_guard_started(struct raft_guard *g)
{
    struct raft *r = g->raft;
    mark_uncommitted_change(g);
    if (r->state == RAFT_LEADER && r->last_stored > r->commit_index) { /* 17 */
        r->commit_index = r->last_stored;
        replicationApply(r);
    }
}

/* 11: the configuration of a snapshot is committed. */
void raft_guard_restored(struct raft_guard *g)
{
    g->raft->configuration_uncommitted_index = 0;
}

void raft_guard_init_release(struct raft_guard *g, struct raft_io *io)
{
    raft_configuration_init(&g->snapshot_configuration);
    g->io_load = io->load;
    io->load = guard_load;
    g->io_append = io->append;
    io->append = guard_append;
    g->io_snapshot_put = io->snapshot_put;
    io->snapshot_put = guard_snapshot_put;
}

void raft_guard_free(struct raft_guard *g)
{
    raft_configuration_close(&g->snapshot_configuration);
}
#endif
