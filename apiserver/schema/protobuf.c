/* From protobuf to JSON, driven by the schema table; the way back is in protobuf_encode.c. The
 * bytes are a client's: every length is checked and nesting is limited. Unknown fields are skipped,
 * and zero values, which Go always sends, are dropped unless the schema keeps them. */
#include "apiserver/schema/protobuf.h"

#include <inttypes.h>
#include <string.h>

#include "apiserver/schema/decode.h"
#include "common/base/buf.h"
#include "common/json/json_arena.h"
#include "common/json/json_limits.h"
#include "common/base/mem.h"
#include "common/base/protobuf_wire.h"
#include "common/base/timefmt.h"

enum { DEPTH_MAX = 100 };

/* --- the wire format: https://protobuf.dev/programming-guides/encoding/ --- */

/* What is known of the whole body. */
struct totals {
    size_t values;      /* decoded so far; past the limit, no more records are read */
    bool unsorted_keys; /* so a map may have a key twice */
    struct buf *unknown; /* see protobuf.h; may be NULL */
};
struct wire {
    const unsigned char *at, *end;
    bool bad;
    struct totals *totals;
};
struct record {
    uint64_t number;
    unsigned type; /* 0 varint, 1 eight bytes, 2 counted bytes, 5 four bytes */
    uint64_t value;
    struct wire bytes;
};

static uint64_t read_varint(struct wire *w)
{
    uint64_t v = 0;
    w->bad |= !wire_read_varint(&w->at, w->end, &v);
    return v;
}

static bool next_record(struct wire *w, struct record *r)
{
    if (w->bad || w->at == w->end || w->totals->values > JSON_TREE_VALUES_MAX)
        return false;
    struct wire_record next;
    if (!wire_read_record(&w->at, w->end, &next)) {
        w->bad = true;
        return false;
    }
    *r = (struct record){next.number, next.type, next.value, {next.begin, next.end, false, w->totals}};
    return r->number;
}

static void append_item(cJSON *list, cJSON *item, const struct wire *w)
{
    w->totals->values++;
    cJSON_AddItemToArray(list, item);
}

static char *text_of(const struct wire *w)
{
    return json_text_of_bytes(w->at, (size_t)(w->end - w->at));
}

static cJSON *string_of(const struct wire *w)
{
    size_t len = (size_t)(w->end - w->at);
    if (memchr(w->at, 0, len)) {
        cleanup_free char *s = text_of(w);
        return cJSON_CreateString(s);
    }
    cJSON *string = cJSON_CreateNull();
    json_set_type(string, cJSON_String);
    string->valuestring = memcpy(json_arena_alloc(len + 1), w->at, len);
    string->valuestring[len] = '\0';
    return string;
}

/* --- values that are messages on the wire and plain in JSON --- */

static cJSON *decode_time(struct wire w, bool micro)
{
    int64_t seconds = 0, nanos = 0;
    if (w.at == w.end)
        return NULL; /* the zero time */
    struct record r;
    while (next_record(&w, &r)) {
        if (r.number == 1)
            seconds = (int64_t)r.value;
        else if (r.number == 2)
            nanos = (int32_t)r.value;
    }
    char text[TIME_TEXT_MAX];
    if (seconds < -62135596800 || seconds > 253402300799)
        return NULL;
    return cJSON_CreateString(micro ? time_format_micro(seconds * 1000000 + nanos / 1000, text)
                                    : time_format(seconds, text));
}

static cJSON *decode_duration(struct wire w)
{
    int64_t ns = 0;
    struct record r;
    while (next_record(&w, &r))
        if (r.number == 1)
            ns = (int64_t)r.value;
    cleanup_free char *text =
        mem_printf("%" PRId64 ".%09" PRId64 "s", ns / 1000000000, (ns < 0 ? -ns : ns) % 1000000000);
    if (ns % 1000000000 == 0)
        *strchr(text, '.') = 's', strchr(text, 's')[1] = 0;
    return cJSON_CreateString(text);
}

static cJSON *decode_int_or_string(struct wire w)
{
    uint64_t type = 0;
    int32_t number = 0;
    cleanup_json cJSON *text = NULL;
    struct record r;
    while (next_record(&w, &r)) {
        if (r.number == 1) {
            type = r.value;
        } else if (r.number == 2) {
            number = (int32_t)r.value;
        } else if (r.number == 3 && r.type == 2) {
            json_cleanup(&text);
            text = string_of(&r.bytes);
        }
    }
    if (type != 1)
        return cJSON_CreateNumber(number);
    cJSON *out = text ? text : cJSON_CreateString("");
    text = NULL;
    return out;
}

