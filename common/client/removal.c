#include "common/client/removal.h"
#include <stdlib.h>
#include "common/base/text.h"
#include "common/json/json.h"

#define UID     "metadata.uid"
#define VERSION "metadata.resourceVersion"

bool is_object_gone(const struct error *e)
{
    if (!kube_error_is(e, "NotFound") || !e->details)
        return false;
    cleanup_json cJSON *details = json_parse(e->details, strlen(e->details), NULL);
    return *json_str_or(details, "name", "");
}

/* Takes the failure, which is NULL after a success. */
static bool is_done_or_gone(struct error *failure, struct error **err)
{
    bool done = !failure || is_object_gone(failure);
    if (failure)
        error_move(done ? NULL : err, failure);
    return done;
}

bool read_live(struct kube_client *client, const char *path, const char *uid, cJSON **object,
               struct error **err)
{
    struct error *failure = NULL;
    cleanup_json cJSON *live = kube_get(client, path, &failure);
    const char *live_uid = json_str_or(live, UID, "");
    *object = NULL;
    if (live && uid && !*live_uid) {
        error_setf(err, "the response for %s has no UID", path);
        return false;
    }
    if (!uid || same_text(live_uid, uid)) {
        *object = live;
        live = NULL;
    }
    return is_done_or_gone(failure, err);
}

/* A request without its precondition would hit whatever has the name. */
static bool has_preconditions(const cJSON *object, bool needs_version, const char *path,
                              struct error **err)
{
    if (*json_str_or(object, UID, "") && (!needs_version || *json_str_or(object, VERSION, "")))
        return true;
    error_setf(err, "the UID or resourceVersion of %s is not known", path);
    return false;
}

bool delete_observed(struct kube_client *client, const char *path, const cJSON *object,
                     struct deletion how, struct error **err)
{
    if (!has_preconditions(object, !how.any_version, path, err))
        return false;
    cleanup_json cJSON *options = cJSON_CreateObject();
    json_set_str(options, "kind", "DeleteOptions");
    json_set_str(options, "apiVersion", "v1");
    json_set_str(options, "preconditions.uid", json_str(object, UID));
    if (!how.any_version)
        json_set_str(options, "preconditions.resourceVersion", json_str(object, VERSION));
    if (how.force)
        json_set_int(options, "gracePeriodSeconds", 0);
    json_set_str(options, "propagationPolicy", how.propagation);
    struct error *failure = NULL;
    cJSON_Delete(kube_request(client, "DELETE", path, NULL, options, &failure));
    return is_done_or_gone(failure, err);
}

static cJSON *other_finalizers(const cJSON *object, const char *finalizer)
{
    cJSON *others = cJSON_CreateArray();
    const cJSON *item;
    cJSON_ArrayForEach (item, json_path(object, "metadata.finalizers"))
        if (cJSON_IsString(item) && !same_text(item->valuestring, finalizer))
            json_append_str(others, item->valuestring);
    return others;
}

static cJSON *write_without(struct kube_client *client, const char *path, const cJSON *object,
                            const char *finalizer, enum finalizer_write how, struct error **err)
{
    cleanup_json cJSON *body = how == FINALIZER_BY_UPDATE ? json_dup(object) : cJSON_CreateObject();
    json_set_str(body, UID, json_str(object, UID));
    if (how == FINALIZER_OF_ANY_VERSION) {
        json_append_str(json_ensure_array(body, "metadata.$deleteFromPrimitiveList/finalizers"),
                        finalizer);
        return kube_request(client, "PATCH", path, "application/strategic-merge-patch+json", body,
                            err);
    }
    json_set_str(body, VERSION, json_str(object, VERSION));
    json_set(body, "metadata.finalizers", other_finalizers(object, finalizer));
    return (how == FINALIZER_BY_UPDATE ? kube_update : kube_merge_patch)(client, path, body, err);
}

bool remove_finalizer(struct kube_client *client, const char *path, const cJSON *object,
                      const char *finalizer, enum finalizer_write how, unsigned long long *version,
                      struct error **err)
{
    bool any_version = how == FINALIZER_OF_ANY_VERSION;
    if (!has_preconditions(object, !any_version, path, err))
        return false;
    struct error *failure = NULL;
    cleanup_json cJSON *written = write_without(client, path, object, finalizer, how, &failure);
    if (written && version)
        *version = strtoull(json_str_or(written, VERSION, "0"), NULL, 10);
    bool is_replaced = any_version && kube_error_is(failure, "Conflict");
    return is_done_or_gone(failure, is_replaced ? NULL : err) || is_replaced;
}
