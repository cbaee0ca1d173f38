/* Schedules in cron's form, and the time zones that they go by. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "common/api/cron.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "tests/unit/suite.h"

static int64_t at(const char *text)
{
    int64_t micros;
    ck_assert_msg(time_parse(text, &micros), "%s", text);
    return micros / 1000000;
}

static struct time_zone *zone(const char *name)
{
    cleanup_error struct error *e = NULL;
    struct time_zone *z = time_zone_load(name, &e);
    ck_assert_msg(z != NULL, "%s", error_message(e));
    return z;
}

START_TEST(clocks_of_the_world)
{
    static const struct {
        const char *zone, *utc, *local, *until; /* "": for ever */
    } cases[] = {{"UTC", "2026-03-29T01:00:00Z", "2026-03-29T01:00:00Z", ""},
                 {"", "2026-03-29T01:00:00Z", "2026-03-29T01:00:00Z", ""},
                 {"Europe/Rome", "2026-03-29T00:59:59Z", "2026-03-29T01:59:59+01:00",
                  "2026-03-29T01:00:00Z"},
                 {"Europe/Rome", "2026-03-29T01:00:00Z", "2026-03-29T03:00:00+02:00",
                  "2026-10-25T01:00:00Z"},
                 {"Europe/Rome", "2026-12-31T23:30:00Z", "2027-01-01T00:30:00+01:00",
                  "2027-03-28T01:00:00Z"},
                 /* by the rule, as no table goes that far */
                 {"Europe/Rome", "2093-07-01T12:00:00Z", "2093-07-01T14:00:00+02:00",
                  "2093-10-25T01:00:00Z"},
                 {"America/New_York", "2093-01-01T00:00:00Z", "2092-12-31T19:00:00-05:00",
                  "2093-03-08T07:00:00Z"},
                 {"Australia/Lord_Howe", "2093-01-01T00:00:00Z", "2093-01-01T11:00:00+11:00",
                  "2093-04-04T15:00:00Z"},
                 {"Asia/Kolkata", "2026-01-01T00:00:00Z", "2026-01-01T05:30:00+05:30", ""},
                 {"Pacific/Auckland", "2093-12-01T00:00:00Z", "2093-12-01T13:00:00+13:00",
                  "2094-04-03T14:00:00Z"},
                 {"Europe/Rome", "1943-07-01T00:00:00Z", "1943-07-01T02:00:00+02:00",
                  "1943-10-04T01:00:00Z"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct time_zone *z = zone(cases[i].zone);
        cleanup_free char *local = time_zone_format(z, at(cases[i].utc));
        ck_assert_str_eq(local, cases[i].local);
        int64_t until;
        time_zone_offset(z, at(cases[i].utc), &until);
        ck_assert_int_eq(until, *cases[i].until ? at(cases[i].until) : INT64_MAX);
        time_zone_free(z);
    }
    static const char *const unknown[][2] = {{"Mars/Olympus", "unknown time zone Mars/Olympus"},
                                             {"../../etc/passwd", "time: invalid location name"},
                                             {"/etc/localtime", "time: invalid location name"},
                                             {"Europe", "unknown time zone Europe"}};
    for (size_t i = 0; i < ARRAY_LEN(unknown); i++) {
        cleanup_error struct error *e = NULL;
        ck_assert_ptr_null(time_zone_load(unknown[i][0], &e));
        ck_assert_str_eq(error_message(e), unknown[i][1]);
    }
}
END_TEST

