/* Topology-aware routing: which zone's clients each endpoint is meant for, so that traffic stays in
 * its zone as long as no endpoint gets much more of it than the others.
 * https://kubernetes.io/docs/concepts/services-networking/topology-aware-routing/ */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "common/client/informer.h"
#include "controller-manager/services/slices.h"

/* Does the Service ask for it? */
bool topology_wanted(const cJSON *service);
/* Are hints checked again after this change of a node? Either state may be NULL. */
bool topology_node_changed(const cJSON *old, const cJSON *new_node);
/* After such a change: do the hints in a Service's slices of this family overload a zone? */
bool topology_needs_new_hints(const struct kube_object_list *nodes,
                              const struct kube_object_list *slices, const char *family);
/* Sets hints.forZones of all ready endpoints, in proportion to the CPUs of the zones. Returns NULL;
 * or, as Kubernetes' event says it, why it has set none. The outcome depends on the nodes and the
 * endpoints, not on their order. */
const char *topology_add_hints(const struct kube_object_list *nodes,
                               struct slice_endpoint *endpoints, size_t count);
