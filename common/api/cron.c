/* Parses cron schedules into one bit set a field, and finds their times. The search moves forward
 * in UTC, skipping the rest of each local day, hour or minute that cannot match, and never jumps
 * past a change of the zone's offset. If both the day of the month and the weekday are restricted,
 * either one is enough. */
#include "common/api/cron.h"
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include "common/base/buf.h"
#include "common/program/component.h"
#include "common/base/mem.h"

#define SPACE " \t\r\n\v\f"
enum { MINUTE = 60, HOUR = 3600, DAY = 86400, YEARS_AHEAD = 5 };

/* --- reading --- */

struct range {
    int min, max;
    const char *names; /* of min, min + 1, ..., three letters each */
};
static const struct range minutes = {0, 59, NULL}, hours = {0, 23, NULL}, days = {1, 31, NULL},
                          months = {1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                          weekdays = {0, 6, "sunmontuewedthufrisat"};

/* A number or a name; false with the reason. */
static bool read_value(const char *text, const struct range *r, int64_t *out, struct error **err)
{
    for (const char *n = r ? r->names : NULL; n && *n; n += 3) {
        if (strlen(text) == 3 && !strncasecmp(text, n, 3)) {
            *out = r->min + (n - r->names) / 3;
            return true;
        }
    }
    char *end;
    errno = 0;
    *out = strtoll(text, &end, 10);
    const char *digits = text + (*text == '-' || *text == '+');
    if (!*digits || strspn(digits, "0123456789") != strlen(digits))
        error_setf(err, "failed to parse int from %s: strconv.Atoi: parsing \"%s\": invalid syntax",
                   text, text);
    else if (errno)
        error_setf(err,
                   "failed to parse int from %s: strconv.Atoi: parsing \"%s\": value out of range",
                   text, text);
    else if (*out < 0)
        error_setf(err, "negative number (%lld) not allowed: %s", (long long)*out, text);
    else
        return true;
    return false;
}

static bool is_any(const char *text)
{
    return !strcmp(text, "*") || !strcmp(text, "?");
}

/* "5", "1-5", "*", each with "/2" behind it. */
static bool read_part(const char *part, const struct range *r, uint64_t *bits, bool *any,
                      struct error **err)
{
    cleanup_free char *copy = mem_strdup(part);
    char *rest = copy, *span = strsep(&rest, "/"), *step_text = strsep(&rest, "/"),
         *first = strsep(&span, "-"), *last = strsep(&span, "-");
    int64_t from = r->min, to = r->max, step = 1;
    bool star = is_any(first);
    if (!star && !read_value(first, r, &from, err))
        return false;
    if (!star && span) {
        error_setf(err, "too many hyphens: %s", part);
        return false;
    }
    if (!star && last && !read_value(last, r, &to, err))
        return false;
    if (!star && !last && !step_text)
        to = from;
    if (rest) {
        error_setf(err, "too many slashes: %s", part);
        return false;
    }
    if (step_text && !read_value(step_text, NULL, &step, err))
        return false;
    if (from < r->min)
        error_setf(err, "beginning of range (%lld) below minimum (%d): %s", (long long)from, r->min,
                   part);
    else if (to > r->max)
        error_setf(err, "end of range (%lld) above maximum (%d): %s", (long long)to, r->max, part);
    else if (from > to)
        error_setf(err, "beginning of range (%lld) beyond end of range (%lld): %s", (long long)from,
                   (long long)to, part);
    else if (!step)
        error_setf(err, "step of range should be a positive number: %s", part);
    else {
        for (int64_t i = from; i <= to && i >= 0; i += step)
            *bits |= 1ull << i;
        *any = *any || (star && step == 1);
        return true;
    }
    return false;
}

static bool read_field(char *field, const struct range *r, uint64_t *bits, bool *any,
                       struct error **err)
{
    bool ignored = false;
    for (char *part; (part = strsep(&field, ","));)
        if (*part && !read_part(part, r, bits, any ? any : &ignored, err))
            return false;
    return true;
}

static bool read_macro(const char *text, struct cron_schedule *s, struct error **err)
{
    static const struct {
        const char *name, *fields;
    } macros[] = {{"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"},
                  {"@weekly", "0 0 * * 0"}, {"@daily", "0 0 * * *"},    {"@midnight", "0 0 * * *"},
                  {"@hourly", "0 * * * *"}};
    for (size_t i = 0; i < ARRAY_LEN(macros); i++)
        if (!strcmp(text, macros[i].name))
            return cron_parse(macros[i].fields, s->zone, s, err);
    int64_t ms;
    if (strncmp(text, "@every ", 7) != 0) {
        error_setf(err, "unrecognized descriptor: %s", text);
    } else if (!component_parse_duration(text + 7, &ms)) {
        error_setf(err, "failed to parse duration %s: time: invalid duration \"%s\"", text,
                   text + 7);
    } else {
        s->every = ms < 1000 ? 1 : ms / 1000;
        return true;
    }
    return false;
}

static bool read_fields(const char *text, struct cron_schedule *s, struct error **err)
{
    enum { FIELDS = 5 };
    cleanup_free char *copy = mem_strdup(text);
    cleanup_buf struct buf found = {0};
    char *fields[FIELDS], *save = NULL;
    int count = 0;
    for (char *f = strtok_r(copy, SPACE, &save); f; f = strtok_r(NULL, SPACE, &save)) {
        buf_printf(&found, "%s%s", count ? " " : "", f);
        if (count < FIELDS)
            fields[count] = f;
        count++;
    }
    if (count != FIELDS) {
        error_setf(err, "expected exactly %d fields, found %d: [%s]", FIELDS, count,
                   buf_str(&found));
        return false;
    }
    return read_field(fields[0], &minutes, &s->minutes, NULL, err) &&
           read_field(fields[1], &hours, &s->hours, NULL, err) &&
           read_field(fields[2], &days, &s->days, &s->any_day, err) &&
           read_field(fields[3], &months, &s->months, NULL, err) &&
           read_field(fields[4], &weekdays, &s->weekdays, &s->any_weekday, err);
}

/* "TZ=Europe/Rome " or "CRON_TZ=..." before the rest. */
static bool read_zone(const char **text, struct cron_schedule *s, struct error **err)
{
    if (strncmp(*text, "TZ=", 3) != 0 && strncmp(*text, "CRON_TZ=", 8) != 0)
        return true;
    const char *name = strchr(*text, '=') + 1, *end = name + strcspn(name, " ");
    cleanup_free char *zone = mem_strndup(name, (size_t)(end - name));
    cleanup_error struct error *e = NULL;
    time_zone_free(s->zone);
    s->zone = time_zone_load(zone, &e);
    if (!s->zone)
        error_setf(err, "provided bad location %s: %s", zone, error_message(e));
    *text = end + strspn(end, " ");
    return s->zone != NULL;
}

bool cron_parse(const char *text, struct time_zone *zone, struct cron_schedule *out,
                struct error **err)
{
    *out = (struct cron_schedule){.zone = zone};
    bool good = read_zone(&text, out, err);
    if (good && !*text)
        error_setf(err, "empty spec string");
    good =
        good && *text && (*text == '@' ? read_macro(text, out, err) : read_fields(text, out, err));
    if (good && !out->zone)
        out->zone = time_zone_local();
    if (!good)
        cron_clear(out);
    return good;
}

void cron_clear(struct cron_schedule *s)
{
    time_zone_free(s->zone);
    *s = (struct cron_schedule){0};
}

/* --- times --- */

static bool day_fits(const struct cron_schedule *s, const struct tm *t)
{
    bool day = s->days >> t->tm_mday & 1, weekday = s->weekdays >> t->tm_wday & 1;
    return s->any_day || s->any_weekday ? day && weekday : day || weekday;
}

/* Seconds that cannot fit from this local time on; 0 when it fits. */
static int64_t seconds_to_skip(const struct cron_schedule *s, const struct tm *t)
{
    int64_t of_hour = t->tm_min * MINUTE + t->tm_sec, of_day = t->tm_hour * HOUR + of_hour;
    if (!(s->months >> (t->tm_mon + 1) & 1) || !day_fits(s, t))
        return DAY - of_day;
    if (!(s->hours >> t->tm_hour & 1))
        return HOUR - of_hour;
    if (t->tm_sec || !(s->minutes >> t->tm_min & 1))
        return MINUTE - t->tm_sec;
    return 0;
}

int64_t cron_next(const struct cron_schedule *s, int64_t after)
{
    if (s->every)
        return after + s->every;
    int64_t until = INT64_MIN, offset = 0, at = after + 1;
    int last_year = INT_MAX;
    for (;;) {
        if (at >= until)
            offset = time_zone_offset(s->zone, at, &until);
        time_t local = (time_t)(at + offset);
        struct tm t;
        gmtime_r(&local, &t);
        last_year = last_year == INT_MAX ? t.tm_year + YEARS_AHEAD : last_year;
        int64_t skip = seconds_to_skip(s, &t);
        if (t.tm_year > last_year)
            return 0;
        if (!skip)
            return at;
        /* The clock may be set in between: then it is looked at anew. */
        at = until == INT64_MAX || skip < until - at ? at + skip : until;
    }
}

int64_t cron_last(const struct cron_schedule *s, int64_t since, int64_t now, int64_t *count)
{
    int64_t first = cron_next(s, since), last = 0;
    *count = first && first <= now;
    if (!*count)
        return 0;
    int64_t interval = cron_next(s, first) - first;
    if (interval <= 0 || now < first + interval)
        return first;
    *count = (now - first) / interval + 1;
    for (int64_t at = cron_next(s, first + (*count - 2) * interval); at && at <= now;
         at = cron_next(s, at))
        last = at;
    return last;
}
