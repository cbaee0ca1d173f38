/* For clients that make many requests at once. */
#pragma once
#include "common/client/kube_client.h"

/* Keeps up to `count` idle connections, so that as many threads can make requests without new TLS
 * handshakes. Call it before the client is used. */
void kube_client_keep_connections(struct kube_client *c, unsigned count);

/* Makes only a few TLS handshakes at a time; further requests wait for a connection. On a slow
 * machine, dozens at once stall the apiserver for so long that leaders lose their Leases. Clients
 * for accounts inherit this. Call it before the client is used. */
void kube_client_limit_handshakes(struct kube_client *c);

/* Like kube_create(), for an object that is JSON text already and a response that nobody reads.
 * Neither becomes a tree, and the request is not part of the current step. */
bool kube_create_text(struct kube_client *c, const char *collection_path, const struct buf *object,
                      struct error **err);
