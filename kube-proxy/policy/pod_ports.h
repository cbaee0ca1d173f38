/* Finds the bridge ports that lead to pods. It asks the kernel what is at the other end of each
 * veth pair, so it needs no files and works for any CNI plugin and for pods of any age. */
#pragma once
#include "common/base/strmap.h"
#include "common/linux/netlink_link.h"

struct pod_port {
    unsigned index;
    char name[LINK_NAME_MAX], bridge[LINK_NAME_MAX];
    /* Of the pod's end: the oldest address of each kind, or none. */
    link_mac mac;
    struct address ipv4, broadcast, ipv6, link_local;
    /* Set by the caller when it has found the pod. The pod's end is then not read again. */
    bool is_settled;
};

/* Brings a map from interface indexes to struct pod_port in line with the kernel. Its values are
 * freed with free(). */
bool pod_ports_update(struct strmap *ports, struct error **err);
/* Fixes each settled port's MAC address in its bridge. A bridge also learns from frames that no
 * rule sees, with which one pod could cut another off. A port that has no bridge is skipped. */
void pod_ports_pin_addresses(const struct strmap *ports);
