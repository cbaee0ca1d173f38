#include "kubelet/node/cloud_provider.h"
#include "common/base/text.h"

#define PROVIDED_IP_ANNOTATION "alpha.kubernetes.io/provided-node-ip"

bool cloud_provider_parse(const char *flag, bool *is_external, struct error **err)
{
    *is_external = flag && same_text(flag, "external");
    if (*is_external || !flag || !*flag)
        return true;
    error_setf(err,
               "cloud provider \"%s\" was specified, but built-in cloud providers are disabled; "
               "set --cloud-provider=external and run the provider's cloud controller manager",
               flag);
    return false;
}

static bool has_node_ip(const struct cloud_provider *cloud)
{
    return cloud->given_node_ip && *cloud->given_node_ip;
}

void cloud_provider_annotate(const struct cloud_provider *cloud, cJSON *node, bool is_patch)
{
    cJSON *annotations = json_ensure_object(node, "metadata.annotations");
    if (cloud->is_external && has_node_ip(cloud) && !one_of(cloud->given_node_ip, "0.0.0.0,::"))
        json_map_set_str(annotations, PROVIDED_IP_ANNOTATION, cloud->given_node_ip);
    else if (is_patch)
        json_map_set(annotations, PROVIDED_IP_ANNOTATION, cJSON_CreateNull());
}

enum reported_addresses cloud_provider_addresses(const struct cloud_provider *cloud,
                                                 const cJSON *old_status)
{
    if (!cloud->is_external)
        return ADDRESSES_ALL;
    if (cJSON_GetArraySize(json_get(old_status, "addresses")))
        return ADDRESSES_NONE;
    /* An IP address that the cloud replaces later would stay in the status of earlier pods. */
    return has_node_ip(cloud) ? ADDRESSES_ALL : ADDRESSES_HOSTNAME;
}
