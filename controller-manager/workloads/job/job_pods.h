/* Which pods a Job wants and has too many of, and what its pods look like. */
#pragma once
#include "controller-manager/workloads/job/job_state.h"

/* How many active pods the Job wants at the moment. */
int64_t job_wanted_pods(const struct job_state *s);
/* The active pods that must go: those that share an index or have none of the Job's and, if these
 * are fewer than at_least, more of them, in the order in which it costs least to lose them. Returns
 * how many; out has room for s->active. */
size_t job_surplus_pods(const struct job_state *s, int64_t at_least, const cJSON **out);
/* The first indexes, at most `most`, that have neither succeeded nor failed nor have a pod. Returns
 * how many. */
size_t job_pending_indexes(const struct job_state *s, size_t most, int64_t *out);
/* The pod that is kept for an index (job_pod.kept), or NULL. */
const struct job_pod *job_kept_pod(const struct job_state *s, int64_t index);
/* A pod of the Job, without a name; index -1: for none. */
cJSON *job_pod_new(const struct job_state *s, int64_t index);
