/* A flow is dealt a hand of queues by its hash and joins the shortest, so a heavy flow fills only
 * its own few. Each queue is charged the seat-seconds that its requests use, and the queue whose
 * first request would finish earliest in that virtual time is served next. A request is charged an
 * estimate when it starts, and the difference when it ends. */
#include "apiserver/flowcontrol/queue_set.h"
#include <assert.h>
#include <math.h>
#include <string.h>
#include "common/base/mem.h"

void queue_set_init(struct queue_set *s, int64_t now_us)
{
    *s = (struct queue_set){.now_us = now_us};
    TAILQ_INIT(&s->entries);
}

void queue_set_clear(struct queue_set *s)
{
    free(s->queues);
}

static int64_t seats_demanded(const struct queue_set *s)
{
    return (int64_t)s->waiting_seats + s->executing_seats;
}

static void add_utilization(struct queue_set *s, uint64_t nanoseconds)
{
    struct utilization *u = &s->utilization;
    double limit = fmax(1, (double)s->limit),
           room = fmax(1, (double)s->queue_count * s->queue_length);
    flow_histogram_add(&u->seats, flow_seat_utilization_bounds, s->executing_seats / limit,
                       nanoseconds);
    flow_histogram_add(&u->demand, flow_demand_bounds, (double)seats_demanded(s) / limit,
                       nanoseconds);
    flow_histogram_add(&u->executing, flow_request_utilization_bounds, s->executing / limit,
                       nanoseconds);
    flow_histogram_add(&u->waiting, flow_request_utilization_bounds, s->waiting / room,
                       nanoseconds);
}

/* Accounts for the time since the last change. */
void queue_set_advance(struct queue_set *s, int64_t now_us)
{
    double seconds = (double)(now_us - s->now_us) * 1e-6;
    int64_t seats = seats_demanded(s);
    add_utilization(s, (uint64_t)(now_us - s->now_us) * 1000);
    s->now_us = now_us;
    if (seats > s->demand.peak)
        s->demand.peak = seats;
    s->demand.seconds += seconds;
    s->demand.sum += seconds * (double)seats;
    s->demand.squares += seconds * (double)(seats * seats);
    if (s->active_queues)
        s->r += seconds * (double)(seats < s->limit ? seats : s->limit) / s->active_queues;
}

static int shortest_queue_of_hand(struct queue_set *s, uint64_t flow)
{
    if (s->allocated < s->queue_count) {
        s->queues = mem_realloc(s->queues, (size_t)s->queue_count * sizeof *s->queues);
        memset(s->queues + s->allocated, 0,
               (size_t)(s->queue_count - s->allocated) * sizeof *s->queues);
        s->allocated = s->queue_count;
    }
    int draws[HAND_MAX], shortest = 0;
    for (int i = 0; i < s->hand_size; i++) {
        /* A draw is a position among the queues that are not dealt yet. */
        uint64_t left = (uint64_t)(s->queue_count - i);
        int queue = draws[i] = (int)(flow % left);
        flow /= left;
        for (int k = i - 1; k >= 0; k--)
            queue += queue >= draws[k];
        if (!s->queues[queue].waiting)
            return queue;
        if (!i || s->queues[queue].waiting_seats < s->queues[shortest].waiting_seats)
            shortest = queue;
    }
    return shortest;
}

/* A request wider than its level executes alone. A level with queues and no seats holds all back.
 */
static bool has_seats(const struct queue_set *s, int seats)
{
    return s->exempt || s->executing_seats + seats <= s->limit ||
           (!s->executing && (s->limit || !s->queue_count));
}

static void count_waiting(struct queue_set *s, const struct queue_entry *e, int change)
{
    s->waiting += change;
    s->waiting_seats += change * e->seats;
    s->queues[e->queue].waiting += change;
    s->queues[e->queue].waiting_seats += change * e->seats;
}

