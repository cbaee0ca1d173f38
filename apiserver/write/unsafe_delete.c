#include "apiserver/write/unsafe_delete.h"
#include "apiserver/auth/auth.h"
#include "apiserver/schema/field_errors.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/program/features.h"

bool unsafe_delete_is_asked(const struct delete_options *options)
{
    return options->is_unsafe && feature_enabled(FEATURE_AllowUnsafeMalformedObjectDeletion);
}

static bool validate_options(const struct write *w, const struct delete_options *o,
                             struct error **err)
{
    const struct {
        const char *name;
        bool is_set;
    } conflicts[] = {
        {"dryRun", w->dry_run && !version_reached(37)},
        {"propagationPolicy", o->propagation != NULL},
        {"orphanDependents", o->orphan_dependents >= 0},
        {"gracePeriodSeconds", o->has_grace},
        {"preconditions", o->uid || o->resource_version},
    };
    cleanup_field_errors struct field_errors errors = {0};
    cleanup_json cJSON *value = cJSON_CreateTrue();
    const struct field_path *path = PATH_ROOT(UNSAFE_DELETE_OPTION);
    for (size_t i = 0; i < ARRAY_LEN(conflicts); i++)
        if (conflicts[i].is_set)
            field_invalid(&errors, path, value, "cannot be set together with .%s",
                          conflicts[i].name);
    if (!errors.count && same_text(w->req->info.verb, "deletecollection"))
        field_invalid(&errors, path, value,
                      "is not allowed with DELETECOLLECTION, try again after removing the option");
    return field_errors_check(&errors, "meta.k8s.io", "DeleteOptions", "", err);
}

static bool authorize(const struct write *w, struct error **err)
{
    api_annotate(w->req, "apiserver.k8s.io/unsafe-delete-ignore-read-error", "");
    struct auth_attributes a;
    auth_attributes_of(w->req, &a);
    a.verb = "unsafe-delete-ignore-read-errors";
    cleanup_buf struct buf why = {0};
    buf_printf(&why, "not permitted to do \"%s\", reason: ", a.verb);
    if (auth_allowed(&a, &why))
        return true;
    api_error_forbidden(err, w->r, w->name, why.data);
    return false;
}

void unsafe_delete(struct write *w, const struct delete_options *options)
{
    cleanup_error struct error *err = NULL;
    w->dry_run |= options->dry_run;
    if (!validate_options(w, options, &err) || !authorize(w, &err) ||
        !storage_delete_unreadable(w->req->storage, w->stored, w->ns, w->name, w->dry_run, &err)) {
        api_reply_error(w->req, err);
        return;
    }
    if (!w->dry_run)
        log_warn("Deleted an object that could not be read", "path", w->req->info.path, "user",
                 w->req->user.name);
    api_reply_success(w->req, w->name, NULL);
}
