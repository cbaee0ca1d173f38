/* OwnerReferencesPermissionEnforcement. The garbage collector deletes an object whose owners are
 * gone, so changing the owners needs the permission to delete it. blockOwnerDeletion delays the
 * owner's deletion, so setting it needs the permission to update the owner's finalizers. */
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/remote_kinds.h"
#include "apiserver/auth/auth.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/json/json.h"

#define CANNOT_DELETE "cannot set an ownerRef on a resource you can't delete"
#define CANNOT_BLOCK                                                                               \
    "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set "       \
    "finalizers on"

static bool require_permission(const struct admission_request *a, struct auth_attributes asked,
                               const char *refusal, struct error **err)
{
    cleanup_buf struct buf reason = {0};
    cleanup_error struct error *failure = NULL;
    asked.user = a->user;
    asked.is_resource = true;
    asked.path = "";
    if (auth_decide(&asked, AUTH_MAY_WAIT, &reason, &failure) == AUTH_ALLOW)
        return true;
    cleanup_free char *why =
        mem_printf("%s: %s, %s", refusal, buf_str(&reason), failure ? failure->message : "<nil>");
    return admission_refuse(a, why, err);
}

static bool may_delete(const struct admission_request *a, struct error **err)
{
    const struct auth_attributes asked = {.verb = "delete",
                                          .group = a->r->group,
                                          .version = a->r->version,
                                          .resource = a->r->plural,
                                          .subresource = a->sub,
                                          .ns = a->ns,
                                          .name = a->name};
    return require_permission(a, asked, CANNOT_DELETE, err);
}

/* Such a user may also name kinds that are not served. */
static bool may_block_anything(const struct admission_request *a)
{
    const struct auth_attributes asked = {.verb = "update",
                                          .group = "*",
                                          .version = "*",
                                          .resource = "*",
                                          .subresource = "finalizers",
                                          .ns = "",
                                          .name = "*"};
    return require_permission(a, asked, CANNOT_BLOCK, NULL);
}

static bool may_block(const struct admission_request *a, const cJSON *owner, struct error **err)
{
    const char *api_version = json_str_or(owner, "apiVersion", "");
    const char *kind = json_str_or(owner, "kind", "");
    cleanup_resource_list const struct resource_list *served = resource_all();
    cleanup_arena struct arena arena = {0};
    const struct resource *r = remote_kinds_resolve(&arena, served, owner);
    if (!r) {
        cleanup_free char *why = mem_printf(
            "cannot set blockOwnerDeletion in this case because cannot find RESTMapping for "
            "APIVersion %s Kind %s: no matches for kind \"%s\" in version \"%s\"",
            api_version, kind, kind, api_version);
        return admission_refuse(a, why, err);
    }
    const struct auth_attributes asked = {.verb = "update",
                                          .group = r->group,
                                          .version = r->version,
                                          .resource = r->plural,
                                          .subresource = "finalizers",
                                          .ns = r->namespaced ? a->ns : "",
                                          .name = json_str_or(owner, "name", "")};
    return require_permission(a, asked, CANNOT_BLOCK, err);
}

static const cJSON *owners_of(const cJSON *object)
{
    const cJSON *owners = json_path(object, "metadata.ownerReferences");
    return owners && owners->child ? owners : NULL;
}

bool owner_references_validate(struct admission_request *a, struct error **err)
{
    const cJSON *owners = owners_of(a->object), *old_owners = owners_of(a->old), *owner;
    if (admission_concerns(a, "pods/status") || json_equal(owners, old_owners))
        return true;
    if (a->operation == ADMISSION_UPDATE && !may_delete(a, err))
        return false;
    cleanup_strmap struct strmap blocked = {0};
    cJSON_ArrayForEach (owner, old_owners)
        if (json_bool(owner, "blockOwnerDeletion", false))
            strmap_add(&blocked, json_str_or(owner, "uid", ""));
    cJSON_ArrayForEach (owner, owners)
        if (json_bool(owner, "blockOwnerDeletion", false) &&
            !strmap_has(&blocked, json_str_or(owner, "uid", "")) && !may_block_anything(a) &&
            !may_block(a, owner, err))
            return false;
    return true;
}
