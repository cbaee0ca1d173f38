/* Threads for requests that must wait for something: a bounded pool, started as needed, and threads
 * of their own for the few that wait longer, such as for a large cache.
 *
 * There are more seats than workers, so requests wait for a worker in one lane for each priority
 * level, and the lanes take turns. */
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <time.h>

#include "apiserver/server/server.h"
#include "apiserver/server/shares.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

#define LANES        32
#define QUEUE_MAX    4096 /* in a lane; streams have their own limit */
#define LONG_MAX_RUN 256
#define IDLE_SECONDS 30
#define OUTSIDE_MAX  1024 /* wait for servers that are not ours */

struct worker {
    struct workers *pool;
    sem_t wake;
    struct server_request *work; /* given to it */
    struct worker *below; /* while idle, or ended */
};

struct lane {
    struct server_request *head, *tail;
    unsigned length;
};

/* Who became idle last is woken first: its memory is still in the processor's caches, and those
 * that are not needed any more end one by one. */
struct workers {
    pthread_mutex_t mutex;
    pthread_cond_t ended;
    struct lane lanes[LANES];
    unsigned last_lane;
    struct worker *idle;
    unsigned queued, threads, max, lasting;
    unsigned outside, lasting_outside; /* of these: their places are for others meanwhile */
    bool stopping;
    struct worker *ended_workers; /* for new threads: somebody may be about to wake the old */
};

/* Which of the two kinds this thread is; both NULL: somebody else's. */
static _Thread_local struct workers *working, *lasting;
static _Thread_local struct {
    const struct server_request *request; /* only compared: it may have been freed */
    int64_t left_us, outside_us;
    const struct api_request *relayed; /* the same request, if it is one; valid while it waits */
    struct share *share;
} current;

/* Seats limit how many other requests of one client wait, but streams have none. */
static struct shared_limit waiting_streams = SHARED_LIMIT("streams waiting for webhooks", OUTSIDE_MAX);

static void serve(struct server_request *q)
{
    current.request = q;
    current.outside_us = 0;
    current.relayed = q->stream_share ? &q->pub : NULL;
    q->work(q);
    current.request = NULL;
}

int64_t workers_outside_us(const struct server_request *q)
{
    return current.request == q ? current.outside_us : 0;
}

struct workers *workers_start(unsigned max)
{
    /* Never freed: who brought the last request may still be about to wake somebody when all has
     * ended. */
    struct workers *w = mem_alloc(sizeof *w);
    pthread_mutex_init(&w->mutex, NULL);
    pthread_cond_init(&w->ended, NULL);
    w->max = max;
    return w;
}

static bool start_thread(void *(*fn)(void *), void *arg)
{
    pthread_attr_t attr;
    pthread_attr_init(&attr);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    pthread_t t;
    int rc = pthread_create(&t, &attr, fn, arg);
    pthread_attr_destroy(&attr);
    if (rc)
        log_error("Cannot start a thread", "errno", log_int(rc));
    return !rc;
}

/* With the mutex held. */
static void wait_for_work(struct workers *w, struct worker *self)
{
    int64_t until = time_monotonic_ms() + IDLE_SECONDS * 1000;
    self->below = w->idle;
    w->idle = self;
    bool late = false;
    while (!self->work && !w->stopping && !late) {
        pthread_mutex_unlock(&w->mutex);
        late = !thread_sem_wait_until(&self->wake, until);
        pthread_mutex_lock(&w->mutex);
    }
    if (self->work)
        return; /* the thread that gave the work took this worker off the idle list */
    struct worker **link = &w->idle;
    while (*link != self)
        link = &(*link)->below;
    *link = self->below;
}

static struct server_request *next_request(struct workers *w, struct worker *self)
{
    if (w->threads - w->outside > w->max) /* others have taken its place */
        return NULL;
    if (!w->queued)
        wait_for_work(w, self);
    struct server_request *q = self->work;
    self->work = NULL;
    while (!q && w->queued) {
        struct lane *lane = &w->lanes[++w->last_lane % LANES];
        q = lane->head;
        if (!q)
            continue;
        lane->head = q->next;
        lane->length--;
        w->queued--;
    }
    return q;
}

