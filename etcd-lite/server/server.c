/* The raft thread's event loop, and the way of a proposal: from the inbox to `unsent`, with others
 * into one log entry (appended here, or forwarded to the leader), then `pending` under its sequence
 * number until it is applied. Callbacks mostly just queue; server_work moves all on after each turn
 * of the loop. Reads stand in confirm.c, the log in raft_node.c. */
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "etcd-lite/server/corruption.h"
#include "etcd-lite/kv/members.h"
#include "etcd-lite/base/metrics.h"
#include "etcd-lite/server/raft_snapshot.h"
#include "etcd-lite/base/reserve.h"
#include "etcd-lite/server/server_internal.h"
#include "etcd-lite/server/space.h"

#define TICK_MS 100
#define IDLE_TICK_MS 500 /* of an only member; etcd looks for expired leases this often */
#define PROGRESS_MS                                                                                \
    200 /* how often watchers that want it hear of a revision that brought them nothing */
#define MAX_IN_FLIGHT    4 /* entries; what comes meanwhile goes into the next one together */
#define MAX_ENTRY_BYTES  (1u << 20)
#define MAX_ENTRY_OPS    1024
#define HAND_OVER_MS     500  /* delays a stop; a slower election finishes without this member */
#define INITIAL_CHECK_MS 3000 /* then it serves, and compares when it has a leader */
#define COLLECT_VERSIONS 500 /* freed in one go, between other work */

int64_t server_now_ms(void)
{
    return time_monotonic_ms();
}

static int64_t election_ms(const struct server *s)
{
    return (int64_t)atomic_load(&s->seen_election_ms);
}

int64_t server_deadline_ms(const struct server *s)
{
    return server_now_ms() + 5000 + 4 * election_ms(s);
}

/* --- queues --- */
void queue_push(struct op_queue *q, struct op *op)
{
    op->next = NULL;
    if (!q->head)
        q->tail = &q->head;
    *q->tail = op;
    q->tail = &op->next;
}

struct op *queue_pop(struct op_queue *q)
{
    struct op *op = q->head;
    if (op)
        q->head = op->next;
    return op;
}

void queue_append(struct op_queue *q, struct op_queue *from)
{
    if (!from->head)
        return;
    if (!q->head)
        q->tail = &q->head;
    *q->tail = from->head;
    q->tail = from->tail;
    from->head = NULL;
}

void op_set_command(struct op *op, const struct command *c)
{
    msg_encode(&command_type, c, &op->wire);
}

void op_finish(struct server *s, struct op *op, enum kv_status status)
{
    if (op->kind == OP_PROPOSE && status && !op->result)
        store_metric_record(STORE_PROPOSALS_FAILED, 1);
    buf_free(&op->wire);
    op->done(s, op, status);
}

void queue_expire(struct server *s, struct op_queue *q, int64_t now)
{
    struct op_queue all = {0};
    queue_append(&all, q);
    for (struct op *op; (op = queue_pop(&all));)
        if (op->deadline_ms > now)
            queue_push(q, op);
        else
            op_finish(s, op, s->leader || op->was_sent ? KV_TIMEOUT : KV_NO_LEADER);
}

void queue_fail(struct server *s, struct op_queue *q, enum kv_status status)
{
    for (struct op *op; (op = queue_pop(q));)
        op_finish(s, op, status);
}

/* --- proposals --- */
static void pending_add(struct server *s, struct op *op)
{
    struct op **b = &s->pending[op->seq % PENDING_BUCKETS];
    op->next = *b;
    *b = op;
    s->n_pending++;
}

struct op *pending_take(struct server *s, uint64_t seq)
{
    for (struct op **p = &s->pending[seq % PENDING_BUCKETS]; *p; p = &(*p)->next)
        if ((*p)->seq == seq) {
            struct op *op = *p;
            *p = op->next;
            s->n_pending--;
            return op;
        }
    return NULL;
}

/* Orders operations by their sequence numbers. */
static int by_seq(const void *a, const void *b)
{
    const struct op *x = *(struct op *const *)a, *y = *(struct op *const *)b;
    return (x->seq > y->seq) - (x->seq < y->seq);
}

