/* A write as admission sees it: builds the request for plugins, policies and webhooks, and passes
 * their warnings and audit annotations on. Also sends the warnings about the object itself, which
 * do not depend on any plugin. */
#include <string.h>
#include "apiserver/request/query.h"
#include "apiserver/schema/schema.h"
#include "apiserver/warnings/warnings.h"
#include "apiserver/write/gated_fields.h"
#include "apiserver/write/inactive_fields.h"
#include "apiserver/write/write.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

enum { WRITE_MAX_MS = 34000 };

static cJSON *delete_options_json(const struct delete_options *d)
{
    cJSON *o = cJSON_CreateObject();
    json_map_set_str(o, "kind", "DeleteOptions");
    json_map_set_str(o, "apiVersion", "meta.k8s.io/v1");
    if (d->has_grace)
        json_set_int(o, "gracePeriodSeconds", d->grace);
    if (d->uid)
        json_set_str(o, "preconditions.uid", d->uid);
    if (d->resource_version)
        json_set_str(o, "preconditions.resourceVersion", d->resource_version);
    if (d->orphan_dependents >= 0)
        json_set_bool(o, "orphanDependents", d->orphan_dependents);
    if (d->propagation)
        json_map_set_str(o, "propagationPolicy", d->propagation);
    return o;
}

static cJSON *make_options(void *ctx, enum admission_operation operation)
{
    const struct write *w = ctx;
    cJSON *o;
    if (operation == ADMISSION_DELETE) {
        o = delete_options_json(w->deletion);
    } else {
        o = cJSON_CreateObject();
        json_map_set_str(o, "kind",
                         operation == ADMISSION_CREATE ? "CreateOptions" : "UpdateOptions");
        json_map_set_str(o, "apiVersion", "meta.k8s.io/v1");
        static const char *const given[] = {"fieldManager", "fieldValidation"};
        for (size_t i = 0; i < ARRAY_LEN(given); i++) {
            const char *value = httpd_query(w->req->http, given[i]);
            if (value && *value)
                json_map_set_str(o, given[i], value);
        }
    }
    if (w->dry_run || (w->deletion && w->deletion->dry_run))
        cJSON_AddItemToArray(json_ensure_array(o, "dryRun"), cJSON_CreateString("All"));
    return o;
}

static void complete_user(void *ctx)
{
    const struct write *w = ctx;
    api_note_credential(w->req);
}

static void warn(void *ctx, const char *text)
{
    const struct write *w = ctx;
    api_warn(w->req, text);
}

static void annotate(void *ctx, const char *key, const char *value)
{
    const struct write *w = ctx;
    api_annotate(w->req, key, value);
}

/* As in Kubernetes a write takes 34 seconds at most, or what ?timeout= says. What lasts longer by
 * its nature counts anew for each question. */
static int64_t deadline_ms(void *ctx)
{
    const struct write *w = ctx;
    bool lasts = !strcmp(w->req->info.verb, "deletecollection") || api_is_long_running(w->req);
    return lasts ? time_monotonic_ms() + WRITE_MAX_MS
                 : w->req->started_us / 1000 + query_timeout_ms(w->req->http, WRITE_MAX_MS);
}

void write_admission(struct write *w, enum admission_operation operation,
                     const struct schema_type *type, cJSON *object, const cJSON *old,
                     struct admission_request *out)
{
    /* The object may come to have another one, or none. */
    char *object_name = *w->name ? NULL : mem_strdup(json_str_or(object, "metadata.name", ""));
    *out = (struct admission_request){
        .operation = operation,
        .r = w->r,
        .ns = w->ns,
        .name = object_name ? object_name : w->name,
        .object_name = object_name,
        .sub = w->sub,
        .type = type ? type : w->r->type,
        .object = object,
        .old = old,
        .verb = w->req->info.verb,
        .dry_run = w->dry_run || (w->deletion && w->deletion->dry_run),
        .user = &w->req->user,
        .storage = w->req->storage,
        .make_options = make_options,
        .complete_user = complete_user,
        .warn = warn,
        .annotate = annotate,
        .deadline_ms = deadline_ms,
        .ctx = w,
    };
}

bool write_admit(struct write *w, enum admission_operation operation,
                 const struct schema_type *type, cJSON *object, struct error **err)
{
    cleanup_admission struct admission_request a;
    write_admission(w, operation, type, object, NULL, &a);
    return admission_mutate(&a, err) && admission_validate(&a, err);
}

/* --- warnings --- */

void write_warn(const struct write *w, const cJSON *object, const cJSON *old)
{
    if (same_text(w->sub, "status"))
        warnings_find_in_status(w->r, object, api_warn_fn, w->req);
    if (*w->sub)
        return;
    warnings_find(w->r, object, old, api_warn_fn, w->req);
    gated_fields_warn(w, object, old);
    inactive_fields_warn(w->r, object, old, api_warn_fn, w->req);
    if (w->r->warnings)
        w->r->warnings(object, old, api_warn_fn, w->req);
}
