/* A request, whichever protocol it came by: how it is built, which limits apply, and the parts that
 * handlers read. It goes to the handler once its body is complete, or without the body when the
 * headers are enough to refuse it. */
#include <string.h>
#include <strings.h>

#include "common/http/httpd_internal.h"
#include "common/http/httpd_upload.h"
#include "common/http/httpd_waiting.h"
#include "common/base/mem.h"
#include "common/base/text.h"

enum { HEAD_USUAL = 300 }; /* bytes of a request's target and headers */

/* In place. "%00" stays as it is, because strings end at NUL. */
static void percent_decode(char *s, bool plus_is_space)
{
    char *out = s;
    for (; *s; s++) {
        int hi, lo;
        if (*s == '%' && (hi = hex_digit(s[1])) >= 0 && (lo = hex_digit(s[2])) >= 0 && (hi | lo)) {
            *out++ = (char)(hi << 4 | lo);
            s += 2;
        } else if (*s == '+' && plus_is_space) {
            *out++ = ' ';
        } else {
            *out++ = *s;
        }
    }
    *out = 0;
}

/* --- from the parser --- */

struct httpd_request *httpd_request_new(struct httpd_response *response)
{
    struct httpd_request *r = mem_alloc(sizeof *r);
    r->connection = response->connection;
    r->response = response;
    r->method = "";
    buf_reserve(&r->text, HEAD_USUAL);
    return r;
}

static void find_headers(struct httpd_request *r)
{
    r->headers = mem_alloc((r->header_count + 1) * sizeof *r->headers);
    const char *p = r->text.data + strlen(r->text.data) + 1;
    for (size_t i = 0; i < r->header_count; i++) {
        r->headers[i].name = p;
        r->headers[i].value = p += strlen(p) + 1;
        p += strlen(p) + 1;
    }
}

static void split_target(struct httpd_request *r)
{
    char *uri = r->text.data;
    /* Absolute form (RFC 9112 section 3.2.2): only the path counts. */
    if (!strncasecmp(uri, "http://", 7) || !strncasecmp(uri, "https://", 8)) {
        uri = strchr(strchr(uri, ':') + 3, '/');
        if (!uri)
            uri = r->text.data + strlen(r->text.data); /* "" */
    }
    r->uri = uri;
    r->query_string = strchr(uri, '?');
    if (r->query_string)
        *r->query_string++ = 0;
    else
        r->query_string = uri + strlen(uri);
    r->path = uri;
    if (strchr(uri, '%')) {
        r->path = r->decoded = mem_strdup(uri);
        percent_decode(r->path, false);
    }
}

void httpd_request_finish_head(struct httpd_request *r)
{
    buf_add(&r->text, "\0", 2); /* behind the last value, which may be missing */
    find_headers(r);
    httpd_budget_note_growth(r->connection->loop, httpd_request_bytes(r));
    split_target(r);
}

void httpd_request_drop_body(struct httpd_request *r)
{
    free(r->body);
    r->body = NULL;
    r->body_len = r->body_cap = 0;
}

void httpd_request_add_body(struct httpd_request *r, const char *data, size_t n)
{
    const struct httpd_connection *c = r->connection;
    if (!r->too_large && n > c->loop->server->options.max_body - r->body_len) {
        r->too_large = true;
        r->discarded = r->body_len;
        httpd_request_drop_body(r);
    }
    if (r->too_large || r->refusal) {
        r->discarded += n;
        return;
    }
    if (r->body_len + n + 1 > r->body_cap) {
        size_t cap = r->body_cap ? r->body_cap * 2 : 512;
        while (cap < r->body_len + n + 1)
            cap *= 2;
        httpd_budget_note_growth(c->loop, cap - r->body_cap);
        r->body = mem_realloc(r->body, cap);
        r->body_cap = cap;
    }
    memcpy(r->body + r->body_len, data, n);
    r->body_len += n;
    r->body[r->body_len] = 0;
}

/* --- to the handler --- */

