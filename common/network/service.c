/* Turns a Service and its EndpointSlices into frontends and endpoint groups, one port and one IP
 * family at a time. A group takes the ready endpoints, narrowed by a Local traffic policy or else
 * by topology hints; only if there are none does it take terminating ones that still serve. */
#include "common/network/service.h"
#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>
#include "common/base/legacy_address.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"

static bool parse_ip(const char *text, int family, struct address *ip)
{
    return address_parse(CANONICAL_ADDRESS(text), ip) && ip->family == family;
}

const char *proxy_protocol_name(uint8_t protocol)
{
    return protocol == IPPROTO_TCP ? "tcp" : protocol == IPPROTO_UDP ? "udp" : "sctp";
}

bool proxy_endpoint_equal(const struct proxy_endpoint *a, const struct proxy_endpoint *b)
{
    return a->port == b->port && memcmp(&a->ip, &b->ip, sizeof a->ip) == 0;
}

bool proxy_endpoints_contain(const struct proxy_endpoint *endpoints, size_t count,
                             const struct proxy_endpoint *e)
{
    for (size_t i = 0; i < count; i++)
        if (proxy_endpoint_equal(&endpoints[i], e))
            return true;
    return false;
}

const struct proxy_frontend *proxy_service_find_frontend(const struct proxy_service *s,
                                                         uint8_t protocol, const struct address *ip,
                                                         uint16_t port)
{
    for (size_t i = 0; s && i < s->frontend_count; i++) {
        const struct proxy_frontend *f = &s->frontends[i];
        if (f->port == port && s->groups[f->group].protocol == protocol &&
            address_equal(&f->ip, ip))
            return f;
    }
    return NULL;
}

struct proxy_group_index proxy_group_index_new(size_t most)
{
    size_t size = 8;
    while (size < 2 * most)
        size *= 2;
    return (struct proxy_group_index){mem_alloc(size * sizeof(uint32_t)), size};
}

uint32_t *proxy_group_index_slot(const struct proxy_group_index *index, const struct proxy_group *g,
                                 const struct proxy_endpoint *e)
{
    const uint64_t golden_ratio = 0x9e3779b97f4a7c15;
    uint64_t words[2];
    memcpy(words, e->ip.bytes, sizeof words);
    uint64_t hash = (words[0] * golden_ratio + words[1] + e->port) * golden_ratio;
    size_t at = ((hash ^ hash >> 32) * golden_ratio >> 32) & (index->size - 1);
    while (index->slots[at] && !proxy_endpoint_equal(&g->endpoints[index->slots[at] - 1], e))
        at = (at + 1) & (index->size - 1);
    return &index->slots[at];
}

static void add_endpoint(struct proxy_group *g, struct proxy_endpoint e)
{
    ARRAY_GROW(g->endpoints, g->count);
    g->endpoints[g->count++] = e;
}

struct builder {
    struct proxy_service *out;
    const cJSON *service;
    struct proxy_slice *const *slices;
    size_t slice_count;
    const struct proxy_node *node;
    int family;
    int affinity_seconds;
};

/* 0 if the slice has no such port, or is of the other family. */
static uint16_t slice_port(const struct builder *b, const struct proxy_slice *slice,
                           const char *port_name, uint8_t protocol)
{
    return slice->family == b->family ? proxy_slice_port(slice, port_name, protocol) : 0;
}

/* --- the endpoints of one port --- */

struct origin {
    const struct proxy_slice *slice;
    const struct proxy_slice_endpoint *endpoint;
};

/* Each address and port number once, whatever its conditions. */
struct candidates {
    struct proxy_group all;
    struct origin *origins; /* in the same order */
};

static void candidates_clear(struct candidates *c)
{
    free(c->all.endpoints);
    free(c->origins);
}

/* Of two entries for one endpoint Kubernetes takes the first, unless the later is on this node. It
 * reads slices in any order; there we take the more usable entry. */
static bool replaces(struct origin later, struct origin earlier)
{
    const struct proxy_slice_endpoint *a = later.endpoint, *b = earlier.endpoint;
    if (later.slice == earlier.slice || a->local != b->local)
        return a->local;
    return a->ready != b->ready ? a->ready : a->serving && !b->serving;
}

