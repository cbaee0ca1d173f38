/* Outgoing connections. Opening resolves the name, tries its addresses in turn and does the TLS
 * handshake, with one deadline for all attempts and the handshake. TLS input is read ahead, so
 * bytes may be waiting though the socket is not readable; connection_wait looks for those before it
 * polls. */
#include "common/http/connection.h"
#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/base/fiber.h"
#include "common/base/mem.h"
#include "common/tls/read_ahead.h"
#include "common/base/tcp.h"
#include "common/base/timefmt.h"
#include "common/http/proxy.h"
#include "common/http/reverse.h"
#include "common/tls/tls_files.h"
#include "common/tls/tls_verify.h"
#include "common/base/broker.h"

struct tls_client {
    struct tls_files *files;
    char *server_name; /* NULL: the host that is dialled */
    bool insecure;
    char *bundle; /* with a server_name: the trusted CAs as PEM; NULL: the system's */
    socket_source *source;
    char *proxy_url, *expected_name; /* of tls_client_set_route() */
};

struct tls_client *tls_client_new(const char *ca_file, const char *cert_file, const char *key_file,
                                  bool insecure)
{
    struct tls_client *t = mem_alloc(sizeof *t);
    *t = (struct tls_client){
        .files = tls_files_new(&(struct tls_files_options){.ca_file = insecure ? NULL : ca_file,
                                                           .cert_file = cert_file,
                                                           .key_file = key_file,
                                                           .system_trust = !insecure}),
        .insecure = insecure};
    return t;
}

struct tls_client *tls_client_new_named(const char *server_name, const char *ca_text,
                                        const char *cert_file, const char *key_file, bool insecure)
{
    struct tls_files_options files = {.cert_file = cert_file, .key_file = key_file};
    struct tls_client t = {.files = tls_files_new(&files),
                           .server_name = mem_strdup(server_name),
                           .insecure = insecure,
                           .bundle = mem_strdup(ca_text)};
    return mem_dup(&t, sizeof t);
}

void tls_client_set_route(struct tls_client *t, const char *proxy_url, const char *name)
{
    t->proxy_url = mem_strdup(proxy_url);
    t->expected_name = mem_strdup(name);
}

void tls_client_set_socket_source(struct tls_client *t, socket_source *source)
{
    t->source = source;
}

void tls_client_free(struct tls_client *t)
{
    if (!t)
        return;
    tls_files_free(t->files);
    free(t->server_name);
    free(t->bundle);
    free(t->proxy_url);
    free(t->expected_name);
    free(t);
}

static bool fail_tls(struct error **err, int rc, const char *what)
{
    error_setf(err, "%s: %s", what, gnutls_strerror(rc));
    return false;
}

/* --- connections --- */

#define AHEAD ((size_t)4096) /* on the stack of who reads */

struct connection {
    int fd;
    gnutls_session_t tls; /* NULL: plain */
    struct tls_credentials *credentials;
    char *authority;
    bool offers_http2, allows_pauses, is_broken;
    struct read_ahead ahead; /* for TLS */
    char *room;              /* where it is read to; there while somebody reads */
};

const char *connection_authority(const struct connection *c)
{
    return c->authority;
}

void connection_peer_certificate(const struct connection *c, struct buf *out)
{
    unsigned count = 0;
    const gnutls_datum_t *chain = c->tls ? gnutls_certificate_get_peers(c->tls, &count) : NULL;
    if (chain && count)
        buf_add(out, chain[0].data, chain[0].size);
}

int connection_fd(const struct connection *c)
{
    return c->fd;
}

void connection_close(struct connection *c)
{
    if (!c)
        return;
    if (c->tls)
        gnutls_deinit(c->tls);
    if (c->fd >= 0)
        close(c->fd);
    read_ahead_clear(&c->ahead);
    tls_credentials_release(c->credentials);
    free(c->authority);
    free(c);
}

void connection_cleanup(struct connection **c)
{
    connection_close(*c);
}

bool connection_is_http2(const struct connection *c)
{
    gnutls_datum_t protocol;
    return c->tls && gnutls_alpn_get_selected_protocol(c->tls, &protocol) == 0 && protocol.size == 2;
}

