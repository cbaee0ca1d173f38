/* PodTolerationRestriction: a new pod gets default tolerations, and a whitelist limits what a pod
 * may tolerate. A namespace's annotation, even an empty one, replaces the configuration's list.
 * A pod that is not BestEffort also gets a toleration of memory pressure. */
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/configured.h"
#include "apiserver/config/config_file.h"
#include "apiserver/schema/decode.h"
#include "apiserver/validation/common.h"
#include "common/api/pod_qos.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"

#define DEFAULTS_ANNOTATION  "scheduler.alpha.kubernetes.io/defaultTolerations"
#define WHITELIST_ANNOTATION "scheduler.alpha.kubernetes.io/tolerationsWhitelist"
#define LIST_SHAPE                                                                                 \
    "[{key: string, operator: string, value: string, effect: string, tolerationSeconds: integer}]"
enum { TOLERATIONS_MAX = 1000 }; /* every pair is compared */

static cJSON *configured;

static const struct schema_type *toleration_type(void)
{
    return schema_find_type("", "v1", "Toleration");
}

static bool check_configured_list(const char *name, struct error **err)
{
    cleanup_field_errors struct field_errors errors = {0};
    cJSON *toleration;
    cJSON_ArrayForEach (toleration, json_get(configured, name)) {
        json_omit_empty(toleration);
        validate_by_schema(toleration_type(), toleration, NULL, &errors);
    }
    if (config_is_valid(&errors, err))
        return true;
    error_wrap(err, "%s", name);
    return false;
}

bool toleration_restriction_configure(const cJSON *configuration, struct error **err)
{
    static const struct config_format format = {
        "podtolerationrestriction.admission.k8s.io/v1alpha1", "Configuration",
        "{default: " LIST_SHAPE ", whitelist: " LIST_SHAPE "}"};
    cleanup_free char *text = json_text(configuration);
    cJSON_Delete(configured);
    configured = configuration->child ? config_parse(&format, text, err) : cJSON_CreateObject();
    return configured && check_configured_list("default", err) &&
           check_configured_list("whitelist", err);
}

static bool check_count(const cJSON *tolerations, struct error **err)
{
    if (cJSON_GetArraySize(tolerations) <= TOLERATIONS_MAX)
        return true;
    error_set(err, 403, "Forbidden", "PodTolerationRestriction supports at most %d tolerations",
              TOLERATIONS_MAX);
    return false;
}

/* Sets *list to a new array, or leaves it alone if the namespace has no such annotation. */
static bool read_annotation(struct admission_request *a, const char *key, cJSON **list,
                            struct error **err)
{
    cleanup_json cJSON *ns = admission_parse_home(a, err);
    const char *text = json_map_str(json_path(ns, "metadata.annotations"), key);
    if (!text)
        return ns != NULL;
    *list = *text ? json_parse(text, strlen(text), NULL) : cJSON_CreateArray();
    bool is_valid = cJSON_IsArray(*list) || cJSON_IsNull(*list);
    cJSON *item;
    cJSON_ArrayForEach (item, *list)
        is_valid =
            is_valid && cJSON_IsObject(item) && schema_decode(toleration_type(), item, NULL, NULL);
    if (!is_valid)
        error_set(err, 500, "",
                  "the annotation %s of namespace %s is not a JSON list of tolerations", key,
                  a->ns);
    return is_valid && check_count(*list, err);
}

static bool has_text(const cJSON *toleration, const char *field, const char *text)
{
    return same_text(json_str_or(toleration, field, ""), text);
}

/* Does `wide` tolerate all that `narrow` does, for at least as long? */
static bool covers(const cJSON *wide, const cJSON *narrow)
{
    const char *key = json_str_or(wide, "key", ""), *effect = json_str_or(wide, "effect", "");
    bool any_value = has_text(wide, "operator", "Exists");
    if ((*key || !any_value) && !has_text(narrow, "key", key))
        return false;
    if (*effect && !has_text(narrow, "effect", effect))
        return false;
    if (same_text(effect, "NoExecute") && json_int(narrow, "tolerationSeconds", INT64_MAX) >
                                              json_int(wide, "tolerationSeconds", INT64_MAX))
        return false;
    /* Kubernetes takes a missing operator for Equal only in the wider one. */
    return any_value || json_equal(wide, narrow) ||
           (same_text(json_str_or(wide, "operator", "Equal"), "Equal") &&
            has_text(narrow, "operator", "Equal") && json_equal_at(wide, narrow, "value"));
}

static bool is_covered(const cJSON *toleration, const cJSON *list)
{
    const cJSON *other;
    cJSON_ArrayForEach (other, list)
        if (other != toleration && covers(other, toleration))
            return true;
    return false;
}

/* Goes backwards, so that the first of several equal ones stays. */
static void remove_redundant(cJSON *tolerations)
{
    for (int i = cJSON_GetArraySize(tolerations) - 1; i >= 0; i--)
        if (is_covered(cJSON_GetArrayItem(tolerations, i), tolerations))
            cJSON_DeleteItemFromArray(tolerations, i);
}

bool toleration_restriction_validate(struct admission_request *a, struct error **err)
{
    const cJSON *tolerations = json_path(a->object, "spec.tolerations"), *toleration;
    if (!cJSON_GetArraySize(tolerations))
        return true;
    cleanup_json cJSON *annotated = NULL;
    if (!check_count(tolerations, err) ||
        !read_annotation(a, WHITELIST_ANNOTATION, &annotated, err))
        return false;
    const cJSON *whitelist = annotated ? annotated : json_get(configured, "whitelist");
    if (!cJSON_GetArraySize(whitelist))
        return true;
    cJSON_ArrayForEach (toleration, tolerations)
        if (!is_covered(toleration, whitelist)) {
            /* Kubernetes answers with this status, not with 403. */
            error_set(err, 500, "",
                      "pod tolerations (possibly merged with namespace default tolerations) "
                      "conflict with its %s whitelist",
                      annotated ? "namespace" : "cluster");
            return false;
        }
    return true;
}

bool toleration_restriction_mutate(struct admission_request *a, struct error **err)
{
    cleanup_json cJSON *annotated = NULL;
    const cJSON *defaults = NULL, *toleration;
    if (a->operation == ADMISSION_CREATE) {
        if (!read_annotation(a, DEFAULTS_ANNOTATION, &annotated, err))
            return false;
        defaults = annotated ? annotated : json_get(configured, "default");
    }
    bool has_resources = !same_text(pod_qos_class(a->object), "BestEffort");
    if (has_resources || cJSON_GetArraySize(defaults)) {
        cJSON *all = json_ensure_array(a->object, "spec.tolerations");
        if (!check_count(all, err))
            return false;
        cJSON_ArrayForEach (toleration, defaults)
            cJSON_AddItemToArray(all, json_dup(toleration));
        if (has_resources)
            cJSON_AddItemToArray(
                all, toleration_new("node.kubernetes.io/memory-pressure", "NoSchedule"));
        remove_redundant(all);
    }
    return toleration_restriction_validate(a, err);
}
