/* The blocking HTTP client: a pool of idle connections, and exchanges that run wholly on the
 * calling thread or fiber, with http_parser reading the answer.
 * Only the pool is locked. A connection goes
 * back to it only after a complete answer that allows keep-alive, with no bytes left over. */
#include "common/http/http_client.h"
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include "common/http/http_reader.h"
#include "common/base/fiber.h"
#include "common/base/mem.h"
#include "common/base/tcp.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

#define READ_SIZE 8192                /* on the stack of a thread that mostly waits */
#define ONE_WRITE ((size_t)64 * 1024) /* a shorter body goes out together with the head */
#define RESERVE_MAX                                                                                \
    ((size_t)1 << 20) /* what a server's word on its answer's length is worth in memory */
#define BODY_MAX    ((size_t)512 << 20)
#define HEADERS_MAX ((size_t)128 << 10)
#define TRUSTED_MS  10 /* a connection that was used just now is not looked at first */

enum { HEADERS_USUAL = 400 }; /* bytes */

/* --- kept connections --- */

struct idle {
    struct connection *connection;
    char *origin; /* "https://host:port" or a socket's path */
    int64_t since_ms;
    bool is_reserved;
};

struct http_client {
    struct tls_client *tls;
    unsigned idle_max;
    int idle_ms;
    pthread_mutex_t lock; /* of what follows */
    struct idle *idle;    /* the oldest first */
    unsigned idle_count;
    unsigned dials;         /* those under way that have a dials_max */
    pthread_cond_t changed; /* a connection has become idle, or one of the dials has ended */
    atomic_uint generation; /* connections of an earlier one are not kept */
};

struct http_client *http_client_new(struct tls_client *tls, unsigned idle_max, int idle_ms)
{
    struct http_client *c = mem_alloc(sizeof *c);
    *c = (struct http_client){.tls = tls, .idle_max = idle_max, .idle_ms = idle_ms};
    c->idle = mem_alloc((idle_max + 1) * sizeof *c->idle);
    pthread_mutex_init(&c->lock, NULL);
    thread_cond_init(&c->changed);
    return c;
}

static void idle_clear(struct idle *i)
{
    connection_close(i->connection);
    free(i->origin);
}

void http_client_free(struct http_client *c)
{
    if (!c)
        return;
    for (unsigned i = 0; i < c->idle_count; i++)
        idle_clear(&c->idle[i]);
    free(c->idle);
    pthread_mutex_destroy(&c->lock);
    pthread_cond_destroy(&c->changed);
    free(c);
}

/* With the lock held. */
static struct idle idle_remove(struct http_client *c, unsigned at)
{
    struct idle i = c->idle[at];
    memmove(c->idle + at, c->idle + at + 1, (--c->idle_count - at) * sizeof *c->idle);
    return i;
}

void http_client_drop_connections(struct http_client *c)
{
    pthread_mutex_lock(&c->lock);
    c->generation++;
    while (c->idle_count)
        idle_clear(&c->idle[--c->idle_count]);
    pthread_mutex_unlock(&c->lock);
}

/* The one used last is the likeliest to be alive. */
static struct connection *take_idle(struct http_client *c, const char *origin, bool is_reserved)
{
    for (;;) {
        struct idle found = {0};
        pthread_mutex_lock(&c->lock);
        for (unsigned i = c->idle_count; i-- > 0 && !found.connection;)
            if (c->idle[i].is_reserved == is_reserved && !strcmp(c->idle[i].origin, origin))
                found = idle_remove(c, i);
        pthread_mutex_unlock(&c->lock);
        if (!found.connection)
            return NULL;
        char byte;
        int64_t idle_ms = time_monotonic_ms() - found.since_ms;
        /* Nobody asked anything: it has nothing to say, unless it is closing. */
        if (idle_ms < TRUSTED_MS ||
            (idle_ms < c->idle_ms && connection_read(found.connection, &byte, 1) == 0)) {
            free(found.origin);
            return found.connection;
        }
        idle_clear(&found);
    }
}

