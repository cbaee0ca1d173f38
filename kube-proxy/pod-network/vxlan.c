/* Sets up the VXLAN device over rtnetlink. Nothing is remembered between calls: each one compares
 * the kernel's state with the wanted one and writes the difference. The nftables table that
 * guards the device is only printed here. */
#include "kube-proxy/pod-network/vxlan.h"
#include <errno.h>
#include <linux/ethtool.h>
#include <linux/rtnetlink.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <string.h>
#include <sys/ioctl.h>
#include "common/base/mem.h"
#include "common/linux/netlink_link.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "kube-proxy/kernel/nft.h"

enum {
    VXLAN_PORT = 8472,
    VXLAN_ID = 89,
    OVERHEAD = 8 + 14, /* the VXLAN header and the inner Ethernet header */
};

/* --- derived addresses; all releases must agree on them --- */

static void put_hash(const struct address *machine, uint8_t *out, size_t size)
{
    char text[ADDRESS_TEXT_MAX];
    uint64_t hash = text_hash(TEXT_HASH_START, address_text(machine, text));
    for (size_t i = 0; i < size; i++)
        out[i] = (uint8_t)(hash >> 8 * (size - 1 - i));
}

static void derive_mac(const struct address *machine, link_mac out)
{
    out[0] = 0x0e; /* unicast, locally administered */
    put_hash(machine, out + 1, sizeof(link_mac) - 1);
}

struct address vxlan_guest_address(const struct address *machine, int family)
{
    if (family == AF_INET6) {
        struct address ip = {AF_INET6, {0xfd, 0x73, 0x6b, 0x69, 0x66, 0x66}};
        put_hash(machine, ip.bytes + 8, 8);
        return ip;
    }
    struct address ip = {.family = AF_INET};
    put_hash(machine, ip.bytes, 4);
    ip.bytes[0] = 240 + ip.bytes[0] % 8; /* never the broadcast address */
    return ip;
}

/* The gateway only selects the neighbour entry; no interface has its address. */
static struct address derive_gateway(const struct route *route)
{
    if (route->destination.family == AF_INET)
        return route->destination;
    struct address ip = {AF_INET6, {0xfe, 0x80}};
    put_hash(&route->tunnel_peer, ip.bytes + 8, 8);
    return ip;
}

/* --- the device --- */

static bool create_device(struct netlink *n, const struct tunnel *v, const link_mac mac,
                          struct error **err)
{
    struct netlink_request m;
    netlink_request_begin(&m, RTM_NEWLINK, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL,
                          sizeof(struct ifinfomsg));
    mnl_attr_put_strz(m.header, IFLA_IFNAME, VXLAN_DEVICE);
    mnl_attr_put(m.header, IFLA_ADDRESS, sizeof(link_mac), mac);
    struct nlattr *kind = mnl_attr_nest_start(m.header, IFLA_LINKINFO);
    mnl_attr_put_strz(m.header, IFLA_INFO_KIND, "vxlan");
    struct nlattr *data = mnl_attr_nest_start(m.header, IFLA_INFO_DATA);
    mnl_attr_put_u32(m.header, IFLA_VXLAN_ID, VXLAN_ID);
    mnl_attr_put_u16(m.header, IFLA_VXLAN_PORT, htons(VXLAN_PORT));
    mnl_attr_put_u8(m.header, IFLA_VXLAN_LEARNING, 0);
    mnl_attr_put(m.header, v->local.family == AF_INET ? IFLA_VXLAN_LOCAL : IFLA_VXLAN_LOCAL6,
                 address_size(&v->local), v->local.bytes);
    mnl_attr_nest_end(m.header, data);
    mnl_attr_nest_end(m.header, kind);
    if (netlink_exchange(n, m.header, NULL, NULL))
        return true;
    error_set_errno(err, errno, "creating interface " VXLAN_DEVICE "%s",
                    errno == EOPNOTSUPP ? " (the kernel needs the module vxlan)" : "");
    return false;
}

/* Several kernels and virtual network cards send wrong checksums for encapsulated packets, so the
 * inner ones are computed before encapsulation. */
static bool disable_checksum_offload(struct error **err)
{
    struct ethtool_value off = {.cmd = ETHTOOL_STXCSUM};
    struct ifreq request = {.ifr_name = VXLAN_DEVICE, .ifr_data = (char *)&off};
    cleanup_close int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && ioctl(fd, SIOCETHTOOL, &request) == 0)
        return true;
    error_set_errno(err, errno, "disabling checksum offload on " VXLAN_DEVICE);
    return false;
}

