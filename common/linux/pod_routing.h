/* Services and NetworkPolicies need the packets between a node's pods to pass its nftables rules,
 * which bridged packets do only with br_netfilter. While that module is not loaded, a table of the
 * bridge family readdresses them to the bridge itself, so that the node routes them. Pods need no
 * change, so the module may come and go while they run. */
#pragma once
#include "common/base/buf.h"
#include "common/linux/netlink_link.h"

bool pod_routing_is_needed(void);
/* Appends the transaction that creates or removes the table, or nothing if the kernel's is right.
 * bridge: NULL to remove the table. */
void pod_routing_print_changes(struct buf *out, const struct link *bridge);
