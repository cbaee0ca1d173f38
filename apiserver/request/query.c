#include "apiserver/request/query.h"
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "common/base/duration.h"
#include "common/base/text.h"
#include "common/http/httpd.h"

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
    if (!text)
        return true;
    char *end;
    errno = 0;
    long long v = strtoll(text, &end, 10);
    if (!*text || *end || errno || isspace((unsigned char)*text)) {
        error_set(err, 400, "BadRequest", "strconv.ParseInt: parsing \"%s\": %s", text,
                  errno && !*end ? "value out of range" : "invalid syntax");
        return false;
    }
    *out = v;
    return true;
}

bool query_check_timeout(const struct httpd_request *http, struct error **err)
{
    const char *text = value_of(http, "timeout");
    cleanup_error struct error *why = NULL;
    __int128 nanoseconds;
    if (text && *text && !duration_parse(text, strlen(text), &nanoseconds, &why))
        error_set(err, 400, "BadRequest", "invalid timeout specified in the request URL - %s",
                  error_message(why));
    return !why;
}

int64_t query_timeout_ms(const struct httpd_request *http, int64_t most_ms)
{
    const char *text = value_of(http, "timeout");
    __int128 nanoseconds;
    if (!text || !duration_parse(text, strlen(text), &nanoseconds, NULL))
        return most_ms;
    __int128 ms = nanoseconds / 1000000;
    return ms > 0 && ms < most_ms ? (int64_t)ms : most_ms;
}

/* A percent sign that httpd leaves as it is, and that other servers refuse or read as NUL. */
static bool is_invalid_escape(const char *p)
{
    return *p == '%' && (hex_digit(p[1]) < 0 || hex_digit(p[2]) < 0 || text_after(p, "%00"));
}

bool query_check_path(const struct httpd_request *http, struct error **err)
{
    for (const char *p = httpd_raw_path(http); (p = strchr(p, '%')); p++) {
        if (is_invalid_escape(p)) {
            error_set(err, 400, "BadRequest", "invalid URL escape in the path");
            return false;
        }
    }
    return true;
}

void query_add_unambiguous(const char *query, struct buf *out)
{
    for (const char *p = query; *p; p++) {
        if (is_invalid_escape(p) || *p == ';' || *p == '#')
            buf_printf(out, "%%%02X", (unsigned)*p);
        else
            buf_addc(out, *p);
    }
}
