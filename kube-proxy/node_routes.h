/* Which routes a host needs: to the pods of other nodes, and to the Services' ranges. */
#pragma once
#include <cjson/cJSON.h>
#include <stddef.h>
#include "kube-proxy/route.h"
#include "kube-proxy/service_ranges.h"

struct route_list { /* zero-initialized is empty */
    struct route *items;
    size_t count;
};
/* By an address of this family, from these nodes; self: this host's name. pods: the range of all
 * pods, without a prefix when it is not known. */
void node_routes_add(struct route_list *l, int family, const cJSON *const *nodes, size_t count,
                     const char *self, const struct cidr_range *pods,
                     const struct service_ranges *services);
void route_list_clear(struct route_list *l);

struct node_routes; /* what of them is in the kernel */
struct node_routes *node_routes_new(struct error **err);
void node_routes_free(struct node_routes *r);
/* Makes these the only routes of ours there. The log tells what could not be done; false: try
 * again.
 */
bool node_routes_program(struct node_routes *r, const struct route_list *wanted);
