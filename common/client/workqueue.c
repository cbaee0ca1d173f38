/* The controllers' work queue. Each key has one entry, which may be in the list of ready keys and
 * in the heap of delayed ones at once, and is dropped when it is idle and has no failures. There is
 * no timer thread: a waiting worker sleeps until the earliest delayed key is due. */
#include "common/client/workqueue.h"
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "common/base/backoff.h"
#include "common/linux/clock_jump.h"
#include "common/program/component.h"
#include "common/base/heap.h"
#include "common/base/mem.h"
#include "common/base/parking.h"
#include "common/program/metrics_refresh.h"
#include "common/trace/span_step.h"
#include "common/base/strmap.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum { CLOCK_CHECK_MS = 10000, THREAD_RETRY_MS = 100 };

struct entry {
    struct entry *next;          /* in the queue of ready keys */
    struct entry **link;         /* what points to it there */
    bool in_backlog;
    bool queued, working, dirty; /* dirty: added while being worked on */
    int failures;
    int64_t due_ms; /* when delayed; 0: not delayed */
    size_t heap_at; /* index in the heap when delayed */
    double since;   /* seconds: when it was queued or, while being worked on, begun */
    const char *key; /* the map's */
    struct span_causes *causes; /* of the next step */
    struct step *step;          /* while being worked on */
    struct entry *next_working;
};

struct workqueue {
    pthread_mutex_t lock;
    pthread_cond_t ready;
    struct strmap entries;
    struct entry *head, **tail;
    struct entry *backlog; /* the ready keys from this one on; NULL: none */
    int depth;
    struct heap delayed; /* earliest first */
    struct strmap holds; /* key -> until when, in monotonic ms */
    struct clock_watch clock;
    int base_ms, max_ms;
    bool down;
    char *name;
    struct metric *adds, *depth_metric, *retries, *waits, *works, *unfinished, *longest;
    struct entry *working; /* a list as long as there are busy workers */
    struct workqueue *next;
    struct workqueue_workers workers;
    int threads;       /* started by the queue, and not yet ended */
    int serving, busy; /* those that will take more keys; keys being worked on */
    bool awaits_thread;
    pthread_cond_t thread_ended;
};

/* All queues of the process, for the metrics that are computed when they are read. */
static pthread_mutex_t queues_lock = PTHREAD_MUTEX_INITIALIZER;
static struct workqueue *queues;

static double monotonic_seconds(void)
{
    struct timespec ts;
    clock_gettime(CLOCK_MONOTONIC, &ts);
    return (double)ts.tv_sec + (double)ts.tv_nsec / 1e9;
}

static bool is_due_earlier(const void *a, const void *b)
{
    return ((const struct entry *)a)->due_ms < ((const struct entry *)b)->due_ms;
}

static void measure_unfinished_work(void)
{
    pthread_mutex_lock(&queues_lock);
    for (struct workqueue *q = queues; q; q = q->next) {
        pthread_mutex_lock(&q->lock);
        double now = monotonic_seconds(), sum = 0, longest = 0;
        for (const struct entry *e = q->working; e; e = e->next_working) {
            sum += now - e->since;
            longest = now - e->since > longest ? now - e->since : longest;
        }
        pthread_mutex_unlock(&q->lock);
        metric_set(q->unfinished, q->name, sum);
        metric_set(q->longest, q->name, longest);
    }
    pthread_mutex_unlock(&queues_lock);
}

static void register_refresh(void)
{
    metrics_add_refresh(measure_unfinished_work);
}

/* Like client-go, it shows a queue's series before anything was added. */
static void register_queue(struct workqueue *q)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    static const uint64_t no_counts[16];
    pthread_once(&once, register_refresh);
    metric_add(q->adds, q->name, 0);
    metric_add(q->depth_metric, q->name, 0);
    metric_add(q->retries, q->name, 0);
    metric_observe_counts(q->waits, q->name, no_counts, 0);
    metric_observe_counts(q->works, q->name, no_counts, 0);
    pthread_mutex_lock(&queues_lock);
    q->next = queues;
    queues = q;
    pthread_mutex_unlock(&queues_lock);
}