static void pending_collect(struct server *s, uint64_t before_term, int64_t expired_ms,
                            struct op_queue *q)
{
    if (!s->n_pending)
        return;
    struct op **found = mem_alloc(s->n_pending * sizeof(struct op *));
    size_t n = 0;
    for (size_t b = 0; b < PENDING_BUCKETS; b++)
        for (struct op **p = &s->pending[b]; *p;) {
            if ((*p)->term < before_term || (*p)->deadline_ms <= expired_ms) {
                found[n++] = *p;
                *p = (*p)->next;
            } else {
                p = &(*p)->next;
            }
        }
    s->n_pending -= n;
    array_sort(found, n, sizeof(struct op *), by_seq);
    for (size_t i = 0; i < n; i++)
        queue_push(q, found[i]);
    free(found);
}

void proposals_settled(struct server *s)
{
    /* Counting entries may go wrong when connections break; that nothing is pending is certain. */
    s->in_flight = s->n_pending && s->in_flight ? s->in_flight - 1 : 0;
}

void proposals_refused(struct server *s, const uint64_t *seqs, size_t n)
{
    struct op_queue back = {0};
    for (size_t i = 0; i < n; i++) {
        struct op *op = pending_take(s, seqs[i]);
        if (op)
            queue_push(&back, op);
    }
    queue_append(&back, &s->unsent);
    queue_append(&s->unsent, &back);
    proposals_settled(s);
    s->forward_blocked = true;
}

void proposals_lost_before(struct server *s, uint64_t term)
{
    struct op_queue back = {0};
    pending_collect(s, term, INT64_MIN, &back);
    if (back.head)
        log_info("Proposing again what a former leader did not commit", "term",
                 log_int((long long)term));
    queue_append(&back, &s->unsent);
    queue_append(&s->unsent, &back);
    s->in_flight = 0;
}

/* It is not known what became of the outstanding proposals. */
static void proposals_unknown(struct server *s)
{
    struct op_queue lost = {0};
    pending_collect(s, UINT64_MAX, INT64_MIN, &lost);
    queue_fail(s, &lost, KV_TIMEOUT_LEADER_LOST);
    s->in_flight = 0;
}

/* Some proposals rest on one leader's decision, and must not reach the log through its successor.
 * That one gives every lease its full time again, and may have changed the membership. */
static bool is_stale_decision(const struct server *s, const struct op *op)
{
    return op->decided_in_term && (!node_is_leader(s) || op->decided_in_term != node_term(s));
}

/* Moves operations from `unsent` into one entry. They stay in `batch`, which may remain empty. */
static void fill_entry(struct server *s, struct buf *entry, struct op_queue *batch)
{
    size_t n = 0;
    entry_begin(entry, s->origin);
    while (s->unsent.head && n < MAX_ENTRY_OPS &&
           (n == 0 || entry->len + s->unsent.head->wire.len < MAX_ENTRY_BYTES)) {
        struct op *op = queue_pop(&s->unsent);
        if (is_stale_decision(s, op)) {
            op_finish(s, op, KV_NOT_LEADER);
            continue;
        }
        op->seq = ++s->next_seq; /* a late refusal of an earlier attempt must not match this one */
        entry_add(entry, op->seq, buf_str(&op->wire), op->wire.len);
        queue_push(batch, op);
        n++;
    }
    entry_finish(entry);
}

void proposals_flush(struct server *s)
{
    cleanup_buf struct buf entry = {0};
    while (s->unsent.head && s->in_flight < MAX_IN_FLIGHT && !s->stopping) {
        bool leader = node_is_leader(s);
        if (leader && consensus_status(s->raft).disk_stalls)
            return; /* more entries would only pile up in memory */
        if (!leader && (health_refusal(s) || !s->leader || s->leader == s->o.member_id || s->forward_blocked))
            return;
        struct op_queue batch = {0};
        buf_clear(&entry);
        uint64_t term = node_term(s);
        bool sent;
        enum consensus_result rc = CONSENSUS_OK;
        if (leader) {
            fill_entry(s, &entry, &batch);
            if (!batch.head)
                continue;
            rc = consensus_propose(s->raft, entry.data, entry.len);
            sent = rc == CONSENSUS_OK;
        } else {
            buf_add(&entry, &term, sizeof(term));
            struct buf body = {0};
            fill_entry(s, &body, &batch);
            buf_add(&entry, body.data, body.len);
            buf_free(&body);
            if (!batch.head)
                continue;
            sent = peers_send(s->peers, s->leader, FRAME_PROPOSE, entry.data, entry.len);
        }
        if (!sent) {
            if (rc == CONSENSUS_NO_SPACE || rc == CONSENSUS_TOO_LARGE) {
                queue_fail(s, &batch,
                           rc == CONSENSUS_TOO_LARGE ? KV_REQUEST_TOO_LARGE : KV_NO_SPACE);
                continue;
            }
            queue_append(&batch, &s->unsent);
            queue_append(&s->unsent, &batch);
            s->forward_blocked = !leader;
            return;
        }
        s->in_flight++;
        for (struct op *op; (op = queue_pop(&batch));) {
            op->term = term;
            op->was_sent = true;
            pending_add(s, op);
        }
    }
}