bool connection_has_input(const struct connection *c)
{
    return c->tls && (c->ahead.len || gnutls_record_check_pending(c->tls));
}

enum connection_event connection_wait(const struct connection *c,
                                      enum connection_direction direction, int64_t deadline_ms,
                                      int wake_fd)
{
    static const short events[] = {POLLIN, POLLOUT, POLLIN | POLLOUT};
    if (direction != CONNECTION_WRITE && connection_has_input(c))
        return CONNECTION_READY;
    if (deadline_ms != INT64_MAX && time_monotonic_ms() >= deadline_ms)
        return CONNECTION_TIMEOUT;
    struct pollfd p[2] = {{.fd = c->fd, .events = events[direction]},
                          {.fd = wake_fd, .events = POLLIN}};
    int n;
    for (;;) {
        int64_t check_ms = c->allows_pauses ? time_monotonic_ms() + TCP_CHECK_PERIOD_MS : INT64_MAX;
        n = fiber_poll(p, wake_fd >= 0 ? 2 : 1, check_ms < deadline_ms ? check_ms : deadline_ms);
        if (n || check_ms >= deadline_ms)
            break;
        tcp_abort_if_vanished(c->fd);
    }
    if (fiber_is_cancelled() || (n > 0 && p[1].revents))
        return CONNECTION_WOKEN;
    return n ? CONNECTION_READY : CONNECTION_TIMEOUT;
}

void connection_allow_pauses(struct connection *c)
{
    c->allows_pauses = true;
    tcp_allow_pauses(c->fd);
}

void connection_socket_options(int fd)
{
    unsigned unacknowledged_ms = 30000;
    tcp_allow_pauses(fd);
    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &unacknowledged_ms, sizeof unacknowledged_ms);
}

/* False with errno. */
static bool connect_to(struct connection *c, const struct sockaddr *to, socklen_t to_len,
                       int64_t deadline_ms, int wake_fd)
{
    if (c->fd >= 0)
        close(c->fd);
    c->fd = socket(to->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (c->fd < 0)
        return false;
    connection_socket_options(c->fd);
    if (connect(c->fd, to, to_len) == 0)
        return true;
    if (errno != EINPROGRESS)
        return false;
    enum connection_event e = connection_wait(c, CONNECTION_WRITE, deadline_ms, wake_fd);
    int failed = e == CONNECTION_WOKEN ? ECANCELED : ETIMEDOUT;
    socklen_t len = sizeof failed;
    if (e == CONNECTION_READY && getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &failed, &len) != 0)
        failed = errno;
    errno = failed;
    return failed == 0;
}

/* In the words of Go's net, which users of Kubernetes know from events: "connection refused". */
static void dial_error(struct error **err, const char *network, const char *address, int why)
{
    cleanup_free char *text = mem_strdup(strerror(why));
    if (text[0] && islower((unsigned char)text[1]))
        text[0] = (char)tolower((unsigned char)text[0]);
    if (why == ETIMEDOUT)
        error_setf(err, "dial %s %s: i/o timeout", network, address);
    else
        error_setf(err, "dial %s %s: connect: %s", network, address, text);
}

/* As in Go's net.Dialer, the addresses share the time that is left, so that one that drops packets
 * does not keep the others from being tried. */
static int64_t deadline_of_address(const struct addrinfo *address, int64_t deadline_ms)
{
    enum { SHARE_MIN_MS = 2000 };
    int count = 1;
    for (const struct addrinfo *a = address->ai_next; a; a = a->ai_next)
        count++;
    int64_t now = time_monotonic_ms(), share = (deadline_ms - now) / count;
    int64_t until = now + (share > SHARE_MIN_MS ? share : SHARE_MIN_MS);
    return until < deadline_ms ? until : deadline_ms;
}

struct lookup {
    const char *host, *port;
    int flags, result;
    struct addrinfo *addresses;
};

static void look_up(void *lookup)
{
    struct lookup *l = lookup;
    struct addrinfo hints = {.ai_flags = l->flags, .ai_socktype = SOCK_STREAM};
    l->result = getaddrinfo(l->host, l->port, &hints, &l->addresses);
}

