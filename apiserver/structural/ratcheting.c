/* Validation ratcheting: an update may keep an invalid value if it does not change it.
 * https://github.com/kubernetes/enhancements/tree/master/keps/sig-api-machinery/4008-crd-ratcheting
 */
#include "apiserver/structural/structural.h"

enum { KEY_STEPS = 100 };

struct comparer {
    struct json_index *members;
    int64_t budget;
};

static bool is_unchanged(struct comparer *c, const cJSON *schema, const cJSON *value,
                         const cJSON *old);

static bool have_same_keys(struct comparer *c, const cJSON *keys, const cJSON *a, const cJSON *b)
{
    EACH (key, keys) {
        c->budget--;
        if (cJSON_IsString(key) && !json_equal(json_index_get(c->members, a, key->valuestring),
                                               json_index_get(c->members, b, key->valuestring)))
            return false;
    }
    return true;
}

/* The order of a list of type map does not count. Both lists have the same length. */
static bool are_items_unchanged(struct comparer *c, const cJSON *schema, const cJSON *list,
                                const cJSON *old)
{
    const cJSON *keys = json_get(schema, "x-kubernetes-list-map-keys"),
                *items = json_get(schema, "items");
    if (!keys)
        return json_equal(list, old);
    cleanup_list_index struct list_index moved = {0};
    for (const cJSON *item = list->child, *beside = old->child; item && beside;
         item = item->next, beside = beside->next) {
        bool in_place = have_same_keys(c, keys, item, beside);
        if (!in_place && !moved.keys) {
            c->budget -= KEY_STEPS * (int64_t)cJSON_GetArraySize(old);
            moved = list_index_of(schema, old);
        }
        if (!is_unchanged(c, items, item, in_place ? beside : list_index_find(&moved, item)))
            return false;
    }
    return true;
}

static bool is_unchanged(struct comparer *c, const cJSON *schema, const cJSON *value,
                         const cJSON *old)
{
    if (!old || !cJSON_IsObject(schema) || --c->budget < 0)
        return false;
    if (!value->child || cJSON_IsArray(value) != cJSON_IsArray(old))
        return json_equal(value, old);
    if (cJSON_GetArraySize(value) != cJSON_GetArraySize(old))
        return false;
    if (cJSON_IsArray(value))
        return are_items_unchanged(c, schema, value, old);
    const cJSON *properties = json_get(schema, "properties"),
                *more = json_get(schema, "additionalProperties");
    EACH (member, value) {
        const cJSON *own = json_index_get(c->members, properties, member->string);
        if (!is_unchanged(c, own ? own : more, member,
                          json_index_get(c->members, old, member->string)))
            return false;
    }
    return true;
}

bool structural_unchanged(const cJSON *schema, const cJSON *value, const cJSON *old,
                          struct json_index *members, int64_t *budget)
{
    struct comparer c = {members, *budget};
    bool unchanged = is_unchanged(&c, schema, value, old);
    *budget = c.budget;
    return unchanged;
}
