/* Long GET requests, such as watches, that share one HTTP/2 connection to their server. One thread
 * reads the connection, and each caller takes its response's bytes on its own thread. A caller that
 * falls behind holds back only its own response. Thread-safe. */
#pragma once
#include "common/http/http2_link.h"

struct http2_client;

/* `tls` is borrowed. Nothing is dialled before the first request. */
struct http2_client *http2_client_new(struct tls_client *tls);
/* Makes watches end within seconds when their server stops answering. Call it before any request.
 */
void http2_client_use_pings(struct http2_client *client);
/* All streams must be closed. Accepts NULL. */
void http2_client_free(struct http2_client *client);
/* Makes later requests use a new connection. The current one ends with its last stream. */
void http2_client_retire_connection(struct http2_client *client);

/* Sends the request. If the server does not speak HTTP/2, returns NULL without an error, and
 * *fallback is a new connection to it, which the caller closes. */
struct http2_stream *http2_stream_open(struct http2_client *client, const struct http2_get *get,
                                       struct connection **fallback, struct error **err);
