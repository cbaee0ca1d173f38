/* The nftables tables for the hostPorts of pods, one for each IP family. The CNI plugin writes each
 * pod's rules to a file and builds the tables from all files; kube-proxy builds them again when
 * somebody has removed them. Both hold the lock of the network's data directory meanwhile. */
#pragma once
#include "common/base/buf.h"

#define HOST_PORTS_TABLE     "host-ports"
#define HOST_PORTS_CHAIN     "to-pods"
#define HOST_PORTS_DIRECTORY "host-ports" /* within the network's data directory */
/* The packet mark of connections whose answers must return through this node. */
#define HOST_PORTS_MASQUERADE "0x4000"

/* Appends the rules of all files in the directory. The youngest pod's come first, so that it wins
 * if two pods have the same port. */
void host_port_tables_read_rules(const char *dir, struct buf *out);

/* Is one of the rules for this family, AF_INET or AF_INET6? */
bool host_port_tables_has_family(const char *rules, int family);

/* Appends the transaction that gives the tables these rules, or removes them if there are none.
 * Without the fib expression, the tables list the node's present addresses. */
void host_port_tables_print(struct buf *out, const char *rules, bool has_fib);

/* For an input chain, wherever route_localnet is set: other machines and pods must not reach the
 * node's loopback addresses, unless one of the node's own rules sends them there. */
#define LOOPBACK_GUARD_RULE                                                                        \
    "iifname != \"lo\" ip daddr 127.0.0.0/8 ct state != { established, related } "                 \
    "ct status & dnat != dnat drop"
