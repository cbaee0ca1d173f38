#pragma once
#include <math.h>
#include <stdbool.h>
#include <stdint.h>

/* The same as `value == floor(value)`, for which newer compilers would link and map libm. */
static inline bool is_whole_number(double value)
{
    return fabs(value) < 0x1p52 ? value == (double)(int64_t)value : !isnan(value);
}
