/* The JSONPaths of printer columns. A column shows only the first match, so the path is read while
 * the object is searched depth first, and a malformed path matches nothing.
 * https://kubernetes.io/docs/reference/kubectl/jsonpath/ */
#include <stdlib.h>
#include <string.h>
#include "apiserver/structural/structural.h"
#include "common/base/mem.h"
#include "common/json/json_fields.h"

/* Unions and ".." can make a search exponential. It costs one step for each value that it passes,
 * and for each byte of the remaining path that it may read there. */
enum { PATH_BYTES_MAX = 1024, STEPS_MAX = 2000000 };

static const cJSON *find(long *steps, const cJSON *value, const char *path);

/* The first of the characters in `stops` that is neither quoted nor in brackets, or the end. */
static const char *scan_to(const char *text, const char *stops)
{
    char quote = 0;
    for (int depth = 0; *text; text++) {
        if (*text == '\\' && text[1])
            text++;
        else if (quote)
            quote = (char)(*text == quote ? 0 : quote);
        else if (!depth && strchr(stops, *text))
            break;
        else if (*text == '"' || *text == '\'')
            quote = *text;
        else
            depth += (*text == '[') - (*text == ']');
    }
    return text;
}

/* A copy without the spaces around it. */
static char *copy_trimmed(const char *begin, const char *end)
{
    while (begin < end && *begin == ' ')
        begin++;
    while (begin < end && end[-1] == ' ')
        end--;
    return mem_strndup(begin, (size_t)(end - begin));
}

/* Removes backslashes and surrounding quotes in place. Returns whether there were quotes. */
static bool unquote(char *text)
{
    bool quoted = *text == '"' || *text == '\'';
    char last = (char)(quoted ? *text : 0), *to = text;
    for (const char *from = text + quoted; *from && *from != last; from++) {
        from += *from == '\\' && from[1];
        *to++ = *from;
    }
    *to = 0;
    return quoted;
}

/* A path from the item, or a literal, which goes to *literal too. */
static const cJSON *read_operand(long *steps, const cJSON *item, const char *begin, const char *end,
                                 cJSON **literal)
{
    cleanup_free char *text = copy_trimmed(begin, end);
    if (*text == '@' || *text == '.')
        return find(steps, item, text + (*text == '@'));
    *literal = unquote(text) ? cJSON_CreateString(text) : json_parse(text, strlen(text), NULL);
    return *literal;
}

/* filter: "@.type == 'Ready')", or "@.type)" for the items that have a type. */
static bool passes(long *steps, const cJSON *item, const char *filter)
{
    const char *sign = scan_to(filter, "!<>=)"), *after = sign + strspn(sign, "!<>=");
    cleanup_json cJSON *left_literal = NULL, *right_literal = NULL;
    const cJSON *left = read_operand(steps, item, filter, sign, &left_literal);
    if (!left || sign == after)
        return left != NULL;
    const cJSON *right = read_operand(steps, item, after, scan_to(after, ")"), &right_literal);
    int order;
    if (!right)
        return false;
    if (cJSON_IsString(left) && cJSON_IsString(right))
        order = strcmp(left->valuestring, right->valuestring);
    else if (cJSON_IsNumber(left) && cJSON_IsNumber(right))
        order = (left->valuedouble > right->valuedouble) - (left->valuedouble < right->valuedouble);
    else if (cJSON_IsBool(left) && cJSON_IsBool(right))
        order = cJSON_IsTrue(left) - cJSON_IsTrue(right);
    else
        return false;
    if (*sign == '!')
        return order != 0;
    return order ? *sign == (order < 0 ? '<' : '>') : sign[1] == '=';
}

/* filter: NULL for all members or items. */
static const cJSON *find_in_children(long *steps, const cJSON *value, const char *filter,
                                     const char *rest)
{
    const cJSON *found = NULL;
    for (const cJSON *child = value->child; child && !found && *steps > 0; child = child->next) {
        *steps -= filter ? (long)strlen(filter) : 0;
        if (!filter || passes(steps, child, filter))
            found = find(steps, child, rest);
    }
    return found;
}

/* A negative number counts from the end of the list. */
static long read_position(char **text, long count, long otherwise)
{
    const char *begin = *text;
    long number = strtol(begin, text, 10);
    return *text == begin ? otherwise : number < 0 ? number + count : number;
}

/* slice: "2", "-1:" or "0:6:2". */
static const cJSON *find_in_slice(long *steps, const cJSON *list, char *slice, const char *rest)
{
    long count = cJSON_GetArraySize(list), first = read_position(&slice, count, 0), stride = 1;
    if (!cJSON_IsArray(list) || first < 0 || first >= count)
        return NULL;
    long end = first + 1, i = 0;
    if (*slice == ':') {
        slice++;
        end = read_position(&slice, count, count);
    }
    if (*slice == ':') {
        slice++;
        stride = read_position(&slice, 0, 1);
    }
    if (*slice || end > count || stride < 1)
        return NULL;
    const cJSON *found = NULL;
    for (const cJSON *item = list->child; item && i < end && !found; item = item->next, i++)
        if (i >= first && (i - first) % stride == 0)
            found = find(steps, item, rest);
    return found;
}

static const cJSON *find_in_brackets(long *steps, const cJSON *value, const char *path)
{
    const char *close = scan_to(path + 1, "]"), *rest = close + 1;
    if (!*close)
        return NULL;
    if (!strncmp(path, "[?(", 3))
        return find_in_children(steps, value, path + 3, rest);
    const cJSON *found = NULL;
    for (const char *end; path < close && !found && *steps > 0; path = end) {
        end = scan_to(path + 1, ",]");
        cleanup_free char *choice = copy_trimmed(path + 1, end);
        *steps -= cJSON_GetArraySize(value);
        if (!strcmp(choice, "*"))
            found = find_in_children(steps, value, NULL, rest);
        else if (unquote(choice))
            found = find(steps, json_get(value, choice), rest);
        else
            found = find_in_slice(steps, value, choice, rest);
    }
    return found;
}

static const cJSON *find(long *steps, const cJSON *value, const char *path)
{
    if (!value || *steps <= 0)
        return NULL;
    path += strspn(path, " ");
    if (!*path)
        return value;
    *steps -= (long)strlen(path) + cJSON_GetArraySize(value);
    if (*path == '[')
        return find_in_brackets(steps, value, path);
    if (!strncmp(path, "..", 2)) {
        const cJSON *here = find(steps, value, path + 2);
        return here ? here : find_in_children(steps, value, NULL, path);
    }
    path += *path == '.';
    const char *rest = scan_to(path, ".[");
    cleanup_free char *name = copy_trimmed(path, rest);
    if (!strcmp(name, "*"))
        return find_in_children(steps, value, NULL, rest);
    unquote(name);
    return *name ? find(steps, json_get(value, name), rest) : NULL;
}

/* The path's first plain names, such as status.conditions. All below them may be read. */
void jsonpath_add_fields(struct json_fields *fields, const char *path)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    size_t length = 0;
    while (length < PATH_BYTES_MAX && path[length] == '.') {
        size_t name = strspn(path + length + 1, plain);
        if (!name || !strchr(".[", path[length + 1 + name]))
            break;
        length += 1 + name;
    }
    cleanup_free char *names = length ? mem_strndup(path + 1, length - 1) : mem_strdup("*");
    json_fields_add(fields, names);
}

const cJSON *jsonpath_find(const cJSON *object, const char *path)
{
    long steps = STEPS_MAX;
    return strlen(path) <= PATH_BYTES_MAX ? find(&steps, object, path) : NULL;
}
