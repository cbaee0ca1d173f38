/* For clients that make many requests at once. */
#pragma once
#include "common/kube_client.h"

/* Keeps up to `count` idle connections, so that as many threads can make requests without new TLS
 * handshakes. Call it before the client is used. */
void kube_client_keep_connections(struct kube_client *c, unsigned count);
