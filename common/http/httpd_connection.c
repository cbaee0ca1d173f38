/* One client's connection to the HTTP server: the TLS handshake, the client certificate, and reads
 * and writes that never block. httpd_step, at the end, acts on an event according to the
 * connection's phase. Events are edge-triggered, so `drained` records whether the socket has been
 * read empty. */
#include <arpa/inet.h>
#include <errno.h>
#include <gnutls/x509.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/http/httpd_http2.h"
#include "common/base/mem.h"
#include "common/base/tcp.h"
#include "common/base/timefmt.h"
#include "common/tls/subject.h"
#include "common/tls/tls_policy.h"

/* A read that got less than it asked for has emptied the socket (epoll(7)). */
static bool is_drained(const struct httpd_connection *c, ssize_t got, size_t asked)
{
    return got < 0 || (got > 0 && (size_t)got < asked && !c->ended);
}

/* --- TLS on top of the socket --- */

static ssize_t pull(gnutls_transport_ptr_t transport, void *out, size_t max)
{
    struct httpd_connection *c = transport;
    if (!c->ahead.len) {
        /* Who has an upgraded connection waits for the socket himself, and has no buffer of the
         * loop's. */
        bool direct = c->is_upgraded;
        ssize_t n = -1;
        errno = EAGAIN;
        if (direct || !c->drained)
            n = recv(c->fd, direct ? out : c->loop->cipher, direct ? max : HTTPD_CIPHER,
                     MSG_DONTWAIT);
        if (n < 0)
            gnutls_transport_set_errno(c->tls, errno);
        c->drained = is_drained(c, n, HTTPD_CIPHER);
        if (direct || n <= 0)
            return n;
        if (!c->http1.is_duplex && c->phase == HTTPD_HANDSHAKE) {
            c->handshake_bytes += (size_t)n;
            httpd_budget_note_growth(c->loop, (size_t)n);
        }
        c->ahead = (struct read_ahead){c->loop->cipher, (size_t)n, NULL};
    }
    return (ssize_t)read_ahead_take(&c->ahead, out, max);
}

static int pull_timeout(gnutls_transport_ptr_t transport, unsigned ms)
{
    const struct httpd_connection *c = transport;
    (void)ms; /* nothing here waits */
    return c->ahead.len || !c->drained;
}

static ssize_t send_some(const struct httpd_connection *c, const void *bytes, size_t len)
{
    return send(c->fd, bytes, len, MSG_NOSIGNAL | MSG_DONTWAIT | (c->more ? MSG_MORE : 0));
}

static ssize_t push(gnutls_transport_ptr_t transport, const void *bytes, size_t len)
{
    struct httpd_connection *c = transport;
    ssize_t n = send_some(c, bytes, len);
    if (n < 0)
        gnutls_transport_set_errno(c->tls, errno);
    return n;
}

void httpd_keep_input(struct httpd_connection *c)
{
    read_ahead_keep(&c->ahead);
}

static bool start_tls(struct httpd_connection *c)
{
    const struct httpd *h = c->loop->server;
    c->credentials = tls_files_read(h->files, NULL);
    if (!c->credentials ||
        gnutls_init(&c->tls, GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL) < 0)
        return false;
    const gnutls_datum_t protocols[] = {{(unsigned char *)"h2", 2},
                                        {(unsigned char *)"http/1.1", 8}};
    gnutls_priority_set(c->tls, c->credentials->priority);
    tls_policy_attach(c->tls);
    gnutls_credentials_set(c->tls, GNUTLS_CRD_CERTIFICATE, c->credentials->x509);
    gnutls_alpn_set_protocols(c->tls, protocols + !h->options.http2, 1 + h->options.http2,
                              GNUTLS_ALPN_SERVER_PRECEDENCE);
    if (h->asks_certificate)
        gnutls_certificate_server_set_request(c->tls, GNUTLS_CERT_REQUEST);
    gnutls_transport_set_ptr(c->tls, c);
    gnutls_transport_set_pull_function(c->tls, pull);
    gnutls_transport_set_pull_timeout_function(c->tls, pull_timeout);
    gnutls_transport_set_push_function(c->tls, push);
    gnutls_handshake_set_timeout(c->tls,
                                 GNUTLS_INDEFINITE_TIMEOUT); /* silence is noticed by the loop */
    return true;
}

/* --- client certificates --- */

/* Longer than clients keep an idle connection, so that none is used again after the expiry. */
enum { RECONNECT_SECONDS = 300 };

