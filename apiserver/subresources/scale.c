/* The subresource scale: autoscaling/v1's view of workloads and custom resources. A write of a
 * Scale is an update of the whole object that changes only its replicas. A custom resource's
 * definition says where those are, and they may be missing. */
#include <string.h>
#include "apiserver/kinds/strategy.h"
#include "apiserver/patch/patch.h"
#include "apiserver/schema/schema.h"
#include "apiserver/storage/shown.h"
#include "apiserver/write/write.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/selector.h"

static cJSON *scale_of(const struct resource *r, const cJSON *object)
{
    cJSON *scale = cJSON_CreateObject();
    json_map_set_str(scale, "kind", "Scale");
    json_map_set_str(scale, "apiVersion", "autoscaling/v1");
    cJSON *meta = cJSON_AddObjectToObject(scale, "metadata");
    static const char *const copied[] = {"name", "namespace", "uid", "resourceVersion",
                                         "creationTimestamp"};
    for (size_t i = 0; i < ARRAY_LEN(copied); i++) {
        const cJSON *v = json_get(json_get(object, "metadata"), copied[i]);
        if (v)
            json_map_set(meta, copied[i], json_dup(v));
    }
    cJSON *spec = cJSON_AddObjectToObject(scale, "spec");
    int64_t replicas = json_int(object, r->scale_spec ? r->scale_spec : "spec.replicas", 0);
    if (replicas)
        json_set_int(spec, "replicas", replicas);
    cJSON *status = cJSON_AddObjectToObject(scale, "status");
    json_set_int(status, "replicas",
                 json_int(object, r->scale_status ? r->scale_status : "status.replicas", 0));
    if (r->scale_selector && json_str(object, r->scale_selector)) {
        json_map_set_str(status, "selector", json_str(object, r->scale_selector));
        return scale;
    }
    if (r->scale_spec)
        return scale;
    /* A ReplicationController's selector is a plain map of labels. */
    const cJSON *given = json_path(object, "spec.selector");
    cleanup_json cJSON *wrapped = NULL;
    if (given && !strcmp(json_str_or(object, "kind", ""), "ReplicationController")) {
        wrapped = cJSON_CreateObject();
        json_map_set(wrapped, "matchLabels", json_dup(given));
        given = wrapped;
    }
    struct label_selector *selector = label_selector_from_json(given, NULL);
    if (selector) {
        cleanup_free char *text = label_selector_text(selector);
        json_map_set_str(status, "selector", text);
        label_selector_free(selector);
    }
    return scale;
}

static bool lacks_replicas(const struct resource *r, const cJSON *object)
{
    return r->scale_spec && !json_path(object, r->scale_spec);
}

static cJSON *make_scaled(struct update *u, const cJSON *current, struct error **err)
{
    const cJSON *put = u->userdata; /* NULL for a PATCH */
    if (!meta_check_uid(u->w, put, current, err))
        return NULL;
    cleanup_json cJSON *view = scale_of(u->w->r, current);
    if (lacks_replicas(u->w->r, current)) /* to see whether a patch sets them */
        json_set_int(view, "spec.replicas", INT32_MIN);
    cleanup_json cJSON *scale =
        put ? json_dup(put) : update_patched(u, write_body_type(u->w), view, err);
    if (!scale)
        return NULL;
    const char *name = json_str_or(scale, "metadata.name", "");
    if (strcmp(name, u->w->name) != 0) {
        api_error_bad_request(err,
                              "the name of the object (%s) does not match the name on the URL (%s)",
                              name, u->w->name);
        return NULL;
    }
    int64_t replicas = json_int(scale, "spec.replicas", 0);
    if (replicas == INT32_MIN && u->w->r->scale_spec) {
        api_error_bad_request(err, "the spec replicas field \".%s\" cannot be empty", u->w->r->scale_spec);
        return NULL;
    }
    if (replicas < 0 && !u->w->r->scale_spec) { /* a custom resource's validation refuses it */
        cleanup_field_errors struct field_errors errors = {0};
        field_invalid_int(&errors, PATH_CHILD(PATH_ROOT("spec"), "replicas"), replicas,
                          "must be greater than or equal to 0");
        field_errors_check(&errors, "autoscaling", "Scale", u->w->name, err);
        return NULL;
    }
    cJSON *object = json_dup(current);
    const char *uid = json_str(scale, "metadata.uid"),
               *version = json_str(scale, "metadata.resourceVersion");
    if (uid && *uid && !u->w->r->scale_spec) /* Kubernetes ignores it in a custom resource's patch */
        json_set_str(object, "metadata.uid", uid);
    if (version && *version)
        json_set_str(object, "metadata.resourceVersion", version);
    const char *path = u->w->r->scale_spec;
    json_set_int(object, path ? path : "spec.replicas", replicas);
    return object;
}

static cJSON *scale_applied(const struct write *w, const cJSON *scale)
{
    cJSON *object = cJSON_CreateObject();
    cleanup_free char *version = group_version_text(w->r->group, w->r->version);
    json_map_set_str(object, "apiVersion", version);
    json_map_set_str(object, "kind", w->r->kind);
    json_set_str(object, "metadata.name", w->name);
    if (w->r->namespaced)
        json_set_str(object, "metadata.namespace", w->ns);
    copy_field(object, scale, "metadata.uid");
    copy_field(object, scale, "metadata.resourceVersion");
    const char *path = w->r->scale_spec;
    if (json_path(scale, "spec.replicas"))
        json_set_int(object, path ? path : "spec.replicas", json_int(scale, "spec.replicas", 0));
    return object;
}

static void take_scale(const struct resource *r, cJSON *object, const cJSON *scale)
{
    const char *path = r->scale_spec;
    json_set_int(object, path ? path : "spec.replicas", json_int(scale, "spec.replicas", 0));
    copy_field(object, scale, "metadata.resourceVersion");
}

static void get_scale(struct write *w)
{
    cleanup_error struct error *err = NULL;
    cleanup_stored struct stored *s = storage_get(w->req->storage, w->stored, w->ns, w->name, &err);
    cleanup_json cJSON *object = s ? stored_view(w->r, s, &err) : NULL;
    if (object && lacks_replicas(w->r, object))
        error_setf(&err, "the spec replicas field \".%s\" does not exist", w->r->scale_spec);
    if (err) {
        api_reply_error(w->req, err);
        return;
    }
    cleanup_json cJSON *scale = scale_of(w->r, object);
    api_reply_json(w->req, 200, scale);
}

void scale_handle(struct write *w)
{
    static const struct object_view as_scale = {scale_of, take_scale, scale_applied};
    enum resource_verb verb = request_verb(w->req->info.verb);
    if (verb == VERB_GET) {
        get_scale(w);
        return;
    }
    if (verb == VERB_PATCH && write_is_apply(w)) {
        write_apply(w, &as_scale);
        return;
    }
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *put =
        verb == VERB_UPDATE ? write_decode(w, write_body_type(w), &err) : NULL;
    struct update u = {.w = w, .make = make_scaled, .userdata = put, .sub = "", .view = &as_scale};
    cleanup_stored struct stored *s = err ? NULL : update_run(&u, &err);
    update_reply(&u, s, err);
    update_clear(&u);
}
