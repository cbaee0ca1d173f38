/* The libcurl multi loop behind outbound calls. A caller queues a batch of transfers and sleeps
 * until the last is done; until then its calls belong to the loop's thread. That thread starts with
 * the first call and ends after an idle minute, closing the connections that it has kept. */
#include "apiserver/outbound/outbound.h"
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>
#include "apiserver/outbound/transfer.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum {
    IDLE_MS = 60000, /* the thread ends after that, and with it all kept connections */
    CONNECTIONS_KEPT = 64,
};

/* Calls that somebody waits for. */
struct batch {
    pthread_mutex_t mutex;
    pthread_cond_t done;
    size_t left;
};

/* The mutex guards the queue and running. */
static struct {
    pthread_mutex_t mutex;
    struct transfer *queue;
    bool running;
    CURLM *multi;
    struct transfer *waiting; /* for their next attempt; the thread's own */
} loop = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static bool (*wait_begin)(struct error **err);
static void (*wait_end)(void);

void outbound_on_wait(bool (*begin)(struct error **err), void (*end)(void))
{
    wait_begin = begin;
    wait_end = end;
}

static _Thread_local unsigned wait_depth;

bool outbound_wait_begin(struct error **err)
{
    if (!wait_depth && wait_begin && !wait_begin(err))
        return false;
    wait_depth++;
    return true;
}

void outbound_wait_end(void)
{
    if (!--wait_depth && wait_end)
        wait_end();
}

static _Thread_local const char *current_traceparent;

void outbound_set_traceparent(const char *traceparent)
{
    current_traceparent = traceparent;
}

/* --- the thread --- */

/* Wakes the caller after the last call; batch and calls must not be touched from then on. */
static void count_down_batch(struct batch *b)
{
    pthread_mutex_lock(&b->mutex);
    if (--b->left == 0)
        pthread_cond_signal(&b->done);
    pthread_mutex_unlock(&b->mutex);
}

static void add_waiting(struct transfer *t)
{
    t->next = loop.waiting;
    loop.waiting = t;
}

static void finish_transfer(struct transfer *t)
{
    struct batch *b = t->batch;
    free(t->url);
    free(t);
    count_down_batch(b);
}

/* Starts the attempts that are due. Returns the milliseconds until the next one is. */
static int start_due_attempts(const struct libcurl *curl)
{
    int64_t now = time_monotonic_ms(), pause = IDLE_MS;
    struct transfer *list = loop.waiting;
    loop.waiting = NULL;
    for (struct transfer *t = list, *next; t; t = next) {
        next = t->next;
        if (t->start_ms > now) {
            pause = MIN(pause, t->start_ms - now);
            add_waiting(t);
            continue;
        }
        if (t->start_ms >= t->deadline_ms) { /* Retry-After has used up the time */
            transfer_fail(t, "context deadline exceeded");
            finish_transfer(t);
            continue;
        }
        attempt_prepare(t);
        if (curl->multi_add_handle(loop.multi, t->attempt.easy) != CURLM_OK) {
            attempt_finish(t, CURLE_FAILED_INIT);
            finish_transfer(t);
        }
    }
    return (int)pause;
}

/* Takes what was handed over; false when there has been nothing for long and the thread may end. */
static bool take_new(const struct libcurl *curl, bool idle)
{
    pthread_mutex_lock(&loop.mutex);
    struct transfer *list = loop.queue;
    loop.queue = NULL;
    bool ends = !list && idle;
    if (ends)
        loop.running = false;
    CURLM *multi = loop.multi;
    if (ends)
        loop.multi = NULL;
    pthread_mutex_unlock(&loop.mutex);
    if (ends) {
        curl->multi_cleanup(multi);
        return false;
    }
    for (struct transfer *t = list, *next; t; t = next) {
        next = t->next;
        add_waiting(t);
    }
    return true;
}

