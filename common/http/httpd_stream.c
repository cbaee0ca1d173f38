/* Streamed responses (watches, logs): a bounded queue between any number of writers and the I/O
 * thread of one connection, which sends all that has accumulated at once. A write that overflows
 * the queue kills the stream. Owner and connection each hold a reference; the last one frees it. */
#include <assert.h>
#include <string.h>

#include "common/http/httpd_internal.h"
#include "common/http/httpd_waiting.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

static void chunk_free(struct chunk *c)
{
    if (c->release)
        c->release(c->owner);
    free(c);
}

void httpd_chunks_free(struct chunk *c)
{
    while (c) {
        struct chunk *next = c->next;
        chunk_free(c);
        c = next;
    }
}

struct chunk *httpd_stream_take(struct httpd_stream *s)
{
    struct chunk *c = s->head;
    s->head = s->tail = NULL;
    s->queued = s->offset = s->chunk_count = 0;
    return c;
}

/* Unlocks. */
static void unref_locked(struct httpd_stream *s)
{
    bool last = --s->refs == 0;
    struct chunk *queue = last ? httpd_stream_take(s) : NULL;
    pthread_mutex_unlock(&s->mutex);
    if (!last)
        return;
    httpd_chunks_free(queue);
    pthread_cond_destroy(&s->told.threads);
    pthread_mutex_destroy(&s->mutex);
    free(s);
}

/* With the mutex held. */
static void wake(struct httpd_stream *s)
{
    if (s->sender)
        fiber_wake(s->sender);
    if (s->response)
        s->response->protocol->wake(s->response);
}

/* --- the I/O thread's side --- */

/* Moves what is queued, with the mutex held; done: pieces that are used up. */
static size_t take_bytes(struct httpd_stream *s, char *out, size_t max, struct chunk **done)
{
    size_t n = 0;
    while (s->head && n < max) {
        struct chunk *c = s->head;
        size_t part = c->len - s->offset < max - n ? c->len - s->offset : max - n;
        memcpy(out + n, c->data + s->offset, part);
        n += part;
        s->offset += part;
        s->queued -= part;
        if (s->offset < c->len)
            break;
        s->head = c->next;
        s->chunk_count--;
        if (!s->head)
            s->tail = NULL;
        s->offset = 0;
        c->next = *done;
        *done = c;
    }
    s->sent += n;
    if (!s->head)
        s->reader.kept_up_ms = 0;
    if (n)
        fiber_cond_broadcast(&s->told);
    return n;
}

ssize_t httpd_stream_read(struct httpd_stream *s, char *out, size_t max, bool *finished)
{
    struct chunk *done = NULL;
    pthread_mutex_lock(&s->mutex);
    ssize_t n = s->dead || (s->failed && !s->head) ? -1 : (ssize_t)take_bytes(s, out, max, &done);
    *finished = s->ended && !s->failed && !s->head;
    pthread_mutex_unlock(&s->mutex);
    httpd_chunks_free(done);
    return n;
}

bool httpd_stream_is_cut_off(struct httpd_stream *s)
{
    pthread_mutex_lock(&s->mutex);
    bool dead = s->dead;
    pthread_mutex_unlock(&s->mutex);
    return dead;
}

void httpd_stream_over(struct httpd_stream *s)
{
    pthread_mutex_lock(&s->mutex);
    s->response = NULL;
    s->sender = NULL;
    s->dead = true;
    fiber_cond_broadcast(&s->told);
    struct chunk *queue = httpd_stream_take(s);
    bool tell = !s->ended && s->gone;
    if (tell) {
        s->telling = true;
        s->teller = pthread_self();
    }
    pthread_mutex_unlock(&s->mutex);
    httpd_chunks_free(queue);
    if (tell)
        s->gone(s->userdata);
    pthread_mutex_lock(&s->mutex);
    s->telling = false;
    fiber_cond_broadcast(&s->told);
    unref_locked(s);
}

/* --- the owner's side --- */

struct httpd_stream *httpd_stream_new(size_t max_queued, void (*gone)(void *), void *userdata)
{
    struct httpd_stream *s = mem_alloc(sizeof *s);
    s->refs = 2;
    s->max_queued = max_queued;
    s->gone = gone;
    s->userdata = userdata;
    pthread_mutex_init(&s->mutex, NULL);
    thread_cond_init(&s->told.threads);
    return s;
}

