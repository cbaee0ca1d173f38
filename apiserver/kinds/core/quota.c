/* LimitRanges and ResourceQuotas as objects: their defaults, and the validation of resource names,
 * bounds and scopes. They are enforced elsewhere, by admission/limit_ranger.c and
 * admission/resource_quota.c. */
#include <stdlib.h>
#include <string.h>
#include "apiserver/kinds/kind.h"
#include "apiserver/schema/members.h"
#include "common/json/json_find.h"
#include "common/json/json_index.h"
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "common/base/text.h"
#include "common/base/sort.h"

/* --- checks that the schema names --- */

static bool is_object_count(const char *s)
{
    return !strncmp(s, "count/", 6) || !strncmp(s, "requests.", 9);
}

static bool is_huge_pages(const char *s)
{
    return text_after(s, "hugepages-") || text_after(s, "requests.hugepages-");
}

static const char *standard_resource(const char *s, const char *standard, const char *otherwise)
{
    const char *why = name_qualified(s);
    return why || strchr(s, '/') || one_of(s, standard) || is_huge_pages(s) ? why : otherwise;
}

#define CONTAINER_RESOURCES "cpu,memory,ephemeral-storage"

#define QUOTA_RESOURCES                                                                            \
    CONTAINER_RESOURCES                                                                            \
    ",requests.cpu,requests.memory,requests.storage,requests.ephemeral-storage,limits.cpu,"        \
    "limits.memory,limits.ephemeral-storage,pods,resourcequotas,services,"                         \
    "replicationcontrollers,secrets,"                                                              \
    "persistentvolumeclaims,configmaps,services.nodeports,services.loadbalancers"

const char *name_quota_resource(const char *s)
{
    const char *storage = "must be a standard resource for quota";
    return is_object_count(s) && !name_qualified(s) && strchr(s, '/')
               ? NULL
               : standard_resource(s, QUOTA_RESOURCES, storage);
}

const char *name_limit_type(const char *s)
{
    const char *why = name_qualified(s);
    return why || strchr(s, '/') || one_of(s, "Pod,Container,PersistentVolumeClaim")
               ? why
               : "must be a standard limit type or fully qualified";
}

static void check_limited_names(const cJSON *item, const char *type, const struct field_path *p,
                                struct field_errors *e)
{
    static const char *const lists[] = {"max", "min", "default", "defaultRequest",
                                        "maxLimitRequestRatio"};
    bool pods = one_of(type, "Pod,Container");
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        EACH (m, json_get(item, lists[i])) {
            const char *why =
                pods ? name_container_resource(m->string)
                     : standard_resource(m->string, QUOTA_RESOURCES ",storage",
                                         "must be a standard resource type or fully qualified");
            if (why)
                field_invalid_str(e, PATH_KEY(PATH_CHILD(p, lists[i]), m->string), m->string, "%s",
                                  why);
        }
    }
}

static void check_order(const cJSON *item, const char *low, const char *low_word, const char *high,
                        const char *high_word, const char *about, const struct field_path *p,
                        struct field_errors *e)
{
    const cJSON *lows = json_get(item, low), *highs = json_get(item, high);
    cleanup_json_index struct json_index index = {0};
    EACH (m, lows) {
        struct quantity a, b;
        char x[QUANTITY_TEXT_MAX], y[QUANTITY_TEXT_MAX];
        if (!quota_parse_amount(m, &a) ||
            !quota_parse_amount(json_index_get(&index, highs, m->string), &b) || a.nano <= b.nano)
            continue;
        quantity_print(a, x);
        quantity_print(b, y);
        field_invalid_str(e, PATH_KEY(PATH_CHILD(p, about), m->string), about == high ? y : x,
                          "%s value %s is greater than %s value %s", low_word, x, high_word, y);
    }
}

