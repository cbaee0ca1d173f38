/* What a handler needs while it waits for another server. httpd_stream_cut_off() is with the other
 * functions of streams. */
#include "common/http/httpd_waiting.h"
#include "common/http/httpd_internal.h"

void httpd_note_abandoned(struct httpd_response *response)
{
    if (!response->is_abandoned && response->abandoned)
        response->abandoned(response->abandoned_userdata);
    response->is_abandoned = true;
}

void httpd_on_abandoned(struct httpd_request *r, void (*abandoned)(void *), void *userdata)
{
    struct httpd_response *response = r->response;
    pthread_mutex_lock(&r->connection->mutex);
    response->abandoned = abandoned;
    response->abandoned_userdata = userdata;
    if (abandoned && response->is_abandoned)
        abandoned(userdata);
    pthread_mutex_unlock(&r->connection->mutex);
}

size_t httpd_leave_budget(struct httpd_request *r)
{
    size_t bytes = r->charged;
    r->charged = 0;
    atomic_fetch_sub(&r->connection->loop->server->handled_bytes, bytes);
    return bytes;
}

char *httpd_take_body(struct httpd_request *r, size_t *len)
{
    char *body = r->body;
    *len = r->body_len;
    r->body = NULL;
    httpd_request_drop_body(r);
    return body;
}
