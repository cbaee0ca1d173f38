/* A pod on this node and its worker. A pod is synced by one thread at a time, whenever something
 * about it changed: its object, one of its containers, a probe's result, a timer. A sync only makes
 * short calls; what takes long (pulling an image, stopping a container, a hook) runs beside it
 * (wait.h) and asks for a sync when it is done. */
#pragma once
#include <pthread.h>
#include <stdatomic.h>
#include "common/trace/span_step.h"
#include "common/pod/backoff.h"
#include "kubelet/kubelet.h"
#include "kubelet/policy_gate.h"
#include "kubelet/spec/spec.h"

/* An image that a container or a volume needs. */
struct image_state {
    struct pull *pulling; /* the job, or NULL */
    char *name;           /* as in the spec, of the image that the other members are about */
    char *ref;            /* what was found or pulled; NULL: look */
    char *pull_error;     /* of the last pull */
    int64_t failed_ms;    /* wall clock */
    bool backoff_told;    /* the event was written */
    struct backoff backoff;
    unsigned stalls;   /* pulls in a row that made no progress */
    bool needs_repair; /* the runtime lists it, but could not use it */
    struct backoff repair_backoff;
    char *reason, *message; /* why it cannot be had; NULL: not known, or it can */
};

/* What the kubelet knows of a container beyond what the runtime tells. */
struct pod_container_state {
    char *name;
    enum container_kind kind;
    /* why it is not running; NULL reason: "ContainerCreating" or "PodInitializing" */
    char *waiting_reason, *waiting_message;
    struct backoff restart_backoff;
    int64_t held_until_ms; /* monotonic: it could not be made or started, and is not tried again
                              before that */
    bool has_turn;         /* its back-off is over, but it could not be created yet; the worker's */
    int64_t turn_ms;       /* wall clock: when its back-off was last over; the worker's */
    struct image_state image;
    /* the running instance that the following is about */
    char *instance; /* container id */
    bool started, ready;
    bool post_start_running;
    int64_t settling_until_ms; /* monotonic: until then it is not told to run; 0: it is */
    char *kill_reason;         /* must be killed and why; set by probes, hooks */
    /* stopping */
    char *replaced; /* container id that was stopped to make way for a new one, whatever its exit
                       code */
    char *stopping; /* container id with a stop under way */
    int64_t stop_deadline_ms; /* monotonic */
    char *prepared;           /* container id that heard of its end and waits for its turn ... */
    bool preparing;           /* ... with its preStop hook under way */
    /* probe sessions under way for `instance`, one bit a kind */
    unsigned probing;
    struct probe_totals *probe_totals; /* by enum probe_kind; NULL before the first probe */
    cJSON *applied;                    /* resources that it runs with: resize.h; NULL: not known */
    cJSON *pod_resources;              /* the pod-level resources at that time */
};

struct image_volume {
    char *name;
    struct image_state image;
};

struct pod {
    atomic_int refs;
    struct kubelet *kubelet;
    char *uid, *key; /* key: "namespace/name" */
    char *namespace;
    bool is_static; /* of a file on this node: static.h */

    pthread_mutex_t lock;       /* guards all below */
    struct kube_object *object; /* the newest known */
    struct kube_object
        *mirror;  /* of a static pod: how the API shows it; NULL if it does not (yet) */
    bool removed; /* it is gone from the API */
    bool queued, running, again;
    char *ended_id; /* an event told its end, but the runtime's listing may not show it yet */
    int ended_looks;
    struct span_causes *cause; /* of its steps: steps.c */
    int64_t cause_generation;
    bool cause_is_new;
    int64_t timer_at;       /* monotonic ms of the earliest wake-up under way; 0: none */
    struct pod_wait *waits; /* wait.h */

    struct runtime_sandboxes sandboxes;   /* newest first; written by the worker only */
    struct runtime_containers containers; /* newest first; written by the worker only */
    bool listing_outdated; /* the worker has changed the runtime since it listed these */
    struct pod_container_state *states;
    size_t state_count;
    struct image_volume *image_volumes; /* those that a container was to mount */
    size_t image_volume_count;

