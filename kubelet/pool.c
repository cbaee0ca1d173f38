/* A thread pool with a FIFO of jobs and a heap of timers under one lock. There is no timer thread:
 * one idle worker waits for the earliest timer, and the others exit after 3 s without work. A
 * worker that takes a job first calls on another if more jobs or timers are waiting. An
 * owner's jobs beyond its share wait in a queue of their own, and join the end of the FIFO one by
 * one. */
#include "kubelet/pool.h"
#include "common/base/heap.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include <pthread.h>
#include <stdbool.h>
#include <time.h>

#define IDLE_MS    3000
#define STACK_SIZE (512 * 1024)

struct job {
    struct job *next;
    void (*fn)(void *);
    void *arg;
    struct strmap_entry *owner; /* in the pool's owners, or NULL */
    /* While it waits for its time: */
    int64_t at;
    uint64_t order; /* timers of one instant fire in the order they were set */
    size_t heap_at;
};
struct owner {
    unsigned admitted;        /* its jobs that run or are in the FIFO */
    struct job *head, **tail; /* its other jobs */
};
struct pool {
    pthread_mutex_t lock;
    pthread_cond_t work;  /* a job was queued, or the earliest timer changed */
    pthread_cond_t ended; /* a thread ended */
    struct job *head, **tail;
    struct heap timers;
    uint64_t order;
    unsigned threads, idle, max_threads;
    unsigned share;       /* 0: it has no owners */
    struct strmap owners; /* those with jobs */
    uint64_t started;     /* jobs so far */
    unsigned pending; /* jobs queued that no idle thread was woken for yet */
    bool watching;    /* an idle thread waits for the earliest timer */
    bool stopping;
};

static bool fires_earlier(const void *one, const void *other)
{
    const struct job *a = one, *b = other;
    return a->at != b->at ? a->at < b->at : a->order < b->order;
}

struct pool *pool_new(unsigned max_threads)
{
    struct pool *p = mem_alloc(sizeof(*p));
    pthread_mutex_init(&p->lock, NULL);
    thread_cond_init(&p->work);
    thread_cond_init(&p->ended);
    p->tail = &p->head;
    p->timers = HEAP_OF(struct job, heap_at, fires_earlier);
    p->max_threads = max_threads;
    return p;
}

struct pool *pool_new_shared(unsigned max_threads, unsigned share)
{
    struct pool *p = pool_new(max_threads);
    p->share = share;
    return p;
}

static void push_job(struct pool *p, struct job *j)
{
    *p->tail = j;
    p->tail = &j->next;
}

/* Frees a job that has run, and passes its place on to the owner's next one. */
static void retire_job(struct pool *p, struct job *j)
{
    struct owner *owner = j->owner ? j->owner->value : NULL;
    if (owner && owner->head) {
        struct job *next = owner->head;
        if (!(owner->head = next->next))
            owner->tail = &owner->head;
        next->next = NULL;
        push_job(p, next);
    } else if (owner && --owner->admitted == 0) {
        free(strmap_remove(&p->owners, j->owner->key));
    }
    free(j);
}

static void fire_timer(struct pool *p, struct job *j)
{
    heap_remove(&p->timers, j);
    push_job(p, j);
}

static void *thread_main(void *arg);

static void need_thread(struct pool *p)
{
    if (p->idle > 0) {
        pthread_cond_signal(&p->work);
    } else if (p->threads < p->max_threads) {
        pthread_attr_t attr;
        pthread_attr_init(&attr);
        pthread_attr_setstacksize(&attr, STACK_SIZE);
        pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
        pthread_t thread;
        if (pthread_create(&thread, &attr, thread_main, p) == 0)
            p->threads++;
        pthread_attr_destroy(&attr);
    }
}

static void wait_until(struct pool *p, int64_t at)
{
    thread_cond_wait_until(&p->work, &p->lock, at);
}

static void fire_timers(struct pool *p)
{
    int64_t now = time_monotonic_ms();
    bool first = true;
    for (struct job *j; (j = heap_first(&p->timers)) && j->at <= now;) {
        fire_timer(p, j);
        if (!first)
            need_thread(p); /* this thread takes the first itself */
        first = false;
    }
}

static void *thread_main(void *arg)
{
    struct pool *p = arg;
    pthread_mutex_lock(&p->lock);
    int64_t idle_since = time_monotonic_ms();
    while (!p->stopping) {
        fire_timers(p);
        struct job *j = p->head;
        if (j) {
            p->head = j->next;
            if (!p->head)
                p->tail = &p->head;
            /* While this one works, another must be there for what comes next and for the timers. */
            if (p->head || (p->timers.count && p->idle == 0))
                need_thread(p);
            p->started++;
            pthread_mutex_unlock(&p->lock);
            j->fn(j->arg);
            pthread_mutex_lock(&p->lock);
            retire_job(p, j);
            idle_since = time_monotonic_ms();
            continue;
        }
        int64_t until = idle_since + IDLE_MS;
        bool keep = p->timers.count && !p->watching; /* one thread stays for the timers */
        bool is_last = p->share && p->threads == 1;   /* the node may run out of process IDs */
        if (!keep && !is_last && time_monotonic_ms() >= until)
            break;
        p->idle++;
        if (keep) {
            p->watching = true;
            wait_until(p, ((const struct job *)heap_first(&p->timers))->at);
            p->watching = false;
        } else if (is_last) {
            pthread_cond_wait(&p->work, &p->lock);
        } else {
            wait_until(p, until);
        }
        p->idle--;
    }
    p->threads--;
    pthread_cond_broadcast(&p->ended);
    pthread_mutex_unlock(&p->lock);
    return NULL;
}

