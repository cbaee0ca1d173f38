#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/json/json_trimmed.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

static bool member_is(const cJSON *condition, const char *member, const char *text)
{
    return same_text(json_str_or(condition, member, ""), text ? text : "");
}

cJSON *condition_find(const cJSON *conditions, const char *type)
{
    cJSON *c = conditions ? conditions->child : NULL;
    while (c && !member_is(c, "type", type))
        c = c->next;
    if (!c && json_is_trimmed(conditions)) /* marked with the types that are kept */
        json_check_name(conditions, type, strlen(type));
    return c;
}

cJSON *condition_of(const cJSON *object, const char *type)
{
    return condition_find(json_path(object, "status.conditions"), type);
}

bool condition_is(const cJSON *object, const char *type, const char *status)
{
    const cJSON *c = condition_of(object, type);
    return c && member_is(c, "status", status);
}

cJSON *conditions_ensure(cJSON *object)
{
    return json_ensure_array(object, "status.conditions");
}

bool condition_set(cJSON *conditions, const char *type, const char *status, const char *reason,
                   const char *message)
{
    cJSON *c = condition_find(conditions, type);
    bool moves = !c || !member_is(c, "status", status);
    if (!moves && member_is(c, "reason", reason) && member_is(c, "message", message))
        return false;
    if (!c) {
        c = cJSON_CreateObject();
        json_map_set_str(c, "type", type);
        cJSON_AddItemToArray(conditions, c);
    }
    json_map_set_str(c, "status", status);
    char now[TIME_TEXT_MAX];
    if (moves || !json_str(c, "lastTransitionTime"))
        json_map_set_str(c, "lastTransitionTime", time_format(time_now_seconds(), now));
    json_set_str(c, "reason", reason);
    json_set_str(c, "message", message);
    return true;
}
