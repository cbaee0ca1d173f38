/* Events about objects, with client-go's correlation, in this order: similar events are combined, a
 * source that floods one object is cut off, and equal events are counted up. Callers only build and
 * queue an event; correlation, its LRU cache and the requests belong to the recorder's thread. */
#include "common/client/recorder.h"
#include <pthread.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

#define QUEUE_MAX        1000
#define CACHE_MAX        1024
#define MESSAGE_MAX      1024
#define SPAM_BURST       25.0
#define SPAM_REFILL_MS   300000.0 /* one more event each five minutes */
#define SIMILAR_MAX      10
#define SIMILAR_WINDOW_S 600
#define ATTEMPTS_MAX     12 /* as in client-go; events may be lost */

struct event {
    struct event *next;
    cJSON *json; /* complete, ready to be created */
};

enum cached_kind { CACHED_EVENT, CACHED_SIMILAR, CACHED_SPAM };

/* What is remembered of earlier events; the least recently used is forgotten first. */
struct cached {
    const char *key; /* the map's */
    /* CACHED_EVENT: the event in the API. */
    char *name;
    int64_t count;
    char first_timestamp[TIME_TEXT_MAX];
    /* CACHED_SIMILAR */
    int64_t similar, last_s;
    unsigned messages[SIMILAR_MAX]; /* hashes of the different messages seen */
    /* CACHED_SPAM */
    double tokens;
    int64_t refilled_ms;
};

struct recorder {
    struct kube_client *client;
    char *component, *host;
    pthread_mutex_t lock;
    pthread_cond_t work, idle;
    struct event *head, **tail;
    int queued;
    bool busy, stop;
    bool started; /* the thread runs; it ends after IDLE_MS without events */
    bool gave_up; /* the API failed after `stop`, so the remaining events are dropped */
    /* The thread's own. */
    struct strmap cache; /* in the order of use */
};

/* --- the cache --- */

static void cache_drop(struct recorder *r, struct cached *c)
{
    strmap_remove(&r->cache, c->key);
    free(c->name);
    free(c);
}

static struct cached *cache_get(struct recorder *r, enum cached_kind kind, const char *key)
{
    cleanup_free char *whole_key = mem_printf("%d%s", (int)kind, key);
    struct cached *c = strmap_remove(&r->cache, whole_key);
    if (r->cache.count >= CACHE_MAX)
        cache_drop(r, r->cache.first->value);
    if (!c)
        c = mem_dup(&(struct cached){.tokens = SPAM_BURST}, sizeof *c);
    strmap_put(&r->cache, whole_key, c);
    c->key = r->cache.last->key;
    return c;
}

/* --- correlation --- */

/* Who speaks about what. */
static void add_object_key(struct buf *key, const cJSON *event)
{
    static const char *const fields[] = {"source.component",    "source.host",
                                         "involvedObject.kind", "involvedObject.namespace",
                                         "involvedObject.name", "involvedObject.fieldPath",
                                         "involvedObject.uid",  "involvedObject.apiVersion"};
    for (size_t i = 0; i < ARRAY_LEN(fields); i++)
        buf_printf(key, "%s\x1f", json_str_or(event, fields[i], ""));
}

static bool is_spam(struct recorder *r, const cJSON *event)
{
    cleanup_buf struct buf key = {0};
    add_object_key(&key, event);
    buf_adds(&key,
             json_str_or(event, "type", "")); /* warnings do not drown the news of their end */
    struct cached *c = cache_get(r, CACHED_SPAM, key.data);
    int64_t now = time_monotonic_ms();
    if (c->refilled_ms) {
        c->tokens += (double)(now - c->refilled_ms) / SPAM_REFILL_MS;
        if (c->tokens > SPAM_BURST)
            c->tokens = SPAM_BURST;
    }
    c->refilled_ms = now;
    if (c->tokens < 1)
        return true;
    c->tokens -= 1;
    return false;
}

/* More than ten different messages for one reason within ten minutes become one event. */
static bool is_one_of_many(struct recorder *r, const cJSON *event)
{
    cleanup_buf struct buf key = {0};
    add_object_key(&key, event);
    buf_printf(&key, "%s\x1f%s", json_str_or(event, "type", ""), json_str_or(event, "reason", ""));
    struct cached *c = cache_get(r, CACHED_SIMILAR, key.data);
    int64_t now = time_now_seconds();
    if (now - c->last_s > SIMILAR_WINDOW_S)
        c->similar = 0;
    c->last_s = now;
    unsigned h = (unsigned)text_hash(TEXT_HASH_START, json_str_or(event, "message", ""));
    for (int64_t i = 0; i < c->similar && i < SIMILAR_MAX; i++)
        if (c->messages[i] == h)
            return c->similar >= SIMILAR_MAX;
    if (c->similar < SIMILAR_MAX)
        c->messages[c->similar++] = h;
    return c->similar >= SIMILAR_MAX;
}

