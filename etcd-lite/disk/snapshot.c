/* Encodes the state as the records of snapshot files, and loads it from them. Files are written
 * beside the raft thread, with the read lock taken for a slice of keys at a time, so that writes go
 * on. Where each value lands is noted: the store later reads it there and frees its copy. */
#include "etcd-lite/disk/snapshot.h"
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/protobuf_wire.h"
#include "common/base/sort.h"
#include "etcd-lite/kv/members.h"
#include "etcd-lite/kv/packed_value.h"
#include "etcd-lite/kv/value_file.h"

/* Records; integers are varints, strings and bytes a length and themselves, lists a count and the
 * rest:
 *   'K'  key; list of versions, oldest first: mod, sub, create, version, lease, value.
 *        In a base in order of keys, and a key may come again with newer versions; among changes in
 *        order of revisions, one version each.
 *   'P'  in packed files, in place of 'K': the same, with a number before each value. It is 0, or
 *        the length that the value has after unpacking it (packed_value.h).
 *   'H'  revision, compact revision; leases: id, TTL; members: id, name, client URLs, 1 for a
 *        learner, peer URLs; 1 when it is known who belongs to the cluster; removed members: id;
 *        alarms: member, alarm. Last in each file of changes. */
#define SLICE_KEYS  512 /* per read lock, */
#define SLICE_BYTES ((size_t)64 << 10)

/* --- writing --- */
static void put_bytes(struct buf *b, const char *p, size_t n)
{
    wire_put_varint(b, n);
    if (n)
        buf_add(b, p, n);
}

static void put_string(struct buf *b, const char *s)
{
    put_bytes(b, s, strlen(s));
}

static void put_strings(struct buf *b, char *const *list)
{
    size_t n = 0;
    while (list[n])
        n++;
    wire_put_varint(b, n);
    for (size_t i = 0; i < n; i++)
        put_string(b, list[i]);
}

struct writer {
    struct snapshot_blocks blocks;
    bool packs;
    struct value_packer packer;
    struct arena unpacked;
    struct kv_moves *moves; /* gets where each value stands; may be NULL */
};

static void writer_cleanup(struct writer *w)
{
    snapshot_blocks_abandon(&w->blocks);
    value_packer_clear(&w->packer);
    arena_free(&w->unpacked);
}
#define cleanup_writer __attribute__((cleanup(writer_cleanup)))

static bool flush_if_full(struct writer *w, struct error **err)
{
    if (w->blocks.block.len < SNAPSHOT_BLOCK)
        return true;
    value_packer_clear(&w->packer);
    return snapshot_blocks_flush(&w->blocks, err);
}

static void write_key(struct writer *w, const struct kv_key *k, size_t versions)
{
    struct buf *b = &w->blocks.block;
    struct bytes key = kv_key_bytes(k);
    buf_addc(b, w->packs ? 'P' : 'K');
    put_bytes(b, key.p, key.n);
    wire_put_varint(b, versions);
}

static void write_version(struct writer *w, struct kv_version *v)
{
    struct buf *b = &w->blocks.block;
    wire_put_varint(b, (uint64_t)v->mod);
    wire_put_varint(b, v->sub);
    wire_put_varint(b, (uint64_t)v->create);
    wire_put_varint(b, (uint64_t)v->version);
    wire_put_varint(b, (uint64_t)v->lease);
    struct bytes value = kv_value(v, &w->unpacked), packed = {0};
    if (w->packs) {
        packed = value_packer_pack(&w->packer, b, kv_key_bytes(v->key), value);
        wire_put_varint(b, packed.n ? value.n : 0);
    }
    struct bytes written = packed.n ? packed : value;
    put_bytes(b, written.p, written.n);
    if (w->packs)
        value_packer_placed(&w->packer, b, written.n);
    if (w->moves)
        kv_moves_add(w->moves, v, snapshot_blocks_place(&w->blocks) - written.n, (uint32_t)packed.n);
    arena_reset(&w->unpacked);
}

