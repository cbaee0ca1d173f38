#include "tools/skiff/chaos/injection.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "tools/skiff/chaos/actions.h"
#include "tools/skiff/chaos/removal.h"
#include "tools/skiff/chaos/rules.h"

static bool log_fault(const char *path, const cJSON *step, int64_t began_micros, struct error **err)
{
    char now[TIME_TEXT_MAX];
    int64_t duration_ms = chaos_rule_duration_ms(step);
    cleanup_free char *duration = mem_printf(" %" PRId64 "ms", duration_ms);
    cleanup_close int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (fd >= 0 &&
        dprintf(fd, "%s %s%s: %s\n", time_format_micro(began_micros, now), json_str(step, "fault"),
                duration_ms ? duration : "", json_str(step, "text")) > 0)
        return true;
    error_set_errno(err, errno, "write %s", path);
    return false;
}

static bool do_actions(struct chaos *chaos, struct injection *injection, struct error **err)
{
    injection->missed = "it is off, not running or cordoned already";
    const cJSON *action;
    cJSON_ArrayForEach (action, injection->actions) {
        enum action_result result = undo_log_do(&chaos->undo, action, err);
        if (result == ACTION_FAILED)
            return false;
        if (result == ACTION_DONE)
            injection->missed = NULL;
    }
    return true;
}

static bool drain(struct chaos *chaos, const cJSON *before, struct injection *injection,
                  struct error **err)
{
    cleanup_json cJSON *nodes = cJSON_CreateArray();
    const cJSON *action;
    cJSON_ArrayForEach (action, injection->actions)
        json_append_str(nodes, json_str(action, "host"));
    if (before && nodes->child && !removal_has_pod_to_evict(before, nodes)) {
        injection->missed = "the application has no pod to evict there";
        return true;
    }
    return do_actions(chaos, injection, err) &&
           (injection->missed || removal_drain(chaos, nodes, injection, err));
}

bool injection_start(struct chaos *chaos, const cJSON *step, const cJSON *before,
                     struct injection *injection, struct error **err)
{
    const char *fault = json_str(step, "fault");
    int64_t began_micros = time_now_micros();
    injection->removed = cJSON_CreateArray();
    injection->actions = actions_of_step(&chaos->cluster, step, err);
    if (!injection->actions)
        return false;
    if (before && one_of(fault, "drain,restart")) {
        injection->forced_stops = forced_stops_watch(chaos->cluster.client, chaos->timeout_ms, err);
        if (!injection->forced_stops)
            return false;
    }
    bool is_done = same_text(fault, "restart") ? removal_restart(chaos, step, injection, err)
                   : same_text(fault, "drain") ? drain(chaos, before, injection, err)
                                               : do_actions(chaos, injection, err);
    if (same_text(fault, "partition") && !injection->actions->child)
        injection->missed = "one side has no running host";
    return is_done &&
           (injection->missed || !chaos->log || log_fault(chaos->log, step, began_micros, err));
}

void injection_confirm(const struct chaos *chaos, struct injection *injection)
{
    const cJSON *action;
    cJSON_ArrayForEach (action, injection->actions)
        if (!json_get(action, "table") || action_has_dropped_packets(&chaos->cluster, action))
            return;
    if (injection->actions->child)
        injection->missed = "no packet was dropped";
}
