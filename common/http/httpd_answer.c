/* Builds a response, whichever protocol sends it: the status, the header fields and the body. The
 * rules that do not depend on the protocol are here, such as which responses have a body. The
 * request is freed before anything is sent. */
#include <string.h>
#include <time.h>
#include "common/base/mem.h"
#include "common/http/httpd_internal.h"

enum { FIELDS_USUAL = 400 }; /* bytes that the fields of most responses fit into */

static inline void add_field(struct httpd_response *response, const char *name, size_t name_len,
                             const char *value, size_t value_len)
{
    struct buf *fields = &response->fields;
    const struct httpd_field_lengths lengths = {(uint32_t)name_len, (uint32_t)value_len};
    size_t size = sizeof lengths + name_len + value_len;
    if (fields->len + size > fields->cap) {
        fields->cap = 2 * fields->len + size + FIELDS_USUAL;
        fields->data = mem_realloc(fields->data, fields->cap);
    }
    char *end = mempcpy(fields->data + fields->len, &lengths, sizeof lengths);
    memcpy(mempcpy(end, name, name_len), value, value_len);
    fields->len += size;
}

/* A field with a line break is dropped, because it would inject another one. */
static inline void add_checked_field(struct httpd_response *response, const char *name,
                                     size_t name_len, const char *value)
{
    size_t value_len = strcspn(value, "\r\n");
    if (!name[name_len] && !value[value_len])
        add_field(response, name, name_len, value, value_len);
}

void httpd_add_header(struct httpd_request *r, const char *name, const char *value)
{
    add_checked_field(r->response, name, strcspn(name, "\r\n"), value);
}

void httpd_declare_length(struct httpd_request *r, const char *bytes)
{
    httpd_add_header(r, "Content-Length", bytes);
    r->declares_length = true;
}

static void add_date(struct httpd_response *response)
{
    static _Thread_local char text[48];
    static _Thread_local size_t len;
    static _Thread_local time_t of;
    time_t now = time(NULL);
    if (now != of) {
        struct tm tm;
        of = now;
        gmtime_r(&now, &tm);
        len = strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", &tm);
    }
    add_field(response, "Date", strlen("Date"), text, len);
}

static void add_content_length(struct httpd_response *response)
{
    char text[20];
    size_t start = sizeof text;
    uint64_t left = response->body.len;
    do
        text[--start] = (char)('0' + left % 10);
    while (left /= 10);
    add_field(response, "Content-Length", strlen("Content-Length"), text + start,
              sizeof text - start);
}

void httpd_complete_response(struct httpd_request *r, int status, const char *content_type)
{
    struct httpd_response *response = r->response;
    response->status = status;
    response->omits_body = !httpd_status_has_body(status) || strcmp(r->method, "HEAD") == 0;
    response->has_length = r->declares_length;
    add_date(response);
    if (content_type)
        add_checked_field(response, "Content-Type", strlen("Content-Type"), content_type);
    if (httpd_status_has_body(status) && !response->stream && !response->has_length)
        add_content_length(response);
    if (response->omits_body)
        httpd_body_clear(&response->body);
    if (response->protocol->prepare)
        response->protocol->prepare(response);
    if (response->body.len)
        httpd_budget_note_growth(r->connection->loop, (size_t)response->body.len);
}

void httpd_response_clear(struct httpd_response *response)
{
    buf_free(&response->fields);
    httpd_body_clear(&response->body);
    httpd_upload_end(response, false);
    struct httpd_stream *stream = response->stream;
    response->stream = NULL;
    if (stream)
        httpd_stream_over(stream);
}

void httpd_hold_answer(struct httpd_request *r, void (*held)(void *, struct httpd_response *),
                       void *userdata)
{
    r->held = held;
    r->held_userdata = userdata;
}

void httpd_send_held(struct httpd_response *response)
{
    httpd_answered(response->connection->loop->server);
    response->protocol->send(response);
}

void httpd_drop_held(struct httpd_response *response)
{
    response->is_dropped = true;
    httpd_send_held(response);
}

static void send_or_hold(struct httpd_request *r)
{
    struct httpd_response *response = r->response;
    void (*held)(void *, struct httpd_response *) = r->held;
    void *userdata = r->held_userdata;
    httpd_request_free(r);
    if (held)
        held(userdata, response);
    else
        httpd_send_held(response);
}

static void answer(struct httpd_request *r, int status, const char *content_type,
                   struct httpd_body body)
{
    r->response->body = body;
    httpd_complete_response(r, status, content_type);
    send_or_hold(r);
}

void httpd_reply(struct httpd_request *r, int status, const char *content_type, const void *body,
                 size_t len)
{
    struct httpd_body *kept = &r->response->body;
    *kept = (struct httpd_body){.bytes = body, .len = len};
    httpd_complete_response(r, status, content_type);
    if (kept->len) {
        kept->bytes = kept->owner = mem_dup(body, len);
        kept->release = free;
    }
    send_or_hold(r);
}

void httpd_reply_take(struct httpd_request *r, int status, const char *content_type, char *body,
                      size_t len)
{
    answer(r, status, content_type,
           (struct httpd_body){.bytes = body, .len = len, .release = free, .owner = body});
}

void httpd_reply_pieces(struct httpd_request *r, int status, const char *content_type, uint64_t len,
                        size_t (*fill)(void *owner, uint64_t at, char *out, size_t max),
                        void (*release)(void *), void *owner)
{
    answer(r, status, content_type,
           (struct httpd_body){.len = len, .fill = fill, .release = release, .owner = owner});
}
