/* Proxies an upgraded connection: replays the request to the next server, passes its answer back
 * and, after a 101, relays both directions in one poll loop. "Up" is from the client to the server.
 * A side is read only when its earlier bytes are written, so a slow receiver slows the sender. */
#include "common/http/tunnel.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "common/base/buf.h"
#include "common/base/fiber.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/http/websocket.h"

enum {
    CONNECT_TIMEOUT_MS = 10000, /* as Go's default for a TLS handshake */
    ANSWER_TIMEOUT_MS = 60000, /* the default of --request-timeout */
    LAST_WORDS_MS = 10000, /* for bytes under way when the other side has ended */
    HUNG_UP_MS = 2000, /* for a server to take more of what a client sent before it left */
    HEADER_MAX = 16 * 1024,
    BODY_MAX = 64 * 1024,
    PIECE = 32 * 1024,
    WAITING_MAX = 1024 * 1024, /* answers to pings that the client does not take */
};

struct tunnel {
    struct connection *to;
    int status;
    struct buf header; /* of the answer */
    struct buf rest;   /* what came behind it */
    size_t header_len;
    struct tunnel_codec *codec; /* not owned; NULL: none */
};

static void tunnel_free(struct tunnel *t)
{
    if (!t)
        return;
    connection_close(t->to);
    buf_free(&t->header);
    buf_free(&t->rest);
    free(t);
}

/* --- the other server --- */

enum io { IO_DONE, IO_LATER, IO_ENDED };

static enum io io_result(ssize_t result, size_t *n)
{
    *n = result > 0 ? (size_t)result : 0;
    return result > 0 ? IO_DONE : result < 0 ? IO_ENDED : IO_LATER;
}

static enum io upstream_read(struct tunnel *t, char *p, size_t max, size_t *n)
{
    return io_result(connection_read(t->to, p, max), n);
}

static enum io upstream_write(struct tunnel *t, const char *p, size_t len, size_t *n)
{
    return io_result(connection_write(t->to, p, len), n);
}

static bool wait_for(const struct tunnel *t, enum connection_direction direction,
                     int64_t deadline_ms)
{
    return connection_wait(t->to, direction, deadline_ms, -1) == CONNECTION_READY;
}

/* --- the request --- */

bool tunnel_wanted(const struct httpd_request *r)
{
    const char *values[8];
    size_t n = httpd_header_all(r, "Connection", values, ARRAY_LEN(values));
    bool upgrade = false;
    for (size_t i = 0; i < n && i < ARRAY_LEN(values); i++)
        upgrade |= strcasestr(values[i], "upgrade") != NULL;
    const char *protocol = httpd_header(r, "Upgrade");
    return upgrade && protocol && *protocol;
}

void tunnel_protocols(const struct httpd_request *r, const char *separator, struct buf *out)
{
    static const char token[] = "base64url.bearer.authorization.k8s.io.";
    const char *values[16];
    size_t n = httpd_header_all(r, "Sec-WebSocket-Protocol", values, ARRAY_LEN(values));
    for (size_t i = 0; i < n && i < ARRAY_LEN(values); i++) {
        cleanup_free char *copy = mem_strdup(values[i]);
        char *save = NULL;
        for (char *p = strtok_r(copy, ", ", &save); p; p = strtok_r(NULL, ", ", &save))
            if (strncmp(p, token, sizeof token - 1) != 0)
                buf_printf(out, "%s%s", out->len ? separator : "", p);
    }
}