static void refuse(struct httpd_request *r)
{
    const char *why = "400 Bad Request";
    if (r->refusal == 431) {
        why = "431 Request Header Fields Too Large";
    } else if (r->refusal == 429) {
        why = "The server's memory budget for requests is used up, please try again later.\n";
        httpd_add_header(r, "Retry-After", "1");
    }
    httpd_reply(r, r->refusal, "text/plain; charset=utf-8", why, strlen(why));
}

bool httpd_request_dispatch(struct httpd_request *r)
{
    struct httpd *h = r->connection->loop->server;
    atomic_fetch_add(&h->unanswered, 1);
    if (atomic_load(&h->stopping)) {
        httpd_answered(h);
        httpd_request_free(r);
        return false;
    }
    if (!r->refusal && !httpd_budget_charge(r))
        r->refusal = 429;
    if (r->refusal) {
        refuse(r);
    } else if (!r->too_large) {
        h->options.handler(r, h->options.userdata);
    } else if (h->options.too_large) {
        h->options.too_large(r, h->options.userdata);
    } else {
        httpd_reply(r, 413, "text/plain", "request body too large\n", 23);
    }
    return true;
}

bool httpd_request_expects_continue(const struct httpd_request *r)
{
    const char *expect = httpd_header(r, "Expect");
    return expect && strcasecmp(expect, "100-continue") == 0;
}

bool httpd_request_admit_body(struct httpd_request *r)
{
    if (r->judged)
        return true;
    r->judged = true;
    const struct httpd_options *o = &r->connection->loop->server->options;
    bool wanted = !o->wants_body || o->wants_body(r, o->userdata);
    const char *declared = httpd_header(r, "Content-Length");
    int64_t length = declared ? strtoll(declared, NULL, 10) : HTTP_UNKNOWN_LENGTH;
    bool fits = declared && (uint64_t)length <= o->max_body;
    if (wanted && !fits && !r->too_large && !r->refusal && !httpd_header(r, "Upgrade") &&
        o->streams_body && o->streams_body(r, o->userdata)) {
        httpd_upload_start(r, length);
        return true;
    }
    /* A body that is too large is refused before it is sent, when the client asks first. */
    if (wanted && (fits || !declared || !httpd_request_expects_continue(r)))
        return true;
    httpd_request_drop_body(r);
    r->too_large = wanted;
    r->unsent = true;
    return false;
}

void httpd_request_free(struct httpd_request *r)
{
    if (!r)
        return;
    if (r->charged)
        httpd_leave_budget(r);
    if (r->response->abandoned)
        httpd_on_abandoned(r, NULL, NULL);
    httpd_upload_release(r->upload);
    buf_free(&r->text);
    free(r->headers);
    free(r->decoded);
    free(r->query);
    free(r->query_memory);
    free(r->body);
    free(r);
}

/* --- the parts --- */

const char *httpd_method(const struct httpd_request *r)
{
    return r->method;
}

const char *httpd_path(const struct httpd_request *r)
{
    return r->path;
}

const char *httpd_raw_path(const struct httpd_request *r)
{
    return r->uri;
}

const char *httpd_query_string(const struct httpd_request *r)
{
    return r->query_string;
}

/* Most requests never look at their query, so it is taken apart at the first question. Only one
 * thread has a request at a time, so this hidden change needs no lock. */
static void parse_query(struct httpd_request *r)
{
    r->query_parsed = true;
    if (!*r->query_string)
        return;
    r->query_memory = mem_strdup(r->query_string);
    size_t most = 1;
    for (const char *p = r->query_memory; *p; p++)
        most += *p == '&';
    r->query = mem_alloc(most * sizeof *r->query);
    char *save = NULL;
    for (char *item = strtok_r(r->query_memory, "&", &save); item;
         item = strtok_r(NULL, "&", &save)) {
        char *value = strchr(item, '=');
        if (value)
            *value++ = 0;
        else
            value = item + strlen(item);
        percent_decode(item, true);
        percent_decode(value, true);
        r->query[r->query_count++] = (struct httpd_header){item, value};
    }
}

