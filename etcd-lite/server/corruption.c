/* The corruption check. A comparison hashes our own store, asks all other members for their hash at
 * that revision, each as soon as there is a connection to it, and is judged when enough have
 * answered or time is up; there is one at a time.
 * Hashes, also those that members and clients ask for, wait in one queue and are calculated one by
 * one in libuv's thread pool. */
#include "etcd-lite/server/corruption.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/server/server_internal.h"

/* A member that misses these is left out of one comparison. That never counts against its data. */
#define ANSWER_MS       30000 /* calculating the sum of a large store takes seconds */
#define CONNECT_MS      5000  /* a member that runs is connected by then */
#define CATCH_UP_MS     30000 /* for a starting member to reach what others have not compacted */
#define WAIT_APPLIED_MS 5000  /* a member that is asked may be a little behind */
#define QUESTIONS_MAX   64    /* waiting, of other members */

#define CORRUPT_ADVICE                                                                             \
    "replace this member by a fresh one (etcdctl member remove, member add); if it is the others " \
    "that are damaged, stop them and start this one without --experimental-initial-corrupt-check"

struct job {
    struct job *next;
    int64_t revision, compact_revision;
    hash_done *done;
    void *data;
};

/* Another member's question: waits until this one has the revision. */
struct question {
    struct question *next;
    struct corruption *c;
    uint64_t connection, id;
    int64_t revision, compact_revision, deadline_ms;
};

/* A member whose answer is missing. */
struct awaited {
    uint64_t member;
    bool asked; /* on the connection that there is now */
};

enum { MODE_NONE, MODE_INITIAL, MODE_LEADER };
struct corruption {
    struct server *server;
    /* Sums, one at a time: they are work for a processor, and the threads that do it also write the
     * log. */
    uv_work_t work;
    bool working;
    atomic_bool stop;
    struct store_hash now;
    struct job *running, *jobs, **last_job;
    struct question *questions;

    /* The comparison on its way. */
    int mode;
    bool sent;
    uint64_t id;
    struct member_hash answers[MAX_MEMBERS]; /* ours first */
    struct awaited awaited[MAX_MEMBERS];
    size_t n, n_awaited;
    int64_t revision, compact_revision, began_ms, sent_ms;
    uint64_t began_index; /* applied when it began, */
    int64_t began_revision; /* and the revision then */
    bool incomparable;
    int64_t catch_up_to; /* another has compacted our revision: the oldest that it has; else 0 */

    bool initial_over;
    int64_t catch_up_deadline_ms;
    int64_t checked_ms, checked_compaction;
};

/* --- sums --- */
static void start_job(struct corruption *c);

static void on_work(uv_work_t *work)
{
    struct corruption *c = work->data;
    store_hash_work(&c->now, &c->stop);
}

static void finish_job(struct corruption *c, struct job *j, const struct store_hash *h)
{
    j->done(c->server, j->data, h);
    free(j);
}

static void on_worked(uv_work_t *work, int status)
{
    struct corruption *c = work->data;
    struct job *j = c->running;
    (void)status;
    c->working = false;
    c->running = NULL;
    store_hash_end(&c->now);
    struct store_hash h = c->now;
    finish_job(c, j, &h);
    start_job(c);
}

static void start_job(struct corruption *c)
{
    while (!c->working && c->jobs) {
        struct job *j = c->jobs;
        c->jobs = j->next;
        if (!c->jobs)
            c->last_job = &c->jobs;
        struct store_hash h = {.status = KV_STOPPED};
        if (!atomic_load(&c->stop) &&
            !store_hash_begin(&h, &c->server->state, j->revision, j->compact_revision)) {
            c->now = h;
            c->work.data = c;
            c->running = j;
            c->working = uv_queue_work(&c->server->loop, &c->work, on_work, on_worked) == 0;
            if (c->working)
                return;
            c->running = NULL;
            store_hash_end(&h);
            h.status = KV_TOO_MANY_REQUESTS;
        }
        finish_job(c, j, &h);
    }
}

void server_hash(struct server *s, int64_t revision, int64_t compact_revision, hash_done *done,
                 void *data)
{
    struct corruption *c = s->corruption;
    struct job *j = mem_alloc(sizeof(*j));
    *j = (struct job){NULL, revision, compact_revision, done, data};
    *c->last_job = j;
    c->last_job = &j->next;
    start_job(c);
}

