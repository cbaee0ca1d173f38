/* The member's side of consensus.h: its set-up, applying committed entries, and
 * handing over the lead. Changes of role, term and leader are found by looking after each turn of
 * the raft thread's loop, and published in atomics for other threads. Snapshots stand in
 * raft_snapshot.c. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/program/component.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/server/corruption.h"
#include "etcd-lite/base/damage.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/disk/snapshot_file.h"
#include "etcd-lite/kv/members.h"
#include "etcd-lite/base/metrics.h"
#include "etcd-lite/server/raft_snapshot.h"
#include "etcd-lite/server/server_internal.h"

/* --- applying ---
 * Who asked for it hears of it, and so do watchers, once the next entries are on their way to the
 * disk: so the disk writes while answers are sent. Until then nothing may free what answers point
 * to. */
struct outcome {
    struct op *op;
    struct apply_result result;
};
struct answers { /* to one entry */
    struct answers *next;
    struct arena arena;
    struct outcome *outcomes;
    size_t n;
};

static void keep_answers(struct server *s, struct arena *arena, struct outcome *outcomes, size_t n)
{
    struct answers *a = mem_alloc(sizeof(*a));
    *a = (struct answers){.arena = *arena, .outcomes = outcomes, .n = n};
    *arena = (struct arena){0};
    struct answers **end = &s->answers;
    while (*end)
        end = &(*end)->next;
    *end = a;
}

void node_answer(struct server *s)
{
    for (struct answers *a; (a = s->answers);) {
        s->answers = a->next;
        for (size_t i = 0; i < a->n; i++) {
            struct apply_result *res = &a->outcomes[i].result;
            if (res->header)
                server_fill_header(s, res->header);
            a->outcomes[i].op->result = res;
            op_finish(s, a->outcomes[i].op, res->status);
        }
        arena_free(&a->arena);
        free(a);
    }
    if (!s->has_news)
        return;
    s->has_news = false;
    watch_notify(s->watches, s->state.kv, mvcc_log_seek(s->state.kv, s->news_after + 1));
}

static bool on_apply(void *server, const void *entry, size_t len)
{
    struct server *s = server;
    struct entry_reader r;
    if (!entry_open(&r, entry, len)) {
        if (entry_is_newer(entry, len))
            server_fail_advised(s, "A log entry cannot be read", "it is of a newer version",
                                FORMAT_ADVICE);
        else
            server_repair(s, "A log entry cannot be read", "it is damaged");
        return false;
    }
    bool ours = r.origin.member == s->origin.member && r.origin.boot == s->origin.boot;
    cleanup_arena struct arena arena = {0};
    struct outcome *outcomes = arena_alloc(&arena, (r.left + 1) * sizeof(*outcomes));
    size_t n = 0;
    int64_t before = mvcc_revision(s->state.kv);
    uint64_t seq, noop = 0, index = consensus_status(s->raft).applied + 1;
    struct command c;
    pthread_rwlock_wrlock(&s->state.lock);
    while (entry_next(&r, &seq, &c, &arena)) {
        struct apply_result res;
        if (c.noop && (uint64_t)c.noop->term > noop)
            noop = (uint64_t)c.noop->term;
        struct op *op = ours ? pending_take(s, seq) : NULL;
        if (op)
            state_apply(&s->state, &c, &arena, &res);
        else
            state_apply_unanswered(&s->state, &c, &arena);
        s->members_changed |= members_is_command(&c);
        if (!c.noop && !c.publish && !c.members_init)
            s->client_index = index;
        if (op)
            outcomes[n++] = (struct outcome){op, res};
    }
    pthread_rwlock_unlock(&s->state.lock);
    if (n)
        keep_answers(s, &arena, outcomes, n);
    if (r.left > 0) {
        server_fail_advised(s, "A log entry cannot be read",
                            "a command in it is malformed or of a newer version", FORMAT_ADVICE);
        return false;
    }
    if (ours)
        proposals_settled(s);
    if (s->watches && !s->has_news && mvcc_revision(s->state.kv) > before) {
        s->has_news = true;
        s->news_after = before;
    }
    if (noop > s->noop_applied) {
        s->noop_applied = noop;
        proposals_lost_before(s, noop);
        if (node_is_leader(s) && node_term(s) == noop)
            lessor_promote(s->state.leases, server_now_ms());
    }
    snapshots_note_applied(s->snapshots, len);
    return true;
}

