/* Asks the kernel for features, with requests that it never completes. It loads their modules by
 * itself, also for a container that has neither /lib/modules nor the right to load any. */
#pragma once
#include <stddef.h>
#include <stdint.h>

struct kernel_probe {
    enum {
        PROBE_NONE,
        PROBE_FILE,      /* `name` is its path */
        PROBE_LINK,      /* `name` is a type of interface */
        PROBE_CONNTRACK, /* its netlink interface */
        PROBE_NFTABLES,  /* with sets of concatenated ranges */
        PROBE_RULE,      /* `name` is an nftables expression, or NULL */
    } kind;
    const char *name;
    const char *chain_type; /* of the rule's base chain; NULL for a regular chain */
    uint8_t family;         /* NFPROTO_... */
};

/* Bit i of the result says that the kernel lacks probes[i], of at most 64. Without CAP_NET_ADMIN
 * the kernel does not tell, and no bit of a network feature is set. */
uint64_t kernel_probe_all(const struct kernel_probe *probes, size_t count);
