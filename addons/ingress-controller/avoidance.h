/* Keeps requests and connections away from the nodes that this node's kube-proxy avoids.
 *
 * nginx and the relay get the document {"addresses": {ADDRESS: RANK}}, with each ADDRESS written as
 * in an endpoint. Of a backend's endpoints they use those of the lowest rank. The document is {}
 * while kube-proxy has no list, or is not asked. */
#pragma once
#include "addons/ingress-controller/backends.h"
#include "addons/ingress-controller/nginx.h"
#include "addons/ingress-controller/relay.h"

/* The members must outlive the avoidance. */
struct avoidance_options {
    const char *node_name, *node_address; /* of this pod's node; without both, nothing is avoided */
    struct backends *backends;
    struct nginx *nginx;
    struct relay *relay;
};

struct avoidance;
/* Starts a thread of its own, which never calls the API. */
struct avoidance *avoidance_start(const struct avoidance_options *options, struct error **err);
/* Call it when the backends or their endpoints have changed; any thread. */
void avoidance_note_change(struct avoidance *a);
void avoidance_stop(struct avoidance *a); /* and frees it */
