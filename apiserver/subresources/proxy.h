/* nodes/proxy, pods/proxy, services/proxy: requests of any kind to a kubelet, a pod or a service.
 */
#pragma once
#include "apiserver/backend/backend.h"

struct proxy_target {
    char *server;    /* "http://10.244.1.5:8080" */
    bool is_kubelet; /* asked with this server's client certificate */
};
void proxy_target_clear(struct proxy_target *t);
/* Where w->name ("web", "web:8080", "https:web:http") is served. */
bool proxy_find(struct write *w, struct proxy_target *out, struct error **err);

/* "[scheme:]name[:port]". False when it is nothing of that kind. Each at most 255 bytes. */
struct proxy_name {
    char scheme[8], name[256], port[256];
};
bool proxy_name_parse(const char *text, struct proxy_name *out);
/* May one connect to it? Not to this machine, nor to what is no address of a host. */
bool proxy_address_allowed(const char *ip);

/* Where a request is passed on to, and how. Strings are borrowed. */
struct proxy_route {
    const char *server, *path; /* the path is not escaped; the request's query is added */
    const char *unix_socket;   /* dialled instead of the server, or NULL */
    const struct backend *backend;
    const char
        *prefix; /* where the client sees the server's "/": links are led through it; or NULL */
    const char *headers; /* further lines, made by http_add_header; or NULL */
    /* Is this header of the client kept from the server? May be NULL. */
    bool (*withholds)(const char *header);
    int timeout_ms; /* for the server to take or send the next part; 0: none */
    bool refuses_redirects;
    bool trusts_us; /* to have authorized the query, which it must therefore read as we do */
};
/* Answers with what the server says, upgrades included. Returns when that has ended, so it is
 * for a relay's fiber (request/request.h). */
void proxy_forward(struct api_request *req, const struct proxy_route *route);
