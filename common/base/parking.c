/* One thread waits with epoll for all descriptors, and until the earliest time in a heap. Only that
 * thread removes entries, so the pointers in its epoll events stay valid. */
#include "common/base/parking.h"
#include <limits.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include "common/base/heap.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

struct parked {
    int fd;
    int64_t until_ms;
    size_t place;
    void (*resume)(void *userdata);
    void *userdata;
};

static struct {
    pthread_mutex_t lock;
    bool is_running;
    int epoll_fd, wake_fd;
    struct heap entries;
} self = {.lock = PTHREAD_MUTEX_INITIALIZER};

static bool is_due_earlier(const void *a, const void *b)
{
    return ((const struct parked *)a)->until_ms < ((const struct parked *)b)->until_ms;
}

static void *run_entry(void *argument)
{
    const struct parked entry = *(struct parked *)argument;
    free(argument);
    entry.resume(entry.userdata);
    return NULL;
}

/* Returns an entry that is due or readable, or NULL. */
static struct parked *wait_for_entry(void)
{
    pthread_mutex_lock(&self.lock);
    struct parked *first = heap_first(&self.entries);
    pthread_mutex_unlock(&self.lock);
    int64_t left_ms = first ? first->until_ms - time_monotonic_ms() : INT_MAX;
    if (left_ms <= 0)
        return first;
    struct epoll_event event;
    if (epoll_wait(self.epoll_fd, &event, 1, (int)MIN(left_ms, INT_MAX)) != 1)
        return NULL;
    eventfd_t count;
    if (!event.data.ptr)
        eventfd_read(self.wake_fd, &count);
    return event.data.ptr;
}

static void *watch_entries(void *unused)
{
    for (;;) {
        struct parked *entry = wait_for_entry();
        if (!entry)
            continue;
        pthread_mutex_lock(&self.lock);
        heap_remove(&self.entries, entry);
        if (entry->fd >= 0)
            epoll_ctl(self.epoll_fd, EPOLL_CTL_DEL, entry->fd, NULL);
        pthread_mutex_unlock(&self.lock);
        pthread_t thread;
        if (thread_start(&thread, run_entry, entry))
            pthread_detach(thread);
        else
            run_entry(entry);
    }
    return unused;
}

static bool watch_descriptor(int fd, struct parked *entry)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = entry};
    return epoll_ctl(self.epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0;
}

static bool start_thread(void)
{
    self.entries = HEAP_OF(struct parked, place, is_due_earlier);
    self.epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    self.wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    pthread_t thread;
    if (watch_descriptor(self.wake_fd, NULL) && thread_start(&thread, watch_entries, NULL)) {
        pthread_detach(thread);
        return true;
    }
    if (self.epoll_fd >= 0)
        close(self.epoll_fd);
    if (self.wake_fd >= 0)
        close(self.wake_fd);
    return false;
}

bool parking_add(int fd, int64_t until_ms, void (*resume)(void *userdata), void *userdata)
{
    struct parked *entry = mem_alloc(sizeof *entry);
    *entry =
        (struct parked){.fd = fd, .until_ms = until_ms, .resume = resume, .userdata = userdata};
    pthread_mutex_lock(&self.lock);
    self.is_running = self.is_running || start_thread();
    bool ok = self.is_running && (fd < 0 || watch_descriptor(fd, entry));
    if (ok) {
        heap_push(&self.entries, entry);
        if (heap_first(&self.entries) == entry)
            eventfd_write(self.wake_fd, 1);
    } else {
        free(entry);
    }
    pthread_mutex_unlock(&self.lock);
    return ok;
}