/* Returns getaddrinfo()'s result. Only a name may take time. */
static int resolve(const char *host, const char *port, int64_t deadline_ms, struct addrinfo **all)
{
    struct lookup l = {host, port, .flags = AI_NUMERICHOST};
    look_up(&l);
    l.flags = 0;
    if (l.result && !fiber_call_blocking(look_up, &l, deadline_ms))
        return EAI_AGAIN;
    *all = l.addresses;
    return l.result;
}

static bool dial(struct connection *c, const char *host, const char *port, const char *shown,
                 int64_t deadline_ms, int wake_fd, struct error **err)
{
    struct addrinfo *all = NULL;
    int rc = resolve(host, port, deadline_ms, &all);
    if (rc) {
        error_setf(err, "dial tcp: lookup %s: %s", host, gai_strerror(rc));
        return false;
    }
    bool ok = false;
    int why = 0;
    for (const struct addrinfo *a = all; a && !ok && why != ECANCELED; a = a->ai_next) {
        ok = connect_to(c, a->ai_addr, a->ai_addrlen, deadline_of_address(a, deadline_ms), wake_fd);
        why = errno;
    }
    freeaddrinfo(all);
    if (!ok)
        dial_error(err, "tcp", shown, why);
    return ok;
}

struct opening {
    struct connection *connection;
    const char *host, *port;
    int64_t deadline_ms;
    int wake_fd;
};

static bool transfer_exactly(void *opening, bool reads, void *bytes, size_t length, struct error **err)
{
    const struct opening *o = opening;
    for (size_t done = 0; done < length;) {
        char *rest = (char *)bytes + done;
        ssize_t count = reads ? connection_read(o->connection, rest, length - done)
                              : connection_write(o->connection, rest, length - done);
        if (count < 0 || (!count && connection_wait(o->connection, reads ? CONNECTION_READ : CONNECTION_WRITE,
                                                    o->deadline_ms, o->wake_fd) != CONNECTION_READY)) {
            error_setf(err, "%s", count < 0 ? "the proxy closed the connection" : "i/o timeout");
            return false;
        }
        done += (size_t)count;
    }
    return true;
}

static bool dial_through_proxy(struct opening *o, const char *proxy_url, struct error **err)
{
    cleanup_proxy struct proxy proxy = {0};
    if (!proxy_parse(proxy_url, &proxy, err))
        return false;
    cleanup_free char *shown = mem_printf("%s:%s", proxy.host, proxy.port);
    if (dial(o->connection, proxy.host, proxy.port, shown, o->deadline_ms, o->wake_fd, err) &&
        proxy_open_tunnel(&proxy, &(struct proxy_link){transfer_exactly, o}, o->host, o->port, err))
        return true;
    error_wrap(err, "proxyconnect tcp");
    return false;
}

static ssize_t pull(gnutls_transport_ptr_t transport, void *out, size_t max)
{
    struct connection *c = transport;
    if (!c->ahead.len) {
        bool direct = !c->room || max >= AHEAD;
        ssize_t n = recv(c->fd, direct ? out : c->room, direct ? max : AHEAD, 0);
        if (direct || n <= 0)
            return n;
        c->ahead = (struct read_ahead){c->room, (size_t)n, NULL};
    }
    return (ssize_t)read_ahead_take(&c->ahead, out, max);
}

static ssize_t read_tls(struct connection *c, void *bytes, size_t len)
{
    char room[AHEAD];
    c->room = room;
    ssize_t rc = gnutls_record_recv(c->tls, bytes, len);
    c->room = NULL;
    read_ahead_keep(&c->ahead);
    return rc;
}

static bool verify_named_server(const struct connection *c, const struct tls_client *t,
                                struct error **err)
{
    unsigned length = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(c->tls, &length);
    return t->insecure ||
           tls_verify_chain(chain, chain ? length : 0, t->bundle, t->server_name, err);
}

