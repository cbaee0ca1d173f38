/* Services: does each lead to pods that are ready, and is the component running that
 * carries the traffic there? A Service without any pod is followed to the workload whose template
 * it would select, because the cause is usually there. */
#include "common/api/selector.h"
#include "common/client/kube_path.h"
#include "tools/flow/path/pods.h"
#include "tools/flow/path/port.h"
#include "tools/flow/diagnosis/examine.h"
#include "tools/flow/client/patterns.h"
#include "tools/flow/path/sockets.h"

enum { ADDRESS_PATIENCE_SECONDS = 10 };

bool is_selected(const cJSON *pod, const void *selector)
{
    struct label_selector *parsed = label_selector_from_map(selector);
    bool matches = label_selector_matches(parsed, json_path(pod, "metadata.labels"));
    label_selector_free(parsed);
    return matches;
}

const cJSON *pod_of_service(struct inquiry *inquiry, const cJSON *service)
{
    const char *uid = json_str_or(service, "metadata.uid", "");
    if (strmap_has(&inquiry->backends, uid))
        return strmap_get(&inquiry->backends, uid);
    const cJSON *selector = json_path(service, "spec.selector"), *pod,
                *pods =
                    selector ? inquiry_list(inquiry, "pods", namespace_of(service), NULL) : NULL,
                *found = NULL;
    cJSON_ArrayForEach (pod, pods)
        if (!condition_is(found, "Ready", "True") && field_is(pod, "status.phase", "Running") &&
            !is_being_deleted(pod) && is_selected(pod, selector))
            found = pod;
    strmap_put(&inquiry->backends, uid, found);
    return found;
}

void add_other_ports(cJSON *finding, const cJSON *service, const cJSON *used)
{
    cleanup_json cJSON *ports = cJSON_CreateArray();
    const cJSON *port;
    cJSON_ArrayForEach (port, json_path(service, "spec.ports"))
        phrase_append(ports, SAY("supplier/port", ARG(port, json_int(port, "port", 0)),
                                 ARG(name, json_str(port, "name")),
                                 ARG(target, json_get(port, "targetPort"))));
    if (cJSON_GetArraySize(ports) > 1)
        add_detail(finding, SAY("supplier/ports", ARG(used, used), ARG(service, name_of(service)),
                                ARG(ports, ports)));
}

static const cJSON *pods_with(struct inquiry *inquiry, const char *namespace, const cJSON *labels)
{
    cleanup_json cJSON *selector = cJSON_CreateObject();
    json_set(selector, "matchLabels", json_dup(labels));
    return inquiry_pods(inquiry, namespace, selector);
}

/* An operator's Service for standbys or for its own bookkeeping is often empty. */
static bool is_needed(struct inquiry *inquiry, const cJSON *service)
{
    const cJSON *ingress;
    if (inquiry->depth != 2 ||
        !field_is(inquiry->chain[0].object, "kind", "Namespace,Deployment,StatefulSet"))
        return true;
    cJSON_ArrayForEach (ingress, inquiry_list(inquiry, "ingresses", namespace_of(service), NULL))
        if (has_string(json_get(ingress, "spec"), name_of(service)))
            return true;
    return false;
}

static void report_scaled_down(struct inquiry *inquiry, const cJSON *service, const cJSON *workload)
{
    /* Nobody has asked for this Service, and no pod is known to need it. */
    bool is_parked =
        field_is(inquiry->chain[0].object, "kind", "Namespace") &&
        field_is(inquiry->chain[inquiry->depth - 2].object, "kind", "Namespace,Ingress,HTTPRoute");
    cJSON *finding = report(
        inquiry, service, is_parked ? AS_CONFIGURED : STUCK, NULL,
        SAY("scaled-to-zero", ARG(kind, kind_of(workload)), ARG(workload, name_of(workload))));
    confirm_field(finding, workload, "spec.replicas");
    if (json_path(workload, "spec.replicas"))
        fix_set(finding, workload, workload, "spec.replicas", json_create_number(1));
}

