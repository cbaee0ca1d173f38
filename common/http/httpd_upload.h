/* Request bodies that a handler reads while they arrive; see streams_body in httpd.h. The client is
 * held back while the handler does not read. An HTTP/1.1 connection ends with the response. */
#pragma once
#include "common/http/http_client.h"
#include "common/http/httpd.h"

struct httpd_upload;

bool httpd_has_upload(const struct httpd_request *r);
/* Takes the request's upload, which then outlives the request, and makes it the body of a request
 * to another server. NULL if there is none. It must be read and released on one fiber. */
struct httpd_upload *httpd_take_upload(struct httpd_request *r, struct http_body_source *source);
/* What has not been read is dropped. NULL is allowed. */
void httpd_upload_release(struct httpd_upload *u);