static bool start_tls(struct connection *c, struct tls_client *t, const char *host,
                      int64_t deadline_ms, int wake_fd, struct error **err)
{
    if (t->server_name || t->expected_name)
        host = t->server_name ? t->server_name : t->expected_name;
    unsigned char address[sizeof(struct in6_addr)];
    bool numeric =
        inet_pton(AF_INET, host, address) == 1 || inet_pton(AF_INET6, host, address) == 1;
    c->credentials = tls_files_read(t->files, err);
    if (!c->credentials)
        return false;
    int rc = gnutls_init(&c->tls,
                         GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS | GNUTLS_NO_SIGNAL);
    if (rc < 0)
        return fail_tls(err, rc, "TLS");
    /* A certificate for clients, which any user may have, makes nobody a server. */
    gnutls_typed_vdata_st wanted[] = {
        {GNUTLS_DT_DNS_HOSTNAME, (unsigned char *)(uintptr_t)host, 0},
        {GNUTLS_DT_KEY_PURPOSE_OID, (unsigned char *)GNUTLS_KP_TLS_WWW_SERVER, 0}};
    if (!t->insecure && !t->server_name)
        gnutls_session_set_verify_cert2(c->tls, wanted, ARRAY_LEN(wanted), 0);
    rc = gnutls_priority_set(c->tls, c->credentials->priority);
    if (t->server_name) /* Go ignores the keyUsage of a server's certificate */
        gnutls_session_enable_compatibility_mode(c->tls);
    if (rc >= 0)
        rc = gnutls_credentials_set(c->tls, GNUTLS_CRD_CERTIFICATE, c->credentials->x509);
    const gnutls_datum_t protocols[] = {{(unsigned char *)"h2", 2}, {(unsigned char *)"http/1.1", 8}};
    if (rc >= 0 && c->offers_http2)
        rc = gnutls_alpn_set_protocols(c->tls, protocols, ARRAY_LEN(protocols), 0);
    if (rc >= 0 && !numeric)
        rc = gnutls_server_name_set(c->tls, GNUTLS_NAME_DNS, host, strlen(host));
    if (rc < 0)
        return fail_tls(err, rc, "TLS");
    gnutls_transport_set_int(c->tls, c->fd);
    while ((rc = gnutls_handshake(c->tls)) < 0) {
        if (rc == GNUTLS_E_AGAIN) {
            enum connection_event e = connection_wait(
                c, gnutls_record_get_direction(c->tls) ? CONNECTION_WRITE : CONNECTION_READ,
                deadline_ms, wake_fd);
            if (e == CONNECTION_READY)
                continue;
            error_setf(err, "TLS handshake with %s: %s", c->authority,
                       e == CONNECTION_WOKEN ? "canceled" : "timeout");
            return false;
        }
        if (!gnutls_error_is_fatal(rc) && fiber_yield())
            continue;
        gnutls_datum_t text = {0};
        if (rc == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR &&
            gnutls_certificate_verification_status_print(
                gnutls_session_get_verify_cert_status(c->tls), GNUTLS_CRT_X509, &text, 0) == 0)
            error_setf(err, "TLS handshake with %s: %s", c->authority, (const char *)text.data);
        else
            error_setf(err, "TLS handshake with %s: %s", c->authority, gnutls_strerror(rc));
        gnutls_free(text.data);
        return false;
    }
    if (t->server_name && !verify_named_server(c, t, err)) {
        if (err)
            error_set_reason(*err, TLS_UNTRUSTED_SERVER);
        return false;
    }
    if (!t->insecure)
        gnutls_session_set_verify_cert2(c->tls, NULL, 0, 0); /* it ends with this function */
    gnutls_transport_set_ptr2(c->tls, c, (gnutls_transport_ptr_t)(intptr_t)c->fd);
    gnutls_transport_set_pull_function(c->tls, pull);
    return true;
}

