/* Watches: a response without end, given out line by line on the caller's thread. All share one
 * HTTP/2 connection; with a server that lacks HTTP/2, each has a connection of its own. A watch
 * registers an eventfd with the client, by which another thread can interrupt its wait. */
#include "common/http/http_reader.h"
#include "common/client/kube_client_internal.h"
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "common/http/connection.h"
#include "common/http/http2_client.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/parking.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

#define POLL_MS      200
#define RELEASE_MS   5000
#define QUIET_MS     500 /* a stream whose data come more rarely needs no thread in between */
#define READ_SIZE    8192               /* on the stack of a thread that mostly waits */
#define LINE_MAX_LEN ((size_t)64 << 20) /* an object is a few MB at most; more is no watch event   \
                                         */

struct kube_stream {
    bool (*on_line)(void *userdata, const char *line, size_t len);
    void *userdata;
    char *path_and_query;
    struct kube_server *server;
    struct http2_stream *shared;
    struct connection *own; /* instead, if the server lacks HTTP/2 */
    struct stream_wake wake;
    bool may_suspend, is_suspended;
    int64_t busy_until_ms; /* it keeps its thread until then */
    http_reader parser;
    struct buf pending; /* an unfinished line, or the body of an error */
    bool stopped, too_long, complete;
    int status; /* 0 until the headers have come */
    int64_t last_data_ms, released_ms;
    const volatile bool *stop;
    int event_fd, poll_ms, idle_timeout_ms;
};

static int take_body(struct kube_stream *s, const char *p, size_t n)
{
    if (s->pending.len + n > LINE_MAX_LEN) {
        s->too_long = true;
        return -1;
    }
    if (s->status >= 400) {
        buf_add(&s->pending, p, n);
        return 0;
    }
    const char *at = p, *end = p + n, *newline;
    while (!s->stopped && (newline = memchr(at, '\n', (size_t)(end - at)))) {
        size_t len = (size_t)(newline - at);
        if (s->pending.len) {
            buf_add(&s->pending, at, len);
            s->stopped = !s->on_line(s->userdata, s->pending.data, s->pending.len);
            /* A rare big line must not stay in memory for the life of a watch. */
            if (s->pending.cap > 65536)
                buf_free(&s->pending);
            else
                buf_clear(&s->pending);
        } else if (len) {
            s->stopped = !s->on_line(s->userdata, at, len);
        }
        at = newline + 1;
    }
    if (s->stopped)
        return -1;
    if (at < end)
        buf_add(&s->pending, at, (size_t)(end - at));
    return 0;
}

static int on_body(http_reader *parser, const char *p, size_t n)
{
    return take_body(parser->data, p, n);
}

static int on_complete(http_reader *parser)
{
    struct kube_stream *s = parser->data;
    s->complete = true;
    return 0;
}

static int on_headers(http_reader *parser)
{
    struct kube_stream *s = parser->data;
    s->status = (int)parser->status_code;
    kube_client_count_request(s->server->url, "GET", s->status, 0);
    return 0;
}

static const http_callbacks settings = {
    .on_headers_complete = on_headers, .on_body = on_body, .on_message_complete = on_complete};

static void register_stream(struct kube_client *c, struct stream_wake *w)
{
    pthread_mutex_lock(&c->lock);
    w->next = c->streams;
    c->streams = w;
    pthread_mutex_unlock(&c->lock);
}

static void unregister_stream(struct kube_client *c, struct stream_wake *w)
{
    pthread_mutex_lock(&c->lock);
    struct stream_wake **at = &c->streams;
    while (*at != w)
        at = &(*at)->next;
    *at = w->next;
    pthread_mutex_unlock(&c->lock);
}

void kube_stream_wake(struct kube_client *c, const volatile bool *stop)
{
    pthread_mutex_lock(&c->lock);
    for (struct stream_wake *w = c->streams; w; w = w->next)
        if (w->stop == stop)
            eventfd_write(w->event_fd, 1);
    pthread_mutex_unlock(&c->lock);
}

void kube_client_wake_streams(void *client)
{
    struct kube_client *c = client;
    pthread_mutex_lock(&c->lock);
    for (struct stream_wake *w = c->streams; w; w = w->next)
        eventfd_write(w->event_fd, 1);
    pthread_mutex_unlock(&c->lock);
}

