/* Builds requests from nghttp2's callbacks, on the I/O thread. Pseudo-headers and split cookies are
 * translated, so that a handler sees the same request as with HTTP/1.1. The rules that both
 * protocols share are in httpd_request.c. */
#include <string.h>
#include "common/http/httpd_http2.h"

static struct http2_exchange *exchange_of(nghttp2_session *session, int32_t id)
{
    return nghttp2_session_get_stream_user_data(session, id);
}

/* NULL also when the request has been handed over. */
static struct http2_exchange *receiving(nghttp2_session *session, int32_t id)
{
    struct http2_exchange *x = exchange_of(session, id);
    return x && x->request ? x : NULL;
}

void http2_hand_over(struct http2_exchange *x)
{
    struct httpd_request *r = x->request;
    x->request = NULL;
    if (httpd_request_dispatch(r)) {
        x->state = EXCHANGE_HANDLING;
    } else {
        http2_exchange_reset(x);
        http2_exchange_schedule(x);
    }
}

static int on_begin_headers(nghttp2_session *session, const nghttp2_frame *frame, void *userdata)
{
    struct http2_session *s = userdata;
    if (frame->hd.type != NGHTTP2_HEADERS || frame->headers.cat != NGHTTP2_HCAT_REQUEST)
        return 0;
    if (httpd_peer_has_expired(&s->connection->peer)) {
        nghttp2_session_terminate_session2(
            session, frame->hd.stream_id > 1 ? frame->hd.stream_id - 2 : 0, NGHTTP2_NO_ERROR);
        return 0;
    }
    struct http2_exchange *x = http2_exchange_new(s, frame->hd.stream_id);
    return nghttp2_session_set_stream_user_data(session, x->id, x);
}

static void add_header(struct httpd_request *r, const char *name, const char *value)
{
    buf_addc(&r->text, 0);
    buf_adds(&r->text, name);
    buf_addc(&r->text, 0);
    buf_adds(&r->text, value);
    r->header_count++;
}

/* Whitespace around a value is not part of it, as in HTTP/1.1. */
static void add_trimmed_header(struct httpd_request *r, const char *name, const char *value,
                               size_t len)
{
    size_t begin = strspn(value, " \t"), end = len;
    while (end > begin && strchr(" \t", value[end - 1]))
        end--;
    add_header(r, name, value + begin);
    r->text.len -= len - end;
}

static void set_method(struct http2_exchange *x, const char *method, size_t len)
{
    if (len < sizeof x->method)
        memcpy(x->method, method, len + 1);
    else
        x->request->refusal = 400;
}

/* nghttp2 has validated both strings and ended them with a NUL. Pseudo-headers come first. */
static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *raw_name,
                     size_t name_len, const uint8_t *raw_value, size_t value_len, uint8_t flags,
                     void *userdata)
{
    (void)flags, (void)userdata;
    const char *name = (const char *)raw_name, *value = (const char *)raw_value;
    struct http2_exchange *x = receiving(session, frame->hd.stream_id);
    if (!x || frame->headers.cat != NGHTTP2_HCAT_REQUEST)
        return 0; /* trailers */
    struct httpd_request *r = x->request;
    if (r->text.len + x->authority.len + x->cookies.len + name_len + value_len > HTTPD_HEAD_MAX)
        r->refusal = 431;
    else if (strcmp(name, ":method") == 0)
        set_method(x, value, value_len);
    else if (strcmp(name, ":path") == 0)
        buf_adds(&r->text, value);
    else if (strcmp(name, ":authority") == 0)
        buf_adds(&x->authority, value);
    else if (strcmp(name, "cookie") == 0) /* clients split it (RFC 9113 section 8.2.3) */
        buf_printf(&x->cookies, "%s%s", x->cookies.len ? "; " : "", value);
    else if (*name != ':')
        add_trimmed_header(r, name, value, value_len);
    return 0;
}

static void finish_headers(struct http2_exchange *x)
{
    struct httpd_request *r = x->request;
    if (x->authority.len)
        add_header(r, "host", x->authority.data);
    if (x->cookies.len)
        add_header(r, "cookie", x->cookies.data);
    buf_free(&x->authority);
    buf_free(&x->cookies);
    httpd_request_finish_head(r);
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *userdata)
{
    (void)userdata;
    struct http2_exchange *x = exchange_of(session, frame->hd.stream_id);
    if (!x || (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA))
        return 0;
    if (frame->hd.flags & NGHTTP2_FLAG_END_STREAM)
        httpd_upload_end(&x->response, true);
    if (!x->request)
        return 0;
    bool is_first = !x->request->headers;
    if (is_first)
        finish_headers(x);
    if (frame->hd.flags & NGHTTP2_FLAG_END_STREAM || x->request->refusal)
        http2_hand_over(x);
    else if (is_first)
        http2_exchange_schedule(x); /* if the body has not come by then, is it wanted? */
    return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
                   size_t len, void *userdata)
{
    (void)flags, (void)userdata;
    struct http2_exchange *x = exchange_of(session, id);
    /* An upload that waits for its handler holds back only its own stream. */
    nghttp2_session_consume_connection(session, len);
    if (x && x->response.upload && httpd_upload_add(x->response.upload, (const char *)data, len))
        return 0;
    nghttp2_session_consume_stream(session, id, len);
    if (!x)
        return 0;
    /* The rest of a refused body is dropped. The stream could be reset instead (RFC 9113 section
     * 8.1), but curl 7 then loses the response. */
    if (!x->request) {
        x->discarded += len;
        return x->discarded > HTTPD_DISCARD_MAX ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
    }
    httpd_request_add_body(x->request, (const char *)data, len);
    if (x->request->too_large) {
        httpd_request_admit_body(x->request); /* a body that is not wanted gets no 413 */
        http2_hand_over(x);
    }
    return 0;
}

static int on_stream_closed(nghttp2_session *session, int32_t id, uint32_t error, void *userdata)
{
    (void)error, (void)userdata;
    struct http2_exchange *x = exchange_of(session, id);
    if (x) {
        x->id = 0;
        http2_exchange_schedule(x);
    }
    return 0;
}

void http2_request_callbacks(nghttp2_session_callbacks *callbacks)
{
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
}

void http2_await_body(struct http2_exchange *x)
{
    static const nghttp2_nv go_on = {(uint8_t *)":status", (uint8_t *)"100", 7, 3, 0};
    bool is_wanted = httpd_request_admit_body(x->request);
    if (is_wanted && httpd_request_expects_continue(x->request)) {
        nghttp2_submit_headers(x->session->nghttp2, NGHTTP2_FLAG_NONE, x->id, NULL, &go_on, 1,
                               NULL);
        x->session->has_output = true;
    }
    if (!is_wanted || x->request->upload)
        http2_hand_over(x);
}
