/* DELETE of an object or a collection: at once, gracefully, or when the last finalizer goes (which
 * update.c notices). A deletion runs as a storage update that either marks the object or removes
 * it, so preconditions and admission are checked again after a conflict.
 * https://kubernetes.io/docs/concepts/overview/working-with-objects/finalizers/ */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/admission/admission.h"
#include "apiserver/apply/empty_fields.h"
#include "apiserver/apply/unparsed.h"
#include "apiserver/crd/conversion.h"
#include "apiserver/request/filter.h"
#include "apiserver/request/list_options.h"
#include "apiserver/request/query.h"
#include "apiserver/schema/schema.h"
#include "apiserver/storage/cacher.h"
#include "apiserver/write/unsafe_delete.h"
#include "apiserver/write/write.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/timefmt.h"

#define FINALIZER_ORPHAN     "orphan"
#define FINALIZER_FOREGROUND "foregroundDeletion"

bool delete_uses_gc_finalizers = true;

/* --- what the client asks for --- */

void delete_options_clear(struct delete_options *o)
{
    free(o->uid);
    free(o->resource_version);
    free(o->propagation);
    *o = (struct delete_options){.orphan_dependents = -1};
}

static bool invalid_options(struct field_errors *errors, struct error **err)
{
    return field_errors_check(errors, "meta.k8s.io", "DeleteOptions", "", err);
}

static bool check_options(const struct delete_options *o, struct error **err)
{
    cleanup_field_errors struct field_errors errors = {0};
    if (o->propagation && o->orphan_dependents >= 0)
        field_invalid_str(&errors, PATH_ROOT("propagationPolicy"), o->propagation,
                          "orphanDependents and deletionPropagation cannot be both set");
    if (o->propagation && !one_of(o->propagation, "Foreground,Background,Orphan"))
        field_not_supported(&errors, PATH_ROOT("propagationPolicy"), o->propagation,
                            "Foreground,Background,Orphan,nil");
    return invalid_options(&errors, err);
}

static bool from_body(const cJSON *body, struct delete_options *o, struct error **err)
{
    const cJSON *grace = json_get(body, "gracePeriodSeconds");
    o->has_grace = cJSON_IsNumber(grace);
    o->grace = json_int(body, "gracePeriodSeconds", 0);
    o->uid = mem_strdup(json_str(body, "preconditions.uid"));
    o->resource_version = mem_strdup(json_str(body, "preconditions.resourceVersion"));
    o->propagation = mem_strdup(json_str(body, "propagationPolicy"));
    if (cJSON_IsBool(json_get(body, "orphanDependents")))
        o->orphan_dependents = json_bool(body, "orphanDependents", false);
    o->is_unsafe = json_bool(body, UNSAFE_DELETE_OPTION, false);
    const cJSON *dry;
    cJSON_ArrayForEach (dry, json_get(body, "dryRun")) {
        if (cJSON_IsString(dry) && !strcmp(dry->valuestring, "All")) {
            o->dry_run = true;
            continue;
        }
        cleanup_field_errors struct field_errors errors = {0};
        field_not_supported(&errors, PATH_ROOT("dryRun"),
                            cJSON_IsString(dry) ? dry->valuestring : "", "All");
        return invalid_options(&errors, err);
    }
    return true;
}

static bool from_query(const char *(*get)(void *, const char *), void *ctx,
                       struct delete_options *o, struct error **err)
{
    const char *grace = get(ctx, "gracePeriodSeconds");
    if (grace) {
        char *end;
        errno = 0;
        o->grace = strtoll(grace, &end, 10);
        if (!*grace || *end || errno) {
            api_error_bad_request(err, "strconv.ParseInt: parsing \"%s\": invalid syntax", grace);
            return false;
        }
        o->has_grace = true;
    }
    const char *propagation = get(ctx, "propagationPolicy");
    o->propagation = mem_strdup(propagation);
    o->uid = mem_strdup(get(ctx, "uid"));
    o->resource_version = mem_strdup(get(ctx, "resourceVersion"));
    const char *orphan = get(ctx, "orphanDependents");
    if (orphan)
        o->orphan_dependents = query_is_true(orphan);
    const char *unsafe = get(ctx, UNSAFE_DELETE_OPTION);
    o->is_unsafe = unsafe && *unsafe && query_is_true(unsafe);
    return true;
}