void snapshot_values_move(struct snapshot_values *v, struct mvcc *m)
{
    if (v->file)
        mvcc_move(m, &v->moves, v->file);
    snapshot_values_clear(v);
}

void snapshot_values_clear(struct snapshot_values *v)
{
    kv_moves_clear(&v->moves);
    value_file_unref(v->file);
    v->file = NULL;
}

static void put_head(struct buf *b, const struct state *s)
{
    buf_addc(b, 'H');
    wire_put_varint(b, (uint64_t)mvcc_revision(s->kv));
    wire_put_varint(b, (uint64_t)mvcc_compact_revision(s->kv));
    size_t n;
    struct lease **leases = lessor_list(s->leases, &n);
    wire_put_varint(b, n);
    for (size_t i = 0; i < n; i++) {
        wire_put_varint(b, (uint64_t)leases[i]->id);
        wire_put_varint(b, (uint64_t)leases[i]->ttl);
    }
    free(leases);
    wire_put_varint(b, s->n_members);
    for (size_t i = 0; i < s->n_members; i++) {
        const struct member_info *m = &s->members[i];
        wire_put_varint(b, m->id);
        put_string(b, m->name);
        put_strings(b, m->client_urls);
        wire_put_varint(b, m->learner);
        put_strings(b, m->peer_urls);
    }
    wire_put_varint(b, s->members_known);
    wire_put_varint(b, s->n_removed);
    for (size_t i = 0; i < s->n_removed; i++)
        wire_put_varint(b, s->removed[i]);
    wire_put_varint(b, s->n_alarms);
    for (size_t i = 0; i < s->n_alarms; i++) {
        wire_put_varint(b, (uint64_t)s->alarms[i].member_id);
        wire_put_varint(b, (uint64_t)s->alarms[i].alarm);
    }
}

/* --- changes --- */
struct snapshot_changes {
    struct state *state;
    struct mvcc *kv;
    int64_t from, to, compacted;
    size_t n, position;
    struct buf head;
    struct snapshot_values values;
};

struct snapshot_changes *snapshot_changes_begin(struct state *s, int64_t from)
{
    struct snapshot_changes *c = mem_alloc(sizeof(*c));
    c->state = s;
    c->kv = s->kv;
    c->from = from;
    c->to = mvcc_revision(s->kv);
    c->compacted = mvcc_compact_revision(s->kv);
    c->n = mvcc_unsaved(s->kv, &c->position);
    mvcc_hold(s->kv);
    put_head(&c->head, s);
    return c;
}

static bool write_versions(struct snapshot_changes *c, struct writer *w, struct error **err)
{
    for (size_t i = 0; i < c->n;) {
        /* The write lock is what adds to the log, and moves it when it grows. */
        pthread_rwlock_rdlock(&c->state->lock);
        for (size_t k = 0, bytes = 0; i < c->n && k < SLICE_KEYS && bytes < SLICE_BYTES; k++, i++) {
            struct kv_version *v = mvcc_unsaved_at(c->kv, c->position, i);
            write_key(w, v->key, 1);
            write_version(w, v);
            bytes += v->key->len + v->value_len;
        }
        pthread_rwlock_unlock(&c->state->lock);
        if (!flush_if_full(w, err))
            return false;
    }
    return true;
}

bool snapshot_changes_write(struct snapshot_changes *c, const char *dir, struct snapshot_file *file,
                            struct error **err)
{
    file->kind = SNAPSHOT_CHANGES;
    file->from = c->from;
    file->to = c->to;
    file->compacted = c->compacted;
    kv_moves_clear(&c->values.moves); /* those of an attempt that has failed */
    cleanup_writer struct writer w = {.packs = snapshot_file_is_packed(file), .moves = &c->values.moves};
    if (!snapshot_blocks_open(&w.blocks, dir, file, false, err) || !write_versions(c, &w, err))
        return false;
    buf_add(&w.blocks.block, c->head.data, c->head.len);
    if (!snapshot_blocks_finish(&w.blocks, err))
        return false;
    *file = w.blocks.file;
    c->values.file = value_file_open(dir, file->name, file->bytes);
    return true;
}

