/* Finds a node for one pod, or says why there is none. */
#pragma once
#include "scheduler/config/config.h"
#include "scheduler/framework.h"

enum { REMEMBERED_FAILURES = 64 };

/* What lasts from one pod to the next. It starts zeroed, except for the first five members. */
struct algorithm {
    struct cache *cache;
    const struct owners *owners; /* may be NULL */
    struct extender *extenders;
    size_t extender_count;
    unsigned seed;
    size_t next_node; /* where the next search begins */
    /* Until the cache changes, an identical pod fails for the same reasons. */
    struct remembered_failure {
        uint32_t template_id;
        uint64_t generation;
        unsigned events;
        char *message, *rejections;
    } failures[REMEMBERED_FAILURES];
};
void algorithm_clear(struct algorithm *a);

struct outcome {
    size_t evaluated, feasible;
    char *scores, *rejections; /* JSON objects by node name, if they were asked for; or NULL */

    struct node_info *node;      /* NULL: none fits */
    struct volume_plan *volumes; /* these two are assumed in the cache, for the binder; or NULL */
    struct device_plan *devices;

    /* Without a node. */
    char *message;                  /* what FailedScheduling says */
    bool is_error;                  /* the attempt failed, and says nothing about the nodes */
    unsigned events;                /* what may help; 0: the end of the pod's backoff */
    struct kube_object *deallocate; /* a claim that may fit when it is allocated anew; or NULL */
    char *nominated;                /* where preemption makes room; or NULL */
    bool keeps_nomination;          /* preemption had no say, so an earlier nomination stays */
    struct pod_info **victims;
    size_t victim_count;
    struct pod_info *
        *overtaken; /* pods of lower priority that lose their nomination for that node */
    size_t overtaken_count;
    bool tried_preemption;
};

/* The cache must be locked. It is unlocked while an extender is called. */
void schedule_pod(struct algorithm *a, const struct pod_info *pod, const struct profile *profile,
                  bool explain, struct outcome *out);
/* Frees all but the plans. */
void outcome_clear(struct outcome *o);

/* Looks among `nodes` for the one where removing pods of lower priority helps at the least cost,
 * and sets out->nominated and out->victims. Returns why there is none, which the caller frees, or
 * NULL. */
char *preempt(struct algorithm *a, struct cycle *c, struct node_info *const *nodes, size_t count,
              struct outcome *out);