size_t httpd_query_all(const struct httpd_request *r, const char *name, const char **values,
                       size_t max)
{
    if (!r->query_parsed)
        parse_query((struct httpd_request *)r);
    size_t n = 0;
    for (size_t i = 0; i < r->query_count; i++) {
        if (strcmp(r->query[i].name, name))
            continue;
        if (n < max)
            values[n] = r->query[i].value;
        n++;
    }
    return n;
}

const char *httpd_query(const struct httpd_request *r, const char *name)
{
    const char *value;
    return httpd_query_all(r, name, &value, 1) ? value : NULL;
}

void httpd_replace_body(struct httpd_request *r, char *body, size_t len, const char *content_type)
{
    free(r->body);
    r->body = body;
    r->body_len = len;
    r->body_cap = len + 1;
    r->replaced_type = content_type;
}

const char *httpd_header(const struct httpd_request *r, const char *name)
{
    const char *value;
    if (r->replaced_type && !strcasecmp(name, "Content-Type"))
        return r->replaced_type;
    return httpd_header_all(r, name, &value, 1) ? value : NULL;
}

size_t httpd_header_all(const struct httpd_request *r, const char *name, const char **values,
                        size_t max)
{
    size_t count = 0;
    for (size_t i = 0; i < r->header_count; i++) {
        /* Nearly all differ in their first letter. */
        if (((r->headers[i].name[0] ^ name[0]) & ~0x20) || strcasecmp(r->headers[i].name, name))
            continue;
        if (count < max)
            values[count] = r->headers[i].value;
        count++;
    }
    return count;
}

bool httpd_header_lists(const struct httpd_request *r, const char *name, const char *item)
{
    const char *values[8];
    size_t n = httpd_header_all(r, name, values, ARRAY_LEN(values)), len = strlen(item);
    for (size_t i = 0; i < n && i < ARRAY_LEN(values); i++)
        for (const char *p = values[i]; *(p += strspn(p, ", "));) {
            size_t part = strcspn(p, ", ");
            if (part == len && memcmp(p, item, len) == 0)
                return true;
            p += part;
        }
    return false;
}

const char *httpd_header_first_of(const struct httpd_request *r, const char *name,
                                  const char *const *items, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (httpd_header_lists(r, name, items[i]))
            return items[i];
    return NULL;
}

void httpd_headers_prefixed(const struct httpd_request *r, const char *prefix,
                            void (*fn)(void *ctx, const char *rest, const char *value), void *ctx)
{
    size_t len = strlen(prefix);
    for (size_t i = 0; i < r->header_count; i++)
        if (!len || (!((r->headers[i].name[0] ^ prefix[0]) & ~0x20) &&
                     !strncasecmp(r->headers[i].name, prefix, len)))
            fn(ctx, r->headers[i].name + len, r->headers[i].value);
}

bool httpd_body_unread(const struct httpd_request *r)
{
    return r->unsent;
}

const char *httpd_body(const struct httpd_request *r, size_t *len)
{
    if (len)
        *len = r->body_len;
    return r->body ? r->body : "";
}

const char *httpd_client_uid(const struct httpd_request *r)
{
    return r->connection->peer.uid;
}

const char *httpd_client_cn(const struct httpd_request *r)
{
    return r->connection->peer.cn;
}

const char *httpd_proxy_cn(const struct httpd_request *r)
{
    return r->connection->peer.invalid ? NULL : r->connection->peer.proxy_cn;
}

const char *const *httpd_client_orgs(const struct httpd_request *r)
{
    static const char *const none[] = {NULL};
    return r->connection->peer.orgs ? (const char *const *)r->connection->peer.orgs : none;
}

int64_t httpd_client_cert_expiry(const struct httpd_request *r)
{
    return r->connection->peer.valid_until;
}

const char *httpd_client_cert_sha256(const struct httpd_request *r)
{
    return r->connection->peer.issuance.sha256;
}

bool httpd_client_cert_invalid(const struct httpd_request *r)
{
    return r->connection->peer.invalid;
}

const char *httpd_client_address(const struct httpd_request *r)
{
    return r->connection->peer.address;
}
