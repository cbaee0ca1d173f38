#include "kube-proxy/kernel_watch.h"
#include <errno.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include "common/mem.h"
#include "common/netlink.h"

struct kernel_watch {
    struct netlink netfilter, events;
    uint32_t generation; /* of the ruleset, at the last poll */
};

static bool subscribe(struct netlink *n, struct error **err)
{
    int groups[] = {RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV6_IFADDR, RTNLGRP_IPV4_ROUTE,
                    RTNLGRP_IPV6_ROUTE};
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

static bool network_changed(struct kernel_watch *w)
{
    _Alignas(struct nlmsghdr) char buffer[8192];
    bool changed = false;
    for (;;) {
        ssize_t size =
            recv(mnl_socket_get_fd(w->events.socket), buffer, sizeof buffer, MSG_DONTWAIT);
        if (size < 0 && errno != ENOBUFS)
            return changed;
        /* ENOBUFS means that events were lost. Otherwise each datagram has one event. */
        const struct nlmsghdr *h = (const struct nlmsghdr *)buffer;
        changed = changed || size < 0 || !mnl_nlmsg_ok(h, (int)size) || !is_about_port(h);
    }
}

struct kernel_changes kernel_watch_poll(struct kernel_watch *w)
{
    return (struct kernel_changes){.ruleset = ruleset_changed(w), .network = network_changed(w)};
}
