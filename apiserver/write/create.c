/* Creates an object, for POST and for a PUT or apply that finds none. The order is: defaults,
 * managedFields, mutating admission, generated name and the server's metadata, validation,
 * allocation, validating admission, storage. The last three are repeated when a generated name or
 * an allocated value is taken, and the last when the namespace has changed since admission saw it.
 */
#include <string.h>
#include "apiserver/admission/admission.h"
#include "apiserver/apply/managed.h"
#include "apiserver/apply/unparsed.h"
#include "apiserver/auth/rbac.h"
#include "apiserver/faults/injector.h"
#include "apiserver/object/defaults.h"
#include "apiserver/warnings/warnings.h"
#include "apiserver/write/gated_fields.h"
#include "apiserver/write/write.h"
#include "common/base/mem.h"

/* Kubernetes gives up after that many generated names were taken. */
enum { NAME_ATTEMPTS = 8, NAME_MAX_LENGTH = 63, NAMESPACE_ATTEMPTS = 5 };

/* Under faults the seed chooses the first name. A snapshot may have that one, so others are random.
 */
static void generate_name(const struct write *w, cJSON *object, bool is_first)
{
    char suffix[6];
    const char *base = json_str_or(object, "metadata.generateName", "");
    if (faults_are_on && is_first)
        meta_name_suffix_of(faults_name_number(w->r->plural, w->req->info.ns, base), suffix);
    else
        meta_name_suffix(suffix);
    cleanup_free char *name = mem_printf("%.*s%s", NAME_MAX_LENGTH - 5, base, suffix);
    json_set_str(object, "metadata.name", name);
}

static struct stored *store_new_object(struct write *w, const cJSON *object,
                                       const struct stored *home, struct error **err)
{
    cleanup_json cJSON *converted =
        resource_converts(w->r) ? resource_to_stored(w->r, object, err) : NULL;
    if (resource_converts(w->r) && !converted)
        return NULL;
    return storage_create(w->req->storage, w->stored, converted ? converted : object, home, NULL, 0,
                          err);
}

/* Validating admission of the object as it will be stored. */
static bool admit_final(void *request, cJSON *final, struct error **err)
{
    struct admission_request *a = request;
    cJSON *asked = a->object;
    a->object = final;
    bool is_admitted = admission_validate(a, err) && meta_check_no_version(a->ctx, final, err);
    a->object = asked;
    return is_admitted;
}

/* Judges the namespace again each time that it changed meanwhile. */
static struct stored *store_in_namespace(struct write *w, struct admission_request *a,
                                         struct error **err)
{
    const cJSON *object = a->object;
    const struct allocator *allocator = w->r->allocator;
    const struct allocation_check check = {admit_final, a};
    for (int attempt = 1;; attempt++) {
        struct error *why = NULL;
        struct stored *s = allocator
                               ? allocator->create(w->req->storage, a->home, object, &check, &why)
                               : store_new_object(w, object, a->home, &why);
        if (!error_is(why, "WitnessChanged")) {
            error_move(err, why);
            return s;
        }
        error_free(why);
        if (!namespace_lifecycle_recheck(a, err))
            return NULL;
        if (attempt ==
            NAMESPACE_ATTEMPTS) { /* it keeps changing: store without comparing its revision */
            stored_unref(a->home);
            a->home = NULL;
        }
    }
}

static void refuse_name(const struct write *w, const cJSON *object, struct error **err)
{
    api_error_already_exists(err, w->r, json_str_or(object, "metadata.name", ""));
    if (!*json_str_or(object, "metadata.generateName", ""))
        return;
    cleanup_free char *message = (*err)->message;
    (*err)->message =
        mem_printf("%s, the server was not able to generate a unique name for the object", message);
}

static bool check_name_is_free(const struct write *w, const cJSON *object, struct error **err)
{
    const char *name = json_str_or(object, "metadata.name", "");
    cleanup_stored struct stored *s = storage_get(w->req->storage, w->stored, w->ns, name, NULL);
    if (!s)
        return true;
    cleanup_json cJSON *existing = json_parse(s->json, s->len, NULL);
    refuse_name(w, object, err);
    if (meta_deleting(existing))
        error_wrap(err, "object is being deleted");
    return false;
}

