/* The rtnetlink requests for the bridge, veth pairs, addresses and routes. Each is built with
 * libmnl in a buffer on the stack, and the kernel's answer is awaited. Ensuring the bridge, adding
 * an address and deleting an interface may be repeated; a veth pair or a default route that exists
 * already is an error. */
#include "common/linux/netlink_link.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/if_addr.h>
#include <linux/if_bridge.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/text.h"

/* 0 leaves the choice to the kernel. A node whose address is on lo has a larger MTU than an
 * Ethernet link can have. */
static void put_mtu(struct nlmsghdr *header, uint32_t mtu)
{
    if (mtu)
        mnl_attr_put_u32(header, IFLA_MTU, mtu < UINT16_MAX ? mtu : UINT16_MAX);
}

static void copy_name(const struct nlattr *a, char out[LINK_NAME_MAX])
{
    snprintf(out, LINK_NAME_MAX, "%.*s", (int)mnl_attr_get_payload_len(a), mnl_attr_get_str(a));
}

static void read_kind(const struct nlattr *info, struct link *out)
{
    const struct nlattr *a;
    mnl_attr_for_each_nested(a, info)
    {
        if (mnl_attr_get_type(a) == IFLA_INFO_KIND)
            copy_name(a, out->kind);
    }
}

static int on_link(const struct nlmsghdr *h, void *data)
{
    struct link *out = data;
    const struct ifinfomsg *info = mnl_nlmsg_get_payload(h);
    out->index = (unsigned)info->ifi_index;
    out->up = info->ifi_flags & IFF_UP;
    out->ethernet =
        info->ifi_type == ARPHRD_ETHER && !(info->ifi_flags & (IFF_NOARP | IFF_POINTOPOINT));
    bool leaves_namespace = false;
    const struct nlattr *a;
    mnl_attr_for_each(a, h, sizeof *info)
    {
        leaves_namespace |= mnl_attr_get_type(a) == IFLA_LINK_NETNSID;
        if (mnl_attr_get_type(a) == IFLA_ADDRESS && mnl_attr_get_payload_len(a) == sizeof out->mac)
            memcpy(out->mac, mnl_attr_get_payload(a), sizeof out->mac);
        else if (mnl_attr_get_type(a) == IFLA_MASTER &&
                 mnl_attr_get_payload_len(a) == sizeof(uint32_t))
            out->master = mnl_attr_get_u32(a);
        else if (mnl_attr_get_type(a) == IFLA_MTU)
            out->mtu = mnl_attr_get_u32(a);
        else if (mnl_attr_get_type(a) == IFLA_GROUP)
            out->group = mnl_attr_get_u32(a);
        else if (mnl_attr_get_type(a) == IFLA_IFNAME)
            copy_name(a, out->name);
        else if (mnl_attr_get_type(a) == IFLA_IFALIAS)
            copy_name(a, out->alias);
        else if (mnl_attr_get_type(a) == IFLA_LINKINFO)
            read_kind(a, out);
        else if (mnl_attr_get_type(a) == IFLA_LINK)
            out->peer = mnl_attr_get_u32(a);
        else if (mnl_attr_get_type(a) == IFLA_LINK_NETNSID)
            out->peer_namespace = (int32_t)mnl_attr_get_u32(a);
    }
    if (!leaves_namespace)
        out->peer = 0;
    return MNL_CB_OK;
}

bool link_find(struct netlink *n, const char *name, struct link *out, struct error **err)
{
    struct netlink_request m;
    *out = (struct link){0};
    netlink_request_begin(&m, RTM_GETLINK, NLM_F_ACK, sizeof(struct ifinfomsg));
    mnl_attr_put_strz(m.header, IFLA_IFNAME, name);
    if (netlink_exchange(n, m.header, on_link, out) || errno == ENODEV)
        return true;
    error_set_errno(err, errno, "looking for interface %s", name);
    return false;
}