/* --- roles --- */
void server_fail_advised(struct server *s, const char *what, const char *why, const char *advice)
{
    if (!atomic_exchange(&s->failed, true))
        log_error(what, "reason", why, "advice", advice);
    atomic_store(&s->ready, false);
    server_note_initial_check(s);
    component_request_stop();
}

void server_fail(struct server *s, const char *what, const char *why)
{
    server_fail_advised(s, what, why, DAMAGE_ADVICE);
}

void server_repair(struct server *s, const char *what, const char *why)
{
    if (s->o.auto_repair && !s->stopping && !atomic_load(&s->failed)) {
        cleanup_free char *reason = mem_printf("%s: %s", what, why);
        damage_restart(reason);
    }
    server_fail(s, what, why);
}

bool node_is_leader(const struct server *s)
{
    return consensus_status(s->raft).state == CONSENSUS_LEADER;
}

uint64_t node_term(const struct server *s)
{
    return consensus_status(s->raft).term;
}

static void on_fast_tick(uv_timer_t *timer)
{
    struct server *s = timer->data;
    consensus_tick(s->raft);
}

static void adjust_ticks(struct server *s)
{
    bool needed = !node_is_leader(s) || consensus_status(s->raft).n_servers > 1;
    if (!needed)
        uv_timer_stop(&s->fast_tick);
    else if (!uv_is_active((uv_handle_t *)&s->fast_tick) && !s->closing)
        uv_timer_start(&s->fast_tick, on_fast_tick, CONSENSUS_TICK_MS, CONSENSUS_TICK_MS);
}

static void propose_noop(struct server *s)
{
    struct noop_request noop = {(int64_t)node_term(s)};
    cleanup_buf struct buf wire = {0}, entry = {0};
    msg_encode(&command_type, &(struct command){.noop = &noop}, &wire);
    entry_begin(&entry, s->origin);
    entry_add(&entry, ++s->next_seq, wire.data, wire.len);
    entry_finish(&entry);
    if (consensus_propose(s->raft, entry.data, entry.len) == CONSENSUS_OK)
        s->noop_proposed = node_term(s);
}

static const char *id_text(uint64_t id, char text[20])
{
    snprintf(text, 20, "%016" PRIx64, id);
    return id ? text : "none";
}

/* A new member's first snapshot may be from before it was added, and it votes only later. */
static bool has_joined(const struct server *s)
{
    const struct member_info *self = state_member(&s->state, s->o.member_id);
    if (!s->state.members_known || (self && self->learner))
        return true;
    return consensus_find(s->raft, s->o.member_id).role == CONSENSUS_VOTER;
}

/* Without other voters, nobody relies on the entries that a member writes for itself. */
static void advance_commit_mark(struct server *s, const struct consensus_status *r)
{
    uint64_t index = r->committed < r->stored ? r->committed : r->stored;
    if (index > s->client_index && consensus_voters(s->raft) < 2)
        index = s->client_index;
    commit_mark_advance(s->commit_mark, index);
}