static void on_own_done(struct server *s, struct op *op, enum kv_status status)
{
    (void)s;
    (void)status;
    free(op);
}

void server_propose(struct server *s, const struct command *c)
{
    struct op *op = mem_alloc(sizeof(*op));
    op->kind = OP_PROPOSE;
    op->done = on_own_done;
    op->deadline_ms = server_deadline_ms(s);
    op_set_command(op, c);
    queue_push(&s->unsent, op);
}

/* --- publishing our name and client URLs --- */
static void on_published(struct server *s, struct op *op, enum kv_status status)
{
    s->publish_in_flight = false;
    s->published = status == KV_OK;
    free(op);
}

static void publish(struct server *s)
{
    if (s->published || s->publish_in_flight || !s->leader)
        return;
    const struct member_info *known = state_member(&s->state, s->o.member_id);
    if (known && strcmp(known->name, s->o.name) == 0) {
        size_t i = 0;
        while (s->o.client_urls[i] && known->client_urls[i] &&
               strcmp(s->o.client_urls[i], known->client_urls[i]) == 0)
            i++;
        if (!s->o.client_urls[i] && !known->client_urls[i]) {
            s->published = true;
            return;
        }
    }
    cleanup_arena struct arena a = {0};
    struct member m = {.id = (int64_t)s->o.member_id, .name = {s->o.name, strlen(s->o.name)}};
    for (size_t i = 0; s->o.client_urls[i]; i++)
        *(struct bytes *)msg_list_add(&m.client_urls, sizeof(struct bytes), &a) =
            (struct bytes){s->o.client_urls[i], strlen(s->o.client_urls[i])};
    struct op *op = mem_alloc(sizeof(*op));
    op->kind = OP_PROPOSE;
    op->done = on_published;
    op->deadline_ms = server_deadline_ms(s);
    op_set_command(op, &(struct command){.publish = &m});
    s->publish_in_flight = true;
    queue_push(&s->unsent, op);
}

/* --- lease expiry --- */
static void on_revoked(struct server *s, struct op *op, enum kv_status status)
{
    if (status != KV_OK && status != KV_LEASE_NOT_FOUND && status != KV_STOPPED)
        lessor_retry(s->state.leases, op->lease, server_now_ms());
    free(op);
}

static void expire_leases(struct server *s, int64_t now)
{
    if (!node_is_leader(s) || s->noop_applied != node_term(s))
        return;
    struct lease *l;
    for (int i = 0; i < 1000 && (l = lessor_expired(s->state.leases, now)); i++) {
        struct lease_id_request r = {l->id};
        struct op *op = mem_alloc(sizeof(*op));
        op->kind = OP_PROPOSE;
        op->done = on_revoked;
        op->lease = l->id;
        op->decided_in_term = node_term(s);
        op->deadline_ms = server_deadline_ms(s);
        op_set_command(op, &(struct command){.lease_revoke = &r});
        queue_push(&s->unsent, op);
    }
}

/* --- the loop --- */
static void on_collect(uv_idle_t *idle)
{
    struct server *s = idle->data;
    node_answer(s); /* answers point to values that may be freed now */
    pthread_rwlock_wrlock(&s->state.lock);
    bool more = mvcc_collect(s->state.kv, COLLECT_VERSIONS);
    pthread_rwlock_unlock(&s->state.lock);
    if (!more) {
        uv_idle_stop(&s->collector);
        s->collecting = false;
    }
}

void server_note_restored(struct server *s)
{
    s->members_changed = true;
    proposals_unknown(s);
    if (s->watches)
        watch_resync(s->watches);
    atomic_store(&s->wake_watches, true);
}

static void on_tick(uv_timer_t *timer);

