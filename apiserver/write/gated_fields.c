/* Each function walks the restricted fields of the new object. Only if there is one does it look at
 * which features the old object, or the controller, uses. A feature is known by the name of its
 * gate; a field without a gate is a feature of its own. */
#include "apiserver/write/gated_fields.h"
#include "apiserver/apply/typed.h"
#include "apiserver/patch/patch.h"
#include "apiserver/schema/versioned.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/json/json.h"
#include "common/program/features.h"

struct pass {
    const struct write *w;
    enum restriction restriction;
    cJSON *object;
    const cJSON *old;
    bool knows_used;
    struct strmap used;
    struct strict_errors unknown;
};

static const char *feature_of(const struct schema_field *field)
{
    return field->gate ? feature_name(field->gate) : field->name;
}

static bool note_use(void *used, const struct schema_field *field, const cJSON *value,
                     const struct field_path *path)
{
    (void)value, (void)path;
    strmap_add(used, feature_of(field));
    return true;
}

static void note_uses_of_controller(struct pass *pass)
{
    const cJSON *owner = NULL;
    EACH (reference, json_path(pass->object, "metadata.ownerReferences"))
        if (json_bool(reference, "controller", false))
            owner = reference;
    const struct resource *r = resource_of_reference(resource_builtin(), owner);
    if (!r || !r->namespaced)
        return;
    r = resource_stored(r);
    cleanup_stored struct stored *stored =
        storage_get(pass->w->req->storage, r, pass->w->ns, json_str_or(owner, "name", ""), NULL);
    if (!stored || !same_text(stored->uid, json_str_or(owner, "uid", "")))
        return;
    cleanup_json cJSON *controller = json_parse(stored->json, stored->len, NULL);
    schema_visit_restricted(r->type, controller, pass->restriction, note_use, &pass->used);
}

static bool is_in_use(void *context, const struct schema_field *field, const cJSON *value,
                      const struct field_path *path)
{
    (void)value, (void)path;
    struct pass *pass = context;
    if (!pass->knows_used && pass->old)
        schema_visit_restricted(pass->w->r->type, (cJSON *)pass->old, pass->restriction, note_use,
                                &pass->used);
    else if (!pass->knows_used)
        note_uses_of_controller(pass);
    pass->knows_used = true;
    return strmap_has(&pass->used, feature_of(field));
}

static void run_pass(struct pass *pass, restricted_field_fn *visit)
{
    schema_visit_restricted(pass->w->r->type, pass->object, pass->restriction, visit, pass);
    strmap_clear(&pass->used, NULL);
}

static bool note_unknown(void *context, const struct schema_field *field, const cJSON *value,
                         const struct field_path *path)
{
    struct pass *pass = context;
    if (is_in_use(pass, field, value, path))
        return true;
    cleanup_free char *text = field_path_text(path);
    strict_note(&pass->unknown, "unknown", text);
    return false;
}

bool gated_fields_check_version(struct write *w, cJSON *object, const cJSON *old,
                                struct error **err)
{
    struct pass pass = {
        .w = w, .restriction = FIELD_OF_OTHER_VERSION, .object = object, .old = old};
    run_pass(&pass, note_unknown);
    cleanup_strict_errors struct strict_errors unknown = pass.unknown;
    if (!unknown.count || w->req->sent_protobuf)
        return true;
    if (w->configuration)
        return typed_check(w->r->type, w->configuration, true, err);
    if (w->field_validation == FIELD_VALIDATION_STRICT && same_text(w->req->info.verb, "patch")) {
        cleanup_free char *shown = json_text(object), *why = strict_errors_text(&unknown);
        patch_error_invalid(err, shown, why);
        return false;
    }
    return strict_errors_report(w->r->type, &unknown, w->field_validation, api_warn_fn, w->req,
                                err);
}

void gated_fields_drop(const struct write *w, cJSON *object, const cJSON *old)
{
    run_pass(&(struct pass){.w = w, .restriction = FIELD_DISABLED, .object = object, .old = old},
             is_in_use);
}

static bool warn_once(void *context, const struct schema_field *field, const cJSON *value,
                      const struct field_path *path)
{
    struct pass *pass = context;
    if (is_in_use(pass, field, value, path))
        return true;
    cleanup_free char *at = field_path_text(path);
    cleanup_free char *text = mem_printf(
        "%s: this field has no effect, because Skiff lacks the feature %s", at, feature_of(field));
    api_warn(pass->w->req, text);
    return note_use(&pass->used, field, value, path);
}

void gated_fields_warn(const struct write *w, const cJSON *object, const cJSON *old)
{
    run_pass(
        &(struct pass){
            .w = w, .restriction = FIELD_UNIMPLEMENTED, .object = (cJSON *)object, .old = old},
        warn_once);
}
