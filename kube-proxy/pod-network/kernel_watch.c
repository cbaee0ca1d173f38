#include "kube-proxy/pod-network/kernel_watch.h"
#include <errno.h>
#include <linux/netconf.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include "common/base/mem.h"
#include "common/linux/floating_label.h"
#include "common/linux/netlink.h"
#include "kube-proxy/pod-network/vxlan.h"

struct kernel_watch {
    struct netlink netfilter, events;
    uint32_t generation; /* of the ruleset, at the last poll */
};

static bool subscribe(struct netlink *n, struct error **err)
{
    int groups[] = {RTNLGRP_LINK,         RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV6_IFADDR,
                    RTNLGRP_IPV4_ROUTE,   RTNLGRP_IPV6_ROUTE,  RTNLGRP_IPV4_NETCONF,
                    RTNLGRP_IPV6_NETCONF, RTNLGRP_NEIGH};
    for (size_t i = 0; i < ARRAY_LEN(groups); i++) {
        if (mnl_socket_setsockopt(n->socket, NETLINK_ADD_MEMBERSHIP, &groups[i], sizeof(int)) < 0) {
            error_set_errno(err, errno, "subscribing to changes of interfaces and routes");
            return false;
        }
    }
    return true;
}

struct kernel_watch *kernel_watch_new(struct error **err)
{
    struct kernel_watch *w = mem_alloc(sizeof *w);
    if (netlink_open(&w->netfilter, NETLINK_NETFILTER, err) &&
        netlink_open(&w->events, NETLINK_ROUTE, err) && subscribe(&w->events, err))
        return w;
    kernel_watch_free(w);
    return NULL;
}

void kernel_watch_free(struct kernel_watch *w)
{
    netlink_close(&w->netfilter);
    netlink_close(&w->events);
    free(w);
}

static int on_generation(const struct nlmsghdr *h, void *data)
{
    const struct nlattr *a;
    mnl_attr_for_each(a, h, sizeof(struct nfgenmsg))
    {
        if (mnl_attr_get_type(a) == NFTA_GEN_ID)
            *(uint32_t *)data = mnl_attr_get_u32(a);
    }
    return MNL_CB_OK;
}

static bool ruleset_changed(struct kernel_watch *w)
{
    struct netlink_request m;
    uint32_t before = w->generation;
    netlink_request_begin(&m, NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETGEN, NLM_F_ACK,
                          sizeof(struct nfgenmsg));
    return !netlink_exchange(&w->netfilter, m.header, on_generation, &w->generation) ||
           w->generation != before;
}

/* Ports of bridges come and go with every pod, and no route uses them. */
static bool is_about_port(const struct nlmsghdr *h)
{
    if (h->nlmsg_type != RTM_NEWLINK && h->nlmsg_type != RTM_DELLINK)
        return false;
    const struct nlattr *a;
    mnl_attr_for_each(a, h, sizeof(struct ifinfomsg))
    {
        if (mnl_attr_get_type(a) == IFLA_MASTER)
            return true;
    }
    return false;
}

static bool is_port_down(const struct nlmsghdr *h)
{
    const struct ifinfomsg *link = mnl_nlmsg_get_payload(h);
    return h->nlmsg_type == RTM_NEWLINK && !(link->ifi_flags & IFF_UP);
}

static bool turns_forwarding_off(const struct nlmsghdr *h)
{
    const struct nlattr *a;
    mnl_attr_for_each(a, h, sizeof(struct netconfmsg))
    {
        if (mnl_attr_get_type(a) == NETCONFA_FORWARDING)
            return mnl_attr_get_u32(a) == 0;
    }
    return false;
}

static bool removes_tunnel_peer(const struct nlmsghdr *h)
{
    const struct ndmsg *entry = mnl_nlmsg_get_payload(h);
    return h->nlmsg_type == RTM_DELNEIGH &&
           (unsigned)entry->ndm_ifindex == if_nametoindex(VXLAN_DEVICE);
}

static void note_event(const struct nlmsghdr *h, struct kernel_changes *changes)
{
    if (h->nlmsg_type == RTM_NEWNETCONF || h->nlmsg_type == RTM_DELNETCONF)
        changes->network |= turns_forwarding_off(h);
    else if (h->nlmsg_type == RTM_NEWNEIGH || h->nlmsg_type == RTM_DELNEIGH ||
             h->nlmsg_type == RTM_GETNEIGH)
        changes->network |= removes_tunnel_peer(h);
    else if (is_about_port(h))
        changes->ports |= is_port_down(h);
    else if (!floating_label_is_renewal(h))
        changes->network = true;
}

struct kernel_changes kernel_watch_poll(struct kernel_watch *w)
{
    struct kernel_changes changes = {.ruleset = ruleset_changed(w)};
    _Alignas(struct nlmsghdr) char buffer[8192];
    for (;;) {
        ssize_t size =
            recv(mnl_socket_get_fd(w->events.socket), buffer, sizeof buffer, MSG_DONTWAIT);
        if (size < 0 && errno != ENOBUFS)
            return changes;
        /* ENOBUFS means that events were lost. Otherwise each datagram has one event. */
        const struct nlmsghdr *h = (const struct nlmsghdr *)buffer;
        if (size < 0 || !mnl_nlmsg_ok(h, (int)size))
            changes.network = true;
        else
            note_event(h, &changes);
    }
}