/* Does everything but the store's own part. Returns false if the caller must answer the error. */
static bool reply_dry_run(struct write *w, struct admission_request *a, struct error **err)
{
    struct claims claims = {0};
    bool is_allocated = !w->r->allocator || w->r->allocator->allocate(w->req->storage, a->object,
                                                                      NULL, 1, &claims, err);
    claims_clear(&claims);
    if (!is_allocated || !admission_validate(a, err) || !check_name_is_free(w, a->object, err))
        return false;
    cleanup_json cJSON *view = write_dry_run_view(w, a->object, NULL, err);
    if (view)
        api_reply_json(w->req, 201, view);
    return view != NULL;
}

/* The client owns what it said, not what admission and the server add to it. */
static bool note_manager(struct write *w, cJSON *object, struct error **err)
{
    char buffer[MANAGER_BUFFER];
    struct field_manager who;
    if (!write_manager(w, &who, buffer, err))
        return false;
    if (!w->configuration)
        managed_update(w->r->type, object, NULL, &who);
    return true;
}

/* What the server adds to some kinds. */
static bool add_server_fields(struct write *w, cJSON *object, struct error **err)
{
    warnings_find_unprepared(w->r, object, api_warn_fn, w->req);
    return gated_fields_drop(w, object, NULL, err) &&
           (!w->r->prepare || w->r->prepare(object, NULL, NULL, err));
}

/* All before the allocation. Sets whether it has generated the name. */
static bool admit_and_validate(struct write *w, struct admission_request *a, bool *is_generated,
                               struct error **err)
{
    cJSON *object = a->object;
    if (!gated_fields_check_version(w, object, NULL, err) || !meta_check_namespace(w, object, err))
        return false;
    if (w->r->origin && w->r->origin->terminating) {
        api_error_forbidden(err, w->r, json_str_or(object, "metadata.name", ""),
                            "create not allowed while custom resource definition is terminating");
        return false;
    }
    default_whole_object(w->r, object);
    if (!unparsed_sets_check_limits(object, err) || !note_manager(w, object, err))
        return false;
    if (w->r->note_requestor)
        w->r->note_requestor(w, object);
    if (!admission_mutate(a, err) || (a->changed && !meta_check_namespace(w, object, err)))
        return false;
    *is_generated = *json_str_or(object, "metadata.generateName", "") &&
                    !*json_str_or(object, "metadata.name", "");
    if (*is_generated)
        generate_name(w, object, true);
    meta_before_create(w, object);
    if (!add_server_fields(w, object, err))
        return false;
    if (!schema_is_custom(w->r->type)) /* whose dropped status gets its default when it is read */
        default_whole_object(w->r, object);
    if ((a->changed && !unparsed_sets_check_limits(object, err)) ||
        !write_validate(w->req, w->r, object, NULL, "", err) ||
        !rbac_check_escalation(w->req, object, NULL, err))
        return false;
    write_warn(w, object, NULL);
    return true;
}

enum create_result write_try_create(struct write *w, cJSON *object, struct error **err)
{
    cleanup_admission struct admission_request a;
    write_admission(w, ADMISSION_CREATE, NULL, object, NULL, &a);
    bool is_generated;
    if (!admit_and_validate(w, &a, &is_generated, err))
        return CREATE_REFUSED;
    if (w->dry_run)
        return reply_dry_run(w, &a, err) ? CREATE_ANSWERED : CREATE_REFUSED;
    for (int attempt = 1;; attempt++) {
        error_cleanup(err);
        if (!w->r->allocator && !admit_final(&a, object, err))
            return CREATE_REFUSED;
        cleanup_stored struct stored *s = store_in_namespace(w, &a, err);
        if (s) {
            write_reply_stored(w, 201, s);
            return CREATE_ANSWERED;
        }
        if (!is_generated || !error_is(*err, "AlreadyExists") || attempt == NAME_ATTEMPTS)
            break;
        generate_name(w, object, false);
        default_whole_object(w->r, object); /* a label may carry the name */
    }
    if (error_is(*err, "AlreadyExists")) {
        error_cleanup(err);
        if (check_name_is_free(w, object, err)) /* it has gone since */
            refuse_name(w, object, err);
    }
    return (*err)->code >= 500 ? CREATE_FAILED : CREATE_REFUSED;
}

void write_create_object(struct write *w, cJSON *object)
{
    cleanup_error struct error *err = NULL;
    if (write_try_create(w, object, &err) != CREATE_ANSWERED)
        api_reply_error(w->req, err);
    cJSON_Delete(object);
}

void write_create(struct write *w)
{
    cleanup_error struct error *err = NULL;
    cJSON *object = write_decode(w, w->r->type, &err);
    if (!object) {
        api_reply_error(w->req, err);
        return;
    }
    meta_drop_server_fields(object);
    write_create_object(w, object);
}
