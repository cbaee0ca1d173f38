/* Finds a Service's port and its endpoints. kube-proxy and the ingress controller choose endpoints
 * by slightly different rules, so each is asked with its own code, and a headless Service leads
 * straight to its pods. From the endpoints on, the path is the same for all three (pods.c). */
#include "flow/path/service.h"
#include <string.h>
#include "common/ingress/model.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/network/service.h"
#include "flow/path/pods.h"

const cJSON *service_find(struct trace *t, const char *ns, const char *name)
{
    bool forbidden;
    const cJSON *service = trace_get(t, "services", ns, name, &forbidden);
    if (service)
        return service;
    cJSON *hop = hop_add(t, "Service", NULL, NULL);
    if (forbidden) {
        hop_mark(hop, "unknown", "You may not get Service %s in the namespace \"%s\".", name, ns);
        return NULL;
    }
    hop_break(hop, "no-service", "There is no Service %s in the namespace \"%s\".", name, ns);
    hop_advise(hop, "Create the Service, or correct its name.");
    cleanup_buf struct buf others = {0};
    const cJSON *all = trace_list(t, "v1", "services", NULL, NULL);
    cJSON_ArrayForEach (service, all) {
        if (strcmp(namespace_of(service), ns) == 0)
            list_add(&others, "%s", name_of(service));
        else if (strcmp(name_of(service), name) == 0) {
            hop_detail(hop, "The namespace \"%s\" has a Service of that name.",
                       namespace_of(service));
            if (!t->is_routed)
                hop_advise(hop, "Create the Service, or name its namespace too, as in %s.%s.", name,
                           namespace_of(service));
        }
    }
    if (others.len)
        hop_detail(hop, "The Services in \"%s\" are: %s", ns, others.data);
    return NULL;
}

static void explain_missing_port(cJSON *hop, const cJSON *service, const char *wanted)
{
    cleanup_buf struct buf ports = {0};
    const cJSON *port;
    cJSON_ArrayForEach (port, json_path(service, "spec.ports")) {
        list_add(&ports, "%d/%s", (int)json_int(port, "port", 0),
                 json_str_or(port, "protocol", "TCP"));
        if (json_str(port, "name"))
            buf_printf(&ports, " (%s)", json_str(port, "name"));
    }
    hop_break(hop, "no-service-port", "Service %s has no port %s.", name_of(service), wanted);
    hop_detail(hop, "Its ports are: %s", ports.len ? ports.data : "none");
    hop_advise(hop, "Use the Service's port, not the pod's, or add the port to the Service.");
}

/* Returns whether the Service is only a DNS alias, which ends the path. */
static bool describe_alias(cJSON *hop, const cJSON *service)
{
    if (strcmp(json_str_or(service, "spec.type", ""), "ExternalName") != 0)
        return false;
    hop_mark(hop, "unknown", "Service %s is another name for %s. Its path is not traced further.",
             name_of(service), json_str_or(service, "spec.externalName", ""));
    return true;
}

static void describe_port(cJSON *hop, const cJSON *service, const cJSON *port)
{
    cleanup_free char *target = json_get(port, "targetPort")
                                    ? json_text(json_get(port, "targetPort"))
                                    : json_text(json_get(port, "port"));
    hop_say(hop, "Port %d of Service %s leads to port %s of its pods.",
            (int)json_int(port, "port", 0), name_of(service), target);
}

/* Returns false if the user may not list them. */
static bool read_slices(struct trace *t, const cJSON *service, struct kube_object_list *slices)
{
    cleanup_free char *selector = mem_printf("kubernetes.io/service-name=%s", name_of(service));
    const cJSON *slice, *list = trace_list(t, "discovery.k8s.io/v1", "endpointslices",
                                           namespace_of(service), selector);
    cJSON_ArrayForEach (slice, list) {
        ARRAY_GROW(slices->items, slices->count);
        slices->items[slices->count++] = kube_object_new(json_dup(slice));
    }
    if (!list)
        hop_mark(hop_add(t, "Pods", NULL, NULL), "unknown",
                 "You may not list EndpointSlices, which say where Service %s leads.",
                 name_of(service));
    return list != NULL;
}

