#include "kube-proxy/policy/pod_ports.h"
#include <errno.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/pod_bridge.h"

struct peer_query {
    unsigned index;
    struct pod_port *port;
};

static struct address read_address(const struct nlmsghdr *h, uint16_t type)
{
    const struct ifaddrmsg *info = mnl_nlmsg_get_payload(h);
    const struct nlattr *a;
    mnl_attr_for_each(a, h, sizeof *info)
    {
        if (mnl_attr_get_type(a) == type)
            return address_from_bytes(info->ifa_family, mnl_attr_get_payload(a));
    }
    return (struct address){0};
}

/* The kernel lists the oldest IPv4 address first, and the oldest IPv6 address of a scope last. */
static int on_address(const struct nlmsghdr *h, void *data)
{
    const struct peer_query *query = data;
    const struct ifaddrmsg *info = mnl_nlmsg_get_payload(h);
    struct pod_port *port = query->port;
    if (info->ifa_index != query->index)
        return MNL_CB_OK;
    if (info->ifa_family == AF_INET && !port->ipv4.family) {
        port->ipv4 = read_address(h, IFA_LOCAL);
        port->broadcast = read_address(h, IFA_BROADCAST);
    } else if (info->ifa_family == AF_INET6) {
        *(info->ifa_scope == RT_SCOPE_LINK ? &port->link_local : &port->ipv6) =
            read_address(h, IFA_ADDRESS);
    }
    return MNL_CB_OK;
}

/* The address that the kernel adds when it notices the carrier (RFC 4291, appendix A). */
static struct address derive_link_local(const link_mac mac)
{
    return (struct address){
        AF_INET6,
        {0xfe, 0x80, [8] = mac[0] ^ 2, mac[1], mac[2], 0xff, 0xfe, mac[3], mac[4], mac[5]}};
}

/* On failure errno is set. */
static bool read_peer(struct netlink *n, const struct link *link, struct pod_port *port)
{
    struct link peer;
    if (!link_find_peer(n, link, &peer))
        return false;
    memcpy(port->mac, peer.mac, sizeof port->mac);
    port->link_local = derive_link_local(peer.mac);
    struct netlink_request m;
    netlink_request_begin(&m, RTM_GETADDR, NLM_F_DUMP, sizeof(struct ifaddrmsg));
    mnl_attr_put_u32(m.header, IFA_TARGET_NETNSID, (uint32_t)link->peer_namespace);
    return netlink_list(n, m.header, on_address, &(struct peer_query){link->peer, port});
}

static bool update_port(struct netlink *n, const struct link *link, struct pod_port *port,
                        struct error **err)
{
    if (port->is_settled)
        return true;
    struct link bridge;
    *port = (struct pod_port){.index = link->index};
    if (link->master && link_find_index(n, link->master, &bridge) &&
        same_text(bridge.kind, "bridge"))
        memcpy(port->bridge, bridge.name, sizeof port->bridge);
    /* The namespace may be going away, or belong to another user. */
    if (read_peer(n, link, port) || errno == EINVAL || errno == ENODEV || errno == EACCES)
        return true;
    error_set_errno(err, errno, "reading the addresses behind %s", link->name);
    return false;
}

bool pod_ports_update(struct strmap *ports, struct error **err)
{
    cleanup_netlink struct netlink n = {0};
    struct link_list links;
    if (!netlink_open(&n, NETLINK_ROUTE, err))
        return false;
    /* Without this option, the kernel would list the node's own addresses. */
    if (mnl_socket_setsockopt(n.socket, NETLINK_GET_STRICT_CHK, &(int){1}, sizeof(int)) < 0) {
        error_set_errno(err, errno, "enabling NETLINK_GET_STRICT_CHK");
        return false;
    }
    if (!link_list_all(&n, &links, err))
        return false;
    struct strmap now = {0};
    bool ok = true;
    for (size_t i = 0; i < links.count; i++) {
        const struct link *link = &links.items[i];
        cleanup_free char *key = mem_printf("%u", link->index);
        /* A port that has lost its bridge is about to be attached again. */
        bool is_port = link->master || pod_bridge_is_port(link) || strmap_has(ports, key);
        if (!is_port || !link->peer || !same_text(link->kind, "veth"))
            continue;
        struct pod_port *port = strmap_remove(ports, key);
        if (!port)
            port = mem_alloc(sizeof *port);
        strmap_put(&now, key, port);
        ok = ok && update_port(&n, link, port, err);
        memcpy(port->name, link->name, sizeof port->name);
    }
    free(links.items);
    strmap_clear(ports, free);
    *ports = now;
    return ok;
}

void pod_ports_pin_addresses(const struct strmap *ports)
{
    cleanup_netlink struct netlink n = {0};
    if (!netlink_open(&n, NETLINK_ROUTE, NULL))
        return;
    STRMAP_EACH (h, ports) {
        const struct pod_port *port = h->value;
        if (!port->is_settled)
            continue;
        struct netlink_request m;
        struct ndmsg *entry = netlink_request_begin(
            &m, RTM_NEWNEIGH, NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE, sizeof *entry);
        *entry = (struct ndmsg){.ndm_family = AF_BRIDGE,
                                .ndm_ifindex = (int)port->index,
                                .ndm_state = NUD_NOARP,
                                .ndm_flags = NTF_MASTER | NTF_STICKY};
        mnl_attr_put(m.header, NDA_LLADDR, sizeof port->mac, port->mac);
        if (!netlink_exchange(&n, m.header, NULL, NULL))
            log_debug(2, "Could not pin a MAC address", "port", h->key, "err", strerror(errno));
    }
}
