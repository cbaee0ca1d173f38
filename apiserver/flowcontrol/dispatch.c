/* Requests enter and leave their priority levels.
 *
 * A request that finds a seat goes on at once, on its own thread. One that is queued holds no
 * thread: the dispatcher resumes it when it gets a seat or has waited too long. The dispatcher also
 * shares the seats out anew every ten seconds. */
#include "apiserver/flowcontrol/defaults.h"
#include "apiserver/flowcontrol/flowcontrol_internal.h"
#include "common/json/json.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum { PERIOD_US = 10000000, EXPIRY_STEP_US = 20000, WIDEST_PERCENT = 15 };

struct flow_state flow_state = {.mutex = PTHREAD_MUTEX_INITIALIZER};

/* Guarded by flow_state.mutex. */
static struct {
    pthread_t thread;
    pthread_cond_t wake;
    flow_resume_fn *resume;
    struct queue_entry *decided, **decided_end; /* have left their queues; to be resumed */
    int64_t expiry_us; /* when to look for requests that have waited too long */
    bool stopping;
} dispatcher = {.wake = PTHREAD_COND_INITIALIZER, .decided_end = &dispatcher.decided};

static void count_dispatched(const struct flow_ticket *t)
{
    struct flow_counts *c = &t->schema->counts;
    t->schema->level->dispatched++;
    c->executing++;
    c->executing_seats += t->entry.seats;
    flow_observe(&c->waited, t->entry.started_us - t->entry.arrived_us);
}

static void count_rejected(struct flow_ticket *t, enum flow_rejection why)
{
    t->retry_after =
        retry_after_rejection(&t->schema->level->retry_after, time_monotonic_us() / 1000000);
    t->schema->counts.rejected[why]++;
    t->schema->level->rejected++;
    t->schema->level->timed_out += why == REJECTED_TIME_OUT;
}

static void resume_later(struct flow_ticket *t)
{
    t->schema->counts.waiting--;
    t->schema->counts.waiting_seats -= t->entry.seats;
    t->entry.next = NULL;
    *dispatcher.decided_end = &t->entry;
    dispatcher.decided_end = &t->entry.next;
    pthread_cond_signal(&dispatcher.wake);
}

static void fill_seats(struct priority_level *l, int64_t now_us)
{
    for (struct queue_entry *e; (e = queue_set_dispatch(&l->set, now_us));) {
        count_dispatched((struct flow_ticket *)e);
        resume_later((struct flow_ticket *)e);
    }
}

/* No request takes more than a small part of its level. */
static int capped_seats(const struct priority_level *l, int seats)
{
    if (seats <= 1)
        return 1;
    int64_t most = (l->nominal * WIDEST_PERCENT + 99) / 100;
    if (l->set.hand_size && most > l->nominal / l->set.hand_size)
        most = l->nominal / l->set.hand_size;
    return most < 1 ? 1 : seats > most ? (int)most : seats;
}

static void expire_at(int64_t deadline_us)
{
    if (deadline_us < dispatcher.expiry_us) {
        dispatcher.expiry_us = deadline_us;
        pthread_cond_signal(&dispatcher.wake);
    }
}

enum queue_verdict flowcontrol_enter(struct flow_ticket *t, int64_t max_wait_ms)
{
    pthread_mutex_lock(&flow_state.mutex);
    int64_t now = time_monotonic_us();
    struct flow_schema *s = t->schema = flow_classify(&flow_state, t->request);
    struct priority_level *l = s->level;
    uint64_t hash = text_hash(s->name_hash, flow_distinguisher(t));
    s->tickets++;
    t->level_number = l->number;
    t->entry.flow = hash ^ (hash >> 32); /* FNV's low bits are its weakest */
    t->entry.seats = capped_seats(l, t->entry.seats);
    flow_histogram_add(&s->counts.seats, flow_seat_bounds, t->entry.seats, 1);
    t->entry.deadline_us = t->is_cancelled ? now : now + max_wait_ms * 1000;
    enum queue_verdict verdict = queue_set_add(&l->set, &t->entry, now);
    if (verdict == QUEUE_WAITS && dispatcher.stopping) {
        queue_set_remove(&l->set, &t->entry, now);
        verdict = QUEUE_NO_SEAT;
    }
    if (t->entry.queue >= 0 && (verdict == QUEUE_EXECUTES || verdict == QUEUE_WAITS))
        flow_histogram_add(&s->counts.queue_lengths, flow_queue_length_bounds,
                           verdict == QUEUE_WAITS ? l->set.queues[t->entry.queue].waiting : 1, 1);
    if (verdict == QUEUE_EXECUTES) {
        count_dispatched(t);
    } else if (verdict == QUEUE_WAITS) {
        s->counts.waiting++;
        s->counts.waiting_seats += t->entry.seats;
        expire_at(t->entry.deadline_us);
        fill_seats(l, now);
    } else {
        count_rejected(t, verdict == QUEUE_FULL ? REJECTED_QUEUE_FULL : REJECTED_CONCURRENCY);
    }
    pthread_mutex_unlock(&flow_state.mutex);
    return verdict;
}

