/* Writes the Services' rules of one IP family to the kernel. When nftables refuses them, it finds
 * the Services at fault, leaves them out and writes the rest. */
#pragma once
#include "kube-proxy/kernel/nft.h"
#include "kube-proxy/services/rules.h"

#define APISERVER_SERVICE "default/kubernetes" /* also the key of its EndpointSlice */

struct service_table {
    int family;
    struct rules *rules;
    bool is_current; /* false: the whole table must be written, not only the differences */
    uint64_t handle; /* when the whole table was last written */
};

/* Sets *had_work if there was something to write. Fails only if no Service can be blamed; those
 * that were are in rules_take_problems(). */
bool service_table_program(struct service_table *table, struct nft *nft, bool *had_work,
                           struct error **err);
