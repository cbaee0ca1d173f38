#include "apiserver/admission/own_writes.h"
#include "apiserver/kinds/strategy.h"
#include "apiserver/object/validate.h"
#include "common/json/json.h"

static cJSON *plain_options(void *ctx, enum admission_operation operation)
{
    (void)ctx;
    cJSON *options = cJSON_CreateObject();
    json_set_str(options, "kind",
                 operation == ADMISSION_CREATE ? "CreateOptions" : "UpdateOptions");
    json_set_str(options, "apiVersion", "meta.k8s.io/v1");
    return options;
}

/* Warnings and audit annotations would seem to be about the client's request. */
static void ignore_warning(void *ctx, const char *text)
{
    (void)ctx, (void)text;
}

static void ignore_annotation(void *ctx, const char *key, const char *value)
{
    (void)ctx, (void)key, (void)value;
}

struct admission_request own_write_request(const struct admission_request *cause,
                                           const struct resource *r, cJSON *object,
                                           const cJSON *old)
{
    static char *groups[] = {"system:masters", "system:authenticated", NULL};
    static const struct api_user apiserver = {
        .name = "system:apiserver", .uid = "", .groups = groups};
    return (struct admission_request){
        .operation = old ? ADMISSION_UPDATE : ADMISSION_CREATE,
        .r = r,
        .ns = r->namespaced ? cause->ns : "",
        .name = json_str_or(old, "metadata.name", ""),
        .sub = "",
        .type = r->type,
        .object = object,
        .old = old,
        .user = &apiserver,
        .storage = cause->storage,
        .make_options = plain_options,
        .warn = ignore_warning,
        .annotate = ignore_annotation,
        .deadline_ms = cause->deadline_ms,
        .ctx = cause->ctx,
    };
}

bool own_write_admit_status(const struct admission_request *cause, const struct resource *r,
                            cJSON *object, const cJSON *old, struct error **err)
{
    cleanup_json cJSON *shown = json_dup(object);
    cleanup_admission struct admission_request a = own_write_request(cause, r, shown, old);
    a.sub = "status";
    if (!admission_mutate(&a, err))
        return false;
    cleanup_field_errors struct field_errors errors = {0};
    if (a.changed) {
        copy_field(object, shown, "status");
        validate_object(r, object, old, a.sub, &errors);
    }
    a.object = object;
    return field_errors_check(&errors, r->group, r->kind, a.name, err) &&
           admission_validate(&a, err);
}
