/* The controllers' common writes: status, finalizers and pods. They start from cached objects, so
 * each change or deletion carries the resourceVersion or the uid and cannot hit a successor of the
 * same name. Nothing is retried here; failures go back to the caller. */
#include "controller-manager/framework/requests.h"
#include <string.h>
#include <time.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/objects.h"

cJSON *update_status(struct kube_client *c, const char *api_version, const char *resource,
                     const cJSON *object, struct error **err)
{
    const char *ns = meta_ns(object);
    cleanup_free char *path =
        kube_path_new(api_version, resource, *ns ? ns : NULL, meta_name(object), "status");
    return kube_update(c, path, object, err);
}

cJSON *update_object(struct kube_client *c, const char *api_version, const char *resource,
                     const cJSON *object, struct error **err)
{
    cleanup_free char *path = object_path(api_version, resource, object);
    return kube_update(c, path, object, err);
}

bool read_listed(struct kube_client *c, const char *path, cJSON **object, struct error **err)
{
    cleanup_free char *query = kube_path_as_list(path);
    cleanup_json cJSON *list = kube_get(c, query, err);
    *object = cJSON_DetachItemFromArray(json_get(list, "items"), 0);
    return list != NULL;
}

cJSON *get_or_list(struct kube_client *c, const char *path, struct error **err)
{
    struct error *e = NULL;
    cJSON *object = kube_get(c, path, &e);
    if (object || e->code != 403) {
        if (e)
            error_move(err, e);
        return object;
    }
    error_free(e);
    if (read_listed(c, path, &object, err) && !object)
        error_set(err, 404, "NotFound", "%s not found", path);
    return object;
}

bool write_settled(bool done, struct error **e, const char *fine, struct error **err)
{
    if (done || (fine && kube_error_is(*e, fine)))
        return true;
    error_move(err, *e);
    *e = NULL;
    return false;
}

char *object_path(const char *api_version, const char *resource, const cJSON *object)
{
    const char *ns = meta_ns(object);
    return kube_path_new(api_version, resource, *ns ? ns : NULL, meta_name(object), NULL);
}

bool set_finalizer(struct kube_client *c, const char *api_version, const char *resource,
                   const cJSON *object, const char *finalizer, bool wanted, struct error **err)
{
    cleanup_free char *path = object_path(api_version, resource, object);
    if (!wanted)
        return remove_finalizer(c, path, object, finalizer, FINALIZER_BY_UPDATE, NULL, err);
    cleanup_json cJSON *updated = json_dup(object);
    if (!meta_has_finalizer(object, finalizer))
        json_append_str(json_ensure_array(updated, "metadata.finalizers"), finalizer);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = kube_update(c, path, updated, &e);
    return write_settled(answer != NULL, &e, "NotFound", err);
}

bool refused_by_namespace_end(const struct error *e)
{
    return e && ((e->details && strstr(e->details, "NamespaceTerminating")) ||
                 strstr(e->message, "because it is being terminated"));
}

bool outcome_unknown(const struct error *e)
{
    return e && (e->code == 0 || e->code == 500 || e->code == 503 || e->code == 504);
}

bool patch_pod_condition(struct kube_client *c, const cJSON *pod, const char *phase,
                         const char *type, const char *status, const char *reason,
                         const char *message, struct error **err)
{
    const char *known_reason = json_str(condition_of(pod, type), "reason");
    if (condition_is(pod, type, status) && strcmp(known_reason ? known_reason : "", reason ? reason : "") == 0 &&
        (!phase || strcmp(pod_phase(pod), phase) == 0))
        return true;
    char now[TIME_TEXT_MAX];
    cJSON *condition = cJSON_CreateObject();
    json_set_str(condition, "type", type);
    json_set_str(condition, "status", status);
    if (!condition_is(pod, type, status))
        json_set_str(condition, "lastTransitionTime", time_now_text(now));
    json_set(condition, "reason", reason ? cJSON_CreateString(reason) : cJSON_CreateNull());
    json_set(condition, "message", message ? cJSON_CreateString(message) : cJSON_CreateNull());
    json_set_nonzero(condition, "observedGeneration", meta_generation(pod));
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_str(patch, "metadata.uid", meta_uid(pod));
    json_set_str(patch, "metadata.resourceVersion", json_str(pod, "metadata.resourceVersion"));
    cJSON_AddItemToArray(json_ensure_array(patch, "status.conditions"), condition);
    if (phase)
        json_set_str(patch, "status.phase", phase);
    cleanup_free char *path = kube_path_new("v1", "pods", meta_ns(pod), meta_name(pod), "status");
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = kube_request(c, "PATCH", path, "application/strategic-merge-patch+json", patch, &e);
    return write_settled(answer != NULL, &e, "NotFound", err);
}

bool delete_pod(struct kube_client *c, const cJSON *pod, bool force, struct error **err)
{
    cleanup_free char *path = object_path("v1", "pods", pod);
    return delete_observed(c, path, pod, (struct deletion){.any_version = true, .force = force}, err);
}

bool delete_controlled_pod(struct kube_client *c, const cJSON *pod, struct error **err)
{
    cleanup_free char *path = object_path("v1", "pods", pod);
    cleanup_error struct error *e = NULL;
    bool done = delete_observed(c, path, pod, (struct deletion){0}, &e);
    cleanup_json cJSON *live = kube_error_is(e, "Conflict") ? get_or_list(c, path, NULL) : NULL;
    if (live && json_equal(controller_ref(live), controller_ref(pod)) &&
        json_equal(meta_labels(live), meta_labels(pod)))
        return delete_pod(c, pod, false, err);
    return write_settled(done, &e, NULL, err);
}

bool is_spec_current(struct kube_client *c, const char *api_version, const char *resource,
                     const cJSON *object, struct error **err)
{
    cleanup_free char *path = object_path(api_version, resource, object);
    cleanup_json cJSON *live = NULL;
    return read_live(c, path, meta_uid(object), &live, err) && live &&
           meta_generation(live) == meta_generation(object) &&
           meta_deleting(live) == meta_deleting(object);
}
