/* Client connections: TCP, with TLS by GnuTLS for https. They never block: whoever wants bytes
 * waits in connection_wait. For connections that live for hours (watches): many of them share one
 * set of credentials. A connection belongs to one thread at a time. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include "common/base/buf.h"
#include "common/base/error.h"

/* What connections to one server trust and show. Thread-safe. The files are read again when they
 * change: certificates are renewed in place. */
struct tls_client;
/* PEM files. ca_file NULL: the system's authorities. cert_file NULL: no client certificate.
 * insecure: the server is not checked. */
struct tls_client *tls_client_new(const char *ca_file, const char *cert_file, const char *key_file,
                                  bool insecure);
/* For a server that is not ours, and must prove this name whatever address is dialled. It is
 * verified as tls_verify.h describes. ca_text: PEM, or NULL. */
struct tls_client *tls_client_new_named(const char *server_name, const char *ca_text,
                                        const char *cert_file, const char *key_file, bool insecure);
/* A kubeconfig's proxy-url (proxy.h), through which all connections then go, with TLS or without,
 * and its tls-server-name, which the server must prove whatever host is dialled. Either may be
 * NULL. Call it once, before the first connection. */
void tls_client_set_route(struct tls_client *t, const char *proxy_url, const char *name);
/* Connections that are open stay good. */
void tls_client_free(struct tls_client *t);

struct connection;
/* Dials url ("https://host:port/...", "http://[::1]:80"; what follows the authority is not looked
 * at). timeout_ms: for the whole, name resolution excepted. wake_fd: when it gets readable this
 * gives up; -1 for none. tls: for https. NULL with an error. */
struct connection *connection_open(const char *url, struct tls_client *tls, int timeout_ms,
                                   int wake_fd, struct error **err);
/* The same, but offers HTTP/2 beside HTTP/1.1 in the TLS handshake. */
struct connection *connection_open_http2(const char *url, struct tls_client *tls, int timeout_ms,
                                         int wake_fd, struct error **err);
bool connection_is_http2(const struct connection *c);
/* The same for a plain connection to a Unix socket. */
struct connection *connection_open_unix(const char *path, int timeout_ms, int wake_fd,
                                        struct error **err);
/* "host:port" as in the url; a Unix socket's path. */
const char *connection_authority(const struct connection *c);
/* Appends the server's certificate (DER); nothing for a connection without TLS. */
void connection_peer_certificate(const struct connection *c, struct buf *out);
/* To be polled beside others, once reading or writing said "wait first"; nothing else. */
int connection_fd(const struct connection *c);
/* Bytes taken; 0: wait first; -1: the connection is broken. */
ssize_t connection_write(struct connection *c, const void *bytes, size_t len);
/* Bytes got; 0: wait first; -1: ended or broken. */
ssize_t connection_read(struct connection *c, void *bytes, size_t len);
/* After -1: whether that was an error, such as a reset, and not the end of the server's data. */
bool connection_is_broken(const struct connection *c);
/* The same for any socket. rc is the fatal result of a read or write, before which errno was 0. */
bool connection_failure_is_error(bool is_tls, ssize_t rc);
/* Tells the server that nothing more is sent. Returns false if it must be called again once the
 * connection can be written. */
bool connection_end_output(struct connection *c);
/* Lets the server stop reading for any time. connection_wait() still notices one that has vanished;
 * a caller that polls by itself calls tcp_abort_if_vanished(). */
void connection_allow_pauses(struct connection *c);
/* Has TLS read bytes ahead, of which polling the socket would not tell? */
bool connection_has_input(const struct connection *c);
enum connection_event { CONNECTION_READY, CONNECTION_TIMEOUT, CONNECTION_WOKEN };
enum connection_direction { CONNECTION_READ, CONNECTION_WRITE, CONNECTION_BOTH };
/* Until the connection can be read (written; either) or is broken, or the deadline (monotonic ms;
 * INT64_MAX: none), or wake_fd is readable. */
enum connection_event connection_wait(const struct connection *c,
                                      enum connection_direction direction, int64_t deadline_ms,
                                      int wake_fd);
void connection_close(struct connection *c);
/* The options of an outgoing connection: no delay, and it fails when the peer has vanished, or has
 * not read, for half a minute. */
void connection_socket_options(int fd);

void connection_cleanup(struct connection **c);
#define cleanup_connection __attribute__((cleanup(connection_cleanup)))