void snapshot_changes_end(struct snapshot_changes *c)
{
    if (!c)
        return;
    snapshot_values_move(&c->values, c->kv);
    mvcc_release(c->kv);
    buf_free(&c->head);
    free(c);
}

/* --- a base --- */
/* Where the walk stands: this key's versions up to (mod, sub) are written. */
struct place {
    struct buf key;
    int64_t mod;
    uint32_t sub;
};

static bool is_behind(const struct place *at, const struct kv_version *v)
{
    return v->mod > at->mod || (v->mod == at->mod && v->sub > at->sub);
}

/* Versions that are picked under the lock and written without it, as their values may have to come
 * from disk. */
struct slice {
    struct picked {
        struct kv_version *version; /* referenced */
        size_t count;               /* of its key's, from here on; 0: not the key's first */
    } * items;
    size_t n, cap, bytes;
};

static void pick(struct slice *s, struct kv_version *v, size_t count)
{
    ARRAY_RESERVE(s->items, s->n, s->cap);
    s->items[s->n++] = (struct picked){kv_ref(v), count};
    s->bytes += v->value_len;
}

/* The versions of k that a restart needs, and that are not written; false when it must stop in the
 * middle of a key. */
static bool pick_key(struct slice *s, const struct mvcc *m, const struct kv_key *k,
                     struct place *at)
{
    cleanup_free struct kv_version **list = NULL;
    size_t n = 0, cap = 0;
    int64_t compacted = mvcc_compact_revision(m);
    for (struct kv_version *v = k->latest; v && is_behind(at, v); v = v->prev) {
        bool base = v->mod < compacted;
        if (base && kv_is_delete(v))
            break;
        ARRAY_RESERVE(list, n, cap);
        list[n++] = v;
        if (base)
            break;
    }
    size_t count = 0, bytes = 0;
    while (count < n && (count == 0 || s->bytes + bytes < SLICE_BYTES))
        bytes += list[n - 1 - count++]->value_len;
    for (size_t i = 0; i < count; i++) {
        struct kv_version *v = list[n - 1 - i];
        pick(s, v, i ? 0 : count);
        at->mod = v->mod;
        at->sub = v->sub;
    }
    return count == n;
}

/* False at the end of the keys. */
static bool pick_slice(struct state *s, struct slice *slice, struct place *at, int64_t *revision)
{
    pthread_rwlock_rdlock(&s->lock);
    *revision = mvcc_revision(s->kv);
    struct bytes from = {at->key.data, at->key.len};
    struct kv_key *k = mvcc_seek(s->kv, from);
    if (k && bytes_compare(kv_key_bytes(k), from) != 0)
        at->mod = at->sub = 0; /* that key is gone */
    for (size_t i = 0; k && i < SLICE_KEYS && slice->bytes < SLICE_BYTES; i++) {
        if (!pick_key(slice, s->kv, k, at))
            break;
        k = mvcc_next(k);
        at->mod = at->sub = 0;
    }
    buf_clear(&at->key);
    if (k) {
        struct bytes key = kv_key_bytes(k);
        buf_add(&at->key, key.p, key.n);
    }
    pthread_rwlock_unlock(&s->lock);
    return k != NULL;
}

static void write_slice(struct writer *w, struct slice *s)
{
    for (size_t i = 0; i < s->n; i++) {
        struct kv_version *v = s->items[i].version;
        if (s->items[i].count)
            write_key(w, v->key, s->items[i].count);
        write_version(w, v);
        kv_unref(v);
    }
    s->n = s->bytes = 0;
}