void node_look(struct server *s)
{
    struct consensus_status r = consensus_status(s->raft);
    enum consensus_state role = r.state;
    uint64_t leader = r.leader;
    if (role != s->role || r.term != s->term || leader != s->leader) {
        static const char *const names[] = {"unavailable", "follower", "candidate", "leader"};
        char text[20];
        if (role != s->role || leader != s->leader)
            log_info("Raft", "role", names[role], "term", log_int((long long)r.term), "leader",
                     id_text(leader, text));
        if (leader && leader != s->leader)
            store_metric_record(STORE_LEADER_CHANGES, 1);
        s->role = role;
        s->term = r.term;
        s->leader = leader;
        s->forward_blocked = false;
        s->members_changed = true;
        reads_leader_changed(s);
        if (role == CONSENSUS_STOPPED)
            server_fail(s, "Raft has stopped", consensus_error(s->raft));
    }
    members_look(s);
    adjust_ticks(s);
    if (role == CONSENSUS_LEADER && s->noop_proposed != r.term)
        propose_noop(s);
    r = consensus_status(s->raft);
    advance_commit_mark(s, &r);
    if (!leader && atomic_load(&s->seen_leader))
        atomic_store(&s->electing_until_ms, server_now_ms() + (int64_t)r.election_ms);
    atomic_store(&s->seen_leader, leader);
    atomic_store(&s->seen_bytes, mvcc_bytes(s->state.kv));
    atomic_store(&s->seen_election_ms, r.election_ms);
    atomic_store(&s->seen_term, r.term);
    atomic_store(&s->seen_index, r.last_index);
    atomic_store(&s->seen_committed, r.committed);
    atomic_store(&s->seen_pending, s->n_pending);
    atomic_store(&s->seen_applied, r.applied);
    atomic_store(&s->ready, !atomic_load(&s->failed) && leader != 0 &&
                                (role == CONSENSUS_LEADER
                                     ? s->noop_applied == r.term
                                     : s->passed_barrier && has_joined(s) && r.applied >= r.committed));
}

void server_list_members(struct server *s, struct arena *a, struct msg_list *out)
{
    members_list(&s->state, a, out);
}

/* A log that has matched the leader's since the start, and then differs at an earlier entry, is no
 * last copy of another cluster's. It has kept entries that a failed truncation should have removed. */
static bool has_forked(const struct server *s)
{
    return !server_is_checked(s) && consensus_status(s->raft).committed > s->committed_at_start;
}

static void on_fault(void *server, enum consensus_fault fault, const char *reason)
{
    if (fault == CONSENSUS_CONTRADICTED && has_forked(server))
        server_repair(server, "This member's log differs from the leader's",
                      "it holds entries that were never committed");
    else if (fault == CONSENSUS_CONTRADICTED)
        server_fail_advised(server, "The cluster's log contradicts what was committed here", reason,
                            LAST_COPY_ADVICE);
    else
        server_fail_advised(
            server, fault == CONSENSUS_LOG_FAILED ? "Cannot write the log" : "Cannot note a vote",
            reason, "make room on the disk (or check it), then start this member again");
}

static bool has_failed(void *server)
{
    return server_failed(server);
}

/* --- connections --- */
static bool is_connected(void *server, uint64_t id)
{
    return peers_is_up(((struct server *)server)->peers, id);
}

static void on_rpc(void *userdata, uint64_t from, uv_stream_t *stream)
{
    struct server *s = userdata;
    peers_accept(s->peers, from, stream);
}

static void on_raft(void *userdata, uint64_t from, const char *address, uv_stream_t *stream)
{
    struct server *s = userdata;
    consensus_accept(s->raft, from, address, stream);
}

static void on_frame(void *userdata, uint64_t from, uint64_t connection, uint8_t type,
                     const uint8_t *payload, size_t len)
{
    struct server *s = userdata;
    if (s->stopping)
        return;
    if (type == FRAME_FILE || type == FRAME_FILE_ANSWER)
        snapshots_on_frame(s->snapshots, from, connection, type, payload, len);
    else if (type == FRAME_HASH || type == FRAME_HASH_ANSWER)
        corruption_on_frame(s->corruption, from, connection, type, payload, len);
    else
        reads_on_frame(s, from, connection, type, payload, len);
}

static void on_up(void *userdata, uint64_t peer)
{
    struct server *s = userdata;
    if (!s->stopping)
        reads_peer_up(s, peer);
}

