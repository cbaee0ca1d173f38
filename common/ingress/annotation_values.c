/* One reader for each kind of value that an annotation or a key of the ConfigMap may have. The text
 * comes from whoever may write an Ingress, so it is taken whole or not at all: one bad item spoils
 * a list. Which setting has which kind stands in annotations.c and global_settings.c. */
#include "common/ingress/annotation_values.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/address.h"
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/ingress/cipher_list.h"
#include "common/ingress/names.h"

#define TIMEOUT_MAX_S 2000000 /* what nginx can wait: 23 days */
#define LIST_MAX      4096

bool ingress_path_valid(const char *path)
{
    size_t n = strlen(path);
    if (path[0] != '/' || n > INGRESS_PATH_MAX)
        return false;
    for (size_t i = 0; i < n; i++)
        if (path[i] <= ' ' || path[i] > '~' || strchr("\"'\\`{}<>;", path[i]))
            return false;
    return true;
}

bool ingress_text_valid(const char *text)
{
    size_t n = strlen(text);
    for (size_t i = 0; i < n; i++)
        if (text[i] < ' ' || text[i] > '~')
            return false;
    return n <= INGRESS_PATH_MAX;
}

static cJSON *read_flag(const char *text)
{
    if (one_of(text, "1,t,T,true,TRUE,True,on"))
        return cJSON_CreateTrue();
    return one_of(text, "0,f,F,false,FALSE,False,off") ? cJSON_CreateFalse() : NULL;
}

/* Digits, then one of the units (each of one letter or more, joined by commas, the nth worth
 * factors[n]). */
static bool read_amount(const char *text, const char *units, const int64_t *factors, int64_t most,
                        int64_t *out)
{
    char *end;
    if (*text < '0' || *text > '9' || strlen(text) > 18)
        return false;
    long long n = strtoll(text, &end, 10);
    int64_t factor = 1;
    if (*end) {
        const char *u = units;
        size_t index = 0, length = strlen(end);
        for (;; index++, u++) {
            size_t unit = strcspn(u, ",");
            if (unit == length && !strncasecmp(u, end, length))
                break;
            u += unit;
            if (!*u)
                return false;
        }
        factor = factors[index];
    }
    if (n > most / factor)
        return false;
    *out = n * factor;
    return true;
}

/* Charts that want no limit write numbers of any size. */
static cJSON *read_seconds(const char *text)
{
    static const int64_t factors[] = {1, 60, 3600};
    int64_t seconds;
    if (!read_amount(text, "s,m,h", factors, INT64_MAX / 3600, &seconds) || seconds < 1)
        return NULL;
    return cJSON_CreateNumber((double)(seconds < TIMEOUT_MAX_S ? seconds : TIMEOUT_MAX_S) * 1000);
}

static cJSON *read_size(const char *text)
{
    enum { K = 1 << 10, M = 1 << 20, G = 1 << 30 };
    static const int64_t factors[] = {1, K, K, K, M, M, M, G, G, G};
    int64_t bytes;
    if (!read_amount(text, "b,k,kb,ki,m,mb,mi,g,gb,gi", factors, (int64_t)1 << 50, &bytes))
        return NULL;
    return cJSON_CreateNumber((double)bytes);
}

static cJSON *read_number(const struct value_form *form, const char *text)
{
    int64_t n;
    if (!read_amount(text, "", NULL, form->most, &n) || n < form->least)
        return NULL;
    return cJSON_CreateNumber((double)n);
}

static cJSON *read_choice(const char *choices, const char *text)
{
    size_t length = strlen(text);
    for (const char *c = choices; length; c++) {
        size_t n = strcspn(c, ",");
        if (n == length && !strncasecmp(c, text, n)) {
            cleanup_free char *name = mem_strndup(c, n);
            return cJSON_CreateString(name);
        }
        c += n;
        if (!*c)
            break;
    }
    return NULL;
}

static bool name_valid(const char *text)
{
    size_t n = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");
    return n > 0 && n < 256 && !text[n];
}

/* Calls read for each part of a list that is joined by commas; blanks around a part and empty parts
 * don't count. */