/* --- one exchange --- */

static bool is_set(const volatile bool *stop)
{
    return stop && __atomic_load_n(stop, __ATOMIC_ACQUIRE);
}

/* What it was woken for has been seen to. */
static void clear_wake(int event_fd)
{
    eventfd_t n;
    eventfd_read(event_fd, &n);
}

static char *request_text(const struct http2_get *get, const char *authority)
{
    struct buf text = {0};
    buf_reserve(&text, 4096 + strlen(get->target)); /* no realloc, which would copy the token */
    buf_printf(&text, "GET %s HTTP/1.1\r\nHost: %s\r\n", get->target, authority);
    for (const char *const *pair = get->headers; *pair; pair += 2)
        buf_printf(&text, "%s: %s\r\n", pair[0], pair[1]);
    buf_adds(&text, "\r\n");
    return buf_take(&text);
}

static bool send_all(struct connection *to, const char *text, int event_fd, int64_t deadline_ms)
{
    for (size_t len = strlen(text); len;) {
        ssize_t n = connection_write(to, text, len);
        if (n < 0 ||
            (n == 0 && connection_wait(to, CONNECTION_WRITE, deadline_ms, event_fd) != CONNECTION_READY))
            return false;
        text += n;
        len -= (size_t)n;
    }
    return true;
}

/* False if the watch must end: with an error, or with s->stopped. */
static bool may_go_on(struct kube_stream *s, struct error **err)
{
    s->stopped |= is_set(s->stop);
    if (!s->stopped && atomic_load(&s->server->abandoned)) {
        error_setf(err, "%s is not ready", s->server->url);
        return false;
    }
    return !s->stopped;
}

/* from: NULL in HTTP/2, where the eventfd also tells of data. */
static bool wait_for_data(struct kube_stream *s, const struct connection *from, struct error **err)
{
    int64_t now = time_monotonic_ms(), until = now + s->poll_ms,
            silent = s->last_data_ms + s->idle_timeout_ms;
    if (s->idle_timeout_ms > 0 && now >= silent) {
        error_setf(err, "no data received for %d ms", s->idle_timeout_ms);
        return false;
    }
    if (s->may_suspend && !from) {
        s->is_suspended = now >= s->busy_until_ms;
        if (s->is_suspended)
            return true;
        until = MIN(until, s->busy_until_ms);
    } else if (now - s->released_ms > RELEASE_MS) {
        s->released_ms = now;
        thread_release_stack();
    }
    if (s->idle_timeout_ms > 0 && silent < until)
        until = silent;
    struct pollfd event = {.fd = s->event_fd, .events = POLLIN};
    if (from ? connection_wait(from, CONNECTION_READ, until, s->event_fd) == CONNECTION_WOKEN
             : poll(&event, 1, (int)(until - now)) > 0)
        clear_wake(s->event_fd);
    return true;
}

static bool read_http2_response(struct kube_stream *s, struct http2_stream *from, struct error **err)
{
    while (may_go_on(s, err)) {
        cleanup_buf struct buf bytes = {0};
        int before = s->status;
        enum http2_state state = http2_stream_take(from, &s->status, &bytes);
        if (s->status != before)
            kube_client_count_request(s->server->url, "GET", s->status, 0);
        if (bytes.len)
            take_body(s, bytes.data, bytes.len);
        if (bytes.len || s->status != before) {
            int64_t now = time_monotonic_ms();
            if (now - s->last_data_ms < QUIET_MS)
                s->busy_until_ms = now + QUIET_MS;
            s->last_data_ms = now;
        }
        buf_free(&bytes);
        if (s->stopped || (state == HTTP2_COMPLETE && !s->too_long))
            return true;
        if (s->too_long || state == HTTP2_BROKEN) {
            error_setf(err, s->too_long ? "line too long"
                            : s->status ? "unexpected EOF"
                                        : "connection reset by peer");
            return false;
        }
        if (!wait_for_data(s, NULL, err))
            return false;
        if (s->is_suspended)
            return true;
    }
    return s->stopped;
}

