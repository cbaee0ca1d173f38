/* Something that a container connects to and cannot reach. Each of its targets is traced with
 * the pod as the client, so a cause is named only if the path is broken now. An address that is
 * only configured, without a failure to show for it, may be unused, so it gives at most a likely
 * cause. */
#include "flow/diagnosis/targets.h"
#include "common/base/address.h"
#include "flow/path/sockets.h"

struct need {
    const struct container *container;
    cJSON *finding;
    const char *host;
    int port;             /* 0: unknown */
    bool fails;           /* a failure to reach it was seen */
    const char *sentence; /* "It connects to db:5432 (its variable DB)." */
};

static enum certainty certainty_of(const struct need *need)
{
    return need->fails || need->container->runs_to_completion ? VERIFIED : LIKELY;
}

static bool explain_localhost(const struct need *need)
{
    struct inquiry *inquiry = need->container->inquiry;
    cleanup_json cJSON *sockets = sockets_read(&inquiry->reader, need->container->pod);
    enum listener state = sockets_find(sockets, need->port, false);
    if (!need->fails || !need->port || state == LISTENER_OPEN || state == LISTENER_LOOPBACK ||
        (state == LISTENER_UNKNOWN && field_is(need->finding, "cause", "dependency")))
        return false;
    cleanup_free char *actual = sockets_describe(sockets);
    explain(need->finding, need->container->runs_to_completion ? VERIFIED : LIKELY, "localhost",
            "%s But localhost is the pod itself, where nothing listens on that port.",
            need->sentence);
    if (first_at(sockets, "listening"))
        add_detail(need->finding, "The pod listens on %s.", actual);
    if (need->container->runs_to_completion)
        add_detail(need->finding,
                   "The pod's containers start only after its init containers have finished.");
    advise(need->finding, "To reach another pod, use the name of its Service.");
    const cJSON *service, *port,
        *services = inquiry_list(inquiry, "services", namespace_of(need->container->pod), NULL);
    cJSON_ArrayForEach (service, services)
        cJSON_ArrayForEach (port, json_path(service, "spec.ports"))
            if (json_int(port, "port", 0) == need->port ||
                json_int(port, "targetPort", 0) == need->port)
                advise(need->finding,
                       "To reach another pod, use the name of its Service, such as %s:%d.",
                       name_of(service), (int)json_int(port, "port", 0));
    return true;
}

static bool explain_dns_policy(const struct need *need)
{
    const cJSON *pod = need->container->pod;
    bool on_host = json_bool(pod, "spec.hostNetwork", false);
    if (!need->fails ||
        !field_is(pod, "spec.dnsPolicy", on_host ? "Default,None,ClusterFirst" : "Default,None"))
        return false;
    explain(need->finding, field_is(pod, "spec.dnsPolicy", "None") ? LIKELY : VERIFIED,
            "dns-policy", "%s But with %sdnsPolicy: %s it does not use the cluster's DNS settings.",
            need->sentence, on_host ? "hostNetwork and " : "", json_str(pod, "spec.dnsPolicy"));
    advise(need->finding, "Set dnsPolicy: ClusterFirst%s.", on_host ? "WithHostNet" : "");
    return true;
}

static cJSON *trace_need(const struct need *need, const char *host, int port)
{
    cleanup_free char *address = address_join(host, port ? port : 1);
    cleanup_free char *url = mem_printf("tcp://%s", address);
    return trace_url(need->container->inquiry, namespace_of(need->container->pod), url,
                     name_of(need->container->pod));
}

static void explain_hop(const struct need *need, const cJSON *hop)
{
    explain(need->finding, certainty_of(need), json_str(hop, "cause"), "%s %s", need->sentence,
            json_str_or(hop, "text", ""));
    add_hop(need->finding, hop);
}

static bool explain_name(const struct need *need)
{
    cleanup_free char *advice = NULL;
    cleanup_free char *mistake =
        need->fails ? describe_wrong_name(need->container, need->host, &advice) : NULL;
    if (!mistake)
        return false;
    explain(need->finding, LIKELY, "host-name", "%s %s", need->sentence, mistake);
    advise(need->finding, "%s", advice);
    return true;
}

static bool explain_address(const struct need *need)
{
    /* A program that is well may meet a peer that has gone. Only a configured address counts. */
    if (field_is(need->finding, "cause", "dependency") &&
        !pattern_occurs(need->sentence, "from (its|the) "))
        return false;
    explain(need->finding, LIKELY, "fixed-address",
            "%s That fails, and no pod or Service has that address.", need->sentence);
    advise(
        need->finding,
        "Addresses change when a pod or Service is created again, so use a Service's name. For a host outside, check that the nodes can reach it.");
    return true;
}

