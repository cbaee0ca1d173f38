#include "common/json/json_indent.h"
#include <string.h>
#include "common/json/json_skim.h"

/* Deeper values are printed on one line: their indentation would grow with depth times size. */
static void begin_line(struct buf *out, size_t depth)
{
    enum { DEPTH_MAX = 64 };
    if (depth > DEPTH_MAX)
        return;
    buf_reserve(out, 1 + 2 * depth);
    out->data[out->len++] = '\n';
    memset(out->data + out->len, ' ', 2 * depth);
    out->len += 2 * depth;
    out->data[out->len] = '\0';
}

/* The text between two line breaks is copied in one piece. */
void json_indent(const char *text, size_t len, struct buf *out)
{
    size_t depth = 0;
    struct json_slice rest = json_slice_of(text, len);
    while (rest.at < rest.end) {
        char c = *rest.at;
        if (c == '"') {
            json_skip_value(&rest);
            continue;
        }
        bool opens = c == '{' || c == '[', closes = c == '}' || c == ']';
        rest.at++;
        if (opens && rest.at < rest.end && *rest.at == (c == '{' ? '}' : ']')) {
            rest.at++;
            continue;
        }
        if (!opens && !closes && c != ',' && c != ':')
            continue;
        buf_add(out, text, (size_t)(rest.at - closes - text));
        text = rest.at - closes;
        depth += opens;
        depth -= closes && depth > 0;
        if (c == ':')
            buf_addc(out, ' ');
        else
            begin_line(out, depth);
    }
    buf_add(out, text, (size_t)(rest.end - text));
}
