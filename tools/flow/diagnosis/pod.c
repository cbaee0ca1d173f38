/* A pod's way from its node to readiness, in the order in which the kubelet goes it. The node comes
 * first: when its kubelet is down, the pod's status is out of date and proves nothing. Problems
 * with volumes and the sandbox are not in the status at all, only in Events. */
#include "tools/flow/diagnosis/container.h"

enum { SLOW_START_SECONDS = 60, HOOK_SECONDS = 30 };

bool check_node_of_pod(struct inquiry *inquiry, const cJSON *pod)
{
    const char *name = json_str_or(pod, "spec.nodeName", "");
    bool missing;
    const cJSON *node = inquiry_get(inquiry, "nodes", NULL, name, &missing);
    if (missing) {
        cJSON *finding = report(inquiry, pod, STUCK, NULL, SAY("missing-node", ARG(node, name)));
        confirm_absent(finding, "Node", NULL, name);
        fix_template(inquiry, finding, pod, json_path(pod, "spec.nodeName"), "",
                     cJSON_CreateNull());
        return true;
    }
    check_avoidance(inquiry, node);
    const struct phrase *action = is_being_deleted(pod)               ? SAY("action/stop")
                                  : json_str(pod, "status.startTime") ? SAY("action/look-after")
                                                                      : SAY("action/start");
    if (check_component(inquiry, pod, (struct duty){"kubelet", name, action}))
        return true;
    /* Only the node controller takes a pod's readiness away and leaves its containers'. */
    bool is_marked = !node && condition_is(pod, "Ready", "False") &&
                     condition_is(pod, "ContainersReady", "True") &&
                     !json_path(pod, "spec.readinessGates");
    if (!is_marked && (!node || condition_is(node, "Ready", "True")))
        return false;
    cJSON *finding =
        report(inquiry, pod, STUCK, "kubelet", SAY("node-not-ready/pod", ARG(node, name)));
    confirm_part(finding, node, condition_of(node, "Ready"));
    advise_on_node(inquiry, finding, name, condition_of(node, "Ready"));
    return true;
}

static void examine_failed_pod(struct inquiry *inquiry, const cJSON *pod)
{
    const char *reason = json_str(pod, "status.reason");
    if (!reason && examine_containers(inquiry, pod))
        return;
    bool evicted = field_is(pod, "status.reason", "Evicted");
    /* One pod that has been replaced is the past. Several are a pattern. */
    const cJSON *workload = top_owner(inquiry, pod);
    bool is_past =
        json_int(workload, "status.readyReplicas", 0) >= json_int(workload, "spec.replicas", 1) &&
        is_first_time(inquiry, "failed %s", json_str_or(workload, "metadata.uid", ""));
    cJSON *finding =
        report(inquiry, pod, is_past ? HINT : STUCK, "kubelet",
               SAY("pod-failed", ARG(reason, reason), ARG(node, json_str(pod, "spec.nodeName"))));
    set_cause(finding, evicted ? "evicted" : "pod-failed");
    confirm_part(finding, pod, json_path(pod, "status.reason"));
    add_detail(finding, QUOTE(json_str_or(pod, "status.message", "")));
    if (evicted && strstr(json_str_or(pod, "status.message", ""), "limit"))
        advise(finding, SAY("evicted/limit"));
    else if (field_is(pod, "status.reason", "DeadlineExceeded")) {
        advise(finding, SAY("pod-failed/deadline"));
        fix_template(inquiry, finding, pod, pod, "spec.activeDeadlineSeconds", NULL);
    }
}

static bool check_setup(struct inquiry *inquiry, const cJSON *pod)
{
    static const struct {
        const char *reasons, *cause;
    } stages[] = {
        {"FailedMount,FailedAttachVolume,FailedMapVolume", "volume"},
        {"FailedCreatePodSandBox,FailedCreatePodContainer,NetworkNotReady,NetworkPolicyNotReady",
         "sandbox"},
        {"FailedPrepareDynamicResources", "device"},
    };
    const cJSON *event = inquiry_event(inquiry, pod, (struct event_filter){.warnings_only = true});
    const char *message = json_str_or(event, "message", "");
    if (check_sources(inquiry, pod, json_path(pod, "spec.volumes"), message))
        return true;
    for (size_t i = 0; i < ARRAY_LEN(stages); i++) {
        if (!field_is(event, "reason", stages[i].reasons))
            continue;
        struct duty network = {"kube-proxy", json_str(pod, "spec.nodeName"),
                               SAY("action/set-network")};
        if (same_text(stages[i].cause, "sandbox") && check_component(inquiry, pod, network))
            return true;
        cJSON *finding = report(inquiry, pod, STUCK, "kubelet", SAY(stages[i].cause));
        confirm_event(finding, event);
        cleanup_free char *volume = pattern_find(message, "for volume \"([^\"]+)");
        fix_template(inquiry, finding, pod,
                     volume ? json_find(json_path(pod, "spec.volumes"), "name", volume) : NULL, "",
                     NULL);
        cleanup_free char *error = plain_error(message);
        add_detail(finding, QUOTE(error));
        explain_blocked_rollout(inquiry, finding, pod, message);
        return true;
    }
    return false;
}

