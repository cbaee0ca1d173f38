/* Nodes whose endpoints the kube-proxy of another node avoids. Only Events tell of that, and the
 * Event that ends it may be lost. So this is a hint, and says how old the report is. */
#include "common/base/timefmt.h"
#include "tools/flow/diagnosis/examine.h"

#define EVENTS_PATH                                                                                \
    "/api/v1/namespaces/default/events?fieldSelector=involvedObject.kind%3DNode,source%3Dkube-proxy"

static bool became_ready_after(const cJSON *node, const cJSON *event)
{
    return condition_is(node, "Ready", "True") &&
           seconds_at(condition_of(node, "Ready"), "lastTransitionTime") > event_time(event);
}

/* An observer that is down, or has been, could not report that it uses the node again. */
static bool still_holds(struct inquiry *inquiry, const cJSON *node, const cJSON *event)
{
    if (!field_is(event, "reason", "NodeAvoided") || became_ready_after(node, event))
        return false;
    const cJSON *observer =
        inquiry_get(inquiry, "nodes", NULL, json_str_or(event, "source.host", ""), NULL);
    return condition_is(observer, "Ready", "True") && !became_ready_after(observer, event);
}

void check_avoidance(struct inquiry *inquiry, const cJSON *node)
{
    if (!node || !is_first_time(inquiry, "avoided %s", name_of(node)))
        return;
    cleanup_strmap struct strmap last_reports = {0}; /* by observer */
    const cJSON *event, *newest = NULL;
    cJSON_ArrayForEach (event, json_get(inquiry_read_optional(inquiry, EVENTS_PATH), "items")) {
        const char *observer = json_str_or(event, "source.host", "");
        if (same_text(json_str_or(event, "involvedObject.name", ""), name_of(node)) &&
            field_is(event, "reason", "NodeAvoided,NodeNoLongerAvoided") &&
            revision_of(event) >= revision_of(strmap_get(&last_reports, observer)))
            strmap_put(&last_reports, observer, event);
    }
    STRMAP_EACH (entry, &last_reports)
        if (revision_of(entry->value) >= revision_of(newest) &&
            still_holds(inquiry, node, entry->value))
            newest = entry->value;
    if (!newest)
        return;
    char age[TIME_TEXT_MAX];
    cite_event(report(inquiry, node, HINT, "kube-proxy",
                      SAY("node-avoided", ARG(node, name_of(node)),
                          ARG(observer, json_str(newest, "source.host")),
                          ARG(age, time_human_duration(inquiry->now - event_time(newest), age)))),
               newest);
}
