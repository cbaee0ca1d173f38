/* A call of grpc.health.v1.Health/Check. It uses nghttp2, because gRPC core buffers a response of
 * any size before it applies its limit. As in Kubernetes, a server that cannot be reached is tried
 * again until the timeout.
 * https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md */
#include <nghttp2/nghttp2.h>
#include <string.h>
#include <sys/param.h>
#include "common/base/address.h"
#include "common/base/mem.h"
#include "common/base/protobuf_wire.h"
#include "common/base/text.h"
#include "common/cri-client/rpc.h"
#include "kubelet/probe/check_protocol.h"

enum { PREFIX_SIZE = 5 /* of a message: a flag and its length */, TEXT_MAX = 1024, SERVING = 1 };

struct grpc_check {
    struct buf request, response, details;
    size_t sent;
    nghttp2_session *session;
    bool is_connected; /* the server has sent a frame */
    bool is_closed;
    int status; /* -1: none */
};

static ssize_t provide_request(nghttp2_session *session, int32_t stream, uint8_t *out, size_t max,
                               uint32_t *flags, nghttp2_data_source *source, void *state)
{
    (void)session, (void)stream, (void)source;
    struct grpc_check *g = state;
    size_t length = MIN(max, g->request.len - g->sent);
    memcpy(out, g->request.data + g->sent, length);
    g->sent += length;
    if (g->sent == g->request.len)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)length;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *state)
{
    (void)session, (void)frame;
    ((struct grpc_check *)state)->is_connected = true;
    return 0;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_length, const uint8_t *value, size_t length, uint8_t flags,
                     void *state)
{
    (void)session, (void)frame, (void)name_length, (void)flags;
    struct grpc_check *g = state;
    const char *text = (const char *)value;
    if (same_text((const char *)name, "grpc-status"))
        g->status = (int)MIN(strtoul(text, NULL, 10), UINT8_MAX);
    if (!same_text((const char *)name, "grpc-message"))
        return 0;
    for (size_t i = 0; i < length && g->details.len < TEXT_MAX; i++) {
        bool is_escape =
            text[i] == '%' && hex_digit(text[i + 1]) > 0 && hex_digit(text[i + 2]) >= 0;
        buf_addc(
            &g->details,
            (char)(is_escape ? hex_digit(text[i + 1]) * 16 + hex_digit(text[i + 2]) : text[i]));
        i += is_escape ? 2 : 0;
    }
    return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *bytes,
                   size_t length, void *state)
{
    (void)session, (void)flags, (void)stream;
    struct buf *response = &((struct grpc_check *)state)->response;
    buf_add(response, bytes, MIN(length, TEXT_MAX - response->len));
    return 0;
}

static int on_close(nghttp2_session *session, int32_t stream, uint32_t code, void *state)
{
    (void)session, (void)stream, (void)code;
    ((struct grpc_check *)state)->is_closed = true;
    return 0;
}

static enum check_step fail(struct dialogue *d, bool is_timeout, const char *why)
{
    const struct grpc_check *g = d->state;
    cleanup_free char *peer = address_join(d->host, d->port);
    buf_clear(&d->message);
    if (!g->is_connected)
        buf_printf(&d->message, "timeout: failed to connect service \"%s\": %s", peer, why);
    else if (is_timeout)
        buf_adds(&d->message, "timeout: health rpc did not complete in time");
    else
        buf_printf(&d->message, "error: health rpc failed: %s", why);
    return g->is_connected ? CHECK_FINISH : CHECK_RETRY;
}

static enum check_step flush_frames(struct dialogue *d)
{
    const struct grpc_check *g = d->state;
    const uint8_t *bytes;
    ssize_t length;
    while ((length = nghttp2_session_mem_send(g->session, &bytes)) > 0)
        buf_add(&d->output, bytes, (size_t)length);
    return length < 0 ? fail(d, false, nghttp2_strerror((int)length)) : CHECK_CONTINUE;
}