static void count_executing(struct queue_set *s, struct queue_entry *e, int change,
                            double charged_seconds)
{
    e->executing = change > 0;
    s->executing += change;
    s->executing_seats += change * e->seats;
    if (e->queue < 0)
        return;
    assert(s->queues);
    struct fair_queue *q = &s->queues[e->queue];
    q->executing += change;
    q->executing_seats += change * e->seats;
    q->next_r += e->seats * charged_seconds;
}

static void start_entry(struct queue_set *s, struct queue_entry *e)
{
    e->started_us = s->now_us;
    count_executing(s, e, 1, QUEUE_ESTIMATED_SECONDS);
}

static void dequeue_entry(struct queue_set *s, struct queue_entry *e)
{
    struct fair_queue *q = &s->queues[e->queue];
    struct queue_entry **link = &q->first, *before = NULL;
    for (; *link != e; link = &before->next)
        before = *link;
    *link = e->next;
    if (q->last == e)
        q->last = before;
    count_waiting(s, e, -1);
}

enum queue_verdict queue_set_add(struct queue_set *s, struct queue_entry *e, int64_t now_us)
{
    queue_set_advance(s, now_us);
    e->arrived_us = now_us;
    e->arrived_r = s->r;
    e->queue = s->queue_count ? shortest_queue_of_hand(s, e->flow) : -1;
    struct fair_queue *q = e->queue < 0 ? NULL : &s->queues[e->queue];
    bool at_once = !s->waiting && has_seats(s, e->seats);
    if (!at_once && !q)
        return QUEUE_NO_SEAT;
    if (!at_once && q->waiting >= s->queue_length)
        return QUEUE_FULL;
    TAILQ_INSERT_TAIL(&s->entries, e, link);
    if (q && !q->waiting && !q->executing) {
        q->next_r = s->r;
        s->active_queues++;
    }
    if (at_once) {
        start_entry(s, e);
        return QUEUE_EXECUTES;
    }
    e->next = NULL;
    *(q->last ? &q->last->next : &q->first) = e;
    q->last = e;
    count_waiting(s, e, 1);
    return QUEUE_WAITS;
}

void queue_set_remove(struct queue_set *s, struct queue_entry *e, int64_t now_us)
{
    queue_set_advance(s, now_us);
    TAILQ_REMOVE(&s->entries, e, link);
    if (e->executing)
        count_executing(s, e, -1,
                        (double)(now_us - e->started_us) * 1e-6 - QUEUE_ESTIMATED_SECONDS);
    else
        dequeue_entry(s, e);
    if (e->queue >= 0 && !s->queues[e->queue].waiting && !s->queues[e->queue].executing)
        s->active_queues--;
}

struct queue_entry *queue_set_dispatch(struct queue_set *s, int64_t now_us)
{
    if (!s->waiting || !has_seats(s, 1))
        return NULL;
    struct queue_entry *next = NULL;
    double earliest = INFINITY;
    for (int i = 1; i <= s->allocated; i++) {
        struct fair_queue *q = &s->queues[(s->last_served + i) % s->allocated];
        if (!q->first)
            continue;
        q->next_r = fmax(q->next_r, q->first->arrived_r); /* unused turns are not saved up */
        double finish = q->next_r + q->first->seats * QUEUE_ESTIMATED_SECONDS;
        if (finish < earliest) {
            earliest = finish;
            next = q->first;
        }
    }
    if (!next || !has_seats(s, next->seats))
        return NULL;
    queue_set_advance(s, now_us);
    s->last_served = next->queue;
    dequeue_entry(s, next);
    start_entry(s, next);
    return next;
}

struct seat_demand queue_set_end_period(struct queue_set *s, int64_t now_us)
{
    queue_set_advance(s, now_us);
    struct seat_demand d = {.peak = s->demand.peak};
    if (s->demand.seconds > 0) {
        d.mean = s->demand.sum / s->demand.seconds;
        d.deviation = sqrt(fmax(0, s->demand.squares / s->demand.seconds - d.mean * d.mean));
    }
    memset(&s->demand, 0, sizeof s->demand);
    return d;
}
