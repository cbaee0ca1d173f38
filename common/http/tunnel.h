/* Byte tunnels: a request to upgrade (exec, attach, port-forward) is replayed to another server,
 * and once that agrees, bytes go both ways until either side ends. What the bytes mean (SPDY,
 * WebSocket) is between the two ends. The functions wait: call them on a fiber
 * (common/base/fiber.h), or on a thread of their own. */
#pragma once
#include <stdbool.h>
#include "common/base/error.h"
#include "common/http/tunnel_relay.h"

struct tunnel_target {
    const char *server;                /* "https://10.89.0.21:10250" or "http://127.0.0.1:4711" */
    const char *path;                  /* with its query, percent-encoded */
    struct tls_client *tls;            /* borrowed; NULL when the server is no https one */
    struct tunnel_relay_options relay; /* its codec must outlive the tunnel */
};
/* Does the client ask for another protocol? */
bool tunnel_wanted(const struct httpd_request *r);
/* Appends the protocols that the client asks for inside a WebSocket. Browsers hide a bearer token
 * among them: that is for the first server alone, and left out. */
void tunnel_protocols(const struct httpd_request *r, const char *separator, struct buf *out);
/* Appends the header Sec-WebSocket-Protocol with those protocols, if there are any. */
void tunnel_add_protocols(const struct httpd_request *r, struct buf *headers);
struct tunnel;
/* Dials and asks, with the request's method and its headers that concern the upgrade. NULL with an
 * error when there is no answer; the request is not answered then. */
struct tunnel *tunnel_open(const struct httpd_request *r, const struct tunnel_target *t,
                           struct error **err);
int tunnel_status(const struct tunnel *t); /* 101 when the server agrees */
const char *tunnel_header(const struct tunnel *t, const char *name); /* of the answer, or NULL */
/* Gives a tunnel without a codec one that leaves the handshake alone. */
void tunnel_set_codec(struct tunnel *t, struct tunnel_codec *codec);
/* Answers the request with what the server said; with a 101, relays until the end. Uses t up. */
void tunnel_run(struct tunnel *t, struct httpd_request *r);
