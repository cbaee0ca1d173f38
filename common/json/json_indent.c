#include "common/json/json_indent.h"

/* Deeper values are printed on one line: their indentation would grow with depth times size. */
static void begin_line(struct buf *out, size_t depth)
{
    enum { DEPTH_MAX = 64 };
    if (depth > DEPTH_MAX)
        return;
    buf_addc(out, '\n');
    for (size_t d = 0; d < depth; d++)
        buf_adds(out, "  ");
}

void json_indent(const char *text, size_t len, struct buf *out)
{
    size_t depth = 0;
    bool in_string = false;
    for (size_t i = 0; i < len; i++) {
        char c = text[i];
        if (in_string) {
            buf_addc(out, c);
            if (c == '\\' && i + 1 < len)
                buf_addc(out, text[++i]);
            else if (c == '"')
                in_string = false;
            continue;
        }
        bool empty =
            i + 1 < len && ((c == '{' && text[i + 1] == '}') || (c == '[' && text[i + 1] == ']'));
        switch (c) {
        case '"':
            in_string = true;
            buf_addc(out, c);
            break;
        case '{':
        case '[':
        case ',':
            buf_addc(out, c);
            if (empty) {
                buf_addc(out, text[++i]);
                break;
            }
            depth += c != ',';
            begin_line(out, depth);
            break;
        case '}':
        case ']':
            depth -= depth > 0;
            begin_line(out, depth);
            buf_addc(out, c);
            break;
        case ':':
            buf_adds(out, ": ");
            break;
        default:
            buf_addc(out, c);
        }
    }
}
