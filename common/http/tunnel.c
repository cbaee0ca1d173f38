/* The handshake of a tunnel: replays the request to the next server and passes its answer back. Only
 * the headers of the upgrade go either way; with a codec that translates, each side gets those of its
 * own protocol. After a 101, tunnel_relay.c copies the bytes. */
#include "common/http/tunnel.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/http/http_client.h"
#include "common/http/websocket.h"

enum {
    CONNECT_TIMEOUT_MS = 10000, /* as Go's default for a TLS handshake */
    ANSWER_TIMEOUT_MS = 60000, /* the default of --request-timeout */
    BODY_MAX = 64 * 1024,
};

struct tunnel {
    struct connection *to; /* NULL unless the server has agreed */
    struct http_response answer;
    struct tunnel_relay_options options;
};

/* --- the request --- */

bool tunnel_wanted(const struct httpd_request *r)
{
    const char *values[8];
    size_t n = httpd_header_all(r, "Connection", values, ARRAY_LEN(values));
    bool upgrade = false;
    for (size_t i = 0; i < n && i < ARRAY_LEN(values); i++)
        upgrade |= strcasestr(values[i], "upgrade") != NULL;
    const char *protocol = httpd_header(r, "Upgrade");
    return upgrade && protocol && *protocol;
}

void tunnel_protocols(const struct httpd_request *r, const char *separator, struct buf *out)
{
    static const char token[] = "base64url.bearer.authorization.k8s.io.";
    const char *values[16];
    size_t n = httpd_header_all(r, "Sec-WebSocket-Protocol", values, ARRAY_LEN(values));
    for (size_t i = 0; i < n && i < ARRAY_LEN(values); i++) {
        cleanup_free char *copy = mem_strdup(values[i]);
        char *save = NULL;
        for (char *p = strtok_r(copy, ", ", &save); p; p = strtok_r(NULL, ", ", &save))
            if (strncmp(p, token, sizeof token - 1) != 0)
                buf_printf(out, "%s%s", out->len ? separator : "", p);
    }
}

void tunnel_add_protocols(const struct httpd_request *r, struct buf *headers)
{
    cleanup_buf struct buf protocols = {0};
    tunnel_protocols(r, ", ", &protocols);
    if (protocols.len)
        http_add_header(headers, "Sec-WebSocket-Protocol", buf_str(&protocols));
}

static void write_headers(const struct httpd_request *r, const struct tunnel_codec *codec, struct buf *b)
{
    static const char *const passed[] = {"Upgrade", "X-Stream-Protocol-Version",
                                         "Sec-WebSocket-Key", "Sec-WebSocket-Version"};
    const char *values[16];
    http_add_header(b, "Connection", "Upgrade");
    if (codec) {
        http_add_header(b, "Upgrade", "SPDY/3.1");
        http_add_header(b, "X-Stream-Protocol-Version", codec->asked);
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(passed); i++) {
        size_t n = httpd_header_all(r, passed[i], values, ARRAY_LEN(values));
        for (size_t k = 0; k < n && k < ARRAY_LEN(values); k++)
            http_add_header(b, passed[i], values[k]);
    }
    tunnel_add_protocols(r, b);
}

struct tunnel *tunnel_open(const struct httpd_request *r, const struct tunnel_target *to,
                           struct error **err)
{
    struct tunnel t = {.options = to->relay};
    cleanup_buf struct buf headers = {0};
    write_headers(r, to->relay.codec, &headers);
    cleanup_free char *url = mem_printf("%s%s", to->server, to->path);
    const struct http_request request = {.method = httpd_method(r),
                                         .url = url,
                                         .headers = headers.data,
                                         .body = strcmp(httpd_method(r), "GET") != 0 ? "" : NULL,
                                         .connect_timeout_ms = CONNECT_TIMEOUT_MS,
                                         .timeout_ms = ANSWER_TIMEOUT_MS,
                                         .body_max = BODY_MAX,
                                         .upgraded = &t.to};
    struct http_client *client = http_client_new(to->tls, 0, 0);
    struct error *why = NULL;
    /* A refusal is worth passing on even if its text is incomplete. */
    bool is_answered = http_exchange(client, &request, &t.answer, &why) || t.answer.status >= 300;
    http_client_free(client);
    error_move(is_answered ? NULL : err, why);
    if (is_answered)
        return mem_dup(&t, sizeof t);
    http_response_clear(&t.answer);
    return NULL;
}

/* --- the answer --- */

int tunnel_status(const struct tunnel *t)
{
    return t->answer.status;
}

const char *tunnel_header(const struct tunnel *t, const char *name)
{
    return http_header(&t->answer, name);
}

void tunnel_set_codec(struct tunnel *t, struct tunnel_codec *codec)
{
    t->options.codec = codec;
}

static void add_server_headers(const struct tunnel *t, struct httpd_request *r)
{
    static const char *const passed[] = {"Upgrade", "X-Stream-Protocol-Version", "Sec-WebSocket-Accept",
                                         "Sec-WebSocket-Protocol"};
    for (size_t i = 0; i < ARRAY_LEN(passed); i++)
        if (tunnel_header(t, passed[i]))
            httpd_add_header(r, passed[i], tunnel_header(t, passed[i]));
}

static void add_websocket_headers(const struct tunnel *t, struct httpd_request *r)
{
    cleanup_buf struct buf accept = {0};
    const char *key = httpd_header(r, "Sec-WebSocket-Key");
    websocket_accept(&accept, key ? key : "");
    httpd_add_header(r, "Upgrade", "websocket");
    httpd_add_header(r, "Sec-WebSocket-Accept", buf_str(&accept));
    httpd_add_header(r, "Sec-WebSocket-Protocol", t->options.codec->told);
}

void tunnel_run(struct tunnel *t, struct httpd_request *r)
{
    const struct buf *body = &t->answer.body;
    const char *type = tunnel_header(t, "Content-Type");
    if (t->to) {
        bool translates = t->options.codec && t->options.codec->told;
        (translates ? add_websocket_headers : add_server_headers)(t, r);
        tunnel_relay(r, t->to, body, &t->options);
    } else {
        httpd_reply(r, t->answer.status, type ? type : "text/plain; charset=utf-8", buf_str(body), body->len);
    }
    http_response_clear(&t->answer);
    free(t);
}
