#include "apiserver/backend/backend.h"
#include "apiserver/backend/node_tunnels.h"
#include "apiserver/backend/test_network.h"
#include "common/api/node_labels.h"
#include "common/api/node_nat.h"
#include "common/json/json.h"
#include "common/base/fiber.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/http/httpd_waiting.h"
#include "common/testing/variables.h"
#include <pthread.h>
#include <sys/param.h>

enum { QUEUE_MAX = 64 << 10 }; /* bytes that a client may be behind its backend */

/* The process's own: made once, out of flags that never change. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct backend kubelets, others;

static const struct backend *ensure_backend_client(struct backend *b, const char *ca,
                                                   const char *cert, const char *key)
{
    pthread_mutex_lock(&mutex);
    if (!b->http) {
        b->tls = tls_client_new(ca, cert, key, !ca);
        if (b == &kubelets)
            tls_client_set_socket_source(b->tls, node_tunnels_take);
        b->http = http_client_new(b->tls, 0, 0);
    }
    pthread_mutex_unlock(&mutex);
    return b;
}

const struct backend *backend_kubelets(const struct api_config *config)
{
    return ensure_backend_client(&kubelets, config->kubelet_certificate_authority,
                                 config->kubelet_client_certificate, config->kubelet_client_key);
}

const struct backend *backend_others(void)
{
    return ensure_backend_client(&others, NULL, NULL, NULL);
}

/* Without a fiber, the exchange ends with its next write or its time limit. */
static void client_gone(void *fiber)
{
    if (fiber)
        fiber_cancel(fiber);
}

bool passage_exchange(struct passage *p, const struct backend *b, struct http_request *q,
                      struct http_response *r, struct error **err)
{
    q->connect_timeout_ms = BACKEND_CONNECT_MS;
    bool ok = http_exchange(b->http, q, r, err);
    if (!p->stream)
        return ok;
    if (p->end)
        p->end(p);
    if (!ok && fiber_is_cancelled())
        httpd_stream_cut_off(p->stream);
    else if (!ok)
        httpd_stream_fail(p->stream);
    httpd_stream_end(p->stream);
    return ok;
}

void passage_start(struct passage *p, struct httpd_request *http, int status, const char *type)
{
    p->stream = httpd_stream_start(http, status, type, QUEUE_MAX, client_gone, fiber_current());
}

void passage_start_messages(struct passage *p, struct httpd_request *http,
                            enum httpd_messages messages, const char *protocol)
{
    p->stream = httpd_messages_start(http, messages, protocol, QUEUE_MAX, client_gone, fiber_current());
}

bool passage_write(struct passage *p, const char *bytes, size_t len)
{
    for (size_t at = 0; at < len; at += QUEUE_MAX)
        if (!httpd_stream_write_wait(p->stream, bytes + at, MIN(len - at, (size_t)QUEUE_MAX)))
            return false;
    return true;
}

/* A node writes its own addresses. With other characters, one could add a path or a header to the
 * requests that carry the apiserver's credentials. */
static char *url_of_address(const char *address, int64_t port, struct error **err)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:";
    if (!address[strspn(address, allowed)])
        return mem_printf(strchr(address, ':') ? "https://[%s]:%lld" : "https://%s:%lld", address, (long long)port);
    error_set(err, 500, "InternalError", "Internal error occurred: the node's address is not an IP address or a host name");
    return NULL;
}

static char *find_kubelet_url(struct storage *storage, const char *node_name, struct error **err)
{
    cleanup_stored struct stored *s =
        storage_get(storage, resource_find("", "v1", "nodes"), "", node_name, err);
    cleanup_json cJSON *node = s ? json_parse(s->json, s->len, err) : NULL;
    if (!node)
        return NULL;
    if (test_plane() && json_map_str(json_path(node, "metadata.labels"), SIMULATED_NODE_LABEL)) {
        error_set(err, 400, NODE_IS_SIMULATED, "the node %s is simulated, and runs no containers", node_name);
        return NULL;
    }
    static const char *const preferred[] = {"InternalIP", "Hostname", "ExternalIP"};
    int64_t port = json_int(node, "status.daemonEndpoints.kubeletEndpoint.Port", 0);
    /* A node that is named like an address must not get the connections for that address. */
    if (node_is_behind_nat(node) && !is_ip(node_name, 0)) {
        node_tunnels_expect(node_name);
        return mem_printf("https://%s:%lld", node_name, (long long)(port ? port : KUBELET_PORT));
    }
    for (size_t i = 0; i < ARRAY_LEN(preferred); i++) {
        const cJSON *a;
        cJSON_ArrayForEach (a, json_path(node, "status.addresses")) {
            const char *address = json_str_or(a, "address", "");
            if (!strcmp(json_str_or(a, "type", ""), preferred[i]) && *address)
                return url_of_address(address, port ? port : KUBELET_PORT, err);
        }
    }
    error_set(err, 500, "InternalError",
              "Internal error occurred: no preferred addresses found; known addresses: []");
    return NULL;
}

char *backend_kubelet_url(struct storage *storage, const char *node_name, struct error **err)
{
    cleanup_free char *url = find_kubelet_url(storage, node_name, err);
    return url && backend_check_server(url, err) ? mem_strdup(url) : NULL;
}

bool backend_check_server(const char *url, struct error **err)
{
    if (test_network_check_url(url, NULL))
        return true;
    error_set(err, 400, "BadRequest", "this control plane for tests does not connect to %s, which is not on this machine", url);
    return false;
}
