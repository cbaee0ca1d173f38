#include "apiserver/schema/go_escapes.h"

/* These characters can occur only inside strings, so the text need not be parsed. */
void json_escape_like_go(const char *text, size_t length, struct buf *out)
{
    const unsigned char *bytes = (const unsigned char *)text;
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] == '<' || bytes[i] == '>' || bytes[i] == '&') {
            buf_printf(out, "\\u%04x", bytes[i]);
        } else if (bytes[i] == 0xe2 && i + 2 < length && bytes[i + 1] == 0x80 &&
                   (bytes[i + 2] == 0xa8 || bytes[i + 2] == 0xa9)) {
            buf_adds(out, bytes[i + 2] == 0xa8 ? "\\u2028" : "\\u2029");
            i += 2;
        } else {
            buf_addc(out, text[i]);
        }
    }
}