static void follow_endpoints(struct trace *t, const cJSON *service, const cJSON *port,
                             const cJSON *endpoints)
{
    bool has_selector = cJSON_GetArraySize(json_path(service, "spec.selector")) > 0;
    const cJSON *pods =
        has_selector ? trace_list(t, "v1", "pods", namespace_of(service), NULL) : NULL;
    cleanup_json cJSON *selected = pods_selected(service, pods);
    if (endpoints->child) {
        pods_follow(t, service, endpoints, selected);
    } else if (selected->child) {
        pods_explain_no_endpoints(t, service, port, selected);
    } else if (pods) {
        pods_explain_selector(t, service, pods);
    } else {
        cJSON *hop = hop_add(t, "Pods", NULL, NULL);
        hop_break(hop, "no-endpoints", "Service %s has no %sready endpoints.", name_of(service),
                  has_selector ? "" : "selector and no ");
        if (!has_selector)
            hop_advise(
                hop,
                "Give it a selector, or create an EndpointSlice for it whose port has the same name as the Service's port.");
    }
}

/* --- through the ingress controller --- */

static cJSON *backend_endpoints(const char *backend, const cJSON *service,
                                const struct kube_object_list *slices)
{
    cleanup_json cJSON *pairs = model_endpoints(backend, service, slices);
    cJSON *endpoints = cJSON_CreateObject();
    const cJSON *pair;
    cJSON_ArrayForEach (pair, pairs) {
        const char *address = pair->child->valuestring + (*pair->child->valuestring == '[');
        cleanup_free char *ip = mem_strndup(address, strcspn(address, "]"));
        cJSON_AddNumberToObject(endpoints, ip, pair->child->next->valuedouble);
    }
    return endpoints;
}

void service_follow_backend(struct trace *t, const char *backend)
{
    cleanup_free char *ns = mem_strdup(backend);
    char *rest = ns;
    strsep(&rest, "/");
    const char *name = strsep(&rest, "/"), *wanted = rest;
    const cJSON *service = wanted ? service_find(t, ns, name) : NULL;
    if (!service)
        return;
    cJSON *hop = hop_add(t, "Service", "Service", service);
    if (describe_alias(hop, service))
        return;
    const cJSON *port = model_service_port(service, wanted);
    if (!port) {
        explain_missing_port(hop, service, wanted);
        return;
    }
    describe_port(hop, service, port);
    cleanup_objects struct kube_object_list slices = {0};
    if (!read_slices(t, service, &slices))
        return;
    cleanup_json cJSON *endpoints = backend_endpoints(backend, service, &slices);
    follow_endpoints(t, service, port, endpoints);
}

/* --- through kube-proxy --- */

static bool has_family(const cJSON *service, int family)
{
    return json_has_str(json_path(service, "spec.ipFamilies"), family == AF_INET ? "IPv4" : "IPv6");
}

