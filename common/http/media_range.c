#include "common/http/media_range.h"
#include <stdlib.h>
#include "common/base/text.h"

static char *trim(char *s)
{
    s += strspn(s, " \t");
    size_t n = strlen(s);
    while (n && (s[n - 1] == ' ' || s[n - 1] == '\t'))
        s[--n] = 0;
    return s;
}

struct media_range media_range_parse(char *text)
{
    struct media_range range = {trim(strsep(&text, ";")), "", "", "", 1};
    for (char *value; (value = strsep(&text, ";"));) {
        const char *name = trim(strsep(&value, "="));
        if (!value)
            continue;
        if (same_text(name, "as"))
            range.kind = trim(value);
        else if (same_text(name, "g"))
            range.group = trim(value);
        else if (same_text(name, "v"))
            range.version = trim(value);
        else if (same_text(name, "q"))
            range.quality = strtod(value, NULL);
    }
    return range;
}
