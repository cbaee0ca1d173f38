/* The annotations that a pod keeps for life. */
#pragma once
#include "apiserver/validation/common.h"

/* Refuses a change of the AppArmor and mirror pod annotations, which admission checks only when a
 * pod is created. Call it for every write that can change a pod's annotations. */
void check_pod_annotations_kept(const cJSON *pod, const cJSON *old, struct field_errors *e);
