#include "apiserver/warnings/rule.h"
#include <stdarg.h>
#include <stdio.h>

void warn_at(const struct warner *w, const struct field_path *path, const char *format, ...)
{
    char detail[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(detail, sizeof detail, format, arguments);
    va_end(arguments);
    cleanup_free char *at = path ? field_path_text(path) : NULL;
    cleanup_free char *text = at ? mem_printf("%s: %s", at, detail) : NULL;
    w->warn(w->context, text ? text : detail);
}

static bool step_names(const char *step, const char *name)
{
    for (;; step++) {
        const char *c = name;
        while (*c && *c == *step)
            c++, step++;
        if (!*c && strchr(".|", *step))
            return true;
        step += strcspn(step, ".|");
        if (*step != '|')
            return false;
    }
}

void warning_visit(const struct warner *w, const cJSON *value, const struct field_path *path,
                   const char *pattern, warning_fn *check)
{
    if (!*pattern) {
        check(w, value, path);
        return;
    }
    const char *rest = strchrnul(pattern, '.');
    rest += *rest == '.';
    int index = 0;
    EACH (child, value) {
        const struct field_path at = {path, child->string, NULL, index++};
        if (child->string ? step_names(pattern, child->string) : *pattern == '*')
            warning_visit(w, child, &at, rest, check);
    }
}