static void give_idle(struct http_client *c, struct connection *connection, const char *origin,
                      unsigned generation, bool is_reserved)
{
    int64_t now = time_monotonic_ms();
    struct idle give = {connection, mem_strdup(origin), now, is_reserved};
    for (;;) { /* the last pass adds; those before it close what is too old, or one too many,
                  without the lock */
        struct idle old = {0};
        pthread_mutex_lock(&c->lock);
        if (give.connection && generation != c->generation) {
            old = give;
            give.connection = NULL;
        } else if (c->idle_count && now - c->idle[0].since_ms >= c->idle_ms)
            old = idle_remove(c, 0);
        else if (give.connection) {
            c->idle[c->idle_count++] = give;
            give.connection = NULL;
            pthread_cond_signal(&c->changed);
            if (c->idle_count > c->idle_max)
                old = idle_remove(c, 0);
        }
        pthread_mutex_unlock(&c->lock);
        if (!old.connection && !give.connection)
            return;
        idle_clear(&old);
    }
}

/* True if the caller may dial, and must then call end_dial(). Otherwise it has waited for a change. */
static bool begin_dial(struct http_client *c, unsigned dials_max, int64_t deadline_ms)
{
    pthread_mutex_lock(&c->lock);
    /* After the deadline a dial fails at once, with the usual error. */
    bool may_dial = c->dials < dials_max || time_monotonic_ms() >= deadline_ms;
    if (may_dial)
        c->dials++;
    else
        thread_cond_wait_until(&c->changed, &c->lock, MIN(deadline_ms, INT64_MAX / 1000));
    pthread_mutex_unlock(&c->lock);
    return may_dial;
}

static void end_dial(struct http_client *c)
{
    pthread_mutex_lock(&c->lock);
    c->dials--;
    pthread_cond_broadcast(&c->changed);
    pthread_mutex_unlock(&c->lock);
}

/* --- texts --- */

bool http_add_header(struct buf *b, const char *name, const char *value)
{
    if (!*name || name[strcspn(name, ": \t\r\n")] || value[strcspn(value, "\r\n")])
        return false;
    buf_printf(b, "%s: %s\r\n", name, value);
    return true;
}

const char *http_next_header(const struct http_response *r, const char *line)
{
    line = line ? line + strlen(line) + 1 : r->headers.data;
    return line && line < r->headers.data + r->headers.len ? line : NULL;
}

const char *http_header(const struct http_response *r, const char *name)
{
    size_t n = strlen(name);
    for (const char *line = NULL; (line = http_next_header(r, line));)
        if (!strncasecmp(line, name, n) && line[n] == ':')
            return line + n + 2;
    return NULL;
}

void http_response_clear(struct http_response *r)
{
    buf_free(&r->headers);
    buf_free(&r->body);
    *r = (struct http_response){0};
}

/* Where the path begins: behind "scheme://authority". */
static size_t origin_length(const char *url)
{
    const char *authority = strstr(url, "://");
    authority = authority ? authority + 3 : url;
    return (size_t)(authority - url) + strcspn(authority, "/?#");
}

