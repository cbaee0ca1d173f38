/* A mistake in a protective setting has one of two results: the strictest value of the setting, or
 * a problem, by which the caller closes what the setting was to protect. An unknown name is such a
 * mistake if it is spelled almost like a protective one, or has a word that such names have. */
#include "common/ingress/setting.h"
#include <ctype.h>
#include "common/base/mem.h"
#include "common/base/spelling.h"
#include "common/base/text.h"
#include "common/json/json.h"

/* --- names --- */

static char *plain_text(const char *text)
{
    char *plain = mem_strdup(text);
    for (char *c = plain; *c; c++)
        *c = (char)(*c == '_' ? '-' : tolower((unsigned char)*c));
    return plain;
}

const struct setting *setting_find(const struct setting *table, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (same_text(table[i].name, name))
            return &table[i];
    return NULL;
}

const struct setting *setting_find_similar(const struct setting *table, size_t count,
                                           const char *name)
{
    const struct setting *nearest = NULL;
    for (size_t i = 0; i < count; i++)
        if (spelling_is_nearer(name, table[i].name, nearest ? nearest->name : NULL))
            nearest = &table[i];
    return nearest;
}

static bool sounds_protective(const char *name)
{
    static const char *const words[] = {
        "auth",   "allow-",       "allowed",    "allowlist",    "whitelist",   "white-list",
        "deny",   "blacklist",    "block",      "source-range", "cidr",        "limit",
        "verify", "ssl-protocol", "ssl-cipher", "mtls",         "client-cert", "modsec",
        "owasp",  "waf",          "snip"};
    cleanup_free char *plain = plain_text(name);
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (strstr(plain, words[i]) && !strstr(plain, "status-code"))
            return true;
    return false;
}

/* --- values --- */

/* YAML's blocks of text end with a new line. */
static char *trimmed(const char *text)
{
    size_t first = strspn(text, " \t\r\n"), n = strlen(text);
    while (n > first && strchr(" \t\r\n", text[n - 1]))
        n--;
    return mem_strndup(text + first, n - first);
}

bool setting_is_off(const char *text)
{
    cleanup_free char *word = trimmed(text), *plain = plain_text(word);
    return !*plain || one_of(plain, "0,f,false,off,no,none");
}

static void set_value(const struct setting *s, cJSON *value, const struct setting_results *to)
{
    json_map_set(to->values, s->name, value);
    cJSON_DeleteItemFromObjectCaseSensitive(to->problems, s->name);
}

static void handle_mistake(const struct setting *s, const char *mistake, const char *text,
                           const struct setting_results *to)
{
    if (s->meaning == TRAFFIC || s->meaning == HARMLESS) {
        buf_printf(to->warnings, "%s and has no effect\n", mistake);
    } else if (s->form.kind == VALUE_ORIGINS) {
        set_value(s, annotation_valid_origins(text), to);
        buf_printf(to->warnings, "%s; only the valid origins in it are allowed\n", mistake);
    } else if (s->form.strict) {
        set_value(s, annotation_value(&s->form, s->form.strict), to);
        buf_printf(to->warnings, "%s; the strict value \"%s\" is used\n", mistake, s->form.strict);
    } else {
        json_map_set_str(to->problems, s->name, mistake);
    }
}

void setting_fail(const struct setting *s, const char *label, const char *complaint,
                  const struct setting_results *to)
{
    cleanup_free char *mistake = mem_printf("%s %s", label, complaint);
    handle_mistake(s, mistake, "", to);
}

void setting_read(const struct setting *s, const char *label, const char *text,
                  const struct setting_results *to)
{
    cleanup_free char *word = trimmed(text), *mistake = NULL;
    if (!*word)
        return;
    if (s->meaning == UNENFORCED || s->meaning == HARMLESS) {
        if (setting_is_off(word) || (s->form.choices && one_of(word, s->form.choices))) {
            cJSON_DeleteItemFromObjectCaseSensitive(to->problems, s->name);
            return;
        }
        mistake = mem_printf("%s is not supported%s", label,
                             s->meaning == HARMLESS ? "" : ", and may be needed for protection");
    } else {
        cJSON *value = annotation_value(&s->form, word);
        if (value) {
            set_value(s, value, to);
            return;
        }
        char wanted[160];
        mistake = mem_printf("%s: \"%.100s\" is not %s", label, word,
                             value_form_text(&s->form, wanted, sizeof wanted));
    }
    handle_mistake(s, mistake, word, to);
}

/* A misspelled size is applied if it is smaller than the one that is in force. */
static bool lower_size(const struct setting *s, const char *text, const struct setting_results *to)
{
    cleanup_json cJSON *size = annotation_value(&s->form, text);
    int64_t current = json_int(to->values, s->name, INGRESS_BODY_SIZE);
    if (!json_number_int(size) || (current && json_number_int(size) >= current))
        return false;
    set_value(s, json_dup(size), to);
    return true;
}

void setting_read_unknown(const struct setting *meant, const char *label, const char *text,
                          const struct setting_results *to)
{
    cleanup_free char *word = trimmed(text);
    /* Turning a flag off is itself the protection if its strict value is "false". */
    bool asks =
        meant && meant->meaning != TRAFFIC && meant->meaning != HARMLESS &&
        meant->meaning != ROUTE && *word && strcasecmp(word, "HTTP") != 0 &&
        setting_is_off(word) == (meant->form.strict && same_text(meant->form.strict, "false"));
    if (!asks || (meant->form.kind == VALUE_SIZE && !lower_size(meant, word, to))) {
        buf_printf(to->warnings, "%s is not supported and has no effect\n", label);
        return;
    }
    cleanup_free char *mistake =
        mem_printf("%s is not known, but resembles %s", label, meant->name);
    if (meant->form.kind == VALUE_SIZE)
        buf_printf(to->warnings, "%s, and is used as that\n", mistake);
    else
        handle_mistake(meant, mistake, word, to);
}

void setting_read_by_sound(const char *name, const char *label, const char *text,
                           const struct setting_results *to)
{
    if (sounds_protective(name))
        setting_read(&(struct setting){.name = name, .meaning = UNENFORCED}, label, text, to);
    else
        setting_read_unknown(NULL, label, text, to);
}
