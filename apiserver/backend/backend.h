/* Servers that stand behind the API: kubelets, and what proxy paths lead to. Asking them, and
 * passing their answers on to the client as they come. */
#pragma once
#include "apiserver/request/request.h"
#include "common/http/http_client.h"

/* Go's default HTTP transport allows as long for a TLS handshake. */
enum { BACKEND_CONNECT_MS = 10000, KUBELET_PORT = 10250 };
struct backend {
    struct tls_client *tls;
    struct http_client *http;
};
/* Kubelets: our client certificate is shown to them, their authority checked. As in Kubernetes,
 * they are not checked when no authority is given: they may serve with a certificate of their own
 * making. Lives as long as the process. */
const struct backend *backend_kubelets(const struct api_config *config);
/* "https://10.89.0.21:10250", the caller's; NULL with an error. */
char *backend_kubelet_url(struct storage *storage, const char *node_name, struct error **err);
/* Anybody else, who is told nothing and not checked. */
const struct backend *backend_others(void);

/* An answer on its way to the client, on a relay's fiber (request/request.h). A client that reads
 * slowly slows the backend down, and one that leaves cancels the fiber. */
struct passage {
    struct api_request *req;
    struct httpd_stream *stream;    /* NULL until passage_start() */
    void (*end)(struct passage *p); /* may write the last bytes; or NULL */
};
/* http_exchange(), whose callbacks may start the client's answer and write to it. What was started
 * has been ended when this returns, with an error for the client if the exchange has failed. */
bool passage_exchange(struct passage *p, const struct backend *b, struct http_request *q,
                      struct http_response *r, struct error **err);
/* http: from api_answered(). type may be NULL. */
void passage_start(struct passage *p, struct httpd_request *http, int status, const char *type);
/* As messages of a WebSocket: httpd_messages_start(). */
void passage_start_messages(struct passage *p, struct httpd_request *http,
                            enum httpd_messages messages, const char *protocol);
/* False when the client is gone. */
bool passage_write(struct passage *p, const char *bytes, size_t len);

/* The reason of backend_kubelet_url()'s error for a simulated node. */
#define NODE_IS_SIMULATED "NodeIsSimulated"
/* Whether a pod or a node at this URL may be dialed; see test_network.h. */
bool backend_check_server(const char *url, struct error **err);
