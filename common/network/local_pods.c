#include "common/network/local_pods.h"
#include <stdatomic.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/offline.h"
#include "common/network/local_ingress.h"

#define SERVICE_LABEL "kubernetes.io/service-name"

static bool has_system_label(const cJSON *object, const char *key, const char *value)
{
    const char *found = json_map_str(json_path(object, "metadata.labels"), key);
    return found && same_text(found, value) &&
           same_text(json_str_or(object, "metadata.namespace", ""), "kube-system");
}

bool local_pods_is_offline_dns(const cJSON *pod)
{
    return has_system_label(pod, "k8s-app", OFFLINE_DNS_NAME);
}

static bool is_here(const cJSON *spec_or_endpoint, const cJSON *context)
{
    const char *node = json_str(spec_or_endpoint, "nodeName");
    return node && same_text(node, json_str_or(context, "node", ""));
}

static const cJSON *find_pod(const cJSON *reference, const cJSON *context)
{
    cleanup_free char *key = mem_printf("%s/%s", json_str_or(reference, "namespace", ""),
                                        json_str_or(reference, "name", ""));
    return json_get(json_get(context, "pods"), key);
}

static const char *address_of(const cJSON *pod, bool ipv6)
{
    const cJSON *entry;
    cJSON_ArrayForEach (entry, json_get(pod, "podIPs"))
        if ((strchr(json_str_or(entry, "ip", ""), ':') != NULL) == ipv6)
            return json_str(entry, "ip");
    return NULL;
}

/* Returns false if the pod has no address; another pod may have its former one. */
static bool update_endpoint(cJSON *endpoint, bool ipv6, bool is_headless, const cJSON *context)
{
    const cJSON *pod = find_pod(json_get(endpoint, "targetRef"), context);
    const char *address = address_of(pod, ipv6);
    if (!address)
        return false;
    json_set(endpoint, "addresses", json_split_commas(address));
    /* With publishNotReadyAddresses, a pod may need its own name to become ready. */
    bool stays_ready = is_headless && json_bool(endpoint, "conditions.ready", true);
    json_set_bool(endpoint, "conditions.ready", stays_ready || json_bool(pod, "ready", false));
    json_set_bool(endpoint, "conditions.serving", json_bool(pod, "ready", false));
    json_remove(endpoint, "hints");
    return true;
}

/* Other nodes may or may not be reachable, so they are used only if no pod here is ready. The
 * clients of a headless Service choose for themselves. */
static void update_endpoints(cJSON *slice, const cJSON *context)
{
    bool ipv6 = same_text(json_str_or(slice, "addressType", ""), "IPv6"), has_ready = false;
    bool is_headless =
        json_get(json_path(slice, "metadata.labels"), "service.kubernetes.io/headless");
    cJSON *local = cJSON_CreateArray(), *endpoint;
    cleanup_json cJSON *others = cJSON_CreateArray();
    cJSON_ArrayForEach (endpoint, json_get(slice, "endpoints")) {
        if (!is_here(endpoint, context) || !json_get(endpoint, "targetRef")) {
            cJSON_AddItemToArray(others, json_dup(endpoint));
        } else if (update_endpoint(endpoint, ipv6, is_headless, context)) {
            has_ready |= json_bool(endpoint, "conditions.ready", false);
            cJSON_AddItemToArray(local, json_dup(endpoint));
        }
    }
    while (others->child && (!has_ready || is_headless))
        cJSON_AddItemToArray(local, cJSON_DetachItemFromArray(others, 0));
    json_set(slice, "endpoints", local);
}

/* The ingress controller skips a slice whose resourceVersion it has already seen. */
static void renew_version(cJSON *slice)
{
    static atomic_uint count;
    cleanup_free char *version =
        mem_printf("%s-%u", json_str_or(slice, "metadata.resourceVersion", ""), ++count);
    json_set_str(slice, "metadata.resourceVersion", version);
}

static bool adapt_slice(cJSON *slice, const cJSON *context)
{
    const char *ingress = json_str(context, "readyIngress");
    if (ingress)
        local_ingress_adapt_slice(slice, ingress, json_str_or(context, "node", ""));
    update_endpoints(slice, context);
    renew_version(slice);
    if (!json_bool(context, "dnsReady", false))
        return true;
    if (!has_system_label(slice, SERVICE_LABEL, OFFLINE_DNS_NAME))
        return !has_system_label(slice, SERVICE_LABEL, "kube-dns");
    json_map_set_str(json_path(slice, "metadata.labels"), SERVICE_LABEL, "kube-dns");
    return is_here(json_get(slice, "endpoints")->child, context);
}

static bool adapt_pod(cJSON *pod, const cJSON *context)
{
    if (!is_here(json_get(pod, "spec"), context))
        return true;
    const cJSON *addresses = json_get(find_pod(json_get(pod, "metadata"), context), "podIPs");
    if (!addresses)
        return false;
    json_set(pod, "status.podIPs", json_dup(addresses));
    json_set_str(pod, "status.podIP", json_str(addresses->child, "ip"));
    if (local_pods_is_offline_dns(pod)) /* NetworkPolicies allow DNS by this label */
        json_set_str(pod, "metadata.labels.k8s-app", "kube-dns");
    local_ingress_adapt_pod(pod);
    return true;
}

bool local_pods_adapt(const char *resource, cJSON *object, const cJSON *context)
{
    if (same_text(resource, "endpointslices"))
        return adapt_slice(object, context);
    if (same_text(resource, "services") && json_str(context, "readyIngress"))
        local_ingress_adapt_service(object, json_str_or(context, "node", ""));
    return !same_text(resource, "pods") || adapt_pod(object, context);
}

bool local_pods_enable_offline(const char *directory, struct error **err)
{
    return !directory || !*directory ||
           offline_enable(&(struct offline_options){directory, LOCAL_PODS_FILE, local_pods_adapt},
                          err);
}
