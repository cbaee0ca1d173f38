/* Asks the kernel how this machine reaches an address. */
#pragma once
#include "common/address.h"
#include "common/netlink.h"

struct path {
    bool remote;  /* there is a route, and the address is not this machine's own */
    bool on_link; /* it is a neighbour on an Ethernet-like link, and so can be a route's gateway */
    struct address source; /* the address that this machine would send from; none without a route */
    uint32_t mtu;
};

/* n is a NETLINK_ROUTE socket. The result is all zero if there is no route or `to` is none. */
struct path path_to(struct netlink *n, const struct address *to);
