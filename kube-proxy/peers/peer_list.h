/* Which machines are probed: the other Nodes, except those behind NAT, and the control planes. */
#pragma once
#include "common/client/informer.h"
#include "kube-proxy/peers/peer_watch.h"

struct peer_list {
    struct peer *items;
    size_t count;
};

/* apiservers: the kubernetes Service's EndpointSlice, or NULL. has_pod_ranges: pods get their
 * addresses from their Node's range. The caller frees `items`, whose names are borrowed from the
 * objects. */
struct peer_list peer_list_new(const char *own_name, const struct kube_object_list *nodes,
                               const cJSON *apiservers, bool has_pod_ranges);