bool delete_options_from_json(const cJSON *body, struct delete_options *out, struct error **err)
{
    *out = (struct delete_options){.orphan_dependents = -1};
    if (from_body(body, out, err) && check_options(out, err))
        return true;
    delete_options_clear(out);
    return false;
}

bool delete_options_from_query(const char *(*get)(void *ctx, const char *name), void *ctx,
                               struct delete_options *out, struct error **err)
{
    *out = (struct delete_options){.orphan_dependents = -1};
    if (from_query(get, ctx, out, err) && check_options(out, err))
        return true;
    delete_options_clear(out);
    return false;
}

static const char *query_parameter(void *ctx, const char *name)
{
    return httpd_query(ctx, name);
}

static bool options_of(struct write *w, struct delete_options *out, struct error **err)
{
    size_t len = 0;
    httpd_body(w->req->http, &len);
    if (len == 0)
        return delete_options_from_query(query_parameter, w->req->http, out, err);
    enum field_validation asked = w->field_validation;
    w->field_validation = FIELD_VALIDATION_IGNORE;
    cleanup_json cJSON *body = write_decode(w, schema_find("", "v1", "DeleteOptions"), err);
    w->field_validation = asked;
    return body && delete_options_from_json(body, out, err);
}

/* False if the request has been answered. */
static bool begin_request(struct write *w, struct delete_options *options)
{
    cleanup_error struct error *err = NULL;
    if (!options_of(w, options, &err)) {
        api_reply_error(w->req, err);
        return false;
    }
    if (!unsafe_delete_is_asked(options))
        return true;
    unsafe_delete(w, options);
    delete_options_clear(options);
    return false;
}

/* --- what that does to an object --- */

static bool has_finalizer(const cJSON *object, const char *name)
{
    return json_has_str(json_path(object, "metadata.finalizers"), name);
}

static bool wants_orphans(const struct resource *r, const cJSON *object,
                          const struct delete_options *o)
{
    if (o->orphan_dependents >= 0)
        return o->orphan_dependents;
    if (o->propagation)
        return !strcmp(o->propagation, "Orphan");
    if (has_finalizer(object, FINALIZER_ORPHAN) || has_finalizer(object, FINALIZER_FOREGROUND))
        return has_finalizer(object, FINALIZER_ORPHAN);
    return r->orphans_by_default;
}

static bool wants_foreground(const cJSON *object, const struct delete_options *o)
{
    if (o->orphan_dependents >= 0)
        return false;
    if (o->propagation)
        return !strcmp(o->propagation, "Foreground");
    return has_finalizer(object, FINALIZER_FOREGROUND);
}

/* The garbage collector's finalizers follow the propagation policy. */
static void set_gc_finalizers(const struct resource *r, cJSON *object,
                              const struct delete_options *o)
{
    if (!delete_uses_gc_finalizers)
        return;
    bool orphan = wants_orphans(r, object, o), foreground = wants_foreground(object, o);
    if (orphan == has_finalizer(object, FINALIZER_ORPHAN) &&
        foreground == has_finalizer(object, FINALIZER_FOREGROUND))
        return;
    cJSON *list = cJSON_CreateArray();
    EACH (f, json_path(object, "metadata.finalizers"))
        if (cJSON_IsString(f) && !one_of(f->valuestring, FINALIZER_ORPHAN "," FINALIZER_FOREGROUND))
            cJSON_AddItemToArray(list, cJSON_CreateString(f->valuestring));
    if (orphan)
        cJSON_AddItemToArray(list, cJSON_CreateString(FINALIZER_ORPHAN));
    if (foreground)
        cJSON_AddItemToArray(list, cJSON_CreateString(FINALIZER_FOREGROUND));
    if (cJSON_GetArraySize(list)) {
        json_set(object, "metadata.finalizers", list);
    } else {
        cJSON_Delete(list);
        json_remove(object, "metadata.finalizers");
    }
}

