#include "common/client/kube_client_bulk.h"
#include "common/http/http_client.h"
#include "common/client/kube_client_internal.h"

enum { IDLE_MS = 30000, HANDSHAKES_MAX = 2 };

void kube_client_keep_connections(struct kube_client *c, unsigned count)
{
    http_client_free(c->http);
    c->http = http_client_new(c->tls, count, IDLE_MS);
}

void kube_client_limit_handshakes(struct kube_client *c)
{
    c->dials_max = HANDSHAKES_MAX;
}

bool kube_create_text(struct kube_client *c, const char *collection_path, const struct buf *object,
                      struct error **err)
{
    const struct http_request q = {.method = "POST", .body = object->data, .body_len = object->len};
    cleanup_http_response struct http_response answer = {0};
    if (!kube_client_send(c, q, collection_path, &answer, err))
        return false;
    if (answer.status >= 400)
        kube_client_status_error(answer.status, buf_str(&answer.body), answer.body.len, err);
    return answer.status < 400;
}
