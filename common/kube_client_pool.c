#include "common/kube_client_pool.h"
#include "common/http_client.h"
#include "common/kube_client_internal.h"

enum { IDLE_MS = 30000 };

void kube_client_keep_connections(struct kube_client *c, unsigned count)
{
    http_client_free(c->http);
    c->http = http_client_new(c->tls, count, IDLE_MS);
}