static struct candidates find_candidates(const struct builder *b, const char *port_name,
                                         uint8_t protocol)
{
    size_t most = 1;
    for (size_t i = 0; i < b->slice_count; i++)
        most += b->slices[i]->endpoint_count;
    struct candidates c = {.all.endpoints = mem_alloc(most * sizeof *c.all.endpoints),
                           .origins = mem_alloc(most * sizeof *c.origins)};
    struct proxy_group_index index = proxy_group_index_new(most);
    for (size_t i = 0; i < b->slice_count; i++) {
        const struct proxy_slice *slice = b->slices[i];
        uint16_t port = slice_port(b, slice, port_name, protocol);
        for (size_t j = 0; port && j < slice->endpoint_count; j++) {
            const struct proxy_slice_endpoint *e = &slice->endpoints[j];
            struct proxy_endpoint endpoint = {e->ip, port, e->local, e->has_node};
            struct origin origin = {slice, e};
            uint32_t *slot = proxy_group_index_slot(&index, &c.all, &endpoint);
            if (!e->ip.family || (*slot && !replaces(origin, c.origins[*slot - 1])))
                continue;
            if (!*slot)
                *slot = (uint32_t)++c.all.count;
            c.all.endpoints[*slot - 1] = endpoint;
            c.origins[*slot - 1] = origin;
        }
    }
    free(index.slots);
    return c;
}

/* --- hints: endpoints meant for this node or zone
 * https://kubernetes.io/docs/concepts/services-networking/topology-aware-routing/ --- */

enum hints { HINTS_NONE, HINTS_NODE, HINTS_ZONE };

/* Hints only help when each ready endpoint has them and one of them is meant for here. */
static enum hints useful_hints(const struct builder *b, const struct candidates *c)
{
    bool nodes = true, zones = *b->node->zone != 0, this_node = false, this_zone = false;
    for (size_t i = 0; i < c->all.count && (nodes || zones); i++) {
        const struct proxy_slice_endpoint *e = c->origins[i].endpoint;
        if (!e->ready)
            continue;
        nodes = nodes && e->has_node_hints;
        zones = zones && e->zone_hints;
        this_node = this_node || e->hinted_here;
        this_zone = this_zone || (zones && proxy_slice_hints_zone(c->origins[i].slice, e, b->node->zone));
    }
    if (nodes && this_node)
        return HINTS_NODE;
    return zones && this_zone ? HINTS_ZONE : HINTS_NONE;
}

/* --- groups --- */

/* Which endpoints count: those that are ready; if there is none in the whole group, those that
 * still serve while terminating (KEP-1669). */
enum pass { PASS_READY, PASS_SERVING_TERMINATING };

static void collect_endpoints(const struct builder *b, struct proxy_group *g,
                              const struct candidates *c, bool only_local, enum pass pass)
{
    enum hints hints = only_local || pass != PASS_READY ? HINTS_NONE : useful_hints(b, c);
    for (size_t i = 0; i < c->all.count; i++) {
        const struct proxy_slice_endpoint *e = c->origins[i].endpoint;
        if (pass == PASS_READY ? !e->ready : !e->serving || !e->terminating)
            continue;
        if (only_local && !e->local) {
            g->elsewhere = true;
            continue;
        }
        if ((hints == HINTS_NODE && !e->hinted_here) ||
            (hints == HINTS_ZONE && !proxy_slice_hints_zone(c->origins[i].slice, e, b->node->zone)))
            continue;
        add_endpoint(g, c->all.endpoints[i]);
    }
}

/* Valid until the next call. */
static struct proxy_group *new_group(struct builder *b, const cJSON *port, uint8_t protocol,
                                     const char *suffix)
{
    struct proxy_service *s = b->out;
    ARRAY_GROW(s->groups, s->group_count);
    s->groups[s->group_count] = (struct proxy_group){
        .name = mem_printf("%s:%s:%s%s", s->name, json_str_or(port, "name", ""),
                           json_str_or(port, "protocol", "TCP"), suffix),
        .protocol = protocol,
    };
    return &s->groups[s->group_count++];
}

static size_t add_group(struct builder *b, const cJSON *port, uint8_t protocol,
                        const struct candidates *c, bool only_local)
{
    struct proxy_group *g = new_group(b, port, protocol, only_local ? "/local" : "");
    g->affinity_seconds = b->affinity_seconds;
    collect_endpoints(b, g, c, only_local, PASS_READY);
    if (g->count == 0)
        collect_endpoints(b, g, c, only_local, PASS_SERVING_TERMINATING);
    return b->out->group_count - 1;
}

static size_t add_serving_group(struct builder *b, const cJSON *port, const struct candidates *c)
{
    struct proxy_group *g = new_group(b, port, IPPROTO_UDP, "/serving");
    for (size_t i = 0; i < c->all.count; i++)
        if (c->origins[i].endpoint->serving)
            add_endpoint(g, c->all.endpoints[i]);
    return b->out->group_count - 1;
}

/* --- frontends --- */

static void add_frontend(struct builder *b, struct proxy_frontend f)
{
    struct proxy_service *s = b->out;
    ARRAY_GROW(s->frontends, s->frontend_count);
    s->frontends[s->frontend_count++] = f;
}

