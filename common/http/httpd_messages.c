/* Streams sent as WebSocket messages. Writers fill the same queue as for a chunked answer; a fiber
 * of the stream's own has the upgraded connection, frames what is queued and sends it. It also
 * answers pings and close frames; the client's messages are dropped. */
#include <poll.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/http/httpd_internal.h"
#include "common/base/mem.h"
#include "common/http/websocket.h"

enum { AHEAD_MAX = 64 * 1024, STATUS_NORMAL = 1000, STATUS_ERROR = 1011 };

struct sender {
    struct httpd_stream *stream;
    struct websocket client;
    struct buf message; /* begun */
    struct buf out;     /* frames; those before `sent` have gone */
    size_t sent;
    size_t offered; /* to a write that was put off and must be repeated */
    bool closing;   /* the close frame is in out */
    bool over;
};

bool httpd_wants_websocket(const struct httpd_request *r)
{
    const char *protocol = httpd_header(r, "Upgrade"), *values[8];
    if (!protocol || strcasecmp(protocol, "websocket") != 0 ||
        !httpd_header(r, "Sec-WebSocket-Key"))
        return false;
    size_t n = httpd_header_all(r, "Connection", values, ARRAY_LEN(values));
    for (size_t i = 0; i < n && i < ARRAY_LEN(values); i++)
        if (strcasestr(values[i], "upgrade"))
            return true;
    return false;
}

static void add_chunk(struct sender *x, const struct chunk *c)
{
    switch (x->stream->messages) {
    case HTTPD_BINARY:
        websocket_frame(&x->out, WEBSOCKET_BINARY, c->data, c->len);
        return;
    case HTTPD_BASE64:
        buf_add_base64(&x->message, c->data, c->len);
        break;
    case HTTPD_LINES:
        buf_add(&x->message, c->data, c->len);
        if (c->data[c->len - 1] != '\n')
            return;
        x->message.len--;
        break;
    }
    websocket_frame(&x->out, WEBSOCKET_TEXT, x->message.data, x->message.len);
    buf_clear(&x->message);
}

/* What is queued becomes frames, unless enough wait to be sent: then the queue's bound counts. */
static void take_chunks(struct sender *x)
{
    struct httpd_stream *s = x->stream;
    bool full = x->out.len - x->sent > AHEAD_MAX || x->closing;
    pthread_mutex_lock(&s->mutex);
    x->over |= s->dead;
    struct chunk *all = full ? NULL : httpd_stream_take(s);
    bool ended = s->ended && !full, failed = s->failed;
    if (all)
        fiber_cond_broadcast(&s->told);
    pthread_mutex_unlock(&s->mutex);
    for (const struct chunk *c = all; c; c = c->next)
        add_chunk(x, c);
    httpd_chunks_free(all);
    if (ended) {
        x->closing = true;
        websocket_close_frame(&x->out, failed ? STATUS_ERROR : STATUS_NORMAL);
    }
}

/* False: not now. */
static bool send_some(struct sender *x)
{
    while (x->sent < x->out.len && !x->over) {
        size_t len = x->offered ? x->offered : x->out.len - x->sent;
        ssize_t n = httpd_upgrade_write(x->stream->upgrade, x->out.data + x->sent, len);
        if (n == HTTPD_UPGRADE_LATER) {
            x->offered = len;
            return false;
        }
        x->offered = 0;
        x->over = n == HTTPD_UPGRADE_OVER;
        x->sent += x->over ? 0 : (size_t)n;
    }
    x->sent = 0;
    buf_free(&x->out);
    return true;
}

static void ignore(void *ctx, const void *p, size_t n, bool begins)
{
    (void)ctx, (void)p, (void)n, (void)begins;
}

static void receive(struct sender *x)
{
    char bytes[4096];
    while (!x->over && fiber_yield()) {
        ssize_t n = httpd_upgrade_read(x->stream->upgrade, bytes, sizeof bytes);
        if (n == HTTPD_UPGRADE_LATER)
            return;
        x->over = n == HTTPD_UPGRADE_OVER;
        if (x->over)
            return;
        cleanup_buf struct buf reply = {0};
        bool goes_on = websocket_feed(&x->client, bytes, (size_t)n, ignore, NULL, &reply);
        if (reply.len &&
            x->out.len - x->sent <= AHEAD_MAX) /* who pings without reading gets no more */
            buf_add(&x->out, reply.data, reply.len);
        if (!goes_on) {
            send_some(x);
            x->over = true;
        }
    }
}

static void run_sender(void *arg)
{
    struct sender x = {.stream = arg};
    struct httpd_stream *s = x.stream;
    struct httpd_upgrade *u = s->upgrade;
    pthread_mutex_lock(&s->mutex);
    s->sender = fiber_current();
    pthread_mutex_unlock(&s->mutex);
    x.over = !u;
    if (s->messages != HTTPD_LINES)
        websocket_frame(&x.out, s->messages == HTTPD_BINARY ? WEBSOCKET_BINARY : WEBSOCKET_TEXT, "",
                        0);
    while (!x.over) {
        receive(&x);
        bool was_full = x.out.len - x.sent > AHEAD_MAX;
        take_chunks(&x);
        bool all = send_some(&x);
        if (x.over || (all && x.closing))
            break;
        if (all && was_full)
            continue; /* the queue was left alone, and its wake-up may be spent */
        struct pollfd p = {.fd = httpd_upgrade_fd(u), .events = POLLIN | (all ? 0 : POLLOUT)};
        fiber_suspend(&p, 1, INT64_MAX);
    }
    buf_free(&x.message);
    buf_free(&x.out);
    httpd_stream_over(s); /* before the end of the upgrade, for which a stopping server waits */
    if (u && x.over && !x.client.closed)
        httpd_upgrade_abort(u);
    else if (u)
        httpd_upgrade_end(u);
}

struct httpd_stream *httpd_messages_start(struct httpd_request *r, enum httpd_messages messages,
                                          const char *protocol, size_t max_queued,
                                          void (*gone)(void *), void *userdata)
{
    struct httpd_stream *s = httpd_stream_new(max_queued, gone, userdata);
    s->messages = messages;
    cleanup_buf struct buf accept = {0};
    const char *key = httpd_header(r, "Sec-WebSocket-Key");
    websocket_accept(&accept, key ? key : "");
    httpd_add_header(r, "Upgrade", "websocket");
    httpd_add_header(r, "Sec-WebSocket-Accept", buf_str(&accept));
    if (protocol)
        httpd_add_header(r, "Sec-WebSocket-Protocol", protocol);
    s->upgrade = httpd_upgrade(r); /* NULL: the client left */
    if (!fiber_start(run_sender, s)) {
        struct httpd_upgrade *u = s->upgrade;
        httpd_stream_over(s);
        if (u)
            httpd_upgrade_end(u);
    }
    return s;
}