/* Reads the answer to its end. False with an error; s->stopped tells of the other endings. */
static bool read_response(struct kube_stream *s, struct connection *from, struct error **err)
{
    char bytes[READ_SIZE];
    while (!s->complete) {
        if (!may_go_on(s, err))
            return s->stopped;
        ssize_t n = connection_read(from, bytes, sizeof bytes);
        if (n == 0) {
            if (!wait_for_data(s, from, err))
                return false;
            continue;
        }
        s->last_data_ms = time_monotonic_ms();
        size_t len = n < 0 ? 0 : (size_t)n; /* 0 tells the parser of the end */
        size_t used = http_reader_feed(&s->parser, &settings, bytes, len);
        const char *why = http_reader_error(&s->parser);
        if (s->stopped || s->complete)
            return true;
        if (s->too_long)
            error_setf(err, "line too long");
        else if (n < 0)
            error_setf(err, !why && s->parser.status_code ? "unexpected EOF"
                                                          : "connection reset by peer");
        else if (why || used != len)
            error_setf(err, "no HTTP answer: %s", why ? why : "unexpected upgrade");
        else
            continue;
        return false;
    }
    return true;
}

/* Names and values in turn, ended by NULL. They point into `lines`, which is cut up, and into `authorization`. */
static const char **list_headers(char *lines, const char *authorization)
{
    size_t count = 0;
    const char **headers = mem_alloc((strlen(lines) + 3) * sizeof *headers);
    for (char *rest, *line = strtok_r(lines, "\r\n", &rest); line; line = strtok_r(NULL, "\r\n", &rest)) {
        headers[count++] = strsep(&line, ":");
        headers[count++] = line ? line + strspn(line, " ") : "";
    }
    if (authorization) {
        headers[count++] = "Authorization";
        headers[count] = strchr(authorization, ' ') + 1;
    }
    return headers;
}

static bool send_request(struct kube_client *c, struct kube_stream *s, struct error **err)
{
    const char *scheme = strstr(s->server->url, "://"), *prefix = scheme ? strchr(scheme + 3, '/') : NULL;
    cleanup_free char *target = mem_printf("%s%s", prefix ? prefix : "", s->path_and_query);
    cleanup_free char *auth = kube_client_authorization(c);
    cleanup_free char *lines = mem_printf("User-Agent: %s\r\nAccept: application/json\r\n%s", c->config.user_agent,
                                          c->config.impersonation);
    cleanup_free const char **headers = list_headers(lines, auth);
    const struct http2_get get = {s->server->url, target, headers, CONNECT_TIMEOUT_MS, s->event_fd};
    s->shared = http2_stream_open(c->watches, &get, &s->own, err);
    bool ok = s->shared != NULL;
    if (s->own) {
        cleanup_free char *text = request_text(&get, connection_authority(s->own));
        ok = send_all(s->own, text, s->event_fd, time_monotonic_ms() + CONNECT_TIMEOUT_MS);
        if (!ok)
            error_setf(err, "the request could not be sent");
        explicit_bzero(text, strlen(text));
    }
    if (auth)
        explicit_bzero(auth, strlen(auth));
    return ok;
}

/* Frees the stream. `why` is taken; it says why the exchange has failed, unless `ok`. */
static bool end_stream(struct kube_client *c, struct kube_stream *s, bool ok, struct error *why, struct error **err)
{
    http2_stream_close(s->shared);
    if (s->own)
        connection_close(s->own);
    /* The connection may be dead without knowing it, or have a certificate that is refused. */
    if (s->shared && (!ok || s->status == 401))
        http2_client_retire_connection(c->watches);
    if (s->shared && !ok && s->status) /* the idle ones may lead to the same dead server */
        http_client_drop_connections(c->http);
    unregister_stream(c, &s->wake);
    close(s->event_fd);

    if (s->stopped || is_set(s->stop)) {
        error_free(why); /* asked for */
        ok = true;
    } else if (!ok) {
        if (!s->status)
            kube_client_count_request(s->server->url, "GET", 0, 0);
        kube_servers_fail_over(c->servers, s->server, 0);
        error_wrap(&why, "watching %s", s->path_and_query);
        error_move(err, why);
    } else if (s->status >= 400) {
        if (s->status == 401 && c->account)
            account_tokens_refused(c->account);
        if (s->status >= 500)
            kube_servers_fail_over(c->servers, s->server, 0);
        kube_client_status_error(s->status, buf_str(&s->pending), s->pending.len, err);
        ok = false;
    } else if (s->pending.len) {
        s->on_line(s->userdata, s->pending.data, s->pending.len); /* a last line without its newline */
    }
    kube_server_release(&s->server);
    buf_free(&s->pending);
    free(s->path_and_query);
    free(s);
    return ok;
}

