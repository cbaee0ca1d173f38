/* Services: does each lead to pods that are ready, and is the component running that
 * carries the traffic there? A Service without any pod is followed to the workload whose template
 * it would select, because the cause is usually there. */
#include "common/api/selector.h"
#include "flow/diagnosis/examine.h"
#include "flow/client/patterns.h"

enum { ADDRESS_PATIENCE_SECONDS = 10 };

bool is_selected(const cJSON *pod, const void *selector)
{
    struct label_selector *parsed = label_selector_from_map(selector);
    bool matches = label_selector_matches(parsed, json_path(pod, "metadata.labels"));
    label_selector_free(parsed);
    return matches;
}

static int shared_keys(const cJSON *pod, const cJSON *selector)
{
    int score = 0;
    const cJSON *wanted;
    cJSON_ArrayForEach (wanted, selector) {
        const cJSON *has = json_get(json_path(pod, "metadata.labels"), wanted->string);
        const char *a = cJSON_GetStringValue(has), *b = cJSON_GetStringValue(wanted);
        score += a ? 1 : 0;
        for (; a && b && *a && *a == *b; a++, b++)
            score++;
    }
    return score;
}

static void report_no_pods(struct inquiry *inquiry, const cJSON *service, const cJSON *selector)
{
    size_t before = inquiry->reported;
    const cJSON *workload =
        examine_workloads(inquiry, namespace_of(service), is_selected, selector);
    if (inquiry->reported != before)
        return;
    if (workload) {
        /* Nobody has asked for this Service, and nothing leads to it. */
        bool is_unused = cJSON_GetArraySize(inquiry->chain) == 2 &&
                         text_after(inquiry->chain->child->valuestring, "Namespace ");
        advise(report(inquiry, service, is_unused ? AS_CONFIGURED : STUCK, "scaled-to-zero", NULL,
                      "has no pods, because %s %s runs none.", kind_of(workload),
                      name_of(workload)),
               "Scale it up (kubectl scale --replicas=1).");
        return;
    }
    cleanup_buf struct buf wanted = {0}, labels = {0};
    add_labels(&wanted, selector);
    cJSON *finding = report(inquiry, service, STUCK, "selector", NULL,
                            "leads nowhere: its selector %s matches no pod.", buf_str(&wanted));
    const cJSON *pod, *closest = NULL;
    cJSON_ArrayForEach (pod, inquiry_list(inquiry, "pods", namespace_of(service), NULL))
        if (!closest || shared_keys(pod, selector) > shared_keys(closest, selector))
            closest = pod;
    add_labels(&labels, json_path(closest, "metadata.labels"));
    if (labels.len)
        add_detail(finding, "The closest is the pod %s, with the labels %s.", name_of(closest),
                   labels.data);
    cleanup_json cJSON *by_labels = cJSON_CreateObject();
    json_set(by_labels, "matchLabels", json_dup(selector));
    pod = closest ? NULL : cJSON_GetArrayItem(inquiry_pods(inquiry, NULL, by_labels), 0);
    if (pod)
        add_detail(finding,
                   "The namespace %s has such pods, but a Service selects only in its own.",
                   namespace_of(pod));
    advise(finding, "Make spec.selector equal to labels of the pods, in the same namespace.");
}

static void check_ports(struct inquiry *inquiry, const cJSON *service)
{
    /* A headless Service's ports forward nothing, and are often placeholders. */
    if (field_is(service, "spec.clusterIP", "None"))
        return;
    const cJSON *port;
    cJSON_ArrayForEach (port, json_path(service, "spec.ports")) {
        cleanup_free char *url =
            mem_printf("%s://%s.%s.svc:%d", field_is(port, "protocol", "UDP") ? "udp" : "tcp",
                       name_of(service), namespace_of(service), (int)json_int(port, "port", 0));
        if (!field_is(port, "protocol", "SCTP"))
            check_requests(inquiry, service, url,
                           json_path(service, "spec.selector")
                               ? "target-port,wide-selector,network-policy"
                               : "no-endpoints");
    }
}

/* -1 if the EndpointSlices cannot be read. */
static int count_ready_endpoints(struct inquiry *inquiry, const cJSON *service)
{
    cleanup_free char *query =
        mem_printf("labelSelector=kubernetes.io%%2Fservice-name%%3D%s", name_of(service));
    const cJSON *slices =
        inquiry_list(inquiry, "endpointslices.discovery.k8s.io", namespace_of(service), query);
    const cJSON *slice, *endpoint;
    int ready = 0;
    cJSON_ArrayForEach (slice, slices)
        cJSON_ArrayForEach (endpoint, json_get(slice, "endpoints"))
            ready += json_bool(endpoint, "conditions.ready", true);
    return slices ? ready : -1;
}

static void examine_backends(struct inquiry *inquiry, const cJSON *service, const cJSON *selector)
{
    cleanup_json cJSON *by_labels = cJSON_CreateObject();
    json_set(by_labels, "matchLabels", json_dup(selector));
    const cJSON *pods = inquiry_pods(inquiry, namespace_of(service), by_labels), *pod;
    size_t before = inquiry->reported;
    int active = 0, ready = 0, endpoints = count_ready_endpoints(inquiry, service);
    int64_t waited = inquiry_age_of_spec(inquiry, service);
    cJSON_ArrayForEach (pod, pods) {
        if (pod_has_ended(pod) || is_being_deleted(pod))
            continue;
        active++;
        ready += condition_is(pod, "Ready", "True");
        int64_t age = inquiry_age(inquiry, condition_of(pod, "Ready"), "lastTransitionTime");
        waited = age < waited ? age : waited;
        examine(inquiry, pod);
    }
    if (pods && !active)
        report_no_pods(inquiry, service, selector);
    else if (pods)
        check_ports(inquiry, service);
    else if (endpoints == 0)
        report(inquiry, service, STUCK, "no-endpoints", NULL, "has no ready pod.");
    if (inquiry->reported == before)
        check_mixed_workloads(inquiry, service, pods);
    /* A pod without the named port is no endpoint. */
    if (ready && json_str(first_at(service, "spec.ports"), "targetPort"))
        ready = 1;
    if (inquiry->reported == before && endpoints >= 0 && endpoints < ready)
        report_waiting(
            inquiry, service,
            (struct duty){"controller-manager", NULL, "list its ready pods as endpoints"}, waited);
    cJSON_ArrayForEach (pod, pods) {
        const cJSON *workload = pod_has_ended(pod) ? NULL : top_owner(inquiry, pod);
        if (field_is(workload, "apiVersion", "apps/v1") && !examine(inquiry, workload))
            examine_autoscalers_of(inquiry, workload);
    }
}

