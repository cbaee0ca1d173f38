/* The pod network without Services, for --only=pod-network: the CNI configuration, routes to other
 * nodes, masquerading and NetworkPolicies. Any other program may then serve the Services. */
#pragma once
#include "common/client/kube_client.h"
#include "kube-proxy/settings.h"

#define MASQUERADE_TABLE "pod-masquerade" /* of the family inet */

struct network_agent_options {
    struct kube_client *client;
    const char *node_name, *cni_conf_dir;
    const struct settings *settings;
    bool network_policy;
};
/* Returns when the process is asked to stop, and leaves all rules and routes in place. */
bool network_agent_run(const struct network_agent_options *options, struct error **err);
