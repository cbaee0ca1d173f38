/* What --cloud-provider=external changes in a Node: a cloud controller manager initializes it and
 * owns its addresses. https://kubernetes.io/docs/tasks/administer-cluster/running-cloud-controller/
 */
#pragma once
#include "common/json/json.h"

#define CLOUD_UNINITIALIZED_TAINT "node.cloudprovider.kubernetes.io/uninitialized"

struct cloud_provider {
    bool is_external;
    const char *given_node_ip; /* --node-ip as it was given; NULL or "": none */
};

/* Reads the flag, which may be NULL. */
bool cloud_provider_parse(const char *flag, bool *is_external, struct error **err);
/* Sets the annotation by which the cloud controller learns --node-ip. In a patch, null removes
 * that of an earlier configuration. */
void cloud_provider_annotate(const struct cloud_provider *cloud, cJSON *node, bool is_patch);

enum reported_addresses { ADDRESSES_NONE, ADDRESSES_HOSTNAME, ADDRESSES_ALL };
/* Which addresses the kubelet writes into a status that is old_status now. */
enum reported_addresses cloud_provider_addresses(const struct cloud_provider *cloud,
                                                 const cJSON *old_status);