static bool ensure_device(struct netlink *n, const struct tunnel *v, struct link *device,
                          struct error **err)
{
    link_mac mac;
    derive_mac(&v->local, mac);
    if (!link_find(n, VXLAN_DEVICE, device, err))
        return false;
    /* Another MAC address means that the device was made for another local address. */
    if (memcmp(device->mac, mac, sizeof mac) != 0 &&
        !(link_delete(n, VXLAN_DEVICE, err) && create_device(n, v, mac, err) &&
          link_find(n, VXLAN_DEVICE, device, err)))
        return false;
    uint32_t mtu = tunnel_mtu(v, OVERHEAD);
    if ((!device->up || device->mtu != mtu) &&
        !(disable_checksum_offload(err) && tunnel_start(n, device, mtu, VXLAN_PORT, err)))
        return false;
    return tunnel_set_addresses(n, v, device, err);
}

/* --- neighbour and forwarding entries --- */

/* In table AF_BRIDGE, frames for the MAC address go to the machine at `ip`. In tables AF_INET and
 * AF_INET6, the gateway `ip` has the MAC address. */
struct entry {
    uint8_t table;
    struct address ip;
    link_mac mac;
};

struct entry_diff {
    unsigned device;
    struct strmap missing, stale; /* an entry's text -> struct entry */
};

static char *entry_text(const struct entry *e)
{
    char ip[ADDRESS_TEXT_MAX], mac[18];
    link_mac_text(e->mac, mac);
    return mem_printf("%s entry %s %s", e->table == AF_BRIDGE ? "forwarding" : "neighbour",
                      address_text(&e->ip, ip), mac);
}

static void add_entry(struct strmap *entries, const struct entry *e)
{
    cleanup_free char *text = entry_text(e);
    free(strmap_put(entries, text, mem_dup(e, sizeof *e)));
}

static int on_entry(const struct nlmsghdr *h, void *data)
{
    struct entry_diff *diff = data;
    const struct ndmsg *info = mnl_nlmsg_get_payload(h);
    if ((unsigned)info->ndm_ifindex != diff->device || !(info->ndm_state & NUD_PERMANENT))
        return MNL_CB_OK;
    struct entry e = {.table = info->ndm_family};
    const struct nlattr *a;
    mnl_attr_for_each(a, h, sizeof *info)
    {
        size_t size = mnl_attr_get_payload_len(a);
        if (mnl_attr_get_type(a) == NDA_LLADDR && size == sizeof e.mac)
            memcpy(e.mac, mnl_attr_get_payload(a), size);
        if (mnl_attr_get_type(a) == NDA_DST && (size == 4 || size == 16)) {
            e.ip.family = size == 4 ? AF_INET : AF_INET6;
            memcpy(e.ip.bytes, mnl_attr_get_payload(a), size);
        }
    }
    if (!e.ip.family)
        return MNL_CB_OK;
    cleanup_free char *text = entry_text(&e);
    cleanup_free struct entry *wanted = strmap_remove(&diff->missing, text);
    if (!wanted)
        add_entry(&diff->stale, &e);
    return MNL_CB_OK;
}

static bool compare_entries(struct netlink *n, struct entry_diff *diff, struct error **err)
{
    static const uint8_t tables[] = {AF_BRIDGE, AF_UNSPEC};
    for (size_t i = 0; i < ARRAY_LEN(tables); i++) {
        struct netlink_request m;
        struct ndmsg *info = netlink_request_begin(&m, RTM_GETNEIGH, NLM_F_DUMP, sizeof *info);
        info->ndm_family = tables[i];
        if (!netlink_list(n, m.header, on_entry, diff)) {
            error_set_errno(err, errno, "listing the neighbours of " VXLAN_DEVICE);
            return false;
        }
    }
    return true;
}

static bool write_entries(struct netlink *n, unsigned device, const struct strmap *entries,
                          bool add, struct error **err)
{
    STRMAP_EACH (item, entries) {
        const struct entry *e = item->value;
        struct netlink_request m;
        struct ndmsg *info = netlink_request_begin(
            &m, add ? RTM_NEWNEIGH : RTM_DELNEIGH,
            NLM_F_ACK | (add ? NLM_F_CREATE | NLM_F_REPLACE : 0), sizeof *info);
        info->ndm_family = e->table;
        info->ndm_ifindex = (int)device;
        info->ndm_state = NUD_PERMANENT;
        info->ndm_flags = e->table == AF_BRIDGE ? NTF_SELF : 0;
        mnl_attr_put(m.header, NDA_DST, address_size(&e->ip), e->ip.bytes);
        mnl_attr_put(m.header, NDA_LLADDR, sizeof e->mac, e->mac);
        if (!netlink_exchange(n, m.header, NULL, NULL) && (add || errno != ENOENT)) {
            error_set_errno(err, errno, "%s the %s", add ? "adding" : "removing", item->key);
            return false;
        }
    }
    return true;
}