static bool has_scheme(const char *s)
{
    size_t n = strspn(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-.");
    return n && s[n] == ':';
}

char *http_url_join(const char *url, const char *location)
{
    if (has_scheme(location))
        return mem_strdup(location);
    size_t origin = origin_length(url), path = origin + strcspn(url + origin, "?#");
    if (location[0] == '/' && location[1] == '/')
        return mem_printf("%.*s%s", (int)(strcspn(url, ":") + 1), url, location);
    if (*location == '/')
        return mem_printf("%.*s%s", (int)origin, url, location);
    if (*location == '?')
        return mem_printf("%.*s%s%s", (int)path, url, path == origin ? "/" : "", location);
    if (!*location || *location == '#')
        return mem_printf("%.*s", (int)(origin + strcspn(url + origin, "#")), url);
    while (path > origin && url[path - 1] != '/')
        path--;
    return mem_printf("%.*s%s%s", (int)path, url, path == origin ? "/" : "", location);
}

static bool sets_host(const char *lines)
{
    for (; lines && *lines; lines += strcspn(lines, "\n") + 1)
        if (!strncasecmp(lines, "Host:", 5))
            return true;
    return false;
}

/* False when the url cannot stand in a request. */
static bool write_head(struct buf *b, const struct http_request *q)
{
    size_t origin = origin_length(q->url);
    const char *authority = strstr(q->url, "://"), *target = q->url + origin;
    if (!authority)
        return false;
    authority += 3;
    for (const unsigned char *p = (const unsigned char *)q->url; *p; p++)
        if (*p <= ' ' || *p == 0x7f)
            return false;
    buf_adds(b, q->method);
    buf_adds(b, *target == '/' ? " " : " /");
    buf_add(b, target, strcspn(target, "#"));
    buf_adds(b, " HTTP/1.1\r\n");
    if (!sets_host(q->headers)) {
        buf_adds(b, "Host: ");
        buf_add(b, authority, (size_t)(q->url + origin - authority));
        buf_adds(b, "\r\n");
    }
    if (q->source && q->source->length == HTTP_UNKNOWN_LENGTH) {
        buf_adds(b, "Transfer-Encoding: chunked\r\n");
    } else if (q->body || q->source) {
        buf_adds(b, "Content-Length: ");
        buf_add_uint(b, q->source ? (uint64_t)q->source->length : q->body_len);
        buf_adds(b, "\r\n");
    }
    if (q->headers)
        buf_adds(b, q->headers);
    buf_adds(b, "\r\n");
    return true;
}

/* --- one exchange by one connection --- */

struct exchange {
    const struct http_request *q;
    struct http_response *r;
    struct connection *to;
    http_reader parser;
    int64_t deadline_ms; /* INT64_MAX: none */
    int wake_fd;
    bool in_value, headers_done, heard, complete, keep;
    bool stopped, too_large;
};

static bool failed(struct exchange *x, enum http_failure failure, struct error **err,
                   const char *text)
{
    x->r->failure = failure;
    error_setf(err, "%s", text);
    return false;
}

static int add_header_text(struct exchange *x, const char *p, size_t n)
{
    if (x->headers_done)
        return 0;                                               /* trailers */
    if (x->r->headers.len + n > HEADERS_MAX || memchr(p, 0, n)) /* a NUL ends a line of ours */
        return -1;
    if (!x->r->headers.cap)
        buf_reserve(&x->r->headers, HEADERS_USUAL);
    buf_add(&x->r->headers, p, n);
    return 0;
}

static void end_header(struct exchange *x)
{
    if (x->in_value)
        buf_addc(&x->r->headers, 0);
    x->in_value = false;
}

static int on_header_field(http_reader *parser, const char *p, size_t n)
{
    struct exchange *x = parser->data;
    if (x->headers_done)
        return 0;
    end_header(x);
    return add_header_text(x, p, n);
}

static int on_header_value(http_reader *parser, const char *p, size_t n)
{
    struct exchange *x = parser->data;
    if (!x->in_value && add_header_text(x, ": ", 2))
        return -1;
    x->in_value = !x->headers_done;
    return add_header_text(x, p, n);
}

static int on_headers_complete(http_reader *parser)
{
    struct exchange *x = parser->data;
    end_header(x);
    if (parser->status_code < 200)
        return 1; /* provisional: no body, whatever it says */
    x->headers_done = true;
    x->r->status = parser->status_code;
    if (x->q->on_head && !x->q->on_head(x->q->userdata, x->r)) {
        x->stopped = true;
        return -1;
    }
    if (!strcmp(x->q->method, "HEAD") || x->r->status == 204 || x->r->status == 304)
        return 1; /* no body, whatever its length */
    if (!x->q->on_body && http_reader_knows_length(parser) && parser->content_length <= RESERVE_MAX)
        buf_reserve(&x->r->body, (size_t)parser->content_length);
    return 0;
}

static void note_progress(struct exchange *x)
{
    if (x->q->body_resets_timeout && x->q->timeout_ms)
        x->deadline_ms = time_monotonic_ms() + x->q->timeout_ms;
}

static int on_body(http_reader *parser, const char *p, size_t n)
{
    struct exchange *x = parser->data;
    if (x->q->on_body) {
        x->stopped = !x->q->on_body(x->q->userdata, p, n);
        note_progress(x);
        return x->stopped ? -1 : 0;
    }
    size_t max = x->q->body_max ? x->q->body_max : BODY_MAX;
    x->too_large = n > max || x->r->body.len > max - n;
    if (x->too_large)
        return -1;
    buf_add(&x->r->body, p, n);
    return 0;
}

static int on_complete(http_reader *parser)
{
    struct exchange *x = parser->data;
    if (parser->status_code < 200 && parser->status_code != 101) {
        buf_clear(&x->r->headers);
        return 0;
    }
    x->complete = true;
    x->keep = http_reader_keeps_alive(parser);
    return http_reader_pause(parser); /* so that what comes behind it is noticed */
}

static const http_callbacks settings = {.on_header_field = on_header_field,
                                        .on_header_value = on_header_value,
                                        .on_headers_complete = on_headers_complete,
                                        .on_body = on_body,
                                        .on_message_complete = on_complete};

/* Bytes of the answer; len 0: the connection has ended. False with an error unless there is more to
 * come or the answer is complete. */
static bool parse_response_bytes(struct exchange *x, const char *bytes, size_t len,
                                 struct error **err)
{
    x->heard |= len > 0;
    size_t used = http_reader_feed(&x->parser, &settings, bytes, len);
    const char *why = http_reader_error(&x->parser);
    if (x->stopped)
        return failed(x, HTTP_STOPPED, err, "request canceled");
    if (x->too_large)
        return failed(x, HTTP_TOO_LARGE, err, "http: response body too large");
    if (x->complete && x->parser.status_code == 101) {
        if (!x->q->upgraded)
            return failed(x, HTTP_MALFORMED, err, "net/http: unexpected switching of protocols");
        x->r->status = 101;
        x->keep = false;
        buf_add(&x->r->body, bytes + used, len - used);
    }
    if (x->complete) {
        x->keep = x->keep && used == len;
        return true;
    }
    if (!len)
        return failed(x, HTTP_BROKEN, err, x->heard ? "unexpected EOF" : "EOF");
    if (!why && used == len)
        return true;
    x->r->failure = HTTP_MALFORMED;
    error_setf(err, "net/http: HTTP/1.x transport connection broken: malformed HTTP response (%s)",
               why ? why : "unexpected upgrade");
    return false;
}

/* Reads what there is. False as parse_response_bytes(); *more: there may be more to read at once.
 */
/* Not inlined, so that a waiting fiber does not keep the buffer. */
static __attribute__((noinline)) bool read_some(struct exchange *x, bool *more, struct error **err)
{
    if (!fiber_yield())
        return failed(x, HTTP_STOPPED, err, "request canceled");
    char bytes[READ_SIZE];
    ssize_t n = connection_read(x->to, bytes, sizeof bytes);
    *more = n == sizeof bytes;
    if (n < 0 && x->headers_done && connection_is_broken(x->to)) /* it is not the end of the body */
        return failed(x, HTTP_BROKEN, err, "unexpected EOF");
    return n == 0 || parse_response_bytes(x, bytes, n < 0 ? 0 : (size_t)n, err);
}

static bool wait_for(struct exchange *x, enum connection_direction direction, struct error **err)
{
    switch (connection_wait(x->to, direction, x->deadline_ms, x->wake_fd)) {
    case CONNECTION_READY:
        return true;
    case CONNECTION_WOKEN:
        return failed(x, HTTP_STOPPED, err, "request canceled");
    case CONNECTION_TIMEOUT:
        break;
    }
    return failed(
        x, HTTP_TIMEOUT, err,
        x->headers_done
            ? "context deadline exceeded (Client.Timeout or context cancellation while reading "
              "body)"
            : "context deadline exceeded (Client.Timeout exceeded while awaiting headers)");
}

/* A server may answer before it has heard all, and hear no more then. True: go on with reading (see
 * x->complete). */
static bool send_bytes(struct exchange *x, const char *p, size_t len, bool *broken,
                       struct error **err)
{
    while (len && !*broken && !x->complete) {
        ssize_t n = connection_write(x->to, p, len);
        if (n > 0) {
            x->r->sent = true;
            p += n;
            len -= (size_t)n;
            continue;
        }
        bool more;
        if (n < 0)
            *broken = true; /* what it said last may be there to read */
        else if (!wait_for(x, CONNECTION_BOTH, err) || !read_some(x, &more, err))
            return false;
    }
    return true;
}

static bool wait_for_source(struct exchange *x, struct error **err)
{
    bool more;
    if (!connection_has_input(x->to))
        fiber_suspend(&(struct pollfd){.fd = connection_fd(x->to), .events = POLLIN}, 1,
                      time_monotonic_ms() + TCP_CHECK_PERIOD_MS);
    tcp_abort_if_vanished(connection_fd(x->to));
    return read_some(x, &more, err);
}

/* As send_bytes(). */
static bool send_from_source(struct exchange *x, bool *broken, struct error **err)
{
    const struct http_body_source *source = x->q->source;
    bool is_chunked = source->length == HTTP_UNKNOWN_LENGTH;
    cleanup_buf struct buf piece = {0};
    for (enum http_body_state state = HTTP_BODY_GOES_ON; state == HTTP_BODY_GOES_ON && !*broken && !x->complete;) {
        state = source->next(source->owner, &piece);
        if (state == HTTP_BODY_BROKEN || !fiber_yield())
            return failed(x, HTTP_STOPPED, err, "request canceled");
        char size[20] = "";
        if (is_chunked && piece.len) {
            snprintf(size, sizeof size, "%zx\r\n", piece.len);
            buf_adds(&piece, "\r\n");
        }
        if (is_chunked && state == HTTP_BODY_COMPLETE)
            buf_adds(&piece, "0\r\n\r\n");
        note_progress(x);
        if (!send_bytes(x, size, strlen(size), broken, err) || !send_bytes(x, piece.data, piece.len, broken, err) ||
            (!piece.len && state == HTTP_BODY_GOES_ON && !wait_for_source(x, err)))
            return false;
    }
    return true;
}

/* Body and head in one write. */
static bool goes_together(const struct http_request *q)
{
    return q->body && q->body_len <= ONE_WRITE;
}

static bool converse(struct exchange *x, struct buf *head, struct error **err)
{
    const struct http_request *q = x->q;
    bool broken = false, together = goes_together(q);
    if (together)
        buf_add(head, q->body, q->body_len);
    http_reader_start(&x->parser, HTTP_RESPONSE, x);
    if (q->may_send && !q->may_send(q->userdata))
        return failed(x, HTTP_STOPPED, err, "request canceled");
    if (q->source || q->body_len > ONE_WRITE)
        connection_allow_pauses(x->to);
    bool ok = send_bytes(x, head->data, head->len, &broken, err) &&
              (!q->source || send_from_source(x, &broken, err)) &&
              (together || !q->body || send_bytes(x, q->body, q->body_len, &broken, err));
    bool early = x->complete || broken;
    /* An answer takes its time: to look for it before waiting would be in vain. */
    for (bool more = false; ok && !x->complete;)
        ok = (more || wait_for(x, CONNECTION_READ, err)) && read_some(x, &more, err);
    x->keep = ok && x->keep && !early;
    return ok;
}

/* --- */

static bool may_repeat(const struct http_request *q)
{
    return q->repeatable || !strcmp(q->method, "GET") || !strcmp(q->method, "HEAD") ||
           !strcmp(q->method, "OPTIONS");
}

static struct connection *dial(const struct http_client *c, struct exchange *x, struct error **err)
{
    const struct http_request *q = x->q;
    int64_t left = x->deadline_ms == INT64_MAX ? INT32_MAX : x->deadline_ms - time_monotonic_ms();
    if (left > INT32_MAX)
        left = INT32_MAX;
    bool all_of_it = !q->connect_timeout_ms || left <= q->connect_timeout_ms;
    int timeout_ms = all_of_it ? left > 0 ? (int)left : 0 : q->connect_timeout_ms;
    struct connection *to = q->unix_socket
                                ? connection_open_unix(q->unix_socket, timeout_ms, x->wake_fd, err)
                                : connection_open(q->url, c->tls, timeout_ms, x->wake_fd, err);
    if (!to)
        x->r->failure =
            all_of_it && time_monotonic_ms() >= x->deadline_ms ? HTTP_TIMEOUT : HTTP_UNREACHABLE;
    return to;
}

/* Sets x->to, to NULL after an error. Returns whether the connection has been used before. */
static bool find_connection(struct http_client *c, struct exchange *x, const char *origin, bool may_reuse,
                            struct error **err)
{
    const struct http_request *q = x->q;
    do {
        if (may_reuse && q->reserves_connection)
            x->to = take_idle(c, origin, true);
        if (may_reuse && !x->to)
            x->to = take_idle(c, origin, false);
        if (x->to)
            return true;
    } while (q->dials_max && !begin_dial(c, q->dials_max, x->deadline_ms));
    x->to = dial(c, x, err);
    if (q->dials_max)
        end_dial(c);
    return false;
}

bool http_exchange(struct http_client *c, const struct http_request *q, struct http_response *r,
                   struct error **err)
{
    int64_t deadline_ms = q->timeout_ms ? time_monotonic_ms() + q->timeout_ms : INT64_MAX;
    cleanup_free char *origin =
        q->unix_socket ? mem_strdup(q->unix_socket) : mem_strndup(q->url, origin_length(q->url));
    cleanup_buf struct buf head = {0};
    bool ok = false, again = false;
    unsigned generation = c->generation;
    do {
        http_response_clear(r);
        struct exchange x = {.q = q,
                             .r = r,
                             .deadline_ms = deadline_ms,
                             .wake_fd = q->wake_fd > 0 ? q->wake_fd : -1};
        struct error *why = NULL;
        buf_clear(&head);
        buf_reserve(&head, 256 + 2 * strlen(q->url) + (q->headers ? strlen(q->headers) : 0) +
                               (goes_together(q) ? q->body_len : 0)); /* one copy, to be wiped */
        if (!write_head(&head, q)) {
            error_setf(&why, "net/url: invalid URL \"%s\"", q->url);
            r->failure = HTTP_MALFORMED;
            again = false;
        } else {
            bool kept = find_connection(c, &x, origin, !again && !q->source, &why);
            ok = x.to && converse(&x, &head, &why);
            again =
                !ok && kept && r->failure == HTTP_BROKEN && !x.heard && (may_repeat(q) || !r->sent);
        }
        if (head.data)
            explicit_bzero(head.data, head.len); /* there may be a token in it */
        if (ok && r->status == 101)
            *q->upgraded = x.to;
        else if (ok && x.keep)
            give_idle(c, x.to, origin, generation, q->reserves_connection);
        else
            connection_close(x.to);
        if (again)
            error_free(why);
        else if (!ok)
            error_move(err, why);
    } while (again);
    return ok;
}