/* As in Kubernetes, the request counts as one that has waited too long. */
void flowcontrol_cancel(struct flow_ticket *t)
{
    pthread_mutex_lock(&flow_state.mutex);
    t->is_cancelled = true;
    t->entry.deadline_us = 0;
    if (t->schema && !t->entry.executing)
        expire_at(time_monotonic_us() + EXPIRY_STEP_US);
    pthread_mutex_unlock(&flow_state.mutex);
}

void flowcontrol_add_headers(const struct flow_ticket *t, struct httpd_request *http)
{
    httpd_add_header(http, "X-Kubernetes-Pf-Flowschema-Uid", t->schema->uid);
    httpd_add_header(http, "X-Kubernetes-Pf-Prioritylevel-Uid", t->schema->level_uid);
}

void flowcontrol_leave(struct flow_ticket *t)
{
    pthread_mutex_lock(&flow_state.mutex);
    struct flow_schema *s = t->schema;
    if (t->entry.executing) {
        int64_t now = time_monotonic_us();
        queue_set_remove(&s->level->set, &t->entry, now);
        s->counts.executing--;
        s->counts.executing_seats -= t->entry.seats;
        flow_observe(&s->counts.executed, now - t->entry.started_us);
        fill_seats(s->level, now);
    }
    t->schema = NULL;
    if (!--s->tickets && flow_state.retired)
        flow_free_retired(&flow_state);
    pthread_mutex_unlock(&flow_state.mutex);
}

/* --- the dispatcher --- */

static void expire_waiting(struct priority_level *l, int64_t now_us)
{
    for (struct queue_entry *e = TAILQ_FIRST(&l->set.entries), *next; e; e = next) {
        next = TAILQ_NEXT(e, link);
        if (e->executing)
            continue;
        if (e->deadline_us > now_us && !dispatcher.stopping) {
            if (e->deadline_us + EXPIRY_STEP_US < dispatcher.expiry_us)
                dispatcher.expiry_us = e->deadline_us + EXPIRY_STEP_US;
            continue;
        }
        struct flow_ticket *t = (struct flow_ticket *)e;
        queue_set_remove(&l->set, e, now_us);
        count_rejected(t, REJECTED_TIME_OUT);
        flow_observe(&t->schema->counts.waited_in_vain, now_us - e->arrived_us);
        resume_later(t);
    }
}

/* Lets go of the mutex meanwhile. */
static void resume_decided(void)
{
    struct queue_entry *e = dispatcher.decided;
    dispatcher.decided = NULL;
    dispatcher.decided_end = &dispatcher.decided;
    pthread_mutex_unlock(&flow_state.mutex);
    for (struct queue_entry *next; e; e = next) {
        next = e->next;
        dispatcher.resume(((struct flow_ticket *)e)->request, e->executing);
    }
    pthread_mutex_lock(&flow_state.mutex);
}

static void *run_dispatcher(void *unused)
{
    int64_t period_end = time_monotonic_us() + PERIOD_US;
    pthread_mutex_lock(&flow_state.mutex);
    for (;;) {
        int64_t now = time_monotonic_us();
        if (now >= period_end) {
            flow_measure_demand(flow_state.levels, now);
            flow_share_seats(flow_state.levels);
            period_end = now + PERIOD_US;
        }
        if (now >= dispatcher.expiry_us || dispatcher.stopping) {
            dispatcher.expiry_us = period_end;
            for (struct priority_level *l = flow_state.levels; l; l = l->next) {
                expire_waiting(l, now);
                fill_seats(l, now);
            }
        }
        if (dispatcher.decided)
            resume_decided();
        else if (dispatcher.stopping)
            break;
        else
            thread_cond_wait_until_us(&dispatcher.wake, &flow_state.mutex, dispatcher.expiry_us);
    }
    pthread_mutex_unlock(&flow_state.mutex);
    return unused;
}

void flowcontrol_configure(const cJSON *levels, const cJSON *schemas)
{
    pthread_mutex_lock(&flow_state.mutex);
    flow_apply_objects(&flow_state, levels, schemas);
    for (struct priority_level *l = flow_state.levels; l; l = l->next)
        fill_seats(l, time_monotonic_us());
    pthread_mutex_unlock(&flow_state.mutex);
}

bool flowcontrol_start(int64_t seats, flow_resume_fn *resume, struct error **err)
{
    cleanup_json cJSON *levels = flow_default_levels(), *schemas = flow_default_schemas();
    flow_state.seats = seats;
    dispatcher.resume = resume;
    flowcontrol_configure(levels, schemas);
    int rc = pthread_create(&dispatcher.thread, NULL, run_dispatcher, NULL);
    if (rc)
        error_set_errno(err, rc, "start the dispatcher of flow control");
    return !rc;
}

void flowcontrol_stop(void)
{
    pthread_mutex_lock(&flow_state.mutex);
    dispatcher.stopping = true;
    pthread_cond_signal(&dispatcher.wake);
    pthread_mutex_unlock(&flow_state.mutex);
    pthread_join(dispatcher.thread, NULL);
}