static void report_no_pods(struct inquiry *inquiry, const cJSON *service, const cJSON *selector)
{
    const cJSON *workload =
        examine_workloads(inquiry, namespace_of(service), is_selected, selector);
    /* The walk may have come from that workload, which then says why it has no pods. */
    if (has_reported(inquiry) ||
        (json_int(workload, "spec.replicas", 0) && is_on_chain(inquiry, workload)))
        return;
    if (workload) {
        report_scaled_down(inquiry, service, workload);
        return;
    }
    const cJSON *other,
        *closest =
            pods_closest(inquiry_list(inquiry, "pods", namespace_of(service), NULL), selector);
    cJSON_ArrayForEach (other, inquiry_list(inquiry, "services", namespace_of(service), NULL))
        if (json_path(other, "spec.selector") &&
            is_selected(closest, json_path(other, "spec.selector")))
            break;
    cleanup_free char *wanted = labels_text(selector),
                      *labels = labels_text(json_path(closest, "metadata.labels"));
    cJSON *finding = report(inquiry, service, other && !is_needed(inquiry, service) ? HINT : STUCK,
                            NULL, SAY("selector", ARG(selector, wanted)));
    confirm_field(finding, service, "spec.selector");
    fix_name(finding, service, "spec.selector");
    add_own_changes(inquiry, finding, service);
    if (*labels)
        add_detail(finding,
                   SAY("selector/closest", ARG(pod, name_of(closest)), ARG(labels, labels)));
    const cJSON *far = closest ? NULL : cJSON_GetArrayItem(pods_with(inquiry, NULL, selector), 0);
    if (far)
        add_detail(finding, SAY("selector/elsewhere", ARG(namespace, namespace_of(far))));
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
        const char *causes = json_path(service, "spec.selector")
                                 ? "target-port,wide-selector,network-policy"
                                 : "no-endpoints";
        /* A further port may be closed on purpose. A client that needs it is reported itself. */
        const char *hints = "";
        if (port != first_at(service, "spec.ports"))
            hints = pattern_occurs(json_str_or(port, "name", ""), "metric|prom|debug|admin")
                        ? causes
                        : "network-policy";
        if (!field_is(port, "protocol", "SCTP"))
            check_requests(inquiry, service, url, causes, hints);
    }
}

/* -1 if the EndpointSlices cannot be read. */
static int count_ready_endpoints(struct inquiry *inquiry, const cJSON *service)
{
    cleanup_free char *selector = mem_printf("kubernetes.io/service-name=%s", name_of(service));
    cleanup_buf struct buf query = {0};
    kube_query(&query, "labelSelector", selector);
    const cJSON *slices =
        inquiry_list(inquiry, "endpointslices.discovery.k8s.io", namespace_of(service), query.data);
    const cJSON *slice, *endpoint;
    int ready = 0;
    cJSON_ArrayForEach (slice, slices)
        cJSON_ArrayForEach (endpoint, json_get(slice, "endpoints"))
            ready += json_bool(endpoint, "conditions.ready", true);
    return slices ? ready : -1;
}

static const cJSON *selected_pods(struct inquiry *inquiry, const cJSON *service)
{
    if (!first_at(service, "spec.selector") || field_is(service, "spec.type", "ExternalName"))
        return NULL;
    return pods_with(inquiry, namespace_of(service), json_path(service, "spec.selector"));
}

void follow_selected_pods(struct inquiry *inquiry, const cJSON *service)
{
    const cJSON *pod;
    cJSON_ArrayForEach (pod, selected_pods(inquiry, service))
        if (!pod_has_ended(pod) && !is_being_deleted(pod))
            examine(inquiry, pod);
}

void follow_serving_workloads(struct inquiry *inquiry, const cJSON *service)
{
    const cJSON *pod;
    cJSON_ArrayForEach (pod, selected_pods(inquiry, service)) {
        const cJSON *workload = pod_has_ended(pod) ? NULL : top_owner(inquiry, pod);
        if (!field_is(workload, "apiVersion", "apps/v1") || is_on_chain(inquiry, workload))
            continue;
        examine(inquiry, workload);
        follow_autoscalers(inquiry, workload);
    }
}

/* A request's path ends at pods that are not ready, but their ports can be compared already. */
static void check_unready_port(struct inquiry *inquiry, const cJSON *service, const cJSON *pod)
{
    const cJSON *port = first_at(service, "spec.ports");
    const char *name = json_str(port, "targetPort");
    int number = name ? port_by_name(pod, name) : (int)json_int(port, "targetPort", 0);
    cleanup_json cJSON *sockets = number ? sockets_read(&inquiry->reader, pod) : NULL,
                       *open = sockets_describe(sockets);
    int actual = sockets_first_port(sockets);
    if (!port || field_is(service, "spec.clusterIP", "None") ||
        !field_is(port, "protocol", "TCP") ||
        (number && (!actual || sockets_find(sockets, number, false) != LISTENER_NONE ||
                    port_has_other_purpose(pod, number, actual))))
        return;
    cJSON *finding = report(inquiry, service, STUCK, NULL,
                            SAY("target-port/unready", ARG(target, json_get(port, "targetPort")),
                                ARG(pod, name_of(pod)), ARG(ports, open)));
    cite_part(finding, service, port);
    fix_set(finding, service, port, "targetPort", NULL);
}