bool snapshot_base_write(struct state *s, const char *dir, struct snapshot_file *file,
                         const atomic_bool *stop, struct snapshot_values *values,
                         struct error **err)
{
    cleanup_writer struct writer w = {.packs = snapshot_file_is_packed(file),
                                      .moves = values ? &values->moves : NULL};
    struct place at = {0};
    struct slice slice = {0};
    file->kind = SNAPSHOT_BASE;
    pthread_rwlock_rdlock(&s->lock);
    file->from = mvcc_revision(s->kv);
    pthread_rwlock_unlock(&s->lock);
    bool ok = snapshot_blocks_open(&w.blocks, dir, file, true, err);
    for (bool more = ok; more;) {
        more = pick_slice(s, &slice, &at, &w.blocks.file.to);
        write_slice(&w, &slice);
        if (atomic_load(stop)) {
            error_setf(err, "stopped");
            ok = false;
        }
        ok = ok && flush_if_full(&w, err);
        more = more && ok;
    }
    buf_free(&at.key);
    free(slice.items);
    if (!ok || !snapshot_blocks_finish(&w.blocks, err))
        return false;
    *file = w.blocks.file;
    if (values)
        values->file = value_file_open(dir, file->name, file->bytes);
    return true;
}

/* --- loading --- */
struct reader {
    const uint8_t *p, *end;
    bool bad;
};

static uint64_t get_int(struct reader *r)
{
    uint64_t v = 0;
    r->bad |= !wire_read_varint(&r->p, r->end, &v);
    return v;
}

static struct bytes get_bytes(struct reader *r)
{
    uint64_t n = get_int(r);
    if (r->bad || n > (uint64_t)(r->end - r->p) || n > UINT32_MAX) {
        r->bad = true;
        return (struct bytes){NULL, 0};
    }
    struct bytes b = {(const char *)r->p, n};
    r->p += n;
    return b;
}

static char *get_string(struct reader *r)
{
    struct bytes b = get_bytes(r);
    return mem_strndup(b.n ? b.p : "", b.n);
}

static char **get_strings(struct reader *r)
{
    uint64_t n = get_int(r);
    if (n > (uint64_t)(r->end - r->p)) {
        r->bad = true;
        n = 0;
    }
    char **list = mem_alloc((n + 1) * sizeof(char *));
    for (uint64_t i = 0; i < n; i++)
        list[i] = get_string(r);
    return list;
}

static void read_members(struct reader *r, struct state *s)
{
    uint64_t n = get_int(r);
    for (uint64_t i = 0; i < n && !r->bad; i++) {
        ARRAY_GROW(s->members, s->n_members);
        struct member_info *m = &s->members[s->n_members++];
        m->id = get_int(r);
        m->name = get_string(r);
        m->client_urls = get_strings(r);
        m->learner = get_int(r) == 1;
        m->peer_urls = get_strings(r);
    }
    s->members_known = get_int(r) == 1;
    n = get_int(r);
    if (r->bad || n > (uint64_t)(r->end - r->p)) {
        r->bad = true;
        return;
    }
    s->removed = mem_alloc((n + 1) * sizeof(*s->removed));
    for (uint64_t i = 0; i < n; i++)
        s->removed[s->n_removed++] = get_int(r);
}

static void clear_head(struct state *s)
{
    lessor_free(s->leases);
    s->leases = lessor_new();
    state_clear_members(s);
    free(s->alarms);
    s->alarms = NULL;
    s->n_alarms = 0;
}