bool link_find_index(struct netlink *n, unsigned index, struct link *out)
{
    struct netlink_request m;
    *out = (struct link){0};
    struct ifinfomsg *info = netlink_request_begin(&m, RTM_GETLINK, NLM_F_ACK, sizeof *info);
    info->ifi_index = (int)index;
    return netlink_exchange(n, m.header, on_link, out);
}

bool link_find_peer(struct netlink *n, const struct link *link, struct link *out)
{
    struct netlink_request m;
    *out = (struct link){0};
    struct ifinfomsg *info = netlink_request_begin(&m, RTM_GETLINK, NLM_F_ACK, sizeof *info);
    info->ifi_index = (int)link->peer;
    mnl_attr_put_u32(m.header, IFLA_TARGET_NETNSID, (uint32_t)link->peer_namespace);
    return netlink_exchange(n, m.header, on_link, out);
}

static int on_listed_link(const struct nlmsghdr *h, void *data)
{
    struct link_list *list = data;
    ARRAY_GROW(list->items, list->count);
    list->items[list->count] = (struct link){0};
    return on_link(h, &list->items[list->count++]);
}

bool link_list_all(struct netlink *n, struct link_list *out, struct error **err)
{
    struct netlink_request m;
    *out = (struct link_list){0};
    netlink_request_begin(&m, RTM_GETLINK, NLM_F_DUMP, sizeof(struct ifinfomsg));
    if (netlink_list(n, m.header, on_listed_link, out))
        return true;
    error_set_errno(err, errno, "listing interfaces");
    free(out->items);
    *out = (struct link_list){0};
    return false;
}

/* The kernel ignores an alias in the request that creates an interface. */
static bool mark_as_ours(struct netlink *n, const char *name)
{
    struct netlink_request m;
    netlink_request_begin(&m, RTM_NEWLINK, NLM_F_ACK, sizeof(struct ifinfomsg));
    mnl_attr_put_strz(m.header, IFLA_IFNAME, name);
    mnl_attr_put_str(m.header, IFLA_IFALIAS, LINK_BRIDGE_ALIAS);
    return netlink_exchange(n, m.header, NULL, NULL);
}

static bool start_bridge(struct netlink *n, const char *name, uint32_t mtu, struct link *out,
                         struct error **err)
{
    if (!link_find(n, name, out, err))
        return false;
    if (out->index && out->up)
        return true;
    struct netlink_request m;
    bool make = out->index == 0;
    struct ifinfomsg *info = netlink_request_begin(
        &m, RTM_NEWLINK, NLM_F_ACK | (make ? NLM_F_CREATE | NLM_F_EXCL : 0), sizeof *info);
    info->ifi_index = (int)out->index;
    info->ifi_flags = info->ifi_change = IFF_UP;
    if (make) {
        mnl_attr_put_strz(m.header, IFLA_IFNAME, name);
        put_mtu(m.header, mtu);
        /* One of its own: else it has that of a port, and changes it when that pod goes. It is the
         * same each time, so that pods still reach their gateway when the bridge is recreated. */
        char host[256] = "";
        gethostname(host, sizeof host - 1);
        uint64_t hash = text_hash(text_hash(TEXT_HASH_START, host), name);
        link_mac mac;
        memcpy(mac, &hash, sizeof mac);
        mac[0] = (uint8_t)((mac[0] & 0xfe) | 0x02); /* of one station, locally administered */
        mnl_attr_put(m.header, IFLA_ADDRESS, sizeof mac, mac);
        struct nlattr *kind = mnl_attr_nest_start(m.header, IFLA_LINKINFO);
        mnl_attr_put_strz(m.header, IFLA_INFO_KIND, "bridge");
        /* Answers between its pods pass the node's tables, where a Service's address is put back,
         * whatever is the rule for other bridges (net.bridge.bridge-nf-call-iptables). */
        struct nlattr *data = mnl_attr_nest_start(m.header, IFLA_INFO_DATA);
        mnl_attr_put_u8(m.header, IFLA_BR_NF_CALL_IPTABLES, 1);
        mnl_attr_put_u8(m.header, IFLA_BR_NF_CALL_IP6TABLES, 1);
        mnl_attr_nest_end(m.header, data);
        mnl_attr_nest_end(m.header, kind);
    }
    /* The plugin and kube-proxy may create it at the same time. */
    if ((!netlink_exchange(n, m.header, NULL, NULL) && errno != EEXIST) ||
        (make && !mark_as_ours(n, name))) {
        error_set_errno(err, errno, "making bridge %s", name);
        return false;
    }
    return link_find(n, name, out, err);
}