bool vxlan_sync(struct netlink *n, const struct tunnel *v, struct route_list *routes,
                struct error **err)
{
    if (!v->local.family)
        return link_delete(n, VXLAN_DEVICE, err);
    struct link device;
    if (!ensure_device(n, v, &device, err))
        return false;
    struct entry_diff diff = {.device = device.index};
    for (size_t i = 0; i < routes->count; i++) {
        struct route *route = &routes->items[i];
        if (!route->tunnel_peer.family)
            continue;
        route->interface = device.index;
        route->gateway = derive_gateway(route);
        struct entry e = {.table = AF_BRIDGE, .ip = route->tunnel_peer};
        derive_mac(&route->tunnel_peer, e.mac);
        add_entry(&diff.missing, &e);
        e.table = route->gateway.family;
        e.ip = route->gateway;
        add_entry(&diff.missing, &e);
    }
    /* Stale entries go first: removing one also removes a new one for the same gateway. */
    bool ok = compare_entries(n, &diff, err) &&
              write_entries(n, device.index, &diff.stale, false, err) &&
              write_entries(n, device.index, &diff.missing, true, err);
    strmap_clear(&diff.missing, free);
    strmap_clear(&diff.stale, free);
    return ok;
}

/* --- the nftables table --- */

static void print_peers(const struct route_list *routes, struct buf *out)
{
    cleanup_strmap struct strmap seen = {0};
    for (size_t i = 0; i < routes->count; i++) {
        const struct address *peer = &routes->items[i].tunnel_peer;
        char text[ADDRESS_TEXT_MAX];
        if (peer->family && strmap_add(&seen, address_text(peer, text)))
            buf_printf(out, "%s%s", seen.count > 1 ? ", " : "", text);
    }
}

void vxlan_print_table(const struct tunnel *v, const struct route_list *routes, struct buf *out)
{
    nft_print_removal(out, "inet " TUNNEL_TABLE);
    if (!v->local.family)
        return;
    const char *ip = v->local.family == AF_INET ? "ip" : "ip6";
    buf_printf(out, "table inet " TUNNEL_TABLE " {\n set peers { typeof %s saddr; elements = { ",
               ip);
    print_peers(routes, out);
    /* VXLAN has no authentication. Only peers may send to the port, and pods may not: their packets
     * would be masqueraded as their node's, and bypass NetworkPolicies. The device listens on all
     * addresses, and a Service or host port may lead to it, but the sender's node can recognize
     * only packets for the tunnel's own address and port. */
    char local[ADDRESS_TEXT_MAX];
    buf_printf(out,
               " } }\n"
               " chain input { type filter hook input priority -10; policy accept;\n"
               "  udp dport %d jump from-peers\n"
               " }\n"
               " chain from-peers {\n"
               "  %s saddr != @peers drop\n"
               "  %s daddr != %s drop\n"
               "  %s daddr %s ct status dnat drop\n"
               " }\n"
               " chain from-pods { type filter hook forward priority -10; policy accept;\n"
               "  udp dport %d %s daddr @peers drop\n",
               VXLAN_PORT, ip, ip, address_text(&v->local, local), ip, local, VXLAN_PORT, ip);
    /* A router may translate any other address to a peer's. */
    for (size_t i = 0; i < v->family_count; i++) {
        char start[ADDRESS_TEXT_MAX];
        const char *family = v->pods[i].start.family == AF_INET ? "ip" : "ip6";
        if (v->pods[i].prefix)
            buf_printf(out, "  udp dport %d @th,96,24 %d %s saddr %s/%d %s daddr != %s/%d drop\n",
                       VXLAN_PORT, VXLAN_ID, family, address_text(&v->pods[i].start, start),
                       v->pods[i].prefix, family, start, v->pods[i].prefix);
    }
    buf_adds(out, " }\n");
    tunnel_print_chains(v, VXLAN_DEVICE, out);
    buf_adds(out, "}\n");
}
