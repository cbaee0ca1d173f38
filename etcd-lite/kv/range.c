/* Range reads: one snapshot of an interval of keys, sorted, filtered and limited as etcd does it.
 */
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "etcd-lite/kv/state.h"

static void fill_unread(struct key_value *out, const struct kv_version *v)
{
    *out = (struct key_value){.key = kv_key_bytes(v->key),
                              .create_revision = v->create,
                              .mod_revision = v->mod,
                              .version = v->version,
                              .lease = v->lease};
}

void key_value_fill(struct key_value *out, const struct kv_version *v, struct arena *a)
{
    fill_unread(out, v);
    out->value = kv_value(v, a);
}

void version_pins_read(const struct version_pins *p, struct range_response *out, struct arena *a)
{
    struct key_value *kvs = out->kvs.items;
    for (size_t i = 0; i < p->n; i++)
        kvs[i].value = kv_value(p->items[i], a);
}

void version_pins_clear(struct version_pins *p)
{
    for (size_t i = 0; i < p->n; i++)
        kv_unref(p->items[i]);
    free(p->items);
    *p = (struct version_pins){0};
}

static void pin(struct version_pins *p, struct kv_version *v)
{
    ARRAY_RESERVE(p->items, p->n, p->cap);
    p->items[p->n++] = kv_ref(v);
}

static int64_t order_of(const struct key_value *kv, int64_t target)
{
    return target == SORT_BY_VERSION  ? kv->version
           : target == SORT_BY_CREATE ? kv->create_revision
                                      : kv->mod_revision;
}

struct sorting {
    int64_t target;
    bool descend;
};

struct found {
    struct key_value kv; /* with its value only if that is sorted by */
    struct kv_version *version;
};

static int compare_items(const void *a, const void *b, void *arg)
{
    const struct key_value *x = &((const struct found *)a)->kv, *y = &((const struct found *)b)->kv;
    const struct sorting *s = arg;
    int c;
    if (s->target == SORT_BY_KEY) {
        c = bytes_compare(x->key, y->key);
    } else if (s->target == SORT_BY_VALUE) {
        c = bytes_compare(x->value, y->value);
    } else {
        int64_t i = order_of(x, s->target), j = order_of(y, s->target);
        c = (i > j) - (i < j);
    }
    return s->descend ? -c : c;
}

enum kv_status state_range(const struct state *s, const struct range_request *r, struct arena *a,
                           struct range_response *out, struct version_pins *pins)
{
    const struct mvcc *m = s->kv;
    int64_t current = mvcc_changed(m) ? mvcc_write_revision(m) : mvcc_revision(m);
    if (r->revision > current)
        return KV_FUTURE_REVISION;
    if (r->revision > 0 && r->revision < mvcc_compact_revision(m))
        return KV_COMPACTED;
    int64_t at = r->revision > 0 ? r->revision : 0;
    bool filtered = r->min_mod_revision || r->max_mod_revision || r->min_create_revision ||
                    r->max_create_revision;
    struct sorting sorting = {r->sort_target, r->sort_order == SORT_DESCEND};
    /* Keys come in order already. */
    bool sorted =
        (r->sort_order != SORT_NONE && !(r->sort_target == SORT_BY_KEY && !sorting.descend)) ||
        (r->sort_order == SORT_NONE && r->sort_target != SORT_BY_KEY);
    /* As in etcd, a limit without an order is applied before sorting by another target. */
    int64_t limit = r->sort_order != SORT_NONE || filtered || r->limit <= 0 ? INT64_MAX : r->limit;

    cleanup_arena struct arena scratch = {0};
    cleanup_free struct found *found = NULL;
    size_t n = 0, cap = 0;
    for (struct kv_key *k = mvcc_range_first(m, r->key, r->range_end); k;
         k = mvcc_range_next(k, r->range_end)) {
        struct kv_version *v = mvcc_visible(k, at);
        if (!v)
            continue;
        out->count++;
        if (r->count_only)
            continue;
        if ((int64_t)n > limit) /* one beyond it shows that there are more */
            continue;
        if (filtered && ((r->min_mod_revision && v->mod < r->min_mod_revision) ||
                         (r->max_mod_revision && v->mod > r->max_mod_revision) ||
                         (r->min_create_revision && v->create < r->min_create_revision) ||
                         (r->max_create_revision && v->create > r->max_create_revision)))
            continue;
        ARRAY_RESERVE(found, n, cap);
        found[n].version = v;
        fill_unread(&found[n].kv, v);
        if (sorted && sorting.target == SORT_BY_VALUE)
            found[n].kv.value = kv_value(v, &scratch);
        n++;
    }
    if (sorted && n)
        array_sort_r(found, n, sizeof(*found), compare_items, &sorting);
    if (r->limit > 0 && (int64_t)n > r->limit) {
        n = (size_t)r->limit;
        out->more = true;
    }
    for (size_t i = 0; i < n; i++) {
        struct key_value *kv = msg_list_add(&out->kvs, sizeof(*kv), a);
        fill_unread(kv, found[i].version);
        if (pins)
            pin(pins, found[i].version);
        else if (!r->keys_only)
            kv->value = kv_value(found[i].version, a);
    }
    out->header = arena_alloc(a, sizeof(*out->header));
    out->header->revision = current;
    return KV_OK;
}
