/* Copies bytes between an upgraded client and its server, for tunnel.h and for proxies. */
#pragma once
#include "common/base/buf.h"
#include "common/http/connection.h"
#include "common/http/httpd.h"

/* Translates, where the two ends speak different protocols: the client one inside a WebSocket, the
 * server SPDY/3.1. Bytes go in as they come; what is to be sent is appended. */
struct tunnel_codec {
    /* The WebSocket's protocol; SPDY's, that the server is asked for. Both are NULL for a codec
     * that leaves the handshake alone. */
    const char *told, *asked;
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

/* What a codec reports as the result of a command whose own result has not arrived. */
#define TUNNEL_LOST_STATUS                                                                         \
    "{\"metadata\":{},\"status\":\"Failure\",\"message\":\"the connection to the kubelet or the "  \
    "container runtime was lost; the output may be incomplete\",\"reason\":\"InternalError\","     \
    "\"code\":500}"

struct tunnel_relay_options {
    struct tunnel_codec *codec; /* NULL: bytes pass unchanged */
    /* Whether one direction goes on after the other has ended. Neither SPDY nor WebSocket needs
     * that, but a proxy does not know its protocol. */
    bool passes_half_close;
    /* For a server that closes its socket, fd's peer, while its last output is still unread:
     * whether it has done so. That output is then protected. First asked at the start. May be NULL.
     */
    bool (*server_has_closed)(void *userdata, int fd);
    void *userdata;
};

/* Sends the 101 with the headers that were added to the request, and relays until the end. `early`
 * is what the server sent behind its own 101. Closes the server's connection. */
void tunnel_relay(struct httpd_request *request, struct connection *server, const struct buf *early,
                  const struct tunnel_relay_options *options);