static void accept_op(struct server *s, struct op *op)
{
    if (op->kind == OP_PROPOSE || op->kind == OP_MEMBER) {
        if (s->is_idle)
            uv_timer_start(&s->tick, on_tick, TICK_MS, TICK_MS);
        s->is_idle = false;
        s->has_new_work = true;
    }
    queue_push(!server_is_checked(s)    ? &s->unchecked
               : op->kind == OP_PROPOSE ? &s->unsent
               : op->kind == OP_MEMBER  ? &s->changes
                                        : &s->reads,
               op);
}

void server_work(struct server *s)
{
    if (s->stopping) {
        node_answer(s);
        return;
    }
    node_look(s);
    health_work(s);
    while (s->unchecked.head && server_is_checked(s))
        accept_op(s, queue_pop(&s->unchecked));
    members_work(s);
    proposals_flush(s);
    node_answer(s);
    reads_work(s);
    snapshots_work(s->snapshots);
    corruption_work(s->corruption);
    consensus_work(s->raft);
    if (s->watches && atomic_exchange(&s->wake_watches, false) &&
        watch_catch_up(s->watches, s->state.kv)) {
        atomic_store(&s->wake_watches, true);
        uv_async_send(&s->wake);
    }
    if (!s->collecting && mvcc_has_garbage(s->state.kv)) {
        s->collecting = true;
        uv_idle_start(&s->collector, on_collect);
    }
}

static void on_check(uv_check_t *check)
{
    server_work(check->data);
}

static void stop_now(struct server *s);

static void on_wake(uv_async_t *async)
{
    struct server *s = async->data;
    struct op_queue in = {0};
    pthread_mutex_lock(&s->inbox_lock);
    queue_append(&in, &s->inbox);
    pthread_mutex_unlock(&s->inbox_lock);
    for (struct op *op; (op = queue_pop(&in));) {
        if (s->stopping) {
            op_finish(s, op, KV_STOPPED);
        } else if (op->kind == OP_CALL) {
            node_answer(s); /* it may tell watchers how far we are */
            op_finish(s, op, KV_OK);
        } else {
            accept_op(s, op);
        }
    }
    if (atomic_load(&s->stop_requested))
        stop_now(s);
}

static void watches_tick(struct server *s, int64_t now)
{
    if (!s->watches)
        return;
    /* A follower that cannot store entries gets no more events, just as if it had no leader. */
    if (s->leader && (node_is_leader(s) || !health_refusal(s)))
        s->had_leader_ms = now;
    else if (s->o.on_no_leader && now - s->had_leader_ms >= 3 * election_ms(s))
        s->o.on_no_leader();
    bool renew =
        s->o.progress_interval_ms && now - s->progress_renewed_ms >= s->o.progress_interval_ms;
    if (renew) {
        s->progress_renewed_ms = now;
        watch_renew_progress(s->watches);
    }
    if (renew || now - s->last_progress_ms >= PROGRESS_MS) {
        s->last_progress_ms = now;
        node_answer(s); /* events come before the notification that covers them */
        watch_send_progress(s->watches, s->state.kv, NULL);
        atomic_store(&s->wake_watches, true);
    }
}

/* A member without peers has no elections, and nothing times out while nothing waits. */
static bool is_idle_alone(const struct server *s)
{
    const struct consensus_status raft = consensus_status(s->raft);
    return !s->has_new_work && raft.n_servers == 1 && node_is_leader(s) && s->published && !raft.changing && !raft.storing_snapshot &&
           !s->n_pending && !s->unchecked.head && !s->unsent.head && !s->changes.head && !s->waiting.head;
}

static void on_tick(uv_timer_t *timer)
{
    struct server *s = timer->data;
    int64_t now = server_now_ms();
    s->forward_blocked = false;
    enum kv_status refusal = health_refusal(s);
    if (refusal)
        queue_fail(s, &s->unsent, refusal);
    if (refusal && !node_is_leader(s))
        queue_fail(s, &s->waiting, refusal);
    queue_expire(s, &s->unchecked, now);
    queue_expire(s, &s->unsent, now);
    struct op_queue late = {0};
    pending_collect(s, 0, now, &late);
    if (late.head)
        proposals_settled(s);
    queue_fail(s, &late, KV_TIMEOUT);
    reads_tick(s, now);
    consensus_maintain(s->raft);
    members_tick(s, now);
    snapshots_tick(s->snapshots, now);
    corruption_tick(s->corruption, now);
    space_tick(s->space, now);
    expire_leases(s, now);
    publish(s);
    watches_tick(s, now);
    server_work(s);
    s->is_idle = !s->stopping && is_idle_alone(s);
    s->has_new_work = false;
    if (s->is_idle)
        uv_timer_start(timer, on_tick, (uint64_t)time_until_tick_ms(IDLE_TICK_MS), TICK_MS);
}

