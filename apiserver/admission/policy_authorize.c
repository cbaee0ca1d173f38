/* A policy can show its parameters in a message, so who names parameters must be allowed to read
 * them. */
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/policy.h"
#include "apiserver/admission/remote_kinds.h"
#include "apiserver/auth/auth.h"
#include "apiserver/schema/field_errors.h"
#include "common/json/json.h"
#include "common/base/text.h"

/* r: NULL when it is not known; then the user must be allowed to get any. */
static bool may_get(const struct api_user *user, const struct resource *r, const char *ns,
                    const char *name)
{
    const struct auth_attributes asked = {
        .user = user,
        .verb = "get",
        .is_resource = true,
        .group = r ? r->group : "*",
        .version = r ? r->version : "*",
        .resource = r ? r->plural : "*",
        .subresource = "",
        .ns = ns,
        .name = name,
        .path = "",
    };
    cleanup_buf struct buf reason = {0};
    return auth_allowed(&asked, &reason);
}

static bool is_unchanged(const struct admission_request *a, const char *path)
{
    return json_equal(json_path(a->object, path), json_path(a->old, path));
}

static void authorize_param_kind(const struct admission_request *a,
                                 const struct resource_list *served, struct field_errors *e)
{
    const cJSON *kind = json_path(a->object, "spec.paramKind");
    cleanup_arena struct arena arena = {0};
    if (!kind || is_unchanged(a, "spec.paramKind") ||
        may_get(a->user, remote_kinds_resolve(&arena, served, kind), "*", "*"))
        return;
    field_forbidden(e, PATH_CHILD(PATH_ROOT("spec"), "paramKind"),
                    "user %s must have \"get\" permission on all objects of the referenced "
                    "paramKind (kind=%s, apiVersion=%s)",
                    a->user->name, json_str_or(kind, "kind", ""),
                    json_str_or(kind, "apiVersion", ""));
}

static void authorize_param_ref(const struct admission_request *a,
                                const struct resource_list *served, struct field_errors *e)
{
    const cJSON *ref = json_path(a->object, "spec.paramRef");
    if (!ref || (is_unchanged(a, "spec.paramRef") && is_unchanged(a, "spec.policyName")))
        return;
    const char *name = json_str_or(a->object, "spec.policyName", "");
    const char *plural = !strcmp(a->r->kind, "MutatingAdmissionPolicyBinding")
                             ? "mutatingadmissionpolicies"
                             : "validatingadmissionpolicies";
    cleanup_stored struct stored *s =
        storage_get(a->storage, resource_find(POLICY_GROUP, "v1", plural), "", name, NULL);
    cleanup_json cJSON *policy = s ? json_parse(s->json, s->len, NULL) : NULL;
    cleanup_arena struct arena arena = {0};
    const struct resource *r =
        remote_kinds_resolve(&arena, served, json_path(policy, "spec.paramKind"));
    if (may_get(a->user, r, json_str_or(ref, "namespace", "*"), json_str_or(ref, "name", "*")))
        return;
    const struct field_path *at = PATH_CHILD(PATH_ROOT("spec"), "paramRef");
    if (r)
        field_forbidden(
            e, at, "user %s does not have \"get\" permission on the object referenced by paramRef",
            a->user->name);
    else
        field_forbidden(
            e, at,
            "unable to %s policy %s to determine minimum required permissions and user %s does not "
            "have \"get\" permission for all groups, versions and resources",
            policy ? "resolve paramKind of" : "get", name, a->user->name);
}

bool policy_params_authorize(struct admission_request *a, struct error **err)
{
    if (!same_text(a->r->group, POLICY_GROUP))
        return true;
    cleanup_resource_list const struct resource_list *served = resource_all();
    cleanup_field_errors struct field_errors errors = {0};
    authorize_param_kind(a, served, &errors);
    authorize_param_ref(a, served, &errors);
    return field_errors_check(&errors, a->r->group, a->r->kind, admission_object_name(a), err);
}
