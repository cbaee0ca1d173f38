/* Fuzz target: what reads JSON text without a tree. Any text must give well-formed protobuf, and
 * valid text must give what its parsed tree gives. */
#include <stdint.h>
#include <stdlib.h>
#include "apiserver/schema/decode.h"
#include "apiserver/schema/protobuf.h"
#include "apiserver/schema/protobuf_message.h"
#include "common/json/json_indent.h"
#include "common/json/json_reader.h"
#include "common/json/json_scan.h"
#include "tests/fuzz/json_mutator.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool holds)
{
    if (!holds)
        abort();
}

static void compare_scanners(struct json_slice text)
{
    struct json_scan fast = {.depth = 2}, portable = fast;
    require(json_scan_out(&fast, 0, text.at, text.end) ==
            json_scan_out_portably(&portable, 0, text.at, text.end));
    require(fast.depth == portable.depth && fast.in_string == portable.in_string &&
            fast.escaped == portable.escaped);
}

static void compare_bytes(struct json_slice got, const char *text)
{
    cleanup_buf struct buf wanted = {0};
    json_add_bytes_of_text(&wanted, text);
    require(json_slice_length(got) == wanted.len && !memcmp(got.at, wanted.data, wanted.len));
}

static void compare_reader(struct json_reader *reader, const cJSON *value)
{
    struct json_slice name;
    if (cJSON_IsObject(value) || cJSON_IsArray(value)) {
        const cJSON *child = value->child;
        while (cJSON_IsObject(value) ? json_reader_member(reader, &name)
                                     : json_reader_next(reader)) {
            require(child);
            if (cJSON_IsObject(value))
                compare_bytes(name, child->string);
            compare_reader(reader, child);
            child = child->next;
        }
        require(!child);
    } else if (cJSON_IsString(value)) {
        compare_bytes(json_reader_string(reader), value->valuestring);
    } else {
        require(json_reader_int(reader) == json_number_int(value));
    }
}

static uint64_t take_varint(const char **at, const char *end)
{
    uint64_t value = 0;
    for (int shift = 0;; shift += 7) {
        require(*at < end && shift < 64);
        value |= (uint64_t)(**at & 0x7f) << shift;
        if (!(*(*at)++ & 0x80))
            return value;
    }
}

static void check_records(const struct buf *message)
{
    for (const char *at = buf_str(message), *end = at + message->len; at < end;) {
        uint64_t wire_type = take_varint(&at, end) & 7;
        uint64_t number = wire_type == 1 ? sizeof(double) : take_varint(&at, end);
        require(wire_type <= 2 && (!wire_type || number <= (uint64_t)(end - at)));
        at += wire_type ? number : 0;
    }
}

static cJSON *through_protobuf(struct json_slice text)
{
    cleanup_buf struct buf wire = {0};
    return protobuf_encode_text(text, &wire) ? protobuf_decode(wire.data, wire.len, NULL) : NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct json_slice text = json_slice_of((const char *)data, size);
    compare_scanners(text);
    cleanup_buf struct buf pod = {0}, definition = {0}, indented = {0};
    protobuf_put_fields(schema_find("", "v1", "Pod"), text, &pod);
    protobuf_put_fields(schema_find_type("apiextensions.k8s.io", "v1", "JSONSchemaProps"), text,
                        &definition);
    check_records(&pod);
    check_records(&definition);
    json_indent(text.at, size, &indented);
    cleanup_json cJSON *got = through_protobuf(text), *tree = json_parse(text.at, size, NULL);
    if (!tree)
        return 0;

    struct json_reader reader = {.rest = text};
    compare_reader(&reader, tree);
    buf_free(&reader.unescaped);
    cleanup_free char *compact = json_text(tree);
    cleanup_json cJSON *from_indented = json_parse(indented.data, indented.len, NULL);
    cleanup_free char *again = json_text(from_indented);
    require(!strcmp(compact, again));

    /* A value of the wrong type may be passed on as it is written. */
    const struct schema_type *type =
        schema_find_api_version(json_str_or(tree, "apiVersion", ""), json_str_or(tree, "kind", ""));
    if (!got || !type || !schema_decode(type, tree, NULL, NULL))
        return 0;
    cleanup_json cJSON *wanted = through_protobuf(json_slice_of(indented.data, indented.len));
    cleanup_free char *a = json_text(got), *b = json_text(wanted);
    require(!strcmp(a, b));
    return 0;
}