START_TEST(mistakes_in_schedules)
{
    static const char *const cases[][2] = {
        {"", "empty spec string"},
        {"* * * *", "expected exactly 5 fields, found 4: [* * * *]"},
        {"0 0  1 * * *", "expected exactly 5 fields, found 6: [0 0 1 * * *]"},
        {"x * * * *", "failed to parse int from x: strconv.Atoi: parsing \"x\": invalid syntax"},
        {"* -1 * * *", "failed to parse int from : strconv.Atoi: parsing \"\": invalid syntax"},
        {"99999999999999999999 * * * *",
         "failed to parse int from 99999999999999999999: strconv.Atoi: parsing \"99999999999999999999\": value out of range"},
        {"60 * * * *", "end of range (60) above maximum (59): 60"},
        {"* * 0 * *", "beginning of range (0) below minimum (1): 0"},
        {"* * * * 7", "end of range (7) above maximum (6): 7"},
        {"5-3 * * * *", "beginning of range (5) beyond end of range (3): 5-3"},
        {"1-2-3 * * * *", "too many hyphens: 1-2-3"},
        {"1/2/3 * * * *", "too many slashes: 1/2/3"},
        {"*/0 * * * *", "step of range should be a positive number: */0"},
        {"@fortnightly", "unrecognized descriptor: @fortnightly"},
        {"@every soon", "failed to parse duration @every soon: time: invalid duration \"soon\""},
        {"TZ=Mars/Olympus * * * * *",
         "provided bad location Mars/Olympus: unknown time zone Mars/Olympus"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_error struct error *e = NULL;
        cleanup_cron struct cron_schedule s;
        ck_assert_msg(!cron_parse(cases[i][0], NULL, &s, &e), "'%s' is taken", cases[i][0]);
        ck_assert_str_eq(error_message(e), cases[i][1]);
    }
}
END_TEST

START_TEST(the_next_times)
{
    static const struct {
        const char *schedule, *zone, *after, *next[3];
    } cases[] = {
        {"* * * * *",
         "UTC",
         "2026-01-01T00:00:00Z",
         {"2026-01-01T00:01:00Z", "2026-01-01T00:02:00Z", "2026-01-01T00:03:00Z"}},
        {"*/20 3 * * *",
         "UTC",
         "2026-01-01T03:30:01Z",
         {"2026-01-01T03:40:00Z", "2026-01-02T03:00:00Z", "2026-01-02T03:20:00Z"}},
        {"50/5 * * * *",
         "UTC",
         "2026-01-01T03:54:59Z",
         {"2026-01-01T03:55:00Z", "2026-01-01T04:50:00Z", "2026-01-01T04:55:00Z"}},
        {"0 12 ? feb,Apr mon-FRI/2",
         "UTC",
         "2026-01-01T00:00:00Z",
         {"2026-02-02T12:00:00Z", "2026-02-04T12:00:00Z", "2026-02-06T12:00:00Z"}},
        /* The day of the month or that of the week, unless one of them is any. */
        {"0 0 13 * 5",
         "UTC",
         "2026-01-01T00:00:00Z",
         {"2026-01-02T00:00:00Z", "2026-01-09T00:00:00Z", "2026-01-13T00:00:00Z"}},
        {"0 0 */31 * 5",
         "UTC",
         "2026-01-29T00:00:00Z",
         {"2026-01-30T00:00:00Z", "2026-02-01T00:00:00Z", "2026-02-06T00:00:00Z"}},
        {"0 0 29 2 *",
         "UTC",
         "2026-01-01T00:00:00Z",
         {"2028-02-29T00:00:00Z", "2032-02-29T00:00:00Z", "2036-02-29T00:00:00Z"}},
        {"59 23 31 2 *", "UTC", "2026-01-01T00:00:00Z", {""}},
        {"@monthly",
         "UTC",
         "2026-11-05T00:00:00Z",
         {"2026-12-01T00:00:00Z", "2027-01-01T00:00:00Z", "2027-02-01T00:00:00Z"}},
        {"@weekly",
         "UTC",
         "2026-01-01T00:00:00Z",
         {"2026-01-04T00:00:00Z", "2026-01-11T00:00:00Z", "2026-01-18T00:00:00Z"}},
        {"@every 1h30m",
         "UTC",
         "2026-01-01T00:00:10Z",
         {"2026-01-01T01:30:10Z", "2026-01-01T03:00:10Z", "2026-01-01T04:30:10Z"}},
        {"CRON_TZ=Asia/Kolkata 30 6 * * *",
         "UTC",
         "2026-01-01T00:00:00Z",
         {"2026-01-01T01:00:00Z", "2026-01-02T01:00:00Z", "2026-01-03T01:00:00Z"}},
        /* Half past two is no time on the day when summer time begins, and comes twice when it
           ends. */
        {"30 2 * * *",
         "Europe/Rome",
         "2026-03-28T00:00:00Z",
         {"2026-03-28T01:30:00Z", "2026-03-30T00:30:00Z", "2026-03-31T00:30:00Z"}},
        {"30 2 * * *",
         "Europe/Rome",
         "2026-10-24T12:00:00Z",
         {"2026-10-25T00:30:00Z", "2026-10-25T01:30:00Z", "2026-10-26T01:30:00Z"}},
        {"0 * * * *",
         "Europe/Rome",
         "2026-03-29T00:00:00Z",
         {"2026-03-29T01:00:00Z", "2026-03-29T02:00:00Z", "2026-03-29T03:00:00Z"}},
        /* A day that has no midnight; a clock that is set by half an hour. */
        {"@daily",
         "America/Santiago",
         "2026-09-05T12:00:00Z",
         {"2026-09-07T03:00:00Z", "2026-09-08T03:00:00Z", "2026-09-09T03:00:00Z"}},
        {"45 1 * * *",
         "Australia/Lord_Howe",
         "2026-04-04T12:00:00Z",
         {"2026-04-04T14:45:00Z", "2026-04-04T15:15:00Z", "2026-04-05T15:15:00Z"}},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_error struct error *e = NULL;
        cleanup_cron struct cron_schedule s;
        ck_assert_msg(cron_parse(cases[i].schedule, zone(cases[i].zone), &s, &e), "%s: %s",
                      cases[i].schedule, error_message(e));
        int64_t t = at(cases[i].after);
        for (int n = 0; n < 3 && cases[i].next[n]; n++) {
            char text[TIME_TEXT_MAX] = "";
            t = cron_next(&s, t);
            if (t)
                time_format(t, text);
            ck_assert_msg(!strcmp(text, cases[i].next[n]), "%s in %s: %s, not %s",
                          cases[i].schedule, cases[i].zone, text, cases[i].next[n]);
        }
    }
}
END_TEST

START_TEST(the_last_time)
{
    static const struct {
        const char *schedule, *since, *now, *last;
        int count;
    } cases[] = {
        {"0 * * * *", "2026-01-01T00:00:00Z", "2026-01-01T00:59:59Z", "", 0},
        {"0 * * * *", "2026-01-01T00:00:00Z", "2026-01-01T01:00:00Z", "2026-01-01T01:00:00Z", 1},
        {"0 * * * *", "2026-01-01T00:00:00Z", "2026-01-05T03:30:00Z", "2026-01-05T03:00:00Z", 99},
        {"0 * * * *", "2026-01-01T00:00:00Z", "2026-01-05T06:30:00Z", "2026-01-05T06:00:00Z", 102},
        {"* * * * *", "1996-01-01T00:00:00Z", "2026-01-05T06:30:20Z", "2026-01-05T06:30:00Z",
         15785670},
        {"0 0 1 1 *", "1726-06-01T00:00:00Z", "2026-05-01T00:00:00Z", "2026-01-01T00:00:00Z", 300},
        {"0 9-17 * * *", "2026-01-01T09:00:00Z", "2026-01-01T20:30:00Z", "", 11},
        {"@every 10m", "2026-01-01T00:00:07Z", "2026-01-01T00:35:00Z", "2026-01-01T00:30:07Z", 3},
        {"@every 1m", "2026-01-01T00:00:07Z", "2026-01-02T00:00:00Z", "2026-01-01T23:59:07Z",
         1439}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_cron struct cron_schedule s;
        ck_assert(cron_parse(cases[i].schedule, zone("UTC"), &s, NULL));
        int64_t count, last = cron_last(&s, at(cases[i].since), at(cases[i].now), &count);
        ck_assert_int_eq(last, *cases[i].last ? at(cases[i].last) : 0);
        ck_assert_int_eq(count, cases[i].count);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("cron");
    TCase *t = tcase_create("cron");
    tcase_add_test(t, clocks_of_the_world);
    tcase_add_test(t, mistakes_in_schedules);
    tcase_add_test(t, the_next_times);
    tcase_add_test(t, the_last_time);
    suite_add_tcase(s, t);
    return suite_run(s);
}