static bool check_preconditions(const struct resource *r, const cJSON *object,
                                const struct delete_options *o, struct error **err)
{
    const char *uid = json_str_or(object, "metadata.uid", ""),
               *version = json_str_or(object, "metadata.resourceVersion", "");
    cleanup_free char *why = NULL;
    if (o->uid && strcmp(o->uid, uid) != 0)
        why = mem_printf("Precondition failed: UID in precondition: %s, UID in object meta: %s",
                         o->uid, uid);
    else if (o->resource_version && strcmp(o->resource_version, version) != 0)
        why = mem_printf("Precondition failed: ResourceVersion in precondition: %s, "
                         "ResourceVersion in object meta: %s",
                         o->resource_version, version);
    if (why)
        api_error_conflict(err, r, json_str_or(object, "metadata.name", ""), why);
    return !why;
}

static void set_deletion(cJSON *object, int64_t at, int64_t grace)
{
    char text[TIME_TEXT_MAX];
    json_set_str(object, "metadata.deletionTimestamp", time_format(at, text));
    json_set_int(object, "metadata.deletionGracePeriodSeconds", grace);
}

/* Starting a deletion increments the generation. */
static void begin_deletion(cJSON *object, int64_t at, int64_t grace)
{
    int64_t generation = json_int(object, "metadata.generation", 0);
    if (generation > 0)
        json_set_int(object, "metadata.generation", generation + 1);
    set_deletion(object, at, grace);
}

/* False when no grace period applies: the kind has none, or the object is being deleted without
 * one. */
static bool decide_graceful(const struct resource *r, cJSON *object, const struct delete_options *o,
                            enum delete_outcome *outcome)
{
    if (!r->grace_period)
        return false;
    if (meta_deleting(object)) {
        int64_t period = json_int(object, "metadata.deletionGracePeriodSeconds", 0);
        if (!period)
            return false;
        /* A running deletion may only be shortened. */
        int64_t grace = o->has_grace && o->grace < 0 ? 1 : o->grace;
        int64_t at;
        if (!o->has_grace || grace >= period ||
            !time_parse(json_str_or(object, "metadata.deletionTimestamp", ""), &at)) {
            *outcome = DELETE_PENDING;
            return true;
        }
        set_deletion(object, at / 1000000 - saturate_seconds(period) + saturate_seconds(grace),
                     grace);
        *outcome = grace > 0 ? DELETE_LATER : DELETE_NOW;
        return true;
    }
    int64_t grace = r->grace_period(object, o->has_grace ? &o->grace : NULL);
    begin_deletion(object, time_now_seconds() + saturate_seconds(grace), grace);
    *outcome = grace > 0 ? DELETE_LATER : DELETE_NOW;
    return true;
}

enum delete_outcome delete_decide(const struct resource *r, cJSON *object,
                                  const struct delete_options *o, struct error **err)
{
    if (!check_preconditions(r, object, o, err))
        return DELETE_FAILED;
    if (r->begin_deletion && !meta_deleting(object))
        r->begin_deletion(object);
    if (r->is_held && r->is_held(object)) {
        if (meta_deleting(object))
            return DELETE_PENDING;
        begin_deletion(object, time_now_seconds(), 0);
        json_remove(object, "metadata.deletionGracePeriodSeconds");
        set_gc_finalizers(r, object, o);
        return DELETE_LATER;
    }
    enum delete_outcome outcome = DELETE_NOW;
    bool graceful = decide_graceful(r, object, o, &outcome);
    if (outcome == DELETE_PENDING)
        return outcome;
    set_gc_finalizers(r, object, o);
    if (!meta_has_finalizers(object))
        return outcome;
    if (!graceful) {
        int64_t now = time_now_seconds(), at;
        if (!meta_deleting(object))
            begin_deletion(object, now, 0);
        else if (time_parse(json_str_or(object, "metadata.deletionTimestamp", ""), &at) &&
                 at / 1000000 > now)
            set_deletion(object, now, 0);
        else
            json_set_int(object, "metadata.deletionGracePeriodSeconds", 0);
    }
    return DELETE_LATER;
}

