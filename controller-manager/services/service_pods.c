/* From a Service to its pods, and what an endpoint shows of a pod, for Endpoints and
 * EndpointSlices. The pods come from the informer's index of labels (pod_index.h), and
 * service_changes.c goes the other way, from a changed pod to its Services. */
#include "controller-manager/services/service_pods.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/pod_index.h"

bool service_has_selector(const cJSON *service)
{
    const cJSON *selector = json_path(service, "spec.selector");
    return selector && selector->child &&
           strcmp(json_str_or(service, "spec.type", ""), "ExternalName") != 0;
}

bool service_headless(const cJSON *service)
{
    return strcmp(json_str_or(service, "spec.clusterIP", ""), "None") == 0;
}

void service_pods(const cJSON *service, struct informer *pods, struct kube_object_list *out)
{
    struct label_selector *selector = label_selector_from_map(json_path(service, "spec.selector"));
    pods_selected(pods, meta_ns(service), selector, out);
    label_selector_free(selector);
}

bool service_selects(const cJSON *service, const cJSON *pod)
{
    const cJSON *term, *labels = meta_labels(pod);
    cJSON_ArrayForEach(term, json_path(service, "spec.selector"))
    {
        const char *have = json_map_str(labels, term->string);
        if (!have || !cJSON_IsString(term) || strcmp(have, term->valuestring) != 0)
            return false;
    }
    return true;
}

const char *pod_ip(const cJSON *pod, const char *family)
{
    bool v6 = strcmp(family, "IPv6") == 0;
    const cJSON *entry;
    cJSON_ArrayForEach(entry, json_path(pod, "status.podIPs"))
    {
        const char *ip = json_str(entry, "ip");
        if (ip && (strchr(ip, ':') != NULL) == v6)
            return ip;
    }
    const char *ip = json_str(pod, "status.podIP");
    return ip && *ip && (strchr(ip, ':') != NULL) == v6 ? ip : NULL;
}

const char *service_ip_family(const cJSON *service, int index)
{
    const cJSON *families = json_path(service, "spec.ipFamilies");
    const cJSON *f = cJSON_IsArray(families) ? cJSON_GetArrayItem(families, index) : NULL;
    if (cJSON_IsString(f))
        return f->valuestring;
    if (index > 0)
        return NULL;
    return strchr(json_str_or(service, "spec.clusterIP", ""), ':') ? "IPv6" : "IPv4";
}

bool pod_is_endpoint(const cJSON *pod, bool include_terminating)
{
    if (pod_terminal(pod) || (!include_terminating && meta_deleting(pod)))
        return false;
    return *json_str_or(pod, "status.podIP", "") || json_path(pod, "status.podIPs");
}

cJSON *pod_target_ref(const cJSON *pod)
{
    cJSON *ref = cJSON_CreateObject();
    json_map_set_str(ref, "kind", "Pod");
    json_map_set_str(ref, "namespace", meta_ns(pod));
    json_map_set_str(ref, "name", meta_name(pod));
    json_map_set_str(ref, "uid", meta_uid(pod));
    return ref;
}

const char *pod_endpoint_hostname(const cJSON *pod, const cJSON *service)
{
    const char *hostname = json_str_or(pod, "spec.hostname", "");
    return *hostname && strcmp(json_str_or(pod, "spec.subdomain", ""), meta_name(service)) == 0
               ? hostname
               : NULL;
}