struct workqueue *workqueue_new(const char *name, int base_ms, int max_ms)
{
    struct workqueue *q = mem_alloc(sizeof(*q));
    pthread_mutex_init(&q->lock, NULL);
    thread_cond_init(&q->ready);
    thread_cond_init(&q->thread_ended);
    q->delayed = HEAP_OF(struct entry, heap_at, is_due_earlier);
    q->tail = &q->head;
    q->base_ms = base_ms;
    q->max_ms = max_ms;
    q->name = mem_strdup(name);
    q->adds = metric_new(METRIC_COUNTER, "workqueue_adds_total", "Total number of adds handled by workqueue",
                         "name", NULL);
    q->depth_metric = metric_new(METRIC_GAUGE, "workqueue_depth", "Current depth of workqueue", "name", NULL);
    q->retries = metric_new(METRIC_COUNTER, "workqueue_retries_total",
                            "Total number of retries handled by workqueue", "name", NULL);
    static const double buckets[] = {1e-8, 1e-7, 1e-6, 1e-5, 1e-4, 1e-3, 1e-2, 0.1, 1, 10, 0};
    q->waits = metric_new(METRIC_HISTOGRAM, "workqueue_queue_duration_seconds",
                          "How long in seconds an item stays in workqueue before being requested.", "name", buckets);
    q->works = metric_new(METRIC_HISTOGRAM, "workqueue_work_duration_seconds",
                          "How long in seconds processing an item from workqueue takes.", "name", buckets);
    q->unfinished = metric_new(METRIC_GAUGE, "workqueue_unfinished_work_seconds",
                               "Seconds of work in progress that work_duration has not observed yet.", "name", NULL);
    q->longest = metric_new(METRIC_GAUGE, "workqueue_longest_running_processor_seconds",
                            "How many seconds the longest running processor for workqueue has been running.",
                            "name", NULL);
    register_queue(q);
    return q;
}

static struct entry *find_or_add(struct workqueue *q, const char *key)
{
    struct strmap_entry *at = strmap_at(&q->entries, key);
    if (!at->value)
        at->value = mem_dup(&(struct entry){.key = at->key}, sizeof(struct entry));
    return at->value;
}

static void free_entry(void *entry)
{
    struct entry *e = entry;
    free(e->causes);
    step_end(e->step);
    free(e);
}

/* Forgets an entry that nothing is known of any more. */
static void drop_if_idle(struct workqueue *q, const struct entry *e)
{
    if (!e->queued && !e->working && !e->due_ms && !e->failures)
        free_entry(strmap_remove(&q->entries, e->key));
}

static void *run_worker(void *queue)
{
    struct workqueue *q = queue;
    q->workers.run(q->workers.context);
    pthread_mutex_lock(&q->lock);
    q->threads--;
    pthread_cond_signal(&q->thread_ended);
    pthread_mutex_unlock(&q->lock);
    return NULL;
}

/* --- with the lock held --- */

static void retry_workers(void *queue);

/* Each ready key needs a worker, and the delayed keys need one that watches the clock. If the system
 * has no thread left, the existing workers do the work, and without any it is tried again. */
static void start_missing_workers(struct workqueue *q)
{
    int needed = q->busy + q->depth + (q->delayed.count > 0);
    pthread_t thread;
    while (q->serving < MIN(needed, q->workers.max) && thread_start(&thread, run_worker, q)) {
        pthread_detach(thread);
        q->threads++;
        q->serving++;
    }
    if (needed && q->workers.max && !q->serving && !q->awaits_thread && !q->down &&
        parking_add(-1, time_monotonic_ms() + THREAD_RETRY_MS, retry_workers, q)) {
        q->awaits_thread = true;
        q->threads++; /* so that workqueue_join_workers() waits for the retry */
    }
}

static void retry_workers(void *queue)
{
    struct workqueue *q = queue;
    pthread_mutex_lock(&q->lock);
    q->awaits_thread = false;
    start_missing_workers(q);
    q->threads--;
    pthread_cond_signal(&q->thread_ended);
    pthread_mutex_unlock(&q->lock);
}

static void wake_worker(struct workqueue *q)
{
    start_missing_workers(q);
    pthread_cond_signal(&q->ready);
}

static bool has_spare_worker(const struct workqueue *q)
{
    return q->serving - q->busy > (q->delayed.count > 0);
}

static void metric_depth(struct workqueue *q)
{
    metric_set(q->depth_metric, q->name, q->depth);
}

static void leave_backlog(struct workqueue *q, struct entry *e)
{
    e->in_backlog = false;
    if (q->backlog == e)
        q->backlog = e->next;
}

/* For each key that overtakes the backlog, one of the backlog can no longer be overtaken. */
static void link_ready(struct workqueue *q, struct entry *e)
{
    struct entry ***next_link = q->backlog ? &q->backlog->link : &q->tail;
    e->next = q->backlog;
    e->link = *next_link;
    *e->link = e;
    *next_link = &e->next;
    if (q->backlog)
        leave_backlog(q, q->backlog);
}