static void write_request(const struct httpd_request *r, const struct tunnel_target *to,
                          struct buf *b)
{
    static const char *const passed[] = {"Upgrade", "X-Stream-Protocol-Version",
                                         "Sec-WebSocket-Key", "Sec-WebSocket-Version"};
    const char *values[16], *host = strstr(to->server, "://");
    buf_printf(b, "%s %s HTTP/1.1\r\nHost: %s\r\nConnection: Upgrade\r\n", httpd_method(r),
               to->path, host ? host + 3 : to->server);
    if (strcmp(httpd_method(r), "GET") != 0)
        buf_adds(b, "Content-Length: 0\r\n");
    if (to->headers)
        buf_adds(b, to->headers);
    if (to->codec) {
        buf_printf(b, "Upgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: %s\r\n\r\n",
                   to->codec->asked);
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(passed); i++) {
        size_t n = httpd_header_all(r, passed[i], values, ARRAY_LEN(values));
        for (size_t k = 0; k < n && k < ARRAY_LEN(values); k++)
            buf_printf(b, "%s: %s\r\n", passed[i], values[k]);
    }
    cleanup_buf struct buf protocols = {0};
    tunnel_protocols(r, ", ", &protocols);
    if (protocols.len)
        buf_printf(b, "Sec-WebSocket-Protocol: %s\r\n", buf_str(&protocols));
    buf_adds(b, "\r\n");
}

static bool send_all(struct tunnel *t, const char *p, size_t len, int64_t deadline_ms)
{
    while (len) {
        size_t n = 0;
        enum io io = upstream_write(t, p, len, &n);
        if (io == IO_ENDED || (io == IO_LATER && !wait_for(t, CONNECTION_WRITE, deadline_ms)))
            return false;
        p += n;
        len -= n;
    }
    return true;
}

/* --- the answer --- */

static enum io read_more(struct tunnel *t, struct buf *into, int64_t deadline_ms)
{
    char piece[4096];
    for (;;) {
        size_t n = 0;
        enum io io = upstream_read(t, piece, sizeof piece, &n);
        if (io == IO_DONE)
            buf_add(into, piece, n);
        if (io != IO_LATER)
            return io;
        if (!wait_for(t, CONNECTION_READ, deadline_ms))
            return IO_LATER;
    }
}

/* Calls fn with each header line, taken apart in place. */
static void each_header(char *text, void (*fn)(void *ctx, const char *name, const char *value),
                        void *ctx)
{
    char *save = NULL, *line = strtok_r(text, "\r\n", &save); /* the status line */
    while (line && (line = strtok_r(NULL, "\r\n", &save))) {
        char *value = strchr(line, ':');
        if (!value)
            continue;
        *value++ = 0;
        fn(ctx, line, value + strspn(value, " \t"));
    }
}

struct answer {
    struct httpd_request *request; /* gets the headers of a 101 */
    long length;                   /* -1: not told */
    char type[128];
};

static void look_at_header(void *ctx, const char *name, const char *value)
{
    struct answer *a = ctx;
    if (!strcasecmp(name, "Content-Length"))
        a->length = strtol(value, NULL, 10);
    else if (!strcasecmp(name, "Content-Type"))
        snprintf(a->type, sizeof a->type, "%s", value);
    if (a->request &&
        (!strcasecmp(name, "Upgrade") || !strcasecmp(name, "X-Stream-Protocol-Version") ||
         !strncasecmp(name, "Sec-WebSocket-", 14)))
        httpd_add_header(a->request, name, value);
}

static struct answer read_headers(const struct tunnel *t, struct httpd_request *request)
{
    struct answer a = {.request = request, .length = -1};
    cleanup_free char *text = mem_strndup(t->header.data, t->header_len);
    each_header(text, look_at_header, &a);
    return a;
}

static bool read_answer(struct tunnel *t, struct error **err)
{
    int64_t deadline = time_monotonic_ms() + ANSWER_TIMEOUT_MS;
    const char *end;
    while (!t->header.len || !(end = strstr(t->header.data, "\r\n\r\n"))) {
        enum io io = t->header.len < HEADER_MAX ? read_more(t, &t->header, deadline) : IO_ENDED;
        if (io != IO_DONE) {
            error_setf(err, io == IO_LATER  ? "timeout awaiting response headers"
                            : t->header.len ? "malformed HTTP response"
                                            : "unexpected EOF");
            return false;
        }
    }
    t->header_len = (size_t)(end - t->header.data) + 4;
    buf_add(&t->rest, t->header.data + t->header_len, t->header.len - t->header_len);
    if (sscanf(t->header.data, "HTTP/1.%*1[01] %3d", &t->status) != 1 || t->status < 101) {
        error_setf(err, "malformed HTTP response");
        return false;
    }
    if (t->status == 101)
        return true;
    long length = read_headers(t, NULL).length;
    /* Without a length it ends with the connection, or when nothing more comes. */
    if (length < 0)
        deadline = time_monotonic_ms() + 2000;
    while ((length < 0 || t->rest.len < (size_t)length) && t->rest.len < BODY_MAX &&
           read_more(t, &t->rest, deadline) == IO_DONE)
        ;
    return true;
}