/* True when an attempt has ended. */
static bool finish_done(const struct libcurl *curl)
{
    bool any = false;
    CURLMsg *m;
    int left;
    while ((m = curl->multi_info_read(loop.multi, &left))) {
        if (m->msg != CURLMSG_DONE)
            continue;
        CURLcode result = m->data.result;
        CURL *easy = m->easy_handle;
        struct transfer *t = NULL;
        curl->easy_getinfo(easy, CURLINFO_PRIVATE, &t);
        curl->multi_remove_handle(loop.multi, easy);
        if (attempt_finish(t, result))
            add_waiting(t);
        else
            finish_transfer(t);
        any = true;
    }
    return any;
}

static void *drive_transfers(void *arg)
{
    const struct libcurl *curl = arg;
    int64_t busy_ms = time_monotonic_ms();
    int running = 0;
    while (take_new(curl, !running && !loop.waiting && time_monotonic_ms() - busy_ms >= IDLE_MS)) {
        int pause_ms = start_due_attempts(curl);
        curl->multi_perform(loop.multi, &running);
        bool finished = finish_done(curl);
        if (running || finished)
            busy_ms = time_monotonic_ms();
        curl->multi_poll(loop.multi, NULL, 0, finished && loop.waiting ? 0 : pause_ms, NULL);
    }
    return NULL;
}

/* With the mutex held. */
static bool start_transfer_thread(const struct libcurl *curl, struct error **err)
{
    pthread_t thread;
    loop.multi = curl->multi_init();
    curl->multi_setopt(loop.multi, CURLMOPT_MAXCONNECTS, (long)CONNECTIONS_KEPT);
    if (!thread_start(&thread, drive_transfers, (void *)(uintptr_t)curl)) {
        curl->multi_cleanup(loop.multi);
        loop.multi = NULL;
        error_setf(err, "cannot start a thread");
        return false;
    }
    pthread_detach(thread);
    return loop.running = true;
}

static bool hand_over(struct outbound_call *calls, size_t count, struct batch *b,
                      struct error **err)
{
    const struct libcurl *curl = libcurl_load(err);
    if (!curl)
        return false;
    pthread_mutex_lock(&loop.mutex);
    bool ok = loop.running || start_transfer_thread(curl, err);
    for (size_t i = 0; ok && i < count; i++) {
        struct transfer *t = mem_alloc(sizeof *t);
        t->call = &calls[i];
        t->batch = b;
        t->curl = curl;
        t->url = mem_strdup(calls[i].url);
        t->deadline_ms = time_monotonic_ms() + calls[i].timeout_ms;
        t->traceparent = current_traceparent;
        t->next = loop.queue;
        loop.queue = t;
    }
    if (ok)
        curl->multi_wakeup(loop.multi);
    pthread_mutex_unlock(&loop.mutex);
    return ok;
}

void outbound_exchange(struct outbound_call *calls, size_t count)
{
    struct batch b = {.left = count};
    cleanup_error struct error *err = NULL;
    if (!count)
        return;
    if (outbound_wait_begin(&err)) {
        pthread_mutex_init(&b.mutex, NULL);
        thread_cond_init(&b.done);
        if (hand_over(calls, count, &b, &err)) {
            pthread_mutex_lock(&b.mutex);
            while (b.left)
                pthread_cond_wait(&b.done, &b.mutex);
            pthread_mutex_unlock(&b.mutex);
        }
        pthread_cond_destroy(&b.done);
        pthread_mutex_destroy(&b.mutex);
        outbound_wait_end();
    }
    for (size_t i = 0; err && i < count; i++)
        error_set(&calls[i].error, err->code, err->reason, "%s", err->message);
}

void outbound_call_clear(struct outbound_call *c)
{
    buf_free(&c->answer);
    free(c->content_type);
    error_free(c->error);
    c->content_type = NULL;
    c->error = NULL;
    c->status = 0;
    c->was_reset = false;
}
