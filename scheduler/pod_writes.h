/* The requests with which the scheduler writes about a pod. They block. */
#pragma once
#include "common/client/kube_client.h"
#include "scheduler/records/pod_info.h"

bool write_binding(struct kube_client *client, const struct pod_info *p, const char *node,
                   struct error **err);
/* Sets the condition PodScheduled=False and the nominated node ("" for none), unless the pod has
 * them already. Failures are logged. */
void write_unscheduled(struct kube_client *client, const struct pod_info *p, const char *reason,
                       const char *message, const char *nominated);
/* Sets the nominated node alone; "" removes it. Failures are logged. */
void write_nomination(struct kube_client *client, const struct pod_info *p, const char *node);
/* Marks a victim of preemption with the condition DisruptionTarget, and deletes it. */
bool write_eviction(struct kube_client *client, const struct pod_info *victim,
                    const char *scheduler_name, struct error **err);
/* Creates the Event "Scheduled". A pod gets only one, so it needs none of the recorder's
 * correlation. Returns false if it is worth trying again. */
bool write_scheduled_event(struct kube_client *client, const struct pod_info *p, const char *node,
                           int64_t bound_micros);
