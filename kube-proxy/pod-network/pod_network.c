#include "kube-proxy/pod-network/pod_network.h"
#include <string.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "kube-proxy/kernel/table_query.h"
#include "kube-proxy/pod-network/wireguard.h"
#include "kube-proxy/report.h"

struct pod_network {
    struct nft *nft;
    struct netlink netlink;
    struct routes *routes;
    struct buf table;       /* the last transaction that succeeded */
    bool has_table;         /* that transaction made a table */
    uint64_t table_handle;  /* after that transaction */
    struct buf unreachable; /* as it was last logged */
};

struct pod_network *pod_network_new(struct nft *nft, struct error **err)
{
    struct pod_network *p = mem_alloc(sizeof *p);
    p->nft = nft;
    p->routes = routes_new(err);
    if (p->routes && netlink_open(&p->netlink, NETLINK_ROUTE, err))
        return p;
    pod_network_free(p);
    return NULL;
}

void pod_network_free(struct pod_network *p)
{
    if (!p)
        return;
    routes_free(p->routes);
    netlink_close(&p->netlink);
    buf_free(&p->table);
    buf_free(&p->unreachable);
    free(p);
}

bool pod_network_has_rules(const struct pod_network *p)
{
    return table_handle(AF_UNSPEC, TUNNEL_TABLE) == p->table_handle &&
           (!p->has_table || table_has_rules(AF_UNSPEC, TUNNEL_TABLE, TUNNEL_CHAIN));
}

static bool run_table_commands(struct pod_network *p, const char *commands, bool has_table,
                               struct error **err)
{
    if (strcmp(commands, buf_str(&p->table)) == 0 && pod_network_has_rules(p))
        return true;
    if (!nft_run(p->nft, commands, err))
        return false;
    buf_clear(&p->table);
    buf_adds(&p->table, commands);
    p->has_table = has_table;
    p->table_handle = table_handle(AF_UNSPEC, TUNNEL_TABLE);
    return true;
}

static bool program_table(struct pod_network *p, const struct tunnel *tunnel,
                          const struct route_list *routes, struct error **err)
{
    cleanup_buf struct buf commands = {0};
    vxlan_print_table(tunnel, routes, &commands);
    return run_table_commands(p, buf_str(&commands), tunnel->local.family != 0, err);
}

/* The table comes before the device: it keeps pod traffic off the network even if the device fails.
 */
static bool program_wireguard(struct pod_network *p, const struct tunnel *tunnel,
                              struct route_list *routes, struct error **err)
{
    cleanup_buf struct buf commands = {0};
    wireguard_print_table(tunnel, &commands);
    return link_delete(&p->netlink, VXLAN_DEVICE, err) &&
           run_table_commands(p, buf_str(&commands), true, err) &&
           wireguard_sync(&p->netlink, tunnel, routes, err);
}

static bool uses_tunnel(const struct route_list *routes)
{
    for (size_t i = 0; i < routes->count; i++)
        if (routes->items[i].tunnel_peer.family)
            return true;
    return false;
}

static bool program_vxlan(struct pod_network *p, struct tunnel *tunnel, struct route_list *routes,
                          struct error **err)
{
    if (!link_delete(&p->netlink, WIREGUARD_DEVICE, err))
        return false;
    if (uses_tunnel(routes) && !routes_omit_foreign(p->routes, routes, err))
        return false;
    /* The table guards the UDP port, so it comes before the device and goes after it. */
    if (uses_tunnel(routes))
        return program_table(p, tunnel, routes, err) &&
               vxlan_sync(&p->netlink, tunnel, routes, err);
    *tunnel = (struct tunnel){0};
    return vxlan_sync(&p->netlink, tunnel, routes, err) && program_table(p, tunnel, routes, err);
}

static void drop_routes_without_device(struct route_list *routes)
{
    size_t kept = 0;
    for (size_t i = 0; i < routes->count; i++)
        if (!routes->items[i].tunnel_peer.family || routes->items[i].interface)
            routes->items[kept++] = routes->items[i];
    routes->count = kept;
}

static void report_unreachable(struct pod_network *p, const char *routes)
{
    if (strcmp(routes, buf_str(&p->unreachable)) == 0)
        return;
    if (*routes)
        log_warn("No routes to the pods of nodes that are not on this machine's links. Either the "
                 "network is down, or its routers must know these routes",
                 "routes", routes);
    buf_clear(&p->unreachable);
    buf_adds(&p->unreachable, routes);
}

bool pod_network_program(struct pod_network *p, const struct topology *t)
{
    struct route_list routes;
    struct tunnel tunnel;
    cleanup_error struct error *tunnel_error = NULL, *routes_error = NULL;
    cleanup_buf struct buf unreachable = {0};
    node_routes_plan(&p->netlink, t, &routes, &tunnel);
    bool encrypts = settings_backend(t->settings) == BACKEND_WIREGUARD;
    if (encrypts ? !program_wireguard(p, &tunnel, &routes, &tunnel_error)
                 : !program_vxlan(p, &tunnel, &routes, &tunnel_error)) {
        log_error(encrypts ? "Could not set up WireGuard" : "Could not set up the VXLAN tunnel",
                  "err", error_message(tunnel_error));
        drop_routes_without_device(&routes);
    }
    if (!routes_sync(p->routes, routes.items, routes.count, &unreachable, &routes_error))
        log_error("Could not program the routes", "err", error_message(routes_error));
    report_unreachable(p, buf_str(&unreachable));
    report_result(REPORT_POD_NETWORK, tunnel_error ? tunnel_error : routes_error);
    route_list_clear(&routes);
    return !tunnel_error && !routes_error;
}
