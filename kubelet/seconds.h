/* Durations that a pod gives in seconds, which may be any 64-bit number. */
#pragma once
#include <stdint.h>

/* 100 years. That is more than INT32_MAX seconds, and fits into Go's time.Duration, which the
 * runtime converts it to. */
#define SECONDS_MAX (100LL * 365 * 24 * 3600)

static inline int64_t seconds_clamp(int64_t seconds)
{
    return seconds < 0 ? 0 : seconds > SECONDS_MAX ? SECONDS_MAX : seconds;
}

/* The result can be added to any clock, also in microseconds. */
static inline int64_t seconds_to_ms(int64_t seconds)
{
    return seconds_clamp(seconds) * 1000;
}
