/* The JSONPaths of printer columns, with the syntax and the failures of client-go's.
 * https://kubernetes.io/docs/reference/kubectl/jsonpath/
 *
 * A path is interpreted while it is read: each step replaces a list of values with the next one.
 * The rest of a path is read even if that list is empty, which is how its syntax is checked. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/structural/structural.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json_fields.h"

/* Unions and ".." can make a search exponential. It costs one step for each value that it passes,
 * and for each byte of a filter that it reads again. */
enum { PATH_BYTES_MAX = 1024, STEPS_MAX = 2000000 };

#define NAME_ENDS " \t\r\n.,[]$@{}"
#define DIGITS    "0123456789"
#define OPERATORS "!<>="

struct values {
    const cJSON **items;
    size_t count, capacity;
};

struct search {
    long steps;
    bool is_malformed;
    bool has_failed; /* on this object, for example because an index is out of range */
    cJSON *literals; /* an array that owns the path's constants; NULL until there is one */
};

static const char *follow(struct search *s, struct values *values, const char *path);

/* Returns the end of the path, so that nothing more is read. */
static const char *reject(struct search *s)
{
    s->is_malformed = true;
    return "";
}

static void add_value(struct search *s, struct values *to, const cJSON *value)
{
    if (!value || --s->steps < 0)
        return;
    ARRAY_RESERVE(to->items, to->count, to->capacity);
    to->items[to->count++] = value;
}

/* The number of members or items, which a caller is about to pass. 0 once no steps are left. */
static long count_children(struct search *s, const cJSON *value)
{
    long count = s->steps < 0 ? 0 : cJSON_GetArraySize(value);
    s->steps -= count;
    return count;
}

/* --- steps outside of brackets --- */

static const char *read_name(struct search *s, const struct values *in, struct values *out,
                             const char *path)
{
    char name[PATH_BYTES_MAX + 1], *to = name;
    bool is_wildcard = *path == '*' && strchr(NAME_ENDS, path[1]);
    for (; !strchr(NAME_ENDS, *path); path++) {
        if (*path == '\\' && !*++path)
            return reject(s);
        if (*path != '\\')
            *to++ = *path;
    }
    *to = '\0';
    for (size_t i = 0; i < in->count; i++) {
        if (!count_children(s, in->items[i]))
            continue;
        if (is_wildcard) {
            EACH (child, in->items[i])
                add_value(s, out, child);
        } else if (cJSON_IsObject(in->items[i])) {
            add_value(s, out, json_get(in->items[i], name));
        }
    }
    return path;
}

static void add_descendants(struct search *s, struct values *out, const cJSON *value)
{
    if (!count_children(s, value))
        return;
    add_value(s, out, value);
    EACH (child, value)
        add_descendants(s, out, child);
}

static bool starts_word(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c & 0x80;
}

static void add_literal(struct search *s, struct values *out, cJSON *literal)
{
    if (!s->literals)
        s->literals = cJSON_CreateArray();
    cJSON_AddItemToArray(s->literals, literal);
    s->steps -= (long)sizeof *literal; /* it is kept until the search ends */
    add_value(s, out, literal);
}

static const char *read_string(struct search *s, struct values *out, const char *path)
{
    static const char escaped[] = "abfnrtv\\", meant[] = "\a\b\f\n\r\t\v\\";
    char quote = *path++, text[PATH_BYTES_MAX + 1], *to = text;
    for (; *path != quote; path++) {
        if (!*path || *path == '\n')
            return reject(s);
        bool is_escape = *path == '\\';
        path += is_escape;
        const char *known = is_escape && *path ? strchr(escaped, *path) : NULL;
        if (is_escape && !known && *path != quote)
            return reject(s);
        *to++ = *(known ? meant + (known - escaped) : path);
    }
    *to = '\0';
    add_literal(s, out, cJSON_CreateString(text));
    return path + 1;
}

static const char *read_number(struct search *s, const struct values *in, struct values *out,
                               const char *path)
{
    size_t length = 1 + strspn(path + 1, DIGITS ".");
    cleanup_free char *text = mem_strndup(path, length);
    char *end;
    double number = strtod(text, &end);
    if (*end)
        return reject(s);
    if (in->count)
        add_literal(s, out, cJSON_CreateNumber(number));
    return path + length;
}

static const char *read_word(struct search *s, const struct values *in, struct values *out,
                             const char *path)
{
    cleanup_free char *word = mem_strndup(path, strcspn(path, NAME_ENDS));
    if (!one_of(word, "true,false"))
        s->has_failed = true;
    else if (in->count)
        add_literal(s, out, cJSON_CreateBool(*word == 't'));
    return path + strlen(word);
}

/* --- indexes, slices and quoted names --- */

/* Applies a whole path to `count` values, and appends the results. */
static void add_results(struct search *s, const cJSON *const *items, size_t count, const char *path,
                        struct values *out)
{
    struct values own = {0};
    for (size_t i = 0; i < count; i++)
        add_value(s, &own, items[i]);
    follow(s, &own, path);
    for (size_t i = 0; i < own.count; i++)
        add_value(s, out, own.items[i]);
    free(own.items);
}

