/* MutatingAdmissionPolicyBindings, MutatingAdmissionPolicies, MutatingWebhookConfigurations,
 * ValidatingAdmissionPolicies, ValidatingAdmissionPolicyBindings and
 * ValidatingWebhookConfigurations. */
#include <string.h>
#include "apiserver/kinds/admissionregistration/review_rules.h"
#include "apiserver/kinds/kind.h"
#include "common/base/strmap.h"

/* --- checks that the schema names --- */

/* Of "pods", "pods/status", all parts of pods, "status" of all, and all, none may be part of
 * another. */
static void check_rule_resources(const cJSON *list, const struct field_path *p,
                                 struct field_errors *e)
{
    cleanup_strmap struct strmap before = {0};
    bool plain = false;
    int i = 0;
    EACH (v, list) {
        const char *s = cJSON_IsString(v) ? v->valuestring : "", *slash = strchr(s, '/');
        const struct field_path at = {p, NULL, NULL, i++};
        if (!*s)
            field_required(e, &at, "");
        plain |= *s && !slash && strcmp(s, "*") != 0;
        if (!slash)
            continue;
        cleanup_free char *all_parts = mem_printf("%.*s/*", (int)(slash - s), s),
                          *all_kinds = mem_printf("*%s", slash);
        const char *const wildcards[] = {all_parts, all_kinds};
        size_t distinct = strcmp(all_parts, all_kinds) == 0 ? 1 : 2;
        for (size_t k = 0; k < distinct; k++)
            if (strmap_has(&before, wildcards[k]))
                field_invalid_str(e, &at, s, "if '%s' is present, must not specify %s",
                                  wildcards[k], s);
        strmap_add(&before, s);
    }
    if (i > 1 && json_has_str(list, "*/*"))
        field_invalid(e, p, list, "if '*/*' is present, must not specify other resources");
    if (plain && json_has_str(list, "*"))
        field_invalid(e, p, list,
                      "if '*' is present, must not specify other resources without subresources");
}

void check_admission_rule(const cJSON *rule, const struct field_path *p, struct field_errors *e)
{
    check_wildcard(rule, "operations", "operations", p, e);
    check_wildcard(rule, "apiGroups", "API groups", p, e);
    check_wildcard(rule, "apiVersions", "API versions", p, e);
    if (cJSON_GetArraySize(json_get(rule, "resources")) <=
        1000) /* each is compared with those before it */
        check_rule_resources(json_get(rule, "resources"), PATH_CHILD(p, "resources"), e);
}

/* --- MutatingAdmissionPolicyBinding --- */

static const struct resource_column columns_policybinding[] = {
    COL_NAME,
    COL("PolicyName", "Policy that is bound."),
    COL("ParamRef", "Parameters of the policy."),
    COL_AGE,
    COL_END,
};

static void row_policybinding(const cJSON *o, cJSON *cells)
{
    const cJSON *ref = json_path(o, "spec.paramRef");
    cleanup_buf struct buf b = {0};
    if (json_str(ref, "namespace"))
        buf_printf(&b, "%s/", json_str(ref, "namespace"));
    buf_adds(&b, json_str_or(ref, "name", "*"));
    cell_name(cells, o);
    cell_path(cells, o, "spec.policyName", "");
    cell_str(cells, ref ? buf_str(&b) : "<unset>");
    cell_created(cells, o);
}

static void default_match_resources(cJSON *match)
{
    cJSON *rule;
    default_missing(match, "matchPolicy", "Equivalent");
    default_object(match, "namespaceSelector");
    default_object(match, "objectSelector");
    cJSON_ArrayForEach (rule, json_get(match, "resourceRules"))
        default_missing(rule, "scope", "*");
    cJSON_ArrayForEach (rule, json_get(match, "excludeResourceRules"))
        default_missing(rule, "scope", "*");
}

static void default_policy_binding(cJSON *o)
{
    default_match_resources(json_path(o, "spec.matchResources"));
}

static struct resource resource_mutatingadmissionpolicybindings = {
    .group = "admissionregistration.k8s.io",
    .version = "v1",
    .kind = "MutatingAdmissionPolicyBinding",
    .plural = "mutatingadmissionpolicybindings",
    .singular = "mutatingadmissionpolicybinding",
    .categories = NAMES("api-extensions"),
    .verbs = VERBS_ALL,
    .storage_prefix = "mutatingadmissionpolicybindings",
    .columns = columns_policybinding,
    .row = row_policybinding,
    .generation = true,
    .set_defaults = default_policy_binding,
    .any_finalizers = true,
};

