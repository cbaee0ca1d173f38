/* The node's part of a volume expansion: after the driver's controller has enlarged the volume, the
 * driver enlarges the file system on it, and the claim's status reports the new size.
 * https://kubernetes.io/docs/concepts/storage/persistent-volumes/#expanding-persistent-volumes-claims
 */
#include "common/api/conditions.h"
#include "common/api/quantity.h"
#include "common/api/volumes.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/kube_client.h"
#include "common/json/json.h"
#include "kubelet/csi/records.h"
#include "kubelet/csi/requests.h"
#include "kubelet/files/volume_lock.h"
#include "kubelet/spec/spec.h"

#define RESIZE_STATUS      "status.allocatedResourceStatuses.storage"
#define NOT_NEEDED_ON_NODE "volume.kubernetes.io/node-expansion-not-required"
/* In a record: a size that the driver cannot reach while the volume is published. */
#define REFUSED_SIZE "refusedSize"

struct expansion {
    struct csi *csi;
    const struct csi_driver *driver;
    const char *dir;
    const cJSON *pod, *volume;
    bool is_starting;
    cJSON *record;
    cJSON *claim; /* owned; as last read or written */
    char *size;   /* owned */
};

static int64_t size_at(const cJSON *object, const char *path)
{
    return quantity_text_value(json_str_or(object, path, "0"));
}

/* Each node must expand a ReadWriteMany volume, also after another has finished the claim. */
static bool is_due_on_every_node(const cJSON *claim, const cJSON *record, int64_t bytes)
{
    return json_has_str(json_path(claim, "spec.accessModes"), "ReadWriteMany") &&
           !json_get(json_path(claim, "metadata.annotations"), NOT_NEEDED_ON_NODE) &&
           json_get(record, CSI_RECORD_SIZE) && size_at(record, CSI_RECORD_SIZE) < bytes;
}

/* Returns the size to expand to, or NULL if there is nothing to do now. */
static const char *size_to_reach(const struct expansion *e, const cJSON *claim, const cJSON *pv)
{
    if (!same_text(json_str_or(claim, "metadata.uid", ""),
                   json_str_or(e->volume, VOLUME_CLAIM_UID, "")) ||
        !volume_is_bound_to(pv, claim) || !json_str(claim, "status.capacity.storage"))
        return NULL;
    const char *status = json_str(claim, RESIZE_STATUS);
    const char *allocated = json_str(claim, "status.allocatedResources.storage");
    const char *size =
        status && allocated ? allocated : json_str_or(pv, "spec.capacity.storage", "0");
    int64_t bytes = quantity_text_value(size);
    if (bytes == size_at(e->record, REFUSED_SIZE))
        return NULL;
    if (status)
        return one_of(status, "NodeResizePending,NodeResizeInProgress") ? size : NULL;
    /* An older resizer reports no status, and no allocated size either. */
    bool is_due = size_at(claim, "status.capacity.storage") < bytes
                      ? !allocated
                      : is_due_on_every_node(claim, e->record, bytes);
    return is_due && e->driver->expands ? size : NULL;
}

static bool find_size(struct expansion *e, int64_t max_age_ms)
{
    struct object_cache *objects = csi_config(e->csi)->objects;
    cleanup_object struct kube_object *claim = object_cache_get(
        objects, "persistentvolumeclaims", json_str_or(e->pod, "metadata.namespace", ""),
        json_str_or(e->volume, VOLUME_CLAIM, ""), max_age_ms, NULL);
    cleanup_object struct kube_object *pv =
        claim ? object_cache_get(objects, "persistentvolumes", NULL,
                                 json_str_or(e->volume, VOLUME_PV, ""), max_age_ms, NULL)
              : NULL;
    free(e->size);
    cJSON_Delete(e->claim);
    e->size = pv ? mem_strdup(size_to_reach(e, claim->json, pv->json)) : NULL;
    e->claim = e->size ? json_dup(claim->json) : NULL;
    return e->size != NULL;
}

/* Writes e->claim's status, unless somebody has changed the claim since it was read. */
static bool update_claim(struct expansion *e, struct error **err)
{
    const struct kubelet_api *api = csi_config(e->csi)->api;
    cleanup_json cJSON *patch = cJSON_CreateObject();
    static const char *const paths[] = {"metadata.resourceVersion", "status.capacity",
                                        "status.conditions", RESIZE_STATUS};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        const cJSON *value = json_path(e->claim, paths[i]);
        json_set(patch, paths[i], value ? json_dup(value) : cJSON_CreateNull());
    }
    if (!cJSON_GetArraySize(json_path(e->claim, "status.allocatedResourceStatuses")))
        json_set(patch, "status.allocatedResourceStatuses", cJSON_CreateNull());
    cleanup_free char *path =
        kube_path_new("v1", "persistentvolumeclaims", json_str(e->claim, "metadata.namespace"),
                      json_str(e->claim, "metadata.name"), "status");
    cJSON *answer =
        api->request(api->userdata, "PATCH", path, "application/merge-patch+json", patch, err);
    if (answer) {
        cJSON_Delete(e->claim);
        e->claim = answer;
    }
    return answer != NULL;
}

static bool report_start(struct expansion *e, struct error **err)
{
    if (!same_text(json_str_or(e->claim, RESIZE_STATUS, ""), "NodeResizePending"))
        return true;
    json_set_str(e->claim, RESIZE_STATUS, "NodeResizeInProgress");
    return update_claim(e, err);
}

