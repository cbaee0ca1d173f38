/* Sends a response by HTTP/2. nghttp2 pulls the body as flow control allows. */
#include <string.h>
#include <strings.h>
#include "common/http/httpd_http2.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

/* HTTP/2 forbids these (RFC 9113 section 8.2.2). */
static bool is_connection_field(const struct httpd_field *field)
{
#define IS(text) (field->len.name == strlen(text) && !strncasecmp(field->name, text, strlen(text)))
    return IS("connection") || IS("keep-alive") || IS("proxy-connection") ||
           IS("transfer-encoding") || IS("upgrade");
#undef IS
}

static ssize_t read_known_length(struct httpd_body *body, char *out, size_t room, uint32_t *flags)
{
    size_t n = body->len - body->sent < room ? (size_t)(body->len - body->sent) : room;
    if (!body->fill)
        memcpy(out, body->bytes + body->sent, n);
    else if (!(n = body->fill(body->owner, body->sent, out, n)))
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    body->sent += n;
    if (body->sent == body->len)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)n;
}

static ssize_t read_body(nghttp2_session *session, int32_t id, uint8_t *out, size_t room,
                         uint32_t *flags, nghttp2_data_source *source, void *userdata)
{
    (void)source, (void)userdata;
    struct http2_exchange *x = nghttp2_session_get_stream_user_data(session, id);
    if (!x)
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    x->active_ms = time_monotonic_ms();
    if (!x->response.stream)
        return read_known_length(&x->response.body, (char *)out, room, flags);
    bool finished;
    ssize_t n = httpd_stream_read(x->response.stream, (char *)out, room, &finished);
    if (n < 0)
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    if (finished)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return n || finished ? n : NGHTTP2_ERR_DEFERRED;
}

/* nghttp2 copies the fields, with their names in lower case. */
static bool submit_response(const struct http2_exchange *x)
{
    const struct httpd_response *response = &x->response;
    struct httpd_field field;
    size_t most = 1, count = 0;
    for (size_t at = 0; httpd_next_field(response, &at, &field);)
        most++;
    cleanup_free nghttp2_nv *fields = mem_alloc(most * sizeof *fields);
    uint8_t status[] = {'0' + response->status / 100 % 10, '0' + response->status / 10 % 10,
                        '0' + response->status % 10};
    fields[count++] =
        (nghttp2_nv){(uint8_t *)":status", status, strlen(":status"), sizeof status, 0};
    for (size_t at = 0; httpd_next_field(response, &at, &field);)
        if (!is_connection_field(&field))
            fields[count++] = (nghttp2_nv){(uint8_t *)field.name, (uint8_t *)field.value,
                                           field.len.name, field.len.value, 0};
    bool has_body = !response->omits_body && (response->stream || response->body.len);
    const nghttp2_data_provider body = {.read_callback = read_body};
    return nghttp2_submit_response(x->session->nghttp2, x->id, fields, count,
                                   has_body ? &body : NULL) == 0;
}

bool http2_respond(struct http2_exchange *x)
{
    x->session->has_output = true;
    if (x->state == EXCHANGE_SENDING) {
        nghttp2_session_resume_data(x->session->nghttp2, x->id); /* fails unless it waits */
    } else {
        x->state = EXCHANGE_SENDING;
        x->active_ms = time_monotonic_ms();
        x->session->connection->has_streamed |= x->response.stream != NULL;
        if (x->response.is_dropped || !submit_response(x))
            return false;
        buf_free(&x->response.fields);
    }
    /* Flow control may keep nghttp2 from finding out that a slow client has been cut off. */
    return !x->response.stream || !httpd_stream_is_cut_off(x->response.stream);
}
