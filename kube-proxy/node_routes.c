#include "kube-proxy/node_routes.h"
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include "common/json.h"
#include "common/log.h"
#include "common/mem.h"
#include "kube-proxy/settings.h"

static void add_route(struct route_list *l, struct route route)
{
    ARRAY_GROW(l->items, l->count);
    l->items[l->count++] = route;
}

void route_list_clear(struct route_list *l)
{
    free(l->items);
    *l = (struct route_list){0};
}

static void route_to_pods(struct route_list *l, int family, const cJSON *node, const char *pod_cidr,
                          const struct cidr_range *pods)
{
    struct route r = {.network_prefix = pods->prefix};
    if (address_parse_cidr(pod_cidr, &r.destination, &r.prefix) && r.destination.family == family &&
        node_address(node, "InternalIP", family, &r.gateway))
        add_route(l, r);
}

/* The address that this host has for a node: hosts of the control plane need not be nodes
 * themselves. */
static bool address_towards(const cJSON *node, int family, struct address *out)
{
    struct address to;
    if (!node_address(node, "InternalIP", family, &to))
        return false;
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } a = {.any.sa_family = (sa_family_t)family};
    bool v4 = family == AF_INET;
    void *bytes = v4 ? (void *)&a.v4.sin_addr : (void *)&a.v6.sin6_addr;
    size_t size = v4 ? sizeof a.v4.sin_addr : sizeof a.v6.sin6_addr;
    socklen_t len = v4 ? sizeof a.v4 : sizeof a.v6;
    *(v4 ? &a.v4.sin_port : &a.v6.sin6_port) = htons(9); /* nothing is sent */
    memcpy(bytes, to.bytes, size);
    cleanup_close int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || connect(fd, &a.any, len) != 0 || getsockname(fd, &a.any, &len) != 0)
        return false;
    *out = (struct address){.family = (uint8_t)family};
    memcpy(out->bytes, bytes, size);
    return true;
}

void node_routes_add(struct route_list *l, int family, const cJSON *const *nodes, size_t count,
                     const char *self, const struct cidr_range *pods,
                     const struct service_ranges *services)
{
    struct address own = {0};
    bool is_node = false;
    for (size_t i = 0; i < count; i++) {
        const cJSON *cidrs = json_path(nodes[i], "spec.podCIDRs"), *cidr;
        if (strcmp(json_str_or(nodes[i], "metadata.name", ""), self) == 0) {
            is_node = true;
            node_address(nodes[i], "InternalIP", family, &own);
            continue;
        }
        cJSON_ArrayForEach (cidr, cidrs) {
            if (cJSON_IsString(cidr))
                route_to_pods(l, family, nodes[i], cidr->valuestring, pods);
        }
        if (cJSON_GetArraySize(cidrs) == 0)
            route_to_pods(l, family, nodes[i], json_str(nodes[i], "spec.podCIDR"), pods);
    }
    if (!is_node && count > 0)
        address_towards(nodes[0], family, &own);
    for (size_t i = 0; own.family == family && i < services->count; i++)
        add_route(l, (struct route){.source = own,
                                    .destination = services->items[i].start,
                                    .prefix = services->items[i].prefix});
}

struct node_routes {
    struct routes *kernel;
    char *unreachable; /* as the log was told */
};

struct node_routes *node_routes_new(struct error **err)
{
    struct routes *kernel = routes_new(err);
    if (!kernel)
        return NULL;
    struct node_routes *r = mem_alloc(sizeof *r);
    *r = (struct node_routes){kernel, mem_strdup("")};
    return r;
}

void node_routes_free(struct node_routes *r)
{
    if (!r)
        return;
    routes_free(r->kernel);
    free(r->unreachable);
    free(r);
}

/* Only the network's own routers know the way to pods of nodes that are no neighbours. */
static void tell_unreachable(struct node_routes *r, const char *routes)
{
    if (strcmp(routes, r->unreachable) == 0)
        return;
    if (*routes)
        log_warn("No routes to pods of nodes in other subnets: the network's routers must know the "
                 "way",
                 "routes", routes);
    free(r->unreachable);
    r->unreachable = mem_strdup(routes);
}

bool node_routes_program(struct node_routes *r, const struct route_list *wanted)
{
    cleanup_error struct error *err = NULL;
    cleanup_buf struct buf unreachable = {0};
    bool ok = routes_sync(r->kernel, wanted->items, wanted->count, &unreachable, &err);
    if (!ok)
        log_error("Could not program the routes", "err", error_message(err));
    tell_unreachable(r, buf_str(&unreachable));
    return ok;
}