void check_limits(const cJSON *item, const struct field_path *p, struct field_errors *e)
{
    static const char *const not_of_pods[] = {"default", "defaultRequest"};
    const char *type = text_of(item, "type");
    check_limited_names(item, type, p, e);
    for (size_t i = 0; i < ARRAY_LEN(not_of_pods); i++)
        if (!strcmp(type, "Pod") && cJSON_GetArraySize(json_get(item, not_of_pods[i])) > 0)
            field_forbidden(e, PATH_CHILD(p, not_of_pods[i]),
                            "may not be specified when `type` is 'Pod'");
    if (!strcmp(type, "PersistentVolumeClaim") && !json_map_str(json_get(item, "min"), "storage") &&
        !json_map_str(json_get(item, "max"), "storage"))
        field_required(
            e, PATH_CHILD(p, "limits"),
            "either minimum or maximum storage value is required, but neither was provided");
    check_order(item, "min", "min", "max", "max", "min", p, e);
    check_order(item, "min", "min", "defaultRequest", "default request", "defaultRequest", p, e);
    check_order(item, "defaultRequest", "default request", "max", "max", "defaultRequest", p, e);
    check_order(item, "defaultRequest", "default request", "default", "default limit",
                "defaultRequest", p, e);
    check_order(item, "min", "min", "default", "default", "default", p, e);
    check_order(item, "default", "default", "max", "max", "default", p, e);
    cleanup_json_index struct json_index index = {0};
    EACH (request, json_get(item, "defaultRequest")) {
        const cJSON *limit = json_index_get(&index, json_get(item, "default"), request->string);
        if (!may_overcommit(request->string) && cJSON_IsString(limit) && cJSON_IsString(request) &&
            !json_equal(limit, request))
            field_invalid(e, PATH_KEY(PATH_CHILD(p, "defaultRequest"), request->string), request,
                          "default value %s must equal to defaultRequest value %s in %s",
                          limit->valuestring, request->valuestring, request->string);
    }
    const cJSON *ratios = json_get(item, "maxLimitRequestRatio");
    EACH (m, ratios) {
        struct quantity ratio, low, high;
        char x[QUANTITY_TEXT_MAX];
        const struct field_path *at = PATH_KEY(PATH_CHILD(p, "maxLimitRequestRatio"), m->string);
        if (!quota_parse_amount(m, &ratio))
            continue;
        if (ratio.nano < 1000000000)
            field_invalid_str(e, at, quantity_print(ratio, x), "ratio %s is less than 1", x);
        if (quota_parse_amount(json_index_get(&index, json_get(item, "min"), m->string), &low) &&
            quota_parse_amount(json_index_get(&index, json_get(item, "max"), m->string), &high) &&
            low.nano != 0 && (double)ratio.nano / 1e9 > (double)high.nano / (double)low.nano)
            field_invalid_str(e, at, quantity_print(ratio, x),
                              "ratio %s is greater than max/min = %f", x,
                              (double)high.nano / (double)low.nano);
    }
}

#define SCOPES                                                                                     \
    "BestEffort,CrossNamespacePodAffinity,NotBestEffort,NotTerminating,PriorityClass,Terminating," \
    "VolumeAttributesClass"

/* What each scope can count (IsResourceQuotaScopeValidForResource). */
static bool scope_allows_resource(const char *scope, const char *resource)
{
    static const char compute[] =
        "pods,cpu,memory,requests.cpu,requests.memory,limits.cpu,limits.memory";
    if (!(one_of(resource, QUOTA_RESOURCES) || is_huge_pages(resource)) || !one_of(scope, SCOPES))
        return true;
    if (!strcmp(scope, "BestEffort"))
        return !strcmp(resource, "pods");
    if (!strcmp(scope, "VolumeAttributesClass"))
        return one_of(resource, "persistentvolumeclaims,requests.storage");
    return one_of(resource, compute);
}

/* checked: the scopes of this list that were checked before. */
static void check_scopes(const cJSON *spec, const char *scope, struct strmap *checked,
                         const cJSON *shown, const struct field_path *p, struct field_errors *e)
{
    if (!one_of(scope, SCOPES) || !strmap_add(checked, scope))
        return;
    EACH (m, json_get(spec, "hard")) {
        if (!scope_allows_resource(scope, m->string)) {
            field_invalid(e, p, shown, "unsupported scope applied to resource");
            return;
        }
    }
}

static bool selects(const cJSON *spec, const char *scope)
{
    return json_find(json_path(spec, "scopeSelector.matchExpressions"), "scopeName", scope) ||
           json_has_str(json_get(spec, "scopes"), scope);
}

void check_quota(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    const cJSON *scopes = json_get(spec, "scopes");
    const struct field_path at = {p, "scopes", NULL, 0}, selector = {p, "scopeSelector", NULL, 0};
    cleanup_strmap struct strmap listed = {0}, selected = {0};
    EACH (s, scopes) {
        if (!one_of(cJSON_IsString(s) ? s->valuestring : "", SCOPES))
            field_invalid(e, &at, scopes, "unsupported scope");
        check_scopes(spec, cJSON_IsString(s) ? s->valuestring : "", &listed, scopes, &at, e);
    }
    EACH (r, json_path(spec, "scopeSelector.matchExpressions"))
        check_scopes(spec, text_of(r, "scopeName"), &selected, json_get(spec, "scopeSelector"),
                     PATH_CHILD(&selector, "matchExpressions"), e);
    if ((selects(spec, "BestEffort") && selects(spec, "NotBestEffort")) ||
        (selects(spec, "Terminating") && selects(spec, "NotTerminating")))
        field_invalid(e, &at, scopes, "conflicting scopes");
}

void check_scope_requirement(const cJSON *r, const struct field_path *p, struct field_errors *e)
{
    const char *scope = text_of(r, "scopeName"), *operator= text_of(r, "operator");
    const struct field_path *list = p->parent;
    const cJSON *values = json_get(r, "values");
    if (!one_of(scope, SCOPES))
        field_invalid_str(e, PATH_CHILD(list, "scopeName"), scope, "unsupported scope");
    else if (!one_of(scope, "PriorityClass,VolumeAttributesClass") &&
             strcmp(operator, "Exists") != 0)
        field_invalid_str(e, PATH_CHILD(list, "operator"), operator,
                          "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, "
                          "ResourceQuotaScopeNotTerminating, "
                          "ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or "
                          "ResourceQuotaScopeCrossNamespacePodAffinity");
    if (!one_of(operator, "In,NotIn,Exists,DoesNotExist"))
        field_invalid_str(e, PATH_CHILD(list, "operator"), operator,
                          "not a valid selector operator");
    else if (one_of(operator, "In,NotIn") && !cJSON_GetArraySize(values))
        field_required(
            e, PATH_CHILD(list, "values"),
            "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector");
    else if (!one_of(operator, "In,NotIn") && cJSON_GetArraySize(values))
        field_invalid(
            e, PATH_CHILD(list, "values"), values,
            "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector");
}