struct slice {
    long numbers[3]; /* start, end and stride */
    bool has_end, is_index;
};

/* text: "2", "-1:" or "0:6:2". */
static bool parse_slice(const char *text, struct slice *slice)
{
    *slice = (struct slice){.numbers = {0, 0, 1}, .is_index = !strchr(text, ':')};
    for (size_t i = 0; i < ARRAY_LEN(slice->numbers); i++) {
        size_t sign = *text == '-', digits = strspn(text + sign, DIGITS);
        if ((sign && !digits) || digits > 18)
            return false;
        if (digits)
            slice->numbers[i] = strtol(text, NULL, 10);
        slice->has_end |= i == 1 && digits;
        text += sign + digits;
        if (*text++ != ':')
            return !text[-1];
    }
    return false;
}

static void add_slice(struct search *s, const struct slice *slice, const cJSON *list,
                      struct values *out)
{
    long count = count_children(s, list), start = slice->numbers[0], end = slice->numbers[1],
         stride = slice->numbers[2], i = 0;
    start += start < 0 ? count : 0;
    end = slice->is_index ? start + 1 : !slice->has_end ? count : end < 0 ? end + count : end;
    if (!cJSON_IsArray(list)) {
        s->has_failed |= !cJSON_IsNull(list);
    } else if (start != end && (start < 0 || start > end || end > count || stride < 1)) {
        s->has_failed = true;
    } else if (start != end) {
        for (const cJSON *item = list->child; i < end; item = item->next, i++)
            if (i >= start && (i - start) % stride == 0)
                add_value(s, out, item);
    }
}

/* One part of a union, or all that is between the brackets. */
static void add_choice(struct search *s, const struct values *in, struct values *out, char *choice)
{
    struct slice slice;
    if (*choice == '\'' && strchr(choice + 1, '\'') == choice + strlen(choice) - 1) {
        choice[strlen(choice) - 1] = '\0';
        *choice = '.'; /* so ['a.b'] means .a.b */
        add_results(s, in->items, in->count, choice, out);
    } else if (parse_slice(same_text(choice, "*") ? ":" : choice, &slice)) {
        for (size_t i = 0; i < in->count; i++)
            add_slice(s, &slice, in->items[i], out);
    } else {
        reject(s);
    }
}

static const char *read_brackets(struct search *s, const struct values *in, struct values *out,
                                 const char *path)
{
    size_t length = strcspn(path, "]\n");
    if (path[length] != ']')
        return reject(s);
    cleanup_free char *text = mem_strndup(path, length);
    bool is_union = strchr(text, ',');
    for (char *rest = text, *choice; (choice = strsep(&rest, ","));) {
        for (char *end = strchr(choice, '\0'); is_union && end > choice && end[-1] == ' ';)
            *--end = '\0';
        add_choice(s, in, out, choice + (is_union ? strspn(choice, " ") : 0));
    }
    return path + length + 1;
}

/* --- filters --- */

struct filter {
    char *left, *sign, *right; /* without a sign, it asks whether `left` finds anything */
};

/* Go compares an integer with no other kind of number. */
static bool is_float(const cJSON *number, const char *operand)
{
    operand += strspn(operand, " ");
    bool is_literal = strchr(DIGITS "+-", *operand);
    return is_literal ? strchr(operand, '.') != NULL
                      : number->valuedouble != (double)json_number_int(number);
}

static bool compare(struct search *s, const struct filter *f, const cJSON *a, const cJSON *b)
{
    int order = 0;
    if (cJSON_IsString(a) && cJSON_IsString(b))
        order = strcmp(a->valuestring, b->valuestring);
    else if (cJSON_IsNumber(a) && cJSON_IsNumber(b) &&
             is_float(a, f->left) == is_float(b, f->right))
        order = (a->valuedouble > b->valuedouble) - (a->valuedouble < b->valuedouble);
    else if (cJSON_IsBool(a) && cJSON_IsBool(b) && one_of(f->sign, "==,!="))
        order = cJSON_IsTrue(a) - cJSON_IsTrue(b);
    else
        s->has_failed = true;
    s->has_failed |= !one_of(f->sign, "==,!=,<,<=,>,>=");
    return one_of(f->sign, !order ? "==,<=,>=" : order < 0 ? "!=,<,<=" : "!=,>,>=");
}

/* The first value that an operand finds in an item, or NULL. It is an error to find several. */
static const cJSON *find_operand(struct search *s, const cJSON *item, const char *operand)
{
    struct values found = {0};
    s->steps -= (long)strlen(operand);
    add_results(s, &item, 1, operand, &found);
    const cJSON *first = found.count ? found.items[0] : NULL;
    s->has_failed |= found.count > 1;
    free(found.items);
    return first;
}

static bool passes(struct search *s, const struct filter *f, const cJSON *item)
{
    const cJSON *left = find_operand(s, item, f->left);
    if (!f->sign) { /* Kubernetes takes an error here for a match */
        bool exists = left || s->has_failed;
        s->has_failed = false;
        return exists;
    }
    const cJSON *right = left ? find_operand(s, item, f->right) : NULL;
    return right && compare(s, f, left, right);
}