static void read_head(struct reader *r, struct snapshot_loader *l)
{
    struct state *s = l->state;
    clear_head(s);
    l->revision = (int64_t)get_int(r);
    l->compact_revision = (int64_t)get_int(r);
    if (l->revision < 1 || l->compact_revision < 0 || l->compact_revision > l->revision)
        r->bad = true;
    uint64_t n = get_int(r);
    for (uint64_t i = 0; i < n && !r->bad; i++) {
        int64_t id = (int64_t)get_int(r), ttl = (int64_t)get_int(r);
        if (!r->bad)
            lessor_grant(s->leases, id, ttl < 0 || ttl > LEASE_MAX_TTL ? LEASE_MAX_TTL : ttl,
                         s->now_ms());
    }
    read_members(r, s);
    n = get_int(r);
    for (uint64_t i = 0; i < n && !r->bad; i++) {
        int64_t member = (int64_t)get_int(r), alarm = (int64_t)get_int(r);
        if (!r->bad)
            state_add_alarm(s, member, alarm);
    }
}

/* Leaves a value packed if it can stay in its file. */
static bool take_packed(struct kv_saved *v, uint64_t len, size_t at_in_block, struct buf *unpacked)
{
    if (!packed_value_is_valid(v->value, at_in_block, len))
        return false;
    if (v->file && value_file_at(v->file, v->at, v->value.n)) {
        v->unpacked_len = (uint32_t)len;
        return true;
    }
    buf_reserve(unpacked, (size_t)len);
    bool ok = packed_value_unpack(v->value, unpacked->data, (size_t)len);
    v->value = (struct bytes){unpacked->data, (size_t)len};
    v->file = NULL;
    return ok;
}

static void read_key(struct reader *r, const struct snapshot_loader *l, const uint8_t *block,
                     bool packed)
{
    cleanup_buf struct buf unpacked = {0};
    struct mvcc *kv = l->state->kv;
    struct bytes name = get_bytes(r);
    uint64_t n = get_int(r);
    if (r->bad || n == 0) {
        r->bad = true;
        return;
    }
    struct kv_key *k = mvcc_load_key(kv, name);
    for (uint64_t i = 0; i < n && !r->bad; i++) {
        struct kv_saved v = {.file = l->file};
        v.mod = (int64_t)get_int(r);
        uint64_t sub = get_int(r);
        v.sub = (uint32_t)sub;
        v.create = (int64_t)get_int(r);
        v.version = (int64_t)get_int(r);
        v.lease = (int64_t)get_int(r);
        uint64_t unpacked_len = packed ? get_int(r) : 0;
        v.value = get_bytes(r);
        if (v.mod <= 0 || sub > UINT32_MAX || v.create < 0 || v.version < 0)
            r->bad = true;
        if (r->bad)
            return;
        size_t at_in_block = (size_t)((const uint8_t *)v.value.p - block);
        v.at = l->at + at_in_block;
        r->bad = unpacked_len && !take_packed(&v, unpacked_len, at_in_block, &unpacked);
        if (!r->bad)
            mvcc_load_version(kv, k, &v);
    }
}

bool snapshot_load_block(struct snapshot_loader *l, const uint8_t *p, size_t n)
{
    struct reader r = {p, p + n, false};
    while (!r.bad && r.p < r.end) {
        uint8_t kind = *r.p++;
        if (kind == 'K' || kind == 'P')
            read_key(&r, l, p, kind == 'P');
        else if (kind == 'H')
            read_head(&r, l);
        else
            r.bad = true;
    }
    return !r.bad;
}

/* A key that lives with a lease belongs to it. */
static void attach_leases(struct mvcc *kv, struct lessor *leases)
{
    if (lessor_count(leases) == 0)
        return;
    for (struct kv_key *k = mvcc_seek(kv, (struct bytes){NULL, 0}); k; k = mvcc_next(k)) {
        struct kv_version *v = mvcc_visible(k, 0);
        struct lease *l = v && v->lease ? lessor_find(leases, v->lease) : NULL;
        if (l)
            lessor_attach(l, k);
    }
}

bool snapshot_load_done(struct snapshot_loader *l)
{
    if (l->revision < mvcc_revision(l->state->kv) ||
        l->compact_revision < mvcc_compact_revision(l->state->kv) ||
        !mvcc_load_done(l->state->kv, l->revision, l->compact_revision))
        return false;
    attach_leases(l->state->kv, l->state->leases);
    return true;
}