    char *seen;            /* the annotation kubernetes.io/config.seen; constant */
    int64_t first_seen_ms; /* monotonic; 0 once it was seen running: the worker's */
    bool admitted, rejected;
    char *end_phase, *end_reason,
        *end_message;      /* rejected, evicted or past its deadline: it must end */
    bool ended_by_kubelet; /* with end_phase: the DisruptionTarget condition, and end_grace seconds
                              to end */
    int64_t end_grace;
    int64_t attach_deadline_ms; /* monotonic: of the wait for room for its volumes; the worker's */
    bool is_preempted;          /* for a critical pod */
    int64_t preemption_deadline_ms; /* monotonic: of the wait for its own victims; the worker's */
    /* The node shuts down, and the pod is to run again after the boot. */
    int64_t suspend_deadline_ms; /* monotonic: for its containers to exit; 0: no shutdown */
    bool suspended;              /* they all have */
    bool terminating;
    atomic_bool cancel_pulls;
    int64_t kill_deadline_ms; /* monotonic: when the grace period of a terminating pod ends */
    int64_t grace_seconds;
    int64_t sandbox_deadline_ms; /* monotonic: for the containers of a broken sandbox to exit; 0:
                                    none */
    bool resources_released;     /* no container, volume or control group is left */
    bool settled;                /* its status is final: not computed again */
    struct backoff retry;        /* volumes, sandbox: the last failure */
    int64_t retry_failed_ms;
    bool network_waiting_told;
    struct policy_gate_pass policy_pass; /* for the current sandbox */
    int64_t refreshed_ms;                /* volumes' content, monotonic */
    uint64_t metadata_hash;              /* of the labels and annotations at that time */

    /* in-place resize (resize.c) */
    cJSON *allocation; /* {container: resources} that the pod was given */
    cJSON *applied;    /* the pod-level resources that its cgroup has */
    struct kube_object
        *effective; /* the object with these, while the spec asks for others; else NULL */
    char *resize_reason, *resize_message; /* why it waits; NULL: it does not */
    char *resize_error;                   /* of the last try */
    bool resizing;                        /* given, but not all containers have it yet */
    struct cgroup_limits limits;          /* of the pod's control group, as set last */

    cJSON *status; /* as computed last; owned */
    bool status_dirty, status_busy;
    uint64_t change; /* of its last sync: changes.h */
    int status_failures;
    char *status_sent;    /* JSON text of what the API took from us ... */
    char *status_sent_at; /* ... and the resourceVersion that came of it */
    bool delete_ready;    /* it may go from the API: nothing of it is left here */
};

/* --- life --- */
struct pod *pod_new(struct kubelet *k,
                    struct kube_object *object); /* takes a reference of its own */
struct pod *pod_ref(struct pod *p);
void pod_unref(struct pod *p);
void pod_cleanup(struct pod **p);
#define cleanup_pod __attribute__((cleanup(pod_cleanup)))

/* --- the worker --- */
void pod_wake(struct pod *p);
void pod_wake_after(struct pod *p, int64_t delay_ms);
/* Removes the timer of pod_wake_after(), which would keep a pod that is gone in memory. */
void pod_cancel_wake(struct pod *p);
void pod_sync(struct pod *p); /* one pass; called by the worker, and by tests */

/* --- pieces of a sync, in their own files; called by the worker without the lock --- */
bool pod_refresh_runtime(struct pod *p, struct error **err); /* runtime.c */
void pod_sync_containers(struct pod *p,
                         const struct kube_object *o); /* containers.c: start what should run */
/* translate_sandbox() with the node's name servers as they are now. */
cri_sandbox_config *pod_sandbox_config(struct kubelet *k, struct arena *a, const cJSON *pod,
                                       uint32_t attempt, const char *cgroup);
/* The IDs of the pod's own user namespace, if it asks for one. */
bool pod_user_namespace(struct pod *p, const cJSON *pod, struct id_range *users,
                        struct error **err);
/* The pod came to its end: all main containers are done and will not be started again. */
bool pod_is_done(struct pod *p, const struct kube_object *o);
void pod_sync_terminating(struct pod *p, const struct kube_object *o); /* terminate.c */
/* Stops the containers if the pod has a suspend_deadline_ms, and returns whether it has. */
bool pod_sync_suspending(struct pod *p); /* terminate.c */
/* Stops the containers of a broken sandbox, and returns whether some still run. */
bool pod_empty_sandbox(struct pod *p, const struct kube_object *o); /* terminate.c */
void pod_kill_container(struct pod *p, struct pod_container_state *s, const char *id,
                        int64_t grace_seconds,
                        const char *message); /* terminate.c; with the lock held */
/* The same for one that is to be started again. */
void pod_restart_container(struct pod *p, struct pod_container_state *s, const char *id,
                           int64_t grace_seconds, const char *message);
void pod_update_status(struct pod *p, const struct kube_object *o); /* report.c */
bool pod_start_container(struct pod *p, const struct kube_object *o, struct pod_container_state *s,
                         const cJSON *spec, const struct runtime_sandbox *sandbox); /* start.c */
/* Is the image of a container, or of one of the pod's volumes, here? Otherwise sees to it; the
 * state says what is in the way. */
bool pod_container_image(struct pod *p, const struct kube_object *o, struct pod_container_state *s,
                         const cJSON *spec); /* image.c */
bool pod_volume_image(struct pod *p, const struct kube_object *o, const cJSON *volume,
                      const struct image_state **state); /* image.c */
