/* Interprets PersistentVolumes and PersistentVolumeClaims for the binding controller, the scheduler
 * and the kubelet. These functions keep no state and send no requests.
 * https://kubernetes.io/docs/concepts/storage/persistent-volumes/ */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "common/client/informer.h"

#define CLAIM_BIND_COMPLETED  "pv.kubernetes.io/bind-completed"
#define BOUND_BY_CONTROLLER   "pv.kubernetes.io/bound-by-controller"
#define VOLUME_PROVISIONED_BY "pv.kubernetes.io/provisioned-by"
#define CLAIM_SELECTED_NODE   "volume.kubernetes.io/selected-node"
#define CLAIM_PROVISIONER     "volume.kubernetes.io/storage-provisioner"
#define CLASS_IS_DEFAULT      "storageclass.kubernetes.io/is-default-class"
#define VOLUME_PROTECTION     "kubernetes.io/pv-protection" /* a finalizer */
/* Volumes that are directories on a node. The controller creates the PersistentVolume, and the
 * node's kubelet creates the directory. */
#define LOCAL_PROVISIONER "skiff.dev/local-path"
#define LOCAL_VOLUMES_DIR "/var/lib/skiff/volumes"
/* Followed by the PersistentVolume's name: such a volume's entry in a Node's
 * status.volumesInUse. */
#define LOCAL_VOLUME_IN_USE "kubernetes.io/local-volume/"
/* An annotation of such a volume: a node has reported its directory, so it is never created again.
 */
#define LOCAL_VOLUME_CREATED "skiff.dev/directory-created"
/* The provisioner that runs as a pod on kind's nodes, under the name of the one that kind has. */
#define LOCAL_PATH_ADDON "rancher.io/local-path"
/* In the FailedMount event of a pod whose volume's disk or directory is not there. */
#define VOLUME_DATA_MISSING "waiting for the volume's data"
/* Left by a resizer on a volume whose file system has not grown yet. */
#define PRE_RESIZE_CAPACITY "volume.alpha.kubernetes.io/pre-resize-capacity"

/* Returns the StorageClass that a claim or volume names, or "". *given, unless NULL, is false if
 * the field is absent, which for a claim means the default StorageClass. */
const char *volume_class(const cJSON *claim_or_volume, bool *given);
bool claim_is_bound(const cJSON *claim); /* it names a volume and has CLAIM_BIND_COMPLETED */
/* Whether the volume's claimRef names this claim, and has either no UID or the claim's. */
bool volume_names_claim(const cJSON *volume, const cJSON *claim);
/* The same, but the claimRef must have the UID. */
bool volume_is_bound_to(const cJSON *volume, const cJSON *claim);
/* "namespace/name" of the claim that the volume names, or NULL. The caller frees it. */
char *volume_claim_key(const cJSON *volume);
bool volume_is_provisioned_by(const cJSON *volume, const char *provisioner);
/* Whether this provisioner made the volume, and must delete it when its claim is deleted. */
bool volume_is_deleted_with_claim(const cJSON *volume, const char *provisioner);
/* Returns Kubernetes' message on why the volume does not fit the claim, or NULL if it fits. */
const char *volume_mismatch(const cJSON *volume, const cJSON *claim);
/* Chooses a volume for a claim. A volume that is reserved for the claim comes first, whatever its
 * StorageClass; otherwise the result is the smallest available volume that fits. With `delayed`,
 * the claim waits for its pod, and only reserved volumes count. `usable`, which may be NULL, can
 * reject further volumes. Returns a borrowed pointer into the list, or NULL. */
struct kube_object *volume_best(const struct kube_object_list *volumes, const cJSON *claim,
                                bool delayed,
                                bool (*usable)(void *ctx, const struct kube_object *volume),
                                void *ctx);
/* Whether the node satisfies the volume's spec.nodeAffinity. */
bool volume_fits_node(const cJSON *volume, const cJSON *labels, const char *name);
/* The PersistentVolume "pvc-UID" that a provisioner creates for a claim, still without a source.
 * The caller frees it. */
cJSON *volume_for_claim(const cJSON *claim, const cJSON *class, const char *provisioner);
/* Restricts a new volume to the nodes that have this label. */
void volume_require_node_label(cJSON *volume, const char *key, const char *value);
/* Returns the name of the claim that a pod's volume uses, which the caller frees. For an ephemeral
 * volume that is "<pod>-<volume>", and *ephemeral is set. Returns NULL for other volume types. */
char *pod_volume_claim(const cJSON *pod, const cJSON *volume, bool *ephemeral);
/* Whether the pod is the claim's controlling owner, as an ephemeral volume requires. */
bool claim_is_of_pod(const cJSON *claim, const cJSON *pod);

/* The provisioner of simulated nodes. */
#define SIMULATED_PROVISIONER "skiff.dev/simulated"
bool storage_class_is_simulated(const cJSON *class);

/* --- names for CSI volumes, which the caller frees --- */
/* Returns the name of the VolumeAttachment for this volume and node: "csi-<sha256>". */
char *volume_attachment_name(const char *driver, const char *handle, const char *node);
/* Returns the volume's name in a Node's status.volumesInUse and volumesAttached:
 * "kubernetes.io/csi/<driver>^<handle>". */
char *volume_unique_name(const char *driver, const char *handle);
