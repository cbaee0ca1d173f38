/* Protocol upgrades (WebSocket, SPDY): the connection leaves the I/O thread's epoll set, and its
 * new owner sends the 101 and whatever follows. At the end the I/O thread gets it back, to close
 * it. A stopping server shuts these sockets down and waits for their owners. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "common/http/httpd_internal.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/http/reverse.h"

/* These free the thread of a client that has stopped reading. */
enum { HEAD_TIMEOUT_MS = 10000, GOODBYE_MS = 2000 };

struct httpd_upgrade {
    struct httpd *server;
    struct httpd_connection *connection;
    struct httpd_upgrade *next, **link; /* among the server's, under its mutex */
    int fd;
    bool failed;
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
    ssize_t n = classify_io_result(u, c->tls ? gnutls_record_recv(c->tls, p, max)
                                             : recv(u->fd, p, max, MSG_DONTWAIT));
    return n ? n : HTTPD_UPGRADE_OVER;
}

ssize_t httpd_upgrade_write(struct httpd_upgrade *u, const void *p, size_t len)
{
    gnutls_session_t tls = u->connection->tls;
    return classify_io_result(u, tls ? gnutls_record_send(tls, p, len)
                                     : send(u->fd, p, len, MSG_DONTWAIT | MSG_NOSIGNAL));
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
    httpd_upgrade_end(u);
    return NULL;
}

/* --- end --- */

/* Closing while bytes of the client's are unread would reset the connection, and the client might
 * lose what it has not read yet: so wait for it to close first. */
static void say_goodbye(struct httpd_upgrade *u)
{
    if (u->failed)
        return;
    httpd_say_goodbye(u->connection);
    int64_t deadline = time_monotonic_ms() + GOODBYE_MS;
    char unread[4096];
    while (wait_for(u->fd, POLLIN, deadline))
        if (recv(u->fd, unread, sizeof unread, MSG_DONTWAIT) <= 0)
            break;
}

void httpd_upgrade_end(struct httpd_upgrade *u)
{
    struct httpd *h = u->server;
    say_goodbye(u);
    /* httpd_upgrades_stop must not see the socket once it may be closed. */
    pthread_mutex_lock(&h->mutex);
    *u->link = u->next;
    if (u->next)
        u->next->link = u->link;
    if (!h->upgrades)
        pthread_cond_broadcast(&h->idle);
    pthread_mutex_unlock(&h->mutex);
    httpd_hand_back(u->connection, HTTPD_BROKEN,
                    true); /* the server lives until its connections are closed */
    free(u);
}

int httpd_upgrade_detach(struct httpd_upgrade *u)
{
    int fd = fcntl(u->fd, F_DUPFD_CLOEXEC, 0);
    u->failed = true; /* so that the socket is not shut down */
    httpd_upgrade_end(u);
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
