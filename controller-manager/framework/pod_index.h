/* Finds the pods that a selector matches, and the selectors that match a pod, without going through
 * the namespace. Pods with equal labels and the same state form a group of the index, so a selector
 * is tested once for each workload and not once for each pod. */
#pragma once
#include "common/client/informer.h"
#include "common/api/selector.h"

#define POD_LABELS_INDEX "labels"
#define SELECTOR_INDEX   "selector"

/* Adds `value` with the pod's group. The pods of a group agree in their labels, controller,
 * pod_ready(), pod_terminal(), meta_deleting() and pod_retired(). */
void index_pod_group(const cJSON *pod, const char *value, void (*add)(void *, const char *),
                     void *ctx);
/* Has it succeeded and lost its finalizers? Then its Job has counted it. */
bool pod_retired(const cJSON *pod);

/* POD_LABELS_INDEX: groups by namespace. */
void index_pod_labels(const cJSON *pod, void (*add)(void *, const char *), void *ctx);
/* Calls `visit` for each group that the selector matches, with one pod and the group's size. */
typedef void pod_group_fn(void *ctx, const cJSON *sample, size_t count);
void pods_visit_selected(struct informer *pods, const char *ns,
                         const struct label_selector *selector, pod_group_fn *visit, void *ctx);
void pods_selected(struct informer *pods, const char *ns, const struct label_selector *selector,
                   struct kube_object_list *out);
/* How many of those are ready and not being deleted. */
size_t pods_selected_ready(struct informer *pods, const char *ns,
                           const struct label_selector *selector);

/* SELECTOR_INDEX: objects by one label that their spec.selector requires. The selector is a map of
 * labels or a LabelSelector. */
void index_selector(const cJSON *object, void (*add)(void *, const char *), void *ctx);
/* The objects whose selector may match. The caller tests each. */
void selector_candidates(struct informer *objects, const cJSON *labeled,
                         struct kube_object_list *out);

/* Index "controller": by children_index_value(). Pods are in their groups. */
void index_controller(const cJSON *object, void (*add)(void *, const char *), void *ctx);
