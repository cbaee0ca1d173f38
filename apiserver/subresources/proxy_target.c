/* Resolves the "[scheme:]name[:port]" of a proxy request to the address of a pod, a service's
 * endpoint or a node. Addresses come from objects that users write: loopback, link-local and
 * multicast ones are refused, and an endpoint counts only if a pod of that namespace has its IP. */
#include <arpa/inet.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include "apiserver/outbound/outbound.h"
#include "apiserver/subresources/pod_log.h"
#include "apiserver/subresources/proxy.h"
#include "common/api/node_nat.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/names.h"

void proxy_target_clear(struct proxy_target *t)
{
    free(t->server);
    t->server = NULL;
}

bool proxy_name_parse(const char *text, struct proxy_name *out)
{
    const char *a = strchr(text, ':'), *b = a ? strchr(a + 1, ':') : NULL;
    *out = (struct proxy_name){0};
    if (b && strchr(b + 1, ':'))
        return false;
    const char *name = b ? a + 1 : text, *port = b ? b + 1 : a ? a + 1 : "";
    size_t name_len = b ? (size_t)(b - a - 1) : a ? (size_t)(a - text) : strlen(text);
    size_t scheme_len = b ? (size_t)(a - text) : 0;
    if (!name_len || name_len >= sizeof out->name || strlen(port) >= sizeof out->port ||
        scheme_len >= sizeof out->scheme)
        return false;
    memcpy(out->scheme, text, scheme_len);
    memcpy(out->name, name, name_len);
    strcpy(out->port, port);
    return !scheme_len || !strcmp(out->scheme, "http") || !strcmp(out->scheme, "https");
}

bool proxy_address_allowed(const char *ip)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (inet_pton(AF_INET, ip, &v4) == 1) {
        uint32_t a = ntohl(v4.s_addr);
        return a != 0 && a != 0xffffffff && a >> 24 != 127 && a >> 16 != 0xa9fe && a >> 28 != 0xe;
    }
    if (inet_pton(AF_INET6, ip, &v6) != 1)
        return false;
    return !IN6_IS_ADDR_LOOPBACK(&v6) && !IN6_IS_ADDR_UNSPECIFIED(&v6) &&
           !IN6_IS_ADDR_LINKLOCAL(&v6) && !IN6_IS_ADDR_MULTICAST(&v6) && !IN6_IS_ADDR_V4MAPPED(&v6);
}

static char *server_of(const char *scheme, const char *host, const char *port)
{
    const char *open = strchr(host, ':') ? "[" : "", *close = *open ? "]" : "";
    return mem_printf("%s://%s%s%s%s%s", *scheme ? scheme : "http", open, host, close,
                      *port ? ":" : "", port);
}

static cJSON *get_parsed_object(struct write *w, const struct resource *r, const char *name,
                                struct error **err)
{
    cleanup_stored struct stored *s =
        storage_get(w->req->storage, r, r->namespaced ? w->ns : "", name, err);
    return s ? json_parse(s->json, s->len, err) : NULL;
}

static bool port_is_number(const char *port)
{
    size_t n = strspn(port, "0123456789");
    long v = n && n < 6 && !port[n] ? strtol(port, NULL, 10) : 0;
    return v > 0 && v < 65536;
}

/* --- pods --- */

static bool find_pod(struct write *w, const struct proxy_name *n, struct proxy_target *out,
                     struct error **err)
{
    cleanup_json cJSON *pod = get_parsed_object(w, w->r, n->name, err);
    if (!pod)
        return false;
    const char *ip = json_str_or(pod, "status.podIP", "");
    if (!proxy_address_allowed(ip)) {
        api_error_bad_request(err, "address not allowed");
        return false;
    }
    char first[16] = "";
    const cJSON *c;
    cJSON_ArrayForEach(c, json_path(pod, "spec.containers"))
    {
        const cJSON *ports = json_get(c, "ports");
        if (!*first && ports && ports->child)
            snprintf(first, sizeof first, "%d", (int)json_int(ports->child, "containerPort", 0));
    }
    if (*n->port && !port_is_number(n->port)) {
        api_error_bad_request(err, "invalid pod request \"%s\"", w->name);
        return false;
    }
    out->server = server_of(n->scheme, ip, *n->port ? n->port : first);
    return true;
}

/* --- services --- */

static bool unavailable(struct error **err, char *message_taken)
{
    error_set(err, 503, "ServiceUnavailable", "%s", message_taken);
    if (err)
        (*err)->details = mem_strdup("{}"); /* nobody knows when it will be there */
    free(message_taken);
    return false;
}

/* The name of the service's port with that number; NULL when there is none. */
static const char *port_name(const cJSON *service, long number)
{
    const cJSON *p;
    cJSON_ArrayForEach(p, json_path(service, "spec.ports"))
    {
        if (json_int(p, "port", 0) == number)
            return json_str_or(p, "name", "");
    }
    return NULL;
}

