/* Which labels a kubelet may give its own Node. */
#pragma once
#include <stdbool.h>

/* Whether it is one of Kubernetes' own labels that NodeRestriction keeps kubelets from setting. */
bool node_label_is_forbidden(const char *key);

/* On the simulated nodes of a control plane for tests. */
#define SIMULATED_NODE_LABEL "skiff.dev/simulated-node"
