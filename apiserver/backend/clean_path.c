#include "apiserver/backend/clean_path.h"
#include <ctype.h>
#include "common/base/buf.h"
#include "common/base/path.h"
#include "common/base/text.h"

/* Escapes exactly those bytes that Go's net/url escapes in a path. */
static void add_path_byte(struct buf *out, int byte)
{
    if (isalnum(byte) || (byte && strchr("-_.~$&+,/:;=@", byte)))
        buf_addc(out, (char)byte);
    else
        buf_printf(out, "%%%02X", (unsigned)byte);
}

static void normalize_escapes(const char *path, struct buf *out)
{
    for (; *path; path++) {
        int byte = (unsigned char)*path;
        if (byte == '%' && hex_digit(path[1]) >= 0 && hex_digit(path[2]) >= 0) {
            byte = hex_digit(path[1]) * 16 + hex_digit(path[2]);
            path += 2;
        }
        add_path_byte(out, byte);
    }
}

char *escape_url_path(const char *decoded)
{
    struct buf out = {0};
    for (; *decoded; decoded++)
        add_path_byte(&out, (unsigned char)*decoded);
    return buf_take(&out);
}

char *clean_url_path(const char *path)
{
    cleanup_buf struct buf escaped = {0};
    normalize_escapes(path, &escaped);
    return path_clean_absolute(buf_str(&escaped));
}
