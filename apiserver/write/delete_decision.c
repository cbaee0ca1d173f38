/* What a deletion does to an object: it goes at once, after a grace period, or when the last
 * finalizer goes, which update.c notices.
 * https://kubernetes.io/docs/concepts/overview/working-with-objects/finalizers/ */
#include <string.h>
#include "apiserver/write/write.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"

#define FINALIZER_ORPHAN     "orphan"
#define FINALIZER_FOREGROUND "foregroundDeletion"

bool delete_uses_gc_finalizers = true;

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

static bool check_precondition(const struct resource *r, const cJSON *object, const char *field,
                               const char *wanted, struct error **err)
{
    bool is_uid = same_text(field, "uid");
    const char *actual = json_str_or(json_get(object, "metadata"), field, "");
    if (!wanted || same_text(wanted, actual))
        return true;
    const char *label = is_uid ? "UID" : "ResourceVersion";
    cleanup_free char *why = mem_printf(
        "the %s in the precondition (%s) does not match the %s in record (%s). The "
        "object might have been %s",
        label, wanted, label, actual, is_uid ? "deleted and then recreated" : "modified");
    struct resource by_kind = *r; /* Kubernetes names the kind here, not the resource */
    by_kind.plural = by_kind.kind;
    api_error_conflict(err, &by_kind, json_str_or(object, "metadata.name", ""), why);
    return false;
}

bool delete_check_preconditions(const struct resource *r, const cJSON *object,
                                const struct delete_options *o, struct error **err)
{
    return check_precondition(r, object, "uid", o->uid, err) &&
           check_precondition(r, object, "resourceVersion", o->resource_version, err);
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
        int64_t end = at / 1000000 - saturate_seconds(period) + saturate_seconds(grace),
                now = time_now_seconds();
        if (end <= now) /* the shorter period is over, but the kubelet must still stop the pod */
            meta_mark_deleted(object, now, grace ? 1 : 0);
        else
            meta_mark_deleted(object, end, grace);
        *outcome = grace > 0 ? DELETE_LATER : DELETE_MARKED;
        return true;
    }
    int64_t grace = r->grace_period(object, o->has_grace ? &o->grace : NULL);
    meta_mark_deleted(object, time_now_seconds() + saturate_seconds(grace), grace);
    *outcome = grace > 0 ? DELETE_LATER : DELETE_MARKED;
    return true;
}

/* A kind with finalizers of its own is first marked without a grace period. A definition gets no
 * finalizer of the garbage collector then. */
static void mark_held(const struct resource *r, cJSON *object, const struct delete_options *o)
{
    char now[TIME_TEXT_MAX];
    meta_now(now);
    json_set_str(object, "metadata.deletionTimestamp", now);
    if (r->is_held)
        set_gc_finalizers(r, object, o);
}

enum delete_outcome delete_decide(const struct resource *r, cJSON *object,
                                  const struct delete_options *o, struct error **err)
{
    if (!delete_check_preconditions(r, object, o, err))
        return DELETE_FAILED;
    bool is_held = r->is_held && r->is_held(object);
    if (r->begin_deletion && !meta_deleting(object)) {
        r->begin_deletion(object);
        if (is_held || meta_has_finalizers(object)) {
            mark_held(r, object, o);
            return DELETE_LATER;
        }
    } else if (is_held) {
        return DELETE_PENDING;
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
        if (time_parse(json_str_or(object, "metadata.deletionTimestamp", ""), &at) &&
            at / 1000000 <= now)
            json_set_int(object, "metadata.deletionGracePeriodSeconds", 0);
        else
            meta_mark_deleted(object, now, 0);
    }
    return DELETE_LATER;
}
