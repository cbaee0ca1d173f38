/* Following the store: one thread loads the objects at one revision and then applies every later
 * change, in order; a few threads ask the store how far it is for those who read consistently; one
 * thread keeps the deadlines. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "apiserver/encryption/encryption.h"
#include "apiserver/storage/cacher_internal.h"
#include "apiserver/storage/etcd_question.h"
#include "apiserver/storage/storage.h"
#include "apiserver/storage/stored_value.h"
#include "common/http/httpd.h"
#include "common/json/json.h"
#include "common/base/adaptive_timeout.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

#define GAP_MAX_US          300
#define GAP_EACH_US         40 /* what a question costs, over those who share it */
#define SLOW_ANSWER_US      20000
#define QUESTION_TIMEOUT_MS 10000 /* a turn for each of three members; then the client retries */
#define REACH_TIMEOUT_MS    8000 /* from the store's answer until the cache must have got there */
#define STALLED_MS          1500 /* a watch that is this late may be dead: see restart_if_stalled() */
#define TIDY_MS             10000
#define LOOK_MS             250 /* how often deadlines are looked at */
#define CALM_LOOK_MS        1000 /* while nobody waits; less than any deadline */
#define NAMED_TIMEOUT_MS    3000 /* Kubernetes' limit for a resourceVersion that is not there yet */

uint64_t storage_revision(struct storage *s)
{
    return atomic_load(&s->revision);
}

/* --- who waits --- */

static void notify_waiters(struct waiter *list, const struct error *err)
{
    while (list) {
        struct waiter *w = list;
        list = w->next;
        w->fn(w->userdata, err);
        free(w);
    }
}

/* Takes those out of s->waiting whose revision is reached. */
static struct waiter *take_reached(struct storage *s)
{
    struct waiter *out = NULL, **link = &s->waiting;
    uint64_t revision = storage_revision(s);
    while (*link) {
        struct waiter *w = *link;
        if (w->revision <= revision) {
            *link = w->next;
            w->next = out;
            out = w;
        } else {
            link = &w->next;
        }
    }
    return out;
}

static void set_revision(struct storage *s, uint64_t revision)
{
    atomic_store(&s->revision, revision);
    pthread_mutex_lock(&s->mutex);
    struct waiter *reached = s->waiting ? take_reached(s) : NULL;
    pthread_mutex_unlock(&s->mutex);
    notify_waiters(reached, NULL);
}

static struct waiter *new_waiter(storage_fn *fn, void *userdata)
{
    struct waiter *w = mem_alloc(sizeof *w);
    w->fn = fn;
    w->userdata = userdata;
    return w;
}

static void refuse(struct waiter *w)
{
    struct error *err = NULL;
    error_set(&err, 503, "ServiceUnavailable", "the server is shutting down");
    notify_waiters(w, err);
    error_free(err);
}

void storage_consistent(struct storage *s, storage_fn *fn, void *userdata)
{
    struct waiter *w = new_waiter(fn, userdata);
    pthread_mutex_lock(&s->mutex);
    bool stopping = atomic_load(&s->stopping);
    if (!stopping) {
        if (s->asking) {
            s->asking_end->next = w;
        } else {
            s->asking = w;
            pthread_cond_signal(&s->asked);
        }
        s->asking_end = w;
    }
    pthread_mutex_unlock(&s->mutex);
    if (stopping)
        refuse(w);
}

void storage_wait_revision(struct storage *s, uint64_t revision, storage_fn *fn, void *userdata)
{
    if (revision <= storage_revision(s)) {
        fn(userdata, NULL);
        return;
    }
    struct waiter *w = new_waiter(fn, userdata);
    w->revision = revision;
    w->named = true;
    w->deadline_ms = time_monotonic_ms() + NAMED_TIMEOUT_MS;
    pthread_mutex_lock(&s->mutex);
    bool reached = revision <= storage_revision(s), stopping = atomic_load(&s->stopping);
    if (!reached && !stopping) {
        w->next = s->waiting;
        s->waiting = w;
    }
    pthread_mutex_unlock(&s->mutex);
    if (stopping)
        refuse(w);
    else if (reached)
        notify_waiters(w, NULL);
}

