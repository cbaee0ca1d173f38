#include "apiserver/structural/number_formats.h"
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"

#define DIGITS "0123456789"
#define SPACES " \t\n\f\r"

/* Copies the text without the spaces and hyphens; false unless `length` characters remain. */
static bool compact_isbn(const char *text, char *out, size_t length)
{
    size_t used = 0;
    for (; *text; text++) {
        if (strchr(SPACES "-", *text))
            continue;
        if (used == length)
            return false;
        out[used++] = *text;
    }
    return used == length;
}

bool format_is_isbn10(const char *text)
{
    char isbn[11] = "";
    if (!compact_isbn(text, isbn, 10) || strspn(isbn, DIGITS) < (isbn[9] == 'X' ? 9U : 10U))
        return false;
    int sum = 0;
    for (int i = 0; i < 10; i++)
        sum += (i + 1) * (isbn[i] == 'X' ? 10 : isbn[i] - '0');
    return sum % 11 == 0;
}

bool format_is_isbn13(const char *text)
{
    char isbn[14] = "";
    if (!compact_isbn(text, isbn, 13) || strspn(isbn, DIGITS) < 13)
        return false;
    int sum = 0;
    for (int i = 0; i < 13; i++)
        sum += (i % 2 ? 3 : 1) * (isbn[i] - '0');
    return sum % 10 == 0;
}

bool format_is_isbn(const char *text)
{
    return format_is_isbn10(text) || format_is_isbn13(text);
}

static bool has_known_issuer(const char *digits, size_t length)
{
    /* The first four digits, and the length of the number. */
    static const struct {
        int first, last;
        size_t length;
    } issuers[] = {{4000, 4999, 13}, {4000, 4999, 16}, {5100, 5599, 16}, {6011, 6011, 16},
                   {6500, 6599, 16}, {3400, 3499, 15}, {3700, 3799, 15}, {3000, 3059, 14},
                   {3600, 3699, 14}, {3800, 3899, 14}, {2131, 2131, 15}, {1800, 1800, 15},
                   {3500, 3599, 16}};
    int start = 0;
    for (size_t i = 0; i < 4 && i < length; i++)
        start = start * 10 + digits[i] - '0';
    for (size_t i = 0; i < ARRAY_LEN(issuers); i++)
        if (length == issuers[i].length && start >= issuers[i].first && start <= issuers[i].last)
            return true;
    return false;
}

/* Everything but the digits is ignored. The checksum is Luhn's. */
bool format_is_credit_card(const char *text)
{
    char digits[16] = {0};
    size_t length = 0;
    for (; (text = strpbrk(text, DIGITS)); text++) {
        if (length == sizeof digits)
            return false;
        digits[length++] = *text;
    }
    int sum = 0;
    for (size_t i = 0; i < length; i++) {
        int value = (digits[length - 1 - i] - '0') * (i % 2 ? 2 : 1);
        sum += value / 10 + value % 10;
    }
    return has_known_issuer(digits, length) && sum % 10 == 0;
}

bool format_is_ssn(const char *text)
{
    return strlen(text) == 11 && strspn(text, DIGITS) == 3 && strchr("- ", text[3]) &&
           strspn(text + 4, DIGITS) == 2 && strchr("- ", text[6]) && strspn(text + 7, DIGITS) == 4;
}

bool format_is_rgb_color(const char *text)
{
    if (strncmp(text, "rgb(", 4) != 0)
        return false;
    text += 4;
    for (int i = 0; i < 3; i++) {
        text += strspn(text, SPACES);
        size_t length = strspn(text, DIGITS);
        if (!length || (length > 1 && *text == '0') || strtol(text, NULL, 10) > 255)
            return false;
        text += length;
        text += strspn(text, SPACES);
        if (*text++ != (i < 2 ? ',' : ')'))
            return false;
    }
    return !*text;
}
