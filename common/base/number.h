/* Whole numbers in options and settings. */
#pragma once
#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>

/* Whether the whole text is a decimal number from min to max. Otherwise *number is unchanged. */
static inline bool number_parse(const char *text, int64_t min, int64_t max, int64_t *number)
{
    char *end;
    errno = 0;
    long long value = strtoll(text, &end, 10);
    if (errno || end == text || *end || value < min || value > max)
        return false;
    *number = value;
    return true;
}
