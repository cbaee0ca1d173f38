#include "apiserver/schema/go_escapes.h"
#include "common/json/json_lanes.h"

/* The next of "<>&", or the next byte that U+2028 and U+2029 begin with. */
static const char *find_candidate(const char *at, const char *end)
{
    for (; end - at >= JSON_LANES; at += JSON_LANES) {
        json_lanes bytes = json_lanes_load(at);
        uint64_t found =
            json_lanes_bits(((bytes | ('<' ^ '>')) == '>') | (bytes == '&') | (bytes == '\xe2'));
        if (found)
            return at + __builtin_ctzll(found);
    }
    while (at < end && *at != '<' && *at != '>' && *at != '&' && *at != '\xe2')
        at++;
    return at;
}

/* These characters can occur only inside strings, so the text need not be parsed. */
void json_escape_like_go(const char *text, size_t length, struct buf *out)
{
    for (const char *end = text + length;;) {
        const char *at = find_candidate(text, end);
        buf_add(out, text, (size_t)(at - text));
        if (at == end)
            return;
        text = at + 1;
        if (*at != '\xe2') {
            buf_adds(out, *at == '<' ? "\\u003c" : *at == '>' ? "\\u003e" : "\\u0026");
        } else if (end - at > 2 && at[1] == '\x80' && (at[2] == '\xa8' || at[2] == '\xa9')) {
            buf_adds(out, at[2] == '\xa8' ? "\\u2028" : "\\u2029");
            text = at + 3;
        } else {
            buf_addc(out, *at);
        }
    }
}
