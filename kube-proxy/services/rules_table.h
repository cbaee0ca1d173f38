/* The text of the table's fixed parts (rules.h tells how they work together). */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include "common/base/buf.h"
#include "kube-proxy/rules_options.h"
#include "common/network/service.h"

enum rules_map {
    RULES_SERVICE_IPS,
    RULES_NODE_PORTS,
    RULES_TARGETS,
    RULES_NODE_TARGETS,
    RULES_LOCAL_TARGETS,
    RULES_LOCAL_NODE_TARGETS,
    RULES_TARGET_PORTS, /* one for each map of targets, in the same order */
    RULES_NODE_TARGET_PORTS,
    RULES_LOCAL_TARGET_PORTS,
    RULES_LOCAL_NODE_TARGET_PORTS,
    RULES_NO_ENDPOINTS,
    RULES_NO_ENDPOINT_NODE_PORTS,
    RULES_FIREWALL,
    RULES_HAIRPIN, /* these are sets */
    RULES_CLUSTER_IPS,
    RULES_MAP_COUNT
};
extern const char *const rules_map_names[RULES_MAP_COUNT];
static inline enum rules_map rules_ports_of(enum rules_map targets)
{
    return targets - RULES_TARGETS + RULES_TARGET_PORTS;
}

const char *rules_family(const struct rules_options *o); /* "ip", "ip6" */
enum { RULES_ENDPOINT_TEXT_MAX = ADDRESS_TEXT_MAX + 10 };
/* "10.0.0.1:80" or "[fd00::1]:80". Returns out. */
const char *rules_endpoint_text(const struct proxy_endpoint *e, char out[RULES_ENDPOINT_TEXT_MAX]);
/* Empties the table, if it is there, and makes its maps, and the chains to which elements of them
 * lead. */
void rules_print_maps(struct buf *out, const struct rules_options *o);
/* What leads packets to them: the last thing to be made. */
void rules_print_hooks(struct buf *out, const struct rules_options *o);

/* --- what chains are made of: rules, each ended by a newline --- */
/* Spreads connections over the first n endpoints that `targets` has for their address or node port;
 * port: the endpoints', or 0 to look it up in rules_ports_of(targets). */
void rules_print_pick(struct buf *out, const struct rules_options *o, enum rules_map targets,
                      size_t n, uint16_t port);
/* Spreads them over the group's endpoints without any map. */
void rules_print_spread(struct buf *out, const struct rules_options *o,
                        const struct proxy_group *g);
/* Drops what does not come from the ranges. */
void rules_print_firewall(struct buf *out, const struct rules_options *o,
                          const struct ranges *sources);
/* Has the answers come back through this node, then goes to the chain. */
void rules_print_masquerade(struct buf *out, const struct rules_options *o, const char *chain);
/* Pods and processes of this node go to `inside`, others to `outside` (NULL: nowhere). */
void rules_print_by_source(struct buf *out, const struct rules_options *o, const char *inside,
                           const char *masquerade_inside, const char *outside);
/* Each client stays with the endpoint that it was given; clients: the endpoints' sets of those that
 * they know. */
void rules_print_affinity(struct buf *out, const struct rules_options *o,
                          const struct proxy_group *g, char *const *clients);
/* Declares such a set; those in it stay when it is there. */
void rules_print_clients(struct buf *out, const struct rules_options *o, const char *name);
/* Makes the chain anew with these rules. declared: where chains come to be, before any rule that
 * may lead to them. */
void rules_print_chain(struct buf *declared, struct buf *filled, const struct rules_options *o,
                       const char *name, const char *rules);