/* GnuTLS does not know Kubernetes' attribute, and returns it as DER. */
static char *subject_uid(gnutls_x509_crt_t cert)
{
    static const char oid[] = "1.3.6.1.4.1.57683.2";
    enum { ABSENT = GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE, UTF8 = 12, PRINTABLE = 19, IA5 = 22 };
    unsigned char der[1024] = {0};
    size_t size = sizeof der - 1;
    int result = gnutls_x509_crt_get_dn_by_oid(cert, oid, 0, 1, der, &size);
    if (result == ABSENT)
        return NULL;
    size_t header = 2 + (der[1] & 0x80 ? der[1] & 0x7f : 0);
    const char *text = (char *)der + header;
    bool is_valid = result == GNUTLS_E_SUCCESS && header + strlen(text) == size &&
                    (der[0] == UTF8 || der[0] == PRINTABLE || der[0] == IA5) &&
                    gnutls_x509_crt_get_dn_by_oid(cert, oid, 1, 1, NULL, &(size_t){0}) == ABSENT;
    return mem_strdup(is_valid ? text : "");
}

static void read_subject(struct httpd_peer *p, gnutls_x509_crt_t cert)
{
    issuance_read(cert, &p->issuance);
    p->valid_until = gnutls_x509_crt_get_expiration_time(cert);
    if (time(NULL) < p->valid_until - RECONNECT_SECONDS)
        p->reconnect_at = p->valid_until - RECONNECT_SECONDS;
    p->cn = subject_common_name(cert);
    if (!p->cn)
        p->cn = mem_strdup("");
    p->uid = subject_uid(cert);
    p->orgs = mem_alloc(sizeof *p->orgs);
    char *org;
    for (unsigned n = 0; n < 64 && (org = subject_organization(cert, n)); n++) {
        p->orgs = mem_realloc(p->orgs, (n + 2) * sizeof *p->orgs);
        p->orgs[n] = org;
        p->orgs[n + 1] = NULL;
    }
}

static void check_peer(struct httpd_peer *p, gnutls_session_t session,
                       const struct tls_credentials *credentials)
{
    unsigned count = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &count);
    if (!chain || !count)
        return;
    gnutls_typed_vdata_st purpose = {GNUTLS_DT_KEY_PURPOSE_OID,
                                     (unsigned char *)GNUTLS_KP_TLS_WWW_CLIENT, 0};
    unsigned status = 0;
    if (gnutls_certificate_verify_peers(session, &purpose, 1, &status) != GNUTLS_E_SUCCESS ||
        status) {
        p->invalid = true;
        return;
    }
    gnutls_x509_crt_t cert;
    if (gnutls_x509_crt_init(&cert) != GNUTLS_E_SUCCESS)
        return;
    unsigned issuers = tls_client_issuers(credentials, session);
    if (issuers && gnutls_x509_crt_import(cert, &chain[0], GNUTLS_X509_FMT_DER) == GNUTLS_E_SUCCESS)
        read_subject(p, cert);
    else
        p->invalid = true;
    gnutls_x509_crt_deinit(cert);
    if (issuers & TLS_BY_PROXY_CA)
        p->proxy_cn = mem_strdup(p->cn);
    if (!(issuers & TLS_BY_CLIENT_CA)) {
        free(p->cn);
        p->cn = NULL;
    }
}

/* --- reading and writing --- */

bool httpd_has_input(const struct httpd_connection *c)
{
    return c->unparsed.len || c->ahead.len || !c->drained ||
           (c->tls && gnutls_record_check_pending(c->tls));
}

static ssize_t receive_plain(struct httpd_connection *c, char *out, size_t max)
{
    if (c->drained)
        return 0;
    ssize_t n = recv(c->fd, out, max, MSG_DONTWAIT);
    c->drained = is_drained(c, n, max);
    return n > 0 ? n : n < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : -1;
}

ssize_t httpd_receive(struct httpd_connection *c, char *out, size_t max)
{
    if (!c->tls)
        return receive_plain(c, out, max);
    for (;;) {
        ssize_t n = gnutls_record_recv(c->tls, out, max);
        if (n > 0)
            return n;
        if (n == 0 || gnutls_error_is_fatal((int)n))
            return -1;
        if (!httpd_has_input(c)) /* else it was a message of TLS' own */
            return 0;
    }
}

/* Bytes taken; 0: none now, and the same must be given again; -1: broken. */
static ssize_t write_some(struct httpd_connection *c, const char *bytes, size_t len)
{
    if (c->tls) {
        ssize_t n = gnutls_record_send(c->tls, bytes, len);
        return n >= 0 ? n : gnutls_error_is_fatal((int)n) ? -1 : 0;
    }
    ssize_t n = send_some(c, bytes, len);
    return n >= 0 ? n : errno == EAGAIN || errno == EINTR ? 0 : -1;
}