static void *run_raft_loop(void *arg)
{
    struct server *s = arg;
    pthread_setname_np(pthread_self(), "raft");
    uv_run(&s->loop, UV_RUN_DEFAULT);
    return NULL;
}

/* --- start and stop --- */
struct server *server_start(const struct server_options *o, struct error **err)
{
    struct server *s = mem_alloc(sizeof(*s));
    s->o = *o;
    s->origin.member = o->member_id;
    s->progress_renewed_ms = s->had_leader_ms = server_now_ms();
    atomic_store(&s->seen_election_ms, o->election_ms);
    atomic_store(&s->seen_quota, o->quota);
    if (o->watch_sink)
        s->watches = watch_hub_new(o->watch_sink);
    if (getrandom(&s->origin.boot, sizeof(s->origin.boot), 0) != sizeof(s->origin.boot))
        s->origin.boot = (uint64_t)time_now_micros();
    pthread_mutex_init(&s->inbox_lock, NULL);
    thread_cond_init(&s->initial_check_done);
    atomic_store(&s->initial_check_over, !o->initial_check);
    state_init(&s->state, server_now_ms);
    uv_loop_init(&s->loop);
    uv_async_init(&s->loop, &s->wake, on_wake);
    uv_timer_init(&s->loop, &s->tick);
    uv_check_init(&s->loop, &s->check);
    uv_idle_init(&s->loop, &s->collector);
    s->wake.data = s->tick.data = s->check.data = s->collector.data = s;
    s->space = space_new(s);
    reserve_init(o->data_dir);
    bool ok = node_init(s, err);
    if (ok) {
        /* A member that others have seen, and that has no identity on disk, counts as damaged. */
        if (o->fresh && o->note)
            o->note(o->note_data, false);
        uv_timer_start(&s->tick, on_tick, TICK_MS, TICK_MS);
        uv_check_start(&s->check, on_check);
        if (!thread_start(&s->thread, run_raft_loop, s)) {
            error_setf(err, "cannot start the raft thread");
            ok = false;
        }
    }
    if (!ok) {
        s->thread = 0;
        stop_now(s);
        uv_run(&s->loop, UV_RUN_DEFAULT);
        server_free(s);
        return NULL;
    }
    return s;
}

static void close_all(struct server *s)
{
    if (s->closing) /* closing raft also ends a hand-over */
        return;
    s->closing = true;
    node_close(s);
    uv_close((uv_handle_t *)&s->tick, NULL);
    uv_close((uv_handle_t *)&s->check, NULL);
    uv_close((uv_handle_t *)&s->collector, NULL);
    uv_close((uv_handle_t *)&s->wake, NULL);
}

static void on_handed_over(void *server)
{
    close_all(server);
}

static void on_hand_over_timeout(uv_timer_t *timer)
{
    close_all(timer->data);
}

static void stop_now(struct server *s)
{
    if (s->stopping)
        return;
    s->stopping = true;
    queue_fail(s, &s->unchecked, KV_STOPPED);
    queue_fail(s, &s->unsent, KV_STOPPED);
    struct op_queue lost = {0};
    pending_collect(s, UINT64_MAX, INT64_MIN, &lost);
    queue_fail(s, &lost, KV_STOPPED);
    reads_fail_all(s, KV_STOPPED);
    members_fail_all(s, KV_STOPPED);
    /* A leader that goes in peace lets another lead first: nobody waits for an election. */
    if (node_hand_over(s, on_handed_over))
        uv_timer_start(&s->tick, on_hand_over_timeout, HAND_OVER_MS, 0);
    else
        close_all(s);
}

void server_stop(struct server *s)
{
    /* Nothing may be sent to the loop after it has been told to end. */
    pthread_mutex_lock(&s->inbox_lock);
    s->closed = true;
    atomic_store(&s->stop_requested, true);
    uv_async_send(&s->wake);
    pthread_mutex_unlock(&s->inbox_lock);
    pthread_join(s->thread, NULL);
}

