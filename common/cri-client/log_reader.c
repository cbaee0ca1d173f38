/* Wakes the followers of logs. The kernel gives a user few inotify instances, and root shares them
 * with the containers that run as root. So the process has a single one, which a fiber reads, and
 * all followers of a log share its two watches. */
#include "common/cri-client/log_reader.h"
#include <libgen.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include "common/base/fiber.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum { UNWATCHED_POLL_MS = 250 };

struct subscription {
    struct log_reader *reader;
    struct watch *watch; /* NULL: none */
    LIST_ENTRY(subscription) in_watch;
};

struct watch {
    int number;
    LIST_HEAD(subscription_list, subscription) subscriptions;
};

struct log_reader {
    char *container_id; /* NULL until it follows */
    LIST_ENTRY(log_reader) in_followers;
    struct subscription file, directory;
    unsigned events;
    struct fiber_cond woken;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* for all of this file */
static LIST_HEAD(reader_list, log_reader) followers;
static struct strmap watches; /* by number */
static int inotify = -1;

static void notify(struct log_reader *reader, unsigned events)
{
    if (events & ~reader->events)
        fiber_cond_broadcast(&reader->woken);
    reader->events |= events;
}

/* --- inotify --- */

static char *key_of(int number)
{
    return mem_printf("%d", number);
}

static void deliver_event(const struct inotify_event *event)
{
    cleanup_free char *key = key_of(event->wd);
    const struct watch *watch = strmap_get(&watches, key);
    for (struct subscription *s = watch ? LIST_FIRST(&watch->subscriptions) : NULL; s;
         s = LIST_NEXT(s, in_watch))
        notify(s->reader, LOG_CHANGED | (event->mask & IN_CLOSE_WRITE ? LOG_CLOSED : 0));
    for (struct log_reader *r = event->mask & IN_Q_OVERFLOW ? LIST_FIRST(&followers) : NULL; r;
         r = LIST_NEXT(r, in_followers))
        notify(r, LOG_CHANGED);
}

static void read_events(void *unused)
{
    (void)unused;
    for (;;) {
        _Alignas(struct inotify_event) char events[4096];
        pthread_mutex_lock(&lock);
        struct pollfd readable = {.fd = inotify, .events = POLLIN};
        ssize_t length = read(inotify, events, sizeof(events));
        for (ssize_t at = 0; at < length;) {
            const struct inotify_event *event = (const struct inotify_event *)(events + at);
            deliver_event(event);
            at += (ssize_t)(sizeof(*event) + event->len);
        }
        pthread_mutex_unlock(&lock);
        fiber_suspend(&readable, 1, INT64_MAX);
    }
}

static void start_inotify(void)
{
    inotify = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    if (inotify >= 0 && !fiber_start(read_events, NULL)) {
        close(inotify);
        inotify = -1;
    }
}

static void unsubscribe(struct subscription *s)
{
    struct watch *watch = s->watch;
    if (!watch)
        return;
    LIST_REMOVE(s, in_watch);
    s->watch = NULL;
    if (!LIST_EMPTY(&watch->subscriptions))
        return;
    cleanup_free char *key = key_of(watch->number);
    inotify_rm_watch(inotify, watch->number);
    free(strmap_remove(&watches, key));
}

static void subscribe(struct subscription *s, const char *path, uint32_t mask)
{
    unsubscribe(s);
    int number = inotify_add_watch(inotify, path, mask);
    if (number < 0)
        return;
    cleanup_free char *key = key_of(number);
    struct strmap_entry *entry = strmap_at(&watches, key);
    if (!entry->value)
        entry->value = mem_dup(&(struct watch){.number = number}, sizeof(struct watch));
    s->watch = entry->value;
    LIST_INSERT_HEAD(&s->watch->subscriptions, s, in_watch);
}

/* --- readers --- */

struct log_reader *log_reader_new(void)
{
    struct log_reader *reader = mem_alloc(sizeof(*reader));
    reader->file.reader = reader->directory.reader = reader;
    thread_cond_init(&reader->woken.threads);
    return reader;
}

void log_reader_free(struct log_reader *reader)
{
    pthread_mutex_lock(&lock);
    unsubscribe(&reader->file);
    unsubscribe(&reader->directory);
    if (reader->container_id)
        LIST_REMOVE(reader, in_followers);
    pthread_mutex_unlock(&lock);
    pthread_cond_destroy(&reader->woken.threads);
    free(reader->container_id);
    free(reader);
}

void log_reader_watch(struct log_reader *reader, const char *path, const char *container_id)
{
    cleanup_free char *copy = mem_strdup(path);
    pthread_mutex_lock(&lock);
    if (!reader->container_id) {
        reader->container_id = mem_strdup(container_id);
        LIST_INSERT_HEAD(&followers, reader, in_followers);
    }
    if (inotify < 0)
        start_inotify();
    subscribe(&reader->file, path, IN_MODIFY | IN_CLOSE_WRITE);
    subscribe(&reader->directory, dirname(copy), IN_CREATE | IN_MOVED_TO);
    reader->events &= ~(unsigned)LOG_CLOSED;
    pthread_mutex_unlock(&lock);
}

unsigned log_reader_wait(struct log_reader *reader, unsigned wanted, int64_t timeout_ms)
{
    pthread_mutex_lock(&lock);
    bool polls = (wanted & LOG_CHANGED) && !(reader->file.watch && reader->directory.watch);
    int64_t deadline_ms =
        time_monotonic_ms() + (polls ? MIN(timeout_ms, UNWATCHED_POLL_MS) : timeout_ms);
    while (timeout_ms && !(reader->events & (wanted | LOG_CANCELLED)) &&
           fiber_cond_wait(&reader->woken, &lock, deadline_ms))
        continue;
    unsigned events = reader->events;
    reader->events &= ~(wanted & LOG_CHANGED);
    pthread_mutex_unlock(&lock);
    return events | (fiber_is_cancelled() ? LOG_CANCELLED : 0);
}

void log_reader_cancel(struct log_reader *reader)
{
    pthread_mutex_lock(&lock);
    notify(reader, LOG_CANCELLED);
    pthread_mutex_unlock(&lock);
}

void logs_container_ended(const char *container_id)
{
    pthread_mutex_lock(&lock);
    for (struct log_reader *r = LIST_FIRST(&followers); r; r = LIST_NEXT(r, in_followers))
        if (same_text(r->container_id, container_id))
            notify(r, LOG_ENDED);
    pthread_mutex_unlock(&lock);
}