/* The counted bytes of field 1, as text or as JSON. */
static cJSON *decode_wrapped(struct wire w, bool json)
{
    struct record r;
    while (next_record(&w, &r)) {
        if (r.number != 1 || r.type != 2)
            continue;
        if (!json)
            return string_of(&r.bytes);
        const char *text = (const char *)r.bytes.at;
        size_t len = (size_t)(r.bytes.end - r.bytes.at);
        w.totals->values += json_count_values(text, len) - 1;
        return w.totals->values > JSON_TREE_VALUES_MAX ? NULL : json_parse(text, len, NULL);
    }
    return json ? NULL : cJSON_CreateString("0");
}

/* --- messages --- */

static cJSON *decode_message(const struct schema_type *t, struct wire *w, int depth);

static cJSON *decode_number(const struct schema_field *f, uint64_t v)
{
    double d;
    switch (f->value) {
    case SCHEMA_BOOL:
        return cJSON_CreateBool(v != 0);
    case SCHEMA_INT32:
        return cJSON_CreateNumber((double)(int32_t)v);
    case SCHEMA_DOUBLE:
        memcpy(&d, &v, sizeof d);
        return cJSON_CreateNumber(d);
    default:
        return json_create_number((int64_t)v);
    }
}

static cJSON *decode_union(const struct schema_field *f, struct wire w, int depth)
{
    /* OrArray {schema 1, list 2}; OrBool {allows 1, schema 2}; OrStrings {schema 1, strings 2}. */
    uint64_t schema_number = f->value == SCHEMA_PROPS_OR_BOOL ? 2 : 1;
    cJSON *out = NULL;
    bool allows = false;
    struct record r;
    while (next_record(&w, &r)) {
        if (r.number == schema_number && r.type == 2) {
            cJSON_Delete(out);
            out = decode_message(f->type, &r.bytes, depth + 1);
        } else if (r.number == 1 && r.type == 0) {
            allows = r.value != 0;
        } else if (r.number == 2 && r.type == 2) {
            if (!cJSON_IsArray(out)) {
                cJSON_Delete(out);
                out = cJSON_CreateArray();
            }
            cJSON *item = f->value == SCHEMA_PROPS_OR_ARRAY
                              ? decode_message(f->type, &r.bytes, depth + 1)
                              : string_of(&r.bytes);
            append_item(out, item, &w);
        }
    }
    return out || f->value != SCHEMA_PROPS_OR_BOOL ? out : cJSON_CreateBool(allows);
}

/* One value, not looking at the field's shape. NULL: nothing to show. */
static cJSON *decode_value(const struct schema_field *f, struct record *r, int depth, bool *bad)
{
    bool number = f->value == SCHEMA_BOOL || f->value == SCHEMA_INT32 || f->value == SCHEMA_INT64 ||
                  f->value == SCHEMA_DOUBLE;
    if (number != (r->type != 2)) {
        *bad = true;
        return NULL;
    }
    if (number)
        return decode_number(f, r->value);
    switch (f->value) {
    case SCHEMA_STRING:
        return string_of(&r->bytes);
    case SCHEMA_BYTES: {
        cleanup_buf struct buf b = {0};
        buf_add_base64(&b, r->bytes.at, (size_t)(r->bytes.end - r->bytes.at));
        return cJSON_CreateString(buf_str(&b));
    }
    case SCHEMA_TIME:
        return decode_time(r->bytes, false);
    case SCHEMA_MICROTIME:
        return decode_time(r->bytes, true);
    case SCHEMA_DURATION:
        return decode_duration(r->bytes);
    case SCHEMA_QUANTITY:
        return decode_wrapped(r->bytes, false);
    case SCHEMA_INT_OR_STRING:
        return decode_int_or_string(r->bytes);
    case SCHEMA_RAW:
    case SCHEMA_ANY:
    case SCHEMA_FIELDS_V1:
        return decode_wrapped(r->bytes, true);
    case SCHEMA_MESSAGE: {
        cJSON *o = decode_message(f->type, &r->bytes, depth + 1);
        *bad |= !o;
        return o;
    }
    default:
        return decode_union(f, r->bytes, depth);
    }
}