/* A name outside the cluster cannot be traced, but the way to the DNS server can. */
static bool explain_outside(const struct need *need)
{
    struct address address;
    if (!need->fails)
        return false;
    if (address_parse(need->host, &address))
        return need->port && explain_address(need);
    cleanup_json cJSON *path = trace_need(need, "kubernetes.default.svc", 443);
    const cJSON *hop = hop_with(path, "state", "broken");
    if (strstr(json_str_or(hop, "text", ""), "DNS"))
        explain_hop(need, hop);
    else if (!field_is(need->finding, "cause", "dependency") ||
             pattern_occurs(need->host, "\\.(internal|local)$")) {
        explain(need->finding, LIKELY, "outside",
                "%s That fails, and it is not the name of a Service.", need->sentence);
        advise(
            need->finding,
            "A Service is SERVICE.NAMESPACE.svc.cluster.local. For a host outside, check the name, egress NetworkPolicies, and that the nodes can reach it.");
    } else {
        add_doubt(need->container->inquiry, "Pod %s cannot reach %s, which is outside the cluster.",
                  name_of(need->container->pod), need->host);
    }
    return json_get(need->finding, "reason") != NULL;
}

/* Has the diagnosis come here because one of this Service's pods waits for the pod at hand? */
static bool is_circular(struct inquiry *inquiry, const cJSON *service)
{
    const cJSON *pod, *pods = inquiry_list(inquiry, "pods", namespace_of(service), NULL);
    cJSON_ArrayForEach (pod, pods) {
        cleanup_free char *link = mem_printf("Pod %s", name_of(pod));
        if (json_has_str(inquiry->chain, link) &&
            is_selected(pod, json_path(service, "spec.selector")))
            return true;
    }
    return false;
}

/* The Service is at fault, so its own examination names the cause. */
static void explain_backend(const struct need *need, const cJSON *service, const cJSON *hop)
{
    struct inquiry *inquiry = need->container->inquiry;
    if (is_selected(need->container->pod, json_path(service, "spec.selector")) &&
        same_text(namespace_of(service), namespace_of(need->container->pod)) &&
        field_is(hop, "cause", "pods-not-ready,no-pods") &&
        !condition_is(need->container->pod, "Ready", "True")) {
        explain(need->finding, certainty_of(need), "own-service",
                "%s That is its own Service, which leads only to pods that are ready already.",
                need->sentence);
        advise(need->finding,
               "Set publishNotReadyAddresses: true in Service %s, or do not wait for it.",
               name_of(service));
        return;
    }
    if (field_is(hop, "cause", "pods-not-ready") &&
        !condition_is(need->container->pod, "Ready", "True") && is_circular(inquiry, service)) {
        explain(
            need->finding, certainty_of(need), "circular-wait",
            "%s But the pods of Service %s wait for this one in turn, so they wait for each other.",
            need->sentence, name_of(service));
        advise(need->finding, "Let one of them become ready without the other.");
        return;
    }
    bool waits = examine(inquiry, service);
    cJSON *cause = strmap_get(&inquiry->causes, json_str(service, "metadata.uid"));
    explain_hop(need, hop);
    mark_consequence(need->finding, cause);
    if (!cause && (waits || field_is(hop, "cause", "pods-not-ready,no-endpoints")))
        json_set_str(need->finding, "reason", "dependency-starting");
}

/* For the name of one pod of a StatefulSet, such as db-1.db, that does not resolve. */
static void advise_on_peer(const struct need *need)
{
    struct inquiry *inquiry = need->container->inquiry;
    const cJSON *pod = need->container->pod, *set = top_owner(inquiry, pod);
    cleanup_free char *name = mem_strndup(need->host, strcspn(need->host, "."));
    const cJSON *peer = inquiry_get(inquiry, "pods", namespace_of(pod), name, NULL);
    const char *ordinal =
        field_is(set, "kind", "StatefulSet") ? text_after(name, name_of(set)) : NULL;
    if (condition_is(peer, "Ready", "True"))
        return;
    if (ordinal && *ordinal == '-' &&
        strtol(ordinal + 1, NULL, 10) >= json_int(set, "spec.replicas", 1)) {
        advise(need->finding,
               "Raise the StatefulSet's replicas, or remove %s from the list of peers.", name);
    } else if (ordinal && !condition_is(pod, "Ready", "True")) {
        advise(
            need->finding,
            "Peers that wait for each other need podManagementPolicy: Parallel, and publishNotReadyAddresses: true in their Service.");
    } else if (examine(inquiry, peer)) {
        cJSON *cause = strmap_get(&inquiry->causes, json_str(peer, "metadata.uid"));
        mark_consequence(need->finding, cause);
        if (!cause)
            json_set_str(need->finding, "reason", "dependency-starting");
    }
}