bool link_ensure_bridge(struct netlink *n, const char *name, uint32_t mtu, struct link *out,
                        struct error **err)
{
    if (!start_bridge(n, name, mtu, out, err))
        return false;
    link_ignore_routers(name);
    return true;
}

/* Switches a port of a bridge on, in hairpin mode. On failure errno is set. */
static bool start_port(struct netlink *n, const char *name)
{
    struct netlink_request m;
    struct ifinfomsg *info = netlink_request_begin(&m, RTM_NEWLINK, NLM_F_ACK, sizeof *info);
    info->ifi_flags = info->ifi_change = IFF_UP;
    mnl_attr_put_strz(m.header, IFLA_IFNAME, name);
    struct nlattr *kind = mnl_attr_nest_start(m.header, IFLA_LINKINFO);
    mnl_attr_put_strz(m.header, IFLA_INFO_SLAVE_KIND, "bridge");
    struct nlattr *data = mnl_attr_nest_start(m.header, IFLA_INFO_SLAVE_DATA);
    mnl_attr_put_u8(m.header, IFLA_BRPORT_MODE, 1);
    mnl_attr_nest_end(m.header, data);
    mnl_attr_nest_end(m.header, kind);
    return netlink_exchange(n, m.header, NULL, NULL);
}

bool link_attach(struct netlink *n, const char *name, const struct link *bridge, struct error **err)
{
    struct netlink_request m;
    netlink_request_begin(&m, RTM_NEWLINK, NLM_F_ACK, sizeof(struct ifinfomsg));
    mnl_attr_put_strz(m.header, IFLA_IFNAME, name);
    mnl_attr_put_u32(m.header, IFLA_MASTER, bridge->index);
    mnl_attr_put_u32(m.header, IFLA_GROUP, link_port_group(bridge));
    if (netlink_exchange(n, m.header, NULL, NULL) && start_port(n, name))
        return true;
    error_set_errno(err, errno, "attaching %s to bridge %s", name, bridge->name);
    return false;
}

bool link_make_pair(struct netlink *n, const char *outside, const struct link *bridge,
                    const char *inside, int netns, const link_mac mac, uint32_t mtu,
                    struct error **err)
{
    struct netlink_request m;
    struct ifinfomsg *info =
        netlink_request_begin(&m, RTM_NEWLINK, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL, sizeof *info);
    mnl_attr_put_strz(m.header, IFLA_IFNAME, outside);
    mnl_attr_put_u32(m.header, IFLA_MASTER, bridge->index);
    mnl_attr_put_u32(m.header, IFLA_GROUP, link_port_group(bridge));
    put_mtu(m.header, mtu);
    struct nlattr *kind = mnl_attr_nest_start(m.header, IFLA_LINKINFO);
    mnl_attr_put_strz(m.header, IFLA_INFO_KIND, "veth");
    struct nlattr *data = mnl_attr_nest_start(m.header, IFLA_INFO_DATA);
    struct nlattr *peer = mnl_attr_nest_start(m.header, VETH_INFO_PEER);
    mnl_nlmsg_put_extra_header(m.header, sizeof *info);
    mnl_attr_put_strz(m.header, IFLA_IFNAME, inside);
    mnl_attr_put(m.header, IFLA_ADDRESS, sizeof(link_mac), mac);
    put_mtu(m.header, mtu);
    mnl_attr_put_u32(m.header, IFLA_NET_NS_FD, (uint32_t)netns);
    mnl_attr_nest_end(m.header, peer);
    mnl_attr_nest_end(m.header, data);
    mnl_attr_nest_end(m.header, kind);
    if (!netlink_exchange(n, m.header, NULL, NULL)) {
        error_set_errno(err, errno, "making the interfaces %s and %s", outside, inside);
        return false;
    }
    /* A port needs no addresses: without IPv6 on it, pods cannot offer the host a router there, and
     * it is up sooner. */
    link_set("ipv6", outside, "disable_ipv6", "1");

