#include "common/client/kube_client_list.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/http/http_client.h"
#include "common/client/kube_client_internal.h"

enum { ERROR_BODY_MAX = 1 << 20 };

/* Informers start together, hundreds of them in a cluster with many CRDs. Their lists take turns on
 * a few connections, because a TLS handshake costs more than most lists. The wait is limited, so a
 * list that hangs holds up no other. */
enum { TURNS = 4, TURN_WAIT_MS = 500 };
static sem_t turns;

static void init_turns(void)
{
    sem_init(&turns, 0, TURNS);
}

static bool take_turn(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, init_turns);
    errno = 0;
    return thread_sem_wait_until(&turns, time_monotonic_ms() + TURN_WAIT_MS) && errno != EINTR;
}

struct listing {
    struct json_list_reader list;
    struct http_response response;
};

static bool on_head(void *userdata, const struct http_response *response)
{
    struct listing *listing = userdata;
    (void)response;
    json_list_reset(&listing->list);
    return true;
}

static bool on_body(void *userdata, const char *bytes, size_t len)
{
    struct listing *listing = userdata;
    if (listing->response.status < 400)
        return json_list_feed(&listing->list, bytes, len);
    if (listing->response.body.len < ERROR_BODY_MAX)
        buf_add(&listing->response.body, bytes, len);
    return true;
}

cJSON *kube_list_items(struct kube_client *client, const char *path_and_query,
                       const struct json_list_handlers *handlers, struct error **err)
{
    struct listing listing = {.list.handlers = *handlers};
    const struct http_request request = {.method = "GET",
                                         .body_resets_timeout = true,
                                         .on_head = on_head,
                                         .on_body = on_body,
                                         .userdata = &listing};
    const struct http_response *response = &listing.response;
    cJSON *list = NULL;
    bool has_turn = take_turn();
    if (kube_client_send(client, request, path_and_query, &listing.response, err)) {
        if (response->status >= 400)
            kube_client_status_error(response->status, buf_str(&response->body), response->body.len,
                                     err);
        else if (!(list = json_list_finish(&listing.list, err)))
            error_wrap(err, "GET %s: malformed answer", path_and_query);
    }
    if (has_turn)
        sem_post(&turns);
    json_list_reset(&listing.list);
    http_response_clear(&listing.response);
    return list;
}
