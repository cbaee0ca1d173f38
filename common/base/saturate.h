/* Arithmetic for amounts that users choose, such as resource requests. A result that does not fit
 * stays at the end of the range, so a huge amount cannot wrap around and look small. */
#pragma once
#include <stdint.h>

static inline int64_t saturate(__int128 value)
{
    return value > INT64_MAX ? INT64_MAX : value < INT64_MIN ? INT64_MIN : (int64_t)value;
}

static inline int64_t saturating_add(int64_t a, int64_t b)
{
    int64_t sum;
    return !__builtin_add_overflow(a, b, &sum) ? sum : b > 0 ? INT64_MAX : INT64_MIN;
}

/* Limits a duration from the API to the 292 years that Go's time.Duration can hold. The result can
 * be added to a time and converted to microseconds. */
static inline int64_t saturate_seconds(int64_t seconds)
{
    const int64_t most = INT64_MAX / 1000000000;
    return seconds > most ? most : seconds < -most ? -most : seconds;
}
