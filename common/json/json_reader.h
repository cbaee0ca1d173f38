/* Reads JSON text from front to back without building a tree, for code that writes it in another
 * format. The text should be valid. Other text gives arbitrary values, but reading stays within
 * it and comes to its end. The hot functions are inline: an object has hundreds of values. */
#pragma once
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/json/json_lanes.h"
#include "common/json/json_skim.h"

struct json_reader {
    struct json_slice rest;
    struct buf unescaped; /* the caller frees it */
};

/* The first character of the next value or punctuation; NUL at the end. */
static inline char json_reader_peek(struct json_reader *r)
{
    for (; r->rest.at < r->rest.end; r->rest.at++)
        if (__builtin_expect((unsigned char)*r->rest.at > ' ', true))
            return *r->rest.at;
    return '\0';
}

/* Call it before an object or array, and after each of its values. True if another member or item
 * follows; otherwise the closing bracket has been read. */
static inline bool json_reader_next(struct json_reader *r)
{
    char c = json_reader_peek(r);
    if (!c)
        return false;
    r->rest.at++;
    if (c != '{' && c != '[')
        return c == ',';
    c = json_reader_peek(r);
    if (c != '}' && c != ']')
        return true;
    r->rest.at++;
    return false;
}

/* The next value, as it is written. */
struct json_slice json_reader_raw(struct json_reader *r);
/* The next value as a tree, or NULL. The caller frees it. */
cJSON *json_reader_tree(struct json_reader *r);
/* The next value if it is a number, as json_number_int() gives it; otherwise 0. */
int64_t json_reader_int(struct json_reader *r);
/* The bytes that the next value stands for if it is a string, otherwise none. They are in
 * r->unescaped until the next call, and a NUL follows them. */
struct json_slice json_reader_copy_string(struct json_reader *r);

/* The same without a NUL, and without a copy if the string is plain ASCII. */
static inline struct json_slice json_reader_string(struct json_reader *r)
{
    if (json_reader_peek(r) == '"') {
        const char *begin = r->rest.at + 1, *end = json_skip_plain(begin, r->rest.end);
        if (end < r->rest.end && *end == '"') {
            r->rest.at = end + 1;
            return (struct json_slice){begin, end};
        }
    }
    return json_reader_copy_string(r);
}

/* json_reader_next() for an object. Also reads the member's name, as json_reader_string() does. */
static inline bool json_reader_member(struct json_reader *r, struct json_slice *name)
{
    const char *at = r->rest.at, *end = r->rest.end;
    if (end - at > 2 && (at[0] == ',' || at[0] == '{') && at[1] == '"') {
        const char *quote = json_skip_plain(at + 2, end);
        if (end - quote > 1 && quote[0] == '"' && quote[1] == ':') {
            *name = (struct json_slice){at + 2, quote};
            r->rest.at = quote + 2;
            return true;
        }
    }
    if (!json_reader_next(r))
        return false;
    *name = json_reader_string(r);
    r->rest.at += json_reader_peek(r) == ':';
    return true;
}