/* The parenthesis that ends a filter, or NULL. Only the first quoted string may contain one. */
static const char *find_filter_end(const char *path)
{
    char quote = 0;
    bool has_closed = false;
    for (const char *at = path; *at && *at != '\n'; at++) {
        if (*at == ')' && (!quote || has_closed))
            return at;
        if (quote)
            has_closed |= *at == quote && at[-1] != '\\';
        else if (*at == '"' || *at == '\'')
            quote = *at;
    }
    return NULL;
}

static const char *read_filter(struct search *s, const struct values *in, struct values *out,
                               const char *path)
{
    const char *end = find_filter_end(path);
    if (!end || end[1] != ']')
        return reject(s);
    cleanup_free char *text = mem_strndup(path, (size_t)(end - path));
    char *at = text + strcspn(text, OPERATORS), *right = at + strspn(at, OPERATORS);
    cleanup_free char *sign = at > text && *right ? mem_strndup(at, (size_t)(right - at)) : NULL;
    if (sign)
        *at = '\0';
    const struct filter f = {text, sign, right};
    bool had_failed = s->has_failed;
    find_operand(s, NULL, f.left); /* for their syntax */
    find_operand(s, NULL, sign ? f.right : "");
    s->has_failed = had_failed;
    for (size_t i = 0; i < in->count; i++) {
        s->has_failed |= !cJSON_IsArray(in->items[i]);
        EACH (item, in->items[i]) {
            if (s->has_failed || s->is_malformed || --s->steps < 0)
                break;
            if (passes(s, &f, item))
                add_value(s, out, item);
        }
    }
    return end + 2;
}

/* --- paths --- */

static const char *read_step(struct search *s, const struct values *in, struct values *out,
                             const char *path)
{
    if (text_after(path, "[?("))
        return read_filter(s, in, out, path + 3);
    if (*path == '[')
        return read_brackets(s, in, out, path + 1);
    if (text_after(path, "..")) {
        for (size_t i = 0; i < in->count; i++)
            add_descendants(s, out, in->items[i]);
        return text_after(path + 2 + strspn(path + 2, " @$"), "..") ? reject(s) : path + 2;
    }
    if (*path == '.')
        return read_name(s, in, out, path + 1);
    if (*path == '"' || *path == '\'')
        return read_string(s, out, path);
    if (strchr(DIGITS "+-", *path))
        return read_number(s, in, out, path);
    return starts_word(*path) ? read_word(s, in, out, path) : reject(s);
}

/* Replaces the values with what the path finds in them. Returns its end, or a closing brace. */
static const char *follow(struct search *s, struct values *values, const char *path)
{
    struct values next = {0};
    for (bool has_descended = false;;) {
        bool is_name = has_descended && starts_word(*path);
        path += strspn(path, " @$");
        if (!*path || *path == '}')
            break;
        has_descended = text_after(path, "..");
        path = (is_name ? read_name : read_step)(s, values, &next, path);
        struct values used = {values->items, 0, values->capacity};
        *values = next;
        next = used;
    }
    free(next.items);
    return path;
}

/* Kubernetes puts the path in braces to make a template of it, so a path can close them and open
 * others. A column shows the first value of the first pair. */
static const cJSON *find_first(struct search *s, const cJSON *object, const char *path)
{
    const cJSON *first = NULL;
    struct values values = {0};
    for (const char *at = path; at; at = at ? at + 1 : NULL) {
        bool is_first = at == path;
        values.count = 0;
        add_value(s, &values, object);
        at = strchr(follow(s, &values, at), '{');
        if (is_first && values.count)
            first = values.items[0];
    }
    free(values.items);
    return s->is_malformed || s->has_failed || s->steps < 0 ? NULL : first;
}

const cJSON *jsonpath_find(const cJSON *object, const char *path, cJSON **literals)
{
    struct search s = {.steps = STEPS_MAX};
    const cJSON *first = strlen(path) <= PATH_BYTES_MAX ? find_first(&s, object, path) : NULL;
    *literals = s.literals;
    return first;
}

bool jsonpath_is_malformed(const char *path)
{
    struct search s = {.steps = STEPS_MAX};
    if (strlen(path) <= PATH_BYTES_MAX)
        find_first(&s, NULL, path);
    cJSON_Delete(s.literals);
    return s.is_malformed;
}

/* The path's first plain names, such as status.conditions. All below them may be read. */
void jsonpath_add_fields(struct json_fields *fields, const char *path)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    size_t length = 0;
    while (length < PATH_BYTES_MAX && path[length] == '.' && !strchr(path, '}')) {
        size_t name = strspn(path + length + 1, plain);
        if (!name || !strchr(".[", path[length + 1 + name]))
            break;
        length += 1 + name;
    }
    cleanup_free char *names = length ? mem_strndup(path + 1, length - 1) : mem_strdup("*");
    json_fields_add(fields, names);
}
