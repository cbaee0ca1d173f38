/* Sums of resource quantities, as maps from resource name to quantity. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "common/api/quantity.h"

/* False if the value is NULL or no quantity. */
bool quota_parse_amount(const cJSON *v, struct quantity *q);
/* The amount of one resource in a list of them; false if it has none, or a malformed one. */
bool quota_amount(const cJSON *list, const char *name, struct quantity *q);
/* Sums of "requests" or "limits" of a pod's containers: all together, or its largest init
 * container. A new document of quantities. */
cJSON *quota_container_amounts(const cJSON *pod_spec, const char *list);
/* What the whole pod takes: the same, unless the pod itself says it, and its overhead. A limit that
 * is absent or zero gets no overhead. */
cJSON *quota_pod_amounts(const cJSON *pod, const char *list);
cJSON *quota_pod_amounts_without_overhead(const cJSON *pod, const char *list);
/* into[name] += (or -=) from[name], for the names that `only` has (NULL: all). */
void quota_sum(cJSON *into, const cJSON *from, const cJSON *only, bool subtract);
/* into[name] = the larger of into[name] and from[name]. */
void quota_keep_larger(cJSON *into, const cJSON *from);
