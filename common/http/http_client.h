/* HTTP/1.1 requests, one call each, over connection.h: plain or TLS, TCP or a Unix socket. Small
 * enough for every process to have: no redirects, proxies, cookies or encodings. Connections are
 * kept between requests. RFC 9110, 9112. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include "common/base/buf.h"
#include "common/http/connection.h"
#include "common/base/error.h"

/* Idle connections to any number of servers, and what those are shown. Thread-safe. */
struct http_client;
/* tls (borrowed) may be NULL when only http is spoken. At most idle_max connections are kept, each
 * at most idle_ms long. */
struct http_client *http_client_new(struct tls_client *tls, unsigned idle_max, int idle_ms);
void http_client_free(struct http_client *c); /* NULL: none */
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
    const char *headers; /* lines made by http_add_header; NULL: none. Content-Length is set here,
                            and Host unless it is among them */
    const void *body;    /* NULL: none, not even an empty one */
    size_t body_len;
    const struct http_body_source *source; /* in place of body; or NULL */
    /* Not NULL: a 101 is accepted. The caller then gets the connection, and what came behind the
     * answer's head as its body. on_head is not called for it. */
    struct connection **upgraded;
    int connect_timeout_ms;   /* with TLS; 0: as timeout_ms */
    int timeout_ms;           /* for the whole; 0: none */
    bool body_resets_timeout; /* timeout_ms starts again with each part of on_body or source */
    int wake_fd;              /* when it gets readable the request is given up; 0 or -1: none */
    size_t body_max;          /* a longer answer fails (without on_body); 0: 512 MB */
    bool repeatable;          /* may be sent twice without harm; GET, HEAD and OPTIONS always may */
    /* Called on the calling thread, as the answer comes; false ends the request. on_head: status
     * and headers are there. on_body: takes the place of response.body. */
    bool (*on_head)(void *userdata, const struct http_response *r);
    bool (*on_body)(void *userdata, const char *bytes, size_t len);
    /* Called just before the first byte is sent; false ends the request. */
    bool (*may_send)(void *userdata);
    void *userdata;
};

enum http_failure {
    HTTP_NONE,
    HTTP_UNREACHABLE, /* no connection, or one that nobody may trust */
    HTTP_TIMEOUT,
    HTTP_BROKEN,    /* the connection ended before the answer did */
    HTTP_MALFORMED, /* no HTTP answer, or the request cannot be put into words */
    HTTP_TOO_LARGE, /* body_max */
    HTTP_STOPPED,   /* by a callback or by wake_fd */
};
struct http_response {
    int status;         /* 0: none came */
    struct buf headers; /* "Name: value", each ended by a NUL */
    struct buf body;
    enum http_failure failure;
    bool sent; /* some of the request was; when false the server cannot have done anything */
};
void http_response_clear(struct http_response *r);
#define cleanup_http_response __attribute__((cleanup(http_response_clear)))

/* Asks. True when an answer was read to its end, whatever its status; else an error in the words of
 * Go's net/http and r->failure (with what came so far in r). r: zeroed or used before; to be
 * cleared by the caller. When a kept connection turns out to be closed before any answer came, a
 * request that may be is sent again, once, by a new connection; others fail with HTTP_BROKEN. */
bool http_exchange(struct http_client *c, const struct http_request *q, struct http_response *r,
                   struct error **err);
/* The value of the first such header; NULL: none. */
const char *http_header(const struct http_response *r, const char *name);
/* The next "Name: value" after line (NULL: the first); NULL: no more. */
const char *http_next_header(const struct http_response *r, const char *line);

/* Appends a header line to a request's; false (nothing appended) when it would be more or less than
 * one. */
bool http_add_header(struct buf *b, const char *name, const char *value);
/* Where a Location leads from a url (RFC 3986 section 5, without removal of dot segments); the
 * caller frees it. */
char *http_url_join(const char *url, const char *location);
