/* Turns a Service and its EndpointSlices into frontends and endpoint groups, one port and one IP
 * family at a time. A group takes the ready endpoints, narrowed by a Local traffic policy or else
 * by topology hints; only if there are none does it take terminating ones that still serve. Of
 * either kind, those on avoided machines count only if there are no others. */
#include "common/network/service.h"
#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include "common/base/legacy_address.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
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

/* An external IP, or a load balancer's address. */
struct outside_address {
    struct address ip;
    enum proxy_frontend_kind kind;
    struct strmap ports; /* those that its status lists, as port_key() names them */
};

struct builder {
    struct proxy_service *out;
    const cJSON *service;
    struct proxy_slice *const *slices;
    size_t slice_count;
    const struct proxy_node *node;
    int family;
    int affinity_seconds;
    struct outside_address *addresses;
    size_t address_count;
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
        if (slice_port(b, b->slices[i], port_name, protocol))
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

/* --- avoided machines --- */

int proxy_avoided_compare(const void *left, const void *right)
{
    const struct proxy_avoided *a = left, *b = right;
    return (a->machine > b->machine) - (a->machine < b->machine);
}

static enum proxy_suspicion suspicion_of(const struct builder *b, const struct proxy_slice_endpoint *e)
{
    const struct proxy_avoided_list *list = &b->node->avoided;
    const struct proxy_avoided *found = array_search(&(struct proxy_avoided){.machine = e->machine}, list->items,
                                                     list->count, sizeof *found, proxy_avoided_compare);
    return found ? found->suspicion : SUSPICION_NONE;
}

/* Which endpoints count: those that are ready; if there is none in the whole group, those that
 * still serve while terminating (KEP-1669). */
enum pass { PASS_READY, PASS_SERVING_TERMINATING };

static bool belongs_to_pass(const struct proxy_slice_endpoint *e, enum pass pass)
{
    return pass == PASS_READY ? e->ready : e->serving && e->terminating;
}

static enum proxy_suspicion least_suspicion(const struct builder *b, const struct candidates *c, enum pass pass)
{
    enum proxy_suspicion least = SUSPICION_DOWN;
    for (size_t i = 0; i < c->all.count && least != SUSPICION_NONE; i++) {
        const struct proxy_slice_endpoint *e = c->origins[i].endpoint;
        if (belongs_to_pass(e, pass) && suspicion_of(b, e) < least)
            least = suspicion_of(b, e);
    }
    return least;
}

/* --- hints: endpoints meant for this node or zone
 * https://kubernetes.io/docs/concepts/services-networking/topology-aware-routing/ --- */

enum hints { HINTS_NONE, HINTS_NODE, HINTS_ZONE };

/* Hints only help when each ready endpoint has them and one of them is meant for here. */
static enum hints useful_hints(const struct builder *b, const struct candidates *c, enum proxy_suspicion least)
{
    bool nodes = true, zones = *b->node->zone != 0, this_node = false, this_zone = false;
    for (size_t i = 0; i < c->all.count && (nodes || zones); i++) {
        const struct proxy_slice_endpoint *e = c->origins[i].endpoint;
        if (!e->ready)
            continue;
        nodes = nodes && e->has_node_hints;
        zones = zones && e->zone_hints;
        if (suspicion_of(b, e) > least)
            continue;
        this_node = this_node || e->hinted_here;
        this_zone = this_zone || (zones && proxy_slice_hints_zone(c->origins[i].slice, e, b->node->zone));
    }
    if (nodes && this_node)
        return HINTS_NODE;
    return zones && this_zone ? HINTS_ZONE : HINTS_NONE;
}

/* --- groups --- */

static void collect_endpoints(const struct builder *b, struct proxy_group *g,
                              const struct candidates *c, bool only_local, enum pass pass)
{
    enum proxy_suspicion least = least_suspicion(b, c, pass);
    enum hints hints = only_local || pass != PASS_READY ? HINTS_NONE : useful_hints(b, c, least);
    for (size_t i = 0; i < c->all.count; i++) {
        const struct proxy_slice_endpoint *e = c->origins[i].endpoint;
        if (!belongs_to_pass(e, pass) || suspicion_of(b, e) > least)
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
    bool are_all_down = least_suspicion(b, c, PASS_READY) == SUSPICION_DOWN;
    for (size_t i = 0; i < c->all.count; i++) {
        const struct proxy_slice_endpoint *e = c->origins[i].endpoint;
        if (e->serving && (are_all_down || suspicion_of(b, e) != SUSPICION_DOWN))
            add_endpoint(g, c->all.endpoints[i]);
    }
    return b->out->group_count - 1;
}

/* --- frontends --- */

static void add_frontend(struct builder *b, struct proxy_frontend f)
{
    struct proxy_service *s = b->out;
    ARRAY_GROW(s->frontends, s->frontend_count);
    s->frontends[s->frontend_count++] = f;
}

static struct outside_address *add_address(struct builder *b, const struct address *ip,
                                           enum proxy_frontend_kind kind)
{
    ARRAY_GROW(b->addresses, b->address_count);
    b->addresses[b->address_count] = (struct outside_address){.ip = *ip, .kind = kind};
    return &b->addresses[b->address_count++];
}

enum { PORT_KEY_SIZE = 32 };

static const char *port_key(uint8_t protocol, int64_t number, char out[PORT_KEY_SIZE])
{
    snprintf(out, PORT_KEY_SIZE, "%d/%lld", protocol, (long long)number);
    return out;
}

/* With ipMode Proxy the load balancer itself hands connections to node ports; packets to its
 * address are not ours. */
static bool parse_virtual_ip(const struct builder *b, const cJSON *ingress, struct address *ip)
{
    return strcmp(json_str_or(ingress, "ipMode", "VIP"), "Proxy") != 0 &&
           parse_ip(json_str(ingress, "ip"), b->family, ip);
}

static void read_outside_addresses(struct builder *b, bool is_load_balancer)
{
    const cJSON *item, *port;
    struct address ip;
    cJSON_ArrayForEach (item, json_path(b->service, "spec.externalIPs"))
        if (cJSON_IsString(item) && parse_ip(item->valuestring, b->family, &ip))
            add_address(b, &ip, FRONTEND_EXTERNAL_IP);
    cJSON_ArrayForEach (item, json_path(b->service, "status.loadBalancer.ingress")) {
        if (!is_load_balancer || !parse_virtual_ip(b, item, &ip))
            continue;
        struct outside_address *address = add_address(b, &ip, FRONTEND_LOAD_BALANCER);
        cJSON_ArrayForEach (port, json_get(item, "ports")) {
            char key[PORT_KEY_SIZE];
            uint8_t protocol = 0;
            proxy_protocol_parse(json_str(port, "protocol"), &protocol);
            strmap_add(&address->ports, port_key(protocol, json_int(port, "port", 0), key));
        }
    }
}

#define SPACES " \t\n\v\f\r"

static void read_source_ranges(const struct builder *b)
{
    struct ranges *sources = &b->out->sources;
    const cJSON *item;
    cJSON_ArrayForEach (item, json_path(b->service, "spec.loadBalancerSourceRanges")) {
        struct range r;
        int family;
        /* The API allows spaces around a range. */
        const char *text = cJSON_IsString(item) ? item->valuestring : "";
        text += strspn(text, SPACES);
        cleanup_free char *cidr = mem_strndup(text, strcspn(text, SPACES));
        if (range_of_cidr(cidr, &family, &r) && family == b->family)
            ranges_collect(sources, r.first, r.last);
    }
    ranges_sort(sources);
    if (!b->node->ip.family || !ranges_contain(sources, range_number_of(&b->node->ip)))
        return;
    /* A node that has a load balancer's address on an interface sends from that address. */
    for (size_t i = 0; i < b->address_count; i++) {
        range_number ip = range_number_of(&b->addresses[i].ip);
        if (b->addresses[i].kind == FRONTEND_LOAD_BALANCER)
            ranges_collect(sources, ip, ip);
    }
    ranges_sort(sources);
}

/* An address that lists its ports has no others. On a node's own address, this keeps a port that
 * was just added to the Service from being taken from the node before the controller allows it. */
static void add_outside_frontends(struct builder *b, struct proxy_frontend f)
{
    char key[PORT_KEY_SIZE];
    port_key(b->out->groups[f.group].protocol, f.port, key);
    for (size_t i = 0; i < b->address_count; i++) {
        const struct outside_address *address = &b->addresses[i];
        if (address->ports.count && !strmap_has(&address->ports, key)) {
            b->out->has_unlisted_port = true;
            continue;
        }
        f.ip = address->ip;
        f.kind = address->kind;
        f.firewalled = f.kind == FRONTEND_LOAD_BALANCER && b->out->sources.count > 0;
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
    bool local_inside =
        strcmp(json_str_or(b->service, "spec.internalTrafficPolicy", ""), "Local") == 0;
    bool local_outside =
        strcmp(json_str_or(b->service, "spec.externalTrafficPolicy", ""), "Local") == 0;
    bool has_outside = (external && node_port > 0) || b->address_count > 0;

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
    if (!has_outside)
        return;
    f.group = local_outside ? local : all;
    f.masquerade = !local_outside;
    /* Local is for those who come from outside and may choose their node. */
    f.has_inside = local_outside;
    f.inside_group = all;
    add_outside_frontends(b, f);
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
    cleanup_strmap struct strmap ready = {0};
    for (size_t i = 0; i < b->slice_count; i++) {
        const struct proxy_slice *slice = b->slices[i];
        cleanup_strmap struct strmap seen = {0};
        /* Backwards, because the last local entry for an address counts: see replaces(). */
        for (size_t j = slice->endpoint_count; slice->port_count && j-- > 0;) {
            const struct proxy_slice_endpoint *e = &slice->endpoints[j];
            char text[ADDRESS_TEXT_MAX];
            if (e->local && e->ip.family == b->family &&
                strmap_add(&seen, address_text(&e->ip, text)) && e->ready)
                strmap_add(&ready, text);
        }
    }
    return ready.count;
}

/* The work of building the frontends and groups, in the unit of PROXY_SERVICE_SIZE_MAX. */
static size_t estimate_size(const struct builder *b)
{
    enum { SLICE_LOOKUPS_PER_ENTRY = 10 };
    size_t ports = (size_t)cJSON_GetArraySize(json_path(b->service, "spec.ports"));
    size_t size = ports * (1 + b->address_count) + ports * b->slice_count / SLICE_LOOKUPS_PER_ENTRY;
    for (size_t i = 0; i < b->slice_count; i++) {
        const struct proxy_slice *slice = b->slices[i];
        if (slice->family == b->family)
            size += (slice->port_count < ports ? slice->port_count : ports) * slice->endpoint_count;
    }
    return size;
}

static void add_ports(struct builder *b, bool is_load_balancer)
{
    read_outside_addresses(b, is_load_balancer);
    size_t size = estimate_size(b);
    if (size > PROXY_SERVICE_SIZE_MAX) {
        b->out->refused_size = size;
    } else {
        read_source_ranges(b);
        const cJSON *port;
        cJSON_ArrayForEach (port, json_path(b->service, "spec.ports"))
            add_port(b, port);
    }
    for (size_t i = 0; i < b->address_count; i++)
        strmap_clear(&b->addresses[i].ports, NULL);
    free(b->addresses);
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
    add_ports(&b, strcmp(type, "LoadBalancer") == 0);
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
    ranges_clear(&s->sources);
    free(s->groups);
    free(s->frontends);
    free(s->name);
    free(s);
}