/* --- LimitRange --- */

/* Copies what `to` lacks from `from`. */
static void copy_missing_amounts(cJSON *item, const char *to, const char *from)
{
    cJSON *source = json_get(item, from);
    if (!cJSON_IsObject(source) || !source->child)
        return;
    cJSON *target = default_object(item, to);
    cleanup_members struct members members = members_of(target);
    EACH (q, source) {
        if (target && !members_get(&members, q->string))
            members_set(&members, q->string, json_dup(q));
    }
}

static void default_limitrange(cJSON *o)
{
    EACH (item, json_path(o, "spec.limits")) {
        if (strcmp(json_str_or(item, "type", ""), "Container") != 0)
            continue;
        copy_missing_amounts(item, "default", "max");
        copy_missing_amounts(item, "defaultRequest", "default");
        copy_missing_amounts(item, "defaultRequest", "min");
    }
}

/* One without a name gets a UUID. */
static bool limitrange_prepare(cJSON *range, const cJSON *old, const struct subresource *sub,
                               struct error **err)
{
    (void)old, (void)sub, (void)err;
    if (!*json_str_or(range, "metadata.name", ""))
        json_set_str(range, "metadata.name", json_str_or(range, "metadata.uid", ""));
    return true;
}

static struct resource resource_limitranges = {
    .group = "",
    .version = "v1",
    .kind = "LimitRange",
    .plural = "limitranges",
    .singular = "limitrange",
    .short_names = NAMES("limits"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .storage_prefix = "limitranges",
    .set_defaults = default_limitrange,
    .prepare = limitrange_prepare,
};

/* --- ResourceQuota --- */

static const struct resource_column columns_resourcequota[] = {
    COL_NAME,
    COL("Request", "What may be requested, and what is."),
    COL("Limit", "What may be allowed, and what is."),
    COL_AGE,
    COL_END,
};

/* "cpu: 1/2, pods: 3/4" */
static void cell_usage(cJSON *cells, const cJSON *quota, bool limits)
{
    const cJSON *hard = json_path(quota, "spec.hard"), *used = json_path(quota, "status.used"), *h;
    cleanup_free const char **names =
        mem_alloc(sizeof *names * ((size_t)cJSON_GetArraySize(hard) + 1));
    size_t n = 0;
    cJSON_ArrayForEach (h, hard)
        if (!strncmp(h->string, "limits.", 7) == limits)
            names[n++] = h->string;
    array_sort(names, n, sizeof *names, text_compare);
    cleanup_json_index struct json_index index = {0};
    cleanup_buf struct buf b = {0};
    for (size_t i = 0; i < n; i++) {
        const char *now = cJSON_GetStringValue(json_index_get(&index, used, names[i])),
                   *most = cJSON_GetStringValue(json_index_get(&index, hard, names[i]));
        buf_printf(&b, "%s%s: %s/%s", i ? ", " : "", names[i], now ? now : "0", most ? most : "0");
    }
    cell_str(cells, buf_str(&b));
}

static void row_resourcequota(const cJSON *quota, cJSON *cells)
{
    cell_name(cells, quota);
    cell_usage(cells, quota, false);
    cell_usage(cells, quota, true);
    cell_age(cells, json_str(quota, "metadata.creationTimestamp"));
}

static void validate_resourcequota(const cJSON *quota, const cJSON *old,
                                   const struct subresource *sub, struct field_errors *e)
{
    (void)sub;
    const cJSON *scopes = json_path(quota, "spec.scopes");
    const cJSON *before = json_path(old, "spec.scopes");
    cleanup_free char *known = mem_strdup(SCOPES);
    bool changed = false;
    for (char *rest = known, *scope; old && (scope = strsep(&rest, ","));)
        changed |= json_has_str(scopes, scope) != json_has_str(before, scope);
    if (changed)
        field_invalid(e, PATH_CHILD(PATH_ROOT("spec"), "scopes"), scopes, IMMUTABLE);
}

static struct resource resource_resourcequotas = {
    .group = "",
    .version = "v1",
    .kind = "ResourceQuota",
    .plural = "resourcequotas",
    .singular = "resourcequota",
    .short_names = NAMES("quota"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "resourcequotas",
    .columns = columns_resourcequota,
    .row = row_resourcequota,
    .has_status = true,
    .validate = validate_resourcequota,
    .returns_deleted = true,
    .prepare = workload_prepare,
};

struct resource *const kinds_core_quota[] = {&resource_limitranges, &resource_resourcequotas, NULL};
