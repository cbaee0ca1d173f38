/* A write to a ResourceClaim's status needs more permissions, depending on what it changes:
 * resourceclaims/binding for the allocation and the reservations, and resourceclaims/driver for the
 * entries of a driver. These subresources exist only in authorization (KEP-4817). */
#include "apiserver/admission/builtin.h"
#include "apiserver/auth/auth.h"
#include "apiserver/schema/field_errors.h"
#include "apiserver/schema/schema.h"
#include "common/api/devices.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/json/json.h"
#include "common/program/features.h"

/* `driver` is NULL for resourceclaims/binding, which must be granted for the whole cluster. */
static bool is_allowed(const struct admission_request *a, const char *verb, const char *driver,
                       struct error **why)
{
    const struct auth_attributes asked = {.user = a->user,
                                          .verb = verb,
                                          .is_resource = true,
                                          .group = a->r->group,
                                          .version = a->r->version,
                                          .resource = a->r->plural,
                                          .subresource = driver ? "driver" : "binding",
                                          .ns = driver ? a->ns : "",
                                          .name = driver ? driver : "",
                                          .path = ""};
    cleanup_buf struct buf reason = {0};
    if (auth_allowed(&asked, &reason))
        return true;
    auth_forbidden(why, &asked, buf_str(&reason));
    return false;
}

static void check_binding(const struct admission_request *a, struct field_errors *e)
{
    cleanup_error struct error *why = NULL;
    bool unchanged = json_equal_at(a->object, a->old, "status.allocation") &&
                     json_equal_at(a->object, a->old, "status.reservedFor");
    if (!unchanged && !is_allowed(a, a->verb, NULL, &why))
        field_forbidden(e, PATH_ROOT("status.allocation"),
                        "changing status.allocation or status.reservedFor requires "
                        "resource=\"resourceclaims/binding\", verb=\"%s\" permission: %s",
                        a->verb, error_message(why));
}

static const cJSON *only_item(const cJSON *list)
{
    return cJSON_GetArraySize(list) == 1 ? list->child : NULL;
}

/* Is the user a ServiceAccount on the one node for which the claim is allocated? */
static bool is_on_allocated_node(const struct admission_request *a)
{
    const cJSON *term =
        only_item(json_path(a->object, "status.allocation.nodeSelector.nodeSelectorTerms"));
    const cJSON *field = only_item(json_get(term, "matchFields"));
    const cJSON *nodes = json_get(a->user->extra, "authentication.kubernetes.io/node-name");
    return text_after(a->user->name, SA_USER_PREFIX) && !json_get(term, "matchExpressions") &&
           same_text(json_str_or(field, "key", ""), "metadata.name") &&
           same_text(json_str_or(field, "operator", ""), "In") && only_item(nodes) &&
           json_equal(nodes, json_get(field, "values"));
}

static void check_driver(const struct admission_request *a, const char *driver,
                         struct field_errors *e)
{
    cleanup_free char *associated = mem_printf("associated-node:%s", a->verb);
    cleanup_free char *arbitrary = mem_printf("arbitrary-node:%s", a->verb);
    cleanup_error struct error *why = NULL;
    bool local = is_on_allocated_node(a);
    if ((local && is_allowed(a, associated, driver, &why)) ||
        is_allowed(a, arbitrary, driver, local ? NULL : &why))
        return;
    field_forbidden(e, PATH_ROOT("status.devices"),
                    "changing status.devices requires resource=\"resourceclaims/driver\", "
                    "verb=\"[%s%s%s]\" permission: %s",
                    local ? associated : "", local ? " " : "", arbitrary, error_message(why));
}

/* Adds the drivers of the entries that the other claim does not have in the same form. */
static void add_changed_drivers(const cJSON *claim, const cJSON *other, struct strmap *drivers)
{
    EACH (device, json_path(claim, "status.devices"))
        if (!json_equal(device, device_find(json_path(other, "status.devices"), device)))
            strmap_add(drivers, json_str_or(device, "driver", ""));
}

bool claim_status_authorize(struct admission_request *a, struct error **err)
{
    if (!admission_concerns(a, "resourceclaims.resource.k8s.io/status") ||
        !feature_enabled(FEATURE_DRAResourceClaimGranularStatusAuthorization))
        return true;
    cleanup_field_errors struct field_errors errors = {0};
    cleanup_strmap struct strmap drivers = {0};
    check_binding(a, &errors);
    if (json_path(a->object, "status.allocation")) { /* deallocation removes all entries */
        add_changed_drivers(a->object, a->old, &drivers);
        add_changed_drivers(a->old, a->object, &drivers);
    }
    STRMAP_EACH (driver, &drivers)
        check_driver(a, driver->key, &errors);
    return field_errors_check(&errors, a->r->group, a->r->kind, a->name, err);
}
