/* TLS by GnuTLS for code that wants a plain socket: libraft and gRPC core. Each direction has one
 * buffer, which is filled again only when it is empty, so a slow reader slows the sender. There is
 * no half-close: when one direction has ended and is drained, the whole connection ends. */
#include "etcd-lite/network/tls_pump.h"
#include <errno.h>
#include <gnutls/x509.h>
#include <netinet/in.h>
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "common/tls/read_ahead.h"
#include "common/tls/tls_policy.h"

#define CHUNK 16384
/* GnuTLS asks for a record's header and its body by themselves: small messages come in one read. */
#define AHEAD 4096

struct flow {
    char data[CHUNK];
    size_t start, len;
    bool ended; /* the source has no more */
};
struct pump {
    gnutls_session_t session;
    struct tls_credentials *credentials;
    const struct tls_end *end;
    gnutls_typed_vdata_st wanted[2]; /* of a server's certificate */
    uv_poll_t network, plain;
    int network_fd, plain_fd;
    int network_events, plain_events; /* that are watched for */
    int open_handles;
    bool handshaken, closing, network_blocked;
    bool network_drained, plain_drained; /* there is nothing to read until an event says so */
    char room[AHEAD];                    /* of `ahead` */
    struct read_ahead ahead;
    char *host;
    void (*on_failed)(const char *why);
    struct flow in, out; /* in: network -> plain */
    TAILQ_ENTRY(pump) link; /* in `strangers`, if is_stranger */
    bool is_stranger;
};

/* This thread's clients whose handshake is unfinished, the oldest first. Each can make us hold
 * 170 KB without having a certificate, so together they stay within 64 MiB. */
enum { STRANGERS_MAX = 384 };
static _Thread_local TAILQ_HEAD(, pump) strangers;
static _Thread_local unsigned stranger_count;

static void remove_stranger(struct pump *p)
{
    if (!p->is_stranger)
        return;
    p->is_stranger = false;
    TAILQ_REMOVE(&strangers, p, link);
    stranger_count--;
}

static void pump_free(struct pump *p)
{
    if (p->session)
        gnutls_deinit(p->session);
    tls_credentials_release(p->credentials);
    free(p->host);
    free(p);
}

static void on_handle_closed(uv_handle_t *h)
{
    struct pump *p = h->data;
    if (--p->open_handles > 0)
        return;
    close(p->network_fd);
    close(p->plain_fd);
    pump_free(p);
}

static void stop_pump(struct pump *p)
{
    if (p->closing)
        return;
    p->closing = true;
    remove_stranger(p);
    if (p->handshaken)
        gnutls_bye(p->session, GNUTLS_SHUT_WR);
    uv_close((uv_handle_t *)&p->network, on_handle_closed);
    uv_close((uv_handle_t *)&p->plain, on_handle_closed);
}

static void add_stranger(struct pump *p)
{
    if (stranger_count == STRANGERS_MAX)
        stop_pump(TAILQ_FIRST(&strangers));
    if (!stranger_count++)
        TAILQ_INIT(&strangers);
    p->is_stranger = true;
    TAILQ_INSERT_TAIL(&strangers, p, link);
}

static bool would_block(ssize_t rc)
{
    return rc == GNUTLS_E_AGAIN || rc == GNUTLS_E_INTERRUPTED;
}

/* A read that got less than it asked for has emptied the socket. */
static ssize_t receive(int fd, void *bytes, size_t len, bool *drained)
{
    ssize_t n = recv(fd, bytes, len, MSG_DONTWAIT);
    *drained = n < 0 || (n > 0 && (size_t)n < len);
    return n;
}

static ssize_t pull(gnutls_transport_ptr_t transport, void *bytes, size_t len)
{
    struct pump *p = transport;
    if (!p->ahead.len) {
        if (p->network_drained) {
            gnutls_transport_set_errno(p->session, EAGAIN);
            return -1;
        }
        bool direct = len >= AHEAD;
        ssize_t n = receive(p->network_fd, direct ? bytes : p->room, direct ? len : AHEAD,
                            &p->network_drained);
        if (n < 0)
            gnutls_transport_set_errno(p->session, errno);
        if (direct || n <= 0)
            return n;
        p->ahead = (struct read_ahead){p->room, (size_t)n, NULL};
    }
    return (ssize_t)read_ahead_take(&p->ahead, bytes, len);
}

static int pull_timeout(gnutls_transport_ptr_t transport, unsigned ms)
{
    const struct pump *p = transport;
    (void)ms; /* non-blocking */
    return p->ahead.len || !p->network_drained;
}

