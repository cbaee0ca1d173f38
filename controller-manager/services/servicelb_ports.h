/* Decides which LoadBalancer Service may use which port on the nodes' addresses. It makes no
 * requests and is not thread-safe. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "common/base/error.h"
#include "common/client/informer.h"
#include "common/base/strmap.h"

enum { LB_PORTS_PER_NAMESPACE = 10000 };
/* A host port that a Service waits for is kept this long for the pod's replacement. */
enum { HOST_PORT_GRACE_MS = 5000 };
#define HOST_PORT_INDEX "host-port"

/* Zero-initialized is empty. The keys of the maps are like "TCP/80". */
struct lb_ports {
    struct strmap reserved;   /* ports that the administrator keeps for the nodes */
    struct strmap owners;     /* port -> the Service that holds it (a struct kube_object) */
    struct strmap node_ports; /* port -> the Service that has it as a node port (the same) */
    struct strmap namespaces; /* how many ports each holds */
    struct strmap host_ports; /* "PORT NAMESPACE" that was refused -> the grace's end, or 0 */
    bool must_retry;          /* a Service of this round waits for the end of a grace period */
    struct informer *pods;    /* with HOST_PORT_INDEX */
};
void lb_ports_clear(struct lb_ports *p);
/* HOST_PORT_INDEX: the pods that are on a node and have not finished, by their host ports. */
void lb_index_host_ports(const cJSON *pod, void (*add)(void *, const char *), void *ctx);

/* Adds reserved ports from a list such as "22,53/UDP". A port without a protocol is TCP. */
bool lb_ports_reserve(struct lb_ports *p, const char *list, struct error **err);
/* Validates such a list. */
bool lb_ports_check_list(const char *list, struct error **err);

/* Is it a LoadBalancer Service that is not left to another implementation? */
bool lb_is_ours(const cJSON *service);

/* Starts a round with all Services of the cluster: releases the ports that their holders no longer
 * want or that have become others' node ports, and takes over what the Services' statuses record
 * from an earlier process. */
void lb_ports_refresh(struct lb_ports *p, const struct kube_object_list *services);

/* Gives the Service all the ports that it lacks, or none of them; then the error says why. It keeps
 * those that it holds in either case. */
bool lb_ports_acquire(struct lb_ports *p, struct kube_object *service, struct error **err);

/* Returns the ports that the Service holds, as a new array of PortStatus. */
cJSON *lb_ports_held(const struct lb_ports *p, const struct kube_object *service);
