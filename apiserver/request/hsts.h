/* The header Strict-Transport-Security (RFC 6797). */
#pragma once
#include "common/http/httpd.h"

/* Takes the directives, joined by commas; NULL and "" mean no header. Call it before serving. */
bool hsts_configure(const char *directives, struct error **err);
void hsts_add_header(struct httpd_request *request);
