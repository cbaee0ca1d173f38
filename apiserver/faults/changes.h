/* What a write changes, for the selector `changes` of rules for faults. */
#pragma once
#include "common/json/json.h"

/* Returns a new array of "PATH=VALUE" for the fields that `asked` gives other values than `stored`
 * has. The most telling comes first. An item of a list is named by its type or name if it has one,
 * as in "status.conditions.Ready.status=True". With `only_status`, other fields are left out. */
cJSON *changes_list(const cJSON *stored, const cJSON *asked, bool only_status);