void pool_run(struct pool *p, void (*fn)(void *), void *arg)
{
    pthread_mutex_lock(&p->lock);
    push_job(p, mem_dup(&(struct job){.fn = fn, .arg = arg}, sizeof(struct job)));
    if (!p->stopping)
        need_thread(p);
    pthread_mutex_unlock(&p->lock);
}

void pool_run_for(struct pool *p, const char *name, void (*fn)(void *), void *arg)
{
    if (!p->share) {
        pool_run(p, fn, arg);
        return;
    }
    pthread_mutex_lock(&p->lock);
    struct strmap_entry *entry = strmap_at(&p->owners, name);
    struct owner *owner = entry->value;
    if (!owner) {
        entry->value = owner = mem_alloc(sizeof(*owner));
        owner->tail = &owner->head;
    }
    struct job *j = mem_dup(&(struct job){.fn = fn, .arg = arg, .owner = entry}, sizeof(*j));
    if (owner->admitted < p->share) {
        owner->admitted++;
        push_job(p, j);
        if (!p->stopping)
            need_thread(p);
    } else {
        *owner->tail = j;
        owner->tail = &j->next;
    }
    pthread_mutex_unlock(&p->lock);
}

bool pool_cancel_waiting(struct pool *p, const char *name, void (*fn)(void *), void *arg)
{
    pthread_mutex_lock(&p->lock);
    struct owner *owner = strmap_get(&p->owners, name);
    struct job **link = owner ? &owner->head : NULL;
    while (link && *link && ((*link)->fn != fn || (*link)->arg != arg))
        link = &(*link)->next;
    struct job *found = link ? *link : NULL;
    if (found && !(*link = found->next))
        owner->tail = link;
    pthread_mutex_unlock(&p->lock);
    bool was_waiting = found != NULL;
    free(found);
    return was_waiting;
}

bool pool_cancel_timer(struct pool *p, void (*fn)(void *), void *arg)
{
    bool was_set = false;
    pthread_mutex_lock(&p->lock);
    for (size_t i = 0; i < p->timers.count && !was_set; i++) {
        struct job *j = p->timers.items[i];
        was_set = j->fn == fn && j->arg == arg;
        if (was_set) {
            heap_remove(&p->timers, j);
            free(j);
        }
    }
    pthread_mutex_unlock(&p->lock);
    return was_set;
}

bool pool_has_advanced(struct pool *p, uint64_t *mark)
{
    pthread_mutex_lock(&p->lock);
    bool has_advanced = !p->head || p->started != *mark;
    *mark = p->started;
    if (!has_advanced && !p->stopping)
        need_thread(p); /* the last attempt to create one may have failed */
    pthread_mutex_unlock(&p->lock);
    return has_advanced;
}

void pool_run_after(struct pool *p, int64_t delay_ms, void (*fn)(void *), void *arg)
{
    pthread_mutex_lock(&p->lock);
    struct job timer = {.fn = fn,
                        .arg = arg,
                        .at = time_monotonic_ms() + (delay_ms > 0 ? delay_ms : 0),
                        .order = p->order++};
    heap_push(&p->timers, mem_dup(&timer, sizeof timer));
    if (!p->stopping) {
        /* The thread that waits for the earliest timer may have to wait for this one instead. */
        if (p->idle > 0)
            pthread_cond_broadcast(&p->work);
        else
            need_thread(p);
    }
    pthread_mutex_unlock(&p->lock);
}

void pool_stop(struct pool *p)
{
    pthread_mutex_lock(&p->lock);
    p->stopping = true;
    pthread_cond_broadcast(&p->work);
    while (p->threads > 0)
        pthread_cond_wait(&p->ended, &p->lock);
    pthread_mutex_unlock(&p->lock);
}

void pool_free(struct pool *p)
{
    for (;;) {
        pthread_mutex_lock(&p->lock);
        if (!p->head && p->timers.count)
            fire_timer(p, heap_first(&p->timers));
        struct job *j = p->head;
        if (j && !(p->head = j->next))
            p->tail = &p->head;
        pthread_mutex_unlock(&p->lock);
        if (!j)
            break;
        j->fn(j->arg);
        retire_job(p, j);
    }
    strmap_clear(&p->owners, NULL);
    heap_clear(&p->timers);
    pthread_mutex_destroy(&p->lock);
    pthread_cond_destroy(&p->work);
    pthread_cond_destroy(&p->ended);
    free(p);
}
