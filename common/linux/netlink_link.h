/* Interfaces, addresses and routes by netlink, each call in the network namespace of its socket. */
#pragma once
#include <stddef.h>
#include <stdint.h>
#include "common/base/address.h"
#include "common/linux/netlink.h"

#define LINK_NAME_MAX     16      /* with the final NUL */
#define LINK_BRIDGE_ALIAS "skiff" /* marks the bridges that link_ensure_bridge created */

typedef uint8_t link_mac[6];
struct link {
    unsigned index, master; /* 0: none */
    unsigned peer;          /* the index of its other end, if that is in another namespace */
    int32_t peer_namespace; /* this namespace's number for that one */
    uint32_t mtu, group;
    bool up;
    bool ethernet; /* it has neighbours, which can be gateways; a point-to-point tunnel has none */
    link_mac mac;
    char name[LINK_NAME_MAX], kind[LINK_NAME_MAX], alias[LINK_NAME_MAX]; /* cut if longer */
};
struct link_list {
    struct link *items;
    size_t count;
};
/* The interface group of the ports that link_make_pair and link_attach give this bridge. */
static inline uint32_t link_port_group(const struct link *bridge)
{
    return 0x53000000 | bridge->index;
}
/* Lists all interfaces. The caller frees the items. */
bool link_list_all(struct netlink *n, struct link_list *out, struct error **err);
/* Returns false if there is no interface with this index. */
bool link_find_index(struct netlink *n, unsigned index, struct link *out);
/* Finds the other end of an interface that has a peer. On failure errno is set. */
bool link_find_peer(struct netlink *n, const struct link *link, struct link *out);
/* An interface of that name; all zero if there is none. */
bool link_find(struct netlink *n, const char *name, struct link *out, struct error **err);
/* The bridge of that name, made if there is none. It ignores router advertisements. */
bool link_ensure_bridge(struct netlink *n, const char *name, uint32_t mtu, struct link *out,
                        struct error **err);
/* A pair of interfaces: `outside`, a port of the bridge, and `inside` in the namespace `netns` (a
 * descriptor), with this MAC address and still off. Packets of the pod may come back to it
 * (hairpin), as they do when it asks a Service and is chosen itself. */
bool link_make_pair(struct netlink *n, const char *outside, const struct link *bridge,
                    const char *inside, int netns, const link_mac mac, uint32_t mtu,
                    struct error **err);
/* Makes an existing interface a port of the bridge, like the one that link_make_pair creates. */
bool link_attach(struct netlink *n, const char *name, const struct link *bridge,
                 struct error **err);
bool link_switch_on(struct netlink *n, unsigned index, struct error **err);
bool link_delete(struct netlink *n, const char *name,
                 struct error **err); /* one that is not there is deleted */
/* Adds ip/prefix to the interface, usable at once: no search for duplicates (the caller knows of
 * none). *added tells if it was not there before. */
bool link_add_address(struct netlink *n, unsigned index, const struct address *ip, uint8_t prefix,
                      bool *added, struct error **err);
/* The same, but the new address replaces the interface's others of its family, except link-local
 * ones. */
bool link_set_address(struct netlink *n, unsigned index, const struct address *ip, uint8_t prefix,
                      struct error **err);
bool link_has_address(struct netlink *n, unsigned index, const struct address *ip);
/* mtu: of the route; 0 for that of the interface. */
bool link_add_default_route(struct netlink *n, unsigned index, const struct address *gateway,
                            uint32_t mtu, struct error **err);
/* Sets /proc/sys/net/<family>/conf/<interface>/<name> of this process' namespace; false if there is
 * no such setting. */
bool link_set(const char *family, const char *interface, const char *name, const char *value);
/* Makes the interface ignore IPv6 router advertisements, with which a pod could become the gateway
 * of its node or of other pods (CVE-2020-10749). */
void link_ignore_routers(const char *interface);
void link_mac_text(const link_mac mac, char out[18]);
