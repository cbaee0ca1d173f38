/* LimitRanger: gives containers the default requests and limits of their namespace's LimitRanges,
 * then checks containers, pods and PersistentVolumeClaims against minimum, maximum and ratio. A
 * refusal reports the violations of the first range that has any.
 * https://kubernetes.io/docs/concepts/policy/limit-range/ */
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/json/json_limits.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "common/base/text.h"

#define ANNOTATION "kubernetes.io/limit-ranger"
enum { VIOLATIONS_MAX = 1000 }; /* checking stops there, since the object is refused anyway */

struct ranger {
    cJSON *pod;          /* to fill in, or */
    const cJSON *object; /* to judge */
    bool claim;          /* a PersistentVolumeClaim */
    struct buf set, wrong;
    struct strmap violations; /* the texts in `wrong` */
    size_t violations_found;  /* including repeated ones */
    struct json_size size;    /* of the pod, once it has got a default */
};

/* --- defaults --- */

/* Every container gets every default, so a small pod can grow past the limits on an object. */
static bool has_room_for(struct ranger *r, const cJSON *amount)
{
    if (!r->size.values)
        json_size_add(&r->size, r->pod, 0);
    json_size_add(&r->size, amount, 0);
    return json_size_check(&r->size, NULL);
}

/* Fills in the members that are missing from list; notes their names. */
static void apply_default_resources(struct ranger *r, cJSON *container, const char *list,
                                    const cJSON *defaults, const char *what, const char *kind)
{
    const char *names[64];
    size_t n = 0;
    const cJSON *d;
    cleanup_json_index struct json_index index = {0};
    cJSON_ArrayForEach(d, defaults)
    {
        cleanup_free char *path = mem_printf("resources.%s", list);
        cJSON *have = json_ensure_object(container, path);
        if (json_index_get(&index, have, d->string))
            continue;
        if (!has_room_for(r, d))
            return;
        cJSON *copy = json_dup(d);
        cJSON_AddItemToObject(have, d->string, copy);
        json_index_update(&index, have, d->string, copy);
        if (n < ARRAY_LEN(names))
            names[n++] = d->string;
    }
    if (!n)
        return;
    array_sort(names, n, sizeof *names, text_compare);
    buf_adds(&r->set, r->set.len ? "; " : "");
    for (size_t i = 0; i < n; i++)
        buf_printf(&r->set, "%s%s", i ? ", " : "", names[i]);
    buf_printf(&r->set, " %s for %s %s", what, kind, json_str_or(container, "name", ""));
}

static void fill_containers(struct ranger *r, const char *list, const char *kind,
                            const cJSON *limit)
{
    cJSON *c;
    cJSON_ArrayForEach(c, json_path(r->pod, list))
    {
        if (!cJSON_IsObject(c))
            continue;
        apply_default_resources(r, c, "requests", json_get(limit, "defaultRequest"), "request",
                                kind);
        apply_default_resources(r, c, "limits", json_get(limit, "default"), "limit", kind);
    }
}

static bool apply_range_defaults(void *ctx, const cJSON *range)
{
    struct ranger *r = ctx;
    const cJSON *limit;
    cJSON_ArrayForEach(limit, json_path(range, "spec.limits"))
    {
        if (strcmp(json_str_or(limit, "type", ""), "Container") != 0)
            continue;
        fill_containers(r, "spec.containers", "container", limit);
        fill_containers(r, "spec.initContainers", "init container", limit);
    }
    if (r->set.len) {
        cleanup_free char *text = mem_printf("LimitRanger plugin set: %s", buf_str(&r->set));
        json_map_set_str(json_ensure_object(r->pod, "metadata.annotations"), ANNOTATION, text);
    }
    buf_free(&r->set);
    return json_size_check(&r->size, NULL);
}

/* Its finalizers must be removable whatever the ranges say. */
static bool is_terminating(const struct admission_request *a)
{
    return json_path(a->old, "metadata.deletionTimestamp") != NULL;
}

bool limit_ranger_mutate(struct admission_request *a, struct error **err)
{
    struct ranger r = {.pod = a->object};
    if (!is_terminating(a))
        admission_each(a->storage, "", "limitranges", a->ns, apply_range_defaults, &r);
    return json_size_check(&r.size, err);
}

/* --- judging --- */

/* What a container, a pod or a claim asks for. */
struct amounts {
    const cJSON *requests, *limits;
    struct json_index index;
};

static bool find_request(struct amounts *have, const char *name, struct quantity *q)
{
    return quota_parse_amount(json_index_get(&have->index, have->requests, name), q);
}

static bool find_limit(struct amounts *have, const char *name, struct quantity *q)
{
    return quota_parse_amount(json_index_get(&have->index, have->limits, name), q);
}

static void add_violation(struct ranger *r, char *text_taken)
{
    cleanup_free char *text = text_taken;
    r->violations_found++;
    if (strmap_add(&r->violations, text))
        buf_printf(&r->wrong, "%s%s", r->wrong.len ? ", " : "", text);
}

static const char *format_amount(struct quantity q, char buffer[QUANTITY_TEXT_MAX])
{
    return quantity_print(q, buffer);
}