static void *run_worker(void *arg)
{
    struct worker *self = arg;
    struct workers *w = working = self->pool;
    pthread_mutex_lock(&w->mutex);
    for (struct server_request *q; (q = next_request(w, self));) {
        pthread_mutex_unlock(&w->mutex);
        serve(q);
        pthread_mutex_lock(&w->mutex);
    }
    self->below = w->ended_workers;
    w->ended_workers = self;
    w->threads--;
    pthread_cond_broadcast(&w->ended);
    pthread_mutex_unlock(&w->mutex);
    return NULL;
}

/* With the mutex held: one more begins by looking at the queue. */
static bool start_worker(struct workers *w)
{
    struct worker *fresh = w->ended_workers;
    if (!fresh) {
        fresh = w->ended_workers = mem_alloc(sizeof *fresh);
        fresh->pool = w;
        sem_init(&fresh->wake, 0, 0);
    }
    if (!start_thread(run_worker, fresh))
        return false;
    w->ended_workers = fresh->below;
    w->threads++;
    return true;
}

bool workers_add(struct workers *w, struct server_request *q)
{
    return workers_add_to_lane(w, q, q->ticket.level_number);
}

bool workers_add_to_lane(struct workers *w, struct server_request *q, unsigned number)
{
    pthread_mutex_lock(&w->mutex);
    struct lane *lane = &w->lanes[number % LANES];
    bool ok = !w->stopping && (lane->length < QUEUE_MAX || q->stream_share);
    struct worker *idle = ok ? w->idle : NULL;
    if (ok && !idle && w->threads - w->outside < w->max)
        ok = start_worker(w) || w->threads;
    if (idle) {
        w->idle = idle->below;
        idle->work = q;
    } else if (ok) {
        q->next = NULL;
        if (lane->head)
            lane->tail->next = q;
        else
            lane->head = q;
        lane->tail = q;
        lane->length++;
        w->queued++;
    }
    pthread_mutex_unlock(&w->mutex);
    if (idle)
        sem_post(&idle->wake); /* it finds the mutex free */
    return ok;
}

static void *run_long(void *arg)
{
    struct server_request *q = arg;
    struct workers *w = lasting = q->server->workers;
    serve(q);
    pthread_mutex_lock(&w->mutex);
    w->lasting--;
    pthread_cond_broadcast(&w->ended);
    pthread_mutex_unlock(&w->mutex);
    return NULL;
}

bool workers_add_long(struct workers *w, struct server_request *q)
{
    pthread_mutex_lock(&w->mutex);
    bool ok = !w->stopping && w->lasting - w->lasting_outside < LONG_MAX_RUN;
    w->lasting += ok;
    pthread_mutex_unlock(&w->mutex);
    if (!ok || start_thread(run_long, q))
        return ok;
    pthread_mutex_lock(&w->mutex);
    w->lasting--;
    pthread_mutex_unlock(&w->mutex);
    return false;
}

bool workers_leave(struct error **err)
{
    struct workers *w = working ? working : lasting;
    if (!w)
        return true;
    current.share = current.relayed ? share_take(&waiting_streams, current.relayed, 1, err) : NULL;
    if (current.relayed && !current.share)
        return false;
    current.left_us = time_monotonic_us();
    pthread_mutex_lock(&w->mutex);
    bool ok = w->outside + w->lasting_outside < OUTSIDE_MAX;
    if (ok)
        *(working ? &w->outside : &w->lasting_outside) += 1;
    if (ok && w->queued && w->threads - w->outside < w->max)
        start_worker(w);
    pthread_mutex_unlock(&w->mutex);
    if (ok)
        return true;
    share_release(current.share);
    error_set(err, 429, "TooManyRequests",
              "the server has too many requests that wait for webhooks and has asked us to try again later");
    return false;
}

void workers_return(void)
{
    struct workers *w = working ? working : lasting;
    if (!w)
        return;
    share_release(current.share);
    current.outside_us += time_monotonic_us() - current.left_us;
    pthread_mutex_lock(&w->mutex);
    *(working ? &w->outside : &w->lasting_outside) -= 1;
    pthread_mutex_unlock(&w->mutex);
}

void workers_stop(struct workers *w)
{
    if (!w)
        return;
    pthread_mutex_lock(&w->mutex);
    w->stopping = true;
    for (struct worker *i = w->idle; i; i = i->below)
        sem_post(&i->wake);
    while (w->threads || w->lasting)
        pthread_cond_wait(&w->ended, &w->mutex);
    pthread_mutex_unlock(&w->mutex);
}
