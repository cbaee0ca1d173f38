/* HorizontalPodAutoscalers. */
#include "flow/diagnosis/examine.h"

enum { FIRST_METRICS_SECONDS = 120 };

static bool check_requests_are_set(struct inquiry *inquiry, const cJSON *autoscaler,
                                   const cJSON *target)
{
    const cJSON *metric, *container, *spec = json_path(target, "spec.template.spec");
    const cJSON *pod = cJSON_GetArrayItem(
        inquiry_pods(inquiry, namespace_of(target), json_path(target, "spec.selector")), 0);
    cJSON_ArrayForEach (metric, json_path(autoscaler, "spec.metrics"))
        cJSON_ArrayForEach (container, json_path(pod, "spec.containers")) {
            const char *resource = json_str_or(metric, "resource.name", "");
            if (!field_is(metric, "resource.target.type", "Utilization") ||
                json_get(spec, "resources") ||
                json_get(json_path(container, "resources.requests"), resource))
                continue;
            cJSON *finding = report(inquiry, autoscaler, STUCK, "controller-manager",
                                    SAY("missing-request", ARG(resource, resource),
                                        ARG(container, json_str_or(container, "name", "")),
                                        ARG(kind, kind_of(target)), ARG(target, name_of(target))));
            confirm_part(finding, autoscaler, metric);
            cite_part(finding, pod, json_get(container, "resources"));
            fix_template(inquiry, finding, pod, container, "resources.requests", NULL);
            return true;
        }
    return false;
}

void examine_autoscaler(struct inquiry *inquiry, const cJSON *autoscaler)
{
    const char *kind = json_str_or(autoscaler, "spec.scaleTargetRef.kind", ""),
               *name = json_str_or(autoscaler, "spec.scaleTargetRef.name", "");
    bool missing;
    const cJSON *target = inquiry_get(inquiry, kind, namespace_of(autoscaler), name, &missing);
    const cJSON *active = condition_of(autoscaler, "ScalingActive");
    if (field_is(condition_of(autoscaler, "ScalingLimited"), "reason", "TooManyReplicas"))
        add_note(inquiry, SAY("autoscaler/at-maximum", ARG(autoscaler, name_of(autoscaler))));
    if (missing) {
        cJSON *finding = report(inquiry, autoscaler, STUCK, "controller-manager",
                                SAY("missing-target", ARG(kind, kind), ARG(name, name)));
        confirm_absent(finding, kind, namespace_of(autoscaler), name);
        fix_name(finding, autoscaler, "spec.scaleTargetRef");
    } else if (examine(inquiry, target) || check_requests_are_set(inquiry, autoscaler, target) ||
               field_is(active, "reason", "ScalingDisabled"))
        return;
    else if (field_is(active, "reason", "FailedGetResourceMetric") &&
             inquiry_age(inquiry, active, "lastTransitionTime") < FIRST_METRICS_SECONDS)
        add_detail(report(inquiry, autoscaler, WORKING, "controller-manager", SAY("metrics")),
                   QUOTE(json_str_or(active, "message", "")));
    else
        check_conditions(inquiry, autoscaler, json_path(autoscaler, "status.conditions"));
}

void examine_autoscalers_of(struct inquiry *inquiry, const cJSON *workload)
{
    const cJSON *one,
        *all = inquiry_list(inquiry, "horizontalpodautoscalers", namespace_of(workload), NULL);
    cJSON_ArrayForEach (one, all)
        if (field_is(one, "spec.scaleTargetRef.name", name_of(workload)) ||
            same_text(name_of(one), name_of(workload)))
            examine(inquiry, one);
}