static nghttp2_nv header(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value), 0};
}

static enum check_step send_request(struct dialogue *d)
{
    struct grpc_check *g = d->state;
    nghttp2_session_del(g->session);
    g->session = NULL;
    g->sent = 0;
    g->is_closed = false;
    nghttp2_session_callbacks *callbacks;
    if (nghttp2_session_callbacks_new(&callbacks))
        return fail(d, false, "out of memory");
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session *session;
    int result = nghttp2_session_client_new(&session, callbacks, g);
    nghttp2_session_callbacks_del(callbacks);
    if (result)
        return fail(d, false, nghttp2_strerror(result));
    g->session = session;
    cleanup_free char *peer = address_join(d->host, d->port);
    const nghttp2_nv headers[] = {header(":method", "POST"),
                                  header(":scheme", "http"),
                                  header(":path", "/grpc.health.v1.Health/Check"),
                                  header(":authority", peer),
                                  header("content-type", "application/grpc"),
                                  header("te", "trailers"),
                                  header("user-agent", "kube-probe")};
    const nghttp2_settings_entry no_push = {NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
    const nghttp2_data_provider body = {.read_callback = provide_request};
    result = nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, &no_push, 1);
    if (!result)
        result = nghttp2_submit_request(session, NULL, headers, ARRAY_LEN(headers), &body, NULL);
    return result < 0 ? fail(d, false, nghttp2_strerror(result)) : flush_frames(d);
}

/* Field 1 of the HealthCheckResponse. */
static uint64_t serving_status(const struct buf *response)
{
    const unsigned char *begin = (const unsigned char *)buf_str(response);
    const unsigned char *at = begin + MIN(response->len, PREFIX_SIZE);
    struct wire_record record;
    while (wire_read_record(&at, begin + response->len, &record))
        if (record.number == 1)
            return record.value;
    return 0;
}

static enum check_step read_response(struct dialogue *d, const char *bytes, size_t length)
{
    static const char *const names[] = {"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"};
    const struct grpc_check *g = d->state;
    if (!length)
        return fail(d, false, "the server closed the connection");
    ssize_t used = nghttp2_session_mem_recv(g->session, (const uint8_t *)bytes, length);
    if (!g->is_closed)
        return used < 0 ? fail(d, false, nghttp2_strerror((int)used)) : flush_frames(d);
    if (g->status < 0)
        return fail(d, false, "the response has no gRPC status");
    if (g->status) {
        cleanup_error struct error *failure = NULL;
        rpc_status_error(g->status, buf_str(&g->details), g->details.len, &failure);
        return fail(d, false, error_message(failure));
    }
    uint64_t status = serving_status(&g->response);
    buf_clear(&d->message);
    if (status == SERVING)
        d->result = CHECK_SUCCESS;
    else
        buf_printf(&d->message, "service unhealthy (responded with \"%s\")",
                   names[status < ARRAY_LEN(names) ? status : 0]);
    return CHECK_FINISH;
}

static void free_state(void *state)
{
    struct grpc_check *g = state;
    nghttp2_session_del(g->session);
    buf_free(&g->request);
    buf_free(&g->response);
    buf_free(&g->details);
    free(g);
}

struct check *check_new_grpc(const char *ip, int port, const char *service)
{
    static const struct check_protocol protocol = {send_request, read_response, fail, free_state};
    struct grpc_check *g = mem_alloc(sizeof *g);
    g->status = -1;
    buf_add(&g->request, (char[PREFIX_SIZE]){0}, PREFIX_SIZE);
    if (*service)
        wire_put_bytes(&g->request, 1, service, strlen(service));
    uint32_t length = htobe32((uint32_t)(g->request.len - PREFIX_SIZE));
    memcpy(g->request.data + 1, &length, sizeof length);
    return check_new(&protocol, ip, port, false, g);
}
