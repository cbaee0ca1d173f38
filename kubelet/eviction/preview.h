/* What a kubelet with other flags would do to the running pods, for `skiff upgrade`. */
#pragma once
#include "kubelet/node/node.h"

/* Returns a new document with the Node's `allocatable`, and `metThresholds`: a map from signal to
 * {condition, threshold, available}. Of `k`, only root_dir, image_dir and cgroups are used. */
cJSON *preview_node(struct kubelet *k, const struct node_config *config,
                    const struct node_facts *facts);