static bool load_block(void *userdata, const uint8_t *p, size_t n, uint64_t at)
{
    struct snapshot_loader *l = userdata;
    l->at = at;
    return snapshot_load_block(l, p, n);
}

static bool load_files(struct state *s, const struct snapshot_list *files, const char *dir,
                       struct error **err)
{
    const struct snapshot_file *last = &files->files[files->n - 1];
    struct snapshot_loader l = {.state = s};
    mvcc_load_begin(s->kv, last->compacted);
    for (size_t i = 0; i < files->n; i++) {
        const struct snapshot_file *f = &files->files[i];
        l.file = value_file_open(dir, f->name, f->bytes);
        bool ok = snapshot_file_read(dir, f, load_block, &l, err);
        value_file_unref(l.file);
        if (!ok)
            return false;
    }
    if (l.revision == last->to && l.compact_revision == last->compacted && snapshot_load_done(&l))
        return true;
    error_setf(err, "the snapshot's files do not fit together");
    return false;
}

bool snapshot_load(struct state *s, const struct snapshot_list *l, const char *dir,
                   struct error **err)
{
    struct snapshot_list news;
    pthread_rwlock_wrlock(&s->lock);
    int64_t have = mvcc_log_size(s->kv) || mvcc_key_count(s->kv) ? mvcc_revision(s->kv) : 0;
    if (mvcc_is_held(s->kv)) /* a backup goes on with what it has */
        have = 0;
    if (!snapshot_list_news(l, have, &news)) {
        clear_head(s);
        mvcc_free(s->kv);
        s->kv = mvcc_new();
    }
    bool ok = load_files(s, &news, dir, err);
    pthread_rwlock_unlock(&s->lock);
    snapshot_list_clear(&news);
    return ok;
}

/* --- a view --- */
struct snapshot_view {
    struct state *state;
    struct mvcc *kv;
    int64_t revision, compact_revision;
};

struct snapshot_view *snapshot_view_begin(struct state *s)
{
    struct snapshot_view *v = mem_alloc(sizeof(*v));
    *v = (struct snapshot_view){s, s->kv, mvcc_revision(s->kv), mvcc_compact_revision(s->kv)};
    mvcc_hold(s->kv);
    return v;
}

void snapshot_view_end(struct snapshot_view *v)
{
    if (!v)
        return;
    mvcc_release(v->kv);
    free(v);
}

static int by_revision(const void *a, const void *b)
{
    const struct kv_version *x = *(const struct kv_version *const *)a,
                            *y = *(const struct kv_version *const *)b;
    return x->mod != y->mod ? (x->mod > y->mod) - (x->mod < y->mod)
                            : (x->sub > y->sub) - (x->sub < y->sub);
}

const struct kv_version **snapshot_view_versions(struct snapshot_view *view, size_t *n)
{
    const struct kv_version **all = NULL;
    size_t cap = 0;
    *n = 0;
    pthread_rwlock_rdlock(&view->state->lock);
    /* The store is held, so the key where a slice ends is still there when the next begins. */
    struct kv_key *k = mvcc_seek(view->kv, (struct bytes){NULL, 0});
    for (size_t i = 1; k; k = mvcc_next(k), i++) {
        for (const struct kv_version *v = k->latest; v; v = v->prev) {
            if (v->mod > view->revision)
                continue;
            bool base = v->mod < view->compact_revision;
            if (base && kv_is_delete(v))
                break;
            ARRAY_RESERVE(all, *n, cap);
            all[(*n)++] = v;
            if (base)
                break;
        }
        if (i % SLICE_KEYS == 0) {
            pthread_rwlock_unlock(&view->state->lock);
            pthread_rwlock_rdlock(&view->state->lock);
        }
    }
    pthread_rwlock_unlock(&view->state->lock);
    array_sort(all, *n, sizeof(*all), by_revision);
    return all;
}