/* --- MutatingAdmissionPolicy --- */

static const struct resource_column columns_mutatingpolicy[] = {
    COL_NAME,
    COLI("Mutations", "Number of mutations."),
    COL("ParamKind", "Kind of the parameters."),
    COL_AGE,
    COL_END,
};

static void policy_row(const cJSON *o, cJSON *cells, const char *counted)
{
    const cJSON *kind = json_path(o, "spec.paramKind");
    cleanup_buf struct buf b = {0};
    if (kind)
        buf_printf(&b, "%s/%s", json_str_or(kind, "apiVersion", ""), json_str_or(kind, "kind", ""));
    cell_name(cells, o);
    cell_int(cells, cJSON_GetArraySize(json_path(o, counted)));
    cell_str(cells, kind ? buf_str(&b) : "<unset>");
    cell_created(cells, o);
}

static void row_mutatingpolicy(const cJSON *o, cJSON *cells)
{
    policy_row(o, cells, "spec.mutations");
}

static void default_admission_policy(cJSON *o)
{
    cJSON *spec = default_object(o, "spec");
    default_missing(spec, "failurePolicy", "Fail");
    default_match_resources(json_get(spec, "matchConstraints"));
}

static struct resource resource_mutatingadmissionpolicies = {
    .group = "admissionregistration.k8s.io",
    .version = "v1",
    .kind = "MutatingAdmissionPolicy",
    .plural = "mutatingadmissionpolicies",
    .singular = "mutatingadmissionpolicy",
    .categories = NAMES("api-extensions"),
    .verbs = VERBS_ALL,
    .storage_prefix = "mutatingadmissionpolicies",
    .columns = columns_mutatingpolicy,
    .row = row_mutatingpolicy,
    .generation = true,
    .set_defaults = default_admission_policy,
    .any_finalizers = true,
};

/* --- MutatingWebhookConfiguration --- */

static const struct resource_column columns_webhooks[] = {
    COL_NAME,
    COLI("Webhooks", "Number of webhooks."),
    COL_AGE,
    COL_END,
};

static void row_webhooks(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_int(cells, cJSON_GetArraySize(json_get(o, "webhooks")));
    cell_created(cells, o);
}

static void default_webhooks(cJSON *o, bool mutating)
{
    EACH (w, json_get(o, "webhooks")) {
        default_missing(w, "failurePolicy", "Fail");
        default_missing(w, "matchPolicy", "Equivalent");
        default_object(w, "namespaceSelector");
        default_object(w, "objectSelector");
        default_int(w, "timeoutSeconds", 10);
        if (mutating)
            default_missing(w, "reinvocationPolicy", "Never");
        default_int(json_path(w, "clientConfig.service"), "port", 443);
        EACH (rule, json_get(w, "rules")) {
            default_missing(rule, "scope", "*");
        }
    }
}

static void default_mutatingwebhooks(cJSON *o)
{
    default_webhooks(o, true);
}

static void check_webhook_name(const char *name, const struct field_path *p, struct field_errors *e)
{
    const char *why = *name ? name_dns_subdomain(name) : NULL;
    const char *dot = strchr(name, '.');
    if (!*name)
        field_required(e, p, "");
    else if (why)
        field_invalid_str(e, p, name, "%s", why);
    else if (!dot || !strchr(dot + 1, '.'))
        field_invalid_str(e, p, name,
                          "should be a domain with at least three segments separated by dots");
}

static void check_webhook(const cJSON *hook, const struct field_path *p, struct field_errors *e)
{
    check_webhook_name(text_of(hook, "name"), PATH_CHILD(p, "name"), e);
    check_client_config(json_get(hook, "clientConfig"), PATH_CHILD(p, "clientConfig"), e);
    check_review_versions(json_get(hook, "admissionReviewVersions"),
                          "must specify one of v1, v1beta1",
                          PATH_CHILD(p, "admissionReviewVersions"), e);
}

static void check_webhooks(const cJSON *object, struct field_errors *e)
{
    cleanup_strmap struct strmap names = {0};
    int i = 0;
    EACH (hook, json_get(object, "webhooks")) {
        const struct field_path at = {PATH_ROOT("webhooks"), NULL, NULL, i++};
        const char *name = text_of(hook, "name");
        check_webhook(hook, &at, e);
        if (*name && strmap_has(&names, name))
            field_duplicate_str(e, PATH_CHILD(&at, "name"), name);
        strmap_add(&names, name);
    }
}