/* --- asking the store how far it is --- */

static bool fetch_store_revision(struct storage *s, uint64_t *revision, struct error **err)
{
    /* A linearizable read of a key that is not there; the header says the revision. */
    static const char question[] = "{\"key\":\"AA==\",\"limit\":\"1\",\"count_only\":true}";
    cleanup_json cJSON *answer = NULL;
    struct error *why = NULL;
    if (etcd_call(s->etcd, "/v3/kv/range", question, true, QUESTION_TIMEOUT_MS, &answer, &why) !=
        ETCD_DONE) {
        storage_unavailable(err, why);
        error_free(why);
        return false;
    }
    *revision = etcd_header_revision(answer);
    return true;
}

bool storage_healthy(struct storage *s, struct error **err)
{
    uint64_t revision;
    return fetch_store_revision(s, &revision, err);
}

/* Takes all who wait once it is this reader's turn; NULL at the end. One question at a time, and the
 * next one a moment later, the more so the more asked: they will share it. Only when the answer is
 * slow, the other reader asks beside it. */
static struct waiter *take_asking(struct storage *s)
{
    struct waiter *batch = NULL;
    pthread_mutex_lock(&s->mutex);
    while (!atomic_load(&s->stopping) || s->asking) {
        if (!s->asking) {
            pthread_cond_wait(&s->asked, &s->mutex);
            continue;
        }
        int64_t now = time_monotonic_us();
        int64_t turn = s->asked_us + (s->questions ? SLOW_ANSWER_US : s->gap_us);
        if (now >= turn || atomic_load(&s->stopping)) {
            batch = s->asking;
            s->asking = s->asking_end = NULL;
            s->questions++;
            s->asked_us = now;
            s->gap_us = 0;
            for (const struct waiter *w = batch->next; w && s->gap_us < GAP_MAX_US; w = w->next)
                s->gap_us += GAP_EACH_US;
            break;
        }
        thread_cond_wait_until_us(&s->asked, &s->mutex, turn);
    }
    pthread_mutex_unlock(&s->mutex);
    return batch;
}

/* The reader then looks itself who waits. */
static void end_revision_question(struct storage *s)
{
    pthread_mutex_lock(&s->mutex);
    s->questions--;
    pthread_mutex_unlock(&s->mutex);
}

static void *run_reader(void *arg)
{
    struct storage *s = arg;
    struct etcd_question *question = etcd_question_new(s->etcd);
    for (;;) {
        struct waiter *batch = take_asking(s);
        if (!batch) {
            etcd_question_free(question);
            return NULL;
        }
        uint64_t revision = 0, before = storage_revision(s);
        cleanup_error struct error *err = NULL;
        if (!etcd_question_ask(question, &revision) && !fetch_store_revision(s, &revision, &err)) {
            end_revision_question(s);
            notify_waiters(batch, err);
            continue;
        }
        if (revision < before) { /* time does not run backwards: it is another store now, or one
                                    from a backup */
            log_warn("The store has gone back in time, loading all objects again", "revision",
                     log_int((long long)revision));
            atomic_store(&s->reload, true);
            etcd_watch_break(s->watch);
        }
        int64_t deadline = time_monotonic_ms() + REACH_TIMEOUT_MS;
        struct waiter *reached = NULL;
        pthread_mutex_lock(&s->mutex);
        for (struct waiter *w = batch, *next; w; w = next) {
            next = w->next;
            w->revision = revision;
            w->deadline_ms = deadline;
        }
        if (revision <= storage_revision(s)) {
            reached = batch;
        } else {
            struct waiter *last = batch;
            while (last->next)
                last = last->next;
            last->next = s->waiting;
            s->waiting = batch;
        }
        pthread_mutex_unlock(&s->mutex);
        notify_waiters(reached, NULL);
        end_revision_question(s);
    }
}

struct watch_progress {
    uint64_t revision;
    int64_t since_ms; /* when the watch reached it, or was last restarted */
    struct adaptive_timeout timeout;
};

