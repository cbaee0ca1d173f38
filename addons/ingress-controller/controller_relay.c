/* Builds the relay's document (see relay.h) from the Ingresses and the translated Gateways. */
#include <string.h>
#include "common/base/mem.h"
#include "common/json/json.h"
#include "addons/ingress-controller/controller_internal.h"
#include "addons/ingress-controller/relay_routes.h"

static cJSON *gateway_ports(const struct round *r)
{
    cJSON *ports = cJSON_CreateObject();
    const cJSON *p;
    cJSON_ArrayForEach (p, json_get(r->gateway.document, "ports")) {
        json_map_set_str(ports, p->string, json_bool(p, "https", false) ? "https" : "http");
    }
    return ports;
}

cJSON *round_copy_endpoints(const struct round *r, const char *backend)
{
    cJSON *endpoints = backends_copy_endpoints(r->c->backends, backend);
    if (cJSON_IsArray(endpoints))
        return endpoints;
    cleanup_json cJSON *alias = endpoints;
    return external_addresses_get(r->c->external, json_str(alias, "external"));
}

void round_add_endpoints(const struct round *r, cJSON *document, const cJSON *backends)
{
    const cJSON *backend;
    cJSON_ArrayForEach (backend, backends)
        json_map_set(json_ensure_object(document, "endpoints"), backend->string,
                     round_copy_endpoints(r, backend->string));
}

static void add_key_pairs(const struct round *r, cJSON *document, const cJSON *port)
{
    const cJSON *listener;
    cJSON_ArrayForEach (listener, json_get(port, "listeners")) {
        const char *secret = json_str(listener->child, "secret"); /* the same for all its routes */
        const cJSON *pair = secret ? controller_key_pair(r->c, secret, NULL) : NULL;
        if (pair)
            json_map_set(json_ensure_object(document, "pairs"), secret, json_dup(pair));
    }
}

/* At the shared address, an Ingress wins over a TLSRoute for the same host. */
static void reserve_ingress_hosts(const struct round *r, const cJSON *document)
{
    cJSON *hosts = json_get(relay_find_port(document, GATEWAY_SHARED_TLS_PORT), "listeners");
    for (size_t i = 0; hosts && i < r->count; i++)
        for (size_t n = 0; n < r->ingresses[i]->location_count; n++)
            json_map_set(hosts, r->ingresses[i]->locations[n].host, cJSON_CreateTrue());
}

static void add_streams(const struct round *r, cJSON *document)
{
    const cJSON *port;
    json_set(document, "streams", json_dup(r->gateway.streams));
    round_add_endpoints(r, document, r->gateway.stream_backends);
    cJSON_ArrayForEach (port, r->gateway.streams)
        add_key_pairs(r, document, port);
    reserve_ingress_hosts(r, document);
}

bool round_configure_relay(struct round *r, const cJSON *routes, cJSON *gateway, struct error **err)
{
    struct controller *c = r->c;
    cleanup_json cJSON *document = cJSON_CreateObject();
    external_addresses_next_round(c->external);
    round_add_passthrough(r, routes, document);
    json_set(document, "blocked", json_dup(json_get(c->global.document, "block-cidrs")));
    json_set(document, "trusted", json_dup(json_get(c->global.document, "proxy-real-ip-cidr")));
    json_set_str(document, "closed", json_str(c->global.document, "closed"));
    json_map_set(document, "ports", gateway_ports(r));
    if (r->gateway.document)
        add_streams(r, document);
    round_add_backend_tls(r, routes, document, json_ensure_object(gateway, "secured"));
    if (!relay_configure(c->relay, document, err))
        return false;
    /* From the first one on: nginx stops to listen, and the connections that wait at its socket are
     * taken by the relay. */
    c->relays_tls = c->relays_tls || cJSON_GetArraySize(json_get(document, "passthrough")) > 0 ||
                    relay_find_port(document, GATEWAY_SHARED_TLS_PORT);
    if (c->relays_tls)
        relay_take_tls(c->relay, nginx_tls_listener(c->nginx, false),
                       nginx_tls_listener(c->nginx, true), c->global.proxied);
    cleanup_free char *server =
        mem_printf("%s%s", c->global.server, c->relays_tls ? "" : c->global.tls_server);
    return nginx_configure(c->nginx, c->global.http, server, err);
}
