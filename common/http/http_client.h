/* An HTTP/1.1 client (RFC 9110, 9112) on top of connection.h: plain or TLS, over TCP or a Unix
 * socket. One call makes one request, and connections are reused. To stay small enough for every
 * process, it handles no redirects, cookies or content encodings, and leaves proxies to
 * connection.h. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include "common/base/buf.h"
#include "common/http/connection.h"
#include "common/base/error.h"

/* A pool of idle connections to any number of servers, with their TLS settings. Thread-safe. */
struct http_client;
/* `tls` is borrowed, and may be NULL if only http is used. The client keeps at most idle_max idle
 * connections, each for at most idle_ms. */
struct http_client *http_client_new(struct tls_client *tls, unsigned idle_max, int idle_ms);
void http_client_free(struct http_client *c); /* accepts NULL */
/* Closes the idle connections. Those in use are closed when their request is over. */
void http_client_drop_connections(struct http_client *c);

enum { HTTP_UNKNOWN_LENGTH = -1 };
enum http_body_state { HTTP_BODY_GOES_ON, HTTP_BODY_COMPLETE, HTTP_BODY_BROKEN };
/* A request body that is sent while it arrives. For requests on a fiber. */
struct http_body_source {
    /* Replaces the content of `piece` by the next bytes, without waiting. If there are none yet,
     * the source wakes the fiber when there are. */
    enum http_body_state (*next)(void *owner, struct buf *piece);
    void *owner;
    int64_t length; /* or HTTP_UNKNOWN_LENGTH */
};

struct http_response;
struct http_request {
    const char *method;
    const char *url;         /* "https://host:port/path?query", percent-encoded; sent as it is */
    const char *unix_socket; /* not NULL: dialled instead of the url's host */
    /* Lines from http_add_header(), or NULL. The client adds Content-Length, and Host unless it is
     * among them. */
    const char *headers;
    const void *body; /* NULL: none, not even an empty one */
    size_t body_len;
    const struct http_body_source *source; /* in place of body; or NULL */
    /* If not NULL, a 101 response is accepted and *upgraded gets the connection. The bytes that
     * followed the headers become the response's body, and on_head is not called. */
    struct connection **upgraded;
    int connect_timeout_ms;   /* includes the TLS handshake; 0: use timeout_ms */
    int timeout_ms;           /* for the whole request; 0: none */
    bool body_resets_timeout; /* timeout_ms starts again with each part of on_body or source */
    int wake_fd;              /* cancels the request when it becomes readable; 0 or -1: none */
    size_t body_max;          /* a longer answer fails (without on_body); 0: 512 MB */
    bool repeatable;          /* may be sent twice without harm; GET, HEAD and OPTIONS always may */
    /* If not 0, the request waits while so many others with a limit are connecting, and takes a
     * connection that becomes idle meanwhile. That wait blocks the thread, and ignores wake_fd. */
    unsigned dials_max;
    bool reserves_connection; /* afterwards, only requests with this field may use the connection */
    /* Both are called on the calling thread while the response arrives, and return false to stop.
     * on_head gets the status and the headers. on_body gets the body, which is then not stored. */
    bool (*on_head)(void *userdata, const struct http_response *r);
    bool (*on_body)(void *userdata, const char *bytes, size_t len);
    /* Called just before the first byte is sent; false ends the request. */
    bool (*may_send)(void *userdata);
    void *userdata;
};

enum http_failure {
    HTTP_NONE,
    HTTP_UNREACHABLE, /* no connection, or the server is not trusted */
    HTTP_TIMEOUT,
    HTTP_BROKEN,    /* the connection ended before the answer did */
    HTTP_MALFORMED, /* the response is not HTTP, or the request cannot be encoded */
    HTTP_TOO_LARGE, /* body_max */
    HTTP_STOPPED,   /* by a callback or by wake_fd */
};
struct http_response {
    int status;         /* 0: none came */
    struct buf headers; /* "Name: value", each ended by a NUL */
    struct buf body;
    enum http_failure failure;
    bool sent; /* some of the request was sent; if false, the server cannot have acted on it */
};
void http_response_clear(struct http_response *r);
#define cleanup_http_response __attribute__((cleanup(http_response_clear)))

/* Sends a request, and returns true if it read the whole response, whatever its status. Otherwise
 * it sets r->failure and an error in the words of Go's net/http, and `r` holds what has arrived.
 * `r` must be zeroed or come from an earlier call, and the caller clears it.
 *
 * If a reused connection turns out to be closed before any response, a request that is repeatable
 * or was not sent is tried once more on a new connection. Others fail with HTTP_BROKEN. */
bool http_exchange(struct http_client *c, const struct http_request *q, struct http_response *r,
                   struct error **err);
/* The value of the first such header; NULL: none. */
const char *http_header(const struct http_response *r, const char *name);
/* The next "Name: value" after line (NULL: the first); NULL: no more. */
const char *http_next_header(const struct http_response *r, const char *line);

/* Appends a line for http_request.headers. Returns false, and appends nothing, if the name is empty
 * or has a colon or white space, or if the value has a line break. */
bool http_add_header(struct buf *b, const char *name, const char *value);
/* Resolves a Location header against a URL (RFC 3986 section 5, without removal of dot segments).
 * The caller frees the result. */
char *http_url_join(const char *url, const char *location);
