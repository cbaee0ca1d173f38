/* ControllerRevisions: the pod templates that a StatefulSet or DaemonSet has had. Each is a patch
 * that brings its template back; `kubectl rollout history` and `undo` read them. The one with the
 * greatest number is the template of now.
 * https://kubernetes.io/docs/reference/kubernetes-api/workload-resources/controller-revision-v1/ */
#pragma once
#include "controller-manager/framework/claim.h"
#include "controller-manager/framework/controller.h"

struct history {
    struct controller *controller; /* its queue has the owners' keys */
    struct informer *revisions;
    struct expectations *written;
    const char *kind, *resource; /* of the owners: "StatefulSet", "statefulsets" */
    const char *hash_label;      /* under which a revision carries its hash */
};
/* In setup(): looks at revisions and queues their owners. */
void history_init(struct history *h, struct controller *c, const char *kind, const char *resource,
                  const char *hash_label);
void history_clear(struct history *h);

/* The revisions of one owner, oldest first. The documents are copies. */
struct revisions {
    cJSON **items;
    size_t count;
    const cJSON *newest; /* has the owner's template; NULL only when history_sync failed */
    int64_t
        collision_count; /* for the owner's status: how many names were taken by other templates */
};
void revisions_clear(struct revisions *r);
#define cleanup_revisions __attribute__((cleanup(revisions_clear)))

/* Does the cache show all revisions that were written for the owner? Before history_sync. */
bool history_settled(const struct history *h, const char *owner_key);
/* Gathers the owner's revisions, adopts those that lost theirs, and makes the present template the
 * newest: an older revision that has it moves up, otherwise a new one is made. */
bool history_sync(const struct history *h, const struct kube_object *owner,
                  const struct label_selector *selector, struct revisions *out, struct error **err);
const cJSON *revision_template(const cJSON *revision);
const char *revision_hash(const struct history *h, const cJSON *revision);
const cJSON *revisions_find(const struct revisions *r, const char *name); /* or NULL */
/* Removes the oldest revisions for which live() says no until only so many of those are left that
 * count: the not living ones, or with count_living all but the newest. A negative limit keeps all.
 */
bool history_truncate(const struct history *h, const struct revisions *r, int64_t limit,
                      bool count_living, bool (*live)(void *ctx, const cJSON *revision), void *ctx,
                      struct error **err);
