/* Serves the Services' healthCheckNodePorts: 200 while this node has ready endpoints, else 503. The
 * sync thread opens and closes them; each port and address has an HTTP server with its own thread,
 * which reads the count from an atomic. kube-proxy's own /healthz stands in healthz.c. */
#include "kube-proxy/health.h"
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "kube-proxy/health_page.h"
#include "common/linux/own_addresses.h"

struct check {
    char *ns, *name;
    uint16_t port;
    _Atomic size_t endpoints; /* the servers' threads read it */
    struct health_page **servers; /* one an address */
    size_t server_count;
    bool failed; /* not all of them could be opened */
};

struct health_checks {
    struct strmap checks;      /* service -> struct check */
    bool restricted;           /* to these, which may be none: */
    struct address *addresses;
    size_t address_count;
};

struct health_checks *health_checks_new(void)
{
    return mem_alloc(sizeof(struct health_checks));
}

static void close_port(struct check *c)
{
    for (size_t i = 0; i < c->server_count; i++)
        health_page_stop(c->servers[i]);
    free(c->servers);
    c->servers = NULL;
    c->server_count = 0;
}

static void check_free(void *p)
{
    struct check *c = p;
    if (!c)
        return;
    close_port(c);
    free(c->ns);
    free(c->name);
    free(c);
}

void health_checks_free(struct health_checks *h)
{
    strmap_clear(&h->checks, check_free);
    free(h->addresses);
    free(h);
}

static unsigned report_endpoints(void *check, const char *path, struct health_answer *answer)
{
    (void)path;
    struct check *c = check;
    size_t n = atomic_load(&c->endpoints);
    snprintf(answer->weight, sizeof answer->weight, "%zu", n);
    buf_printf(&answer->json,
               "{\n\t\"service\": {\n\t\t\"namespace\": \"%s\",\n\t\t\"name\": \"%s\"\n\t},\n"
               "\t\"localEndpoints\": %zu,\n\t\"serviceProxyHealthy\": true\n}",
               c->ns, c->name, n);
    return n ? 200 : 503;
}

static bool listen_at(struct check *c, const char *host, struct error **err)
{
    cleanup_free char *address = mem_printf("%s:%u", host, c->port);
    struct health_page *server = health_page_start(address, report_endpoints, c, err);
    if (!server)
        return false;
    ARRAY_GROW(c->servers, c->server_count);
    c->servers[c->server_count++] = server;
    return true;
}

static void open_port(const struct health_checks *h, struct check *c)
{
    cleanup_error struct error *err = NULL;
    close_port(c);
    /* The first is both, where there is IPv6. */
    c->failed = !h->restricted && !listen_at(c, "[::]", NULL) && !listen_at(c, "0.0.0.0", &err);
    for (size_t i = 0; i < h->address_count && !c->failed; i++) {
        char ip[ADDRESS_TEXT_MAX];
        cleanup_free char *host = mem_printf(h->addresses[i].family == AF_INET ? "%s" : "[%s]",
                                             address_text(&h->addresses[i], ip));
        c->failed = !listen_at(c, host, &err);
    }
    if (c->failed)
        log_error("Could not open a health-check node port", "namespace", c->ns, "service", c->name,
                  "port", log_int(c->port), "err", error_message(err));
}

void health_checks_follow(struct health_checks *h, const struct settings *s, const cJSON *node)
{
    struct address *own = NULL;
    size_t count = 0, all = *s->node_port_addresses ? own_addresses(&own) : 0;
    for (size_t i = 0; i < all; i++)
        if (settings_has_node_ports(s, node, &own[i]))
            own[count++] = own[i];
    bool restricted = *s->node_port_addresses,
         same = restricted == h->restricted && count == h->address_count;
    for (size_t i = 0; i < count && same; i++)
        same = address_equal(&own[i], &h->addresses[i]);
    free(same ? own : h->addresses);
    if (same)
        return;
    h->restricted = restricted;
    h->addresses = own;
    h->address_count = count;
    STRMAP_EACH (e, &h->checks)
        open_port(h, e->value);
}

void health_checks_set(struct health_checks *h, const char *service, uint16_t port,
                       size_t local_endpoints)
{
    struct check *c = strmap_get(&h->checks, service);
    if (c && c->port != port) {
        check_free(strmap_remove(&h->checks, service));
        c = NULL;
    }
    if (!port)
        return;
    if (!c) {
        c = mem_alloc(sizeof *c);
        const char *slash = strchr(service, '/');
        c->ns = mem_strndup(service, (size_t)(slash - service));
        c->name = mem_strdup(slash + 1);
        c->port = port;
        c->failed = true;
        strmap_put(&h->checks, service, c);
    }
    atomic_store(&c->endpoints, local_endpoints);
    if (c->failed)
        open_port(h, c);
}
