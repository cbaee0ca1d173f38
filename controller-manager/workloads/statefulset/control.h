/* What a StatefulSet's controller writes: pods and their claims, each told in an event of the set.
 */
#pragma once
#include <stdatomic.h>
#include "common/client/informer.h"
#include "common/client/recorder.h"
#include "controller-manager/framework/claim.h"

struct stateful_control {
    struct kube_client *client;
    struct recorder *recorder;
    struct informer *claims;
    struct expectations *expectations; /* what is written to pods, under the set's key */
    struct expectations *written_claims;
    const struct kube_object *set;
    atomic_int *created; /* counts pods and claims */
};
/* Claims come first, then their pod. revision: the ControllerRevision whose template it gets. */
bool stateful_create_pod(const struct stateful_control *c, int64_t ordinal, const cJSON *revision,
                         struct error **err);
/* only_unchanged: for a pod that is replaced out of turn because the cache shows it as down. It may
 * have become ready since, so this then fails with a Conflict if it has changed. Fails without an
 * error if the set has changed. */
bool stateful_delete_pod(const struct stateful_control *c, const cJSON *pod, bool only_unchanged,
                         struct error **err);
/* Has a pod all that it needs by its ordinal: labels, volumes, owners of its claims and, while it
 * waits for them, claims? */
bool stateful_pod_settled(const struct stateful_control *c, const cJSON *pod, int64_t ordinal);
/* A Pending pod gets its claims and their owners. The rest is done only with may_update. */
bool stateful_settle_pod(const struct stateful_control *c, const cJSON *pod, int64_t ordinal,
                         bool may_update, struct error **err);
/* Removes the owners through which a wanted pod's claims would be deleted against the policy. It is
 * for a pod whose turn has not come, and reports that Kubernetes would wait. */
bool stateful_save_claims(const struct stateful_control *c, const cJSON *pod, int64_t ordinal,
                          struct error **err);
/* Gives the claims of a pod the owners that the set's retention policy calls for. */
bool stateful_own_claims(const struct stateful_control *c, const cJSON *pod, int64_t ordinal,
                         struct error **err);
/* Will a claim of this ordinal go with its former pod? A new pod must not get it. */
bool stateful_has_stale_claim(const struct stateful_control *c, int64_t ordinal);
