/* JSON read in place, for those who need little of much: nothing is copied, and nothing is checked
 * but what is needed to find the way. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_slice {
    const char *at, *end;
};
static inline struct json_slice json_slice_of(const char *text, size_t length)
{
    return (struct json_slice){text, text + length};
}
static inline size_t json_slice_length(struct json_slice s)
{
    return (size_t)(s.end - s.at);
}
/* The next member of an object that begins at object->at, which moves on. The name is without its
 * quotes. False at the end, and where something else stands. */
bool json_next_member(struct json_slice *object, struct json_slice *name, struct json_slice *value);
/* The same for an array. */
bool json_next_item(struct json_slice *array, struct json_slice *value);
/* Moves s->at behind the value that begins there. */
void json_skip_value(struct json_slice *s);
/* Is it this text? */
bool json_slice_is(const struct json_slice *s, const char *text);
/* What is between a string's quotes, escapes as they are; empty for anything else. */
struct json_slice json_slice_string(const struct json_slice *value);
/* A number of only digits, or a string of them, as protobuf writes 64 bits; 0 for anything else. */
uint64_t json_slice_uint(const struct json_slice *value);
/* The value of an object's member; .at is NULL if there is none, or if object.at is. */
struct json_slice json_slice_member(struct json_slice object, const char *name);