    if (start_port(n, outside))
        return true;
    error_set_errno(err, errno, "switching %s on", outside);
    link_delete(n, outside, NULL);
    return false;
}

bool link_switch_on(struct netlink *n, unsigned index, struct error **err)
{
    struct netlink_request m;
    struct ifinfomsg *info = netlink_request_begin(&m, RTM_NEWLINK, NLM_F_ACK, sizeof *info);
    info->ifi_index = (int)index;
    info->ifi_flags = info->ifi_change = IFF_UP;
    if (netlink_exchange(n, m.header, NULL, NULL))
        return true;
    error_set_errno(err, errno, "bringing an interface up");
    return false;
}

bool link_delete(struct netlink *n, const char *name, struct error **err)
{
    struct netlink_request m;
    netlink_request_begin(&m, RTM_DELLINK, NLM_F_ACK, sizeof(struct ifinfomsg));
    mnl_attr_put_strz(m.header, IFLA_IFNAME, name);
    if (netlink_exchange(n, m.header, NULL, NULL) || errno == ENODEV)
        return true;
    error_set_errno(err, errno, "removing interface %s", name);
    return false;
}

static void put_address(struct netlink_request *m, const struct address *ip)
{
    mnl_attr_put(m->header, IFA_LOCAL, address_size(ip), ip->bytes);
    mnl_attr_put(m->header, IFA_ADDRESS, address_size(ip), ip->bytes);
}

bool link_add_address(struct netlink *n, unsigned index, const struct address *ip, uint8_t prefix,
                      bool *added, struct error **err)
{
    struct netlink_request m;
    struct ifaddrmsg *info =
        netlink_request_begin(&m, RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL, sizeof *info);
    info->ifa_family = ip->family;
    info->ifa_prefixlen = prefix;
    info->ifa_flags = ip->family == AF_INET6 ? IFA_F_NODAD : 0;
    info->ifa_index = index;
    put_address(&m, ip);
    if (ip->family == AF_INET && prefix < 31) {
        struct address broadcast = *ip;
        for (unsigned bit = prefix; bit < 32; bit++)
            broadcast.bytes[bit / 8] |= (uint8_t)(0x80 >> bit % 8);
        mnl_attr_put(m.header, IFA_BROADCAST, 4, broadcast.bytes);
    }
    *added = netlink_exchange(n, m.header, NULL, NULL);
    if (*added || errno == EEXIST)
        return true;
    char text[ADDRESS_TEXT_MAX];
    error_set_errno(err, errno, "adding address %s", address_text(ip, text));
    return false;
}

struct addresses {
    unsigned index;
    uint8_t family;
    struct {
        struct address ip;
        uint8_t prefix;
    } items[16];
    size_t count;
};

static int on_address(const struct nlmsghdr *h, void *data)
{
    struct addresses *list = data;
    const struct ifaddrmsg *info = mnl_nlmsg_get_payload(h);
    if (info->ifa_index != list->index || info->ifa_family != list->family ||
        info->ifa_scope == RT_SCOPE_LINK || list->count == ARRAY_LEN(list->items))
        return MNL_CB_OK;
    struct address ip = {.family = info->ifa_family};
    bool found = false;
    const struct nlattr *a;
    mnl_attr_for_each(a, h, sizeof *info)
    {
        /* IPv6 tells its own in IFA_ADDRESS alone. */
        if ((mnl_attr_get_type(a) == IFA_LOCAL ||
             (mnl_attr_get_type(a) == IFA_ADDRESS && !found)) &&
            mnl_attr_get_payload_len(a) == address_size(&ip)) {
            memcpy(ip.bytes, mnl_attr_get_payload(a), address_size(&ip));
            found = true;
        }
    }
    list->items[list->count].ip = ip;
    list->items[list->count++].prefix = info->ifa_prefixlen;
    return MNL_CB_OK;
}