/* Sets *suspended, if that is given, when the stream has become quiet instead of ending. */
static bool read_stream(struct kube_client *c, struct kube_stream *s, struct kube_stream **suspended, struct error **err)
{
    struct error *why = NULL;
    s->may_suspend = suspended != NULL;
    s->is_suspended = false;
    bool ok = s->own ? read_response(s, s->own, &why) : read_http2_response(s, s->shared, &why);
    if (suspended)
        *suspended = s->is_suspended ? s : NULL;
    return s->is_suspended || end_stream(c, s, ok, why, err);
}

static bool stream(struct kube_client *c, const char *path_and_query,
                   bool (*on_line)(void *userdata, const char *line, size_t len), void *userdata,
                   const volatile bool *stop, int poll_ms, int idle_timeout_ms, struct kube_stream **suspended,
                   struct error **err)
{
    if (!kube_path_check(path_and_query, err))
        return false;
    int event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (event_fd < 0) {
        error_set_errno(err, errno, "watching %s", path_and_query);
        return false;
    }
    struct kube_stream *s = mem_alloc(sizeof *s);
    *s = (struct kube_stream){.on_line = on_line,
                         .userdata = userdata,
                         .path_and_query = mem_strdup(path_and_query),
                         .last_data_ms = time_monotonic_ms(),
                         .busy_until_ms = time_monotonic_ms() + QUIET_MS,
                         .stop = stop,
                         .wake = {.stop = stop, .event_fd = event_fd},
                         .event_fd = event_fd,
                         .poll_ms = poll_ms,
                         .idle_timeout_ms = idle_timeout_ms};
    http_reader_start(&s->parser, HTTP_RESPONSE, s);
    register_stream(c, &s->wake);
    s->server = kube_servers_current(c->servers);
    struct error *why = NULL;
    return send_request(c, s, &why) ? read_stream(c, s, suspended, err) : end_stream(c, s, false, why, err);
}

bool kube_stream(struct kube_client *c, const char *path_and_query,
                 bool (*on_line)(void *userdata, const char *line, size_t len), void *userdata,
                 const volatile bool *stop, int idle_timeout_ms, struct error **err)
{
    return stream(c, path_and_query, on_line, userdata, stop, stop ? POLL_MS : 60000,
                  idle_timeout_ms, NULL, err);
}

bool kube_stream_quiet(struct kube_client *c, const char *path_and_query,
                       bool (*on_line)(void *userdata, const char *line, size_t len),
                       void *userdata, const volatile bool *stop, int idle_timeout_ms,
                       struct error **err)
{
    return stream(c, path_and_query, on_line, userdata, stop, 60000, idle_timeout_ms, NULL, err);
}

bool kube_stream_until_quiet(struct kube_client *c, const char *path_and_query,
                             bool (*on_line)(void *userdata, const char *line, size_t len),
                             void *userdata, const volatile bool *stop, int idle_timeout_ms,
                             struct kube_stream **suspended, struct error **err)
{
    return stream(c, path_and_query, on_line, userdata, stop, 60000, idle_timeout_ms, suspended, err);
}

bool kube_stream_park(struct kube_stream *s, void (*resume)(void *userdata), void *userdata)
{
    int64_t silent_ms = s->idle_timeout_ms > 0 ? s->last_data_ms + s->idle_timeout_ms : INT64_MAX;
    if (parking_add(s->event_fd, silent_ms, resume, userdata))
        return true;
    s->busy_until_ms = silent_ms;
    return false;
}

bool kube_stream_resume(struct kube_client *c, struct kube_stream **suspended, struct error **err)
{
    clear_wake((*suspended)->event_fd);
    return read_stream(c, *suspended, suspended, err);
}
