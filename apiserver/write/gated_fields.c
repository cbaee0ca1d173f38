/* Each function walks the restricted fields of the new object. Only if there is one does it look at
 * which features the old object, or the controller, uses. A feature is known by the name of its
 * gate; a field without a gate is a feature of its own. */
#include "apiserver/write/gated_fields.h"
#include "apiserver/apply/typed.h"
#include "apiserver/patch/patch.h"
#include "apiserver/schema/versioned.h"
#include "apiserver/write/gated_pod_spec.h"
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

static void note_uses(struct pass *pass, const struct resource *r, const cJSON *object)
{
    schema_visit_restricted(r->type, (cJSON *)object, pass->restriction, note_use, &pass->used);
    pod_spec_note_gates(resource_pod_spec(r, object), &pass->used);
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
    note_uses(pass, r, controller);
}

static bool already_uses(struct pass *pass, const char *feature)
{
    if (!pass->knows_used && pass->old)
        note_uses(pass, pass->w->r, pass->old);
    else if (!pass->knows_used)
        note_uses_of_controller(pass);
    pass->knows_used = true;
    return strmap_has(&pass->used, feature);
}

static bool is_in_use(void *pass, const struct schema_field *field, const cJSON *value,
                      const struct field_path *path)
{
    (void)value, (void)path;
    return already_uses(pass, feature_of(field));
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

static bool needs_disabled(struct pass *pass, const cJSON *spec, enum feature feature)
{
    if (feature_enabled(feature))
        return false;
    cleanup_strmap struct strmap needed = {0};
    pod_spec_note_gates(spec, &needed);
    return strmap_has(&needed, feature_name(feature)) && !already_uses(pass, feature_name(feature));
}

bool gated_fields_drop(const struct write *w, cJSON *object, const cJSON *old, struct error **err)
{
    struct pass pass = {.w = w, .restriction = FIELD_DISABLED, .object = object, .old = old};
    cJSON *spec = resource_pod_spec(w->r, object);
    if (needs_disabled(&pass, spec, FEATURE_ImageVolume))
        pod_spec_drop_image_volumes(spec);
    if (needs_disabled(&pass, spec, FEATURE_ContainerRestartRules))
        pod_spec_drop_restart_policies(spec);
    if (needs_disabled(&pass, spec, FEATURE_ContainerStopSignals))
        pod_spec_drop_stop_signals(spec);
    bool restarts_all = needs_disabled(&pass, spec, FEATURE_RestartAllContainersOnContainerExits);
    run_pass(&pass, is_in_use);
    if (!restarts_all)
        return true;
    cleanup_field_errors struct field_errors errors = {0};
    const struct field_path *template = *w->r->pod_template ? PATH_ROOT(w->r->pod_template) : NULL;
    pod_spec_refuse_restart_all(spec, PATH_CHILD(template, "spec"), &errors);
    return field_errors_check(&errors, w->r->group, w->r->kind,
                              json_str_or(object, "metadata.name", ""), err);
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
