/* ResourceQuota: nothing is made that a quota of its namespace has no room for. What is made is
 * added to the quota's used at once, by compare and swap, so that requests at the same time cannot
 * both take the last place; a controller counts anew when objects go. */
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/limited_resources.h"
#include "apiserver/admission/own_writes.h"
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "common/api/quota_usage.h"
#include "common/base/text.h"

struct asked {
    const struct admission_request *request;
    const cJSON *object, *old;
    cJSON *usage;       /* of the object: names and quantities; NULL: no quota has asked yet */
    cJSON *charges;     /* the name of each quota that has a say -> what is taken from it */
    const cJSON *delta; /* the charge of the quota at hand */
    struct error *error;
    bool back;        /* give back rather than take */
    bool is_admitted; /* the write to the quota at hand */
};

static __int128 nano_of(const cJSON *amount)
{
    struct quantity q;
    return quota_parse_amount(amount, &q) ? q.nano : 0;
}

static void add_values(struct buf *b, const char **names, size_t n, const cJSON *values)
{
    cleanup_json_index struct json_index index = {0};
    for (size_t i = 0; i < n; i++) {
        const char *text = cJSON_GetStringValue(json_index_get(&index, values, names[i]));
        buf_printf(b, "%s%s=%s", i ? "," : "", names[i], text ? text : "0");
    }
}

static void add_sorted(struct buf *b, const char **names, size_t n)
{
    array_sort(names, n, sizeof *names, text_compare);
    for (size_t i = 0; i < n; i++)
        buf_printf(b, "%s%s", i ? "," : "", names[i]);
}

static bool refuse(struct asked *a, char *why_taken, struct error **err)
{
    admission_refuse(a->request, why_taken, err);
    free(why_taken);
    return false;
}

/* A status reports what has happened, so it is charged but never refused. */
static bool is_status(const struct asked *a)
{
    return admission_concerns(a->request, "persistentvolumeclaims/status");
}

static bool has_room(struct asked *a, const cJSON *quota, struct error **err)
{
    const cJSON *hard = json_path(quota, "status.hard"), *used = json_path(quota, "status.used"),
                *d;
    cleanup_free const char **over =
        mem_alloc(sizeof *over * ((size_t)cJSON_GetArraySize(a->delta) + 1));
    size_t n = 0;
    cleanup_json_index struct json_index index = {0};
    cJSON_ArrayForEach(d, a->delta)
    {
        __int128 more = nano_of(d);
        const cJSON *most = json_index_get(&index, hard, d->string);
        if (more > 0 && most &&
            nano_of(json_index_get(&index, used, d->string)) + more > nano_of(most))
            over[n++] = d->string;
    }
    if (!n || is_status(a))
        return true;
    array_sort(over, n, sizeof *over, text_compare);
    struct buf b = {0};
    buf_printf(&b, "exceeded quota: %s, requested: ", json_str_or(quota, "metadata.name", ""));
    add_values(&b, over, n, a->delta);
    buf_adds(&b, ", used: ");
    add_values(&b, over, n, used);
    buf_adds(&b, ", limited: ");
    add_values(&b, over, n, hard);
    return refuse(a, buf_take(&b), err);
}

/* A quota for cpu or memory wants every container to say how much it needs. */
static bool says_enough(struct asked *a, const cJSON *quota, struct error **err)
{
    static const struct {
        const char *name, *list, *member;
    } needs[] = {
        {"cpu", "requests", "cpu"},
        {"limits.cpu", "limits", "cpu"},
        {"limits.memory", "limits", "memory"},
        {"memory", "requests", "memory"},
        {"requests.cpu", "requests", "cpu"},
        {"requests.memory", "requests", "memory"},
    };
    static const char *const containers[] = {"spec.initContainers", "spec.containers"};
    cleanup_buf struct buf missing = {0};
    if (cJSON_GetArraySize(json_path(a->object, "spec.resources.requests")) ||
        cJSON_GetArraySize(json_path(a->object, "spec.resources.limits")))
        return true;
    const cJSON *hard = json_path(quota, "status.hard"), *c;
    for (size_t i = 0; i < ARRAY_LEN(needs); i++) {
        if (!json_get(hard, needs[i].name))
            continue;
        cleanup_free const char **names = NULL;
        size_t n = 0;
        for (size_t k = 0; k < ARRAY_LEN(containers); k++)
            cJSON_ArrayForEach(c, json_path(a->object, containers[k]))
            {
                if (json_get(json_get(json_get(c, "resources"), needs[i].list), needs[i].member))
                    continue;
                ARRAY_GROW(names, n);
                names[n++] = json_str_or(c, "name", "");
            }
        if (n)
            buf_printf(&missing, "%s%s for: ", missing.len ? "; " : "", needs[i].name);
        add_sorted(&missing, names, n);
    }
    if (!missing.len)
        return true;
    return refuse(a,
                  mem_printf("failed quota: %s: must specify %s",
                             json_str_or(quota, "metadata.name", ""), buf_str(&missing)),
                  err);
}