static void add_external_ips(struct builder *b, const cJSON *list, struct proxy_frontend f)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, list)
    {
        if (cJSON_IsString(item) && parse_ip(item->valuestring, b->family, &f.ip))
            add_frontend(b, f);
    }
}

/* With ipMode Proxy the load balancer itself hands connections to node ports; packets to its
 * address are not ours. */
static bool parse_virtual_ip(const struct builder *b, const cJSON *ingress, struct address *ip)
{
    return strcmp(json_str_or(ingress, "ipMode", "VIP"), "Proxy") != 0 &&
           parse_ip(json_str(ingress, "ip"), b->family, ip);
}

#define SPACES " \t\n\v\f\r"

static void read_source_ranges(const struct builder *b, struct proxy_frontend *f)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, json_path(b->service, "spec.loadBalancerSourceRanges"))
    {
        struct range r;
        int family;
        /* The API allows spaces around a range. */
        const char *text = cJSON_IsString(item) ? item->valuestring : "";
        text += strspn(text, SPACES);
        cleanup_free char *cidr = mem_strndup(text, strcspn(text, SPACES));
        if (range_of_cidr(cidr, &family, &r) && family == b->family) {
            f->firewalled = true;
            ranges_add(&f->sources, r.first, r.last);
        }
    }
    if (!b->node->ip.family || !ranges_contain(&f->sources, range_number_of(&b->node->ip)))
        return;
    /* A node that has a load balancer's address on an interface sends from that address. */
    cJSON_ArrayForEach (item, json_path(b->service, "status.loadBalancer.ingress")) {
        struct address ip;
        if (parse_virtual_ip(b, item, &ip))
            ranges_add(&f->sources, range_number_of(&ip), range_number_of(&ip));
    }
}

/* An address that lists its ports has no others. On a node's own address, this keeps a port that
 * was just added to the Service from being taken from the node before the controller allows it. */
static bool ingress_has_port(const cJSON *ingress, uint16_t number, uint8_t protocol)
{
    const cJSON *ports = json_get(ingress, "ports"), *port;
    cJSON_ArrayForEach (port, ports) {
        uint8_t listed;
        if (json_int(port, "port", 0) == number &&
            proxy_protocol_parse(json_str(port, "protocol"), &listed) && listed == protocol)
            return true;
    }
    return cJSON_GetArraySize(ports) == 0;
}

static void add_load_balancers(struct builder *b, const cJSON *ingress, struct proxy_frontend f)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, ingress)
    {
        if (!parse_virtual_ip(b, item, &f.ip))
            continue;
        if (!ingress_has_port(item, f.port, b->out->groups[f.group].protocol)) {
            b->out->has_unlisted_port = true;
            continue;
        }
        f.firewalled = false;
        f.sources = (struct ranges){0};
        read_source_ranges(b, &f);
        add_frontend(b, f);
    }
}

/* The Service's address of the family. */
static bool cluster_ip(const cJSON *service, int family, struct address *ip)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, json_path(service, "spec.clusterIPs"))
    {
        if (cJSON_IsString(item) && parse_ip(item->valuestring, family, ip))
            return true;
    }
    return parse_ip(json_str(service, "spec.clusterIP"), family, ip);
}

static void add_port(struct builder *b, const cJSON *port)
{
    const char *type = json_str_or(b->service, "spec.type", "ClusterIP"),
               *name = json_str_or(port, "name", "");
    int64_t number = json_int(port, "port", 0), node_port = json_int(port, "nodePort", 0);
    uint8_t protocol;
    if (number <= 0 || number > 65535 || !proxy_protocol_parse(json_str(port, "protocol"), &protocol))
        return;
    bool external = strcmp(type, "NodePort") == 0 || strcmp(type, "LoadBalancer") == 0;
    const cJSON *external_ips = json_path(b->service, "spec.externalIPs");
    const cJSON *ingress = json_path(b->service, "status.loadBalancer.ingress");
    bool local_inside =
        strcmp(json_str_or(b->service, "spec.internalTrafficPolicy", ""), "Local") == 0;
    bool local_outside =
        strcmp(json_str_or(b->service, "spec.externalTrafficPolicy", ""), "Local") == 0;
    bool has_outside = (external && node_port > 0) || cJSON_GetArraySize(external_ips) > 0 ||
                       cJSON_GetArraySize(ingress) > 0;

    struct candidates candidates = find_candidates(b, name, protocol);
    size_t all = SIZE_MAX, local = SIZE_MAX;
    if (!local_inside || has_outside)
        all = add_group(b, port, protocol, &candidates, false);
    if (local_inside || (has_outside && local_outside))
        local = add_group(b, port, protocol, &candidates, true);

    struct proxy_frontend f = {
        .ip = b->out->cluster_ip, .port = (uint16_t)number, .group = local_inside ? local : all};
    if (protocol == IPPROTO_UDP)
        f.serving_group = add_serving_group(b, port, &candidates);
    candidates_clear(&candidates);
    add_frontend(b, f);
    f.group = local_outside ? local : all;
    f.masquerade = !local_outside;
    /* Local is for those who come from outside and may choose their node. */
    f.has_inside = local_outside;
    f.inside_group = all;
    add_external_ips(b, external_ips, f);
    if (strcmp(type, "LoadBalancer") == 0)
        add_load_balancers(b, ingress, f);
    if (external && node_port > 0 && node_port <= 65535) {
        f.ip = (struct address){0};
        f.port = (uint16_t)node_port;
        add_frontend(b, f);
    }
}

