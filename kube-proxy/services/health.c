/* Serves the Services' healthCheckNodePorts: 200 while this node has ready endpoints, else 503. The
 * sync thread opens and closes them; all share one HTTP server, which finds the Service by the port.
 * kube-proxy's own /healthz is in healthz.c. */
#include "kube-proxy/services/health.h"
#include <netinet/in.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include "common/http/httpd.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "kube-proxy/services/health_page.h"
#include "common/linux/own_addresses.h"

struct check {
    char *ns, *name;
    struct health_check_state state; /* changed under the lock */
    int *sockets;                    /* one an address */
    size_t socket_count;
    bool failed; /* not all of them could be opened */
};

struct health_checks {
    struct health_page *server; /* NULL until it is needed */
    pthread_mutex_t lock;
    struct strmap by_port;    /* port_key() -> struct check that listens there; under the lock */
    struct strmap namespaces; /* how many checks each has */
    struct strmap checks;     /* service -> struct check */
    bool restricted[2];   /* IPv4 and IPv6, to these addresses, which may be none: */
    struct address *addresses;
    size_t address_count;
    bool (*is_healthy)(void *userdata);
    void *userdata;
};

struct health_checks *health_checks_new(bool (*is_healthy)(void *userdata), void *userdata)
{
    struct health_checks *h = mem_alloc(sizeof *h);
    h->is_healthy = is_healthy;
    h->userdata = userdata;
    pthread_mutex_init(&h->lock, NULL);
    return h;
}

#define PORT_KEY(port) port_key(port, (char[16]){0})
static const char *port_key(int port, char out[16])
{
    snprintf(out, 16, "%d", port);
    return out;
}

static void close_port(struct health_checks *h, struct check *c)
{
    for (size_t i = 0; i < c->socket_count; i++)
        health_page_close(h->server, c->sockets[i]);
    free(c->sockets);
    c->sockets = NULL;
    c->socket_count = 0;
}

static void remove_check(struct health_checks *h, const char *service)
{
    struct check *c = strmap_remove(&h->checks, service);
    close_port(h, c);
    pthread_mutex_lock(&h->lock);
    if (strmap_get(&h->by_port, PORT_KEY(c->state.port)) == c)
        strmap_remove(&h->by_port, PORT_KEY(c->state.port));
    pthread_mutex_unlock(&h->lock);
    strmap_count(&h->namespaces, c->ns, -1);
    free(c->ns);
    free(c->name);
    free(c);
}

void health_checks_free(struct health_checks *h)
{
    STRMAP_EACH (e, &h->checks)
        remove_check(h, e->key);
    if (h->server)
        health_page_stop(h->server);
    strmap_clear(&h->checks, NULL);
    strmap_clear(&h->by_port, NULL);
    strmap_clear(&h->namespaces, NULL);
    pthread_mutex_destroy(&h->lock);
    free(h->addresses);
    free(h);
}

static unsigned report_endpoints(void *health_checks, const struct health_request *request,
                                 struct health_answer *answer)
{
    struct health_checks *h = health_checks;
    bool healthy = h->is_healthy(h->userdata);
    unsigned status = 404; /* on a connection that has outlasted its Service */
    pthread_mutex_lock(&h->lock);
    const struct check *c = strmap_get(&h->by_port, PORT_KEY(request->port));
    if (c) {
        bool is_v6 = c->state.has_family[request->is_v6] ? request->is_v6 : !request->is_v6;
        size_t n = c->state.local_endpoints[is_v6];
        snprintf(answer->weight, sizeof answer->weight, "%zu", n);
        buf_printf(&answer->json,
                   "{\n\t\"service\": {\n\t\t\"namespace\": \"%s\",\n\t\t\"name\": \"%s\"\n\t},\n"
                   "\t\"localEndpoints\": %zu,\n\t\"serviceProxyHealthy\": %s\n}",
                   c->ns, c->name, n, healthy ? "true" : "false");
        status = n && healthy ? 200 : 503;
    }
    pthread_mutex_unlock(&h->lock);
    return status;
}

