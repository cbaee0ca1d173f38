/* Responses: the headers that all have, and the form (object, Table, metadata) and encoding that
 * the client accepts. A body starts as JSON and is translated or compressed from that; a large
 * stored object that needs neither is sent from the cache. JSON ends with a newline. A request is
 * answered once: req->http is NULL afterwards. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "apiserver/object/table.h"
#include "apiserver/request/hsts.h"
#include "apiserver/request/request.h"
#include "apiserver/request/spool.h"
#include "apiserver/schema/protobuf.h"
#include "apiserver/storage/shown.h"
#include "common/json/json_indent.h"
#include "common/json/yaml.h"
#include "common/json/json.h"
#include "common/base/mem.h"


/* As in Kubernetes: if all warnings together are longer than the first number of characters, each is
 * cut to the second, and those that begin behind the first are left out. */
enum { WARNINGS_LENGTH_MAX = 4096, CUT_WARNING_LENGTH = 256 };
/* A smaller object is copied, so that it is sent together with the headers. */
enum { SHARED_MIN = 16 << 10 };

static size_t count_characters(const char *text, size_t most)
{
    size_t count = 0;
    for (; *text && count < most; text++)
        count += (*text & 0xc0) != 0x80;
    return count;
}

static void add_warnings(struct api_request *req)
{
    const cJSON *w;
    size_t total = 0;
    cJSON_ArrayForEach(w, req->warnings)
        total += count_characters(w->valuestring, SIZE_MAX);
    cJSON_ArrayForEach(w, req->warnings)
    {
        size_t left = total > WARNINGS_LENGTH_MAX ? CUT_WARNING_LENGTH : total;
        cleanup_buf struct buf b = {0};
        buf_adds(&b, "299 - \"");
        for (const char *p = w->valuestring; *p; p++) {
            if ((*p & 0xc0) != 0x80 && !left--)
                break;
            if (*p == '"' || *p == '\\')
                buf_addc(&b, '\\');
            buf_addc(&b, (unsigned char)*p < ' ' ? ' ' : *p);
        }
        buf_addc(&b, '"');
        httpd_add_header(req->http, "Warning", b.data);
    }
}

struct httpd_request *api_answered(struct api_request *req, int status)
{
    struct httpd_request *http = req->http;
    add_warnings(req);
    httpd_add_header(http, "Audit-Id", req->audit_id);
    httpd_add_header(http, "Cache-Control", "no-cache, private");
    hsts_add_header(http);
    req->status = status;
    if (req->on_answer)
        req->on_answer(req);
    req->http = NULL;
    return http;
}

void api_warn(struct api_request *req, const char *text)
{
    if (req->warnings_length >= WARNINGS_LENGTH_MAX || json_has_str(req->warnings, text))
        return;
    req->warnings_length += count_characters(text, CUT_WARNING_LENGTH);
    if (!req->warnings)
        req->warnings = cJSON_CreateArray();
    cJSON_AddItemToArray(req->warnings, cJSON_CreateString(text));
}

void api_warn_fn(void *req, const char *text)
{
    api_warn(req, text);
}

void api_annotate(struct api_request *req, const char *key, const char *value)
{
    if (!req->annotations)
        req->annotations = cJSON_CreateObject();
    json_map_set_str(req->annotations, key, value);
}

/* JSON in the media type that the client asked for; false when it cannot be shown in that one. */
static bool translate(const struct api_accept *a, const char *text, size_t len, struct buf *out)
{
    if (a->protobuf)
        return protobuf_encode_text(json_slice_of(text, len), out);
    cleanup_json cJSON *object = json_parse(text, len, NULL);
    if (!object)
        return false;
    yaml_print(object, out);
    return true;
}

/* Takes the text. */
static void reply_encoded(struct api_request *req, int status, const char *type, char *text, size_t len)
{
    if (status == 200 && len >= GZIP_MIN)
        spool_reply(&(struct spool){.tail = {.data = text, .len = len, .cap = len}}, req, type);
    else
        httpd_reply_take(api_answered(req, status), status, type, text, len);
}

void reply_text(struct api_request *req, int status, char *text, size_t len)
{
    const struct api_accept *a = &req->accept;
    struct buf other = {0};
    if (req->on_body)
        req->on_body(req, text, len);
    if ((a->protobuf || a->yaml) && translate(a, text, len, &other)) {
        free(text);
        len = other.len;
        reply_encoded(req, status, a->protobuf ? PROTOBUF_MEDIA_TYPE : "application/yaml",
                      buf_take(&other), len);
        return;
    }
    if (a->pretty) {
        struct buf b = {0};
        json_indent(text, len, &b);
        free(text);
        len = b.len;
        text = buf_take(&b);
    }
    text = mem_realloc(text, len + 1);
    text[len] = '\n';
    reply_encoded(req, status, "application/json", text, len + 1);
}

bool reply_is_plain(const struct api_request *req, size_t len)
{
    const struct api_accept *a = &req->accept;
    return !a->pretty && !a->protobuf && !a->yaml && !(req->gzip && len >= GZIP_MIN) &&
           !req->shows_body;
}

static void reply_buf(struct api_request *req, int status, struct buf *b)
{
    size_t len = b->len;
    reply_text(req, status, buf_take(b), len);
}

static struct table table_of(const struct api_request *req)
{
    struct table t = {.resource = req->resource, .meta_version = req->accept.meta_version};
    if (!table_parse_include(httpd_query(req->http, "includeObject"), &t.include))
        t.include = TABLE_INCLUDE_METADATA;
    return t;
}

