/* The few messages of OpenTelemetry's protocol that an exporter of spans writes.
 *
 * The field numbers are those of opentelemetry/proto/{trace,common,resource}/v1. The traceparent
 * header is https://www.w3.org/TR/trace-context/. */
#include "apiserver/tracing/otlp.h"
#include <arpa/inet.h>
#include <endian.h>
#include <stdio.h>
#include <string.h>
#include "common/json.h"

enum { WIRE_VARINT = 0, WIRE_FIXED64 = 1, WIRE_BYTES = 2 };
enum { REQUEST_RESOURCE_SPANS = 1, RESOURCE = 1, SCOPE_SPANS = 2, RESOURCE_ATTRIBUTES = 1 };
enum { SCOPE = 1, SCOPE_NAME = 1, SPANS = 2 };
enum { TRACE_ID = 1, SPAN_ID = 2, PARENT_ID = 4, NAME = 5, KIND = 6, START = 7, END = 8 };
enum { ATTRIBUTES = 9, KEY = 1, VALUE = 2, STRING_VALUE = 1, INT_VALUE = 3 };
enum { KIND_INTERNAL = 1, KIND_SERVER = 2, STATUS = 15, STATUS_CODE = 3, STATUS_ERROR = 2 };

static const char hex_digits[] = "0123456789abcdef";

static bool parse_hex(const char *text, unsigned char *out, size_t bytes)
{
    if (strspn(text, hex_digits) != 2 * bytes)
        return false;
    for (size_t i = 0; i < bytes; i++, text += 2)
        out[i] = (unsigned char)((strchr(hex_digits, text[0]) - hex_digits) * 16 +
                                 (strchr(hex_digits, text[1]) - hex_digits));
    return !*text || *text == '-';
}

bool traceparent_parse(const char *text, struct span_context *out)
{
    static const unsigned char zero[sizeof out->trace_id];
    unsigned char version, flags;
    if (strlen(text) < TRACEPARENT_LENGTH || !parse_hex(text, &version, 1) ||
        !parse_hex(text + 3, out->trace_id, sizeof out->trace_id) ||
        !parse_hex(text + 36, out->span_id, sizeof out->span_id) ||
        !parse_hex(text + 53, &flags, 1))
        return false;
    out->sampled = flags & 1;
    return version != 0xff && (version || !text[TRACEPARENT_LENGTH]) &&
           memcmp(out->trace_id, zero, sizeof out->trace_id) != 0 &&
           memcmp(out->span_id, zero, sizeof out->span_id) != 0;
}

static char *print_hex(char *out, const unsigned char *bytes, size_t len, char after)
{
    for (size_t i = 0; i < len; i++) {
        *out++ = hex_digits[bytes[i] >> 4];
        *out++ = hex_digits[bytes[i] & 15];
    }
    *out++ = after;
    return out;
}

void traceparent_print(const struct span_context *c, char out[TRACEPARENT_LENGTH + 1])
{
    const unsigned char version = 0, flags = c->sampled;
    char *at = print_hex(out, &version, 1, '-');
    at = print_hex(at, c->trace_id, sizeof c->trace_id, '-');
    at = print_hex(at, c->span_id, sizeof c->span_id, '-');
    print_hex(at, &flags, 1, '\0');
}

/* --- protobuf; all field numbers fit one byte --- */

static void add_number(struct buf *out, int field, int wire, uint64_t n)
{
    buf_addc(out, (char)(field << 3 | wire));
    if (wire == WIRE_FIXED64) {
        n = htole64(n);
        buf_add(out, &n, sizeof n);
        return;
    }
    for (; n >= 0x80; n >>= 7)
        buf_addc(out, (char)(n | 0x80));
    buf_addc(out, (char)n);
}

static void add_bytes(struct buf *out, int field, const void *bytes, size_t len)
{
    add_number(out, field, WIRE_BYTES, len);
    buf_add(out, bytes, len);
}

/* Collectors refuse the whole batch for one string that is not UTF-8. */
static void add_string(struct buf *out, int field, const char *text)
{
    size_t len = strlen(text);
    add_number(out, field, WIRE_BYTES, len);
    for (size_t at = 0; at < len;) {
        size_t n = (unsigned char)text[at] < 0x80 ? 1 : json_utf8_length(text + at, len - at);
        buf_add(out, n ? text + at : "?", n ? n : 1);
        at += n ? n : 1;
    }
}

/* The value is text, or number when that is NULL. */
static void add_attribute(struct buf *out, int field, const char *key, const char *text,
                          int64_t number)
{
    cleanup_buf struct buf pair = {0}, value = {0};
    if (text)
        add_string(&value, STRING_VALUE, text);
    else
        add_number(&value, INT_VALUE, WIRE_VARINT, (uint64_t)number);
    add_string(&pair, KEY, key);
    add_bytes(&pair, VALUE, value.data, value.len);
    add_bytes(out, field, pair.data, pair.len);
}

void span_set_string(struct span *s, const char *key, const char *value)
{
    if (value && *value)
        add_attribute(&s->attributes, ATTRIBUTES, key, value, 0);
}

void span_set_int(struct span *s, const char *key, int64_t value)
{
    add_attribute(&s->attributes, ATTRIBUTES, key, NULL, value);
}

void span_encode(const struct span *s, struct buf *out)
{
    cleanup_buf struct buf span = {0}, status = {0};
    add_bytes(&span, TRACE_ID, s->context.trace_id, sizeof s->context.trace_id);
    add_bytes(&span, SPAN_ID, s->context.span_id, sizeof s->context.span_id);
    if (s->parent)
        add_bytes(&span, PARENT_ID, s->parent->span_id, sizeof s->parent->span_id);
    add_string(&span, NAME, s->name);
    add_number(&span, KIND, WIRE_VARINT, s->is_server ? KIND_SERVER : KIND_INTERNAL);
    add_number(&span, START, WIRE_FIXED64, (uint64_t)s->start_us * 1000);
    add_number(&span, END, WIRE_FIXED64, (uint64_t)s->end_us * 1000);
    buf_add(&span, buf_str(&s->attributes), s->attributes.len);
    if (s->failed) {
        add_number(&status, STATUS_CODE, WIRE_VARINT, STATUS_ERROR);
        add_bytes(&span, STATUS, status.data, status.len);
    }
    add_bytes(out, SPANS, span.data, span.len);
}

void otlp_export_request(const char *service, const char *instance, const struct buf *spans,
                         struct buf *out)
{
    cleanup_buf struct buf resource = {0}, scope = {0}, scope_spans = {0}, resource_spans = {0},
                           request = {0};
    add_attribute(&resource, RESOURCE_ATTRIBUTES, "service.name", service, 0);
    add_attribute(&resource, RESOURCE_ATTRIBUTES, "service.instance.id", instance, 0);
    add_string(&scope, SCOPE_NAME, "skiff");
    add_bytes(&scope_spans, SCOPE, scope.data, scope.len);
    buf_add(&scope_spans, spans->data, spans->len);
    add_bytes(&resource_spans, RESOURCE, resource.data, resource.len);
    add_bytes(&resource_spans, SCOPE_SPANS, scope_spans.data, scope_spans.len);
    add_bytes(&request, REQUEST_RESOURCE_SPANS, resource_spans.data, resource_spans.len);
    uint32_t length = htonl((uint32_t)request.len);
    buf_addc(out, 0); /* not compressed */
    buf_add(out, &length, sizeof length);
    buf_add(out, request.data, request.len);
}