static void validate_mutatingwebhookconfiguration(const cJSON *object, const cJSON *old,
                                                  const struct subresource *sub,
                                                  struct field_errors *e)
{
    (void)old, (void)sub;
    check_webhooks(object, e);
}

static struct resource resource_mutatingwebhookconfigurations = {
    .group = "admissionregistration.k8s.io",
    .version = "v1",
    .kind = "MutatingWebhookConfiguration",
    .plural = "mutatingwebhookconfigurations",
    .singular = "mutatingwebhookconfiguration",
    .categories = NAMES("api-extensions"),
    .verbs = VERBS_ALL,
    .storage_prefix = "mutatingwebhookconfigurations",
    .columns = columns_webhooks,
    .row = row_webhooks,
    .generation = true,
    .set_defaults = default_mutatingwebhooks,
    .validate = validate_mutatingwebhookconfiguration,
    .warnings = review_rules_warn,
    .needs_resource_version = true,
    .any_finalizers = true,
};

/* --- ValidatingAdmissionPolicy --- */

static const struct resource_column columns_admissionpolicy[] = {
    COL_NAME,
    COLI("Validations", "Number of validations."),
    COL("ParamKind", "Kind of the parameters."),
    COL_AGE,
    COL_END,
};

static void row_admissionpolicy(const cJSON *o, cJSON *cells)
{
    policy_row(o, cells, "spec.validations");
}

static struct resource resource_validatingadmissionpolicies = {
    .group = "admissionregistration.k8s.io",
    .version = "v1",
    .kind = "ValidatingAdmissionPolicy",
    .plural = "validatingadmissionpolicies",
    .singular = "validatingadmissionpolicy",
    .categories = NAMES("api-extensions"),
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "validatingadmissionpolicies",
    .columns = columns_admissionpolicy,
    .row = row_admissionpolicy,
    .generation = true,
    .has_status = true,
    .prepare = validating_policy_prepare,
    .set_defaults = default_admission_policy,
    .validate = validate_validatingadmissionpolicy,
    .any_finalizers = true,
    .status_keeps = "metadata",
};

/* --- ValidatingAdmissionPolicyBinding --- */

static struct resource resource_validatingadmissionpolicybindings = {
    .group = "admissionregistration.k8s.io",
    .version = "v1",
    .kind = "ValidatingAdmissionPolicyBinding",
    .plural = "validatingadmissionpolicybindings",
    .singular = "validatingadmissionpolicybinding",
    .categories = NAMES("api-extensions"),
    .verbs = VERBS_ALL,
    .storage_prefix = "validatingadmissionpolicybindings",
    .columns = columns_policybinding,
    .row = row_policybinding,
    .generation = true,
    .set_defaults = default_policy_binding,
    .any_finalizers = true,
};

/* --- ValidatingWebhookConfiguration --- */

static void default_validatingwebhooks(cJSON *o)
{
    default_webhooks(o, false);
}

static void validate_validatingwebhookconfiguration(const cJSON *object, const cJSON *old,
                                                    const struct subresource *sub,
                                                    struct field_errors *e)
{
    (void)old, (void)sub;
    check_webhooks(object, e);
}

static struct resource resource_validatingwebhookconfigurations = {
    .group = "admissionregistration.k8s.io",
    .version = "v1",
    .kind = "ValidatingWebhookConfiguration",
    .plural = "validatingwebhookconfigurations",
    .singular = "validatingwebhookconfiguration",
    .categories = NAMES("api-extensions"),
    .verbs = VERBS_ALL,
    .storage_prefix = "validatingwebhookconfigurations",
    .columns = columns_webhooks,
    .row = row_webhooks,
    .generation = true,
    .set_defaults = default_validatingwebhooks,
    .validate = validate_validatingwebhookconfiguration,
    .warnings = review_rules_warn,
    .needs_resource_version = true,
    .any_finalizers = true,
};

struct resource *const kinds_admissionregistration[] = {&resource_mutatingadmissionpolicybindings,
                                                        &resource_mutatingadmissionpolicies,
                                                        &resource_mutatingwebhookconfigurations,
                                                        &resource_validatingadmissionpolicies,
                                                        &resource_validatingadmissionpolicybindings,
                                                        &resource_validatingwebhookconfigurations,
                                                        NULL};
