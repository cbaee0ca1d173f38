/* The small server that every component has: /healthz, /readyz, /livez and /metrics. */
#pragma once
#include "common/base/buf.h"
#include "common/base/error.h"

struct kube_client;
struct component_server;
/* A further page, which needs no credentials. */
struct component_page {
    const char *path;      /* NULL: none */
    const char *parameter; /* the query parameter that render gets as `value`, NULL if absent */
    /* Returns the HTTP status. The body is JSON with 200, and otherwise text. Runs on a thread of
     * its own, also during shutdown, and may block. */
    int (*render)(const void *userdata, const char *value, struct buf *body);
    const void *userdata;
};
/* A page that never changes, and needs no credentials. */
struct component_text {
    const char *path, *content_type, *body;
};
struct component_server_options {
    const char *bind_address; /* "0.0.0.0" includes IPv6 */
    int port;                 /* 0: none */
    /* Further ports of the same server, or 0. With either, it also answers the paths of CoreDNS's
     * probes, /health and /ready. */
    int health_port, ready_port;
    /* Serve HTTPS, and /metrics only to authenticated clients. Without a cert_file, a self-signed
     * certificate is generated. A cert_file implies this. */
    bool secure;
    const char *cert_file, *key_file, *client_ca_file;
    /* Authenticates and authorizes those who read /metrics; NULL: any client certificate counts. */
    struct kube_client *client;
    /* Paths that need no credentials, joined by commas; one that ends with "*" is a prefix. Health
     * checks never need any. May be NULL. */
    const char *open_paths;
    bool (*ready)(void *userdata, struct error **why);   /* /readyz; NULL: ready once started */
    bool (*healthy)(void *userdata, struct error **why); /* /healthz and /livez; NULL: always */
    void *userdata;
    struct component_page page, second_page;
    const struct component_text *texts; /* ended by a NULL path, and kept; may be NULL */
    bool has_zpages;                    /* /flagz and /statusz, protected like /metrics */
};
#define COMPONENT_SERVER_PATHS "/healthz,/livez,/metrics,/readyz"
/* clang-format off */
#define FLAG_OPEN_PATHS(variable)                                                                  \
    {"authorization-always-allow-paths", FLAG_STRINGS, variable,                                   \
     "Paths that anybody may read besides the health checks, such as /metrics; a final * matches the rest"}
#define FLAG_AUTHORIZATION_KUBECONFIG(variable)                                                    \
    {"authorization-kubeconfig", FLAG_STRING, variable,                                            \
     "Not needed: whoever reads /metrics is always authorized, and the API is asked with --kubeconfig"}
/* clang-format on */

struct component_server *component_serve(const struct component_server_options *o,
                                         struct error **err);
