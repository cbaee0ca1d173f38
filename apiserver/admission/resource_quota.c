/* ResourceQuota: nothing is made that a quota of its namespace has no room for. What is made is
 * added to the quota's used at once, by compare and swap, so that requests at the same time cannot
 * both take the last place; a controller counts anew when objects go. */
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "common/base/text.h"

struct asked {
    const struct admission_request *request;
    const cJSON *object, *old;
    cJSON *delta; /* what it takes: names and quantities; NULL: no quota has asked yet */
    cJSON *names; /* of the quotas that have a say */
    struct error *error;
    bool back; /* give back rather than take */
};

static __int128 nano_of(const cJSON *map, const char *name)
{
    const char *text = json_map_str(map, name);
    struct quantity q;
    return text && quantity_parse(text, &q) ? q.nano : 0;
}

static void add_values(struct buf *b, const char **names, size_t n, const cJSON *values)
{
    for (size_t i = 0; i < n; i++) {
        const char *text = json_map_str(values, names[i]);
        buf_printf(b, "%s%s=%s", i ? "," : "", names[i], text ? text : "0");
    }
}

static bool refuse(struct asked *a, char *why_taken, struct error **err)
{
    admission_refuse(a->request, why_taken, err);
    free(why_taken);
    return false;
}

static bool has_room(struct asked *a, const cJSON *quota, struct error **err)
{
    const cJSON *hard = json_path(quota, "status.hard"), *used = json_path(quota, "status.used"),
                *d;
    cleanup_free const char **over =
        mem_alloc(sizeof *over * ((size_t)cJSON_GetArraySize(a->delta) + 1));
    size_t n = 0;
    cJSON_ArrayForEach(d, a->delta)
    {
        __int128 more = nano_of(a->delta, d->string);
        if (more > 0 && json_get(hard, d->string) &&
            nano_of(used, d->string) + more > nano_of(hard, d->string))
            over[n++] = d->string;
    }
    if (!n)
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
    const cJSON *hard = json_path(quota, "status.hard"), *c;
    for (size_t i = 0; i < ARRAY_LEN(needs); i++) {
        bool first = true;
        if (!json_get(hard, needs[i].name) ||
            json_get(json_get(json_path(a->object, "spec.resources"), needs[i].list),
                     needs[i].member))
            continue;
        for (size_t k = 0; k < ARRAY_LEN(containers); k++)
            cJSON_ArrayForEach(c, json_path(a->object, containers[k]))
            {
                if (json_get(json_get(json_get(c, "resources"), needs[i].list), needs[i].member))
                    continue;
                if (first)
                    buf_printf(&missing, "%s%s for: ", missing.len ? "; " : "", needs[i].name);
                buf_printf(&missing, "%s%s", first ? "" : ",", json_str_or(c, "name", ""));
                first = false;
            }
    }
    if (!missing.len)
        return true;
    return refuse(a,
                  mem_printf("failed quota: %s: must specify %s",
                             json_str_or(quota, "metadata.name", ""), buf_str(&missing)),
                  err);
}

static bool quota_applies(const struct asked *a, const cJSON *quota)
{
    const cJSON *d;
    if (!quota_in_scope(quota, a->request->r->group, a->request->r->plural, a->object))
        return false;
    cJSON_ArrayForEach(
        d, a->delta) if (nano_of(a->delta, d->string) != 0 &&
                         json_get(json_path(quota, "status.hard"), d->string)) return true;
    return false;
}

static void compute_usage(struct asked *a)
{
    const struct resource *r = a->request->r;
    a->delta = cJSON_CreateObject();
    a->names = cJSON_CreateArray();
    quota_add_usage(r->group, r->plural, a->object, a->delta);
    if (!a->old && admission_concerns(a->request, "resourceclaims.resource.k8s.io"))
        claim_quota_add_usage(a->request, a->delta);
    if (a->old) {
        cleanup_json cJSON *before = cJSON_CreateObject();
        quota_add_usage(r->group, r->plural, a->old, before);
        quota_sum(a->delta, before, NULL, true);
    }
}

static bool check_against_quota(void *ctx, const cJSON *quota)
{
    struct asked *a = ctx;
    if (!a->delta)
        compute_usage(a);
    if (resource_is_pod(a->request->r) && quota_in_scope(quota, "", "pods", a->object) &&
        !says_enough(a, quota, &a->error))
        return false;
    if (!quota_applies(a, quota))
        return true;
    cJSON_AddItemToArray(a->names, cJSON_CreateString(json_str_or(quota, "metadata.name", "")));
    return has_room(a, quota, &a->error);
}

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
    return quota;
}

static bool take_from(struct asked *a, const char *name, bool back, struct error **err)
{
    struct storage_update u = {.change = change_quota_usage, .userdata = a};
    struct error *why = NULL;
    a->back = back;
    stored_unref(storage_update(a->request->storage, resource_find("", "v1", "resourcequotas"),
                                a->request->ns, name, &u, &why));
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
    int n = cJSON_GetArraySize(a->names);
    for (int i = 0; i < n; i++) {
        if (take_from(a, cJSON_GetArrayItem(a->names, i)->valuestring, false, err))
            continue;
        while (i-- > 0)
            take_from(a, cJSON_GetArrayItem(a->names, i)->valuestring, true, NULL);
        return false;
    }
    return true;
}

bool resource_quota_validate(struct admission_request *request, struct error **err)
{
    const struct resource *r = request->r;
    if (!r->namespaced || !resource_stored(r)->storage_prefix || resource_stored(r)->ttl_seconds)
        return true; /* events are not counted */
    struct asked a = {.request = request, .object = request->object, .old = request->old};
    bool ok = admission_each(request->storage, "", "resourcequotas", request->ns,
                             check_against_quota, &a);
    if (!ok)
        error_move(err, a.error);
    ok = ok && (request->dry_run || take_all(&a, err));
    cJSON_Delete(a.delta);
    cJSON_Delete(a.names);
    return ok;
}