void server_free(struct server *s)
{
    if (!s)
        return;
    node_free(s);
    free(s->space);
    watch_hub_free(s->watches);
    uv_loop_close(&s->loop);
    state_clear(&s->state);
    pthread_cond_destroy(&s->initial_check_done);
    pthread_mutex_destroy(&s->inbox_lock);
    free(s);
}

void server_submit(struct server *s, struct op *op)
{
    op->deadline_ms = server_deadline_ms(s);
    pthread_mutex_lock(&s->inbox_lock);
    bool closed = s->closed;
    if (!closed) {
        bool was_empty = !s->inbox.head;
        queue_push(&s->inbox, op);
        if (was_empty)
            uv_async_send(&s->wake);
    }
    pthread_mutex_unlock(&s->inbox_lock);
    if (closed)
        op_finish(s, op, KV_STOPPED);
}

void server_wake_watches(struct server *s)
{
    if (atomic_exchange(&s->wake_watches, true))
        return;
    pthread_mutex_lock(&s->inbox_lock);
    if (!s->closed)
        uv_async_send(&s->wake);
    pthread_mutex_unlock(&s->inbox_lock);
}

struct offload {
    uv_work_t req;
    void (*work)(void *data);
    void *data;
};

static void on_offload(uv_work_t *req)
{
    struct offload *o = (struct offload *)req;
    o->work(o->data);
}

static void on_offloaded(uv_work_t *req, int status)
{
    (void)status;
    free(req);
}

void server_offload(struct server *s, void (*work)(void *data), void *data)
{
    struct offload *o = mem_alloc(sizeof(*o));
    o->work = work;
    o->data = data;
    uv_queue_work(&s->loop, &o->req, on_offload, on_offloaded);
}

/* --- comparing data with other members --- */
void server_note_initial_check(struct server *s)
{
    pthread_mutex_lock(&s->inbox_lock);
    atomic_store(&s->initial_check_over, true);
    pthread_cond_broadcast(&s->initial_check_done);
    pthread_mutex_unlock(&s->inbox_lock);
}

bool server_check_initially(struct server *s)
{
    int64_t until = server_now_ms() + INITIAL_CHECK_MS;
    pthread_mutex_lock(&s->inbox_lock);
    /* While no leader is known nothing can be compared: it is done when there is one. */
    while (!atomic_load(&s->initial_check_over) && !atomic_load(&s->failed)) {
        bool late = !thread_cond_wait_until(&s->initial_check_done, &s->inbox_lock, until);
        if (late && !atomic_load(&s->ready))
            break;
        if (late)
            until += 1000; /* it is being compared */
    }
    pthread_mutex_unlock(&s->inbox_lock);
    return !atomic_load(&s->failed);
}

void server_defragment(struct server *s, struct op *op)
{
    snapshots_defragment(s->snapshots, op);
}

struct state *server_state(struct server *s)
{
    return &s->state;
}

const char *server_data_dir(const struct server *s)
{
    return s->o.data_dir;
}

struct watch_hub *server_watches(struct server *s)
{
    return s->watches;
}

bool server_ready(struct server *s)
{
    return atomic_load(&s->ready) && server_is_checked(s);
}

bool server_failed(const struct server *s)
{
    return atomic_load(&s->failed);
}

void server_fill_header(struct server *s, struct response_header *h)
{
    h->cluster_id = (int64_t)s->o.cluster_id;
    h->member_id = (int64_t)s->o.member_id;
    h->raft_term = (int64_t)atomic_load(&s->seen_term);
}

void server_get_status(struct server *s, struct server_status *out)
{
    *out = (struct server_status){.leader = atomic_load(&s->seen_leader),
                                  .term = atomic_load(&s->seen_term),
                                  .index = atomic_load(&s->seen_index),
                                  .applied = atomic_load(&s->seen_applied),
                                  .committed = atomic_load(&s->seen_committed),
                                  .pending = atomic_load(&s->seen_pending),
                                  .quota = atomic_load(&s->seen_quota),
                                  .bytes = atomic_load(&s->seen_bytes)};
    out->is_learner = atomic_load(&s->seen_learner);
    out->is_leader = out->leader == s->o.member_id;
    out->is_electing = !out->leader && server_now_ms() < atomic_load(&s->electing_until_ms);
}