/* The status shows a container as being created until its hook has returned. */
static bool check_post_start(struct inquiry *inquiry, const cJSON *pod)
{
    const cJSON *spec;
    cJSON_ArrayForEach (spec, json_path(pod, "spec.containers")) {
        const char *name = json_str_or(spec, "name", "");
        const cJSON *hook = json_path(spec, "lifecycle.postStart");
        const cJSON *created = inquiry_event(
            inquiry, pod, (struct event_filter){.reasons = "Created,Started", .container = name});
        if (!hook || !created ||
            json_path(json_find(json_path(pod, "status.containerStatuses"), "name", name),
                      "state.running"))
            continue;
        cleanup_free char *text = json_text(hook),
                          *pause = pattern_find(text, "(?:sleep|seconds)\\W+(\\d{1,3})\\b");
        int64_t allowed = container_seems_endless(json_get(hook, "exec"))
                              ? PATIENCE_SECONDS
                              : HOOK_SECONDS + (pause ? strtol(pause, NULL, 10) : 0);
        cJSON *finding =
            report(inquiry, pod, inquiry->now - event_time(created) > allowed ? STUCK : WORKING,
                   "kubelet", SAY("hook/waits", ARG(container, name)));
        fix_template(inquiry, finding, pod, hook, "", NULL);
        return true;
    }
    return false;
}

static void report_starting(struct inquiry *inquiry, const cJSON *pod)
{
    const cJSON *pull =
        inquiry_event(inquiry, pod, (struct event_filter){.reasons = "Pulling,Pulled"});
    const char *node = json_str(pod, "spec.nodeName");
    bool is_slow = inquiry_age(inquiry, pod, "status.startTime") > SLOW_START_SECONDS;
    if (field_is(pull, "reason", "Pulling")) {
        cJSON *finding = report(inquiry, pod, WORKING, "kubelet", SAY("pulling"));
        confirm_event(finding, pull);
        add_detail(finding, QUOTE(json_str_or(pull, "message", "")));
        if (is_slow)
            advise(finding, SAY("pulling/slow", ARG(node, node)));
        return;
    }
    cJSON *finding =
        report(inquiry, pod, is_slow ? STUCK : WORKING, "kubelet", SAY("pending/kubelet"));
    set_cause(finding, is_slow ? "slow-start" : "pending");
}

static bool check_readiness_gates(struct inquiry *inquiry, const cJSON *pod)
{
    const cJSON *gate;
    cJSON_ArrayForEach (gate, json_path(pod, "spec.readinessGates")) {
        const char *type = json_str_or(gate, "conditionType", "");
        if (condition_is(pod, type, "True"))
            continue;
        cJSON *finding = report(inquiry, pod, STUCK, NULL, SAY("readiness-gate", ARG(type, type)));
        confirm_part(finding, pod, gate);
        set_waits_for(finding, type);
        fix_template(inquiry, finding, pod, gate, "", NULL);
        return true;
    }
    return false;
}

static void check_resize(struct inquiry *inquiry, const cJSON *pod)
{
    const cJSON *resize = condition_of(pod, "PodResizePending");
    if (field_is(resize, "status", "True"))
        confirm_part(report(inquiry, pod, STUCK, "kubelet",
                            SAY("resize", ARG(message, json_str_or(resize, "message",
                                                                   "its node has no room")))),
                     pod, resize);
}

/* Such a pod is not ready, but has nothing left to start. */
static bool is_partly_finished(const cJSON *pod)
{
    const cJSON *status;
    bool any_ended = false;
    cJSON_ArrayForEach (status, json_path(pod, "status.containerStatuses")) {
        if (json_path(status, "state.waiting"))
            return false;
        any_ended |= json_path(status, "state.terminated") != NULL;
    }
    return any_ended;
}

void examine_pod(struct inquiry *inquiry, const cJSON *pod)
{
    const char *node = json_str(pod, "spec.nodeName");
    if (pod_has_ended(pod)) {
        if (field_is(pod, "status.phase", "Failed"))
            examine_failed_pod(inquiry, pod);
    } else if (!node) {
        examine_unscheduled_pod(inquiry, pod);
    } else if (check_node_of_pod(inquiry, pod)) {
        return;
    } else if (!json_str(pod, "status.startTime")) {
        const cJSON *scheduled = condition_of(pod, "PodScheduled");
        report_waiting(inquiry, pod, (struct duty){"kubelet", node, SAY("action/start")},
                       scheduled ? inquiry_age(inquiry, scheduled, "lastTransitionTime")
                                 : inquiry_age_of_spec(inquiry, pod));
    } else if (examine_containers(inquiry, pod)) {
        check_eviction(inquiry, pod);
    } else if (!condition_is(pod, "ContainersReady", "True") && !is_partly_finished(pod)) {
        if (!check_memory_unit(inquiry, pod) && !examine_claims_of_pod(inquiry, pod) &&
            !check_setup(inquiry, pod) && !check_post_start(inquiry, pod))
            report_starting(inquiry, pod);
    } else if (!check_readiness_gates(inquiry, pod) && !check_eviction(inquiry, pod)) {
        check_resize(inquiry, pod);
    }
    /* It has not come to need the rest. An init container that is at work may still create that. */
    if (field_is(inquiry->last_stuck, "state", "stuck") && field_is(pod, "status.phase", "Pending"))
        check_sources(inquiry, pod, json_get(pod, "spec"), "");
}