/* The controller must have counted all that this kind of object can use. */
static bool is_usage_known(struct asked *a, const cJSON *quota, struct error **err)
{
    const struct resource *r = a->request->r;
    cleanup_free const char **names = NULL;
    size_t n = 0;
    bool is_known = true;
    const cJSON *hard, *used = json_path(quota, "status.used");
    cleanup_json_index struct json_index index = {0};
    cJSON_ArrayForEach(hard, json_path(quota, "status.hard"))
    {
        if (!quota_name_applies(hard->string, r->group, r->plural))
            continue;
        ARRAY_GROW(names, n);
        names[n++] = hard->string;
        is_known = is_known && json_index_get(&index, used, hard->string);
    }
    if (is_known || is_status(a))
        return true;
    struct buf b = {0};
    buf_printf(&b, "status unknown for quota: %s, resources: ",
               json_str_or(quota, "metadata.name", ""));
    add_sorted(&b, names, n);
    return refuse(a, buf_take(&b), err);
}

/* What the request adds to a quota. What it frees is left to the controller, because the write may
 * still fail. An object that enters the quota's scope is charged in full. */
static cJSON *charge_for(struct asked *a, const cJSON *quota)
{
    const struct resource *r = a->request->r;
    if (!a->usage) {
        a->usage = cJSON_CreateObject();
        quota_add_usage(r->group, r->plural, a->object, a->usage);
        if (!a->old && admission_concerns(a->request, "resourceclaims.resource.k8s.io"))
            claim_quota_add_usage(a->request, a->usage);
    }
    const cJSON *hard = json_path(quota, "status.hard");
    cJSON *charge = cJSON_CreateObject();
    quota_sum(charge, a->usage, hard, false);
    if (a->old && quota_in_scope(quota, r->group, r->plural, a->old)) {
        cleanup_json cJSON *before = cJSON_CreateObject();
        quota_add_usage(r->group, r->plural, a->old, before);
        quota_sum(charge, before, hard, true);
    }
    for (cJSON *amount = charge->child, *next; amount; amount = next) {
        next = amount->next;
        if (quantity_text_milli(amount->valuestring) <= 0)
            cJSON_Delete(cJSON_DetachItemViaPointer(charge, amount));
    }
    return charge;
}

static bool check_against_quota(void *ctx, const cJSON *quota)
{
    struct asked *a = ctx;
    const struct resource *r = a->request->r;
    if (!json_path(quota, "status.hard") || !quota_in_scope(quota, r->group, r->plural, a->object))
        return true;
    if ((resource_is_pod(r) && !says_enough(a, quota, &a->error)) ||
        !is_usage_known(a, quota, &a->error))
        return false;
    cJSON *charge = charge_for(a, quota);
    if (!a->charges)
        a->charges = cJSON_CreateObject();
    cJSON_AddItemToObject(a->charges, json_str_or(quota, "metadata.name", ""), charge);
    a->delta = charge;
    return has_room(a, quota, &a->error);
}

static const struct resource *quotas(void)
{
    return resource_find("", "v1", "resourcequotas");
}

/* Admission is not repeated after a conflict, or the calls to a webhook would grow with the square
 * of the concurrent requests in a namespace. */
static cJSON *change_quota_usage(void *userdata, cJSON *current, const struct stored *stored,
                                 struct error **err)
{
    (void)stored;
    struct asked *a = userdata;
    if (!a->back && !has_room(a, current, err))
        return NULL;
    cJSON *quota = json_dup(current);
    quota_sum(json_ensure_object(quota, "status.used"), a->delta, json_path(current, "status.hard"),
              a->back);
    if (!a->is_admitted && !own_write_admit_status(a->request, quotas(), quota, current, err))
        json_cleanup(&quota);
    a->is_admitted = quota != NULL;
    return quota;
}

static bool take_from(struct asked *a, const cJSON *charge, bool back, struct error **err)
{
    if (!charge->child)
        return true;
    struct storage_update u = {.change = change_quota_usage, .userdata = a, .is_side_effect = true};
    struct error *why = NULL;
    a->back = a->is_admitted = back;
    a->delta = charge;
    stored_unref(storage_update(a->request->storage, quotas(),
                                a->request->ns, charge->string, &u, &why));
    if (!why || why->code == 404) { /* a quota that has gone limits nothing */
        error_free(why);
        return true;
    }
    error_move(err, why);
    return false;
}

/* From all of them or from none. */
static bool take_all(struct asked *a, struct error **err)
{
    int n = cJSON_GetArraySize(a->charges);
    for (int i = 0; i < n; i++) {
        if (take_from(a, cJSON_GetArrayItem(a->charges, i), false, err))
            continue;
        while (i-- > 0)
            take_from(a, cJSON_GetArrayItem(a->charges, i), true, NULL);
        return false;
    }
    return true;
}

bool resource_quota_validate(struct admission_request *request, struct error **err)
{
    const struct resource *r = request->r;
    if (!r->namespaced || !resource_stored(r)->storage_prefix || resource_stored(r)->ttl_seconds)
        return true; /* events are not counted */
    if (request->is_charged)
        return true;
    const char *deadline = "spec.activeDeadlineSeconds";
    if (request->old && admission_concerns(request, "pods") &&
        !json_path(request->old, deadline) == !json_path(request->object, deadline))
        return true; /* no other update changes a pod's scopes or usage */
    struct asked a = {.request = request, .object = request->object, .old = request->old};
    bool ok = admission_each(request->storage, "", "resourcequotas", request->ns,
                             check_against_quota, &a);
    if (!ok)
        error_move(err, a.error);
    ok = ok && (is_status(&a) || limited_resources_validate(request, err));
    ok = ok && (request->dry_run || take_all(&a, err));
    request->is_charged = ok;
    cJSON_Delete(a.usage);
    cJSON_Delete(a.charges);
    return ok;
}
