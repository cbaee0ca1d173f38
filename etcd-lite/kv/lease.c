/* The lessor: every lease stands in a hash table by ID and in a heap by expiry. A key knows its
 * slot in its lease's list, so that detaching it needs no search. There is no clock and no lock
 * here: callers pass the time, and server.c proposes the revocation of what has expired. */
#include "etcd-lite/kv/lease.h"
#include <stdlib.h>
#include <string.h>
#include "common/base/heap.h"
#include "common/base/mem.h"
#include "common/base/sort.h"

struct lessor {
    struct lease **buckets; /* by id; a power of two */
    size_t n_buckets;
    struct heap all; /* by expiry */
};

static bool expires_earlier(const void *a, const void *b)
{
    return ((const struct lease *)a)->expiry_ms < ((const struct lease *)b)->expiry_ms;
}

static struct lease *lease_at(const struct lessor *l, size_t i)
{
    return l->all.items[i];
}

struct lessor *lessor_new(void)
{
    struct lessor *l = mem_alloc(sizeof(*l));
    l->all = HEAP_OF(struct lease, heap_slot, expires_earlier);
    l->n_buckets = 16;
    l->buckets = mem_alloc(l->n_buckets * sizeof(*l->buckets));
    return l;
}

void lessor_free(struct lessor *l)
{
    if (!l)
        return;
    for (size_t i = 0; i < l->all.count; i++) {
        free(lease_at(l, i)->keys);
        free(lease_at(l, i));
    }
    heap_clear(&l->all);
    free(l->buckets);
    free(l);
}

size_t lessor_count(const struct lessor *l)
{
    return l->all.count;
}

static struct lease **bucket(const struct lessor *l, int64_t id)
{
    return &l->buckets[((uint64_t)id * 0x9e3779b97f4a7c15u >> 32) & (l->n_buckets - 1)];
}

struct lease *lessor_find(const struct lessor *l, int64_t id)
{
    struct lease *e = *bucket(l, id);
    while (e && e->id != id)
        e = e->next_in_bucket;
    return e;
}

static void grow(struct lessor *l)
{
    size_t n = l->n_buckets * 2;
    free(l->buckets);
    l->buckets = mem_alloc(n * sizeof(*l->buckets));
    l->n_buckets = n;
    for (size_t i = 0; i < l->all.count; i++) {
        struct lease **b = bucket(l, lease_at(l, i)->id);
        lease_at(l, i)->next_in_bucket = *b;
        *b = lease_at(l, i);
    }
}

struct lease *lessor_grant(struct lessor *l, int64_t id, int64_t ttl, int64_t now_ms)
{
    if (lessor_find(l, id))
        return NULL;
    if (l->all.count >= l->n_buckets)
        grow(l);
    struct lease *e = mem_alloc(sizeof(*e));
    e->id = id;
    e->ttl = ttl < LEASE_MIN_TTL ? LEASE_MIN_TTL : ttl;
    e->expiry_ms = now_ms + e->ttl * 1000;
    struct lease **b = bucket(l, id);
    e->next_in_bucket = *b;
    *b = e;
    heap_push(&l->all, e);
    return e;
}

void lessor_remove(struct lessor *l, struct lease *lease)
{
    struct lease **b = bucket(l, lease->id);
    while (*b != lease)
        b = &(*b)->next_in_bucket;
    *b = lease->next_in_bucket;
    heap_remove(&l->all, lease);
    free(lease->keys);
    free(lease);
}

void lessor_attach(struct lease *lease, struct kv_key *k)
{
    ARRAY_RESERVE(lease->keys, lease->n_keys, lease->cap_keys);
    k->lease_slot = lease->n_keys;
    lease->keys[lease->n_keys++] = k;
}

void lessor_detach(struct lease *lease, struct kv_key *k)
{
    /* Earlier releases have logged transactions that put a key before its lease was granted. */
    if (k->lease_slot >= lease->n_keys || lease->keys[k->lease_slot] != k)
        return;
    struct kv_key *last = lease->keys[--lease->n_keys];
    lease->keys[k->lease_slot] = last;
    last->lease_slot = k->lease_slot;
}

static int by_expiry(const void *a, const void *b)
{
    const struct lease *x = *(struct lease *const *)a, *y = *(struct lease *const *)b;
    return (x->expiry_ms > y->expiry_ms) - (x->expiry_ms < y->expiry_ms);
}

struct lease **lessor_list(const struct lessor *l, size_t *n)
{
    struct lease **all = mem_alloc((l->all.count + 1) * sizeof(struct lease *));
    if (l->all.count) {
        memcpy(all, l->all.items, l->all.count * sizeof(struct lease *));
        array_sort(all, l->all.count, sizeof(struct lease *), by_expiry);
    }
    *n = l->all.count;
    return all;
}

/* --- the leader's clock --- */
void lessor_promote(struct lessor *l, int64_t now_ms)
{
    size_t count;
    cleanup_free struct lease **leases = lessor_list(l, &count);
    for (size_t i = 0; i < count; i++) {
        leases[i]->revoking = false;
        lessor_renew(l, leases[i], now_ms);
    }
}

void lessor_renew(struct lessor *l, struct lease *lease, int64_t now_ms)
{
    lease->expiry_ms = now_ms + lease->ttl * 1000;
    heap_fix(&l->all, lease);
}

struct lease *lessor_expired(struct lessor *l, int64_t now_ms)
{
    if (l->all.count == 0 || lease_at(l, 0)->expiry_ms > now_ms)
        return NULL;
    struct lease *e = lease_at(l, 0);
    /* Should the revocation be lost, it is proposed again in 3 s. */
    e->revoking = true;
    e->expiry_ms = now_ms + 3000;
    heap_fix(&l->all, e);
    return e;
}

void lessor_retry(struct lessor *l, int64_t id, int64_t now_ms)
{
    struct lease *e = lessor_find(l, id);
    if (e && e->revoking) {
        e->revoking = false;
        e->expiry_ms = now_ms;
        heap_fix(&l->all, e);
    }
}

int64_t lessor_next_expiry(const struct lessor *l)
{
    return l->all.count ? lease_at(l, 0)->expiry_ms : INT64_MAX;
}
