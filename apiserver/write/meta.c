/* The metadata of a write: that it names the object of the URL, its preconditions, and the fields
 * that only the server sets. The checks are separate functions, because Kubernetes makes some
 * before mutating admission, some after it, and one only when it stores the object. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/kinds/strategy.h"
#include "apiserver/storage/cacher.h"
#include "apiserver/write/write.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

bool meta_check_namespace(const struct write *w, cJSON *object, struct error **err)
{
    cJSON *meta = json_ensure_object(object, "metadata");
    const char *ns = json_str_or(meta, "namespace", "");
    if (!w->r->namespaced) {
        json_remove(meta, "namespace");
        return true;
    }
    if (*ns && strcmp(ns, w->ns) != 0) {
        api_error_bad_request(err, "the namespace of the provided object does not match the "
                                   "namespace sent on the request");
        return false;
    }
    json_map_set_str(meta, "namespace", w->ns);
    return true;
}

bool meta_check_name(const struct write *w, const cJSON *object, struct error **err)
{
    const char *name = json_str_or(object, "metadata.name", "");
    if (!*name)
        api_error_bad_request(
            err,
            "the name of the object (%s based on URL) was undeterminable: name must be provided",
            w->name);
    else if (strcmp(name, w->name) != 0)
        api_error_bad_request(err,
                              "the name of the object (%s) does not match the name on the URL (%s)",
                              name, w->name);
    else
        return true;
    return false;
}

void meta_drop_server_fields(cJSON *object)
{
    static const char *const fields[] = {"uid", "creationTimestamp", "deletionTimestamp",
                                         "deletionGracePeriodSeconds", "selfLink"};
    cJSON *meta = json_ensure_object(object, "metadata");
    for (size_t i = 0; i < ARRAY_LEN(fields); i++)
        json_remove(meta, fields[i]);
}

bool meta_check_no_version(const struct write *w, const cJSON *object, struct error **err)
{
    /* Kubernetes' storage layer refuses a number other than 0, but only in a POST. */
    const char *version = json_str_or(object, "metadata.resourceVersion", "");
    if (w->dry_run || *w->name || !version[strspn(version, "0")] ||
        version[strspn(version, "0123456789")])
        return true;
    error_set(err, 500, "", "resourceVersion should not be set on objects to be created");
    return false;
}

void meta_before_create(const struct write *w, cJSON *object)
{
    meta_drop_server_fields(object);
    cJSON *meta = json_get(object, "metadata");
    char uid[37], now[TIME_TEXT_MAX];
    meta_uuid(uid);
    meta_now(now);
    json_map_set_str(meta, "uid", uid);
    json_map_set_str(meta, "creationTimestamp", now);
    if (w->r->generation)
        json_set_int(meta, "generation", 1);
}

bool meta_check_uid(const struct write *w, const cJSON *object, const cJSON *old,
                    struct error **err)
{
    const char *uid = json_str_or(object, "metadata.uid", ""),
               *old_uid = json_str_or(old, "metadata.uid", "");
    if (!*uid || same_text(uid, old_uid))
        return true;
    /* Operators search for the beginning of this message. */
    cleanup_buf struct buf prefix = {0};
    cache_prefix(storage_cache(w->req->storage, w->stored), *w->ns ? w->ns : NULL, &prefix);
    cleanup_free char *why = mem_printf(
        "StorageError: invalid object, Code: 4, Key: %s%s, ResourceVersion: 0, AdditionalErrorMsg: "
        "Precondition failed: UID in precondition: %s, UID in object meta: %s",
        buf_str(&prefix), w->name, uid, old_uid);
    api_error_conflict(err, w->r, w->name, why);
    return false;
}

void meta_before_update(cJSON *object, const cJSON *old)
{
    cJSON *meta = json_ensure_object(object, "metadata");
    const cJSON *old_meta = json_get(old, "metadata");
    copy_field(meta, old_meta, "creationTimestamp");
    json_remove(meta, "selfLink");
    copy_field(meta, old_meta, "generation");
    if (!*json_str_or(meta, "uid", ""))
        copy_field(meta, old_meta, "uid");
    if (!meta_deleting(old)) /* validation refuses the rest: only DELETE begins a deletion */
        return;
    copy_field(meta, old_meta, "deletionTimestamp");
    if (!json_get(meta, "deletionGracePeriodSeconds"))
        copy_field(meta, old_meta, "deletionGracePeriodSeconds");
}

bool meta_check_version(const struct write *w, cJSON *object, const cJSON *old, struct error **err)
{
    cJSON *meta = json_ensure_object(object, "metadata");
    const cJSON *old_meta = json_get(old, "metadata");
    const char *version = json_str_or(meta, "resourceVersion", "");
    if ((!*version || !strcmp(version, "0")) && w->r->needs_resource_version) {
        cleanup_field_errors struct field_errors errors = {0};
        field_invalid_bare(&errors, PATH_CHILD(PATH_ROOT("metadata"), "resourceVersion"), "0x0",
                           "must be specified for an update");
        field_errors_check(&errors, w->r->group, w->r->kind, w->name, err);
        return false;
    }
    if (*version && strcmp(version, "0") != 0 &&
        strcmp(version, json_str_or(old_meta, "resourceVersion", "")) != 0) {
        api_error_conflict(err, w->r, w->name, API_OBJECT_MODIFIED);
        return false;
    }
    copy_field(meta, old_meta, "resourceVersion");
    return true;
}

/* Equal but for metadata and status? */
static bool same_spec(const cJSON *a, const cJSON *b)
{
    const cJSON *m;
    cJSON_ArrayForEach (m, a)
        if (strcmp(m->string, "metadata") != 0 && strcmp(m->string, "status") != 0 &&
            !json_equal(m, json_get(b, m->string)))
            return false;
    cJSON_ArrayForEach (m, b)
        if (strcmp(m->string, "metadata") != 0 && strcmp(m->string, "status") != 0 &&
            !json_get(a, m->string))
            return false;
    return true;
}

void meta_bump_generation(const struct resource *r, cJSON *object, const cJSON *old)
{
    if (!r->generation)
        return;
    bool same = same_spec(object, old);
    if (same && r->origin && !r->has_status)
        same = json_equal_at(object, old, "status");
    if (same && r->generation_counts_annotations)
        same = json_equal_at(object, old, "metadata.annotations");
    if (!same)
        json_set_int(object, "metadata.generation", json_int(old, "metadata.generation", 0) + 1);
}
