/* The kubelet's steps for a pod, as spans (common/span_step.h).
 *
 * Most steps are woken by the runtime, a probe or a timer, and the API echoes every status that the
 * kubelet writes. So all steps name the last revision that changed what the pod should be: its
 * binding, a new spec, or its deletion. */
#pragma once
#include "common/span_step.h"

struct pod;

/* Keeps the revision that is being delivered, if it is such a change. With the pod's lock held. */
void pod_note_cause(struct pod *p);
/* Begins a step on this thread; NULL when spans are off. Without the lock. */
struct step *pod_step_begin(struct pod *p);
/* Summarizes the current step as having reported this status. */
void pod_step_summarize_status(const cJSON *status);

static inline void pod_step_cleanup(struct step **step)
{
    step_end(*step);
}
#define cleanup_step __attribute__((cleanup(pod_step_cleanup)))