/* --- one object --- */

struct deletion {
    struct write *w;
    const struct delete_options *options;
    struct storage_update u;
    struct claims claims;
    enum delete_outcome outcome;
    cJSON *object; /* as it was left, in its stored form */
};

/* A subresource that deletes (eviction) was judged as itself. */
static bool admit_deletion(struct deletion *d, const cJSON *current, struct error **err)
{
    if (*d->w->sub)
        return true;
    cleanup_json cJSON *made = NULL;
    const cJSON *view = resource_shown(d->w->r, current, &made, err);
    if (!view)
        return false;
    cleanup_admission struct admission_request a;
    write_admission(d->w, ADMISSION_DELETE, NULL, NULL, view, &a);
    return admission_mutate(&a, err) && admission_validate(&a, err);
}

static cJSON *attempt_deletion(void *userdata, cJSON *current, const struct stored *stored,
                               struct error **err)
{
    (void)stored;
    struct deletion *d = userdata;
    const struct resource *r = d->w->stored;
    claims_clear(&d->claims);
    d->u.claims = NULL;
    d->u.claim_count = 0;
    d->u.delete_instead = false;
    json_cleanup(&d->object);
    cleanup_json cJSON *object = json_dup(current);
    d->outcome = delete_decide(r, object, d->options, err);
    bool is_marked = d->outcome == DELETE_LATER && !json_equal(object, current);
    if (d->outcome == DELETE_FAILED ||
        (d->outcome != DELETE_PENDING && !admit_deletion(d, current, err)))
        return NULL;
    if (d->outcome == DELETE_NOW) {
        d->u.delete_instead = true;
        if (r->allocator)
            r->allocator->release(current, &d->claims);
        d->u.claims = d->claims.items;
        d->u.claim_count = d->claims.count;
    }
    d->object = object;
    object = NULL;
    return is_marked ? json_dup(d->object) : NULL;
}

bool delete_object(struct write *w, const struct delete_options *o, enum delete_outcome *outcome,
                   cJSON **last, struct error **err)
{
    struct deletion d = {.w = w, .options = o};
    struct error *why = NULL;
    w->deletion = o;
    if (w->dry_run || o->dry_run) {
        cleanup_stored struct stored *s =
            storage_get(w->req->storage, w->stored, w->ns, w->name, &why);
        cleanup_json cJSON *current = s ? json_parse(s->json, s->len, &why) : NULL;
        if (current)
            cJSON_Delete(attempt_deletion(&d, current, s, &why));
    } else {
        d.u.change = attempt_deletion;
        d.u.userdata = &d;
        if (!schema_is_custom(w->r->type) && !resource_converts(w->r))
            d.u.fields = unparsed_sets_choice();
        cleanup_stored struct stored *s =
            storage_update(w->req->storage, w->stored, w->ns, w->name, &d.u, &why);
        char revision[24];
        snprintf(revision, sizeof revision, "%llu", s ? (unsigned long long)s->revision : 0);
        if (s && d.object)
            json_set_str(d.object, "metadata.resourceVersion", revision);
    }
    w->deletion = NULL;
    claims_clear(&d.claims);
    if (why) {
        if (w->r != w->stored && why->code == 404) {
            error_free(why);
            api_error_not_found(err, w->r, w->name);
        } else {
            error_move(err, why);
        }
        json_cleanup(&d.object);
        return false;
    }
    *outcome = d.outcome;
    empty_fields_add(w->stored->type, d.object);
    *last = d.object;
    return true;
}

void write_delete(struct write *w)
{
    cleanup_error struct error *err = NULL;
    struct delete_options options;
    if (!begin_request(w, &options))
        return;
    enum delete_outcome outcome;
    cleanup_json cJSON *last = NULL;
    bool ok = delete_object(w, &options, &outcome, &last, &err);
    bool accepted = options.orphan_dependents == 0;
    delete_options_clear(&options);
    if (!ok) {
        api_reply_error(w->req, err);
        return;
    }
    if (outcome == DELETE_NOW && !w->r->returns_deleted) {
        api_reply_success(w->req, w->name, json_str(last, "metadata.uid"));
        return;
    }
    cleanup_json cJSON *made = NULL;
    const cJSON *view = resource_shown(w->r, last, &made, &err);
    if (view)
        api_reply_json(w->req, outcome != DELETE_NOW && accepted ? 202 : 200, view);
    else
        api_reply_error(w->req, err);
}