static ssize_t push(gnutls_transport_ptr_t transport, const void *bytes, size_t len)
{
    struct pump *p = transport;
    ssize_t n = send(p->network_fd, bytes, len, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (n < 0)
        gnutls_transport_set_errno(p->session, errno);
    return n;
}

/* Bytes that no event tells of. */
static bool holds_input(const struct pump *p)
{
    return p->ahead.len || gnutls_record_check_pending(p->session);
}

/* Each of the next four moves what it can and says whether it moved anything. */
static bool read_network(struct pump *p)
{
    if (p->in.len || p->in.ended || (p->network_drained && !holds_input(p)))
        return false;
    ssize_t n = gnutls_record_recv(p->session, p->in.data, CHUNK);
    if (n > 0) {
        p->in.start = 0;
        p->in.len = (size_t)n;
        return true;
    }
    p->in.ended = !would_block(n);
    return false;
}

static bool write_plain(struct pump *p)
{
    if (!p->in.len)
        return false;
    ssize_t n = send(p->plain_fd, p->in.data + p->in.start, p->in.len, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (n > 0) {
        p->in.start += (size_t)n;
        p->in.len -= (size_t)n;
        return true;
    }
    if (n < 0 && errno != EAGAIN && errno != EINTR)
        p->out.ended = true, p->out.len = 0, p->in.len = 0, p->in.ended = true;
    return false;
}

static bool read_plain(struct pump *p)
{
    if (p->out.len || p->out.ended || p->plain_drained)
        return false;
    ssize_t n = receive(p->plain_fd, p->out.data, CHUNK, &p->plain_drained);
    if (n > 0) {
        p->out.start = 0;
        p->out.len = (size_t)n;
        return true;
    }
    p->out.ended = n == 0 || (errno != EAGAIN && errno != EINTR);
    return false;
}

static bool write_network(struct pump *p)
{
    p->network_blocked = false;
    if (!p->out.len)
        return false;
    ssize_t n = gnutls_record_send(p->session, p->out.data + p->out.start, p->out.len);
    if (n > 0) {
        p->out.start += (size_t)n;
        p->out.len -= (size_t)n;
        return true;
    }
    if (would_block(n))
        p->network_blocked = true;
    else
        p->out.ended = true, p->out.len = 0;
    return false;
}

static void on_event(uv_poll_t *h, int status, int events);

/* libuv asks the kernel anew at each start, also for what is watched already. */
static void poll_for_events(uv_poll_t *h, int *watched, int events)
{
    if (*watched == events)
        return;
    *watched = events;
    if (events)
        uv_poll_start(h, events, on_event);
    else
        uv_poll_stop(h);
}

static bool is_allowed(const struct pump *p)
{
    const struct tls_allowed *a = &p->end->allowed;
    return p->host || p->end->open || (!a->common_names && !a->hostnames) ||
           tls_client_is_allowed(p->session, a);
}

static void tell_failure(const struct pump *p, int rc)
{
    if (!p->on_failed)
        return;
    gnutls_datum_t text = {0};
    unsigned verdict = gnutls_session_get_verify_cert_status(p->session);
    if (rc >= 0)
        p->on_failed("the client's certificate does not have an allowed name");
    else if (rc == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR &&
             gnutls_certificate_verification_status_print(verdict, GNUTLS_CRT_X509, &text, 0) == 0)
        p->on_failed((const char *)text.data);
    else
        p->on_failed(gnutls_strerror(rc));
    gnutls_free(text.data);
}

static void advance_pump(struct pump *p)
{
    if (p->closing)
        return;
    if (!p->handshaken) {
        int rc = gnutls_handshake(p->session);
        if (rc < 0 && !gnutls_error_is_fatal(rc)) {
            poll_for_events(&p->network, &p->network_events,
                            gnutls_record_get_direction(p->session) ? UV_WRITABLE : UV_READABLE);
            return;
        }
        if (rc < 0 || !is_allowed(p)) {
            tell_failure(p, rc);
            stop_pump(p);
            return;
        }
        p->handshaken = true;
        remove_stranger(p);
    }
    for (int round = 0;; round++) {
        bool moved = read_network(p);
        moved |= write_plain(p);
        moved |= read_plain(p);
        moved |= write_network(p);
        if (!moved)
            break;
        /* Let others have the loop, unless GnuTLS holds data that no poll would tell of. */
        if (round > 32 && (p->in.len || !holds_input(p)))
            break;
    }
    if ((p->in.ended && !p->in.len) || (p->out.ended && !p->out.len)) {
        stop_pump(p);
        return;
    }
    poll_for_events(&p->network, &p->network_events,
                    (p->in.len ? 0 : UV_READABLE) | (p->network_blocked ? UV_WRITABLE : 0));
    poll_for_events(&p->plain, &p->plain_events,
                    (p->out.len ? 0 : UV_READABLE) | (p->in.len ? UV_WRITABLE : 0));
}

static void on_event(uv_poll_t *h, int status, int events)
{
    struct pump *p = h->data;
    if (h == &p->network && (events & ~UV_WRITABLE))
        p->network_drained = false;
    if (h == &p->plain && (events & ~UV_WRITABLE))
        p->plain_drained = false;
    /* Before the handshake is done, the plain end is only watched for being given up. */
    if (status < 0 || (!p->handshaken && h == &p->plain))
        stop_pump(p);
    else
        advance_pump(p);
}

/* Whose certificate is good for what. */
static void set_verification(struct pump *p)
{
    static gnutls_typed_vdata_st client = {GNUTLS_DT_KEY_PURPOSE_OID,
                                           (unsigned char *)GNUTLS_KP_TLS_WWW_CLIENT, 0};
    if (p->host) {
        p->wanted[0] = (gnutls_typed_vdata_st){GNUTLS_DT_DNS_HOSTNAME, (unsigned char *)p->host, 0};
        p->wanted[1] = (gnutls_typed_vdata_st){GNUTLS_DT_KEY_PURPOSE_OID,
                                               (unsigned char *)GNUTLS_KP_TLS_WWW_SERVER, 0};
        gnutls_session_set_verify_cert2(p->session, p->wanted, 2, 0);
    } else if (!p->end->open) {
        gnutls_certificate_server_set_request(p->session, GNUTLS_CERT_REQUIRE);
        gnutls_session_set_verify_cert2(p->session, &client, 1, 0);
    }
}

int tls_pump_start(uv_loop_t *loop, const struct tls_end *end, int fd, const char *host,
                   void (*on_failed)(const char *why))
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0) {
        close(fd);
        return -1;
    }
    struct pump *p = mem_alloc(sizeof(*p));
    p->end = end;
    p->network_fd = fd;
    p->plain_fd = pair[0];
    p->on_failed = on_failed;
    p->host = mem_strdup(host);
    p->credentials = tls_files_read(end->files, NULL);
    unsigned flags = (host ? GNUTLS_CLIENT : GNUTLS_SERVER) | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL;
    cleanup_free char *priorities =
        host ? tls_policy_client_priorities(NULL) : tls_policy_priorities(NULL);
    bool ok = p->credentials && priorities && gnutls_init(&p->session, flags) >= 0 &&
              gnutls_priority_set_direct(p->session, priorities, NULL) >= 0 &&
              gnutls_credentials_set(p->session, GNUTLS_CRD_CERTIFICATE, p->credentials->x509) >= 0;
    if (!ok) {
        close(fd);
        close(pair[0]);
        close(pair[1]);
        pump_free(p);
        return -1;
    }
    if (!host)
        tls_policy_attach(p->session);
    gnutls_transport_set_ptr(p->session, p);
    gnutls_transport_set_pull_function(p->session, pull);
    gnutls_transport_set_pull_timeout_function(p->session, pull_timeout);
    gnutls_transport_set_push_function(p->session, push);
    gnutls_handshake_set_timeout(
        p->session, GNUTLS_INDEFINITE_TIMEOUT); /* the owner of the plain end watches the time */
    if (host) {
        struct in6_addr address;
        if (inet_pton(AF_INET, host, &address) != 1 && inet_pton(AF_INET6, host, &address) != 1)
            gnutls_server_name_set(p->session, GNUTLS_NAME_DNS, host, strlen(host));
    }
    set_verification(p);
    if (end->protocol) {
        gnutls_datum_t name = {(unsigned char *)end->protocol, (unsigned)strlen(end->protocol)};
        gnutls_alpn_set_protocols(p->session, &name, 1, GNUTLS_ALPN_MANDATORY);
    }
    uv_poll_init(loop, &p->network, fd);
    uv_poll_init(loop, &p->plain, p->plain_fd);
    p->network.data = p->plain.data = p;
    p->open_handles = 2;
    if (!host)
        add_stranger(p);
    /* Whoever gives up during the handshake closes the plain end: that must be seen. */
    poll_for_events(&p->plain, &p->plain_events, UV_DISCONNECT);
    advance_pump(p);
    return pair[1];
}
