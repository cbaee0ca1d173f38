/* Chooses the connection for a request. One caller dials while the others wait for its outcome, so
 * that many watches which start together share one handshake. */
#include "common/http/http2_client.h"
#include <poll.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum {
    /* After this, new requests get a new connection, which shows a renewed certificate. */
    LINK_AGE_MS = 60 * 60 * 1000,
    CANCEL_CHECK_MS = 50,
};

struct http2_client {
    struct tls_client *tls;
    pthread_mutex_t lock; /* of the rest */
    pthread_cond_t dialled;
    struct http2_link *link; /* NULL: none takes new requests */
    char *server;            /* of the link, or of the last attempt */
    int64_t opened_ms;
    bool dialling;
    char *failure; /* of the last attempt, or NULL */
    bool uses_pings;
    struct adaptive_timeout ping_timeout;
};

struct http2_client *http2_client_new(struct tls_client *tls)
{
    struct http2_client *client = mem_alloc(sizeof *client);
    *client = (struct http2_client){
        .tls = tls, .lock = PTHREAD_MUTEX_INITIALIZER, .dialled = PTHREAD_COND_INITIALIZER};
    return client;
}

void http2_client_use_pings(struct http2_client *client)
{
    client->uses_pings = true;
}

void http2_client_retire_connection(struct http2_client *client)
{
    pthread_mutex_lock(&client->lock);
    http2_link_release(client->link);
    client->link = NULL;
    pthread_mutex_unlock(&client->lock);
}

void http2_client_free(struct http2_client *client)
{
    if (!client)
        return;
    http2_client_retire_connection(client);
    pthread_cond_destroy(&client->dialled);
    pthread_mutex_destroy(&client->lock);
    free(client->server);
    free(client->failure);
    free(client);
}

static bool is_canceled(const struct http2_get *get)
{
    struct pollfd event = {.fd = get->event_fd, .events = POLLIN};
    return poll(&event, 1, 0) > 0;
}

static bool wait_for_other_dial(struct http2_client *client, const struct http2_get *get,
                                struct error **err)
{
    while (client->dialling) {
        thread_cond_wait_until(&client->dialled, &client->lock,
                               time_monotonic_ms() + CANCEL_CHECK_MS);
        if (is_canceled(get)) {
            error_setf(err, "request canceled");
            return false;
        }
        if (client->failure && strcmp(client->server, get->server) == 0) {
            error_setf(err, "%s", client->failure);
            return false;
        }
    }
    return true;
}

/* Lets go of the lock while it dials. */
static bool replace_link(struct http2_client *client, const struct http2_get *get,
                         struct connection **fallback, struct error **err)
{
    http2_link_release(client->link);
    client->link = NULL;
    free(client->failure);
    client->failure = NULL;
    free(client->server);
    client->server = mem_strdup(get->server);
    client->dialling = true;
    pthread_mutex_unlock(&client->lock);
    struct error *why = NULL;
    struct connection *connection = connection_open_http2(
        get->server, client->tls, get->connect_timeout_ms, get->event_fd, &why);
    pthread_mutex_lock(&client->lock);
    if (connection && connection_is_http2(connection))
        client->link =
            http2_link_start(connection, client->uses_pings ? &client->ping_timeout : NULL, &why);
    else
        *fallback = connection;
    if (why && !is_canceled(get))
        client->failure = mem_strdup(why->message);
    if (why)
        error_move(err, why);
    client->opened_ms = time_monotonic_ms();
    client->dialling = false;
    pthread_cond_broadcast(&client->dialled);
    return client->link != NULL;
}

static struct http2_stream *open_stream(struct http2_client *client, const struct http2_get *get,
                                        struct connection **fallback, struct error **err)
{
    if (!wait_for_other_dial(client, get, err))
        return NULL;
    struct http2_stream *stream = NULL;
    if (client->link && strcmp(client->server, get->server) == 0 &&
        time_monotonic_ms() - client->opened_ms < LINK_AGE_MS)
        stream = http2_link_request(client->link, get);
    if (stream || !replace_link(client, get, fallback, err))
        return stream;
    stream = http2_link_request(client->link, get);
    if (!stream)
        error_setf(err, "connection reset by peer");
    return stream;
}

struct http2_stream *http2_stream_open(struct http2_client *client, const struct http2_get *get,
                                       struct connection **fallback, struct error **err)
{
    pthread_mutex_lock(&client->lock);
    struct http2_stream *stream = open_stream(client, get, fallback, err);
    pthread_mutex_unlock(&client->lock);
    return stream;
}