static bool listen_at(struct health_checks *h, struct check *c, health_page_listen_fn *open_socket,
                      const char *host, struct error **err)
{
    cleanup_free char *address = address_join(host, c->state.port);
    if (!h->server && !(h->server = health_page_start(report_endpoints, h, err)))
        return false;
    /* Under the lock, so that the first client finds the check. */
    pthread_mutex_lock(&h->lock);
    int fd = health_page_listen(h->server, open_socket, address, err);
    if (fd >= 0)
        strmap_put(&h->by_port, PORT_KEY(c->state.port), c);
    pthread_mutex_unlock(&h->lock);
    if (fd < 0)
        return false;
    ARRAY_GROW(c->sockets, c->socket_count);
    c->sockets[c->socket_count++] = fd;
    return true;
}

static bool listen_in_family(struct health_checks *h, struct check *c, bool is_v6, struct error **err)
{
    /* On all addresses, the port of a single-stack Service is open in both families. */
    if (!h->restricted[is_v6] && !c->state.has_family[!is_v6])
        return listen_at(h, c, httpd_listen_dual_stack, "0.0.0.0", err);
    if (!h->restricted[is_v6])
        return is_v6 ? listen_at(h, c, httpd_listen_ipv6_only, "::", err)
                     : listen_at(h, c, httpd_listen, "0.0.0.0", err);
    for (size_t i = 0; i < h->address_count; i++) {
        char ip[ADDRESS_TEXT_MAX];
        if ((h->addresses[i].family == AF_INET6) == is_v6 &&
            !listen_at(h, c, httpd_listen, address_text(&h->addresses[i], ip), err))
            return false;
    }
    return true;
}

/* A failure in one family leaves the other open. */
static bool open_port(struct health_checks *h, struct check *c, struct error **err)
{
    close_port(h, c);
    c->failed = false;
    for (size_t i = 0; i < ARRAY_LEN(c->state.has_family); i++)
        if (c->state.has_family[i] && !listen_in_family(h, c, i, c->failed ? NULL : err))
            c->failed = true;
    return !c->failed;
}

void health_checks_follow(struct health_checks *h, const struct settings *s, const cJSON *node)
{
    struct address *own = NULL;
    const bool restricted[] = {settings_restrict_node_ports(s, AF_INET),
                               settings_restrict_node_ports(s, AF_INET6)};
    size_t count = 0, all = restricted[0] || restricted[1] ? own_addresses(&own) : 0;
    for (size_t i = 0; i < all; i++)
        if (restricted[own[i].family == AF_INET6] && settings_has_node_ports(s, node, &own[i]))
            own[count++] = own[i];
    bool same = memcmp(restricted, h->restricted, sizeof restricted) == 0 && count == h->address_count;
    for (size_t i = 0; i < count && same; i++)
        same = address_equal(&own[i], &h->addresses[i]);
    free(h->addresses);
    memcpy(h->restricted, restricted, sizeof restricted);
    h->addresses = own;
    h->address_count = count;
    STRMAP_EACH (e, &h->checks) {
        struct check *c = e->value;
        cleanup_error struct error *err = NULL;
        if ((!same || c->failed) && !open_port(h, c, &err))
            log_error("Could not open a health-check node port", "service", e->key, "err",
                      error_message(err));
    }
}

bool health_checks_set(struct health_checks *h, const char *service,
                       const struct health_check_state *state, struct error **err)
{
    struct check *c = strmap_get(&h->checks, service);
    if (c && c->state.port != state->port) {
        remove_check(h, service);
        c = NULL;
    }
    if (!state->port)
        return true;
    if (!c) {
        cleanup_free char *ns = mem_strndup(service, strcspn(service, "/"));
        if (strmap_number(&h->namespaces, ns, 0) >= HEALTH_CHECKS_PER_NAMESPACE) {
            error_setf(err, "the namespace already has %d health check node ports", HEALTH_CHECKS_PER_NAMESPACE);
            return false;
        }
        strmap_count(&h->namespaces, ns, 1);
        c = mem_alloc(sizeof *c);
        c->ns = mem_strdup(ns);
        c->name = mem_strdup(service + strlen(ns) + 1);
        strmap_put(&h->checks, service, c);
    }
    bool must_open = c->failed || memcmp(c->state.has_family, state->has_family, sizeof state->has_family) != 0;
    pthread_mutex_lock(&h->lock);
    c->state = *state;
    pthread_mutex_unlock(&h->lock);
    return !must_open || open_port(h, c, err);
}
