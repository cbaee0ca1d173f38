/* The loop that keeps the kernel as the API says: what changed is collected by name, and brought to
 * nftables, connection tracking and the routing table in one go, on one thread. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "common/base/error.h"
#include "common/client/kube_client.h"
#include "kube-proxy/services/healthz.h"
#include "kube-proxy/settings.h"

struct proxy;
struct proxy_options {
    struct kube_client *client;
    const char *node_name;
    const char *api_url;             /* as the kubeconfig names the API */
    const struct settings *settings; /* checked; outlives the proxy, as its strings do */
    const char *cni_conf_dir;        /* where the container runtime finds the CNI configuration */
    int64_t min_sync_ms;             /* changes that come within it are brought together */
    int64_t sync_ms;                 /* how often to look whether all is still there */
    bool network_policy;             /* enforce NetworkPolicies too */
    bool only_services;              /* leave routes, policies and the bridge to network_agent.h */
    bool behind_nat;
    bool avoids_silent_nodes;
    const char *avoided_nodes_file; /* may be NULL */
    const char *api_servers_file;   /* behind NAT, it gets the public addresses; may be NULL */
};
struct proxy *proxy_start(const struct proxy_options *o, struct error **err);
/* Has everything been programmed once? For /readyz. */
bool proxy_ready(void *proxy, struct error **why);
/* Is what the API says in the kernel? Whoever finds that it isn't has it brought there at once. */
void proxy_check_health(void *proxy, struct proxy_health *out);
/* Renders AVOIDED_NODES_PATH (struct component_page). */
int proxy_render_avoided(const void *proxy, const char *parameter, struct buf *body);
/* Serves the same on the health port, but only to this machine and to pods. */
health_page_fn proxy_serve_avoided;
void proxy_stop(
    struct proxy *p); /* leaves all rules in place: connections go on without this process */
