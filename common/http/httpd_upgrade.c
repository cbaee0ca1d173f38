/* Protocol upgrades (WebSocket, SPDY): the connection leaves the I/O thread's epoll set, and its
 * new owner sends the 101 and whatever follows. At the end the I/O thread gets it back, and closes
 * it after the client. A stopping server shuts these sockets down and waits for their owners. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "common/http/httpd_internal.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/http/connection.h"
#include "common/http/reverse.h"

/* Frees the thread of a client that has stopped reading. */
enum { HEAD_TIMEOUT_MS = 10000 };

struct httpd_upgrade {
    struct httpd *server;
    struct httpd_connection *connection;
    struct httpd_upgrade *next, **link; /* among the server's, under its mutex */
    int fd;
    bool failed, is_broken, has_ended_output;
};

/* --- bytes --- */

int httpd_upgrade_fd(const struct httpd_upgrade *u)
{
    return u->fd;
}

static ssize_t classify_io_result(struct httpd_upgrade *u, ssize_t n)
{
    if (n >= 0)
        return n;
    bool later = u->connection->tls ? !gnutls_error_is_fatal((int)n)
                                    : errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR;
    u->failed |= !later;
    u->is_broken |= !later && connection_failure_is_error(u->connection->tls != NULL, n);
    return later ? HTTPD_UPGRADE_LATER : HTTPD_UPGRADE_OVER;
}

/* What the client has sent before it heard the 101. */
static size_t read_early(struct buf *early, char *p, size_t max)
{
    size_t n = early->len < max ? early->len : max;
    memcpy(p, early->data, n);
    early->len -= n;
    memmove(early->data, early->data + n, early->len);
    if (!early->len)
        buf_free(early);
    return n;
}

ssize_t httpd_upgrade_read(struct httpd_upgrade *u, void *p, size_t max)
{
    struct httpd_connection *c = u->connection;
    if (c->unparsed.len)
        return (ssize_t)read_early(&c->unparsed, p, max);
    errno = 0;
    ssize_t n = classify_io_result(u, c->tls ? gnutls_record_recv(c->tls, p, max)
                                             : recv(u->fd, p, max, MSG_DONTWAIT));
    return n ? n : HTTPD_UPGRADE_OVER;
}

ssize_t httpd_upgrade_write(struct httpd_upgrade *u, const void *p, size_t len)
{
    gnutls_session_t tls = u->connection->tls;
    errno = 0;
    return classify_io_result(u, tls ? gnutls_record_send(tls, p, len)
                                     : send(u->fd, p, len, MSG_DONTWAIT | MSG_NOSIGNAL));
}

bool httpd_upgrade_is_broken(const struct httpd_upgrade *u)
{
    return u->is_broken;
}

static bool wait_for(int fd, short events, int64_t deadline)
{
    struct pollfd p = {.fd = fd, .events = events};
    return time_monotonic_ms() < deadline && fiber_poll(&p, 1, deadline) > 0;
}

static bool write_all(struct httpd_upgrade *u, const char *p, size_t len, int64_t deadline)
{
    while (len) {
        ssize_t n = httpd_upgrade_write(u, p, len);
        if (n == HTTPD_UPGRADE_OVER ||
            (n == HTTPD_UPGRADE_LATER && !wait_for(u->fd, POLLOUT, deadline)))
            return false;
        p += n > 0 ? n : 0;
        len -= n > 0 ? (size_t)n : 0;
    }
    return true;
}

/* --- begin --- */

static void take_connection(struct httpd_connection *c)
{
    epoll_ctl(c->loop->epoll, EPOLL_CTL_DEL, c->fd, NULL);
    pthread_mutex_lock(&c->mutex);
    c->phase = HTTPD_UPGRADED;
    c->is_upgraded = true;
    pthread_mutex_unlock(&c->mutex);
}

