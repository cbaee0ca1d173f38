/* The VXLAN device that carries pod traffic to machines on other links.
 *
 * Machines exchange nothing to set it up: each one's MAC address is derived from its IP address,
 * and every route through the device has a permanent neighbour and forwarding entry. */
#pragma once
#include "common/netlink.h"
#include "kube-proxy/route.h"
#include "kube-proxy/service_ranges.h"

#define VXLAN_DEVICE "skiff-vxlan"
#define VXLAN_TABLE  "pod-network" /* of the inet family */
#define VXLAN_CHAIN  "input"       /* a chain that the table always has */

struct vxlan {
    struct address local; /* this machine's address between the machines; none: no tunnel needed */
    uint32_t path_mtu;    /* the smallest towards any peer */
    /* For each IP family of the pods: this machine's address inside the tunnel, and all pods. */
    struct address inner[2];
    struct cidr_range pods[2];
    size_t family_count;
};

/* Returns the address inside the tunnel of a machine that has no pod range, such as a control plane
 * that is not a node. It is in 240.0.0.0/4 or fd73:6b69:6666::/64. */
struct address vxlan_guest_address(const struct address *machine, int family);

/* Creates or corrects the device and its entries for the routes that have a tunnel_peer, and fills
 * in their interface and gateway. Without a local address, it removes the device. */
bool vxlan_sync(struct netlink *n, const struct vxlan *v, struct route_list *routes,
                struct error **err);

/* Appends the transaction that replaces the device's nftables table, or removes it. */
void vxlan_print_table(const struct vxlan *v, const struct route_list *routes, struct buf *out);