bool httpd_send(struct httpd_connection *c, const char *bytes, size_t len)
{
    while (len) {
        ssize_t n = write_some(c, bytes, len);
        if (n < 0)
            return false;
        if (n == 0) {
            buf_add(&c->unsent, bytes, len);
            return httpd_set_blocked(c, true);
        }
        bytes += n;
        len -= (size_t)n;
    }
    return true;
}

bool httpd_flush(struct httpd_connection *c)
{
    while (c->unsent.len) {
        ssize_t n = write_some(c, c->unsent.data, c->unsent.len);
        if (n <= 0)
            return n == 0;
        c->active_ms = time_monotonic_ms();
        c->unsent.len -= (size_t)n;
        memmove(c->unsent.data, c->unsent.data + n, c->unsent.len);
    }
    buf_free(&c->unsent);
    return httpd_set_blocked(c, false);
}

/* --- from the beginning to the end --- */

struct httpd_connection *httpd_connection_new(struct httpd_loop *l, int fd,
                                              const struct sockaddr *from)
{
    struct httpd_connection *c = mem_alloc(sizeof *c);
    c->loop = l;
    c->fd = fd;
    c->opened_ms = c->active_ms = time_monotonic_ms();
    pthread_mutex_init(&c->mutex, NULL);
    http_reader_start(&c->http1.parser, HTTP_REQUEST, c);
    c->http1.response = (struct httpd_response){.protocol = &http1_protocol, .connection = c};
    c->phase = l->server->files ? HTTPD_HANDSHAKE : HTTPD_READING;
    c->is_plain_unix = from && from->sa_family == AF_UNIX && !l->server->files;
    char host[INET6_ADDRSTRLEN] = "";
    if (from && from->sa_family == AF_INET) {
        const struct sockaddr_in *in = (const struct sockaddr_in *)from;
        inet_ntop(AF_INET, &in->sin_addr, host, sizeof host);
        snprintf(c->peer.address, sizeof c->peer.address, "%s:%u", host, ntohs(in->sin_port));
    } else if (from && from->sa_family == AF_INET6) {
        const struct sockaddr_in6 *in = (const struct sockaddr_in6 *)from;
        inet_ntop(AF_INET6, &in->sin6_addr, host, sizeof host);
        snprintf(c->peer.address, sizeof c->peer.address, "[%s]:%u", host, ntohs(in->sin6_port));
    }
    tcp_allow_pauses(fd);
    if (l->server->files && !start_tls(c)) {
        c->fd = -1; /* the caller's */
        httpd_connection_free(c);
        return NULL;
    }
    return c;
}

void httpd_connection_free(struct httpd_connection *c)
{
    if (c->tls)
        gnutls_deinit(c->tls);
    tls_credentials_release(c->credentials);
    httpd_forget_client(c);
    if (c->fd >= 0)
        close(c->fd);
    free(c->peer.cn);
    free(c->peer.proxy_cn);
    free(c->peer.uid);
    for (char **o = c->peer.orgs; o && *o; o++)
        free(*o);
    free(c->peer.orgs);
    read_ahead_clear(&c->ahead);
    buf_free(&c->unsent);
    buf_free(&c->unparsed);
    buf_free(&c->http1.head);
    httpd_request_free(c->http1.request);
    pthread_mutex_destroy(&c->mutex);
    free(c);
}

void httpd_end_output(struct httpd_connection *c)
{
    if (c->tls && !c->blocked)
        gnutls_bye(c->tls, GNUTLS_SHUT_WR);
    shutdown(c->fd, SHUT_WR);
}

bool httpd_report_failure(struct httpd_connection *c)
{
    /* Load balancers pass an alert on, but turn a reset into a clean end. */
    if (c->tls && !c->blocked &&
        gnutls_alert_send(c->tls, GNUTLS_AL_FATAL, GNUTLS_A_INTERNAL_ERROR) == 0)
        return shutdown(c->fd, SHUT_WR) == 0;
    tcp_set_reset_on_close(c->fd, true);
    return false;
}

void httpd_close_late(struct httpd_connection *c)
{
    if (!c->has_streamed || c->blocked || c->phase == HTTPD_LEAVING) {
        httpd_close(c);
        return;
    }
    if (c->http2)
        http2_end(c); /* it has no exchanges */
    else
        httpd_end_output(c);
    c->active_ms = time_monotonic_ms();
    httpd_hand_back(c, HTTPD_LEAVING, true);
}

