/* All that such a watch writes passes one queue, so events and bookmarks keep their order. A watch
 * never skips an event and goes on: once one is withheld, the watch only ends. */
#include "apiserver/server/faulty_watch.h"
#include <inttypes.h>
#include <string.h>
#include <sys/queue.h>
#include "common/base/mem.h"
#include "common/base/timefmt.h"

struct message {
    STAILQ_ENTRY(message) link;
    int64_t due_ms;
    size_t size;
    char bytes[];
};

struct faulty_watch {
    struct fault_subject subject;
    cJSON *strings;
    int restart; /* the last one before it began */

    pthread_mutex_t lock;
    STAILQ_HEAD(message_queue, message) queue;
    size_t queued_bytes;
    int64_t next_due_ms; /* of the next message; 0 for at once */
    enum { OPEN, NEXT_IS_LAST, CLOSED } state;
};

static void prepare_next(struct faulty_watch *faults, int64_t delay_ms, bool is_last)
{
    pthread_mutex_lock(&faults->lock);
    faults->next_due_ms = time_monotonic_ms() + delay_ms;
    if (is_last && faults->state == OPEN)
        faults->state = NEXT_IS_LAST;
    pthread_mutex_unlock(&faults->lock);
}

static void expire(struct watch *w, int64_t delay_ms, uint64_t seen, uint64_t oldest)
{
    cleanup_error struct error *err = NULL;
    error_set(&err, 410, "Expired", "too old resource version: %" PRIu64 " (%" PRIu64 ")", seen,
              oldest);
    prepare_next(w->faults, delay_ms, true);
    watch_write_error(w, err);
}

void faulty_watch_attach(struct watch *w, const struct api_request *req,
                         const struct list_options *options)
{
    struct faulty_watch *faults = w->faults = mem_alloc(sizeof *faults);
    pthread_mutex_init(&faults->lock, NULL);
    STAILQ_INIT(&faults->queue);
    faults->strings = cJSON_CreateArray();
    faults_describe(req, faults->strings, &faults->subject);
    struct restart restart = faults_last_restart(&faults->subject);
    faults->restart = restart.number;
    if (options->revision && !options->has_initial_events && options->revision < restart.revision)
        expire(w, 0, options->revision, restart.revision);
}

static void drop_first(struct faulty_watch *faults)
{
    struct message *first = STAILQ_FIRST(&faults->queue);
    STAILQ_REMOVE_HEAD(&faults->queue, link);
    faults->queued_bytes -= first->size;
    free(first);
}

void faulty_watch_free(struct faulty_watch *faults)
{
    while (!STAILQ_EMPTY(&faults->queue))
        drop_first(faults);
    pthread_mutex_destroy(&faults->lock);
    cJSON_Delete(faults->strings);
    free(faults);
}

void faulty_watch_note_event(struct watch *w, const struct cache_event *event, enum event_type as)
{
    pthread_mutex_lock(&w->faults->lock);
    bool is_open = w->faults->state == OPEN;
    pthread_mutex_unlock(&w->faults->lock);
    if (!is_open)
        return;
    struct fault_subject subject = w->faults->subject;
    subject.ns = event->object->ns;
    subject.name = event->object->name;
    subject.event = event_type_text[as];
    cleanup_free char *owner = faults_owner_of(event->object);
    subject.is_owned = owner != NULL;
    subject.family = owner ? owner : event->object->uid;
    faults_describe_resource(w->resource, &subject);
    struct fault fault = faults_choose(&subject);
    if (fault.kind)
        faults_log(&fault, &subject);
    if (fault.kind == FAULT_WATCH_LAG)
        prepare_next(w->faults, fault.delay_ms, false);
    else if (fault.kind == FAULT_WATCH_END)
        prepare_next(w->faults, 0, true);
    else if (fault.kind == FAULT_WATCH_EXPIRE)
        expire(w, fault.delay_ms, event->revision - 1, event->revision);
}

static void enqueue(struct faulty_watch *faults, const struct buf *text)
{
    struct message *message = mem_alloc(sizeof *message + text->len);
    message->due_ms = faults->next_due_ms;
    message->size = text->len;
    memcpy(message->bytes, buf_str(text), text->len);
    STAILQ_INSERT_TAIL(&faults->queue, message, link);
    faults->queued_bytes += text->len;
    faults->next_due_ms = 0;
    /* The server ends any watch that falls so far behind. */
    if (faults->state == NEXT_IS_LAST || faults->queued_bytes > QUEUE_BYTES / 2)
        faults->state = CLOSED;
}

bool faulty_watch_write(struct watch *w, const struct buf *message)
{
    struct faulty_watch *faults = w->faults;
    bool ok = true;
    pthread_mutex_lock(&faults->lock);
    if (faults->state == OPEN && !faults->next_due_ms && STAILQ_EMPTY(&faults->queue))
        ok = httpd_stream_write(w->stream, message->data, message->len);
    else if (faults->state != CLOSED)
        enqueue(faults, message);
    pthread_mutex_unlock(&faults->lock);
    return ok;
}

void faulty_watch_tend(struct watch *w, int64_t now_ms)
{
    struct faulty_watch *faults = w->faults;
    bool must_end = faults_last_restart(&faults->subject).number != faults->restart;
    pthread_mutex_lock(&faults->lock);
    for (const struct message *first;
         !must_end && (first = STAILQ_FIRST(&faults->queue)) && first->due_ms <= now_ms;
         drop_first(faults))
        must_end = !httpd_stream_write(w->stream, first->bytes, first->size);
    if (must_end || (faults->state == CLOSED && STAILQ_EMPTY(&faults->queue)))
        atomic_store(&w->gone, true);
    pthread_mutex_unlock(&faults->lock);
}