static void unlink_ready(struct workqueue *q, struct entry *e)
{
    leave_backlog(q, e);
    *e->link = e->next;
    *(e->next ? &e->next->link : &q->tail) = e->link;
}

static void push_ready(struct workqueue *q, struct entry *e)
{
    e->queued = true;
    link_ready(q, e);
    q->depth++;
    e->since = monotonic_seconds();
    metric_depth(q);
    wake_worker(q);
}

static void add_entry_after(struct workqueue *q, struct entry *e, int64_t delay_ms);

static void push_unless_held(struct workqueue *q, struct entry *e)
{
    int64_t until = strmap_number(&q->holds, e->key, 0), left = until ? until - time_monotonic_ms() : 0;
    if (left > 0)
        add_entry_after(q, e, left);
    else
        push_ready(q, e);
}

static void add_entry(struct workqueue *q, struct entry *e)
{
    if (e->in_backlog) {
        unlink_ready(q, e);
        link_ready(q, e);
    }
    if (e->queued || e->dirty)
        return;
    metric_add(q->adds, q->name, 1);
    if (e->working)
        e->dirty = true;
    else
        push_unless_held(q, e);
}

static void add_entry_after(struct workqueue *q, struct entry *e, int64_t delay_ms)
{
    if (delay_ms <= 0) {
        add_entry(q, e);
        return;
    }
    int64_t due = time_monotonic_ms() + delay_ms;
    if (!q->delayed.count)
        clock_has_jumped(&q->clock); /* earlier jumps concern no key */
    if (!e->due_ms) {
        e->due_ms = due;
        heap_push(&q->delayed, e);
    } else if (due < e->due_ms) {
        e->due_ms = due;
        heap_fix(&q->delayed, e);
    }
    /* One worker must wait for the new earliest time. */
    if (heap_first(&q->delayed) == e)
        wake_worker(q);
}

/* --- the public side --- */

void workqueue_add(struct workqueue *q, const char *key)
{
    pthread_mutex_lock(&q->lock);
    if (!q->down) {
        struct entry *e = find_or_add(q, key);
        span_causes_add(&e->causes);
        add_entry(q, e);
    }
    pthread_mutex_unlock(&q->lock);
}

void workqueue_add_after(struct workqueue *q, const char *key, int64_t delay_ms)
{
    pthread_mutex_lock(&q->lock);
    if (!q->down) {
        struct entry *e = find_or_add(q, key);
        span_causes_add_delivered(&e->causes);
        metric_add(q->retries, q->name, 1); /* as in client-go */
        add_entry_after(q, e, delay_ms);
    }
    pthread_mutex_unlock(&q->lock);
}

void workqueue_add_rate_limited(struct workqueue *q, const char *key)
{
    pthread_mutex_lock(&q->lock);
    if (!q->down) {
        struct entry *e = find_or_add(q, key);
        int64_t delay = backoff_delay(q->base_ms, q->max_ms, e->failures);
        e->failures++;
        span_causes_add(&e->causes);
        metric_add(q->retries, q->name, 1);
        add_entry_after(q, e, delay);
    }
    pthread_mutex_unlock(&q->lock);
}

void workqueue_mark_backlog(struct workqueue *q)
{
    pthread_mutex_lock(&q->lock);
    q->backlog = q->head;
    for (struct entry *e = q->head; e; e = e->next)
        e->in_backlog = true;
    pthread_mutex_unlock(&q->lock);
}

void workqueue_hold(struct workqueue *q, const char *key, int64_t ms)
{
    enum { HOLD_MAX_MS = 1000 };
    if (ms <= 0)
        return;
    int64_t now = time_monotonic_ms(), until = now + (ms < HOLD_MAX_MS ? ms : HOLD_MAX_MS);
    pthread_mutex_lock(&q->lock);
    while (q->holds.count && q->holds.first->number <= now)
        strmap_remove(&q->holds, q->holds.first->key);
    if (until > strmap_number(&q->holds, key, now)) {
        strmap_remove(&q->holds, key); /* so that the oldest holds stay first */
        strmap_at(&q->holds, key)->number = until;
    }
    pthread_mutex_unlock(&q->lock);
}

void workqueue_forget(struct workqueue *q, const char *key)
{
    pthread_mutex_lock(&q->lock);
    struct entry *e = strmap_get(&q->entries, key);
    if (e) {
        e->failures = 0;
        drop_if_idle(q, e);
    }
    pthread_mutex_unlock(&q->lock);
}

