/* Lists that are sets (no two equal items) or maps (no two items with equal keys). Found by a hash
 * of the items' text, since lists may be long. */
#include <string.h>
#include "apiserver/structural/structural.h"
#include "common/base/buf.h"
#include "common/base/mem.h"

/* The members of an item that are keys. */
static cJSON *keys_of(const cJSON *item, const cJSON *keys)
{
    cJSON *out = cJSON_CreateObject();
    const cJSON *k;
    cleanup_json_index struct json_index index = {0};
    cJSON_ArrayForEach (k, keys) {
        const cJSON *v = cJSON_IsString(k) ? json_index_get(&index, item, k->valuestring) : NULL;
        if (v)
            cJSON_AddItemToArray(out, json_dup(v));
    }
    return out;
}

/* The text of keys_of(). */
static void print_keys(const cJSON *item, const cJSON *keys, struct buf *out)
{
    const cJSON *key = keys ? keys->child : NULL;
    const cJSON *only = cJSON_IsString(key) && !key->next ? json_get(item, key->valuestring) : NULL;
    if (only) { /* the usual case needs no copy */
        buf_addc(out, '{');
        json_print_string(only->string, strlen(only->string), out);
        buf_addc(out, ':');
        json_print_sorted(only, out);
        buf_addc(out, '}');
        return;
    }
    cleanup_json cJSON *own = keys_of(item, keys);
    json_print_sorted(own, out);
}

static char *text_of_keys(const cJSON *item, const cJSON *keys)
{
    struct buf b = {0};
    print_keys(item, keys, &b);
    return buf_take(&b);
}

struct list_index list_index_of(const cJSON *schema, const cJSON *list)
{
    const char *type = json_map_str(schema, "x-kubernetes-list-type");
    struct list_index x = {0};
    const cJSON *item;
    if (!cJSON_IsArray(list) || !type || strcmp(type, "map") != 0)
        return x;
    x.keys = json_get(schema, "x-kubernetes-list-map-keys");
    cJSON_ArrayForEach (item, list) {
        cleanup_free char *text = text_of_keys(item, x.keys);
        strmap_put(&x.items, text, item);
    }
    return x;
}

const cJSON *list_index_find(const struct list_index *x, const cJSON *item)
{
    if (!x->items.count)
        return NULL;
    cleanup_free char *text = text_of_keys(item, x->keys);
    return strmap_get(&x->items, text);
}

void list_index_clear(struct list_index *x)
{
    strmap_clear(&x->items, NULL);
}

/* The second of equal ones is told, not the third. */
static void check_unique(const cJSON *list, const cJSON *keys, const struct field_path *p,
                         struct field_errors *e)
{
    cleanup_strmap struct strmap seen = {0};
    const cJSON *item;
    int i = 0;
    cleanup_buf struct buf text = {0};
    cJSON_ArrayForEach (item, list) {
        buf_clear(&text);
        if (keys)
            print_keys(item, keys, &text);
        else
            json_print_sorted(item, &text);
        if (strmap_count(&seen, buf_str(&text), 1) == 2) {
            cleanup_json cJSON *shown = json_parse(buf_str(&text), text.len, NULL);
            field_duplicate(e, PATH_INDEX(p, i), shown);
        }
        i++;
    }
}

static void check_map(const cJSON *schema, const cJSON *list, const struct field_path *p,
                      struct field_errors *e)
{
    const cJSON *item;
    int i = 0;
    cJSON_ArrayForEach (item, list) {
        if (!cJSON_IsNull(item) && !cJSON_IsObject(item)) {
            field_invalid(e, PATH_INDEX(p, i), item,
                          "must be an object for an array of list-type map");
            return;
        }
        i++;
    }
    check_unique(list, json_get(schema, "x-kubernetes-list-map-keys"), p, e);
}

static void check_lists(struct json_index *schemas, const cJSON *schema, const cJSON *value,
                        const struct field_path *p, struct field_errors *e)
{
    const cJSON *properties = json_get(schema, "properties"),
                *more = json_get(schema, "additionalProperties"),
                *items = json_get(schema, "items"), *m;
    int i = 0;
    if (cJSON_IsArray(value)) {
        const char *type = json_map_str(schema, "x-kubernetes-list-type");
        if (type && !strcmp(type, "set"))
            check_unique(value, NULL, p, e);
        else if (type && !strcmp(type, "map"))
            check_map(schema, value, p, e);
        cJSON_ArrayForEach (m, (cJSON_IsObject(items) ? value : NULL))
            check_lists(schemas, items, m, PATH_INDEX(p, i++), e);
    }
    cJSON_ArrayForEach (m, (cJSON_IsObject(value) ? value : NULL)) {
        const cJSON *own = json_index_get(schemas, properties, m->string);
        const struct field_path at = {p, own ? m->string : NULL, own ? NULL : m->string, 0};
        if ((own || cJSON_IsObject(more)) && (cJSON_IsObject(m) || cJSON_IsArray(m)))
            check_lists(schemas, own ? own : more, m, &at, e);
    }
}

void structural_check_lists(const cJSON *schema, const cJSON *value, const struct field_path *p,
                            struct field_errors *e)
{
    cleanup_json_index struct json_index schemas = {0};
    check_lists(&schemas, schema, value, p, e);
}