static cJSON *read_list(const char *text, cJSON *(*read)(const char *part))
{
    cJSON *list = cJSON_CreateArray();
    size_t count = 0;
    while (*text) {
        text += strspn(text, ", \t\r\n");
        size_t n = strcspn(text, ","), all = n;
        while (n && strchr(" \t\r\n", text[n - 1]))
            n--;
        if (!n)
            continue;
        cleanup_free char *part = mem_strndup(text, n);
        cJSON *value = ++count <= LIST_MAX ? read(part) : NULL;
        if (!value) {
            cJSON_Delete(list);
            return NULL;
        }
        cJSON_AddItemToArray(list, value);
        text += all;
    }
    if (count)
        return list;
    cJSON_Delete(list); /* an empty list would restrict nothing */
    return NULL;
}

/* The same where blanks separate parts too. */
static cJSON *read_words(const char *text, cJSON *(*read)(const char *part))
{
    cleanup_free char *with_commas = mem_strdup(text);
    for (char *c = with_commas; (c = strpbrk(c, " \t\r\n"));)
        *c = ',';
    return read_list(with_commas, read);
}

static cJSON *read_name(const char *text)
{
    return name_valid(text) ? cJSON_CreateString(text) : NULL;
}

static cJSON *read_range(const char *text)
{
    cleanup_free char *whole = strchr(text, '/')
                                   ? mem_strdup(text)
                                   : mem_printf("%s/%d", text, strchr(text, ':') ? 128 : 32);
    struct address first;
    uint8_t bits;
    char hex[33];
    if (!address_parse_cidr(whole, &first, &bits))
        return NULL;
    for (size_t i = 0; i < address_size(&first); i++)
        snprintf(hex + 2 * i, 3, "%02x", first.bytes[i]);
    cJSON *range = cJSON_CreateArray();
    cJSON_AddItemToArray(range, cJSON_CreateString(hex));
    cJSON_AddItemToArray(range, cJSON_CreateNumber(bits));
    return range;
}

int ingress_range_read(const cJSON *range, struct address *first)
{
    const char *hex = range->child->valuestring;
    *first = (struct address){.family = strlen(hex) == 8 ? AF_INET : AF_INET6};
    for (size_t i = 0; i < address_size(first); i++)
        first->bytes[i] = (uint8_t)(hex_digit(hex[2 * i]) * 16 + hex_digit(hex[2 * i + 1]));
    return (int)json_number_int(range->child->next);
}

bool ingress_ranges_have(const cJSON *ranges, const struct address *address)
{
    const cJSON *range;
    cJSON_ArrayForEach (range, ranges) {
        struct address first;
        int bits = ingress_range_read(range, &first);
        if (first.family == address->family && address_within(address, &first, (uint8_t)bits))
            return true;
    }
    return false;
}

static cJSON *read_code(const char *text)
{
    return read_number(&(struct value_form){.least = 400, .most = 599}, text);
}

bool ingress_origin_wildcard_valid(const char *origin)
{
    const char *star = strchr(origin, '*');
    if (!star || star[1] == '.')
        return true;
    return (!star[1] || star[1] == ':') && (star == origin || strchr(":/", star[-1]));
}

