/* One resource's watch cache: a change goes into the tree, to each watcher, and into the ring of
 * recent events from which watches resume. There are two locks, and watchers_mutex is taken before
 * tree_mutex. Gets and lists need only the latter, so they do not wait while events are
 * delivered. */
#include "apiserver/storage/cacher.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "apiserver/storage/cacher_internal.h"
#include "apiserver/storage/packed.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

/* How much of the past a watch can be resumed from: what is younger than EVENTS_AGE_MS, and the last EVENTS_MIN events while they are
 * small, but never more than EVENTS_MAX events or EVENTS_BYTES of objects. */
#define EVENTS_MIN    128
#define EVENTS_SMALL  ((size_t)256 * 1024) /* of all of them */
#define EVENTS_MAX    32768
#define EVENTS_BYTES  ((size_t)16 * 1024 * 1024)
#define EVENTS_AGE_MS 75000 /* Kubernetes' */
#define REMEMBER_MS   300000

const char *const event_type_text[] = {"ADDED", "MODIFIED", "DELETED"};

/* --- events --- */

struct encoded *encoded_ref(struct encoded *e)
{
    __atomic_fetch_add(&e->refs, 1, __ATOMIC_RELAXED);
    return e;
}

void encoded_unref(void *p)
{
    struct encoded *e = p;
    if (e && __atomic_sub_fetch(&e->refs, 1, __ATOMIC_ACQ_REL) == 0)
        free(e);
}

struct cache_event *cache_event_ref(struct cache_event *e)
{
    __atomic_fetch_add(&e->refs, 1, __ATOMIC_RELAXED);
    return e;
}

/* Whoever still sends them has references. Who resumes later has new ones made. */
static void forget_encodings(struct cache_event *e)
{
    while (e->encodings) {
        struct encoded *first = e->encodings;
        e->encodings = first->next;
        encoded_unref(first);
    }
}

void cache_event_unref(struct cache_event *e)
{
    if (__atomic_sub_fetch(&e->refs, 1, __ATOMIC_ACQ_REL) != 0)
        return;
    stored_unref(e->object);
    stored_unref(e->old);
    forget_encodings(e);
    free(e);
}

struct stored *cache_event_object(const struct cache_event *e, enum event_type as)
{
    /* It left a selector: shown as it was, at the revision of the change. */
    if (as == EVENT_DELETED && e->type != EVENT_DELETED)
        return stored_at_revision(e->old ? e->old : e->object, e->revision);
    return stored_ref(e->object);
}

struct encoded *cache_event_find_encoding(const struct cache_event *e, struct encoding_key key)
{
    struct encoded *found = e->encodings;
    while (found && (found->key.resource != key.resource || found->key.variant != key.variant))
        found = found->next;
    return found;
}

struct encoded *cache_event_add_encoding(struct cache_event *e, struct encoding_key key,
                                         const struct buf *bytes)
{
    struct encoded *added = mem_realloc(NULL, sizeof *added + bytes->len);
    *added = (struct encoded){.refs = 1, .key = key, .next = e->encodings, .len = bytes->len};
    memcpy(added->bytes, buf_str(bytes), bytes->len);
    return e->encodings = added;
}

static size_t event_bytes(const struct cache_event *e)
{
    return sizeof *e + e->object->len;
}

static void drop_oldest(struct event_ring *r)
{
    struct cache_event *e = r->items[r->first];
    r->floor = e->revision;
    r->bytes -= event_bytes(e);
    r->first = (r->first + 1) % r->cap;
    r->count--;
    cache_event_unref(e);
}

static void trim(struct event_ring *r, int64_t now_ms)
{
    while (r->count && (r->count > EVENTS_MAX || r->bytes > EVENTS_BYTES ||
                        ((r->count > EVENTS_MIN || r->bytes > EVENTS_SMALL) &&
                         now_ms - r->items[r->first]->time_ms > EVENTS_AGE_MS)))
        drop_oldest(r);
}

static void remember_event(struct event_ring *r, struct cache_event *e)
{
    if (r->count == r->cap) {
        size_t cap = r->cap ? r->cap * 2 : 64;
        struct cache_event **items = mem_alloc(cap * sizeof *items);
        for (size_t i = 0; i < r->count; i++)
            items[i] = r->items[(r->first + i) % r->cap];
        free(r->items);
        r->items = items;
        r->cap = cap;
        r->first = 0;
    }
    r->items[(r->first + r->count++) % r->cap] = e;
    r->bytes += event_bytes(e);
    trim(r, e->time_ms);
}

/* --- a cache --- */

