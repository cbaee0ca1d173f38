/* A rolling update starts a new pod before it removes an old one. If the old pods hold what the new
 * one needs, it waits for ever. */
#include "common/api/quota.h"
#include "flow/diagnosis/examine.h"
#include "flow/client/patterns.h"
#include "flow/path/trace.h"

static bool needs_no_more(const cJSON *template, const cJSON *old)
{
    static const char *const placement[] = {"spec.nodeSelector", "spec.affinity.nodeAffinity"};
    for (size_t i = 0; i < ARRAY_LEN(placement); i++)
        if (!json_equal_at(template, old, placement[i]))
            return false;
    cleanup_json cJSON *wanted = quota_pod_amounts(template, "requests"),
                       *held = quota_pod_amounts(old, "requests");
    const cJSON *amount;
    cJSON_ArrayForEach (amount, wanted) {
        struct quantity now = {0}, before = {0};
        quota_amount(wanted, amount->string, &now);
        quota_amount(held, amount->string, &before);
        if (now.nano > before.nano)
            return false;
    }
    return true;
}

/* A running pod of an earlier revision whose place a new pod could take. */
static const cJSON *find_old_pod(struct inquiry *inquiry, const cJSON *deployment,
                                 const cJSON *waiting)
{
    static const char hash[] = "metadata.labels.pod-template-hash";
    const cJSON *pod, *old = NULL,
                      *pods = inquiry_pods(inquiry, namespace_of(deployment),
                                           json_path(deployment, "spec.selector"));
    cJSON_ArrayForEach (pod, pods) {
        if (json_equal_at(pod, waiting, hash) || !json_str(pod, "spec.nodeName") ||
            pod_has_ended(pod))
            continue;
        if (is_being_deleted(pod))
            return pod;
        if (needs_no_more(json_path(deployment, "spec.template"), pod))
            old = pod;
    }
    return old;
}

void explain_blocked_rollout(struct inquiry *inquiry, cJSON *finding, const cJSON *waiting,
                             const char *message)
{
    static const char *const held[][2] = {{"anti-affinity", "the nodes (podAntiAffinity)"},
                                          {"free ports", "the hostPort"},
                                          {"ReadWriteOncePod|Multi-Attach", "the volume"},
                                          {"exceeded quota", "the quota"},
                                          {"Insufficient", "the resources"}};
    for (size_t i = 0; finding && i < ARRAY_LEN(held); i++) {
        const cJSON *deployment =
            pattern_occurs(message, held[i][0]) ? top_owner(inquiry, waiting) : NULL;
        const cJSON *old = field_is(deployment, "spec.strategy.type", "RollingUpdate")
                               ? find_old_pod(inquiry, deployment, waiting)
                               : NULL;
        if (!old)
            continue;
        if (is_being_deleted(old)) {
            json_set_str(finding, "state", "working");
            advise(finding, "Wait until the old pod %s has stopped.", name_of(old));
            return;
        }
        explain(
            finding, VERIFIED, "rollout-blocked",
            "The rollout of Deployment %s blocks itself: its old pods hold %s that a new pod needs, and no more of them may go before a new one is ready.",
            name_of(deployment), held[i][1]);
        advise(
            finding,
            "Let an old pod go first: set spec.strategy.rollingUpdate.maxUnavailable to 1 or more and maxSurge to 0, or use the strategy Recreate.");
        return;
    }
}

static void add_changed_fields(struct buf *out, const cJSON *old, const cJSON *new)
{
    const cJSON *field;
    cJSON_ArrayForEach (field, new)
        if (!same_text(field->string, "containers") &&
            !json_equal(field, json_get(old, field->string)))
            list_add(out, "%s", field->string);
    cJSON_ArrayForEach (field, old)
        if (!json_get(new, field->string))
            list_add(out, "%s", field->string);
}

void add_rollout_changes(cJSON *finding, const cJSON *deployment, const cJSON *sets)
{
    const cJSON *set, *container, *new = json_path(deployment, "spec.template.spec");
    cleanup_buf struct buf fields = {0};
    cJSON_ArrayForEach (set, sets) {
        const cJSON *old = json_path(set, "spec.template.spec");
        if (fields.len || !is_owned_by(set, deployment) ||
            !json_int(set, "status.readyReplicas", 0))
            continue;
        add_changed_fields(&fields, old, new);
        cJSON_ArrayForEach (container, json_get(new, "containers"))
            add_changed_fields(
                &fields,
                find_named(json_get(old, "containers"), json_str_or(container, "name", "")),
                container);
    }
    if (fields.len)
        add_detail(finding, "Since the revision whose pods are ready, this was changed: %s.",
                   fields.data);
}