static void check_load_balancer(struct inquiry *inquiry, const cJSON *service)
{
    if (!field_is(service, "spec.type", "LoadBalancer") ||
        json_path(service, "status.loadBalancer.ingress") ||
        check_component(inquiry, service,
                        (struct duty){"controller-manager", NULL, "give it an address"}))
        return;
    const cJSON *warning =
        inquiry_event(inquiry, service, (struct event_filter){.reasons = "SyncLoadBalancerFailed"});
    bool is_late = warning || inquiry_age_of_spec(inquiry, service) >= ADDRESS_PATIENCE_SECONDS;
    cJSON *finding = report(inquiry, service, is_late ? STUCK : WORKING, "load-balancer",
                            "controller-manager", "waits for an external address.");
    add_detail(finding, "%s", json_str_or(warning, "message", ""));
    if (warning)
        advise(finding, "Correct what the message names.");
    else
        advise(
            finding,
            "Check its loadBalancerClass, and that the cluster has a load balancer%s. Or use the type NodePort.",
            if_skiff(inquiry, " (the setting addons.loadBalancer)"));
}

static bool is_short_name(struct inquiry *inquiry, const char *host)
{
    cleanup_json cJSON *parts = pattern_matches(host, "^([\\w-]+)\\.([\\w-]+)(\\.svc)?$");
    return parts->child && inquiry_get(inquiry, "services", match_group(parts->child, 2),
                                       match_group(parts->child, 1), NULL);
}

static void check_alias(struct inquiry *inquiry, const cJSON *service)
{
    const char *name = json_str_or(service, "spec.externalName", "");
    cleanup_free char *url = mem_printf("tcp://%s:1", name);
    if (pattern_occurs(name, "^[\\d.]+$"))
        advise(
            report(
                inquiry, service, STUCK, "external-name", NULL,
                "does not resolve: its externalName %s is looked up as a DNS name, not used as an address.",
                name),
            "Use a Service without a selector, and an EndpointSlice with that address.");
    else if (is_short_name(inquiry, name))
        advise(
            report(
                inquiry, service, STUCK, "external-name", NULL,
                "does not resolve: its externalName %s is not completed with the pod's search domains.",
                name),
            "Use the full name, SERVICE.NAMESPACE.svc.cluster.local.");
    else if (strstr(name, ".svc."))
        check_requests(inquiry, service, url, "no-service");
    else
        add_doubt(inquiry, "Whether %s answers was not checked.", name);
}

void examine_service(struct inquiry *inquiry, const cJSON *service)
{
    const cJSON *selector = json_path(service, "spec.selector");
    if (field_is(service, "spec.type", "ExternalName")) {
        check_alias(inquiry, service);
        return;
    }
    if (selector && selector->child)
        examine_backends(inquiry, service, selector);
    else if (count_ready_endpoints(inquiry, service) == 0)
        advise(report(inquiry, service, STUCK, "no-endpoints", NULL,
                      "leads nowhere: it has no selector and no endpoints."),
               "Add spec.selector, or create an EndpointSlice for it.");
    else if (!field_is(service, "metadata.labels.component", "apiserver"))
        check_ports(inquiry, service);
    check_load_balancer(inquiry, service);
    if (!field_is(service, "spec.clusterIP", "None"))
        check_proxies(inquiry, service);
}

/* A Service that selects nothing is meant for a workload with a similar name or label. */
static bool is_meant_for(struct inquiry *inquiry, const cJSON *service, const cJSON *workload,
                         const cJSON *template)
{
    const cJSON *selector = json_path(service, "spec.selector"), *item,
                *pods = inquiry_list(inquiry, "pods", namespace_of(service), NULL);
    if (is_selected(template, selector) || same_text(name_of(service), name_of(workload)))
        return true;
    bool is_similar = names_are_similar(name_of(service), name_of(workload));
    cJSON_ArrayForEach (item, selector)
        is_similar |= cJSON_IsString(item) && same_text(item->valuestring, name_of(workload));
    for (item = pods ? pods->child : NULL; item && is_similar; item = item->next)
        is_similar = !is_selected(item, selector);
    return is_similar &&
           !inquiry_get(inquiry, "deployments.apps", namespace_of(service), name_of(service), NULL);
}

void examine_services_of(struct inquiry *inquiry, const cJSON *workload)
{
    const cJSON *service, *template = field_is(workload, "kind", "Pod")
                                          ? workload
                                          : json_path(workload, "spec.template");
    cJSON_ArrayForEach (service, inquiry_list(inquiry, "services", namespace_of(workload), NULL))
        if (json_path(service, "spec.selector") &&
            is_meant_for(inquiry, service, workload, template)) {
            if (!examine(inquiry, service))
                examine_clients_of(inquiry, service);
            examine_routes_to(inquiry, service);
        }
}