/* A late watch that still delivers is only slow, and a new one needs time to connect. */
static void restart_if_stalled(struct storage *s, struct watch_progress *p, bool is_late)
{
    int64_t now = time_monotonic_ms();
    int limit_ms = adaptive_timeout_ms(&p->timeout, STALLED_MS);
    if (p->revision != storage_revision(s)) {
        p->revision = storage_revision(s);
        p->since_ms = now;
    } else if (is_late && now - p->since_ms >= limit_ms) {
        adaptive_timeout_record(&p->timeout, limit_ms);
        p->since_ms = now;
        etcd_watch_break(s->watch);
    }
}

static void *run_timer(void *arg)
{
    struct storage *s = arg;
    int64_t tidied = time_monotonic_ms();
    struct watch_progress progress = {0};
    pthread_mutex_lock(&s->mutex);
    while (!atomic_load(&s->stopping)) {
        thread_cond_wait_until(&s->changed, &s->mutex, time_next_tick_ms(s->waiting ? LOOK_MS : CALM_LOOK_MS));
        int64_t now = time_monotonic_ms();
        struct waiter *late = NULL, *late_named = NULL, **link = &s->waiting;
        bool stalled = false;
        while (*link) {
            struct waiter *w = *link;
            if (now >= w->deadline_ms) {
                *link = w->next;
                struct waiter **list = w->named ? &late_named : &late;
                w->next = *list;
                *list = w;
                continue;
            }
            stalled |= !w->named && w->deadline_ms - now < REACH_TIMEOUT_MS - STALLED_MS;
            link = &w->next;
        }
        pthread_mutex_unlock(&s->mutex);
        restart_if_stalled(s, &progress, stalled);
        if (now - tidied >= TIDY_MS) {
            tidied = now;
            cleanup_caches struct caches all = storage_all_caches(s);
            for (size_t i = 0; i < all.count; i++)
                cache_tidy(all.items[i]);
        }
        for (struct waiter *w = late_named, *next; w; w = next) {
            next = w->next;
            w->next = NULL;
            cleanup_error struct error *err = NULL;
            error_set(&err, 504, "Timeout",
                      "Too large resource version: %" PRIu64 ", current: %" PRIu64, w->revision,
                      storage_revision(s));
            err->details = mem_strdup("{\"causes\":[{\"reason\":\"ResourceVersionTooLarge\","
                                      "\"message\":\"Too large resource "
                                      "version\"}],\"retryAfterSeconds\":1}");
            notify_waiters(w, err);
        }
        if (late) {
            cleanup_error struct error *err = NULL;
            error_set(&err, 504, "Timeout", "the watch cache does not keep up with the store");
            notify_waiters(late, err);
        }
        pthread_mutex_lock(&s->mutex);
    }
    pthread_mutex_unlock(&s->mutex);
    return NULL;
}

/* --- loading --- */

/* Another store, or one from a backup, gives the same revisions to other changes. */
static void forget_written(struct storage *s)
{
    for (unsigned i = 0; i < WRITTEN_MAX; i++) {
        pthread_mutex_lock(&s->written_mutex);
        struct stored *object = s->written[i];
        s->written[i] = NULL;
        pthread_mutex_unlock(&s->written_mutex);
        stored_unref(object);
    }
}

static bool load(struct storage *s, struct error **err)
{
    forget_written(s);
    struct load l = {.caches = storage_all_caches(s)};
    l.trees = mem_alloc(l.caches.count * sizeof *l.trees);
    for (size_t i = 0; i < l.caches.count; i++)
        tree_init(&l.trees[i]);
    unreadable_begin_load(s);
    bool is_first = !s->ready; /* only this thread sets it */
    bool ok = is_first ? load_essential_objects(s, &l, err)
                       : load_range(s, &l, storage_prefix(), storage_prefix_end(), err);
    if (ok) {
        size_t objects = 0;
        for (size_t i = 0; i < l.caches.count; i++) {
            if (is_first && l.caches.items[i]->is_deferred) {
                tree_clear(&l.trees[i]);
                continue;
            }
            objects += tree_count(l.trees[i].root);
            cache_replace(l.caches.items[i], &l.trees[i], l.revision);
        }
        log_info("Loaded objects from the store", "objects", log_int((long long)objects), "revision",
                 log_int((long long)l.revision));
        unserved_report(&l.unserved);
        unreadable_end_load(s);
        set_revision(s, l.revision);
    } else {
        for (size_t i = 0; i < l.caches.count; i++)
            tree_clear(&l.trees[i]);
    }
    free(l.trees);
    strmap_clear(&l.unserved, NULL);
    caches_release(&l.caches);
    return ok;
}

