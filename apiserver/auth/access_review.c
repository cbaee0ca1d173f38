/* "May I?" and "Who am I?": the access, rules, token and self-subject reviews, which are answered
 * in their status and never stored. They ask the same authenticators and authorizers as real
 * requests, and may wait for a webhook. A denial is an answer, not an error.
 * https://kubernetes.io/docs/reference/access-authn-authz/authorization/#checking-api-access */
#include <string.h>
#include "apiserver/auth/auth.h"
#include "apiserver/auth/rbac.h"
#include "apiserver/auth/revocation.h"
#include "apiserver/validation/common.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/selector.h"
#include "common/base/text.h"

/* A token that is not good is an answer, not an error. */
static void review_token(cJSON *review)
{
    struct api_user user = {0};
    cJSON *audiences = NULL, *status = cJSON_CreateObject();
    cleanup_error struct error *why = NULL;
    const char *token = json_str_or(review, "spec.token", "");
    if (auth_authenticate_token(token, json_path(review, "spec.audiences"), true, &user, &audiences,
                                &why)) {
        cJSON_AddTrueToObject(status, "authenticated");
        json_map_set(status, "user", api_user_to_json(&user));
        if (audiences)
            json_map_set(status, "audiences", audiences);
    } else {
        cJSON_AddItemToObject(status, "user", cJSON_CreateObject());
        cleanup_free char *text = mem_printf("[invalid bearer token, %s]", error_message(why));
        json_map_set_str(status, "error", text);
    }
    json_map_set(review, "status", status);
    api_user_clear(&user);
}

/* A value in a field selector's text. */
static void add_escaped(struct buf *b, const char *value)
{
    for (; *value; value++) {
        if (strchr("\\,=", *value))
            buf_addc(b, '\\');
        buf_addc(b, *value);
    }
}

/* The requirements as text, as a request would have them in its query; those that have no such form
 * are left out, which asks for more rather than less. */
static void field_selector_text(const cJSON *selector, struct buf *out)
{
    const cJSON *requirement;
    buf_adds(out, json_str_or(selector, "rawSelector", ""));
    cJSON_ArrayForEach(requirement, json_get(selector, "requirements"))
    {
        const char *operator= json_str_or(requirement, "operator", "");
        const cJSON *values = json_get(requirement, "values");
        if (cJSON_GetArraySize(values) != 1 || !one_of(operator, "In,NotIn"))
            continue;
        buf_printf(out, "%s%s%s", out->len ? "," : "", json_str_or(requirement, "key", ""),
                   *operator== 'I' ? "=" : "!=");
        add_escaped(out, cJSON_GetStringValue(values->child));
    }
}

/* The caller frees it. */
static char *label_attributes_text(const cJSON *selector)
{
    const cJSON *requirements = json_get(selector, "requirements");
    if (!cJSON_GetArraySize(requirements))
        return mem_strdup(json_str(selector, "rawSelector"));
    cleanup_json cJSON *json = cJSON_CreateObject();
    json_set(json, "matchExpressions", json_dup(requirements));
    struct label_selector *parsed = label_selector_from_json(json, NULL);
    char *text = label_selector_text(parsed);
    label_selector_free(parsed);
    return text;
}

/* Judges spec.resourceAttributes or spec.nonResourceAttributes for the user. */
static void review_user_access(const struct api_user *u, cJSON *review)
{
    const cJSON *resource = json_path(review, "spec.resourceAttributes"),
                *path = json_path(review, "spec.nonResourceAttributes");
    cleanup_buf struct buf fields = {0};
    field_selector_text(json_get(resource, "fieldSelector"), &fields);
    cleanup_free char *labels = label_attributes_text(json_get(resource, "labelSelector"));
    struct auth_attributes a = {
        .user = u,
        .is_resource = resource != NULL,
        .verb = json_str_or(resource ? resource : path, "verb", ""),
        .group = json_str_or(resource, "group", ""),
        .version = json_str_or(resource, "version", "*"),
        .resource = json_str_or(resource, "resource", ""),
        .subresource = json_str_or(resource, "subresource", ""),
        .ns = json_str_or(resource, "namespace", ""),
        .name = json_str_or(resource, "name", ""),
        .field_selector = buf_str(&fields),
        .label_selector = labels,
        .path = json_str_or(path, "path", ""),
    };
    cleanup_buf struct buf reason = {0};
    cleanup_error struct error *failure = NULL;
    enum auth_decision decision = AUTH_DENY;
    if (revocation_denies_review(json_get(review, "spec")))
        buf_adds(&reason, "the client certificate is revoked");
    else
        decision = auth_decide(&a, AUTH_MAY_WAIT | AUTH_EXPLAIN, &reason, &failure);
    cJSON *status = cJSON_CreateObject();
    cJSON_AddBoolToObject(status, "allowed", decision == AUTH_ALLOW);
    if (decision == AUTH_DENY)
        cJSON_AddTrueToObject(status, "denied");
    if (failure)
        json_map_set_str(status, "evaluationError", failure->message);
    if (reason.len)
        json_map_set_str(status, "reason", buf_str(&reason));
    json_map_set(review, "status", status);
}