void httpd_close(struct httpd_connection *c)
{
    bool has_handlers = c->http2 && !http2_end(c);
    if (c->phase == HTTPD_READING)
        httpd_end_output(c);
    else if (c->phase == HTTPD_STREAMING && !c->http1.chunked)
        httpd_report_failure(c);
    httpd_forget_client(c);
    if (c->fd >= 0)
        close(c->fd); /* now: its number may come again, so nobody must find it here any more */
    c->fd = -1;
    c->phase = has_handlers ? HTTPD_ABANDONED : HTTPD_CLOSED;
    if (has_handlers)
        return;
    *c->link = c->next;
    if (c->next)
        c->next->link = c->link;
    c->next = c->loop->closed;
    c->loop->closed = c;
    httpd_response_clear(&c->http1.response);
}

/* What a client hears that forgot the "s" of https, as from Go's server. */
static void answer_plain_request(struct httpd_connection *c)
{
    static const char text[] = "HTTP/1.0 400 Bad Request\r\n\r\n"
                               "Client sent an HTTP request to an HTTPS server.\n";
    char first =
        c->loop->cipher[0]; /* of what was read last: no record of TLS begins with a letter */
    if (first >= 'A' && first <= 'Z')
        push(c, text, sizeof text - 1);
}

/* A client that has ended its output after its ClientHello cannot complete the handshake. An
 * overloaded server that answered all of them would be too late for the clients that still wait,
 * too. */
static bool has_abandoned_hello(int fd)
{
    enum { HANDSHAKE_RECORD = 22, MAJOR_VERSION = 3, CLIENT_HELLO = 1 };
    unsigned char head[6]; /* a record's header and the type of its first message */
    return tcp_has_end_arrived(fd) &&
           recv(fd, head, sizeof head, MSG_PEEK | MSG_DONTWAIT) == sizeof head &&
           head[0] == HANDSHAKE_RECORD && head[1] == MAJOR_VERSION && head[5] == CLIENT_HELLO;
}

static bool shake_hands(struct httpd_connection *c)
{
    if (has_abandoned_hello(c->fd)) {
        httpd_close(c);
        return false;
    }
    for (;;) {
        int rc = gnutls_handshake(c->tls);
        if (rc == GNUTLS_E_SUCCESS)
            break;
        if (gnutls_error_is_fatal(rc)) {
            answer_plain_request(c);
            httpd_close(c);
            return false;
        }
        if (!httpd_has_input(c))
            return false;
    }
    check_peer(&c->peer, c->tls, c->credentials);
    httpd_track_client(c);
    const struct httpd_options *o = &c->loop->server->options;
    if (o->require_client_cert &&
        (!c->peer.cn ||
         (o->allowed_clients && !tls_client_is_allowed(c->tls, o->allowed_clients)))) {
        httpd_close(c);
        return false;
    }
    gnutls_datum_t protocol;
    c->phase = HTTPD_READING;
    if (gnutls_alpn_get_selected_protocol(c->tls, &protocol) == 0 && protocol.size == 2)
        http2_start(c);
    return true;
}

/* All is said. What the client still sends is not read by anybody. */
static void drain_until_closed(struct httpd_connection *c)
{
    for (int i = 0; i < 64; i++) {
        ssize_t n = recv(c->fd, c->loop->plain, HTTPD_RECORD, MSG_DONTWAIT);
        if (n < 0 && (errno == EAGAIN || errno == EINTR))
            return;
        if (n == 0 && tcp_has_unsent(c->fd))
            return; /* it has only half-closed; the next event comes when it has read all */
        if (n <= 0) {
            httpd_close(c);
            return;
        }
    }
    httpd_look(c);
}

void httpd_step(struct httpd_connection *c, uint32_t events)
{
    if (events & (EPOLLIN | EPOLLRDHUP | EPOLLHUP | EPOLLERR))
        c->drained = false;
    c->ended |= (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
    if (c->phase == HTTPD_HANDSHAKE && !shake_hands(c))
        return;
    switch (c->phase) {
    case HTTPD_HTTP2:
        http2_step(c);
        return;
    case HTTPD_READING:
        http1_read_request(c);
        return;
    case HTTPD_SENDING:
        http1_continue_response(c);
        return;
    case HTTPD_STREAMING:
        if (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR))
            httpd_close(c);
        else
            http1_continue_stream(c);
        return;
    case HTTPD_LEAVING:
        drain_until_closed(c);
        return;
    case HTTPD_ABANDONED:
    case HTTPD_BROKEN:
        httpd_close(c);
        return;
    case HTTPD_HANDSHAKE:
    case HTTPD_HANDED:
    case HTTPD_UPGRADED:
    case HTTPD_CLOSED:
        return;
    }
}
