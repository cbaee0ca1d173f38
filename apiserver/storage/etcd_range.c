#include "apiserver/storage/etcd_range.h"
#include "apiserver/storage/etcd_range.pb-c.h"
#include "common/json/json.h"

static void *allocate(void *arena, size_t size)
{
    return arena_alloc(arena, size);
}

static void leave_in_arena(void *arena, void *pointer)
{
    (void)arena, (void)pointer;
}

static bool decode_protobuf(const struct buf *bytes, struct etcd_range *range)
{
    ProtobufCAllocator allocator = {allocate, leave_in_arena, &range->memory};
    const Store__Range *message =
        store__range__unpack(&allocator, bytes->len, (const uint8_t *)buf_str(bytes));
    if (!message || !message->header)
        return false;
    range->revision = message->header->revision;
    range->total = message->count;
    range->more = message->more;
    range->kvs = arena_alloc(&range->memory, message->n_kvs * sizeof *range->kvs);
    for (size_t i = 0; i < message->n_kvs; i++) {
        const Store__Entry *kv = message->kvs[i];
        range->kvs[range->kv_count++] =
            (struct etcd_kv){kv->key, kv->value.data, kv->value.len, kv->mod_revision};
    }
    return true;
}

static bool decode_json(const cJSON *answer, struct etcd_range *range)
{
    const cJSON *kvs = json_get(answer, "kvs"), *kv;
    range->revision = etcd_header_revision(answer);
    range->total = (int64_t)etcd_uint(answer, "count");
    range->more = json_bool(answer, "more", false);
    range->kvs = arena_alloc(&range->memory, (size_t)cJSON_GetArraySize(kvs) * sizeof *range->kvs);
    cJSON_ArrayForEach (kv, kvs) {
        cleanup_buf struct buf key = {0}, value = {0};
        if (!etcd_bytes(kv, "key", &key))
            return false;
        etcd_bytes(kv, "value", &value);
        range->kvs[range->kv_count++] =
            (struct etcd_kv){arena_strdup(&range->memory, buf_str(&key)),
                             arena_dup(&range->memory, value.data, value.len), value.len,
                             etcd_uint(kv, "mod_revision")};
    }
    return true;
}

bool etcd_range_read(struct etcd_client *client, const char *request, int timeout_ms,
                     struct etcd_range *range, struct error **err)
{
    cleanup_json cJSON *json = NULL;
    cleanup_buf struct buf protobuf = {0};
    if (etcd_call_range(client, request, timeout_ms, &protobuf, &json, err) != ETCD_DONE)
        return false;
    if (json ? decode_json(json, range) : decode_protobuf(&protobuf, range))
        return true;
    error_setf(err, "the store's response to a range request cannot be decoded");
    return false;
}

void etcd_range_clear(struct etcd_range *range)
{
    arena_free(&range->memory);
}
