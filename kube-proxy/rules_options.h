/* What the table is besides Services: the node's settings, as nftables needs them. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Whose behaviour to follow where Kubernetes' modes differ. Unset is nftables, except that node
 * ports are open on all addresses and invalid packets are dropped, as in Kubernetes' default mode.
 */
enum proxy_mode { PROXY_MODE_UNSET, PROXY_MODE_IPTABLES, PROXY_MODE_NFTABLES };

/* Strings of ranges: joined by commas, without overlaps. */
struct rules_options {
    int family;                /* AF_INET or AF_INET6; so must be the ranges */
    const char *service_cidrs; /* of the Services' addresses; "" when none is known */
    /* How to know that a packet comes from a pod: this expression has this value, "ip saddr" and
     * "10.244.0.0/16", or "iifname" and "\"cni0\"". NULL: no way to know. */
    const char *pods_by, *pods;
    const char *node_port_addresses; /* which addresses of the node have node ports; "": none; NULL:
                                        all. */
    bool localhost_node_ports;       /* without it, loopback addresses have none */
    /* What pods send to other addresses than these is masqueraded; NULL: nothing is. */
    const char *non_masquerade_cidrs;
    uint32_t masquerade_mark; /* one bit of the packet's mark */
    bool masquerade_all;      /* also what pods send to cluster IPs */
    enum proxy_mode mode;
    bool lacks_numgen;
    const char *own_addresses; /* the node's, if the kernel lacks the fib expression; else NULL */
};
bool rules_options_equal(const struct rules_options *a, const struct rules_options *b);
/* The copy's strings are its own. */
struct rules_options rules_options_copy(const struct rules_options *o);
void rules_options_clear(struct rules_options *o);

#define RULES_TABLE "kube-proxy"
/* Has rules only with localhost_node_ports. */
#define RULES_LOCALHOST_CHAIN "protect-localhost"