/* --- a collection --- */

/* Behind the last object of an earlier page? */
static bool is_next(const struct write *w, const struct list_options *page, const struct stored *s)
{
    cleanup_buf struct buf prefix = {0};
    cache_prefix(storage_cache(w->req->storage, w->stored), NULL, &prefix);
    return !page->has_continue || strcmp(s->key + prefix.len, page->continue_after) > 0;
}

/* Is it selected, as the client sees it? */
static bool is_selected(const struct write *w, struct object_filter *filter, struct stored *s,
                        struct error **err)
{
    if (!filter_matches(filter, s) || !filter->later)
        return filter_matches(filter, s);
    cleanup_stored struct stored *shown = stored_ref(s);
    filter->later = false;
    bool selected = conversion_show(w->r, &shown, 1, err) && filter_matches(filter, shown);
    filter->later = true;
    return selected;
}

/* As many as the page has room for. */
static bool delete_matching(struct write *w, const struct delete_options *o,
                            const struct list_options *page, struct object_filter *filter,
                            cJSON *items, struct error **err)
{
    struct stored **list = NULL;
    size_t count = 0;
    uint64_t revision;
    if (!storage_list_packed(w->req->storage, w->stored, *w->ns ? w->ns : NULL, &list, &count,
                             &revision, err))
        return false;
    bool ok = true;
    int64_t room = page->limit ? page->limit : INT64_MAX;
    for (size_t i = 0; i < count; i++) {
        struct stored *s = list[i];
        struct error *unseen = NULL;
        bool selected = ok && room > 0 && is_next(w, page, s) && is_selected(w, filter, s, &unseen);
        if (unseen) {
            error_move(err, unseen);
            ok = false;
        }
        if (selected) {
            room--;
            struct write one = *w;
            one.name = s->name;
            one.ns = w->r->namespaced ? s->ns : "";
            enum delete_outcome outcome;
            cJSON *last = NULL;
            struct error *why = NULL;
            if (delete_object(&one, o, &outcome, &last, &why)) {
                cJSON *view = resource_from_stored(
                    w->r, last, NULL); /* it is gone, whether it can be shown or not */
                if (!schema_is_custom(w->r->type)) { /* items of built-in lists have neither */
                    json_remove(view, "kind");
                    json_remove(view, "apiVersion");
                }
                if (view)
                    cJSON_AddItemToArray(items, view);
            } else if (why && why->code != 404) {
                error_move(err, why);
                why = NULL;
                ok = false;
            }
            error_free(why);
            json_cleanup(&last);
        }
        stored_unref(s);
    }
    free(list);
    return ok;
}

void write_delete_collection(struct write *w)
{
    cleanup_error struct error *err = NULL;
    struct delete_options options;
    if (!begin_request(w, &options))
        return;
    cleanup_json cJSON *list = cJSON_CreateObject();
    cleanup_free char *kind = resource_list_kind(w->r);
    cleanup_free char *api_version = group_version_text(w->r->group, w->r->version);
    json_map_set_str(list, "kind", kind);
    json_map_set_str(list, "apiVersion", api_version);
    cJSON_AddItemToObject(list, "metadata", cJSON_CreateObject());
    cJSON *items = cJSON_AddArrayToObject(list, "items");

    struct object_filter filter = {0};
    struct list_options page = {0};
    bool ok = list_options_parse(w->req->http, false, &page, &err) &&
              filter_of_request(w->req, &filter, &err) &&
              list_options_check_namespace(&page, w->ns, &err) &&
              delete_matching(w, &options, &page, &filter, items, &err);
    filter_clear(&filter);
    list_options_clear(&page);
    delete_options_clear(&options);
    if (ok)
        api_reply_json(w->req, 200, list);
    else
        api_reply_error(w->req, err);
}