/* Endpoints are written by people as well: only addresses of pods that have them are gone to. */
static bool address_is_pods(struct write *w, const cJSON *address)
{
    const char *ip = json_str_or(address, "ip", ""),
               *name = json_str_or(address, "targetRef.name", ""),
               *ns = json_str_or(address, "targetRef.namespace", w->ns);
    if (strcmp(json_str_or(address, "targetRef.kind", ""), "Pod") || strcmp(ns, w->ns) != 0)
        return false;
    cleanup_json cJSON *pod = get_parsed_object(w, resource_find("", "v1", "pods"), name, NULL);
    const cJSON *own;
    if (!strcmp(json_str_or(pod, "status.podIP", ""), ip))
        return true;
    cJSON_ArrayForEach(own, json_path(pod, "status.podIPs"))
    {
        if (!strcmp(json_str_or(own, "ip", ""), ip))
            return true;
    }
    return false;
}

static unsigned any_number(void)
{
    unsigned n = 0;
    return getrandom(&n, sizeof n, 0) == sizeof n ? n : 0;
}

/* One of a subset's addresses, at random; NULL when none can be gone to. */
static const char *choose_address(struct write *w, const cJSON *addresses)
{
    int n = cJSON_GetArraySize(addresses);
    unsigned start = any_number();
    for (int i = 0; i < n; i++) {
        const cJSON *a = cJSON_GetArrayItem(addresses, (int)((start + (unsigned)i) % (unsigned)n));
        const char *ip = json_str_or(a, "ip", "");
        if (proxy_address_allowed(ip) && address_is_pods(w, a))
            return ip;
    }
    return NULL;
}

static bool find_service(struct write *w, const struct proxy_name *n, struct proxy_target *out,
                         struct error **err)
{
    const char *name = n->port;
    cleanup_json cJSON *service = get_parsed_object(w, w->r, n->name, err);
    if (!service)
        return false;
    if (port_is_number(n->port)) {
        name = port_name(service, strtol(n->port, NULL, 10));
        if (!name)
            return unavailable(
                err, mem_printf("no service port %s found for service \"%s\"", n->port, n->name));
    }
    cleanup_json cJSON *endpoints =
        get_parsed_object(w, resource_find("", "v1", "endpoints"), n->name, err);
    if (!endpoints)
        return false;
    const cJSON *subset, *p;
    cJSON_ArrayForEach(subset, json_get(endpoints, "subsets"))
    {
        cJSON_ArrayForEach(p, json_get(subset, "ports"))
        {
            if (strcmp(json_str_or(p, "name", ""), name) != 0)
                continue;
            const char *ip = choose_address(w, json_get(subset, "addresses"));
            char port[16];
            snprintf(port, sizeof port, "%d", (int)json_int(p, "port", 0));
            if (ip) {
                out->server = server_of(n->scheme, ip, port);
                return true;
            }
        }
    }
    return unavailable(err, mem_printf("no endpoints available for service \"%s\"", w->name));
}

/* --- nodes --- */

static bool resolves_to_allowed_addresses(const char *host)
{
    if (is_ip(host, 0))
        return proxy_address_allowed(host);
    struct addrinfo *all = NULL;
    if (!outbound_wait_begin(NULL)) /* a silent name server must not hold up the other streams */
        return false;
    int failure = getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &all);
    outbound_wait_end();
    if (failure)
        return false;
    bool is_allowed = true;
    for (const struct addrinfo *a = all; a && is_allowed; a = a->ai_next) {
        char ip[NI_MAXHOST];
        is_allowed = getnameinfo(a->ai_addr, a->ai_addrlen, ip, sizeof ip, NULL, 0, NI_NUMERICHOST) == 0 &&
                     proxy_address_allowed(ip);
    }
    freeaddrinfo(all);
    return is_allowed;
}

/* The name of a node behind NAT is not resolved; it selects the node's tunnel. */
static bool kubelet_host_allowed(struct write *w, const char *node_name, const char *host)
{
    cleanup_json cJSON *node = strcmp(host, node_name) == 0 && !is_ip(host, 0) ? get_parsed_object(w, w->r, node_name, NULL) : NULL;
    return (node && node_is_behind_nat(node)) || resolves_to_allowed_addresses(host);
}

static bool find_node(struct write *w, const struct proxy_name *n, struct proxy_target *out,
                      struct error **err)
{
    cleanup_free char *kubelet = backend_kubelet_url(w->req->storage, n->name, err);
    if (!kubelet)
        return false;
    const char *start = strstr(kubelet, "://") + 3, *colon = strrchr(kubelet, ':');
    size_t bracket = *start == '[';
    cleanup_free char *host = mem_strndup(start + bracket, (size_t)(colon - start) - 2 * bracket);
    out->is_kubelet = !*n->port || !strcmp(n->port, colon + 1);
    if (out->is_kubelet ? !kubelet_host_allowed(w, n->name, host)
                        : !proxy_address_allowed(host) || !port_is_number(n->port)) {
        api_error_bad_request(err, "address not allowed");
        return false;
    }
    out->server = out->is_kubelet ? mem_strdup(kubelet) : server_of(n->scheme, host, n->port);
    return true;
}

bool proxy_find(struct write *w, struct proxy_target *out, struct error **err)
{
    struct proxy_name n;
    *out = (struct proxy_target){0};
    const char *kind = w->r->singular;
    if (!proxy_name_parse(w->name, &n)) {
        api_error_bad_request(err, "invalid %s request \"%s\"", kind, w->name);
        return false;
    }
    return !strcmp(kind, "pod")       ? find_pod(w, &n, out, err)
           : !strcmp(kind, "service") ? find_service(w, &n, out, err)
                                      : find_node(w, &n, out, err);
}
