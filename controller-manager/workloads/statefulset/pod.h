/* What a StatefulSet's pods and claims are called and look like: documents in, documents out, no
 * requests. https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#pod-identity */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>

#define POD_NAME_LABEL  "statefulset.kubernetes.io/pod-name"
#define POD_INDEX_LABEL "apps.kubernetes.io/pod-index"
#define REVISION_LABEL  "controller-revision-hash"

/* The number at the end of a member's name; -1 when the pod is no member of the set. */
int64_t stateful_ordinal(const cJSON *set, const cJSON *pod);
int64_t stateful_start(const cJSON *set); /* the first ordinal */
bool stateful_in_range(const cJSON *set, int64_t ordinal);
/* The set whose member a pod of this name would be: "web" of "web-3". Caller frees; NULL: no such
 * name. */
char *stateful_set_of_pod_name(const char *pod_name);
/* The revision that a pod was made from, by name; "" when unknown. */
const char *stateful_revision(const cJSON *pod);

cJSON *stateful_pod_new(const cJSON *set, const cJSON *template, const char *revision,
                        int64_t ordinal);
/* Has a pod the labels and volumes that its ordinal calls for? An adopted one may lack some. */
bool stateful_pod_conforms(const cJSON *set, const cJSON *pod, int64_t ordinal);
void stateful_pod_conform(const cJSON *set, cJSON *pod, int64_t ordinal);

/* --- claims: one for each pod and volumeClaimTemplate --- */
char *stateful_claim_name(const cJSON *set, const cJSON *claim_template,
                          int64_t ordinal); /* caller frees */
bool stateful_owns_claim_name(const cJSON *set, const char *claim_name);
/* Owned by the set when it shall go with it. */
cJSON *stateful_claim_new(const cJSON *set, const cJSON *claim_template, int64_t ordinal);
/* The claim's ownerReferences by the set's persistentVolumeClaimRetentionPolicy: what goes with the
 * set belongs to it, what goes with the pod when the set shrinks belongs to the pod. NULL when they
 * are so already. *conflicting: another controller has the claim, and the policy is ignored. pod
 * may be NULL. */
cJSON *stateful_claim_owners(const cJSON *set, const cJSON *pod, int64_t ordinal,
                             const cJSON *claim, bool *conflicting);
/* Would the claim of a wanted pod be deleted with an owner that the policy does not call for? */
bool stateful_claim_endangered(const cJSON *set, const cJSON *pod, const cJSON *claim);
/* Does the claim belong to a former pod of this name, and go with it? */
bool stateful_claim_stale(const cJSON *set, const cJSON *claim, int64_t ordinal);