struct tunnel *tunnel_open(const struct httpd_request *r, const struct tunnel_target *to,
                           struct error **err)
{
    struct tunnel *t = mem_alloc(sizeof *t);
    t->codec = to->codec;
    cleanup_buf struct buf request = {0};
    write_request(r, to, &request);
    t->to = connection_open(to->server, to->tls, CONNECT_TIMEOUT_MS, -1, err);
    bool ok = t->to != NULL;
    if (ok && !send_all(t, request.data, request.len, time_monotonic_ms() + ANSWER_TIMEOUT_MS)) {
        error_setf(err, "write to %s: connection lost", to->server);
        ok = false;
    }
    if (ok && read_answer(t, err))
        return t;
    tunnel_free(t);
    return NULL;
}

int tunnel_status(const struct tunnel *t)
{
    return t->status;
}

/* --- relaying --- */

/* Bytes on their way in one direction. */
struct flow {
    struct buf out; /* from `at` on */
    size_t at;
    bool ended; /* its source has */
};
struct relay {
    struct tunnel *t;
    struct httpd_upgrade *client;
    struct flow up, down;
    bool client_hung_up; /* although not all that it sent has been read */
};

static bool waits(const struct flow *f)
{
    return f->at < f->out.len;
}

static enum io client_result(ssize_t result, size_t *n)
{
    *n = result > 0 ? (size_t)result : 0;
    return result == HTTPD_UPGRADE_LATER  ? IO_LATER
           : result == HTTPD_UPGRADE_OVER ? IO_ENDED
                                          : IO_DONE;
}

static enum io client_read(struct httpd_upgrade *u, char *p, size_t max, size_t *n)
{
    return client_result(httpd_upgrade_read(u, p, max), n);
}

static enum io client_write(struct httpd_upgrade *u, const char *p, size_t len, size_t *n)
{
    return client_result(httpd_upgrade_write(u, p, len), n);
}

/* What the server said, translated. */
static void take_down(struct relay *r, const char *p, size_t n)
{
    struct tunnel_codec *c = r->t->codec;
    if (n && c)
        r->down.ended |= !c->from_server(c, p, n, &r->up.out, &r->down.out);
    else if (n)
        buf_add(&r->down.out, p, n);
    if (c && r->down.ended)
        c->server_ended(c, &r->down.out);
}

static void take_up(struct relay *r, const char *p, size_t n)
{
    struct tunnel_codec *c = r->t->codec;
    if (n && c)
        r->up.ended |= !c->from_client(c, p, n, &r->up.out, &r->down.out);
    else if (n)
        buf_add(&r->up.out, p, n);
}

/* Is something to be read for f? */
static bool wants(const struct relay *r, const struct flow *f)
{
    struct tunnel_codec *c = r->t->codec;
    return !waits(f) && !f->ended && (f != &r->up || !c || !c->is_ready || c->is_ready(c));
}

/* More from the source of f. Not inlined, so that a waiting fiber does not keep the buffer. */
static __attribute__((noinline)) bool fetch(struct relay *r, struct flow *f)
{
    bool up = f == &r->up;
    size_t n = 0;
    char piece[PIECE];
    enum io io = up ? client_read(r->client, piece, PIECE, &n) : upstream_read(r->t, piece, PIECE, &n);
    f->ended = io == IO_ENDED;
    (up ? take_up : take_down)(r, piece, n);
    return io != IO_LATER;
}