static bool invalid(struct error **err, const char *kind, const char *field, const char *why)
{
    error_set(err, 422, "Invalid", "%s.authorization.k8s.io \"\" is invalid: %s: %s", kind, field,
              why);
    return false;
}

/* A selector says what it wants in one way. */
static bool check_selector(const cJSON *review, const char *kind, const char *member,
                           struct error **err)
{
    cleanup_free char *field = mem_printf("spec.resourceAttributes.%s", member);
    const cJSON *selector = json_path(review, field);
    const char *raw = json_str_or(selector, "rawSelector", "");
    bool requirements = cJSON_GetArraySize(json_get(selector, "requirements")) > 0;
    if (!selector || !*raw != !requirements)
        return true;
    cleanup_free char *where =
        mem_printf("%s.%s", field, requirements ? "rawSelector" : "requirements");
    cleanup_free char *why =
        requirements
            ? mem_printf(
                  "Invalid value: \"%s\": may not specified at the same time as requirements", raw)
            : mem_printf(
                  "Required value: when %s is specified, requirements or rawSelector is required",
                  field);
    return invalid(err, kind, where, why);
}

static bool check_metadata_and_labels(const cJSON *review, const char *kind, struct error **err)
{
    cleanup_field_errors struct field_errors errors = {0};
    const cJSON *meta = json_get(review, "metadata");
    bool local = !strcmp(kind, "LocalSubjectAccessReview");
    EACH (member, meta)
        if (!errors.count && !cJSON_IsNull(member) &&
            !one_of(member->string, "managedFields,namespace,uid,selfLink,creationTimestamp,"
                                    "deletionTimestamp,deletionGracePeriodSeconds"))
            field_invalid(&errors, PATH_ROOT("metadata"), meta, "must be empty%s",
                          local ? " except for namespace" : "");
    check_label_requirements(
        json_path(review, "spec.resourceAttributes.labelSelector.requirements"), true,
        PATH_ROOT("spec.resourceAttributes.labelSelector.requirements"), &errors);
    return field_errors_check(&errors, "authorization.k8s.io", kind, "", err);
}

static bool check_attributes(const cJSON *review, const char *kind, struct error **err)
{
    bool resource = json_path(review, "spec.resourceAttributes"),
         path = json_path(review, "spec.nonResourceAttributes");
    if (resource && path)
        return invalid(
            err, kind, "spec.nonResourceAttributes",
            "Invalid value: \"\": cannot be specified in combination with resourceAttributes");
    if (!resource && !path)
        return invalid(err, kind, "spec.resourceAttributes",
                       "Invalid value: null: exactly one of nonResourceAttributes or "
                       "resourceAttributes must be specified");
    return check_selector(review, kind, "fieldSelector", err) &&
           check_selector(review, kind, "labelSelector", err) &&
           check_metadata_and_labels(review, kind, err);
}

/* The right to create a local review covers only questions about its namespace. */
static bool check_local(const cJSON *review, const char *kind, const char *ns, struct error **err)
{
    cleanup_field_errors struct field_errors errors = {0};
    const cJSON *path = json_path(review, "spec.nonResourceAttributes");
    const char *asked = json_str_or(review, "spec.resourceAttributes.namespace", "");
    if (path)
        field_invalid(&errors, PATH_ROOT("spec.nonResourceAttributes"), path,
                      "disallowed on this kind of request");
    else if (strcmp(asked, ns) != 0)
        field_invalid_str(&errors, PATH_ROOT("spec.resourceAttributes.namespace"), asked,
                          "must match metadata.namespace");
    return field_errors_check(&errors, "authorization.k8s.io", kind, "", err);
}

