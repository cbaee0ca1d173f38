/* What the files of server/ share. Everything here runs on the Raft thread. */
#pragma once
#include <pthread.h>
#include <stdatomic.h>
#include "etcd-lite/disk/commit_mark.h"
#include "etcd-lite/disk/data_ids.h"
#include "etcd-lite/wire/entry.h"
#include "etcd-lite/raft/consensus.h"
#include "etcd-lite/network/peer.h"
#include "etcd-lite/server/server.h"
#include "etcd-lite/network/transport.h"

#define PENDING_BUCKETS 4096
#define MAX_MEMBERS     (MEMBERS_MAX + 1)

struct op_queue {
    struct op *head, **tail; /* tail NULL: empty */
};
void queue_push(struct op_queue *q, struct op *op);
struct op *queue_pop(struct op_queue *q);
void queue_append(struct op_queue *q, struct op_queue *from); /* from is empty afterwards */
void queue_fail(struct server *s, struct op_queue *q, enum kv_status status);

struct server {
    struct server_options o;
    uv_loop_t loop;
    pthread_t thread;
    uv_async_t wake;
    uv_timer_t tick;
    uv_check_t check;
    uv_idle_t collector;
    bool collecting;

    pthread_mutex_t inbox_lock;
    struct op_queue inbox;
    bool closed; /* under inbox_lock: no more operations are accepted */
    atomic_bool wake_watches, stop_requested, failed, ready, seen_learner;
    pthread_cond_t initial_check_done; /* with inbox_lock */
    atomic_bool initial_check_over;
    _Atomic int64_t electing_until_ms;
    atomic_uint_fast64_t seen_leader, seen_term, seen_index, seen_applied, seen_bytes;
    atomic_uint_fast64_t seen_committed, seen_pending, seen_quota, seen_election_ms;

    struct state state;
    struct watch_hub *watches;
    int64_t last_progress_ms, progress_renewed_ms, had_leader_ms, probed_ms;

    /* raft_node.c */
    struct transport *transport;
    struct peers *peers;
    struct consensus *raft;
    struct commit_mark *commit_mark;
    uint64_t committed_at_start;
    uint64_t client_index;   /* the last applied entry that a client may know of */
    struct answers *answers; /* applied results that have not been delivered */
    bool has_news;           /* watchers have not been sent the revisions after news_after */
    int64_t news_after;
    bool stopping, closing;
    struct snapshots *snapshots;
    struct corruption *corruption;
    struct space *space;
    uv_timer_t fast_tick;

    /* member_change.c */
    struct op_queue changes;       /* not started yet */
    struct op_queue asked_changes; /* forwarded to the leader */
    struct op_queue settling;      /* in the log, until raft's configuration has followed */
    uint64_t next_change_id, init_proposed /* term */;
    bool change_active;
    bool change_proposed;               /* and not answered yet */
    uint64_t change_term, change_index; /* a change that timed out may be in the log up to here */
    int64_t change_not_before_ms;
    uint64_t seen_configuration[2];
    bool members_changed, removed, ever_had_leader;
    int64_t removed_at_ms;
    struct data_ids *data_ids;
    uint64_t lost[MAX_MEMBERS]; /* members whose data ID is not the remembered one */
    size_t n_lost;
    uint64_t strangers[MAX_MEMBERS]; /* members that say we belong to another cluster */
    size_t n_strangers;
    bool asking_caller; /* asking a caller whether it leads the cluster that this member has lost */
    int64_t asked_caller_ms;

    /* health.c */
    _Atomic enum kv_status trouble;
    atomic_bool met_leader;
    bool unverified;
    bool awaits_barrier, passed_barrier; /* the latter: once since the start */
    bool behind;
    int64_t barrier_ms;        /* when the last one was requested, or a leader was last missing */
    struct op_queue unchecked; /* clients' operations that wait for the initial check */

    /* The last observed state of Raft. */
    enum consensus_state role;
    uint64_t term, leader;

    /* server.c: proposals */
    struct entry_origin origin;
    uint64_t next_seq;
    struct op_queue unsent;
    struct op *pending[PENDING_BUCKETS]; /* by seq */
    size_t n_pending;
    unsigned in_flight; /* entries of ours, not yet applied */
    /* The leader refused or was unreachable; retry at the next tick or change. */
    bool forward_blocked;
    bool is_idle;      /* the next tick is late, because this member is alone and has no work */
    bool has_new_work; /* since the last tick */
    uint64_t noop_proposed, noop_applied; /* terms */
    bool publish_in_flight, published;