/* The addresses that are ready on this node for any port of the slices, even for one that the
 * Service lacks. */
static size_t count_local_ready(const struct builder *b)
{
    cleanup_strmap struct strmap ports = {0}, addresses = {0};
    for (size_t i = 0; i < b->slice_count; i++) {
        for (size_t j = 0; j < b->slices[i]->port_count; j++) {
            const struct proxy_slice_port *port = &b->slices[i]->ports[j];
            cleanup_free char *key = mem_printf("%s/%d", port->name, port->protocol);
            if (strmap_has(&ports, key))
                continue;
            strmap_add(&ports, key);
            struct candidates c = find_candidates(b, port->name, port->protocol);
            char text[ADDRESS_TEXT_MAX];
            for (size_t k = 0; k < c.all.count; k++)
                if (c.origins[k].endpoint->ready && c.origins[k].endpoint->local)
                    strmap_add(&addresses, address_text(&c.all.endpoints[k].ip, text));
            candidates_clear(&c);
        }
    }
    return addresses.count;
}

struct proxy_service *proxy_service_of_slices(const cJSON *service,
                                              struct proxy_slice *const *slices, size_t slice_count,
                                              const struct proxy_node *node, int family)
{
    const char *ns = json_str(service, "metadata.namespace"),
               *name = json_str(service, "metadata.name");
    const char *type = json_str_or(service, "spec.type", "");
    const cJSON *labels = json_path(service, "metadata.labels");
    struct address ip;
    if (!ns || !name || strcmp(type, "ExternalName") == 0 || !cluster_ip(service, family, &ip) ||
        json_map_str(labels, "service.kubernetes.io/service-proxy-name"))
        return NULL;
    struct builder b = {
        .out = mem_alloc(sizeof *b.out),
        .service = service,
        .slices = slices,
        .slice_count = slice_count,
        .node = node,
        .family = family,
    };
    b.out->name = mem_printf("%s/%s", ns, name);
    b.out->cluster_ip = ip;
    if (strcmp(json_str_or(service, "spec.sessionAffinity", "None"), "ClientIP") == 0) {
        int64_t seconds =
            json_int(service, "spec.sessionAffinityConfig.clientIP.timeoutSeconds", 10800);
        b.affinity_seconds = seconds > 0 && seconds <= 86400 ? (int)seconds : 10800;
    }
    const cJSON *port;
    cJSON_ArrayForEach(port, json_path(service, "spec.ports"))
    {
        add_port(&b, port);
    }
    int64_t health = json_int(service, "spec.healthCheckNodePort", 0);
    if (strcmp(type, "LoadBalancer") == 0 && health > 0 && health <= 65535 &&
        strcmp(json_str_or(service, "spec.externalTrafficPolicy", ""), "Local") == 0) {
        b.out->health_port = (uint16_t)health;
        b.out->local_ready = count_local_ready(&b);
    }
    return b.out;
}

struct proxy_service *proxy_service_build(const cJSON *service, const cJSON *const *slices,
                                          size_t slice_count, const struct proxy_node *node,
                                          int family)
{
    cleanup_free struct proxy_slice **parsed = mem_alloc((slice_count + 1) * sizeof *parsed);
    for (size_t i = 0; i < slice_count; i++)
        parsed[i] = proxy_slice_new(slices[i], node->name);
    struct proxy_service *s =
        proxy_service_of_slices(service, parsed, slice_count, node, family);
    for (size_t i = 0; i < slice_count; i++)
        proxy_slice_free(parsed[i]);
    return s;
}

void proxy_service_free(struct proxy_service *s)
{
    if (!s)
        return;
    for (size_t i = 0; i < s->group_count; i++) {
        free(s->groups[i].name);
        free(s->groups[i].endpoints);
    }
    for (size_t i = 0; i < s->frontend_count; i++)
        ranges_clear(&s->frontends[i].sources);
    free(s->groups);
    free(s->frontends);
    free(s->name);
    free(s);
}
