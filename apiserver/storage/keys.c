#include "apiserver/storage/keys.h"
#include <inttypes.h>
#include "apiserver/storage/cacher_internal.h"
#include "common/json/json.h"
#include "common/base/mem.h"

static cJSON *call_store(struct storage *storage, const char *path, const struct buf *body,
                         struct error **err)
{
    cJSON *answer = NULL;
    cleanup_error struct error *why = NULL;
    if (etcd_call(storage->etcd, path, body->data, true, storage->timeout_ms, &answer, &why) ==
        ETCD_DONE)
        return answer;
    cJSON_Delete(answer);
    storage_unavailable(err, why);
    return NULL;
}

static bool read_keys(struct storage *storage, const char *name, bool is_prefix,
                      struct storage_key_list *out, struct error **err)
{
    cleanup_buf struct buf key = {0}, body = {0};
    buf_printf(&key, "%s%s", storage_prefix(), name);
    buf_addc(&body, '{');
    etcd_add_bytes(&body, "key", key.data, key.len);
    if (is_prefix) {
        key.data[key.len - 1]++;
        buf_addc(&body, ',');
        etcd_add_bytes(&body, "range_end", key.data, key.len);
    }
    buf_addc(&body, '}');
    cleanup_json cJSON *answer = call_store(storage, "/v3/kv/range", &body, err);
    const cJSON *kv;
    size_t capacity = out->count;
    cJSON_ArrayForEach (kv, json_get(answer, "kvs")) {
        buf_clear(&key);
        if (!etcd_bytes(kv, "key", &key) || key.len < strlen(storage_prefix()))
            continue;
        ARRAY_RESERVE(out->items, out->count, capacity);
        struct storage_key *item = &out->items[out->count++];
        *item = (struct storage_key){.name = mem_strdup(key.data + strlen(storage_prefix())),
                                     .revision = etcd_uint(kv, "mod_revision")};
        etcd_bytes(kv, "value", &item->value);
    }
    return answer != NULL;
}

bool storage_key_list_read(struct storage *storage, const char *prefix,
                           struct storage_key_list *out, struct error **err)
{
    return read_keys(storage, prefix, true, out, err);
}

bool storage_key_list_read_one(struct storage *storage, const char *name,
                               struct storage_key_list *out, struct error **err)
{
    return read_keys(storage, name, false, out, err);
}

void storage_key_list_clear(struct storage_key_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->items[i].name);
        buf_free(&list->items[i].value);
    }
    free(list->items);
    *list = (struct storage_key_list){0};
}

bool storage_key_replace(struct storage *storage, const struct storage_key *key,
                         const struct buf *value, struct error **err)
{
    cleanup_free char *name = mem_printf("%s%s", storage_prefix(), key->name);
    cleanup_buf struct buf body = {0};
    buf_adds(&body, "{\"compare\":[{\"target\":\"MOD\",\"result\":\"EQUAL\",");
    etcd_add_bytes(&body, "key", name, strlen(name));
    buf_printf(&body, ",\"mod_revision\":\"%" PRIu64 "\"}],\"success\":[{\"%s\":{", key->revision,
               value ? "request_put" : "request_delete_range");
    etcd_add_bytes(&body, "key", name, strlen(name));
    if (value) {
        buf_addc(&body, ',');
        etcd_add_bytes(&body, "value", value->data, value->len);
    }
    buf_adds(&body, "}}]}");
    cleanup_json cJSON *answer = call_store(storage, "/v3/kv/txn", &body, err);
    if (answer && !json_bool(answer, "succeeded", false))
        error_set(err, 409, "Conflict", "%s was changed meanwhile", name);
    return json_bool(answer, "succeeded", false);
}
