/* Writes that several controllers do in the same way. */
#pragma once
#include <cjson/cJSON.h>
#include "common/client/informer.h"
#include "common/client/kube_client.h"
#include "common/client/recorder.h"
#include "common/client/removal.h"

/* PUT .../status. Returns the object as stored, or NULL. */
cJSON *update_status(struct kube_client *c, const char *api_version, const char *resource,
                     const cJSON *object, struct error **err);
/* PUT of the whole object. */
cJSON *update_object(struct kube_client *c, const char *api_version, const char *resource,
                     const cJSON *object, struct error **err);
/* Writes a finalizer, or its absence, on the version that is known. True if the object is gone. */
bool set_finalizer(struct kube_client *c, const char *api_version, const char *resource,
                   const cJSON *object, const char *finalizer, bool wanted, struct error **err);
/* The path of an object. The caller frees it. */
char *object_path(const char *api_version, const char *resource, const cJSON *object);
/* How a write ended that is as good when it was refused for the reason `fine` ("NotFound": nobody
 * is left to be written; NULL: no refusal is good). Otherwise false, and *e goes to err. */
bool write_settled(bool done, struct error **e, const char *fine, struct error **err);
/* Was it refused because the namespace is going away? Then nothing is wrong and nothing is to be
 * done. */
bool refused_by_namespace_end(const struct error *e);
/* Nobody knows whether the write was done. */
bool outcome_unknown(const struct error *e);
/* Writes a condition of a pod's status (and its phase unless NULL) on the version that is known.
 * True if the pod is gone. */
bool patch_pod_condition(struct kube_client *c, const cJSON *pod, const char *phase,
                         const char *type, const char *status, const char *reason,
                         const char *message, struct error **err);
/* delete_observed() of a pod in any version, since its kubelet changes it all the time. */
bool delete_pod(struct kube_client *c, const cJSON *pod, bool force, struct error **err);
/* Deletes a pod that its controller has chosen. If the pod has changed since, it must still have
 * the same controller and labels; otherwise this fails with a Conflict. */
bool delete_controlled_pod(struct kube_client *c, const cJSON *pod, struct error **err);
/* Whether a live read shows the object with the spec that the cache has, and not newly deleted. A
 * controller asks before it deletes something because of that spec. If the cache is behind, this
 * is false without an error. */
bool is_spec_current(struct kube_client *c, const char *api_version, const char *resource,
                     const cJSON *object, struct error **err);
/* Reads one object. Several of Kubernetes' default roles may list a resource but not get it. */
cJSON *get_or_list(struct kube_client *c, const char *path, struct error **err);
/* As read_live() of any UID, for a role that may only list. */
bool read_listed(struct kube_client *c, const char *path, cJSON **object, struct error **err);