static bool explain_alias(const struct need *need, const cJSON *service)
{
    if (!need->fails || !examine(need->container->inquiry, service))
        return false;
    explain(need->finding, LIKELY, "external-name", "%s That Service leads nowhere.",
            need->sentence);
    mark_consequence(need->finding, strmap_get(&need->container->inquiry->causes,
                                               json_str(service, "metadata.uid")));
    return true;
}

/* An init container often gets all of the application's variables, and uses few of them. */
static bool is_unused_setting(const struct container *container, const cJSON *target)
{
    const char *variable = text_after(json_str_or(target, "source", ""), "its variable ");
    return container->runs_to_completion && variable && !json_get(target, "fails") &&
           !container_mentions(container, variable);
}

static bool explain_need(const struct need *need)
{
    const struct container *container = need->container;
    if (one_of(need->host, "localhost,127.0.0.1,::1"))
        return explain_localhost(need);
    if (explain_name(need))
        return true;
    cleanup_json cJSON *path = trace_need(need, need->host, need->port);
    const cJSON *service = object_of_hop(container->inquiry, hop_with(path, "role", "Service"));
    if (service && hop_with(path, "role", "DNS") && explain_dns_policy(need))
        return true;
    if (field_is(service, "spec.type", "ExternalName"))
        return explain_alias(need, service);
    if (service && !need->port) {
        cJSON_Delete(path);
        path =
            trace_need(need, need->host, (int)json_int(first_at(service, "spec.ports"), "port", 0));
    }
    const cJSON *hop = hop_with(path, "state", "broken");
    if (field_is(hop, "cause", "unknown-host,no-node-port"))
        return explain_outside(need);
    /* A setting may be unused, or be meant for UDP. */
    bool is_idle = !need->fails && field_is(need->finding, "cause", "dependency");
    if (!hop ||
        (!need->port && !service && !field_is(hop, "cause", "no-service,no-pods,dns") &&
         !hop_with(path, "role", "DNS")) ||
        (!need->port && !service && field_is(hop, "role", "Port")) ||
        field_is(first_at(service, "spec.ports"), "protocol", "UDP"))
        return false;
    if (!need->fails && !container->runs_to_completion &&
        (field_is(hop, "cause", "no-service") ||
         (is_idle && !field_is(hop, "cause", "network-policy,no-service-port")))) {
        add_doubt(container->inquiry, "Pod %s may need %s. %s", name_of(container->pod), need->host,
                  json_str_or(hop, "text", ""));
        return false;
    }
    if (service && field_is(hop, "role", "Pods,Port"))
        explain_backend(need, service, hop);
    else
        explain_hop(need, hop);
    if (!service && field_is(hop, "cause", "no-pods"))
        advise_on_peer(need);
    else if (field_is(hop, "cause", "no-service") &&
             find_named(json_path(container->pod, "spec.containers"), need->host))
        advise(need->finding, "%s is a container of the same pod: connect to localhost.",
               need->host);
    else if (field_is(hop, "cause", "no-service") &&
             (inquiry_get(container->inquiry, "deployments.apps", namespace_of(container->pod),
                          need->host, NULL) ||
              inquiry_get(container->inquiry, "pods", namespace_of(container->pod), need->host,
                          NULL)))
        add_detail(
            need->finding,
            "%s is a pod or Deployment, and those have a DNS name only through a Service. A StatefulSet's pod is POD.SERVICE.",
            need->host);
    return true;
}

bool explain_dependency(const struct container *container, cJSON *finding, const char *log)
{
    /* A program that passes its readiness probe may have given up on something optional. */
    bool is_well =
        field_is(finding, "cause", "dependency") && json_get(container->spec, "readinessProbe");
    cleanup_json cJSON *targets = targets_of(container, log, is_well ? 2 : 1);
    const cJSON *target;
    cJSON_ArrayForEach (target, targets) {
        struct need need = {container,
                            finding,
                            json_str(target, "host"),
                            (int)json_int(target, "port", 0),
                            json_bool(target, "fails", false),
                            NULL};
        cleanup_buf struct buf sentence = {0};
        cleanup_free char *address = address_join(need.host, need.port);
        buf_printf(&sentence, "It connects to %s", need.port ? address : need.host);
        if (json_str(target, "source"))
            buf_printf(&sentence, " (from %s)", json_str(target, "source"));
        buf_addc(&sentence, '.');
        need.sentence = sentence.data;
        if (!is_unused_setting(container, target) && explain_need(&need))
            return true;
    }
    return false;
}
