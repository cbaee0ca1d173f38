/* The field sets in managedFields are two fifths of a pod's tree. A deletion changes none of them,
 * a write to the status usually one, and a create only prints them. So these writes keep each
 * fieldsV1 as text, in a cJSON_Raw node, and code that looks inside one parses it first. */
#pragma once
#include "common/json/json_fields.h"

/* For json_parse_fields(): a whole object, with its field sets as text. */
const struct json_fields *unparsed_sets_choice(void);
/* Turns them into trees, in place. The object keeps its value, but must be this thread's own if it
 * has such text. Accepts NULL. */
void unparsed_sets_expand(const cJSON *object);
/* json_check_limits() for a new object, with its field sets counted as trees. */
bool unparsed_sets_check_limits(const cJSON *object, struct error **err);