/* Many write a slash behind it, which no client does. */
static cJSON *read_origin(const char *text)
{
    size_t n =
        strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:/*[]");
    cleanup_free char *origin = mem_strndup(text, n && text[n - 1] == '/' ? n - 1 : n);
    bool valid = !text[n] && ingress_origin_wildcard_valid(origin) &&
                 (strstr(origin, "://") || one_of(origin, "*,null"));
    return valid ? cJSON_CreateString(origin) : NULL;
}

cJSON *annotation_valid_origins(const char *text)
{
    cJSON *valid = cJSON_CreateArray();
    cleanup_free char *copy = mem_strdup(text);
    for (char *part, *rest = copy; (part = strsep(&rest, ","));) {
        cleanup_json cJSON *one = read_list(part, read_origin);
        if (one && cJSON_GetArraySize(valid) < LIST_MAX)
            json_append_str(valid, one->child->valuestring);
    }
    return valid;
}

static cJSON *read_url(const char *text)
{
    const char *host = !strncmp(text, "http://", 7)    ? text + 7
                       : !strncmp(text, "https://", 8) ? text + 8
                                                       : NULL;
    if (!host || !*host || *host == '/' || !strncasecmp(host, "unix:", 5) ||
        !ingress_text_valid(text) || strpbrk(text, " \"'\\`<>;"))
        return NULL;
    return cJSON_CreateString(text);
}

static cJSON *read_target(const char *text)
{
    static const char own_scheme[] = "$scheme://";
    if (!strncmp(text, own_scheme, strlen(own_scheme))) {
        cleanup_free char *url = mem_printf("http://%s", text + strlen(own_scheme));
        cleanup_json cJSON *checked = read_url(url);
        return checked ? cJSON_CreateString(text) : NULL;
    }
    if (text[0] == '/' && text[1] != '/' && ingress_path_valid(text))
        return cJSON_CreateString(text);
    return read_url(text);
}

bool rewrite_target_is_url(const char *target)
{
    return !strncmp(target, "http://", 7) || !strncmp(target, "https://", 8) ||
           !strncmp(target, "$scheme", 7);
}

static cJSON *read_rewrite(const char *text)
{
    if (*text != '/' && *text != '$')
        return read_url(text);
    cleanup_free char *path = mem_printf("%s%s", *text == '/' ? "" : "/", text);
    return ingress_path_valid(path) ? cJSON_CreateString(text) : NULL;
}

static cJSON *read_pattern(const char *text)
{
    if (!ingress_text_valid(text))
        return NULL;
    const char *expression = !strncmp(text, "~*", 2) ? text + 2 : *text == '~' ? text + 1 : NULL;
    return !expression || ingress_regex_valid(expression, NULL) ? cJSON_CreateString(text) : NULL;
}

static cJSON *read_quoted_pattern(const char *text)
{
    size_t n = strlen(text);
    if (!strchr("\"'", *text))
        return read_pattern(text);
    cleanup_free char *inner = n > 2 && text[n - 1] == *text ? mem_strndup(text + 1, n - 2) : NULL;
    return inner ? read_pattern(inner) : NULL;
}

/* The next word as nginx' configuration has them: quotes keep blanks in it. NULL: there is none, or
 * a quote that never ends. */
static char *next_word(const char **text)
{
    const char *p = *text + strspn(*text, " ");
    struct buf word = {0};
    char quote = *p == '"' || *p == '\'' ? *p++ : 0;
    while (*p && (quote ? *p != quote : !strchr(" ;", *p))) {
        if (*p == '\\' && quote && (p[1] == quote || p[1] == '\\'))
            p++;
        buf_addc(&word, *p++);
    }
    if ((quote && *p++ != quote) || !word.len) {
        buf_free(&word);
        return NULL;
    }
    *text = p;
    return buf_take(&word);
}

static cJSON *read_replacement(const char *text)
{
    if (!strcmp(text, "off"))
        return cJSON_CreateFalse();
    cleanup_free char *pattern = next_word(&text), *by = pattern ? next_word(&text) : NULL;
    cJSON *checked =
        by && !text[strspn(text, " ;")] && ingress_text_valid(by) ? read_pattern(pattern) : NULL;
    if (!checked)
        return NULL;
    cJSON *pair = cJSON_CreateArray();
    cJSON_AddItemToArray(pair, checked);
    cJSON_AddItemToArray(pair, cJSON_CreateString(by));
    return pair;
}

static cJSON *read_reference(const char *text)
{
    const char *slash = strchr(text, '/');
    cleanup_free char *ns = mem_strndup(text, slash ? (size_t)(slash - text) : 0);
    return (!slash || ingress_name_valid(ns)) && ingress_name_valid(slash ? slash + 1 : text)
               ? cJSON_CreateString(text)
               : NULL;
}

/* A curve that is not known is left out, which allows less. */
static cJSON *read_curves(const char *text)
{
    cleanup_free char *copy = mem_strdup(text);
    cleanup_buf struct buf known = {0};
    for (char *name, *rest = copy; (name = strsep(&rest, ":, "));)
        if (one_of(name, "X25519,X448,prime256v1,secp384r1,secp521r1") &&
            !strstr(buf_str(&known), name))
            buf_printf(&known, "%s%s", known.len ? ":" : "", name);
    return known.len || same_text(text, "auto") ? cJSON_CreateString(known.len ? known.data : text)
                                                : NULL;
}

static cJSON *read_protocol(const char *text)
{
    return read_choice("SSLv2,SSLv3,TLSv1,TLSv1.1,TLSv1.2,TLSv1.3", text);
}

static cJSON *read_protocols(const char *text)
{
    cJSON *list = read_words(text, read_protocol);
    if (json_has_str(list, "TLSv1.2") || json_has_str(list, "TLSv1.3"))
        return list;
    cJSON_Delete(list);
    return NULL;
}

cJSON *annotation_value(const struct value_form *form, const char *text)
{
    switch (form->kind) {
    case VALUE_FLAG:
        return read_flag(text);
    case VALUE_SECONDS:
        return read_seconds(text);
    case VALUE_SIZE:
        return read_size(text);
    case VALUE_NUMBER:
        return read_number(form, text);
    case VALUE_CHOICE:
        return read_choice(form->choices, text);
    case VALUE_TEXT:
        return ingress_text_valid(text) ? cJSON_CreateString(text) : NULL;
    case VALUE_NAME:
        return read_name(text);
    case VALUE_NAMES:
        return read_list(text, read_name);
    case VALUE_RANGES:
        return read_words(text, read_range);
    case VALUE_CODES:
        return read_list(text, read_code);
    case VALUE_ORIGINS:
        return read_list(text, read_origin);
    case VALUE_URL:
        return read_url(text);
    case VALUE_TARGET:
        return read_target(text);
    case VALUE_REWRITE:
        return read_rewrite(text);
    case VALUE_REGEX:
        return ingress_text_valid(text) && ingress_regex_valid(text, NULL)
                   ? cJSON_CreateString(text)
                   : NULL;
    case VALUE_PATH:
        return ingress_path_valid(text) ? cJSON_CreateString(text) : NULL;
    case VALUE_PATTERN:
        return read_pattern(text);
    case VALUE_PATTERNS:
        return read_list(text, read_quoted_pattern);
    case VALUE_REPLACEMENT:
        return read_replacement(text);
    case VALUE_CIPHERS:
        return cipher_list_read(text);
    case VALUE_CURVES:
        return read_curves(text);
    case VALUE_PROTOCOLS:
        return read_protocols(text);
    case VALUE_REFERENCE:
        return read_reference(text);
    }
    return NULL;
}

const char *value_form_text(const struct value_form *form, char *out, size_t size)
{
    static const char *const texts[] = {
        [VALUE_FLAG] = "true or false",
        [VALUE_SECONDS] = "a number of seconds",
        [VALUE_SIZE] = "a size such as 8m",
        [VALUE_TEXT] = "text for a header",
        [VALUE_NAME] = "a name",
        [VALUE_NAMES] = "a list of names",
        [VALUE_RANGES] = "a list of addresses and ranges such as 10.0.0.0/8",
        [VALUE_CODES] = "a list of status codes from 400 to 599",
        [VALUE_ORIGINS] = "a list of origins such as https://example.com",
        [VALUE_URL] = "a URL",
        [VALUE_TARGET] = "a URL or a path",
        [VALUE_REWRITE] = "a path or a URL",
        [VALUE_REGEX] = "a regular expression",
        [VALUE_PATH] = "a path",
        [VALUE_PATTERN] = "text, or ~ and a regular expression",
        [VALUE_PATTERNS] = "a list of texts, or of ~ and a regular expression",
        [VALUE_REPLACEMENT] = "text or an expression, and what takes its place",
        [VALUE_CIPHERS] = "an OpenSSL cipher list with a usual suite of TLS 1.2",
        [VALUE_CURVES] = "a list with X25519, X448, prime256v1, secp384r1 or secp521r1",
        [VALUE_PROTOCOLS] = "a list of TLS versions with TLSv1.2 or TLSv1.3",
        [VALUE_REFERENCE] = "the name of an object, or namespace/name",
    };
    if (form->kind == VALUE_NUMBER)
        snprintf(out, size, "a number from %lld to %lld", (long long)form->least,
                 (long long)form->most);
    else if (form->kind == VALUE_CHOICE)
        snprintf(out, size, "one of %s", form->choices);
    else
        snprintf(out, size, "%s", texts[form->kind]);
    return out;
}