struct httpd_upgrade *httpd_upgrade(struct httpd_request *r)
{
    struct httpd_connection *c = r->connection;
    if (c->http2) {
        static const char why[] = "an upgrade needs HTTP/1.1\n";
        r->held = NULL;
        httpd_reply(r, 400, "text/plain", why, sizeof why - 1);
        return NULL;
    }
    struct httpd *h = c->loop->server;
    struct httpd_upgrade *u = mem_alloc(sizeof *u);
    *u = (struct httpd_upgrade){.server = h, .connection = c, .fd = c->fd};
    take_connection(c);
    pthread_mutex_lock(&h->mutex);
    u->next = h->upgrades;
    u->link = &h->upgrades;
    if (u->next)
        u->next->link = &u->next;
    h->upgrades = u;
    pthread_mutex_unlock(&h->mutex);
    cleanup_buf struct buf head = {0};
    buf_adds(&head, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n");
    http1_print_fields(r->response, &head);
    httpd_request_free(r);
    httpd_answered(h); /* a stop need not wait for more, it can end it now */
    if (write_all(u, head.data, head.len, time_monotonic_ms() + HEAD_TIMEOUT_MS))
        return u;
    httpd_upgrade_abort(u);
    return NULL;
}

/* --- end --- */

bool httpd_upgrade_end_output(struct httpd_upgrade *u)
{
    gnutls_session_t tls = u->connection->tls;
    if (u->has_ended_output || u->failed)
        return true;
    if (tls && gnutls_bye(tls, GNUTLS_SHUT_WR) == GNUTLS_E_AGAIN)
        return false;
    shutdown(u->fd, SHUT_WR);
    return u->has_ended_output = true;
}

static void give_back(struct httpd_upgrade *u, enum httpd_phase phase)
{
    struct httpd *h = u->server;
    /* httpd_upgrades_stop must not see the socket once it may be closed. */
    pthread_mutex_lock(&h->mutex);
    *u->link = u->next;
    if (u->next)
        u->next->link = u->link;
    if (!h->upgrades)
        pthread_cond_broadcast(&h->idle);
    pthread_mutex_unlock(&h->mutex);
    httpd_hand_back(u->connection, phase, true); /* the server lives until its connections are closed */
    free(u);
}

/* A closed socket answers the client's next byte with a reset, and drops what it has not sent. So
 * the client closes first, unless the end could not be sent. */
static void close_after_client(struct httpd_upgrade *u, bool is_end_sent)
{
    struct httpd_connection *c = u->connection;
    struct epoll_event event = {.events = EPOLLIN | EPOLLRDHUP | EPOLLET, .data.ptr = c};
    bool waits = is_end_sent && epoll_ctl(c->loop->epoll, EPOLL_CTL_ADD, u->fd, &event) == 0;
    c->has_streamed = true;
    c->active_ms = time_monotonic_ms();
    give_back(u, waits ? HTTPD_LEAVING : HTTPD_BROKEN);
}

void httpd_upgrade_end(struct httpd_upgrade *u)
{
    while (!httpd_upgrade_end_output(u) && wait_for(u->fd, POLLOUT, INT64_MAX))
        ;
    close_after_client(u, u->has_ended_output);
}

void httpd_upgrade_abort(struct httpd_upgrade *u)
{
    close_after_client(u, httpd_report_failure(u->connection));
}

int httpd_upgrade_detach(struct httpd_upgrade *u)
{
    int fd = fcntl(u->fd, F_DUPFD_CLOEXEC, 0);
    give_back(u, HTTPD_BROKEN);
    return fd;
}

void httpd_upgrades_stop(struct httpd *h)
{
    pthread_mutex_lock(&h->mutex);
    for (struct httpd_upgrade *u = h->upgrades; u; u = u->next)
        shutdown(u->fd, SHUT_RDWR);
    while (h->upgrades)
        pthread_cond_wait(&h->idle, &h->mutex);
    pthread_mutex_unlock(&h->mutex);
}