static void check_min(struct ranger *r, const char *type, const char *name, struct quantity min,
                      struct amounts *have)
{
    struct quantity q;
    char a[QUANTITY_TEXT_MAX], b[QUANTITY_TEXT_MAX];
    format_amount(min, a);
    if (!find_request(have, name, &q))
        add_violation(r, mem_printf("minimum %s usage per %s is %s.  No request is specified", name,
                                    type, a));
    else if (q.nano < min.nano)
        add_violation(r, mem_printf("minimum %s usage per %s is %s, but request is %s", name, type,
                                    a, format_amount(q, b)));
    else if (find_limit(have, name, &q) && q.nano < min.nano)
        add_violation(r, mem_printf("minimum %s usage per %s is %s, but limit is %s", name, type, a,
                                    format_amount(q, b)));
}

static void check_max(struct ranger *r, const char *type, const char *name, struct quantity max,
                      struct amounts *have)
{
    struct quantity q;
    char a[QUANTITY_TEXT_MAX], b[QUANTITY_TEXT_MAX];
    format_amount(max, a);
    if (!r->claim) {
        if (!find_limit(have, name, &q)) {
            add_violation(r, mem_printf("maximum %s usage per %s is %s.  No limit is specified",
                                        name, type, a));
            return;
        }
        if (q.nano > max.nano) {
            add_violation(r, mem_printf("maximum %s usage per %s is %s, but limit is %s", name,
                                        type, a, format_amount(q, b)));
            return;
        }
    }
    bool has_request = find_request(have, name, &q);
    if (r->claim && !has_request)
        add_violation(r, mem_printf("maximum %s usage per %s is %s.  No request is specified", name,
                                    type, a));
    if (has_request && q.nano > max.nano)
        add_violation(r, mem_printf("maximum %s usage per %s is %s, but request is %s", name, type,
                                    a, format_amount(q, b)));
}

static void check_ratio(struct ranger *r, const char *type, const char *name, struct quantity max,
                        struct amounts *have)
{
    struct quantity request, limit;
    char a[QUANTITY_TEXT_MAX];
    format_amount(max, a);
    const char *start = "max limit to request ratio per";
    if (!find_request(have, name, &request) || request.nano == 0) {
        add_violation(r, mem_printf("%s %s %s is %s, but no request is specified or request is 0",
                                    name, start, type, a));
    } else if (!find_limit(have, name, &limit) || limit.nano == 0) {
        add_violation(r, mem_printf("%s %s %s is %s, but no limit is specified or limit is 0", name,
                                    start, type, a));
    } else {
        double ratio = (double)limit.nano / (double)request.nano;
        if (ratio > (double)max.nano / 1e9)
            add_violation(r, mem_printf("%s %s %s is %s, but provided ratio is %f", name, start,
                                        type, a, ratio));
    }
}

typedef void bound_check(struct ranger *r, const char *type, const char *name,
                         struct quantity bound, struct amounts *have);

static void check_bounds(struct ranger *r, const char *type, const cJSON *bounds,
                         bound_check *check, struct amounts *have)
{
    const cJSON *m;
    cJSON_ArrayForEach(m, bounds)
    {
        struct quantity bound;
        if (r->violations_found >= VIOLATIONS_MAX)
            return;
        if (quota_parse_amount(m, &bound))
            check(r, type, m->string, bound, have);
    }
}

static void check_limit(struct ranger *r, const char *type, const cJSON *limit,
                        const cJSON *requests, const cJSON *limits)
{
    struct amounts have = {.requests = requests, .limits = limits};
    check_bounds(r, type, json_get(limit, "min"), check_min, &have);
    check_bounds(r, type, json_get(limit, "max"), check_max, &have);
    if (!r->claim)
        check_bounds(r, type, json_get(limit, "maxLimitRequestRatio"), check_ratio, &have);
    json_index_clear(&have.index);
}

static void check_containers(struct ranger *r, const char *list, const cJSON *limit)
{
    const cJSON *c;
    cJSON_ArrayForEach(c, json_path(r->object, list))
        check_limit(r, "Container", limit, json_path(c, "resources.requests"),
                    json_path(c, "resources.limits"));
}

static bool check_range(void *ctx, const cJSON *range)
{
    struct ranger *r = ctx;
    const cJSON *limit;
    cJSON_ArrayForEach(limit, json_path(range, "spec.limits"))
    {
        const char *type = json_str_or(limit, "type", "");
        if (r->claim) {
            if (!strcmp(type, "PersistentVolumeClaim"))
                check_limit(r, type, limit, json_path(r->object, "spec.resources.requests"), NULL);
        } else if (!strcmp(type, "Container")) {
            check_containers(r, "spec.containers", limit);
            check_containers(r, "spec.initContainers", limit);
        } else if (!strcmp(type, "Pod")) {
            cleanup_json cJSON *requests = quota_pod_amounts_without_overhead(r->object, "requests"),
                               *limits = quota_pod_amounts_without_overhead(r->object, "limits");
            check_limit(r, type, limit, requests, limits);
        }
    }
    return !r->violations.count;
}

bool limit_ranger_validate(struct admission_request *a, struct error **err)
{
    const cJSON *object = a->object;
    struct ranger r = {.object = object, .claim = !resource_is_pod(a->r)};
    if (!is_terminating(a))
        admission_each(a->storage, "", "limitranges", a->ns, check_range, &r);
    size_t count = r.violations.count;
    if (count) {
        cleanup_free char *why = mem_printf(count > 1 ? "[%s]" : "%s", buf_str(&r.wrong));
        admission_refuse(a, why, err);
    }
    buf_free(&r.wrong);
    strmap_clear(&r.violations, NULL);
    return count == 0;
}