struct cache *cache_new(struct storage *s, const struct resource *r)
{
    struct cache *c = mem_alloc(sizeof *c);
    c->storage = s;
    c->resource = r;
    c->name = *r->group ? mem_printf("%s.%s", r->plural, r->group) : mem_strdup(r->plural);
    c->prefix = mem_printf("%s%s/", storage_prefix(), r->storage_prefix);
    c->prefix_len = strlen(c->prefix);
    pthread_mutex_init(&c->watchers_mutex, NULL);
    pthread_mutex_init(&c->tree_mutex, NULL);
    pthread_mutex_init(&c->loading_mutex, NULL);
    c->waiting_end = &c->waiting;
    tree_init(&c->tree);
    cache_index_init(&c->index, r);
    c->packer = packer_new(r);
    c->is_on_demand = r->ttl_seconds > 0;
    return c;
}

static void forget_snapshots(struct cache *c)
{
    for (size_t i = 0; i < REMEMBER_MAX; i++) {
        tree_root_unref(c->remembered[i].root);
        c->remembered[i] = (struct remembered){0};
    }
}

void cache_free(struct cache *c)
{
    while (c->ring.count)
        drop_oldest(&c->ring);
    free(c->ring.items);
    forget_snapshots(c);
    tree_clear(&c->tree);
    cache_index_free(&c->index);
    packer_free(c->packer);
    free(c->name);
    free(c->prefix);
    cache_drop_queue(c);
    pthread_mutex_destroy(&c->loading_mutex);
    pthread_mutex_destroy(&c->tree_mutex);
    pthread_mutex_destroy(&c->watchers_mutex);
    free(c);
}

const struct resource *cache_resource(const struct cache *c)
{
    return c->resource;
}

void cache_prefix(const struct cache *c, const char *ns, struct buf *out)
{
    buf_add(out, c->prefix, c->prefix_len);
    if (ns && *ns) {
        buf_adds(out, ns);
        buf_addc(out, '/');
    }
}

void cache_end_watches(struct cache *c, uint64_t revision)
{
    pthread_mutex_lock(&c->watchers_mutex);
    while (c->ring.count)
        drop_oldest(&c->ring);
    c->ring.floor = revision;
    cache_index_reset_watchers(&c->index);
    pthread_mutex_unlock(&c->watchers_mutex);
}

void cache_load(struct cache *c, struct tree *tree, uint64_t revision)
{
    pthread_mutex_lock(&c->watchers_mutex);
    while (c->ring.count)
        drop_oldest(&c->ring);
    c->ring.floor = revision;
    pthread_mutex_lock(&c->tree_mutex);
    struct tree old = c->tree;
    c->tree = *tree;
    cache_index_clear_objects(&c->index);
    cache_index_add_all(&c->index, c->tree.root);
    c->revision = revision;
    forget_snapshots(c);
    pthread_mutex_unlock(&c->tree_mutex);
    cache_index_reset_watchers(&c->index);
    pthread_mutex_unlock(&c->watchers_mutex);
    tree_clear(&old);
}

static struct cache_event *new_event(enum event_type type, uint64_t revision, struct stored *object,
                                     struct stored *old)
{
    struct cache_event *e = mem_alloc(sizeof *e);
    *e = (struct cache_event){.refs = 1,
                              .type = type,
                              .revision = revision,
                              .object = object,
                              .old = old,
                              .time_ms = time_monotonic_ms()};
    return e;
}

/* An event for watchers, who need the objects' text. Either object may be packed, or NULL. */
static struct cache_event *unpacked_event(uint64_t revision, struct stored *object, struct stored *replaced)
{
    struct stored *old = stored_unpack(replaced);
    if (object)
        return new_event(old ? EVENT_MODIFIED : EVENT_ADDED, revision, stored_unpack(object), old);
    return new_event(EVENT_DELETED, revision, stored_at_revision(old, revision), old);
}

void cache_apply(struct cache *c, const char *key, struct stored *object, uint64_t revision)
{
    /* No other thread changes the tree. */
    bool is_large = c->packer && tree_count(c->tree.root) >= PACK_FROM_COUNT;
    struct stored *kept = object ? packer_pack(is_large ? c->packer : NULL, object) : NULL;
    pthread_mutex_lock(&c->watchers_mutex);
    pthread_mutex_lock(&c->tree_mutex);
    cleanup_stored struct stored *replaced = kept ? tree_put(&c->tree, kept) : tree_remove(&c->tree, key);
    cache_index_replace(&c->index, replaced, kept);
    c->revision = revision;
    pthread_mutex_unlock(&c->tree_mutex);
    if (object || replaced) {
        struct cache_event *e = unpacked_event(revision, object, replaced);
        cache_index_deliver(&c->index, e);
        forget_encodings(e);
        /* The ring shares its objects with the tree and with earlier events. */
        remember_event(&c->ring, new_event(e->type, revision, stored_ref(kept ? kept : replaced), stored_ref(replaced)));
        cache_event_unref(e);
    }
    pthread_mutex_unlock(&c->watchers_mutex);
    stored_unref(object);
}