/* --- following --- */

void sync_note_written(struct storage *s, struct stored *object)
{
    if (!object)
        return;
    struct stored **slot = &s->written[object->revision % WRITTEN_MAX];
    pthread_mutex_lock(&s->written_mutex);
    struct stored *before = *slot;
    *slot = stored_ref(object);
    pthread_mutex_unlock(&s->written_mutex);
    stored_unref(before);
}

/* NULL: somebody else wrote it, or its writer has not heard of it yet. */
static struct stored *take_written(struct storage *s, const char *key, uint64_t revision)
{
    struct stored **slot = &s->written[revision % WRITTEN_MAX], *found = NULL;
    pthread_mutex_lock(&s->written_mutex);
    if (*slot && (*slot)->revision == revision && !strcmp((*slot)->key, key)) {
        found = *slot;
        *slot = NULL;
    }
    pthread_mutex_unlock(&s->written_mutex);
    return found;
}

/* Of an event and its kv; the texts are base64. */
struct change_seen {
    bool deleted;
    uint64_t revision;
    struct json_slice key, value;
};

static struct change_seen read_event(struct json_slice event)
{
    struct change_seen c = {0};
    struct json_slice name, value;
    while (json_next_member(&event, &name, &value)) {
        if (json_slice_is(&name, "type")) {
            c.deleted = json_slice_is(&value, "\"DELETE\"");
        } else if (json_slice_is(&name, "kv")) {
            for (struct json_slice kv = value; json_next_member(&kv, &name, &value);) {
                if (json_slice_is(&name, "key"))
                    c.key = json_slice_string(&value);
                else if (json_slice_is(&name, "value"))
                    c.value = json_slice_string(&value);
                else if (json_slice_is(&name, "mod_revision"))
                    c.revision = json_slice_uint(&value);
            }
        }
    }
    return c;
}

static bool decode(struct json_slice base64, struct buf *out)
{
    buf_clear(out);
    return buf_add_base64_decoded(out, base64.at, (size_t)(base64.end - base64.at));
}

static void apply(struct storage *s, const struct change_seen *seen, struct buf *key,
                  struct buf *value)
{
    if (seen->revision <= storage_revision(s) || !decode(seen->key, key))
        return;
    cleanup_cache struct cache *c = storage_find_cache(s, buf_str(key));
    if (!c)
        return;
    unreadable_forget(s, key->data);
    if (seen->deleted) {
        cache_change(c, key->data, NULL, seen->revision);
        return;
    }
    struct stored *object = take_written(s, key->data, seen->revision);
    if (!object && decode(seen->value, value)) {
        cleanup_error struct error *err = NULL;
        if (!encryption_open(c->name, key->data, value, false, &err)) {
            cache_miss_change(c);
            unreadable_note(c, key->data, value, err);
            return;
        }
        object = stored_value_read(c->resource, key->data, seen->revision, value, &err);
        if (!object) {
            cache_miss_change(c);
            unreadable_note(c, key->data, NULL, err);
            cache_end_watches(c, seen->revision);
        }
    }
    if (object)
        cache_change(c, key->data, object, seen->revision);
}

/* The latest revision among them. */
static uint64_t apply_all(struct storage *s, struct json_slice events)
{
    cleanup_buf struct buf key = {0}, value = {0};
    uint64_t revision = 0;
    for (struct json_slice event; json_next_item(&events, &event);) {
        struct change_seen seen = read_event(event);
        apply(s, &seen, &key, &value);
        if (seen.revision > revision)
            revision = seen.revision;
    }
    return revision;
}

