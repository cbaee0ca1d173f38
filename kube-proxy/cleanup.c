#include "kube-proxy/cleanup.h"
#include <string.h>
#include "common/linux/host_port_tables.h"
#include "common/base/mem.h"
#include "common/linux/pod_bridge.h"
#include "common/linux/pod_routing.h"
#include "kube-proxy/pod-network/cni_config.h"
#include "kube-proxy/services/localhost_routing.h"
#include "kube-proxy/network_agent.h"
#include "kube-proxy/kernel/nft.h"
#include "kube-proxy/kernel/table_query.h"
#include "common/network/policy.h"
#include "kube-proxy/pod-network/route.h"
#include "kube-proxy/rules_options.h"
#include "kube-proxy/pod-network/vxlan.h"
#include "kube-proxy/pod-network/wireguard.h"

static bool remove_tables(struct error **err)
{
    static const char *const tables[] = {
        "ip " RULES_TABLE, "ip6 " RULES_TABLE,   "ip " HOST_PORTS_TABLE,   "ip6 " HOST_PORTS_TABLE,
        POLICY_TABLE,      "inet " TUNNEL_TABLE, "inet " MASQUERADE_TABLE,
    };
    cleanup_buf struct buf commands = {0};
    for (size_t i = 0; i < ARRAY_LEN(tables); i++)
        nft_print_removal(&commands, tables[i]);
    if (table_handle(AF_BRIDGE, POLICY_TABLE_NAME)) /* not every kernel has this family */
        nft_print_removal(&commands, POLICY_PORT_TABLE);
    pod_routing_print_changes(&commands, NULL);
    struct nft *nft = nft_new(err);
    bool ok = nft && nft_run(nft, buf_str(&commands), err);
    nft_free(nft);
    return ok;
}

static bool remove_routes(struct error **err)
{
    cleanup_buf struct buf unreachable = {0};
    struct routes *routes = routes_new(err);
    bool ok = routes && routes_sync(routes, NULL, 0, &unreachable, err);
    routes_free(routes);
    return ok;
}

/* Other plugins call their bridge cni0 too, so the name alone proves nothing. A bridge of an
 * earlier release has no alias, and is known by the configuration. */
static bool is_our_bridge(const struct link *link, const struct cni_network *network)
{
    return strcmp(link->kind, "bridge") == 0 &&
           (strcmp(link->alias, LINK_BRIDGE_ALIAS) == 0 ||
            (network->bridge && strcmp(link->name, network->bridge) == 0));
}

static bool is_our_port(const struct link *link, const struct link_list *links,
                        const struct cni_network *network)
{
    if (!pod_bridge_is_port(link))
        return false;
    for (size_t i = 0; i < links->count; i++)
        if (links->items[i].index == link->master)
            return is_our_bridge(&links->items[i], network);
    return false;
}

static bool remove_links(const char *cni_conf_dir, struct error **err)
{
    cleanup_cni_network struct cni_network network = {0};
    cleanup_netlink struct netlink n = {0};
    struct link_list links;
    cni_network_read(cni_conf_dir, &network);
    if (!netlink_open(&n, NETLINK_ROUTE, err) || !link_list_all(&n, &links, err))
        return false;
    bool ok = link_delete(&n, VXLAN_DEVICE, err);
    ok &= link_delete(&n, WIREGUARD_DEVICE, ok ? err : NULL);
    /* Ports go first: if this is interrupted, their bridge still identifies the others. */
    for (size_t i = 0; i < links.count; i++)
        if (is_our_port(&links.items[i], &links, &network))
            ok &= link_delete(&n, links.items[i].name, ok ? err : NULL);
    for (size_t i = 0; i < links.count; i++)
        if (is_our_bridge(&links.items[i], &network))
            ok &= link_delete(&n, links.items[i].name, ok ? err : NULL);
    free(links.items);
    return ok;
}

bool cleanup_node_network(const char *cni_conf_dir, struct error **err)
{
    /* The tables go last, because they protect the node while the interfaces exist. */
    bool ok = remove_links(cni_conf_dir, err);
    ok &= remove_routes(ok ? err : NULL);
    localhost_routing_undo();
    ok &= remove_tables(ok ? err : NULL);
    return ok;
}