int workqueue_retries(struct workqueue *q, const char *key)
{
    pthread_mutex_lock(&q->lock);
    struct entry *e = strmap_get(&q->entries, key);
    int n = e ? e->failures : 0;
    pthread_mutex_unlock(&q->lock);
    return n;
}

void workqueue_start_workers(struct workqueue *q, const struct workqueue_workers *workers)
{
    pthread_mutex_lock(&q->lock);
    q->workers = *workers;
    start_missing_workers(q);
    pthread_mutex_unlock(&q->lock);
}

void workqueue_join_workers(struct workqueue *q)
{
    pthread_mutex_lock(&q->lock);
    while (q->threads)
        pthread_cond_wait(&q->thread_ended, &q->lock);
    pthread_mutex_unlock(&q->lock);
}

char *workqueue_get(struct workqueue *q)
{
    char *key = NULL;
    int64_t idle_since = time_monotonic_ms();
    pthread_mutex_lock(&q->lock);
    for (;;) {
        int64_t now = time_monotonic_ms();
        /* Many delays are the distance to a wall-clock time, and must be computed again. */
        bool jumped = q->delayed.count && clock_has_jumped(&q->clock);
        struct entry *due;
        while ((due = heap_first(&q->delayed)) && !q->down && (jumped || due->due_ms <= now)) {
            heap_remove(&q->delayed, due);
            due->due_ms = 0;
            add_entry(q, due);
        }
        if (q->head || q->down)
            break;
        int64_t until = has_spare_worker(q) ? idle_since + q->workers.idle_ms : INT64_MAX;
        if (until <= now) {
            q->serving--;
            pthread_cond_signal(&q->ready); /* the next one may be spare too */
            break;
        }
        if (due)
            until = MIN(until, MIN(due->due_ms, now + CLOCK_CHECK_MS));
        if (until < INT64_MAX)
            thread_cond_wait_until(&q->ready, &q->lock, until);
        else
            pthread_cond_wait(&q->ready, &q->lock);
    }
    struct entry *e = q->head;
    if (e) {
        unlink_ready(q, e);
        q->depth--;
        metric_depth(q);
        e->queued = false;
        e->working = true;
        q->busy++;
        double now = monotonic_seconds();
        metric_observe(q->waits, q->name, now - e->since);
        e->since = now;
        e->next_working = q->working;
        q->working = e;
        e->step = step_begin("reconcile", q->name, &e->causes);
        key = mem_strdup(e->key);
    }
    /* This worker may have been the one that watched the clock: another takes over. */
    if (q->head || q->delayed.count)
        pthread_cond_signal(&q->ready);
    pthread_mutex_unlock(&q->lock);
    return key;
}

void workqueue_done(struct workqueue *q, const char *key)
{
    pthread_mutex_lock(&q->lock);
    struct entry *e = strmap_get(&q->entries, key);
    struct step *step = NULL;
    if (e && e->working) {
        e->working = false;
        q->busy--;
        struct entry **at = &q->working;
        while (*at != e)
            at = &(*at)->next_working;
        *at = e->next_working;
        step = e->step;
        e->step = NULL;
        metric_observe(q->works, q->name, monotonic_seconds() - e->since);
        if (e->dirty && !q->down) {
            e->dirty = false;
            push_unless_held(q, e);
        } else {
            e->dirty = false;
            drop_if_idle(q, e);
        }
    }
    pthread_mutex_unlock(&q->lock);
    step_end(step);
}

int workqueue_depth(struct workqueue *q)
{
    pthread_mutex_lock(&q->lock);
    int n = q->depth;
    pthread_mutex_unlock(&q->lock);
    return n;
}

void workqueue_shut_down(struct workqueue *q)
{
    pthread_mutex_lock(&q->lock);
    q->down = true;
    pthread_cond_broadcast(&q->ready);
    pthread_mutex_unlock(&q->lock);
}

void workqueue_free(struct workqueue *q)
{
    if (!q)
        return;
    pthread_mutex_lock(&queues_lock);
    struct workqueue **at = &queues;
    while (*at != q)
        at = &(*at)->next;
    *at = q->next;
    pthread_mutex_unlock(&queues_lock);
    strmap_clear(&q->entries, free_entry);
    strmap_clear(&q->holds, NULL);
    heap_clear(&q->delayed);
    free(q->name);
    pthread_mutex_destroy(&q->lock);
    pthread_cond_destroy(&q->ready);
    pthread_cond_destroy(&q->thread_ended);
    free(q);
}
