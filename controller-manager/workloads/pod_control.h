/* Pods that a controller counts: what it creates and deletes is remembered until its cache shows
 * it, and told in events of their owner. */
#pragma once
#include "common/client/informer.h"
#include "common/client/kube_client.h"
#include "common/client/recorder.h"
#include "common/client/workqueue.h"
#include "controller-manager/framework/claim.h"

struct pod_control {
    struct kube_client *client;
    struct recorder *recorder;
    struct expectations *expectations; /* kept under the owner's key */
    const struct kube_object *owner;
};
/* pod: from pod_from_template; the API server generates its name. */
bool pod_control_create(const struct pod_control *p, const cJSON *pod, struct error **err);
bool pod_control_delete(const struct pod_control *p, const cJSON *pod, struct error **err);

/* Queues whom a pod's change concerns: the owner that it had, the one that it has, and those that
 * could adopt it. kind: of the owners. selector_of: gives an owner's selector, or NULL. From an
 * informer's handler; `owners` needs SELECTOR_INDEX. */
void enqueue_pod_owners(struct workqueue *queue, struct informer *owners, const char *kind,
                        struct label_selector *(*selector_of)(const cJSON *owner),
                        const struct kube_object *old_pod, const struct kube_object *new_pod);

/* Seconds until the next of these pods will have been ready for min_ready_seconds; 0: none is on
 * the way there. */
int64_t pods_next_available(const struct kube_object_list *pods, int64_t min_ready_seconds);

/* Writes a status that the controller has counted itself, when it differs from the object's: a
 * conflict is tried once more on the live object. seen (or NULL) remembers the write under the
 * object's key. Takes status. */
bool write_counted_status(struct kube_client *c, const char *api_version, const char *resource,
                          const struct kube_object *object, cJSON *status_taken,
                          struct expectations *seen, struct error **err);