/* Reviews about somebody else name the user in their spec. */
static bool review_subject_access(cJSON *review, const char *kind, struct error **err)
{
    const char *name = json_str_or(review, "spec.user", "");
    const cJSON *groups = json_path(review, "spec.groups");
    if (!*name && cJSON_GetArraySize(groups) == 0)
        return invalid(err, kind, "spec.user",
                       "Invalid value: \"\": at least one of user or group must be specified");
    cleanup_json cJSON *info = json_dup(json_get(review, "spec"));
    json_set_str(info, "username", name);
    struct api_user user = {0};
    api_user_from_json(&user, info);
    review_user_access(&user, review);
    api_user_clear(&user);
    return true;
}

static void add_list(cJSON *object, const char *name, char *const *list)
{
    if (!list)
        return;
    cJSON *array = cJSON_AddArrayToObject(object, name);
    for (; *list; list++)
        cJSON_AddItemToArray(array, cJSON_CreateString(*list));
}

struct rules_status {
    cJSON *resources, *urls;
};

static void add_rule(void *ctx, const struct rbac_rule *rule)
{
    struct rules_status *s = ctx;
    cJSON *out = cJSON_CreateObject();
    add_list(out, "verbs", rule->verbs);
    if (rule->urls) {
        add_list(out, "nonResourceURLs", rule->urls);
        cJSON_AddItemToArray(s->urls, out);
        return;
    }
    add_list(out, "apiGroups", rule->groups);
    add_list(out, "resources", rule->resources);
    add_list(out, "resourceNames", rule->names);
    cJSON_AddItemToArray(s->resources, out);
}

static void list_rules(const struct api_user *u, cJSON *review)
{
    cJSON *status = cJSON_CreateObject();
    struct rules_status s = {
        .resources = cJSON_AddArrayToObject(status, "resourceRules"),
        .urls = cJSON_AddArrayToObject(status, "nonResourceRules"),
    };
    rbac_visit_rules(u, json_str_or(review, "spec.namespace", ""), add_rule, &s);
    /* The node authorizer's rules depend on names; they and a webhook's cannot be listed. */
    bool incomplete = auth_node_name(u) || auth_has_webhook();
    cJSON_AddBoolToObject(status, "incomplete", incomplete);
    if (incomplete)
        json_map_set_str(status, "evaluationError",
                         auth_node_name(u)
                             ? "node authorizer does not support user rule resolution"
                             : "webhook authorizer does not support user rule resolution");
    json_map_set(review, "status", status);
}

bool access_review(struct api_request *req, cJSON *object, struct error **err)
{
    const char *kind = req->resource->kind;
    json_ensure_object(object, "metadata");
    if (!strcmp(kind, "SelfSubjectReview")) {
        api_note_credential(req);
        cJSON *status = cJSON_CreateObject();
        json_map_set(status, "userInfo", api_user_to_json(&req->user));
        json_map_set(object, "status", status);
        return true;
    }
    if (!strcmp(kind, "TokenReview")) {
        if (!*json_str_or(object, "spec.token", "")) {
            api_error_bad_request(err, "token is required for TokenReview in authentication");
            return false;
        }
        review_token(object);
        return true;
    }
    if (!strcmp(kind, "SelfSubjectRulesReview")) {
        if (!*json_str_or(object, "spec.namespace", "")) {
            error_set(err, 400, "BadRequest", "no namespace on request");
            return false;
        }
        list_rules(&req->user, object);
        return true;
    }
    if (!check_attributes(object, kind, err))
        return false;
    if (!strcmp(kind, "SelfSubjectAccessReview")) {
        api_note_credential(req);
        review_user_access(&req->user, object);
        return true;
    }
    if (!strcmp(kind, "LocalSubjectAccessReview") && !check_local(object, kind, req->info.ns, err))
        return false;
    return review_subject_access(object, kind, err);
}
