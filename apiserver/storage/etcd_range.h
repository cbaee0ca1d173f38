/* Reads a range of keys. etcd answers in JSON with base64. etcd-lite answers in protobuf when it is
 * asked to, which costs both sides less. */
#pragma once
#include "apiserver/storage/etcd_client.h"
#include "common/base/arena.h"

struct etcd_kv {
    const char *key;
    const void *value;
    size_t value_len;
    uint64_t revision;
};

struct etcd_range {
    struct etcd_kv *kvs;
    size_t kv_count;
    int64_t total; /* without the limit */
    bool more;
    uint64_t revision; /* the store's */
    struct arena memory;
};

/* request: a RangeRequest as JSON. range: zero-initialized; clear it even after a failure. */
bool etcd_range_read(struct etcd_client *client, const char *request, int timeout_ms,
                     struct etcd_range *range, struct error **err);
void etcd_range_clear(struct etcd_range *range);
#define cleanup_etcd_range __attribute__((cleanup(etcd_range_clear)))
