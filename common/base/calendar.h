/* The proleptic Gregorian calendar, without libc's time functions. Months and days begin at 1. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Days since 1970: http://howardhinnant.github.io/date_algorithms.html */
static inline int64_t calendar_days_of(int64_t year, int month, int day)
{
    year -= month <= 2;
    int64_t era = (year >= 0 ? year : year - 399) / 400, of_era = year - era * 400;
    int64_t of_year = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;
    return era * 146097 + of_era * 365 + of_era / 4 - of_era / 100 + of_year - 719468;
}

static inline int calendar_days_in_month(int year, int month)
{
    bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    return month == 2 ? 28 + leap : 30 + (month + (month > 7)) % 2;
}
