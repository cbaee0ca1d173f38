/* Fuzz target: clients' requests, from their bytes through validation and a log entry to the state.
 * Whatever is accepted must be decoded again, must leave the state consistent, and must have the
 * same effect on the member that answers it and on the others.
 *
 * The input is a series of requests. Each has a byte for its kind and format, and one for its
 * length. */
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"
#include "etcd-lite/disk/hash.h"
#include "etcd-lite/wire/entry.h"

enum { IS_JSON = 0x80, MAX_REQUESTS = 32 };

static const struct {
    const struct msg_type *type;
    size_t offset; /* in a command */
} kinds[] = {{&put_request_type, offsetof(struct command, put)},
             {&delete_range_request_type, offsetof(struct command, delete_range)},
             {&txn_request_type, offsetof(struct command, txn)},
             {&compaction_request_type, offsetof(struct command, compaction)},
             {&lease_grant_request_type, offsetof(struct command, lease_grant)},
             {&lease_id_request_type, offsetof(struct command, lease_revoke)},
             {&alarm_request_type, offsetof(struct command, alarm)}};

static int64_t no_time(void)
{
    return 0;
}

static void require(bool condition)
{
    if (!condition)
        abort();
}

static bool accept_request(uint8_t kind, const uint8_t *bytes, size_t n, struct command *c,
                           struct arena *a)
{
    size_t i = (size_t)(kind & ~IS_JSON) % ARRAY_LEN(kinds);
    void *request = arena_alloc(a, kinds[i].type->size);
    memcpy((char *)c + kinds[i].offset, &request, sizeof(request));
    if (!(kind & IS_JSON
              ? msg_parse_json(kinds[i].type, (const char *)bytes, n, NULL, request, a, NULL)
              : msg_decode(kinds[i].type, bytes, n, request, a)))
        return false;
    return (c->put            ? check_put(c->put)
            : c->delete_range ? check_delete_range(c->delete_range)
            : c->txn          ? check_txn(c->txn, TXN_DEFAULT_MAX_OPS)
                              : KV_OK) == KV_OK;
}

static void check_keys(struct state *s)
{
    for (struct kv_key *k = mvcc_seek(s->kv, (struct bytes){NULL, 0}); k; k = mvcc_next(k)) {
        const struct kv_version *v = mvcc_visible(k, 0);
        const struct lease *lease = v && v->lease ? lessor_find(s->leases, v->lease) : NULL;
        require(kv_key_bytes(k).n > 0);
        require(!v || !v->lease ||
                (lease && k->lease_slot < lease->n_keys && lease->keys[k->lease_slot] == k));
    }
}

static void apply_through_log(struct state members[2], const struct command *accepted,
                              struct arena *a)
{
    cleanup_buf struct buf wire = {0}, entry = {0}, answer = {0};
    msg_encode(&command_type, accepted, &wire);
    entry_begin(&entry, (struct entry_origin){1, 1});
    entry_add(&entry, 1, wire.data, wire.len);
    entry_finish(&entry);
    struct entry_reader reader;
    uint64_t seq;
    struct command c;
    require(entry_open(&reader, entry.data, entry.len) && entry_next(&reader, &seq, &c, a));

    struct apply_result result;
    int64_t before = mvcc_revision(members[0].kv);
    state_apply(&members[0], &c, a, &result);
    state_apply_unanswered(&members[1], &c, a);
    if (result.response)
        msg_print_json(result.type, result.response, &answer);
    require(mvcc_revision(members[0].kv) <= before + (result.status == KV_OK));
    require(store_hash_now(&members[0], 0) == store_hash_now(&members[1], 0));
    check_keys(&members[0]);
    mvcc_collect(members[0].kv, 3);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct state members[2];
    state_init(&members[0], no_time);
    state_init(&members[1], no_time);
    for (size_t at = 0, n, count = 0; at + 2 <= size && count < MAX_REQUESTS;
         at += 2 + n, count++) {
        cleanup_arena struct arena a = {0};
        struct command c = {0};
        n = data[at + 1] < size - at - 2 ? data[at + 1] : size - at - 2;
        if (accept_request(data[at], data + at + 2, n, &c, &a))
            apply_through_log(members, &c, &a);
    }
    state_clear(&members[0]);
    state_clear(&members[1]);
    return 0;
}
