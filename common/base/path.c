#include "common/base/path.h"
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/text.h"

char *path_clean_absolute(const char *path)
{
    cleanup_free char *copy = mem_strdup(path);
    struct buf out = {0};
    for (char *rest = copy, *segment; (segment = strsep(&rest, "/"));) {
        if (same_text(segment, "..")) {
            while (out.len && out.data[--out.len] != '/')
                continue;
            if (out.data)
                out.data[out.len] = '\0';
        } else if (*segment && !same_text(segment, ".")) {
            buf_printf(&out, "/%s", segment);
        }
    }
    if (!out.len)
        buf_addc(&out, '/');
    return buf_take(&out);
}

bool path_has_dot_segment(const char *path)
{
    for (const char *segment = path; *segment; segment += *segment == '/') {
        size_t length = strcspn(segment, "/");
        if ((length == 1 || length == 2) && strspn(segment, ".") == length)
            return true;
        segment += length;
    }
    return false;
}
