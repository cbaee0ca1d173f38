/* When a Job is over, and the status that says how far it is. */
#pragma once
#include "controller-manager/workloads/job/job_state.h"

/* Why a Job ends. The condition is written before pods are deleted and lose their finalizers, so
 * that whoever goes on after a crash knows the reason, too. */
struct job_end {
    const char *condition; /* "SuccessCriteriaMet" or "FailureTarget"; NULL: the Job goes on */
    const char *reason, *message;
    char *made; /* the message, if it is not the Job's or a literal */
};
/* now: seconds. All but the one reason that creating and deleting pods may change:
 * job_end_if_complete. */
void job_end_find(const struct job_state *s, int64_t now, struct job_end *end);
void job_end_if_complete(const struct job_state *s, struct job_end *end);
/* Whether a failure would be counted now for a pod that has not ended, and so may still succeed: it
 * is being deleted, or its containers were restarted too often. */
bool job_failure_is_provisional(const struct job_state *s);
void job_end_clear(struct job_end *e);
#define cleanup_job_end __attribute__((cleanup(job_end_clear)))

/* Seconds until activeDeadlineSeconds are over; -1: there is no such time. */
int64_t job_deadline_in(const struct job_state *s, int64_t now);

/* The status that the Job has now; its pods as s has them. settled[i] (there are s->count) tells
 * whether nothing is to be recorded of pod i any more once this status is written, so that its
 * finalizer may go. */
cJSON *job_status_new(const struct job_state *s, const struct job_end *end, int64_t now,
                      bool *settled);