static void examine_backends(struct inquiry *inquiry, const cJSON *service, const cJSON *selector)
{
    const cJSON *pods = selected_pods(inquiry, service), *pod, *any = NULL;
    int ready = 0, endpoints = count_ready_endpoints(inquiry, service);
    int64_t waited = inquiry_age_of_spec(inquiry, service);
    cJSON_ArrayForEach (pod, pods) {
        if (pod_has_ended(pod) || is_being_deleted(pod))
            continue;
        any = pod;
        ready += condition_is(pod, "Ready", "True");
        int64_t age = inquiry_age(inquiry, condition_of(pod, "Ready"), "lastTransitionTime");
        waited = age < waited ? age : waited;
    }
    if (any && !ready && inquiry->last_stuck)
        check_unready_port(inquiry, service, any);
    if (pods && !any)
        report_no_pods(inquiry, service, selector);
    else if (pods)
        check_ports(inquiry, service);
    else if (endpoints == 0)
        cite_part(report(inquiry, service, STUCK, NULL, SAY("no-endpoints/no-ready-pod")), service,
                  selector);
    if (!has_reported(inquiry))
        check_mixed_workloads(inquiry, service, pods);
    /* A pod without the named port is no endpoint. */
    if (ready && json_str(first_at(service, "spec.ports"), "targetPort"))
        ready = 1;
    if (!has_reported(inquiry) && endpoints >= 0 && endpoints < ready)
        report_waiting(
            inquiry, service,
            (struct duty){"controller-manager", NULL, SAY("action/list-ready-pods-endpoints")},
            waited);
}

static void check_load_balancer(struct inquiry *inquiry, const cJSON *service)
{
    if (!field_is(service, "spec.type", "LoadBalancer") ||
        json_path(service, "status.loadBalancer.ingress") ||
        check_component(inquiry, service,
                        (struct duty){"controller-manager", NULL, SAY("action/give-address")}))
        return;
    const cJSON *warning =
        inquiry_event(inquiry, service, (struct event_filter){.reasons = "SyncLoadBalancerFailed"});
    bool is_late = warning || inquiry_age_of_spec(inquiry, service) >= ADDRESS_PATIENCE_SECONDS;
    cJSON *finding = report(inquiry, service, is_late ? STUCK : WORKING, "controller-manager",
                            SAY("load-balancer"));
    confirm_event(finding, warning);
    cite_part(finding, service, json_get(service, "status"));
    add_detail(finding, QUOTE(json_str_or(warning, "message", "")));
    if (!warning)
        advise(finding,
               SAY("load-balancer/none", ARG(isSkiff, cluster_is_skiff(&inquiry->reader))));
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
        confirm_field(
            report(inquiry, service, STUCK, NULL, SAY("external-name/address", ARG(name, name))),
            service, "spec.externalName");
    else if (is_short_name(inquiry, name)) {
        cJSON *finding =
            report(inquiry, service, STUCK, NULL, SAY("external-name/short", ARG(name, name)));
        confirm_field(finding, service, "spec.externalName");
        fix_name(finding, service, "spec.externalName");
    } else if (strstr(name, ".svc."))
        check_requests(inquiry, service, url, "no-service", "");
    else
        add_doubt(inquiry, SAY("external-name/unchecked", ARG(name, name)));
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
    else if (count_ready_endpoints(inquiry, service) == 0) {
        cJSON *finding = report(inquiry, service, is_needed(inquiry, service) ? STUCK : HINT, NULL,
                                SAY("no-endpoints/no-selector"));
        confirm_field(finding, service, "spec.selector");
        fix_name(finding, service, "spec.selector");
    } else if (!field_is(service, "metadata.labels.component", "apiserver"))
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

void follow_services(struct inquiry *inquiry, const cJSON *workload)
{
    /* A workload speaks for its pods, and one without any is meant to get no requests. */
    if (field_is(workload, "kind", "Pod")
            ? pod_has_ended(workload) || json_path(workload, "metadata.ownerReferences")
            : json_int(workload, "spec.replicas", 1) == 0)
        return;
    const cJSON *service;
    cJSON_ArrayForEach (service, inquiry_list(inquiry, "services", namespace_of(workload), NULL))
        if (json_path(service, "spec.selector") &&
            is_meant_for(inquiry, service, workload, template_of(workload))) {
            examine(inquiry, service);
            follow_clients(inquiry, service);
            follow_routes(inquiry, service);
        }
}