/* True when something moved; *over when nobody takes the bytes any more. */
static bool advance(struct relay *r, struct flow *f, bool *over)
{
    bool up = f == &r->up, moved = false;
    if (wants(r, f))
        moved = fetch(r, f);
    if (waits(f)) {
        size_t n = 0;
        const char *p = f->out.data + f->at;
        enum io io = up ? upstream_write(r->t, p, f->out.len - f->at, &n)
                        : client_write(r->client, p, f->out.len - f->at, &n);
        /* A server that has closed takes no more input, but its last words are still to be read. */
        if (up && io == IO_ENDED)
            n = f->out.len - f->at;
        f->at += n;
        moved |= n > 0;
        *over |= (!up && io == IO_ENDED) || f->out.len - f->at > WAITING_MAX;
    }
    if (f->at && !waits(f)) {
        buf_free(&f->out);
        f->at = 0;
    }
    *over |= f->ended && !waits(f);
    return moved;
}

/* Neither SPDY nor WebSocket uses TCP's half-close: who ends one direction has said all, and wants
 * to hear no more; what is under way from him is still passed on. */
static void relay_run(struct relay *r)
{
    for (bool over = false; !over && fiber_yield();) {
        bool moved = advance(r, &r->up, &over);
        moved |= advance(r, &r->down, &over);
        if (moved || over)
            continue;
        bool ending = r->up.ended || r->down.ended;
        int patience_ms = r->client_hung_up ? HUNG_UP_MS : ending ? LAST_WORDS_MS : 0;
        struct pollfd p[2] = {
            {.fd = httpd_upgrade_fd(r->client),
             .events = (short)((wants(r, &r->up) ? POLLIN : 0) | (waits(&r->down) ? POLLOUT : 0) |
                               (r->client_hung_up ? 0 : POLLRDHUP))},
            {.fd = connection_fd(r->t->to),
             .events =
                 (short)((wants(r, &r->down) ? POLLIN : 0) | (waits(&r->up) ? POLLOUT : 0))},
        };
        for (int i = 0; i < 2;
             i++) /* a hang-up would be told for ever to who waits for the other */
            if (!p[i].events)
                p[i].fd = -1;
        if (fiber_poll(p, 2, patience_ms ? time_monotonic_ms() + patience_ms : INT64_MAX) <= 0)
            return;
        r->client_hung_up |= (p[0].revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0;
    }
}

static void add_websocket_headers(const struct tunnel *t, struct httpd_request *r)
{
    cleanup_buf struct buf accept = {0};
    const char *key = httpd_header(r, "Sec-WebSocket-Key");
    websocket_accept(&accept, key ? key : "");
    httpd_add_header(r, "Upgrade", "websocket");
    httpd_add_header(r, "Sec-WebSocket-Accept", buf_str(&accept));
    httpd_add_header(r, "Sec-WebSocket-Protocol", t->codec->told);
}

void tunnel_run(struct tunnel *t, struct httpd_request *r)
{
    if (t->status != 101) {
        struct answer a = read_headers(t, NULL);
        httpd_reply(r, t->status, *a.type ? a.type : "text/plain; charset=utf-8", buf_str(&t->rest),
                    t->rest.len);
        tunnel_free(t);
        return;
    }
    if (t->codec)
        add_websocket_headers(t, r);
    else
        read_headers(t, r);
    struct httpd_upgrade *u = httpd_upgrade(r);
    if (u) {
        struct relay *relay = mem_alloc(sizeof *relay);
        relay->t = t;
        relay->client = u;
        if (t->codec && t->codec->begin)
            t->codec->begin(t->codec, &relay->up.out);
        take_down(relay, t->rest.data, t->rest.len); /* what came right behind the answer */
        relay_run(relay);
        buf_free(&relay->up.out);
        buf_free(&relay->down.out);
        free(relay);
        httpd_upgrade_end(u);
    }
    tunnel_free(t);
}
