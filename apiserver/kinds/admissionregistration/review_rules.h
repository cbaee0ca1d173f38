/* Warns about webhook rules that name token or access reviews, for which no webhook is called. */
#pragma once
#include <cjson/cJSON.h>

void review_rules_warn(const cJSON *configuration, const cJSON *old,
                       void (*warn)(void *, const char *), void *ctx);
