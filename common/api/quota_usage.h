/* ResourceQuota's evaluators: what an object uses, and which quotas it belongs to. Admission and
 * the quota controller share them, so that both count alike. The core group is "".
 * https://kubernetes.io/docs/concepts/policy/resource-quotas/ */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>

/* Can objects of this resource use what a quota limits under `name`? */
bool quota_name_applies(const char *name, const char *group, const char *plural);
/* Does Kubernetes count `name` without discovery? Other names are "count/..." or mean nothing. */
bool quota_name_is_built_in(const char *name);
/* Adds what one object uses to `used`, a map of resource names and quantities. The object may be
 * NULL unless it is a pod, a Service or a PersistentVolumeClaim. */
void quota_add_usage(const char *group, const char *plural, const cJSON *object, cJSON *used);
/* False for a pod that has ended, or is deleted and past its grace period. Such a pod counts only
 * towards count/pods. */
bool quota_pod_is_charged(const cJSON *pod);
/* Only pods and PersistentVolumeClaims can be in a quota that has scopes. */
bool quota_in_scope(const cJSON *quota, const char *group, const char *plural, const cJSON *object);
/* The same for one requirement of a scope selector. */
bool quota_scope_matches(const cJSON *requirement, const char *group, const char *plural,
                         const cJSON *object);