static void on_down(void *userdata, uint64_t peer)
{
    struct server *s = userdata;
    if (s->stopping)
        return;
    reads_peer_down(s, peer);
    snapshots_peer_down(s->snapshots, peer);
    corruption_peer_down(s->corruption, peer);
}

static void on_gone(void *server, uint64_t peer)
{
    consensus_note_gone(((struct server *)server)->raft, peer);
}

/* --- start and stop --- */
/* Returns false, unless the process is restarted for a repair. */
static bool fail_as_damaged(const char *why, struct error **err)
{
    cleanup_free char *reason = mem_printf("the data on disk is corrupted: %s", why);
    damage_restart(reason);
    error_setf(err, "%s; " DAMAGE_ADVICE, reason);
    return false;
}

/* Repairs what a power cut has left, and finds damage, before the log is loaded. */
static bool check_files(struct server *s, const char *dir, struct error **err)
{
    cleanup_error struct error *e = NULL;
    bool damaged = false;
    struct consensus_files files = {.is_own_snapshot = snapshot_list_is_by,
                                    .data = &s->o.member_id};
    s->data_ids = data_ids_open(s->o.data_dir, &damaged, &e);
    enum consensus_result result = damaged ? CONSENSUS_DAMAGED : CONSENSUS_FAILED;
    if (s->data_ids) {
        files.alone = !s->o.joining && s->o.n_members < 2 && !data_ids_knows_others(s->data_ids);
        files.committed = commit_mark_read(s->o.data_dir);
        result = consensus_check_files(s->raft, dir, &files, &e);
    }
    if (result == CONSENSUS_OK && !files.alone)
        health_require_check(s, files.unverified);
    cleanup_free char *mark = mem_printf("%s/" COMMIT_MARK_FILE, s->o.data_dir);
    if (result == CONSENSUS_OK && files.mark_lost && !data_dir_remove(mark, err))
        return false;
    if (result == CONSENSUS_DAMAGED)
        return fail_as_damaged(error_message(e), err);
    if (result != CONSENSUS_OK)
        error_setf(err, "cannot start from the data on disk: %s", error_message(e));
    return result == CONSENSUS_OK;
}

struct consensus_server *server_voters(const struct cluster_member *members, size_t n)
{
    struct consensus_server *voters = mem_alloc((n + 1) * sizeof(*voters));
    for (size_t i = 0; i < n; i++)
        voters[i] = (struct consensus_server){members[i].id, members[i].peer_url, CONSENSUS_VOTER};
    return voters;
}

static bool load_log(struct server *s, struct error **err)
{
    cleanup_error struct error *e = NULL;
    cleanup_free struct consensus_server *voters = server_voters(s->o.members, s->o.n_members);
    enum consensus_result result = consensus_start(s->raft, voters, s->o.n_members, &e);
    if (result == CONSENSUS_DAMAGED)
        return fail_as_damaged(error_message(e), err);
    if (result != CONSENSUS_OK) {
        error_setf(err, "%s", error_message(e));
        return false;
    }
    s->committed_at_start = consensus_status(s->raft).committed;
    s->commit_mark = commit_mark_open(s->o.data_dir, &s->loop);
    uv_timer_start(&s->fast_tick, on_fast_tick, CONSENSUS_TICK_MS, CONSENSUS_TICK_MS);
    return true;
}

static struct consensus *new_consensus(struct server *s)
{
    struct consensus_options o = {.id = s->o.member_id,
                                  .address = s->o.advertise_peer_url,
                                  .heartbeat_ms = s->o.heartbeat_ms,
                                  .election_ms = s->o.election_ms,
                                  .fresh = s->o.fresh,
                                  .joining = s->o.joining,
                                  .data = s,
                                  .apply = on_apply,
                                  .role_set = members_on_role_set,
                                  .fault = on_fault,
                                  .has_failed = has_failed,
                                  .is_connected = is_connected};
    snapshots_set_up(&o);
    return consensus_new(&o);
}

