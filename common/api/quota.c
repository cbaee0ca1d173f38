#include "common/api/quota.h"
#include <string.h>
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/api/quantity.h"

bool quota_parse_amount(const cJSON *v, struct quantity *q)
{
    return cJSON_IsString(v) && quantity_parse(v->valuestring, q);
}

bool quota_amount(const cJSON *list, const char *name, struct quantity *q)
{
    return quota_parse_amount(json_get(list, name), q);
}

/* A pod may name very many resources, so the sums are searched through an index. */
static void set_amount(struct json_index *index, cJSON *into, const char *name, struct quantity q)
{
    char text[QUANTITY_TEXT_MAX];
    cJSON *old = json_index_get(index, into, name), *amount = cJSON_CreateString(quantity_print(q, text));
    json_set_key(amount, name);
    json_index_update(index, into, amount->string, amount);
    if (old)
        cJSON_ReplaceItemViaPointer(into, old, amount);
    else
        cJSON_AddItemToArray(into, amount);
}

/* Adds the amounts, or keeps the larger ones. Each is first increased by that in `plus`, which may be NULL. */
static void add_amounts(struct json_index *index, cJSON *into, const cJSON *from, const cJSON *plus, bool sum)
{
    const cJSON *m;
    cJSON_ArrayForEach(m, from)
    {
        struct quantity a, b;
        if (!m->string || !quota_parse_amount(m, &a))
            continue;
        if (quota_parse_amount(json_index_get(index, plus, m->string), &b)) {
            a.nano += b.nano;
            a.format = b.format;
        }
        if (quota_parse_amount(json_index_get(index, into, m->string), &b)) {
            if (sum)
                a.nano += b.nano;
            else if (b.nano > a.nano)
                a = b;
        }
        set_amount(index, into, m->string, a);
    }
}

cJSON *quota_container_amounts(const cJSON *pod_spec, const char *list)
{
    cJSON *all = cJSON_CreateObject();
    cleanup_json_index struct json_index index = {0};
    const cJSON *c;
    cJSON_ArrayForEach(c, json_get(pod_spec, "containers"))
        add_amounts(&index, all, json_get(json_get(c, "resources"), list), NULL, true);
    cleanup_json cJSON *sidecars = cJSON_CreateObject(), *at_start = cJSON_CreateObject();
    cJSON_ArrayForEach(c, json_get(pod_spec, "initContainers"))
    {
        const cJSON *own = json_get(json_get(c, "resources"), list);
        if (!strcmp(json_str_or(c, "restartPolicy", ""), "Always")) {
            add_amounts(&index, sidecars, own, NULL, true);
            add_amounts(&index, all, own, NULL, true);
            continue;
        }
        add_amounts(&index, at_start, own, sidecars, false);
    }
    add_amounts(&index, all, at_start, NULL, false);
    return all;
}

cJSON *quota_pod_amounts_without_overhead(const cJSON *pod, const char *list)
{
    cJSON *all = quota_container_amounts(json_get(pod, "spec"), list);
    cleanup_json_index struct json_index index = {0};
    const cJSON *c;
    /* What the pod as a whole is given counts instead of its containers' sums. */
    cJSON_ArrayForEach(c, json_get(json_path(pod, "spec.resources"), list))
    {
        struct quantity q;
        if (c->string && quota_parse_amount(c, &q))
            set_amount(&index, all, c->string, q);
    }
    return all;
}

cJSON *quota_pod_amounts(const cJSON *pod, const char *list)
{
    cJSON *all = quota_pod_amounts_without_overhead(pod, list);
    cleanup_json_index struct json_index index = {0};
    const cJSON *m;
    cJSON_ArrayForEach(m, json_path(pod, "spec.overhead"))
    {
        struct quantity overhead, own;
        if (!quota_parse_amount(m, &overhead))
            continue;
        if (quota_parse_amount(json_index_get(&index, all, m->string), &own) && own.nano != 0)
            set_amount(&index, all, m->string, (struct quantity){own.nano + overhead.nano, own.format});
        else if (!strcmp(list, "requests"))
            set_amount(&index, all, m->string, overhead);
    }
    return all;
}

void quota_keep_larger(cJSON *into, const cJSON *from)
{
    cleanup_json_index struct json_index index = {0};
    add_amounts(&index, into, from, NULL, false);
}

void quota_sum(cJSON *into, const cJSON *from, const cJSON *only, bool subtract)
{
    cleanup_json_index struct json_index index = {0};
    const cJSON *m;
    cJSON_ArrayForEach(m, from)
    {
        struct quantity a, b;
        if (!m->string || !quota_parse_amount(m, &a) ||
            (only && !json_index_get(&index, only, m->string)))
            continue;
        if (subtract)
            a.nano = -a.nano;
        /* The sum is written in the units of what it is for: 100Mi, not 104857600. */
        if (quota_parse_amount(json_index_get(&index, into, m->string), &b)) {
            a.nano += b.nano;
            if (b.nano != 0)
                a.format = b.format;
        }
        set_amount(&index, into, m->string, a);
    }
}