static struct connection *open_url(const char *url, struct tls_client *tls, bool offers_http2,
                                   int timeout_ms, int wake_fd, struct error **err)
{
    bool secure = !strncasecmp(url, "https://", 8);
    if (!secure && strncasecmp(url, "http://", 7) != 0) {
        error_setf(err, "unsupported protocol scheme in \"%s\"", url);
        return NULL;
    }
    const char *rest = url + (secure ? 8 : 7);
    cleanup_connection struct connection *c = mem_alloc(sizeof *c);
    *c = (struct connection){.fd = -1, .authority = mem_strndup(rest, strcspn(rest, "/?#"))};
    c->offers_http2 = offers_http2;
    cleanup_free char *copy = mem_strdup(c->authority);
    char *host = copy, *port = strrchr(copy, ':');
    if (*host == '[') {
        host++;
        char *end = strchr(host, ']');
        if (!end) {
            error_setf(err, "missing ']' in \"%s\"", url);
            return NULL;
        }
        *end = 0;
        port = end[1] == ':' ? end + 1 : NULL;
    }
    if (port)
        *port++ = 0;
    int64_t deadline_ms = time_monotonic_ms() + timeout_ms;
    if (tls && tls->source && !tls->source(host, deadline_ms, &c->fd, err))
        return NULL;
    struct opening to = {c, host, port ? port : secure ? "443" : "80", deadline_ms, wake_fd};
    if (c->fd < 0 && !(tls && tls->proxy_url
                           ? dial_through_proxy(&to, tls->proxy_url, err)
                           : dial(c, host, to.port, c->authority, deadline_ms, wake_fd, err)))
        return NULL;
    if (secure && !start_tls(c, tls, host, deadline_ms, wake_fd, err))
        return NULL;
    struct connection *done = c;
    c = NULL;
    return done;
}

struct connection *connection_open(const char *url, struct tls_client *tls, int timeout_ms,
                                   int wake_fd, struct error **err)
{
    return open_url(url, tls, false, timeout_ms, wake_fd, err);
}

struct connection *connection_open_http2(const char *url, struct tls_client *tls, int timeout_ms,
                                         int wake_fd, struct error **err)
{
    return open_url(url, tls, true, timeout_ms, wake_fd, err);
}

struct connection *connection_open_unix(const char *path, int timeout_ms, int wake_fd,
                                        struct error **err)
{
    (void)timeout_ms; /* A Unix socket connects or fails at once. */
    (void)wake_fd;
    int fd = broker_connect(path);
    if (fd < 0) {
        dial_error(err, "unix", path, errno);
        return NULL;
    }
    struct connection *c = mem_alloc(sizeof *c);
    *c = (struct connection){.fd = fd, .authority = mem_strdup(path)};
    return c;
}

bool connection_failure_is_error(bool is_tls, ssize_t rc)
{
    bool is_of_socket = !is_tls || rc == GNUTLS_E_PUSH_ERROR || rc == GNUTLS_E_PULL_ERROR;
    if (is_of_socket || errno == ECONNRESET)
        return errno != EPIPE; /* which follows a clean end */
    /* Many peers close without TLS' close_notify. */
    return rc != GNUTLS_E_PREMATURE_TERMINATION && rc != GNUTLS_E_INVALID_SESSION;
}

/* rc: a negative result of GnuTLS, or of the system call with errno. The kernel reports a reset
 * only once, to a read or to a write. */
static ssize_t classify_failure(struct connection *c, ssize_t rc)
{
    if (c->tls ? !gnutls_error_is_fatal((int)rc) : errno == EAGAIN || errno == EINTR)
        return 0;
    c->is_broken |= connection_failure_is_error(c->tls != NULL, rc);
    return -1;
}

ssize_t connection_write(struct connection *c, const void *bytes, size_t len)
{
    errno = 0;
    ssize_t rc = c->tls ? gnutls_record_send(c->tls, bytes, len) : send(c->fd, bytes, len, MSG_NOSIGNAL);
    return rc < 0 ? classify_failure(c, rc) : rc;
}

ssize_t connection_read(struct connection *c, void *bytes, size_t len)
{
    errno = 0;
    ssize_t rc = c->tls ? read_tls(c, bytes, len) : recv(c->fd, bytes, len, 0);
    return rc < 0 ? classify_failure(c, rc) : rc ? rc : -1;
}

bool connection_is_broken(const struct connection *c)
{
    return c->is_broken;
}

bool connection_end_output(struct connection *c)
{
    if (c->tls && gnutls_bye(c->tls, GNUTLS_SHUT_WR) == GNUTLS_E_AGAIN)
        return false;
    shutdown(c->fd, SHUT_WR);
    return true;
}
