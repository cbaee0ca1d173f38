/* The parameters of a request, read as Kubernetes reads them (apimachinery's conversion from
 * url.Values), whatever they are for. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "common/base/buf.h"
#include "common/base/error.h"

struct httpd_request;

/* False when it is missing, "0" or "false" in any case; else true. */
bool query_is_true(const char *text);
bool query_bool(const struct httpd_request *http, const char *name);
/* False: it is no integer; 400 BadRequest. An absent one leaves *out alone. */
bool query_int(const struct httpd_request *http, const char *name, int64_t *out,
               struct error **err);
/* Is ?timeout= a duration, if there is one? Else 400 BadRequest. */
bool query_check_timeout(const struct httpd_request *http, struct error **err);
/* Its value when that is more than 0 and less than most_ms; else most_ms. */
int64_t query_timeout_ms(const struct httpd_request *http, int64_t most_ms);
/* Fails with 400 if the path has a percent sign that begins no escape, or an escaped NUL. */
bool query_check_path(const struct httpd_request *http, struct error **err);
/* Appends a query string so that another server reads the values that we read. Servers in Go drop a
 * parameter with a semicolon or an invalid escape, which could be the selector that was authorized.
 */
void query_add_unambiguous(const char *query, struct buf *out);