/* Tries until it is clear whether the API took it. True when it did. */
static bool send_with_retries(struct recorder *r, const char *method, const char *path,
                              const cJSON *body, struct error **err)
{
    for (int attempt = 1;; attempt++) {
        cleanup_error struct error *e = NULL;
        cleanup_json cJSON *answer = kube_request(
            r->client, method, path,
            *method == 'P' && method[1] == 'A' ? "application/merge-patch+json" : NULL, body, &e);
        if (answer)
            return true;
        bool permanent = e->code >= 400 && e->code < 500 && e->code != 429;
        pthread_mutex_lock(&r->lock);
        bool stop = r->stop;
        if (!permanent && !stop && attempt < ATTEMPTS_MAX) {
            int64_t until = time_monotonic_ms() + (attempt < 5 ? 500 * attempt : 2500);
            while (!r->stop && time_monotonic_ms() < until)
                thread_cond_wait_until(&r->work, &r->lock, until);
            pthread_mutex_unlock(&r->lock);
            continue;
        }
        r->gave_up = stop && !permanent;
        pthread_mutex_unlock(&r->lock);
        error_move(err, e);
        e = NULL;
        return false;
    }
}

static void record(struct recorder *r, cJSON *event)
{
    if (is_one_of_many(r, event)) {
        cleanup_free char *message =
            mem_printf("(combined from similar events): %s", json_str_or(event, "message", ""));
        json_set_str(event, "message", message);
    }
    if (is_spam(r, event))
        return;
    cleanup_buf struct buf key = {0};
    add_object_key(&key, event);
    const char *message = json_str_or(event, "message", "");
    bool combined = !strncmp(message, "(combined", 9);
    buf_printf(&key, "%s\x1f%s\x1f%s", json_str_or(event, "type", ""), json_str_or(event, "reason", ""),
               combined ? "(combined" : message);
    struct cached *c = cache_get(r, CACHED_EVENT, key.data);
    const char *ns = json_str_or(event, "metadata.namespace", "default");
    cleanup_error struct error *err = NULL;
    if (c->name) {
        cleanup_json cJSON *patch = cJSON_CreateObject();
        json_set_int(patch, "count", c->count + 1);
        json_set_str(patch, "lastTimestamp", json_str(event, "lastTimestamp"));
        if (combined)
            json_set_str(patch, "message", message);
        cleanup_free char *path = kube_path_new("v1", "events", ns, c->name, NULL);
        if (send_with_retries(r, "PATCH", path, patch, &err)) {
            c->count++;
            return;
        }
        if (err->code != 404) {
            log_debug(1, "Cannot count up an event", "error", err->message);
            return;
        }
        /* It has expired: make it again, with what we know of its past. */
        error_free(err);
        err = NULL;
        json_set_int(event, "count", c->count + 1);
        json_set_str(event, "firstTimestamp", c->first_timestamp);
    }
    cleanup_free char *path = kube_path_new("v1", "events", ns, NULL, NULL);
    bool ok = send_with_retries(r, "POST", path, event, &err);
    if (!ok && err->code != 409) {
        log_debug(1, "Cannot write an event", "error", err->message);
        cache_drop(r, c);
        return;
    }
    free(c->name);
    c->name = mem_strdup(json_str_or(event, "metadata.name", ""));
    c->count = json_int(event, "count", 1);
    snprintf(c->first_timestamp, sizeof(c->first_timestamp), "%s", json_str_or(event, "firstTimestamp", ""));
}

static void *write_queued_events(void *arg)
{
    struct recorder *r = arg;
    pthread_mutex_lock(&r->lock);
    for (;;) {
        enum { IDLE_MS = 2000 };
        for (int64_t until = time_monotonic_ms() + IDLE_MS; !r->head && !r->stop;) {
            pthread_cond_broadcast(&r->idle);
            if (!thread_cond_wait_until(&r->work, &r->lock, until))
                break;
        }
        struct event *e = r->head;
        if (!e || r->gave_up)
            break;
        r->head = e->next;
        if (!r->head)
            r->tail = &r->head;
        r->queued--;
        r->busy = true;
        pthread_mutex_unlock(&r->lock);
        record(r, e->json);
        cJSON_Delete(e->json);
        free(e);
        pthread_mutex_lock(&r->lock);
        r->busy = false;
    }
    r->started = false;
    pthread_cond_broadcast(&r->idle);
    pthread_mutex_unlock(&r->lock);
    return NULL;
}

/* With the lock held. If the system has no thread left, the events wait for the next call. */
static void wake_writer(struct recorder *r)
{
    pthread_t thread;
    if (r->started) {
        pthread_cond_signal(&r->work);
    } else if (r->head && thread_start(&thread, write_queued_events, r)) {
        pthread_detach(thread);
        r->started = true;
    }
}