/* A list of what is not stored, as a Table or as metadata. */
static void print_items(const struct api_request *req, struct json_slice items, struct buf *b)
{
    const char *version = req->accept.meta_version;
    struct json_slice item;
    if (req->accept.form == FORM_TABLE) {
        struct table t = table_of(req);
        table_open(&t, NULL, NULL, -1, b);
        while (json_next_item(&items, &item))
            table_row(&t, item, b);
        table_close(&t, b);
        return;
    }
    buf_printf(b,
               "{\"kind\":\"PartialObjectMetadataList\",\"apiVersion\":\"meta.k8s.io/%s\","
               "\"metadata\":{},\"items\":[",
               version);
    for (const char *comma = ""; json_next_item(&items, &item); comma = ",") {
        buf_adds(b, comma);
        table_partial_metadata(version, item, b);
    }
    buf_adds(b, "]}");
}

static void print_in_form(const struct api_request *req, struct json_slice object, struct buf *b)
{
    if (req->accept.form == FORM_TABLE)
        table_one(table_of(req), object, b);
    else if (req->accept.form == FORM_PARTIAL_METADATA)
        table_partial_metadata(req->accept.meta_version, object, b);
    else
        buf_add(b, object.at, json_slice_length(object));
}

void api_reply_json(struct api_request *req, int status, const cJSON *object)
{
    cleanup_buf struct buf text = {0}, b = {0};
    json_print(object, &text);
    if (req->accept.form == FORM_OBJECT || !req->resource ||
        !strcmp(json_str_or(object, "kind", ""), "Status")) {
        reply_buf(req, status, &text);
        return;
    }
    struct json_slice whole = json_slice_of(text.data, text.len);
    bool is_list = req->accept.form == FORM_TABLE
                       ? cJSON_IsArray(json_get(object, "items")) && !json_path(object, "metadata.name")
                       : req->resource->read && json_get(object, "items");
    if (is_list)
        print_items(req, json_slice_member(whole, "items"), &b);
    else
        print_in_form(req, whole, &b);
    reply_buf(req, status, &b);
}

static void release_stored(void *s)
{
    stored_unref(s);
}

/* The object's text, and then a newline. */
static size_t fill_stored(void *owner, uint64_t at, char *out, size_t max)
{
    const struct stored *s = owner;
    size_t n = MIN(s->len - (size_t)at, max);
    memcpy(out, s->json + at, n);
    if (n < max)
        out[n++] = '\n';
    return n;
}

void api_reply_stored(struct api_request *req, int status, struct stored *s)
{
    const struct resource *r = req->resource;
    if (req->accept.form == FORM_OBJECT && s->len >= SHARED_MIN && reply_is_plain(req, s->len) &&
        !stored_needs_conversion(r, s)) {
        httpd_reply_pieces(api_answered(req, status), status, "application/json", s->len + 1,
                           fill_stored, release_stored, stored_ref(s));
        return;
    }
    cleanup_buf struct buf scratch = {0}, b = {0};
    print_in_form(req, stored_shown_text(r, s, &scratch), &b);
    reply_buf(req, status, &b);
}

/* Clients come again by themselves after that time; without the header they tell their users. */
static void add_retry_after(struct api_request *req, const struct error *err)
{
    const char *at = err->details ? strstr(err->details, "\"retryAfterSeconds\":") : NULL;
    long seconds = at ? strtol(at + sizeof "\"retryAfterSeconds\":" - 1, NULL, 10) : 0;
    if (err->code == 503 && !err->details) /* our own 503s are temporary */
        seconds = 1;
    if (seconds <= 0)
        return;
    char text[24];
    snprintf(text, sizeof text, "%ld", seconds);
    httpd_add_header(req->http, "Retry-After", text);
}

void api_reply_error(struct api_request *req, const struct error *err)
{
    struct buf b = {0};
    int code = err->code ? err->code : 500;
    if (err->code) {
        status_print(err, &b);
    } else {
        cleanup_error struct error *wrapped = NULL;
        error_set(&wrapped, 500, "InternalError", "Internal error occurred: %s", err->message);
        cleanup_json cJSON *cause = cJSON_CreateObject(), *causes = cJSON_CreateArray();
        json_map_set_str(cause, "message", err->message);
        cJSON_AddItemToArray(causes, json_dup(cause));
        wrapped->details = api_error_details(NULL, NULL, json_dup(causes));
        status_print(wrapped, &b);
    }
    add_retry_after(req, err);
    reply_buf(req, code, &b);
}

void api_reply_success(struct api_request *req, const char *name, const char *uid)
{
    cleanup_json cJSON *s = cJSON_CreateObject(), *d = cJSON_CreateObject();
    json_map_set_str(s, "kind", "Status");
    json_map_set_str(s, "apiVersion", "v1");
    json_map_set(s, "metadata", cJSON_CreateObject());
    json_map_set_str(s, "status", "Success");
    if (name && *name)
        json_map_set_str(d, "name", name);
    if (req->resource) {
        if (*req->resource->group)
            json_map_set_str(d, "group", req->resource->group);
        json_map_set_str(d, "kind", req->resource->plural);
    }
    if (uid)
        json_map_set_str(d, "uid", uid);
    json_map_set(s, "details", json_dup(d));
    api_reply_json(req, 200, s);
}
