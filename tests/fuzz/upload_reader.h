/* For the targets of the HTTP server: the body of a request for /upload is read while it arrives.
 */
#pragma once
#include <stdlib.h>
#include <string.h>
#include "common/base/fiber.h"
#include "common/http/httpd_upload.h"

static bool is_upload(struct httpd_request *r, void *userdata)
{
    (void)userdata;
    return strcmp(httpd_path(r), "/upload") == 0;
}

/* With a query, it answers after the first piece. */
static void read_upload(void *request)
{
    struct http_body_source source;
    struct httpd_upload *upload = httpd_take_upload(request, &source);
    cleanup_buf struct buf piece = {0};
    enum http_body_state state = HTTP_BODY_GOES_ON;
    int64_t length = 0;
    while (state == HTTP_BODY_GOES_ON && !(length && *httpd_query_string(request))) {
        state = source.next(source.owner, &piece);
        length += (int64_t)piece.len;
        if (state == HTTP_BODY_GOES_ON && !piece.len)
            fiber_suspend(NULL, 0, INT64_MAX);
    }
    if (state == HTTP_BODY_COMPLETE && source.length >= 0 && length != source.length)
        abort();
    httpd_reply(request, 200, "text/plain", "read", strlen("read"));
    httpd_upload_release(upload);
}

static bool serve_upload(struct httpd_request *r)
{
    return httpd_has_upload(r) && fiber_start(read_upload, r);
}