    /* confirm.c: reads */
    struct op_queue reads; /* to be confirmed */
    struct op_queue retry; /* retried at the next tick, or when the leader changes */
    struct op_queue round; /* being confirmed by us as the leader */
    uint64_t round_id, round_index;
    int64_t round_sent_ms;
    unsigned round_acks;
    uint64_t acked[MAX_MEMBERS];
    bool round_active;
    struct op_queue asked; /* being confirmed by the leader */
    uint64_t asked_id;
    int64_t asked_ms;
    bool asked_active;
    struct op_queue asked_leases;
    uint64_t next_lease_id;
    struct op_queue waiting; /* confirmed, until the state has reached op->index */
};

int64_t server_now_ms(void);
/* Returns the deadline for a request that arrives now. As in etcd, it allows 5 s plus two
 * elections, each of which lasts up to twice its timeout. */
int64_t server_deadline_ms(const struct server *s);
void op_finish(struct server *s, struct op *op, enum kv_status status);
void server_fail(struct server *s, const char *what, const char *why);
/* The data is damaged: restarts the process for a repair, or fails if that is turned off. */
void server_repair(struct server *s, const char *what, const char *why);
void server_fail_advised(struct server *s, const char *what, const char *why, const char *advice);
void server_note_initial_check(struct server *s); /* marks the check as finished */
/* Runs all pending work. Call it after every turn of the event loop. */
void server_work(struct server *s);

/* server.c */
void server_propose(struct server *s, const struct command *c); /* nobody waits for it */
void proposals_flush(struct server *s);
void proposals_refused(struct server *s, const uint64_t *seqs, size_t n);
/* Resends the proposals of earlier terms that have not been applied, because they can no longer
 * commit. */
void proposals_lost_before(struct server *s, uint64_t term);
/* An entry of ours was applied, refused, or given up. */
void proposals_settled(struct server *s);
/* A snapshot has replaced the state. Call it before any later entry is applied. */
void server_note_restored(struct server *s);
struct op *pending_take(struct server *s, uint64_t seq);

/* confirm.c */
void reads_work(struct server *s);
void reads_leader_changed(struct server *s);
void reads_tick(struct server *s, int64_t now);
void reads_fail_all(struct server *s, enum kv_status status);
void reads_on_frame(struct server *s, uint64_t from, uint64_t connection, uint8_t type,
                    const uint8_t *p, size_t len);
void reads_peer_up(struct server *s, uint64_t peer);
void reads_peer_down(struct server *s, uint64_t peer);
void queue_expire(struct server *s, struct op_queue *q, int64_t now);

/* health.c */
void health_work(struct server *s);
/* Forces the initial hash check for a log that may have diverged, whatever the flags say, at every
 * start until one check has completed. */
void health_require_check(struct server *s, bool unverified);
void health_note_checked(struct server *s);
enum kv_status health_of_disk(int failure); /* from data_dir_errno(), or 0 */
/* Returns the error for writes that have not been sent yet, or KV_OK if they should wait. */
enum kv_status health_refusal(const struct server *s);

/* member_change.c */
/* Reacts to changes of the membership or Raft's configuration. */
void members_look(struct server *s);
void members_work(struct server *s);
void members_tick(struct server *s, int64_t now);
void members_leader_lost(struct server *s);
void members_fail_all(struct server *s, enum kv_status status);
void members_on_frame(struct server *s, uint64_t connection, uint8_t type, const uint8_t *p,
                      size_t len);
void members_on_role_set(void *server, const char *failure);
/* For the transport; userdata is the server. */
const char *members_resolve(void *userdata, uint64_t id, unsigned attempt);
bool members_is_removed(void *userdata, uint64_t id);
void members_call_back(struct server *s, const struct transport_caller *caller);
void members_on_refused(void *userdata, uint64_t by, enum transport_refusal why);

/* member_replace.c; for the transport */
void members_on_query(void *userdata, const struct transport_caller *caller, uv_stream_t *stream);

/* member_data.c; for the transport, too */
void members_keep_data(struct server *s); /* saves the data IDs of members that have started */
void members_on_caller(void *userdata, const struct transport_caller *caller);
void members_check_alarm(struct server *s); /* repairs this member if a CORRUPT alarm names it */
uint64_t members_data_of(void *userdata, uint64_t id);
void members_on_data(void *userdata, uint64_t id, uint64_t data_id);
void members_on_other_data(void *userdata, uint64_t peer, uint64_t lost);

/* raft_node.c */
bool node_init(struct server *s, struct error **err);
void node_look(struct server *s); /* reacts to changes of the role, term and leader */
bool node_is_leader(const struct server *s);
uint64_t node_term(const struct server *s);
/* Completes the operations that were applied, and notifies the watchers. */
void node_answer(struct server *s);
/* Starts transferring leadership to any voter. If it returns true, `done` is called later. */
bool node_hand_over(struct server *s, void (*done)(void *server));
void node_close(struct server *s);
void node_free(struct server *s);