bool node_init(struct server *s, struct error **err)
{
    s->raft = new_consensus(s);
    uv_timer_init(&s->loop, &s->fast_tick);
    s->fast_tick.data = s;
    cleanup_free char *dir = mem_printf("%s/member/raft", s->o.data_dir);
    if (!check_files(s, dir, err))
        return false;
    struct transport_options to = {
        .loop = &s->loop,
        .listen_url = s->o.listen_peer_url,
        .tls = s->o.peer_tls,
        .cluster_id = s->o.cluster_id,
        .member_id = s->o.member_id,
        .advertise_url = s->o.advertise_peer_url,
        .discovery_file = s->o.peer_discovery_file,
        .on_rpc = on_rpc,
        .on_raft = on_raft,
        .resolve = members_resolve,
        .is_removed = members_is_removed,
        .on_refused = members_on_refused,
        .data_id = data_ids_own(s->data_ids),
        .data_of = members_data_of,
        .on_data = members_on_data,
        .on_other_data = members_on_other_data,
        .on_query = members_on_query,
        .on_caller = members_on_caller,
        .handshake_ms = 10 * s->o.election_ms, /* who set that knows how slow members are */
        .userdata = s};
    s->transport = transport_new(&to, err);
    if (!s->transport)
        return false;
    s->peers = peers_new(
        &(struct peers_options){&s->loop, s->transport, on_frame, on_up, on_down, on_gone, s});
    cleanup_free char *snapshots = mem_printf("%s/member/snap", s->o.data_dir);
    if (!data_dir_mkdir(snapshots, err))
        return false;
    s->snapshots = snapshots_new(s, snapshots, dir);
    s->corruption = corruption_new(s);
    if (!consensus_use_system(s->raft, &s->loop, s->transport, err) || !load_log(s, err))
        return false;
    snapshots_started(s->snapshots);
    s->members_changed = true;
    members_look(s);
    return true;
}

bool node_hand_over(struct server *s, void (*done)(void *server))
{
    return !s->failed && node_is_leader(s) && consensus_voters(s->raft) > 1 &&
           consensus_transfer(s->raft, 0, done, s);
}

struct move {
    struct server *server;
    void (*done)(struct server *s, bool moved, void *data);
    void *data;
};

static void on_move_done(void *move)
{
    struct move *m = move;
    node_look(m->server);
    m->done(m->server, !node_is_leader(m->server), m->data);
    free(m);
}

enum kv_status server_move_leader(struct server *s, uint64_t to,
                                  void (*done)(struct server *s, bool moved, void *data),
                                  void *data)
{
    if (!node_is_leader(s))
        return KV_NOT_LEADER;
    bool voter = consensus_find(s->raft, to).role == CONSENSUS_VOTER;
    if (!voter || to == s->o.member_id)
        return KV_BAD_TRANSFEREE;
    struct move *m = mem_alloc(sizeof(*m));
    m->server = s;
    m->done = done;
    m->data = data;
    if (consensus_transfer(s->raft, to, on_move_done, m))
        return KV_OK;
    free(m);
    return KV_TOO_MANY_REQUESTS; /* another one is on its way */
}

void node_close(struct server *s)
{
    node_answer(s);
    uv_close((uv_handle_t *)&s->fast_tick, NULL);
    if (s->peers)
        peers_stop(s->peers);
    if (s->corruption)
        corruption_stop(s->corruption);
    consensus_close(s->raft);
    if (s->snapshots)
        snapshots_stop(s->snapshots);
    if (s->transport)
        transport_stop(s->transport);
}

void node_free(struct server *s)
{
    snapshots_free(s->snapshots);
    corruption_free(s->corruption);
    consensus_free(s->raft);
    peers_free(s->peers);
    transport_free(s->transport);
    data_ids_free(s->data_ids);
    commit_mark_close(s->commit_mark);
}