static bool list_addresses(struct netlink *n, unsigned index, uint8_t family, struct addresses *out)
{
    struct netlink_request m;
    *out = (struct addresses){.index = index, .family = family};
    struct ifaddrmsg *info = netlink_request_begin(&m, RTM_GETADDR, NLM_F_DUMP, sizeof *info);
    info->ifa_family = family;
    return netlink_list(n, m.header, on_address, out);
}

static bool keep_only_address(struct netlink *n, unsigned index, const struct address *ip,
                              struct error **err)
{
    struct addresses list;
    bool ok = list_addresses(n, index, ip->family, &list);
    for (size_t i = 0; ok && i < list.count; i++) {
        if (address_equal(&list.items[i].ip, ip))
            continue;
        struct netlink_request m;
        struct ifaddrmsg *info = netlink_request_begin(&m, RTM_DELADDR, NLM_F_ACK, sizeof *info);
        info->ifa_family = ip->family;
        info->ifa_prefixlen = list.items[i].prefix;
        info->ifa_index = index;
        put_address(&m, &list.items[i].ip);
        ok = netlink_exchange(n, m.header, NULL, NULL) || errno == EADDRNOTAVAIL;
    }
    if (!ok)
        error_set_errno(err, errno, "removing an interface's former addresses");
    return ok;
}

bool link_set_address(struct netlink *n, unsigned index, const struct address *ip, uint8_t prefix,
                      struct error **err)
{
    bool added;
    return link_add_address(n, index, ip, prefix, &added, err) &&
           (!added || keep_only_address(n, index, ip, err));
}

bool link_has_address(struct netlink *n, unsigned index, const struct address *ip)
{
    struct addresses list;
    if (!list_addresses(n, index, ip->family, &list))
        return false;
    for (size_t i = 0; i < list.count; i++)
        if (address_equal(&list.items[i].ip, ip))
            return true;
    return false;
}

bool link_add_default_route(struct netlink *n, unsigned index, const struct address *gateway,
                            uint32_t mtu, struct error **err)
{
    struct netlink_request m;
    struct rtmsg *info = netlink_request_begin(&m, RTM_NEWROUTE,
                                               NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL, sizeof *info);
    info->rtm_family = gateway->family;
    info->rtm_table = RT_TABLE_MAIN;
    info->rtm_protocol = RTPROT_BOOT;
    info->rtm_scope = RT_SCOPE_UNIVERSE;
    info->rtm_type = RTN_UNICAST;
    mnl_attr_put(m.header, RTA_GATEWAY, address_size(gateway), gateway->bytes);
    mnl_attr_put_u32(m.header, RTA_OIF, index);
    if (mtu) {
        struct nlattr *metrics = mnl_attr_nest_start(m.header, RTA_METRICS);
        mnl_attr_put_u32(m.header, RTAX_MTU, mtu);
        mnl_attr_nest_end(m.header, metrics);
    }
    if (netlink_exchange(n, m.header, NULL, NULL))
        return true;
    char text[ADDRESS_TEXT_MAX];
    error_set_errno(err, errno, "adding the default route by %s", address_text(gateway, text));
    return false;
}

bool link_set(const char *family, const char *interface, const char *name, const char *value)
{
    char path[128];
    snprintf(path, sizeof path, "/proc/sys/net/%s/conf/%s/%s", family, interface, name);
    cleanup_close int fd = open(path, O_WRONLY | O_CLOEXEC);
    return fd >= 0 && write(fd, value, strlen(value)) > 0;
}

void link_ignore_routers(const char *interface)
{
    link_set("ipv6", interface, "accept_ra", "0"); /* without IPv6 there is no such setting */
}

void link_mac_text(const link_mac mac, char out[18])
{
    snprintf(out, 18, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3], mac[4],
             mac[5]);
}