/* On the wire these are messages, so a zero in one is a value. */
static bool is_boxed(const struct schema_field *f)
{
    return f->value == SCHEMA_INT_OR_STRING || f->value == SCHEMA_ANY || f->value == SCHEMA_RAW ||
           f->value == SCHEMA_FIELDS_V1 || f->value == SCHEMA_PROPS_OR_BOOL;
}

static bool is_zero(const cJSON *v)
{
    return cJSON_IsFalse(v) || (cJSON_IsNumber(v) && v->valuedouble == 0) ||
           (cJSON_IsString(v) && !*v->valuestring);
}

static void decode_list_item(cJSON *object, const struct schema_field *f, struct record *r,
                             int depth, bool *bad)
{
    cJSON *list = json_get(object, f->name);
    if (!list) {
        list = cJSON_CreateArray();
        json_map_set(object, f->name, list);
    }
    bool packed = r->type == 2 &&
                  (f->value == SCHEMA_BOOL || f->value == SCHEMA_INT32 || f->value == SCHEMA_INT64);
    while (packed && r->bytes.at < r->bytes.end && !r->bytes.bad &&
           r->bytes.totals->values <= JSON_TREE_VALUES_MAX)
        append_item(list, decode_number(f, read_varint(&r->bytes)), &r->bytes);
    *bad |= r->bytes.bad;
    cJSON *item = packed ? NULL : decode_value(f, r, depth, bad);
    if (!packed) /* an empty message stands for null */
        append_item(list, item ? item : cJSON_CreateNull(), &r->bytes);
}

/* map<string, T>: a message {key 1, value 2}; a list as value is a message {items 1}. */
static void decode_map_entry(cJSON *object, const struct schema_field *f, struct record *r,
                             int depth, bool *bad)
{
    if (r->type != 2) {
        *bad = true;
        return;
    }
    cJSON *map = json_get(object, f->name);
    if (!map) {
        map = cJSON_CreateObject();
        json_map_set(object, f->name, map);
    }
    cleanup_free char *key = NULL;
    cJSON *value = NULL;
    struct record part;
    while (next_record(&r->bytes, &part)) {
        if (part.number == 1 && part.type == 2) {
            free(key);
            key = text_of(&part.bytes);
        } else if (part.number == 2 && f->shape == SCHEMA_MAP) {
            cJSON_Delete(value);
            value = decode_value(f, &part, depth, bad);
        } else if (part.number == 2 && part.type == 2) {
            if (!value)
                value = cJSON_CreateArray();
            struct record item;
            while (next_record(&part.bytes, &item))
                if (item.number == 1 && item.type == 2)
                    append_item(value, string_of(&item.bytes), &item.bytes);
            *bad |= part.bytes.bad;
        }
    }
    *bad |= r->bytes.bad;
    if (!value && f->value == SCHEMA_TIME)
        value = cJSON_CreateNull();
    if (!value)
        value = f->value == SCHEMA_MESSAGE ? cJSON_CreateObject() : cJSON_CreateString("");
    json_set_key(value, key ? key : "");
    r->bytes.totals->unsorted_keys |= map->child && strcmp(map->child->prev->string, value->string) >= 0;
    append_item(map, value, &r->bytes);
}

static void decode_field(cJSON *object, const struct schema_field *f, struct record *r, int depth,
                         bool *bad)
{
    if (f->shape == SCHEMA_LIST) {
        decode_list_item(object, f, r, depth, bad);
        return;
    }
    if (f->shape != SCHEMA_ONE) {
        decode_map_entry(object, f, r, depth, bad);
        return;
    }
    /* Go's messages write zeros where its JSON leaves them out; a required number stays there. */
    bool stays = f->flags & SCHEMA_KEEP_ZERO || is_boxed(f) ||
                 (f->flags & SCHEMA_REQUIRED && f->value != SCHEMA_STRING);
    if (!stays && f->value == SCHEMA_STRING && r->type == 2 && r->bytes.at == r->bytes.end)
        return; /* the commonest of them is not even built */
    cJSON *v = decode_value(f, r, depth, bad);
    if (v && is_zero(v) && !stays) {
        cJSON_Delete(v);
        v = NULL;
    }
    r->bytes.totals->values += v != NULL;
    if (v)
        json_map_set(object, f->name, v);
}