/* --- what other members ask: id, revision, compact revision --- */
static void send_hash(struct server *s, void *data, const struct store_hash *h)
{
    struct question *q = data;
    uint64_t frame[7] = {q->id, h->status, h->hash, (uint64_t)h->revision,
                         (uint64_t)h->compact_revision, consensus_status(s->raft).applied,
                         (uint64_t)mvcc_revision(s->state.kv)};
    if (!s->stopping)
        peers_answer(s->peers, q->connection, FRAME_HASH_ANSWER, frame, sizeof(frame));
    free(q);
}

static void look_at_questions(struct corruption *c, int64_t now)
{
    int64_t revision = mvcc_revision(c->server->state.kv);
    for (struct question **p = &c->questions; *p;) {
        struct question *q = *p;
        if (q->revision > revision && q->deadline_ms > now) {
            p = &q->next;
            continue;
        }
        *p = q->next;
        server_hash(c->server, q->revision, q->compact_revision, send_hash, q);
    }
}

static void on_question(struct corruption *c, uint64_t connection, const uint8_t *p, size_t len)
{
    size_t waiting = 0;
    for (const struct question *q = c->questions; q; q = q->next)
        waiting++;
    if (len < 24 || waiting >= QUESTIONS_MAX || (int64_t)frame_u64(p + 8) <= 0 ||
        (int64_t)frame_u64(p + 16) < 0)
        return;
    struct question *q = mem_alloc(sizeof(*q));
    int64_t now = server_now_ms();
    *q = (struct question){c->questions,
                           c,
                           connection,
                           frame_u64(p),
                           (int64_t)frame_u64(p + 8),
                           (int64_t)frame_u64(p + 16),
                           now + WAIT_APPLIED_MS};
    c->questions = q;
    look_at_questions(c, now);
}

/* --- judging --- */
struct corruption_verdict corruption_judge(const struct member_hash *all, size_t n, size_t size)
{
    struct corruption_verdict v = {0};
    for (size_t i = 0; i < n; i++) {
        size_t same = 0;
        for (size_t k = 0; k < n; k++)
            same += all[k].hash == all[i].hash;
        v.differ |= same < n;
        if (same > size / 2) {
            v.certain = true;
            v.right = all[i].hash;
        }
    }
    return v;
}

static void log_member_hashes(const struct corruption *c)
{
    for (size_t i = 0; i < c->n; i++) {
        char id[20], sum[12];
        snprintf(id, sizeof(id), "%016" PRIx64, c->answers[i].member);
        snprintf(sum, sizeof(sum), "%08" PRIx32, c->answers[i].hash);
        log_error("Members' data differ", "member", id, "hash", sum, "revision",
                  log_int(c->revision), "compactRevision", log_int(c->compact_revision));
    }
}

static void raise_alarm(struct corruption *c, uint64_t member)
{
    server_propose(c->server,
                   &(struct command){.alarm = &(struct alarm_request){
                                         ALARM_ACTIVATE, (int64_t)member, ALARM_CORRUPT}});
}

static void log_initial_check(const struct corruption *c)
{
    if (c->n > 1)
        log_info("This member's data matches the other members'", "members", log_int((long long)c->n - 1),
                 "revision", log_int(c->revision), "ms", log_int(c->checked_ms - c->began_ms));
    else
        log_warn("This member's data could not be compared with any other's", "reason",
                 c->incomparable ? "they do not have its revision" : "none has answered",
                 "revision", log_int(c->revision));
}

static bool is_answer_due(const struct corruption *c)
{
    for (size_t i = 0; i < c->n_awaited; i++)
        if (c->awaited[i].asked)
            return true;
    return false;
}

static void conclude(struct corruption *c, int64_t now)
{
    struct server *s = c->server;
    int mode = c->mode;
    c->mode = MODE_NONE;
    c->checked_ms = now;
    struct corruption_verdict v =
        corruption_judge(c->answers, c->n, consensus_status(s->raft).n_servers);
    if (c->n > 1 && !is_answer_due(c) && !c->incomparable)
        c->checked_compaction = c->compact_revision;
    if (mode == MODE_INITIAL) {
        if (!v.certain && c->catch_up_to && now < c->catch_up_deadline_ms)
            return; /* once more when this member has caught up */
        c->initial_over = true;
    }
    if (!v.differ) {
        if (mode == MODE_INITIAL)
            log_initial_check(c);
        return;
    }
    log_member_hashes(c);
    bool self = !v.certain || c->answers[0].hash != v.right;
    if (mode == MODE_INITIAL && self && v.certain && s->o.auto_repair) {
        server_repair(s, "This member's data differ from those of other members",
                      "a majority has other data");
        return;
    }
    if (mode == MODE_INITIAL && self) {
        server_fail_advised(s, "This member's data differ from those of other members",
                            v.certain ? "a majority has other data"
                                      : "it is not known whose are right",
                            CORRUPT_ADVICE);
        return;
    }
    if (!node_is_leader(s))
        return; /* it will find it too */
    if (!v.certain)
        raise_alarm(c, 0);
    for (size_t i = 0; v.certain && i < c->n; i++)
        if (c->answers[i].hash != v.right)
            raise_alarm(c, c->answers[i].member);
}

