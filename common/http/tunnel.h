/* Byte tunnels: a request to upgrade (exec, attach, port-forward) is replayed to another server,
 * and once that agrees, bytes go both ways until either side ends. What the bytes mean (SPDY,
 * WebSocket) is between the two ends. The functions wait: call them on a fiber
 * (common/base/fiber.h), or on a thread of their own. */
#pragma once
#include <stdbool.h>
#include "common/base/buf.h"
#include "common/http/connection.h"
#include "common/base/error.h"
#include "common/http/httpd.h"

/* Translates, where the two ends speak different protocols: the client one inside a WebSocket, the
 * server SPDY/3.1. Bytes go in as they come; what is to be sent is appended. */
struct tunnel_codec {
    const char *told, *asked; /* the WebSocket's protocol; SPDY's, that the server is asked for */
    /* When the server has agreed. May be NULL. */
    void (*begin)(struct tunnel_codec *c, struct buf *to_server);
    /* May bytes of the client be taken? NULL: always. */
    bool (*is_ready)(struct tunnel_codec *c);
    /* False: nothing more is to be read from there. */
    bool (*from_client)(struct tunnel_codec *c, const void *p, size_t n, struct buf *to_server,
                        struct buf *to_client);
    bool (*from_server)(struct tunnel_codec *c, const void *p, size_t n, struct buf *to_server,
                        struct buf *to_client);
    /* The server's bytes are over, or from_server() wanted no more. */
    void (*server_ended)(struct tunnel_codec *c, struct buf *to_client);
};

struct tunnel_target {
    const char *server;         /* "https://10.89.0.21:10250" or "http://127.0.0.1:4711" */
    const char *path;           /* with its query, percent-encoded */
    struct tls_client *tls;     /* borrowed; NULL when the server is no https one */
    struct tunnel_codec *codec; /* must outlive the tunnel; NULL: bytes are passed on as they are */
    const char *headers;        /* further lines, made by http_add_header; or NULL */
};
/* Does the client ask for another protocol? */
bool tunnel_wanted(const struct httpd_request *r);
/* Appends the protocols that the client asks for inside a WebSocket. Browsers hide a bearer token
 * among them: that is for the first server alone, and left out. */
void tunnel_protocols(const struct httpd_request *r, const char *separator, struct buf *out);
struct tunnel;
/* Dials and asks, with the request's method and its headers that concern the upgrade. NULL with an
 * error when there is no answer; the request is not answered then. */
struct tunnel *tunnel_open(const struct httpd_request *r, const struct tunnel_target *t,
                           struct error **err);
int tunnel_status(const struct tunnel *t); /* 101 when the server agrees */
/* Answers the request with what the server said; with a 101, relays until the end. Uses t up. */
void tunnel_run(struct tunnel *t, struct httpd_request *r);
