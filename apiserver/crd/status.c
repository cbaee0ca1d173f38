#include "apiserver/crd/status.h"
#include <string.h>
#include "apiserver/kinds/apiextensions/structural_schema.h"
#include "apiserver/object/group_names.h"
#include "apiserver/validation/common.h"
#include "common/api/conditions.h"
#include "common/base/mem.h"
#include "common/json/json.h"

static bool set_condition(cJSON *crd, const char *type, bool on, const char *reason,
                          const char *message)
{
    return condition_set(conditions_ensure(crd), type, on ? "True" : "False", reason, message);
}

bool definition_has_finalizer(const cJSON *crd)
{
    return json_has_str(json_path(crd, "metadata.finalizers"), CLEANUP_FINALIZER);
}

/* Groups of Kubernetes' own say where they were agreed upon. */
static bool set_approval_condition(cJSON *crd)
{
    const char *group = json_str_or(crd, "spec.group", ""),
               *approval = json_map_str(json_path(crd, "metadata.annotations"),
                                        "api-approved.kubernetes.io");
    if (!api_group_is_protected(group) || !approval)
        return false;
    bool unapproved = !strncmp(approval, "unapproved", 10);
    cleanup_free char *message =
        mem_printf(unapproved ? "not approved: \"%s\"" : "approved in %s", approval);
    return set_condition(crd, "KubernetesAPIApprovalPolicyConformant", !unapproved,
                         unapproved ? "UnapprovedAnnotation" : "ApprovedAnnotation", message);
}

bool definition_awaits_ca_bundle(const cJSON *crd)
{
    cleanup_field_errors struct field_errors errors = {0};
    if (!condition_is(crd, "Established", "True"))
        check_ca_bundle(json_str_or(crd, "spec.conversion.webhook.clientConfig.caBundle", ""),
                        PATH_ROOT("caBundle"), &errors);
    return errors.count > 0;
}

/* Only a definition that was created as v1beta1, before Kubernetes 1.22, can have violations. */
static bool set_structural_condition(cJSON *crd)
{
    cleanup_field_errors struct field_errors errors = {0};
    const cJSON *preserves = json_path(crd, "spec.preserveUnknownFields");
    if (cJSON_IsTrue(preserves))
        field_invalid(&errors, PATH_ROOT("spec.preserveUnknownFields"), preserves, "must be false");
    int index = 0;
    EACH (version, json_path(crd, "spec.versions")) {
        const cJSON *schema = json_path(version, "schema.openAPIV3Schema");
        cleanup_free char *path = mem_printf("spec.versions[%d].schema.openAPIV3Schema", index++);
        if (schema)
            check_schema_structure(schema, PATH_ROOT(path), &errors);
    }
    if (!errors.count) {
        cleanup_json cJSON *removed = cJSON_DetachItemViaPointer(
            conditions_ensure(crd), condition_of(crd, "NonStructuralSchema"));
        return removed != NULL;
    }
    cleanup_free char *message = field_errors_text(&errors);
    return set_condition(crd, "NonStructuralSchema", true, "Violations", message);
}

bool definition_set_status(cJSON *crd, const struct definition_state *v)
{
    const struct names_verdict *names = &v->names;
    bool changed = set_condition(crd, "NamesAccepted", !names->reason,
                                 names->reason ? names->reason : "NoConflicts",
                                 names->reason ? names->message : "no conflicts found");
    changed |= set_approval_condition(crd);
    changed |= set_structural_condition(crd);
    if (!condition_is(crd, "Established", "True")) {
        if (names->reason)
            changed |= set_condition(crd, "Established", false, "NotAccepted",
                                     "not all names are accepted");
        else if (definition_awaits_ca_bundle(crd))
            changed |= set_condition(crd, "Established", false, "InvalidCABundle",
                                     "The conversion webhook CABundle is invalid");
        else if (!v->served)
            changed |= set_condition(crd, "Established", false, "Installing",
                                     "the initial names have been accepted");
        else
            changed |= set_condition(crd, "Established", true, "InitialNamesAccepted",
                                     "the initial names have been accepted");
    }
    if (v->deleting && definition_has_finalizer(crd))
        changed |= set_condition(crd, "Terminating", true, "InstanceDeletionInProgress",
                                 "CustomResource deletion is in progress");
    if (!json_equal(names->accepted, json_path(crd, "status.acceptedNames"))) {
        json_set(crd, "status.acceptedNames", json_dup(names->accepted));
        changed = true;
    }
    return changed;
}
