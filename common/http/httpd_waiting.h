/* For handlers of httpd.h that wait for another server for an unlimited time. */
#pragma once
#include "common/http/httpd.h"

/* Calls abandoned(userdata) if the client closes its connection or resets its HTTP/2 stream before
 * the request is answered; at once if it has already done so. The function runs on any thread, at
 * most once, and must not block or use the request. The request must still be answered. */
void httpd_on_abandoned(struct httpd_request *r, void (*abandoned)(void *), void *userdata);
/* Takes a large request out of the server's memory budget, so that others are not refused while it
 * waits. Returns its bytes, which the caller must limit; 0 for a small request. */
size_t httpd_leave_budget(struct httpd_request *r);
/* The body, which the caller frees, so that it can outlive the request. NULL if there is none. */
char *httpd_take_body(struct httpd_request *r, size_t *len);
/* Drops what is queued, and shows the client that the response is incomplete. httpd_stream_end()
 * must still be called. */
void httpd_stream_cut_off(struct httpd_stream *s);
