#include "common/program/switches.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/program/component.h"

#define BLANKS " \t\r\n"
enum { ENTRIES_MAX = 2000 };

static const char *trim_blanks(char *text)
{
    for (size_t end = strlen(text); end && strchr(BLANKS, text[end - 1]); end--)
        text[end - 1] = '\0';
    return text + strspn(text, BLANKS);
}

static bool parse_entry(char *entry, enum switches_syntax syntax, cJSON *settings,
                        struct error **err)
{
    const char *name = trim_blanks(strsep(&entry, "=")), *text = entry ? trim_blanks(entry) : "";
    if (syntax == SWITCHES_GATES && text_after(name, "kube:"))
        name = text_after(name, "kube:");
    bool value = true;
    const struct flag as_flag = {name, FLAG_BOOL, &value, NULL};
    if ((*text || syntax == SWITCHES_GATES) && !component_set_flag(&as_flag, text, NULL)) {
        error_setf(err, "\"%.100s\" needs the value true or false", name);
        return false;
    }
    json_map_set(settings, name, cJSON_CreateBool(value));
    return true;
}

bool switches_parse(const char *list, enum switches_syntax syntax, cJSON *settings,
                    struct error **err)
{
    cleanup_free char *copy = mem_strdup(list ? list : "");
    int count = 0;
    for (char *rest = copy; rest;) {
        char *entry = strsep(&rest, ",");
        if (++count > ENTRIES_MAX) {
            error_setf(err, "the list has more than %d entries", ENTRIES_MAX);
            return false;
        }
        if (!text_is_blank(entry) && !parse_entry(entry, syntax, settings, err))
            return false;
    }
    return true;
}

char *switches_text(const cJSON *settings)
{
    cleanup_buf struct buf list = {0};
    const cJSON *entry;
    cJSON_ArrayForEach (entry, settings)
        buf_printf(&list, "%s%s=%s", list.len ? "," : "", entry->string,
                   cJSON_IsTrue(entry) ? "true" : "false");
    return mem_strdup(buf_str(&list));
}
