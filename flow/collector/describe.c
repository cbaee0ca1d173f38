#include "flow/collector/describe.h"
#include "common/mem.h"
#include "common/text.h"

enum { CHANGES_SHOWN = 2, VALUE_SHOWN = 60 };

static const cJSON *find_change(const cJSON *step, const char *path)
{
    const cJSON *change;
    cJSON_ArrayForEach (change, json_get(step, "changes"))
        if (same_text(json_str_or(change, "path", ""), path))
            return change;
    return NULL;
}

/* "spec.template.spec.containers[0].image" is shown as "image". */
static void add_change(struct buf *text, const cJSON *change)
{
    const char *path = json_str_or(change, "path", "");
    const char *last = strrchr(path, '.');
    buf_adds(text, last && same_text(last, ".image") ? "image" : path);
    const cJSON *value = json_get(change, "new");
    cleanup_free char *printed = value ? json_text(value) : NULL;
    if (!value)
        buf_adds(text, " removed");
    else if (!value->child && strlen(printed) <= VALUE_SHOWN)
        buf_printf(text, " = %s", cJSON_IsString(value) ? value->valuestring : printed);
}

static void add_changes(struct buf *text, const cJSON *step)
{
    int count = 0;
    const cJSON *change;
    cJSON_ArrayForEach (change, json_get(step, "changes")) {
        const char *path = json_str_or(change, "path", "");
        if (same_text(path, "metadata.generation") || strstr(path, "last-applied-configuration"))
            continue;
        if (++count > CHANGES_SHOWN)
            continue;
        buf_adds(text, count == 1 ? ": " : ", ");
        add_change(text, change);
    }
    if (count > CHANGES_SHOWN)
        buf_printf(text, " and %d more", count - CHANGES_SHOWN);
}

static void describe_write(struct buf *text, const cJSON *step)
{
    const char *verb = json_str_or(step, "verb", ""), *part = json_str_or(step, "subresource", "");
    const cJSON *replicas = find_change(step, "spec.replicas");
    if (json_bool(step, "failed", false)) {
        buf_printf(text, ": %s refused", *part ? part : verb);
    } else if (json_bool(step, "removed", false)) {
        buf_adds(text, " deleted");
    } else if (same_text(part, "binding")) {
        buf_printf(text, " bound to %s", json_str_or(step, "node", "a node"));
    } else if (same_text(verb, "delete") || same_text(part, "eviction")) {
        buf_adds(text, *part ? " evicted" : " marked for deletion");
    } else if (same_text(verb, "create") && !*part) {
        buf_adds(text, " created");
    } else if (replicas) {
        buf_printf(text, " scaled from %lld to %lld", (long long)json_int(replicas, "old", 0),
                   (long long)json_int(replicas, "new", 0));
    } else if (same_text(part, "status")) {
        buf_adds(text, " status updated");
    } else {
        buf_adds(text, same_text(part, "scale") ? " scaled" : " changed");
        add_changes(text, step);
    }
}

static const char *action_of(const cJSON *step)
{
    static const char *const actions[][2] = {
        {"reconcile", "reconciled"},
        {"sync-pod", "synced"},
        {"program-service", "rules in place"},
        {"program-ingress", "routes in place"},
        {"sandbox", "sandbox created"},
        {"volumes", "volumes mounted"},
        {"pull-image", "image pulled"},
        {"start-container", "container started"},
        {"stop-container", "container stopped"},
        {"webhook", "webhook called"},
    };
    const char *name = json_str_or(step, "name", "");
    for (size_t i = 0; i < ARRAY_LEN(actions) && !json_bool(step, "failed", false); i++)
        if (same_text(name, actions[i][0]))
            return actions[i][1];
    return name;
}

void describe_step(cJSON *step)
{
    cleanup_buf struct buf text = {0};
    const char *kind = json_str_or(step, "object.kind", json_str_or(step, "object.resource", ""));
    const char *name = json_str(step, "object.name"), *summary = json_str(step, "summary");
    bool failed = json_bool(step, "failed", false);
    buf_printf(&text, "%s%s%s", kind, name ? " " : "", name ? name : "");
    if (same_text(json_str_or(step, "type", ""), "write"))
        describe_write(&text, step);
    else if (json_str(step, "node") && !failed)
        buf_printf(&text, ": chose %s", json_str(step, "node"));
    else if (summary)
        buf_printf(&text, ": %s", summary);
    else
        buf_printf(&text, ": %s%s", action_of(step), failed ? " failed" : "");
    if (json_str(step, "error") && !(summary && strstr(summary, json_str(step, "error"))))
        buf_printf(&text, ": %s", json_str(step, "error"));
    json_set_str(step, "text", text.data);
}