/* Fills `endpoints`, and returns whether a traffic policy of Local excludes all of them. */
static bool proxy_endpoints(const struct trace *t, const cJSON *service, const cJSON *port,
                            const struct kube_object_list *slices, const char *node,
                            cJSON *endpoints)
{
    cleanup_free const cJSON **documents = mem_alloc((slices->count + 1) * sizeof(cJSON *));
    for (size_t i = 0; i < slices->count; i++)
        documents[i] = slices->items[i]->json;
    const char *on = node ? node : json_str(t->client, "spec.nodeName");
    /* A port that is published on the user's computer may be of another family than the Service. */
    int family = t->url.address.family;
    if (!family || !has_family(service, family))
        family = strchr(json_str_or(service, "spec.clusterIP", ""), ':') ? AF_INET6 : AF_INET;
    /* Without a node, the traffic policies cannot be applied. */
    cleanup_json cJSON *copy = json_dup(service);
    json_remove(copy, node ? "spec.internalTrafficPolicy" : "spec.externalTrafficPolicy");
    if (!on)
        json_remove(copy, "spec.internalTrafficPolicy");
    struct proxy_service *built =
        proxy_service_build(copy, documents, slices->count,
                            &(struct proxy_node){.name = on ? on : "", .zone = ""}, family);
    bool elsewhere = false;
    for (size_t i = 0; built && i < built->frontend_count; i++) {
        const struct proxy_frontend *frontend = &built->frontends[i];
        const struct proxy_group *group = &built->groups[frontend->group];
        if (frontend->port != json_int(port, node ? "nodePort" : "port", 0) ||
            (group->protocol == IPPROTO_UDP) != t->url.udp)
            continue;
        char text[ADDRESS_TEXT_MAX];
        for (size_t j = 0; j < group->count; j++)
            cJSON_AddNumberToObject(endpoints, address_text(&group->endpoints[j].ip, text),
                                    group->endpoints[j].port);
        elsewhere = group->elsewhere && !group->count;
        break;
    }
    proxy_service_free(built);
    return elsewhere;
}

/* The name of a headless Service resolves to its pods, so the URL's port is the pod's. */
static void follow_headless(struct trace *t, cJSON *hop, const cJSON *service, int port)
{
    hop_say(hop, "Service %s is headless: its name resolves to the addresses of its ready pods.",
            name_of(service));
    cleanup_objects struct kube_object_list slices = {0};
    if (!read_slices(t, service, &slices))
        return;
    cleanup_json cJSON *endpoints = cJSON_CreateObject();
    for (size_t i = 0; i < slices.count; i++) {
        const cJSON *endpoint;
        cJSON_ArrayForEach (endpoint, json_get(slices.items[i]->json, "endpoints")) {
            const char *ip =
                cJSON_GetStringValue(cJSON_GetArrayItem(json_get(endpoint, "addresses"), 0));
            if (ip && json_bool(endpoint, "conditions.ready", true))
                cJSON_AddNumberToObject(endpoints, ip, port);
        }
    }
    follow_endpoints(t, service, NULL, endpoints);
}

void service_follow(struct trace *t, const cJSON *service, int number, const char *node)
{
    cJSON *hop = hop_add(t, "Service", "Service", service);
    if (describe_alias(hop, service))
        return;
    if (strcmp(json_str_or(service, "spec.clusterIP", ""), "None") == 0) {
        follow_headless(t, hop, service, number);
        return;
    }
    const char *protocol = t->url.udp ? "UDP" : "TCP";
    const cJSON *port;
    cJSON_ArrayForEach (port, json_path(service, "spec.ports")) {
        if (json_int(port, "port", 0) == number &&
            strcmp(json_str_or(port, "protocol", "TCP"), protocol) == 0)
            break;
    }
    if (!port) {
        cleanup_free char *wanted = mem_printf("%d/%s", number, protocol);
        explain_missing_port(hop, service, wanted);
        return;
    }
    if (node && t->url.address.family && !has_family(service, t->url.address.family)) {
        hop_break(hop, "ip-family", "Service %s has no %s address, so its node port has none.",
                  name_of(service), t->url.address.family == AF_INET ? "IPv4" : "IPv6");
        hop_advise(hop, "Use the node's other address, or set ipFamilyPolicy: PreferDualStack.");
        return;
    }
    describe_port(hop, service, port);
    cleanup_objects struct kube_object_list slices = {0};
    cleanup_json cJSON *endpoints = cJSON_CreateObject();
    if (!read_slices(t, service, &slices))
        return;
    if (proxy_endpoints(t, service, port, &slices, node, endpoints)) {
        hop_break(
            hop, "traffic-policy",
            "The %sTrafficPolicy of Service %s is Local, but node %s has none of its ready pods.",
            node ? "external" : "internal", name_of(service),
            node ? node : json_str_or(t->client, "spec.nodeName", ""));
        hop_advise(hop, "Use a node that has one, or set the policy to Cluster.");
        return;
    }
    follow_endpoints(t, service, port, endpoints);
}
