/* Slows down a workload whose pods, claims or ReplicaSets are created again and again, because
 * something rejects or deletes each one at once. No limit on requests would end such a loop. */
#pragma once
#include "controller-manager/framework/controller.h"

struct creation_pace *creation_pace_new(void);
void creation_pace_free(struct creation_pace *pace);

/* Call it before creating anything. If it returns true, do not; the key is queued for later. */
bool creation_pace_defers(struct controller *c, const struct kube_object *owner);
/* Call it after `created` objects were created for an owner that had `existing` before. */
void creation_pace_count(struct controller *c, struct recorder *recorder, const cJSON *owner,
                         int64_t created, int64_t existing);