/* --- reading --- */

struct stored *cache_get_packed(struct cache *c, const char *ns, const char *name)
{
    assert(!c->loading || c->is_on_demand); /* an update only tries the cache first */
    cleanup_buf struct buf key = {0};
    cache_prefix(c, ns, &key);
    buf_adds(&key, name);
    pthread_mutex_lock(&c->tree_mutex);
    struct stored *s = stored_ref(tree_find(c->tree.root, key.data));
    pthread_mutex_unlock(&c->tree_mutex);
    return s;
}

struct stored *cache_get(struct cache *c, const char *ns, const char *name)
{
    cleanup_stored struct stored *s = cache_get_packed(c, ns, name);
    return stored_unpack(s);
}

/* With the tree's lock: what the cache is known to show. Other resources' changes count, because
 * all are applied in order. */
static uint64_t shown_revision(struct cache *c)
{
    uint64_t all = storage_revision(c->storage);
    return all > c->revision ? all : c->revision;
}

struct tree_root *cache_snapshot(struct cache *c, uint64_t *revision)
{
    assert(!c->loading);
    pthread_mutex_lock(&c->tree_mutex);
    struct tree_root *root = tree_snapshot(&c->tree);
    *revision = shown_revision(c);
    pthread_mutex_unlock(&c->tree_mutex);
    return root;
}

struct tree_root *cache_snapshot_of(struct cache *c, const struct cache_selection *selection,
                                    uint64_t *revision)
{
    assert(!c->loading);
    bool is_one = selection->name && !c->custom && (selection->ns || !c->resource->namespaced);
    cleanup_buf struct buf key = {0};
    struct tree found = {0};
    pthread_mutex_lock(&c->tree_mutex);
    if (is_one) {
        cache_prefix(c, selection->ns, &key);
        buf_adds(&key, selection->name);
        struct stored *object = tree_find(c->tree.root, key.data);
        tree_init(&found);
        if (object)
            tree_put(&found, stored_ref(object));
    } else if (selection->node) {
        found.root = cache_index_objects_of(&c->index, selection->node);
    }
    if (!found.root)
        found.root = tree_snapshot(&c->tree);
    *revision = shown_revision(c);
    pthread_mutex_unlock(&c->tree_mutex);
    return found.root;
}

int64_t cache_count(struct cache *c, const char *ns)
{
    cleanup_buf struct buf prefix = {0};
    struct tree_cursor first, end;
    cache_prefix(c, ns, &prefix);
    pthread_mutex_lock(&c->tree_mutex);
    tree_seek(&first, c->tree.root, prefix.data, false);
    prefix.data[prefix.len - 1]++;
    tree_seek(&end, c->tree.root, prefix.data, false);
    int64_t count = c->loading ? -1 : (int64_t)tree_distance(&first, &end);
    pthread_mutex_unlock(&c->tree_mutex);
    return count;
}

void cache_walk_start(struct cache_walk *walk, struct cache *c)
{
    uint64_t revision;
    walk->root = cache_snapshot(c, &revision);
    tree_seek(&walk->cursor, walk->root, "", false);
}

struct stored *cache_walk_next(struct cache_walk *walk)
{
    return tree_next(&walk->cursor);
}

void cache_walk_end(struct cache_walk *walk)
{
    tree_root_unref(walk->root);
}

struct tree_root *cache_snapshot_at(struct cache *c, uint64_t revision)
{
    struct tree_root *root = NULL;
    if (c->loading || revision < atomic_load(&c->storage->compacted))
        return NULL;
    pthread_mutex_lock(&c->tree_mutex);
    if (revision >= c->revision && revision <= shown_revision(c)) {
        root = tree_snapshot(&c->tree); /* nothing has changed since */
    } else {
        for (size_t i = 0; i < REMEMBER_MAX && !root; i++)
            if (c->remembered[i].root && c->remembered[i].revision == revision)
                root = tree_root_ref(c->remembered[i].root);
    }
    pthread_mutex_unlock(&c->tree_mutex);
    return root;
}

