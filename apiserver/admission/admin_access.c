/* A claim with adminAccess gets devices that others use. Only namespaces with a label for it may
 * have one.
 * https://kubernetes.io/docs/concepts/scheduling-eviction/dynamic-resource-allocation/#admin-access
 */
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/schema/field_errors.h"
#include "common/json/json.h"
#include "common/base/text.h"

#define ADMIN_LABEL "resource.kubernetes.io/admin-access"

static bool namespace_allows(struct admission_request *a)
{
    const struct stored *ns = admission_home(a);
    for (const char **label = ns ? ns->labels : NULL; label && *label; label += 2)
        if (!strcmp(label[0], ADMIN_LABEL))
            return !strcmp(label[1], "true");
    return false;
}

static void check_list(struct admission_request *a, const char *path, const char *flag,
                       struct field_errors *e)
{
    const cJSON *list = json_path(a->object, path), *item;
    if (json_equal(list, json_path(a->old, path)))
        return;
    int i = 0;
    cJSON_ArrayForEach (item, list) {
        if (json_bool(item, flag, false) && !namespace_allows(a))
            field_forbidden(e, PATH_CHILD(PATH_INDEX(PATH_ROOT(path), i), "adminAccess"),
                            "admin access to devices requires the `" ADMIN_LABEL
                            ": true` label on the containing namespace");
        i++;
    }
}

bool admin_access_authorize(struct admission_request *a, struct error **err)
{
    if (!same_text(a->r->group, "resource.k8s.io"))
        return true;
    cleanup_field_errors struct field_errors errors = {0};
    const char *flag = same_text(a->r->version, "v1beta1") ? "adminAccess" : "exactly.adminAccess";
    check_list(a, "spec.devices.requests", flag, &errors);
    check_list(a, "spec.spec.devices.requests", flag, &errors);
    check_list(a, "status.allocation.devices.results", "adminAccess", &errors);
    return field_errors_check(&errors, a->r->group, a->r->kind, admission_object_name(a), err);
}