static bool on_result(void *userdata, struct json_slice result)
{
    struct storage *s = userdata;
    if (atomic_load(&s->stopping))
        return false;
    uint64_t revision = 0, compacted = 0;
    bool canceled = false;
    struct json_slice name, member;
    while (json_next_member(&result, &name, &member)) {
        if (json_slice_is(&name, "canceled"))
            canceled = json_slice_is(&member, "true");
        else if (json_slice_is(&name, "compact_revision"))
            compacted = json_slice_uint(&member);
        else if (json_slice_is(&name, "events"))
            revision = apply_all(s, member);
    }
    if (canceled && compacted) {
        log_warn("The last revision seen was compacted, loading all objects again");
        atomic_store(&s->reload, true);
    }
    if (revision > storage_revision(s))
        set_revision(s, revision);
    return !canceled && !atomic_load(&s->reload);
}

static void *run_sync(void *arg)
{
    struct storage *s = arg;
    httpd_leave_sending(); /* to those who waited for a revision */
    bool loaded = false;
    int failures = 0;
    while (!atomic_load(&s->stopping)) {
        cleanup_error struct error *err = NULL;
        if (!loaded || atomic_exchange(&s->reload, false)) {
            pthread_mutex_lock(&s->load_mutex);
            loaded = load(s, &err);
            pthread_mutex_unlock(&s->load_mutex);
            if (!loaded) {
                if (failures++ % 50 == 0)
                    log_warn("The store cannot be read yet", "err", error_message(err));
                time_sleep_ms(failures < 100 ? 20 : 200);
                continue;
            }
            pthread_mutex_lock(&s->mutex);
            s->ready = true;
            pthread_cond_broadcast(&s->changed);
            pthread_mutex_unlock(&s->mutex);
        }
        int64_t began = time_monotonic_ms();
        if (!etcd_watch_run(s->watch, storage_revision(s) + 1, on_result, s, &err) &&
            !atomic_load(&s->stopping))
            log_info("The store's watch ended, it is resumed", "why", error_message(err),
                     "revision", log_int((long long)storage_revision(s)));
        if (time_monotonic_ms() - began < 1000)
            time_sleep_ms(failures++ < 20 ? 20 : 200);
        else
            failures = 0;
    }
    return NULL;
}

bool storage_wait_ready(struct storage *s, int64_t timeout_ms)
{
    int64_t deadline = time_monotonic_ms() + timeout_ms;
    pthread_mutex_lock(&s->mutex);
    while (!s->ready && !atomic_load(&s->stopping) &&
           (timeout_ms < 0 || time_monotonic_ms() < deadline))
        thread_cond_wait_until(&s->changed, &s->mutex, time_monotonic_ms() + 1000);
    bool ready = s->ready;
    pthread_mutex_unlock(&s->mutex);
    return ready;
}

bool sync_start(struct storage *s, struct error **err)
{
    int rc = pthread_create(&s->sync_thread, NULL, run_sync, s);
    if (!rc)
        rc = pthread_create(&s->timer_thread, NULL, run_timer, s);
    for (int i = 0; i < READERS && !rc; i++)
        rc = pthread_create(&s->readers[i], NULL, run_reader, s);
    if (rc)
        error_set_errno(err, rc, "start a thread");
    return !rc;
}

void sync_stop(struct storage *s)
{
    pthread_mutex_lock(&s->mutex);
    atomic_store(&s->stopping, true);
    pthread_cond_broadcast(&s->changed);
    pthread_cond_broadcast(&s->asked);
    pthread_mutex_unlock(&s->mutex);
    etcd_watch_break(s->watch);
    pthread_join(s->sync_thread, NULL);
    pthread_join(s->timer_thread, NULL);
    if (s->has_load_thread)
        pthread_join(s->load_thread, NULL);
    for (int i = 0; i < READERS; i++)
        pthread_join(s->readers[i], NULL);
    refuse(s->waiting);
    s->waiting = NULL;
}