/* Go writes strings and structs also when they are empty, so an empty one carries nothing. */
static void note_unknown(const struct schema_type *t, const struct record *r,
                         const unsigned char *start, const struct wire *w)
{
    struct buf *out = w->totals->unknown;
    if (!out || (r->type == 2 && r->bytes.at == r->bytes.end))
        return;
    buf_printf(out, "%s%s.%" PRIu64 "=", out->len ? "," : "", t->name, r->number);
    buf_add_base64(out, start, (size_t)(w->at - start));
}

/* `around`: the numbers of the messages that JSON does not show in which we are. */
static bool decode_members(cJSON *object, const struct schema_type *t, const uint8_t around[2],
                           struct wire *w, int depth)
{
    bool bad = false;
    struct record r;
    for (const unsigned char *start = w->at; next_record(w, &r); start = w->at) {
        const struct schema_field *found = NULL;
        bool inner = false;
        uint8_t deeper[2] = {around[0], around[1]};
        if (!around[0])
            deeper[0] = (uint8_t)r.number;
        else
            deeper[1] = (uint8_t)r.number;
        for (uint16_t i = 0; i < t->field_count && !found; i++) {
            const struct schema_field *f = &t->fields[i];
            if (f->number == r.number && f->inlined[0] == around[0] && f->inlined[1] == around[1])
                found = f;
            inner |= r.number < 256 && !around[1] && f->inlined[0] == deeper[0] &&
                     (!deeper[1] || f->inlined[1] == deeper[1]);
        }
        if (found)
            decode_field(object, found, &r, depth, &bad);
        else if (inner && r.type == 2)
            bad |= !decode_members(object, t, deeper, &r.bytes, depth);
        else
            note_unknown(t, &r, start, w);
        if (bad)
            return false;
    }
    return !w->bad;
}

static cJSON *decode_message(const struct schema_type *t, struct wire *w, int depth)
{
    static const uint8_t outermost[2] = {0, 0};
    if (depth > DEPTH_MAX)
        return NULL;
    cleanup_json cJSON *object = cJSON_CreateObject();
    if (!decode_members(object, t, outermost, w, depth))
        return NULL;
    cJSON *out = object;
    object = NULL;
    return out;
}

/* --- the envelope --- */

static void bad_request(struct error **err, const char *what)
{
    error_set(err, 400, "BadRequest", "unable to decode the protobuf body: %s", what);
}

cJSON *protobuf_decode(const void *body, size_t len, struct error **err)
{
    return protobuf_decode_with(body, len, schema_find_for_request, NULL, err);
}

cJSON *protobuf_decode_with(const void *body, size_t len, protobuf_type_finder *find_type,
                            struct buf *unknown, struct error **err)
{
    static const unsigned char magic[4] = {'k', '8', 's', 0};
    if (len < 4 || memcmp(body, magic, 4) != 0) {
        bad_request(err, "provided data does not appear to be a protobuf message, expected prefix "
                         "[107 56 115 0]");
        return NULL;
    }
    struct totals totals = {.unknown = unknown};
    struct wire w = {(const unsigned char *)body + 4, (const unsigned char *)body + len, false, &totals};
    struct wire raw = {0};
    cleanup_free char *api_version = NULL, *kind = NULL;
    struct record r;
    while (next_record(&w, &r)) {
        if (r.number == 2 && r.type == 2) {
            raw = r.bytes;
        } else if (r.number == 1 && r.type == 2) {
            struct record m;
            while (next_record(&r.bytes, &m)) {
                if (m.type != 2 || m.number > 2 || m.number < 1)
                    continue;
                char **to = m.number == 1 ? &api_version : &kind;
                free(*to);
                *to = text_of(&m.bytes);
            }
        }
    }
    if (w.bad) {
        bad_request(err, "the envelope is malformed");
        return NULL;
    }
    const struct schema_type *t = find_type(api_version ? api_version : "", kind ? kind : "");
    if (!t) {
        error_set(err, 400, "BadRequest", "no kind \"%s\" is registered for version \"%s\"",
                  kind ? kind : "", api_version ? api_version : "");
        return NULL;
    }
    cJSON *object = decode_message(t, &raw, 0);
    if (!json_size_check(&(struct json_size){.values = totals.values}, err)) {
        cJSON_Delete(object);
        return NULL;
    }
    if (!object) {
        bad_request(err, "the message is malformed");
        return NULL;
    }
    if (totals.unsorted_keys)
        strict_drop_duplicates(object, NULL);
    json_map_set_str(object, "apiVersion", api_version);
    json_map_set_str(object, "kind", kind);
    return object;
}
