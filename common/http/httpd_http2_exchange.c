/* The life of an HTTP/2 exchange, and how other threads pass it back to the I/O thread. An exchange
 * is never freed inside a callback of nghttp2, and never while a handler has it: it is scheduled
 * instead, and freed when its turn comes. */
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/http/httpd_http2.h"

static void schedule(struct http2_exchange *x, bool answered)
{
    struct http2_session *s = x->session;
    struct httpd_connection *c = s->connection;
    pthread_mutex_lock(&c->mutex);
    x->is_answered |= answered;
    if (!x->is_ready) {
        x->is_ready = true;
        TAILQ_INSERT_TAIL(&s->ready, x, in_ready);
        if (!httpd_on_thread_of(c) || !s->in_step)
            httpd_look(c);
    }
    pthread_mutex_unlock(&c->mutex);
}

void http2_exchange_schedule(struct http2_exchange *x)
{
    schedule(x, false);
}

static void send_response(struct httpd_response *response)
{
    schedule((struct http2_exchange *)response, true);
}

static void wake_response(struct httpd_response *response)
{
    schedule((struct http2_exchange *)response, false);
}

struct http2_exchange *http2_exchange_new(struct http2_session *s, int32_t id)
{
    static const struct httpd_protocol protocol = {.send = send_response, .wake = wake_response};
    struct http2_exchange *x = mem_alloc(sizeof *x);
    x->response.protocol = &protocol;
    x->response.connection = s->connection;
    x->request = httpd_request_new(&x->response);
    x->request->method = x->method;
    x->session = s;
    x->id = id;
    x->active_ms = time_monotonic_ms();
    LIST_INSERT_HEAD(&s->exchanges, x, in_session);
    s->exchange_count++;
    return x;
}

void http2_exchange_reset(struct http2_exchange *x)
{
    if (!x->id)
        return;
    /* A refused stream tells the client that it may safely send the request again. */
    uint32_t code =
        x->state == EXCHANGE_RECEIVING ? NGHTTP2_REFUSED_STREAM : NGHTTP2_INTERNAL_ERROR;
    nghttp2_session_set_stream_user_data(x->session->nghttp2, x->id, NULL);
    nghttp2_submit_rst_stream(x->session->nghttp2, NGHTTP2_FLAG_NONE, x->id, code);
    x->session->has_output = true;
    x->id = 0;
}

/* Takes the exchange off the `ready` list. Returns false while a handler has it; that handler is
 * notified if the stream has been closed. */
static bool unschedule(struct http2_exchange *x)
{
    struct http2_session *s = x->session;
    pthread_mutex_lock(&s->connection->mutex);
    if (x->is_ready)
        TAILQ_REMOVE(&s->ready, x, in_ready);
    x->is_ready = false;
    bool is_ours = x->state != EXCHANGE_HANDLING || x->is_answered;
    if (!x->id)
        httpd_note_abandoned(&x->response);
    pthread_mutex_unlock(&s->connection->mutex);
    if (!x->id)
        httpd_upload_end(&x->response, false);
    return is_ours;
}

void http2_exchange_close(struct http2_exchange *x)
{
    struct http2_session *s = x->session;
    http2_exchange_reset(x);
    httpd_response_clear(&x->response); /* from here on, no writer can schedule it */
    unschedule(x);
    LIST_REMOVE(x, in_session);
    if (--s->exchange_count == 0)
        s->connection->active_ms = time_monotonic_ms();
    httpd_request_free(x->request);
    buf_free(&x->authority);
    buf_free(&x->cookies);
    free(x);
}

static struct http2_exchange *first_ready(struct http2_session *s)
{
    pthread_mutex_lock(&s->connection->mutex);
    struct http2_exchange *x = TAILQ_FIRST(&s->ready);
    pthread_mutex_unlock(&s->connection->mutex);
    return x;
}

bool http2_run_ready(struct http2_session *s)
{
    /* The turns are limited because a busy writer schedules its exchange again and again. */
    unsigned turns = s->exchange_count;
    for (struct http2_exchange *x; (x = first_ready(s)); turns--) {
        if (!turns)
            return true;
        bool is_ours = unschedule(x);
        if (x->response.upload) {
            size_t used = httpd_upload_collect_used(x->response.upload);
            nghttp2_session_consume_stream(s->nghttp2, x->id, used);
            s->has_output = true;
        }
        if (!is_ours)
            continue;
        if (x->id && x->state == EXCHANGE_RECEIVING)
            http2_await_body(x);
        else if (!x->id || !http2_respond(x))
            http2_exchange_close(x);
    }
    return false;
}

static bool is_late(const struct http2_exchange *x, int64_t now_ms)
{
    const struct httpd *h = x->session->connection->loop->server;
    if (x->state == EXCHANGE_HANDLING)
        return false;
    if (x->state == EXCHANGE_RECEIVING)
        return atomic_load(&h->ending) || httpd_read_timed_out(h, now_ms - x->active_ms);
    return x->response.stream ? atomic_load(&h->ending)
                              : httpd_idle_timed_out(h, now_ms - x->active_ms);
}

void http2_close_late_exchanges(struct http2_session *s, int64_t now_ms)
{
    for (struct http2_exchange *x = LIST_FIRST(&s->exchanges), *next; x; x = next) {
        next = LIST_NEXT(x, in_session);
        if (is_late(x, now_ms)) {
            http2_exchange_close(x);
            httpd_look(s->connection);
        }
    }
}

void http2_drop_exchanges(struct http2_session *s)
{
    for (struct http2_exchange *x = LIST_FIRST(&s->exchanges), *next; x; x = next) {
        next = LIST_NEXT(x, in_session);
        x->id = 0;
        if (unschedule(x))
            http2_exchange_close(x);
    }
}
