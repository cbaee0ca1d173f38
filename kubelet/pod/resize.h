/* In-place resize: what a container was given (allocated), what it runs with (applied), and the way
 * from what its spec asks for to there.
 * https://kubernetes.io/docs/tasks/configure-pod-container/resize-container-resources/ */
#pragma once
#include "kubelet/pod/pod.h"

/* The pod as it runs: its object, but with the resources that are allocated to it. Accepts a resize
 * that fits the node, otherwise notes why it waits. A reference. Called by the worker. */
struct kube_object *pod_allocate(struct pod *p, const struct kube_object *o);
/* The same for a pod that is ending: a resize that is still pending stays unallocated. */
struct kube_object *pod_as_allocated(struct pod *p, const struct kube_object *o);
/* Brings a running container to what is allocated. True: nothing is left to do. False: it is being
 * restarted, or the runtime refused. */
bool pod_actuate(struct pod *p, const struct kube_object *o, struct pod_container_state *s,
                 const cJSON *spec, const struct runtime_container *c);
/* The container was started with this. */
void pod_set_applied(struct pod_container_state *s, const cJSON *pod, const cJSON *spec);
/* Sets the limits of the pod's cgroup, once no container is above them. False: it is tried again
 * later. */
bool pod_actuate_cgroup(struct pod *p, const struct kube_object *o, const char *cgroup,
                        const struct cgroup_limits *limits);
/* After all containers were looked at; done: all have what they were given. */
void pod_resize_settle(struct pod *p, const struct kube_object *o, bool done);
/* What the pod takes of the node: what it is given, but no less than what it still runs with, until
 * a smaller size has come to pass. With the pod's lock held. */
void pod_held_resources(const struct pod *p, const cJSON *given, struct pod_resources *out);
/* Pods whose resize waits for room try again: another pod has ended, or shrunk. */
void pods_retry_resizes(struct kubelet *k);
/* Adds the pod-level resources, PodResizePending and PodResizeInProgress to a status. With the lock
 * held. */
void resize_status(const struct pod *p, cJSON *status, int64_t now);