/* Once it is here; if that fails it is looked for anew. */
bool pod_mount_image(struct pod *p, const struct kube_object *o, const cJSON *volume,
                     struct error **err); /* image.c */
/* Ends the pulls that run or wait, and returns whether a container had one. With the lock held. */
bool pod_cancel_pulls(struct pod *p); /* image.c */
void image_state_clear(struct image_state *s);
/* The same after a failed attempt to use the image. If the error blames the image, the next attempt
 * repairs it and pulls it again. With the lock held. */
void image_state_fail(struct image_state *s, const struct error *failure);
/* Cancels the waits of containers that have exited or are gone, after a sync. */
void pod_cancel_ended_waits(struct pod *p);                      /* wait.c */
void pod_arm_probes(struct pod *p, const struct kube_object *o); /* pod/prober.c */

/* Ends the pod as Failed for a reason of the node's own. A pod that is terminating only has its
 * grace period shortened. False if it ends that soon anyway. Any thread. */
bool pod_end_by_kubelet(struct pod *p, const char *reason, const char *message,
                        int64_t grace_seconds); /* evict.c */
bool pod_evict(struct pod *p, const char *message,
               int64_t grace_seconds); /* the same as "Evicted", with its event */

/* --- questions; with the lock held --- */
struct pod_container_state *pod_state(struct pod *p, const char *name);
/* Whether admission counts the pod's requests and host ports. */
bool pod_holds_resources(const struct pod *p);
const struct runtime_sandbox *pod_current_sandbox(const struct pod *p); /* newest; NULL if none */
/* The newest instance of a container; in_sandbox NULL: of any. */
struct runtime_container *pod_instance(struct pod *p, const char *name, const char *in_sandbox);
/* PodStatus in the API, of a static pod that of its mirror; NULL if there is none. */
const cJSON *pod_reported_status(const struct pod *p, const struct kube_object *o);
const char *pod_ips(const struct pod *p); /* comma-joined; NULL if not known yet */
void pod_set_waiting(struct pod_container_state *s, const char *reason, const char *message);
void pod_downward(const struct pod *p, const struct kube_object *o, struct downward_source *out);
bool pod_container_is_replaced(const struct pod_container_state *s,
                               const struct runtime_container *c); /* s may be NULL */
char *
pod_field_path(const struct pod_container_state *s); /* "spec.containers{app}", caller frees */

/* --- all pods (manager.c) --- */
void pods_handle_event(void *kubelet, enum informer_event event, const struct kube_object *old,
                       const struct kube_object *new_object); /* an informer_handler */
/* For a pod from the API. Only the kubelet may say where a pod comes from: one from a file is
 * critical, so it is never evicted. */
void pod_drop_source(cJSON *pod);
struct pod *pods_find_uid(struct kubelet *k, const char *uid); /* a reference or NULL */
struct pod *pods_find(struct kubelet *k, const char *ns, const char *name);
void pods_forget(struct pod *p); /* when it is gone from the API and released */
/* References to all pods, NULL-terminated; free with pods_free_list. */
struct pod **pods_all(struct kubelet *k);
void pods_free_list(struct pod **list);
void pods_wake_all(struct kubelet *k);
/* Those whose volumes or sandbox failed try again, without waiting longer. */
void pods_retry_all(struct kubelet *k);
/* A pod that was not known; its worker begins. */
void pods_add(struct kubelet *k, struct kube_object *o, bool is_static);
struct pod **pods_all(struct kubelet *k); /* references, NULL-terminated: pods_free_list() */
void pods_free_list(struct pod **list);
/* Another pod of its name that has not ended yet: a reference or NULL. */
struct pod *pods_predecessor(struct pod *p);
/* Compares what runs with what was known and wakes pods that changed. collect: also ends what no
 * pod of the API owns. Returns whether the runtime has answered. */
bool pods_relist(struct kubelet *k, bool collect);
/* A container or sandbox changed: its pod is woken. */
void pods_container_changed(struct kubelet *k, const char *id, bool ended);
void pods_collect_garbage(
    struct kubelet *k); /* directories, logs, control groups of pods that are gone */
bool pods_admit(struct pod *p, const struct kube_object *o);
/* Fails a pod that has not started, with an Event. Returns false. */
bool pod_reject(struct pod *p, const struct kube_object *o, const char *reason,
                const char *message);
/* What the pods of this node but one were given together. */
void pods_used(struct kubelet *k, const struct pod *but, int64_t *pods, struct pod_resources *out);
/* The requests of pods changed. Call it with no lock held. */
void pods_weigh(struct kubelet *k);

/* --- steps, as spans (steps.c) --- */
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
#define cleanup_step __attribute__((unused, cleanup(pod_step_cleanup)))
