/* Builds the table of TLSRoutes, TCPRoutes and UDPRoutes (gateway_outcome.streams). Of several
 * routes for one listener and host, the oldest gets all the traffic. */
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/ingress/gateway_internal.h"
#include "common/ingress/model.h"
#include "common/json/json.h"

static cJSON *find_port(const struct translation *t, int port)
{
    cleanup_free char *key = mem_printf("%d", port);
    return json_get(t->out->streams, key);
}

static cJSON *ensure_listeners(struct translation *t, int port, const char *protocol)
{
    cleanup_free char *key = mem_printf("%d", port);
    cJSON *entry = json_ensure_object(t->out->streams, key);
    json_set_str(entry, "protocol", protocol);
    return json_ensure_object(entry, "listeners");
}

static void add_listeners(struct translation *t, const struct gateway *g)
{
    for (const struct listener *l = g->listeners; l < g->listeners + g->count; l++)
        if (l->own_port && listener_serves(l) && !listener_serves_http(l))
            json_map_set(ensure_listeners(t, l->own_port, json_str(l->json, "protocol")), l->host,
                         cJSON_CreateObject());
    for (const struct listener *l = g->listeners; l < g->listeners + g->count; l++)
        if (listener_serves_http(l) && find_port(t, l->own_port))
            json_map_set(json_get(find_port(t, l->own_port), "listeners"), l->host,
                         cJSON_CreateTrue());
}

static cJSON *make_route(struct translation *t, const struct route_entry *e)
{
    cJSON *route = cJSON_CreateObject(), *backends = cJSON_AddArrayToObject(route, "backends");
    const char *suffix = e->listener->protocol == PROTOCOL_UDP ? MODEL_UDP_SUFFIX : "";
    json_set_str(route, "secret", e->listener->secret);
    json_set_str(route, "identity", e->listener->of->identity);
    if (!json_bool(e->listener->clients, "optional", false))
        json_set_str(route, "clientCA", json_str(e->listener->clients, "authority"));
    for (size_t i = 0; i < e->rules->count; i++) {
        const cJSON *ref;
        cJSON_ArrayForEach (ref, json_get(e->rules->rules[i].document, "backends")) {
            cJSON *backend = cJSON_CreateObject();
            cJSON_AddItemToArray(backends, backend);
            json_set_int(backend, "weight", json_number_int(ref->child->next));
            if (!*ref->child->valuestring)
                continue;
            cleanup_free char *key = mem_printf("%s%s", ref->child->valuestring, suffix);
            json_set_str(backend, "name", key);
            json_map_set(t->out->backends, key, cJSON_CreateTrue());
            json_map_set(t->out->stream_backends, key, cJSON_CreateTrue());
        }
    }
    return route;
}

static bool is_on_shared_tls_port(const struct route_entry *e)
{
    return listener_serves(e->listener) && listener_is_shared(e->listener) &&
           e->listener->port == GATEWAY_SHARED_TLS_PORT && *e->host;
}

/* A route may also have attached to a less specific listener, which never gets this host. */
static bool is_most_specific(const struct route_entry *e)
{
    const struct gateway *g = e->listener->of;
    for (const struct listener *l = g->listeners; l < g->listeners + g->count; l++) {
        cleanup_free char *narrower = gateway_host_both(l->host, e->listener->host),
                          *covered = gateway_host_both(l->host, e->host);
        if (listeners_share_port(l, e->listener) && narrower &&
            !same_text(narrower, e->listener->host) && covered && same_text(covered, e->host))
            return false;
    }
    return true;
}

/* At the shared address, a host belongs to its oldest route, which may be one that nginx serves. */
static void add_shared_hosts(struct translation *t)
{
    cJSON *listeners = ensure_listeners(t, GATEWAY_SHARED_TLS_PORT, "TLS");
    for (size_t i = 0; i < t->entry_count; i++) {
        const struct route_entry *e = &t->entries[i];
        if (!is_on_shared_tls_port(e) || json_get(listeners, e->host) || !is_most_specific(e))
            continue;
        if (e->listener->https)
            json_map_set(listeners, e->host, cJSON_CreateTrue());
        else
            json_map_set(cJSON_AddObjectToObject(listeners, e->host), e->host, make_route(t, e));
    }
}

void fill_streams(struct translation *t)
{
    bool uses_shared_port = false;
    for (size_t i = 0; i < t->gateway_count; i++)
        add_listeners(t, &t->gateways[i]);
    for (size_t i = 0; i < t->entry_count; i++) {
        const struct route_entry *e = &t->entries[i];
        const struct listener *l = e->listener;
        if (!listener_serves(l) || listener_serves_http(l))
            continue;
        cJSON *hosts = json_get(json_get(find_port(t, l->own_port), "listeners"), l->host);
        if (cJSON_IsObject(hosts) && !json_get(hosts, e->host))
            json_map_set(hosts, e->host, make_route(t, e));
        uses_shared_port = uses_shared_port || is_on_shared_tls_port(e);
    }
    if (uses_shared_port)
        add_shared_hosts(t);
}
