/* The scalars that we read as strings, but other readers of YAML 1.1 do not: go-yaml in kubectl,
 * and PyYAML. https://yaml.org/type/ */
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/json/yaml.h"

#define DIGITS "0123456789"

/* Skips between min and max digits; NULL if there is another number of them, or text is NULL. */
static const char *after_digits(const char *text, size_t min, size_t max)
{
    size_t count = text ? strspn(text, DIGITS) : 0;
    return count >= min && count <= max ? text + count : NULL;
}

static const char *after_character(const char *text, char c)
{
    return text && *text == c ? text + 1 : NULL;
}

/* A date alone, or followed by a time of day. */
static bool is_timestamp(const char *text)
{
    text = after_character(after_digits(text, 4, 4), '-');
    text = after_digits(after_character(after_digits(text, 1, 2), '-'), 1, 2);
    if (!text || !*text)
        return text != NULL;
    size_t separator = *text == 'T' || *text == 't' ? 1 : strspn(text, " \t");
    return separator && after_character(after_digits(text + separator, 1, 2), ':');
}

/* 1:30 is 90, and 1:30.5 is 90.5. */
static bool is_base_60(const char *text)
{
    if (!strspn(text, DIGITS))
        return false;
    text += strspn(text, DIGITS "_");
    if (*text != ':')
        return false;
    while (text && *text == ':') {
        bool below_60 = text[1] <= '5';
        text = after_digits(text + 1, 1, below_60 ? 2 : 1);
    }
    return text && (!*text || (*text == '.' && !text[1 + strspn(text + 1, DIGITS "_")]));
}

/* Also with a capital prefix, and beyond 64 bits. */
static bool is_prefixed_integer(const char *text)
{
    if (text[0] != '0' || !text[1] || !text[2])
        return false;
    const char *digits = strchr("xX", text[1])   ? DIGITS "abcdefABCDEF_"
                         : strchr("oO", text[1]) ? "01234567_"
                         : strchr("bB", text[1]) ? "01_"
                                                 : NULL;
    return digits && !text[2 + strspn(text + 2, digits)];
}

/* Too large for a double, such as 1.0e+999. */
static bool is_real(const char *text)
{
    const char *rest = text + strspn(text, DIGITS "_");
    if (!strspn(text, DIGITS))
        return false;
    if (*rest == '.')
        rest += 1 + strspn(rest + 1, DIGITS "_");
    if (*rest == 'e' || *rest == 'E')
        rest = after_digits(rest + 1 + (rest[1] == '+' || rest[1] == '-'), 1, SIZE_MAX);
    return rest && !*rest;
}

bool yaml_needs_quotes(const char *text)
{
    cleanup_json cJSON *as_we_read_it = yaml_plain_scalar(text);
    const char *number = text + (*text == '+' || *text == '-');
    return !cJSON_IsString(as_we_read_it) || one_of(text, "y,Y,n,N,<<,=,.nan,.NaN,.NAN") ||
           one_of(number, ".inf,.Inf,.INF") || is_prefixed_integer(number) || is_real(number) ||
           is_base_60(number) || is_timestamp(text);
}