struct httpd_stream *httpd_stream_start(struct httpd_request *r, int status,
                                        const char *content_type, size_t max_queued,
                                        void (*gone)(void *), void *userdata)
{
    struct httpd_response *response = r->response;
    struct httpd_stream *s = httpd_stream_new(max_queued, gone, userdata);
    s->response = response;
    response->stream = s;
    httpd_complete_response(r, status, content_type);
    httpd_request_free(r);
    httpd_send_held(response);
    return s;
}

/* With the mutex held. Returns what was queued. */
static struct chunk *cut_off(struct httpd_stream *s)
{
    s->dead = true;
    fiber_cond_broadcast(&s->told);
    wake(s);
    return httpd_stream_take(s);
}

void httpd_stream_cut_off(struct httpd_stream *s)
{
    pthread_mutex_lock(&s->mutex);
    struct chunk *lost = cut_off(s);
    pthread_mutex_unlock(&s->mutex);
    httpd_chunks_free(lost);
}

static bool enqueue(struct httpd_stream *s, struct chunk *c)
{
    pthread_mutex_lock(&s->mutex);
    assert(!s->ended);
    struct chunk *lost = NULL;
    bool ok = !s->dead;
    if (ok && s->queued + c->len > s->max_queued) {
        ok = false;
        lost = cut_off(s);
    }
    if (ok && c->len) {
        if (s->tail)
            s->tail->next = c;
        else
            s->head = c;
        s->tail = c;
        s->queued += c->len;
        s->chunk_count++;
        if (s->response)
            httpd_budget_note_growth(s->response->connection->loop, c->len);
        wake(s);
        c = NULL;
    }
    pthread_mutex_unlock(&s->mutex);
    if (c)
        chunk_free(c);
    httpd_chunks_free(lost);
    return ok;
}

bool httpd_stream_write(struct httpd_stream *s, const void *p, size_t n)
{
    struct chunk *c = malloc(sizeof *c + n);
    if (!c)
        abort();
    *c = (struct chunk){.data = c->copy, .len = n};
    memcpy(c->copy, p, n);
    return enqueue(s, c);
}

bool httpd_stream_write_wait(struct httpd_stream *s, const void *p, size_t n)
{
    pthread_mutex_lock(&s->mutex);
    bool ok = true;
    /* The chunks count too, or a million single bytes would hold fifty times as much memory. */
    while (ok && !s->dead && s->queued &&
           s->queued + s->chunk_count * sizeof(struct chunk) + n > s->max_queued)
        ok = fiber_cond_wait(&s->told, &s->mutex, INT64_MAX);
    ok &= !s->dead;
    pthread_mutex_unlock(&s->mutex);
    return ok && httpd_stream_write(s, p, n);
}

bool httpd_stream_wait_below(struct httpd_stream *s, size_t bytes, int64_t until_ms)
{
    pthread_mutex_lock(&s->mutex);
    while (!s->dead && s->queued >= bytes && time_monotonic_ms() < until_ms)
        thread_cond_wait_until(&s->told.threads, &s->mutex, until_ms);
    bool below = s->queued < bytes;
    pthread_mutex_unlock(&s->mutex);
    return below;
}

bool httpd_stream_write_shared(struct httpd_stream *s, const void *p, size_t n,
                               void (*release)(void *), void *owner)
{
    struct chunk *c = mem_alloc(sizeof *c);
    *c = (struct chunk){.data = p, .len = n, .release = release, .owner = owner};
    return enqueue(s, c);
}

void httpd_stream_fail(struct httpd_stream *s)
{
    pthread_mutex_lock(&s->mutex);
    s->failed = true;
    pthread_mutex_unlock(&s->mutex);
}

void httpd_stream_end(struct httpd_stream *s)
{
    pthread_mutex_lock(&s->mutex);
    assert(!s->ended);
    s->ended = true;
    wake(s);
    /* The owner frees what gone() uses next. */
    while (s->telling && !pthread_equal(s->teller, pthread_self()))
        pthread_cond_wait(&s->told.threads, &s->mutex);
    unref_locked(s);
}
