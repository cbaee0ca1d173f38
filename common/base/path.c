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