/* --- asking --- */
static void on_other_sum(struct server *s, void *data, const struct store_hash *h);

/* An answer as of a later compaction: what is our sum as of that? */
struct again {
    uint64_t id, member;
    uint32_t hash;
    int64_t compact_revision;
};

static void count_answer(struct corruption *c, uint64_t member, uint32_t hash)
{
    for (size_t i = 0; i < c->n; i++)
        if (c->answers[i].member == member)
            return;
    if (c->n < MAX_MEMBERS)
        c->answers[c->n++] = (struct member_hash){member, hash};
}

static bool has_heard_enough(const struct corruption *c, int64_t now)
{
    if (is_answer_due(c))
        return now - c->sent_ms >= ANSWER_MS;
    if (c->n_awaited == 0 || c->catch_up_to || now - c->sent_ms >= CONNECT_MS)
        return true;
    /* Some are not connected. A start does not wait for them if a majority decides without them;
     * the leader does unless it has found something, for they may be the damaged ones. */
    struct corruption_verdict v =
        corruption_judge(c->answers, c->n, consensus_status(c->server->raft).n_servers);
    return v.certain && (v.differ || c->mode == MODE_INITIAL);
}

static void continue_comparison(struct corruption *c, int64_t now)
{
    uint64_t frame[3] = {c->id, (uint64_t)c->revision, (uint64_t)c->compact_revision};
    for (struct awaited *a = c->awaited; a < c->awaited + c->n_awaited; a++)
        if (!a->asked)
            a->asked = peers_send(c->server->peers, a->member, FRAME_HASH, frame, sizeof(frame));
    if (has_heard_enough(c, now))
        conclude(c, now);
}

static struct awaited *find_awaited(struct corruption *c, uint64_t member)
{
    for (size_t i = 0; i < c->n_awaited; i++)
        if (c->awaited[i].member == member)
            return &c->awaited[i];
    return NULL;
}

static void stop_waiting_for(struct corruption *c, uint64_t member)
{
    struct awaited *a = find_awaited(c, member);
    if (a)
        *a = c->awaited[--c->n_awaited];
    continue_comparison(c, server_now_ms());
}

void corruption_peer_down(struct corruption *c, uint64_t member)
{
    struct awaited *a = find_awaited(c, member);
    if (a)
        a->asked = false;
}

/* A hash up to our revision does not show that we lack later ones. But the revision never falls as
 * the log is applied, and is the same for all at the same index. */
static bool contradicts(const struct corruption *c, uint64_t index, int64_t revision)
{
    return (index <= c->began_index && revision > c->began_revision) ||
           (index >= c->began_index && revision < c->began_revision);
}

static void on_answer(struct corruption *c, uint64_t from, const uint8_t *p, size_t len)
{
    if (len < 40 || c->mode == MODE_NONE || !c->sent || frame_u64(p) != c->id)
        return;
    uint32_t hash = (uint32_t)frame_u64(p + 16);
    int64_t compacted = (int64_t)frame_u64(p + 32);
    if (len >= 56 && contradicts(c, frame_u64(p + 40), (int64_t)frame_u64(p + 48))) {
        count_answer(c, from, ~c->answers[0].hash);
        stop_waiting_for(c, from);
    } else if (frame_u64(p + 8) != KV_OK || (int64_t)frame_u64(p + 24) != c->revision ||
        compacted < c->compact_revision) {
        c->incomparable = true;
        if (compacted > c->revision && compacted > c->catch_up_to)
            c->catch_up_to = compacted;
        stop_waiting_for(c, from);
    } else if (compacted == c->compact_revision) {
        count_answer(c, from, hash);
        stop_waiting_for(c, from);
    } else {
        struct again *a = mem_alloc(sizeof(*a));
        *a = (struct again){c->id, from, hash, compacted};
        server_hash(c->server, c->revision, compacted, on_other_sum, a);
    }
}

