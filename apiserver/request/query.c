#include "apiserver/request/query.h"
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "common/httpd.h"
#include "common/mem.h"

static const char *value_of(const struct httpd_request *http, const char *name)
{
    return *httpd_query_string(http) ? httpd_query(http, name) : NULL;
}

bool query_is_true(const char *text)
{
    return text && strcmp(text, "0") != 0 && strcasecmp(text, "false") != 0;
}

bool query_bool(const struct httpd_request *http, const char *name)
{
    return query_is_true(value_of(http, name));
}

bool query_int(const struct httpd_request *http, const char *name, int64_t *out, struct error **err)
{
    const char *text = value_of(http, name);
    if (!text || !*text)
        return true;
    char *end;
    errno = 0;
    long long v = strtoll(text, &end, 10);
    if (*end || errno || isspace((unsigned char)*text)) {
        error_set(err, 400, "BadRequest", "strconv.ParseInt: parsing \"%s\": %s", text,
                  errno && !*end ? "value out of range" : "invalid syntax");
        return false;
    }
    *out = v;
    return true;
}

/* What Go's time.ParseDuration says of a text; NULL: it is a duration. */
static char *why_no_duration(const char *text)
{
    static const char *const units[] = {"ns", "us", "\u00b5s", "\u03bcs", "ms", "s", "m", "h"};
    const char *p = text + (*text == '-' || *text == '+');
    if (!strcmp(p, "0"))
        return NULL;
    do {
        size_t whole = strspn(p, "0123456789"),
               part = p[whole] == '.' ? strspn(p + whole + 1, "0123456789") : 0;
        if (!whole && !part)
            return mem_printf("time: invalid duration \"%s\"", text);
        p += whole + (p[whole] == '.' ? part + 1 : 0);
        size_t n = strcspn(p, ".0123456789"), i = 0;
        while (i < ARRAY_LEN(units) && (strlen(units[i]) != n || strncmp(units[i], p, n) != 0))
            i++;
        if (!n)
            return mem_printf("time: missing unit in duration \"%s\"", text);
        if (i == ARRAY_LEN(units))
            return mem_printf("time: unknown unit \"%.*s\" in duration \"%s\"", (int)n, p, text);
        p += n;
    } while (*p);
    return NULL;
}

bool query_check_timeout(const struct httpd_request *http, struct error **err)
{
    const char *text = value_of(http, "timeout");
    cleanup_free char *why = text && *text ? why_no_duration(text) : NULL;
    if (why)
        error_set(err, 400, "BadRequest", "invalid timeout specified in the request URL - %s", why);
    return !why;
}

int64_t query_timeout_ms(const struct httpd_request *http, int64_t most_ms)
{
    static const struct {
        const char *name;
        double ms;
    } units[] = {
        {"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}}; /* shorter ones come to nothing */
    const char *text = value_of(http, "timeout");
    double all = 0;
    while (text && *text) {
        char *unit;
        double n = strtod(text, &unit);
        size_t len = strcspn(unit, ".0123456789");
        for (size_t i = 0; i < ARRAY_LEN(units); i++)
            if (strlen(units[i].name) == len && !strncmp(units[i].name, unit, len))
                all += n * units[i].ms;
        text = unit + len;
        if (!len)
            break;
    }
    return all > 0 && all < (double)most_ms ? (int64_t)all : most_ms;
}
