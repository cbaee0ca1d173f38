/* A pod that is not ready has no DNS name and no place in its Services, and holds back the later
 * pods of an OrderedReady StatefulSet. So pods that need each other to become ready wait for ever.
 * That a pod needs its peer for that is always an assumption. */
#include "tools/flow/diagnosis/waits.h"

enum { STARTUP_SECONDS = 20 };

static bool is_ready(const cJSON *pod)
{
    return condition_is(pod, "Ready", "True");
}

static int64_t ordinal_of(const char *name)
{
    const char *dash = strrchr(name, '-');
    return dash ? strtoll(dash + 1, NULL, 10) : -1;
}

static int64_t last_ordinal(const cJSON *set)
{
    return json_int(set, "spec.ordinals.start", 0) + json_int(set, "spec.replicas", 1) - 1;
}

/* The pod's StatefulSet, if it creates no further pod until this one is ready. */
static const cJSON *held_back_set(const struct container *container)
{
    const cJSON *set = top_owner(container->inquiry, container->pod);
    if (!field_is(set, "kind", "StatefulSet"))
        set = stateful_set_of_name(container->inquiry, namespace_of(container->pod),
                                   name_of(container->pod));
    return set && is_owned_by(container->pod, set) && !is_ready(container->pod) &&
                   !field_is(set, "spec.podManagementPolicy", "Parallel") &&
                   ordinal_of(name_of(container->pod)) < last_ordinal(set) &&
                   json_int(set, "status.replicas", 0) < json_int(set, "spec.replicas", 1)
               ? set
               : NULL;
}

static bool hides_unready_pods(const cJSON *service)
{
    return service && !json_bool(service, "spec.publishNotReadyAddresses", false);
}

static void explain_order(const struct container *container, cJSON *finding,
                          const struct phrase *connects, const cJSON *set, const char *peer,
                          const cJSON *service)
{
    explain(finding, SAY("ordered-wait", ARG(connects, connects), ARG(set, name_of(set)),
                         ARG(peer, peer), ARG(pod, name_of(container->pod)),
                         ARG(service, hides_unready_pods(service) ? name_of(service) : NULL)));
    confirm_field(finding, set, "spec.podManagementPolicy");
    assume(finding, "both-are-waiting");
    fix_name(finding, set, "spec.podManagementPolicy");
}

/* Has the diagnosis come here because one of this Service's pods waits for the pod at hand? */
static bool is_circular(const struct inquiry *inquiry, const cJSON *service)
{
    for (int i = 0; i < inquiry->depth; i++) {
        const cJSON *pod = inquiry->chain[i].object;
        if (field_is(pod, "kind", "Pod") && same_text(namespace_of(pod), namespace_of(service)) &&
            !is_ready(pod) && is_selected(pod, json_path(service, "spec.selector")))
            return true;
    }
    return false;
}

static bool explain_circle(const struct container *container, cJSON *finding,
                           const struct phrase *connects, const cJSON *service, const cJSON *hop)
{
    if (is_ready(container->pod) || !is_circular(container->inquiry, service))
        return false;
    explain(finding, SAY("circular-wait", ARG(connects, connects), ARG(service, name_of(service))));
    evidence_copy(finding, hop);
    assume(finding, "both-are-waiting");
    return true;
}

static bool is_own_service(const cJSON *pod, const cJSON *service)
{
    return same_text(namespace_of(service), namespace_of(pod)) &&
           is_selected(pod, json_path(service, "spec.selector"));
}

bool explain_service_wait(const struct container *container, cJSON *finding,
                          const struct phrase *connects, const cJSON *service, const cJSON *hop)
{
    if (!is_own_service(container->pod, service))
        return (field_is(hop, "cause", "pods-not-ready") ||
                field_is(hop, "text.code", "target-port/idle")) &&
               explain_circle(container, finding, connects, service, hop);
    if (!field_is(hop, "cause", "pods-not-ready,no-pods") || is_ready(container->pod))
        return false;
    const cJSON *set = held_back_set(container);
    explain(finding, SAY("own-service", ARG(connects, connects), ARG(service, name_of(service)),
                         ARG(set, set ? name_of(set) : NULL)));
    confirm_field(finding, service, "spec.selector");
    fix_name(finding, service, "spec.publishNotReadyAddresses");
    return true;
}

const cJSON *peer_or_its_set(struct inquiry *inquiry, const struct cluster_name *name)
{
    const char *namespace = namespace_of(name->service);
    const cJSON *pod;
    cJSON_ArrayForEach (pod, inquiry_list(inquiry, "pods", namespace, NULL))
        if (same_text(json_str_or(pod, "spec.hostname", name_of(pod)), name->hostname) &&
            !pod_has_ended(pod))
            return pod;
    return stateful_set_of_name(inquiry, namespace, name->hostname);
}

