/* NamespaceAutoProvision: the first object in a namespace creates that namespace. */
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/own_writes.h"
#include "apiserver/kinds/strategy.h"
#include "apiserver/object/validate.h"
#include "common/base/mem.h"
#include "common/json/json.h"

cJSON *namespace_new(const char *name)
{
    cJSON *ns = meta_new_object("v1", "Namespace", NULL, name);
    json_map_set_str(json_ensure_object(ns, "metadata.labels"), "kubernetes.io/metadata.name",
                     name);
    json_append_str(json_ensure_array(ns, "spec.finalizers"), "kubernetes");
    json_set_str(ns, "status.phase", "Active");
    return ns;
}

static bool admit_namespace(struct admission_request *creation, struct error **err)
{
    cJSON *ns = creation->object;
    cleanup_json cJSON *original = json_dup(ns);
    if (!admission_mutate(creation, err))
        return false;
    static const char *const fixed[] = {"metadata.name", "metadata.uid",
                                        "metadata.creationTimestamp", "metadata.deletionTimestamp",
                                        "metadata.deletionGracePeriodSeconds"};
    for (size_t i = 0; i < ARRAY_LEN(fixed); i++)
        copy_field(ns, original, fixed[i]);
    if (!creation->r->prepare(ns, NULL, NULL, err))
        return false;
    cleanup_field_errors struct field_errors errors = {0};
    validate_object(creation->r, ns, NULL, "", &errors);
    return field_errors_check(&errors, "", "Namespace", creation->name, err) &&
           admission_validate(creation, err);
}

static void create_namespace(const struct admission_request *a, struct error **err)
{
    const struct resource *r = resource_find("", "v1", "namespaces");
    cleanup_json cJSON *ns = namespace_new(a->ns);
    cleanup_admission struct admission_request creation = own_write_request(a, r, ns, NULL);
    creation.name = a->ns;
    if (admit_namespace(&creation, err))
        stored_unref(storage_create(a->storage, r, ns, NULL, NULL, 0, err));
}

bool namespace_provision_mutate(struct admission_request *a, struct error **err)
{
    if (a->dry_run || !*a->ns || admission_home(a))
        return true;
    cleanup_error struct error *failure = NULL;
    create_namespace(a, &failure);
    return !failure || error_is(failure, "AlreadyExists") ||
           admission_refuse(a, failure->message, err);
}