static bool report_success(struct expansion *e, struct error **err)
{
    if (!json_str(e->claim, RESIZE_STATUS) &&
        size_at(e->claim, "status.capacity.storage") >= quantity_text_value(e->size))
        return true; /* another node has done that */
    json_set_str(e->claim, "status.capacity.storage", e->size);
    json_remove(e->claim, RESIZE_STATUS);
    cJSON *conditions = conditions_ensure(e->claim);
    for (cJSON *condition = conditions->child, *next; condition; condition = next) {
        next = condition->next;
        if (one_of(json_str_or(condition, "type", ""),
                   "Resizing,FileSystemResizePending,ControllerResizeError,NodeResizeError"))
            cJSON_Delete(cJSON_DetachItemViaPointer(conditions, condition));
    }
    return update_claim(e, err);
}

static bool is_infeasible(const struct error *failure)
{
    return one_of(failure->reason, "InvalidArgument,OutOfRange,NotFound");
}

/* NodeResizeInfeasible lets the resizer start again, with a size that the user has corrected. */
static void report_failure(struct expansion *e, const struct error *failure)
{
    if (!json_str(e->claim, RESIZE_STATUS))
        return;
    if (is_infeasible(failure) ||
        (csi_error_is_final(failure) &&
         size_at(e->claim, "spec.resources.requests.storage") != quantity_text_value(e->size)))
        json_set_str(e->claim, RESIZE_STATUS, "NodeResizeInfeasible");
    cleanup_free char *message = mem_printf("failed to expand pvc with %s", failure->message);
    condition_set(conditions_ensure(e->claim), "NodeResizeError", "True", NULL, message);
    update_claim(e, NULL); /* the next attempt reports it again */
}

static void send_event(const struct expansion *e, const cJSON *object, const char *reason,
                       const char *failure)
{
    const struct csi_options *o = csi_config(e->csi);
    cleanup_free char *message =
        mem_printf("MountVolume.NodeExpandVolume %s for volume \"%s\" %s%s",
                   failure ? "failed" : "succeeded", json_str_or(e->volume, VOLUME_PV, ""),
                   failure ? ": " : "", failure ? failure : o->node_name);
    o->api->event(o->api->userdata, object, NULL, failure ? "Warning" : "Normal", reason, message);
}

static void report_to_both(const struct expansion *e, const char *reason, const char *failure)
{
    send_event(e, e->pod, reason, failure);
    send_event(e, e->claim, reason, failure);
}

static bool call_driver(struct expansion *e, struct error **err)
{
    cleanup_json cJSON *secrets =
        csi_secrets(e->csi, json_path(e->volume, "csi.nodeExpandSecretRef"), "", err);
    if (!secrets || !report_start(e, err))
        return false;
    cleanup_free char *target = csi_target_path(e->dir, e->record);
    cleanup_free char *staged = csi_staging_path(e->csi, e->record); /* even if nothing is staged */
    const struct csi_request request = {.driver = e->driver,
                                        .handle = csi_record_handle(e->record),
                                        .volume = e->volume,
                                        .staging_path = staged,
                                        .target_path = target,
                                        .secrets = secrets};
    struct error *failure = NULL;
    if (!e->driver->expands)
        error_setf(&failure, "NodeExpand is not supported by the CSI driver %s", e->driver->name);
    else if (csi_node_expand(&request, quantity_text_value(e->size), &failure))
        return true;
    else {
        struct error *cause = failure;
        failure = NULL;
        error_setf(&failure, "Expander.NodeExpand failed to expand the volume %s%s",
                   is_infeasible(cause) ? "" : ": ", cause->message);
        error_set_reason(failure, cause->reason);
        error_free(cause);
    }
    report_failure(e, failure);
    error_move(err, failure);
    return false;
}

static bool expand(struct expansion *e, struct error **err)
{
    cleanup_free char *name = csi_record_unique_name(e->record);
    cleanup_volume_lock struct volume_lock *lock = volume_lock_take(name, VOLUME_LOCK_WAIT_MS, err);
    if (!lock || !find_size(e, 0)) /* another pod may have done it meanwhile */
        return lock != NULL;
    if (csi_is_read_only(e->volume)) {
        report_to_both(e, "FileSystemResizeFailed", "requested read-only file system");
        return true;
    }
    cleanup_error struct error *failure = NULL;
    bool ok = call_driver(e, &failure) && report_success(e, &failure);
    if (ok)
        report_to_both(e, "FileSystemResizeSuccessful", NULL);
    if (!ok && !error_is(failure, "FailedPrecondition")) {
        bool is_mounting = e->is_starting || csi_requires_republish(e->csi, e->driver->name);
        if (is_mounting)
            error_setf(err, "%s", error_message(failure));
        else
            send_event(e, e->pod, "VolumeResizeFailed", error_message(failure));
        return !is_mounting;
    }
    json_set_str(e->record, ok ? CSI_RECORD_SIZE : REFUSED_SIZE, e->size);
    return csi_record_save(e->dir, e->record, CSI_DONE, err);
}

bool csi_expand(struct csi *c, const char *dir, const cJSON *pod, const cJSON *volume,
                int64_t max_age_ms, bool is_starting, struct error **err)
{
    struct csi_driver *driver =
        json_get(volume, VOLUME_PV) && (is_starting || !csi_is_read_only(volume))
            ? csi_driver_get(c, json_str_or(volume, "csi.driver", ""), NULL)
            : NULL;
    struct expansion e = {.csi = c,
                          .driver = driver,
                          .dir = dir,
                          .pod = pod,
                          .volume = volume,
                          .is_starting = is_starting};
    bool ok = !driver || csi_record_read(dir, NULL, &e.record, err);
    if (csi_record_is_confirmed(e.record) && find_size(&e, max_age_ms))
        ok = expand(&e, err);
    cJSON_Delete(e.record);
    cJSON_Delete(e.claim);
    free(e.size);
    csi_driver_put(c, driver);
    return ok;
}