static bool explain_absent_peer(const struct container *container, cJSON *finding,
                                const struct phrase *connects, const struct cluster_name *name,
                                const cJSON *set)
{
    int64_t ordinal = ordinal_of(name->hostname);
    if (ordinal > last_ordinal(set)) {
        explain(finding,
                SAY("too-few-replicas", ARG(connects, connects), ARG(set, name_of(set)),
                    ARG(peer, name->hostname), ARG(replicas, json_int(set, "spec.replicas", 1))));
        confirm_field(finding, set, "spec.replicas");
        fix_name(finding, set, "spec.replicas");
        return true;
    }
    if (!is_owned_by(container->pod, set) || !held_back_set(container) ||
        ordinal < ordinal_of(name_of(container->pod)))
        return false;
    explain_order(container, finding, connects, set, name->hostname, name->service);
    return true;
}

/* A replica that runs the same container does the same, and so waits too. */
static bool waits_alike(const struct container *container, const cJSON *peer)
{
    const cJSON *status =
        container_in(container->inquiry, peer,
                     json_find(json_path(peer, container->runs_to_completion ? "spec.initContainers"
                                                                             : "spec.containers"),
                               "name", container->name))
            .status;
    return json_equal_at(peer, container->pod, "metadata.ownerReferences") && !is_ready(peer) &&
           (json_path(status, "state.running") || json_int(status, "restartCount", 0));
}

bool explain_peer_wait(const struct container *container, cJSON *finding,
                       const struct phrase *connects, const struct cluster_name *name,
                       const cJSON *hop)
{
    const cJSON *peer = peer_or_its_set(container->inquiry, name), *service = name->service;
    bool is_unnamed = field_is(hop, "cause", "no-pods"), exists = field_is(peer, "kind", "Pod");
    if (!peer || is_ready(peer) ||
        (is_unnamed ? json_get(hop, "fix") != NULL
                    : !field_is(hop, "text.code", "target-port/idle")))
        return false;
    if (!exists && explain_absent_peer(container, finding, connects, name, peer))
        return true;
    if (!is_own_service(container->pod, service))
        return explain_circle(container, finding, connects, service, hop);
    if (!exists || is_ready(container->pod) || !waits_alike(container, peer) ||
        (is_unnamed && !hides_unready_pods(service)))
        return false;
    const cJSON *set = held_back_set(container);
    if (is_unnamed) {
        explain(finding, SAY("unpublished-wait", ARG(connects, connects),
                             ARG(service, name_of(service)), ARG(set, set ? name_of(set) : NULL)));
        confirm_field(finding, service, "spec.publishNotReadyAddresses");
        fix_set(finding, service, service, "spec.publishNotReadyAddresses",
                set ? NULL : cJSON_CreateTrue());
    } else {
        explain(finding,
                SAY("circular-wait/replicas", ARG(connects, connects), ARG(peer, name_of(peer))));
        evidence_copy(finding, hop);
    }
    assume(finding, "both-are-waiting");
    return true;
}

bool explain_group_wait(const struct container *container, cJSON *finding)
{
    struct inquiry *inquiry = container->inquiry;
    if (!json_str(container->pod, "spec.hostname") ||
        inquiry_age(inquiry, container->pod, "status.startTime") <= STARTUP_SECONDS)
        return false;
    cleanup_free char *lines = waiting_lines(container);
    const cJSON *set = mentions_peers(lines) ? held_back_set(container) : NULL;
    if (!set)
        return false;
    explain_order(container, finding, SAY("ordered-wait/log"), set, NULL,
                  inquiry_get(inquiry, "services", namespace_of(set),
                              json_str_or(set, "spec.serviceName", ""), NULL));
    return true;
}

bool explain_pod_wait(const struct container *container, cJSON *finding)
{
    struct inquiry *inquiry = container->inquiry;
    cleanup_free char *lines = waiting_lines(container);
    const cJSON *pod,
        *pods = is_about_waiting(lines)
                    ? inquiry_list(inquiry, "pods", namespace_of(container->pod), NULL)
                    : NULL;
    cJSON_ArrayForEach (pod, pods) {
        cleanup_free char *pattern = mem_printf("(?<![\\w./-])\\Q%s\\E(?![\\w-])", name_of(pod));
        cJSON *cause = strstr(lines, name_of(pod)) && pattern_occurs(lines, pattern) &&
                               !is_ready(pod) && !is_on_chain(inquiry, pod) &&
                               !(first_at(pod, "metadata.ownerReferences") &&
                                 json_equal_at(pod, container->pod, "metadata.ownerReferences"))
                           ? cause_below(inquiry, pod)
                           : NULL;
        if (!cause)
            continue;
        explain(finding,
                SAY("awaited-pod", ARG(pod, name_of(pod)), ARG(namespace, namespace_of(pod))));
        confirm_field(finding, pod, "status.phase");
        assume(finding, "pod-is-needed");
        mark_consequence(inquiry, finding, cause);
        return true;
    }
    return false;
}