/* --- the public side --- */

struct recorder *recorder_new(struct kube_client *client, const char *component, const char *host)
{
    struct recorder *r = mem_alloc(sizeof(*r));
    r->client = client;
    r->component = mem_strdup(component);
    r->host = mem_strdup(host && *host ? host : NULL);
    pthread_mutex_init(&r->lock, NULL);
    thread_cond_init(&r->work);
    thread_cond_init(&r->idle);
    r->tail = &r->head;
    return r;
}

void recorder_event_from(struct recorder *r, const char *host, const cJSON *object, const char *field_path,
                         const char *type, const char *reason, const char *fmt, va_list ap)
{
    char message[MESSAGE_MAX + 1];
    vsnprintf(message, sizeof(message), fmt, ap);
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    char text[TIME_TEXT_MAX];
    time_format(now.tv_sec, text);

    const char *name = json_str_or(object, "metadata.name", "");
    const char *ns = json_str_or(object, "metadata.namespace", "");
    cJSON *e = cJSON_CreateObject();
    json_set_str(e, "apiVersion", "v1");
    json_set_str(e, "kind", "Event");
    cleanup_free char *event_name = mem_printf(
        "%s.%llx", name, (unsigned long long)now.tv_sec * 1000000000ull + (unsigned long long)now.tv_nsec);
    json_set_str(e, "metadata.name", event_name);
    json_set_str(e, "metadata.namespace", *ns ? ns : "default");
    cJSON *involved = json_ensure_object(e, "involvedObject");
    static const struct {
        const char *to, *from;
    } fields[] = {{"kind", "kind"},
                  {"namespace", "metadata.namespace"},
                  {"name", "metadata.name"},
                  {"uid", "metadata.uid"},
                  {"apiVersion", "apiVersion"},
                  {"resourceVersion", "metadata.resourceVersion"}};
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        const char *v = json_str(object, fields[i].from);
        if (v && *v)
            json_set_str(involved, fields[i].to, v);
    }
    if (field_path)
        json_set_str(involved, "fieldPath", field_path);
    json_set_str(e, "reason", reason);
    json_set_str(e, "message", message);
    json_set_str(e, "source.component", r->component);
    if (host)
        json_set_str(e, "source.host", host);
    json_set_str(e, "firstTimestamp", text);
    json_set_str(e, "lastTimestamp", text);
    json_set_int(e, "count", 1);
    json_set_str(e, "type", type);
    json_set_str(e, "reportingComponent", r->component);
    json_set_str(e, "reportingInstance", host ? host : "");

    struct event *item = mem_alloc(sizeof(*item));
    item->json = e;
    pthread_mutex_lock(&r->lock);
    bool full = r->queued >= QUEUE_MAX || r->stop;
    if (!full) {
        *r->tail = item;
        r->tail = &item->next;
        r->queued++;
    }
    wake_writer(r);
    pthread_mutex_unlock(&r->lock);
    if (full) {
        cJSON_Delete(e);
        free(item);
    }
}

void recorder_event(struct recorder *r, const cJSON *object, const char *type, const char *reason,
                    const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    recorder_event_from(r, r->host, object, NULL, type, reason, fmt, ap);
    va_end(ap);
}

void recorder_event_field(struct recorder *r, const cJSON *object, const char *field_path, const char *type,
                          const char *reason, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    recorder_event_from(r, r->host, object, field_path, type, reason, fmt, ap);
    va_end(ap);
}

void recorder_flush(struct recorder *r, int timeout_ms)
{
    int64_t until = time_monotonic_ms() + timeout_ms;
    pthread_mutex_lock(&r->lock);
    wake_writer(r);
    while (r->started && (r->head || r->busy) && time_monotonic_ms() < until)
        thread_cond_wait_until(&r->idle, &r->lock, until);
    pthread_mutex_unlock(&r->lock);
}

/* Sends the events that still wait, until the API first fails. */
void recorder_free(struct recorder *r)
{
    if (!r)
        return;
    pthread_mutex_lock(&r->lock);
    r->stop = true;
    wake_writer(r);
    while (r->started)
        pthread_cond_wait(&r->idle, &r->lock);
    pthread_mutex_unlock(&r->lock);
    for (struct event *e; (e = r->head); free(e)) {
        r->head = e->next;
        cJSON_Delete(e->json);
    }
    STRMAP_EACH (e, &r->cache)
        cache_drop(r, e->value);
    strmap_clear(&r->cache, NULL);
    pthread_mutex_destroy(&r->lock);
    pthread_cond_destroy(&r->work);
    pthread_cond_destroy(&r->idle);
    free(r->component);
    free(r->host);
    free(r);
}