void cache_remember(struct cache *c, struct tree_root *root, uint64_t revision)
{
    int64_t now = time_monotonic_ms();
    struct tree_root *drop[REMEMBER_MAX] = {0};
    size_t drops = 0, place = 0;
    pthread_mutex_lock(&c->tree_mutex);
    for (size_t i = 0; i < REMEMBER_MAX; i++) {
        struct remembered *m = &c->remembered[i];
        if (m->root && now - m->time_ms > REMEMBER_MS) {
            drop[drops++] = m->root;
            *m = (struct remembered){0};
        }
        if (m->root && m->revision == revision) { /* there already */
            m->time_ms = now;
            place = REMEMBER_MAX;
            break;
        }
        if (c->remembered[i].time_ms < c->remembered[place].time_ms)
            place = i;
    }
    if (place < REMEMBER_MAX) {
        if (c->remembered[place].root)
            drop[drops++] = c->remembered[place].root;
        c->remembered[place] = (struct remembered){tree_root_ref(root), revision, now};
    }
    pthread_mutex_unlock(&c->tree_mutex);
    for (size_t i = 0; i < drops; i++)
        tree_root_unref(drop[i]);
}

void cache_tidy(struct cache *c)
{
    int64_t now = time_monotonic_ms();
    struct tree_root *drop[REMEMBER_MAX];
    size_t drops = 0;
    cache_unload_if_idle(c);
    packer_tidy(c->packer);
    pthread_mutex_lock(&c->watchers_mutex);
    trim(&c->ring, now);
    pthread_mutex_unlock(&c->watchers_mutex);
    pthread_mutex_lock(&c->tree_mutex);
    for (size_t i = 0; i < REMEMBER_MAX; i++) {
        struct remembered *m = &c->remembered[i];
        if (!m->root || now - m->time_ms <= REMEMBER_MS)
            continue;
        drop[drops++] = m->root;
        *m = (struct remembered){0};
    }
    pthread_mutex_unlock(&c->tree_mutex);
    for (size_t i = 0; i < drops; i++)
        tree_root_unref(drop[i]);
}

/* --- watchers --- */

bool cache_watch(struct cache *c, struct cache_watcher *w, struct error **err)
{
    assert(!c->loading);
    pthread_mutex_lock(&c->watchers_mutex);
    struct event_ring *r = &c->ring;
    bool ok = w->since >= r->floor;
    if (!ok) {
        error_set(err, 410, "Expired", "too old resource version: %" PRIu64 " (%" PRIu64 ")",
                  w->since, r->floor);
    } else {
        size_t lo = 0, hi = r->count; /* the first event after w->since */
        while (lo < hi) {
            size_t mid = (lo + hi) / 2;
            if (r->items[(r->first + mid) % r->cap]->revision > w->since)
                hi = mid;
            else
                lo = mid + 1;
        }
        for (; lo < r->count; lo++) {
            const struct cache_event *past = r->items[(r->first + lo) % r->cap];
            if (!cache_index_concerns(&c->index, w, past))
                continue;
            struct cache_event *e = unpacked_event(past->revision, past->type == EVENT_DELETED ? NULL : past->object, past->old);
            w->deliver(w, e);
            forget_encodings(e);
            cache_event_unref(e);
        }
        cache_index_link(&c->index, w);
    }
    pthread_mutex_unlock(&c->watchers_mutex);
    return ok;
}

struct tree_root *cache_watch_list(struct cache *c, struct cache_watcher *w, uint64_t *revision)
{
    pthread_mutex_lock(&c->watchers_mutex);
    struct tree_root *root = cache_snapshot_of(c, &w->selection, revision);
    w->since = *revision;
    cache_index_link(&c->index, w);
    pthread_mutex_unlock(&c->watchers_mutex);
    return root;
}

void cache_unwatch(struct cache *c, struct cache_watcher *w)
{
    pthread_mutex_lock(&c->watchers_mutex);
    if (w->link)
        cache_index_unlink(&c->index, w);
    pthread_mutex_unlock(&c->watchers_mutex);
}

uint64_t cache_lock_watchers(struct cache *c)
{
    pthread_mutex_lock(&c->watchers_mutex);
    pthread_mutex_lock(&c->tree_mutex);
    uint64_t revision = shown_revision(c);
    pthread_mutex_unlock(&c->tree_mutex);
    return revision;
}

void cache_unlock_watchers(struct cache *c)
{
    pthread_mutex_unlock(&c->watchers_mutex);
}

size_t cache_watcher_count(struct cache *c)
{
    pthread_mutex_lock(&c->watchers_mutex);
    size_t n = c->index.watcher_count;
    pthread_mutex_unlock(&c->watchers_mutex);
    return n;
}