/* It stands for the sum that we would have: the same if ours would be the same, else another. */
static void on_other_sum(struct server *s, void *data, const struct store_hash *h)
{
    struct corruption *c = s->corruption;
    struct again a = *(struct again *)data;
    free(data);
    if (c->mode == MODE_NONE || a.id != c->id)
        return;
    if (h->status || h->compact_revision != a.compact_revision) /* we have compacted further */
        c->incomparable = true;
    else
        count_answer(c, a.member,
                     h->hash == a.hash ? c->answers[0].hash
                                       : a.hash ^ h->hash ^ c->answers[0].hash);
    stop_waiting_for(c, a.member);
}

static void on_own_sum(struct server *s, void *data, const struct store_hash *h)
{
    struct corruption *c = s->corruption;
    (void)data;
    if (h->status || s->stopping || c->mode == MODE_NONE) {
        c->mode = MODE_NONE;
        c->checked_ms = server_now_ms();
        return;
    }
    c->revision = h->revision;
    c->compact_revision = h->compact_revision;
    c->answers[0] = (struct member_hash){s->o.member_id, h->hash};
    c->n = 1;
    for (unsigned i = 0; i < consensus_status(s->raft).n_servers && c->n_awaited < MAX_MEMBERS;
         i++) {
        uint64_t id = consensus_server(s->raft, i).id;
        if (id != s->o.member_id)
            c->awaited[c->n_awaited++] = (struct awaited){.member = id};
    }
    c->id++;
    c->sent = true;
    c->sent_ms = server_now_ms();
    continue_comparison(c, c->sent_ms);
}

static void start_comparison(struct corruption *c, int mode, int64_t now)
{
    c->mode = mode;
    c->sent = c->incomparable = false;
    c->n = c->n_awaited = 0;
    c->catch_up_to = 0;
    c->began_ms = now;
    c->began_index = consensus_status(c->server->raft).applied;
    c->began_revision = mvcc_revision(c->server->state.kv);
    server_hash(c->server, 0, 0, on_own_sum, NULL);
}

void corruption_on_frame(struct corruption *c, uint64_t from, uint64_t connection, uint8_t type,
                         const uint8_t *p, size_t len)
{
    if (type == FRAME_HASH)
        on_question(c, connection, p, len);
    else if (type == FRAME_HASH_ANSWER)
        on_answer(c, from, p, len);
}

/* --- when --- */
static void start_initial_comparison(struct corruption *c, int64_t now)
{
    if (!c->catch_up_deadline_ms)
        c->catch_up_deadline_ms = now + CATCH_UP_MS;
    if (consensus_status(c->server->raft).n_servers < 2)
        c->initial_over = true;
    else if (mvcc_revision(c->server->state.kv) >= c->catch_up_to || now >= c->catch_up_deadline_ms)
        start_comparison(c, MODE_INITIAL, now);
}

void corruption_work(struct corruption *c)
{
    struct server *s = c->server;
    if (c->questions)
        look_at_questions(c, server_now_ms());
    if (!c->initial_over && c->mode == MODE_NONE && s->passed_barrier)
        start_initial_comparison(c, server_now_ms());
    if (c->initial_over && !atomic_load(&s->initial_check_over))
        health_note_checked(s);
}

void corruption_tick(struct corruption *c, int64_t now)
{
    struct server *s = c->server;
    if (c->questions)
        look_at_questions(c, now);
    if (c->mode != MODE_NONE) {
        if (c->sent)
            continue_comparison(c, now);
        return;
    }
    if (!c->initial_over || !node_is_leader(s) || s->noop_applied != node_term(s) ||
        consensus_status(s->raft).n_servers < 2 || state_has_alarm(&s->state, ALARM_CORRUPT))
        return;
    int64_t since = now - c->checked_ms;
    bool compacted = mvcc_compact_revision(s->state.kv) > c->checked_compaction;
    if ((s->o.compact_check_ms && compacted && since >= s->o.compact_check_ms) ||
        (s->o.corrupt_check_ms && since >= s->o.corrupt_check_ms))
        start_comparison(c, MODE_LEADER, now);
}

/* --- start and stop --- */
struct corruption *corruption_new(struct server *s)
{
    struct corruption *c = mem_alloc(sizeof(*c));
    c->server = s;
    c->last_job = &c->jobs;
    c->initial_over = !s->o.initial_check;
    c->checked_ms = server_now_ms();
    return c;
}

void corruption_stop(struct corruption *c)
{
    atomic_store(&c->stop, true);
    while (c->questions) {
        struct question *q = c->questions;
        c->questions = q->next;
        free(q);
    }
    start_job(c);
}

void corruption_free(struct corruption *c)
{
    free(c);
}
