/* The jobs are a linked list under one lock, which is released while a job runs. The pause between
 * attempts grows from 5 to 250 ms, so a passing failure costs little, and a lasting one no
 * processor time. Only a change of the error is logged. */
#include "etcd-lite/raft/disk_queue.h"
#include <errno.h>
#include "common/base/backoff.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/base/reserve.h"

enum { FIRST_RETRY_MS = 5, LAST_RETRY_MS = 250 };

struct disk_queue {
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    void (*finished)(struct disk_job *job);
    struct disk_job *head, **tail; /* the running job stays at the head */
    bool held, giving_up, cancelled, ending;
    _Atomic int failure;
};

void disk_note_attempt(_Atomic int *failure, const struct error *e)
{
    int code = e ? data_dir_errno(e) : 0;
    if (code == ENOSPC && reserve_release())
        return;
    if (code && code != *failure)
        log_error(code == ENOSPC ? "The disk is full: the log is waiting for room"
                                 : "Cannot write the log; retrying until the disk works",
                  "err", error_message(e));
    else if (!code && *failure)
        log_info("Writing the log works again");
    *failure = code;
}

/* Called and returns with the lock held. */
static bool run_until_done(struct disk_queue *q, struct disk_job *job)
{
    for (int64_t pause_ms = FIRST_RETRY_MS;; pause_ms = backoff_double(pause_ms, LAST_RETRY_MS)) {
        cleanup_error struct error *e = NULL;
        pthread_mutex_unlock(&q->lock);
        bool ok = job->run(job, &e);
        if (ok || e)
            disk_note_attempt(&q->failure, e);
        pthread_mutex_lock(&q->lock);
        if (ok || q->giving_up)
            return ok;
        int64_t until = time_monotonic_ms() + pause_ms;
        while (!q->giving_up && thread_cond_wait_until(&q->changed, &q->lock, until))
            continue;
    }
}

static void *run_jobs(void *queue)
{
    struct disk_queue *q = queue;
    pthread_mutex_lock(&q->lock);
    while (q->head || !q->ending) {
        struct disk_job *job = q->head;
        if (!job || (q->held && !q->giving_up)) {
            pthread_cond_wait(&q->changed, &q->lock);
            continue;
        }
        job->succeeded = !q->cancelled && !q->held && run_until_done(q, job);
        q->cancelled = !job->succeeded;
        q->head = job->next;
        if (!q->head)
            q->tail = &q->head;
        pthread_cond_broadcast(&q->changed);
        pthread_mutex_unlock(&q->lock);
        q->finished(job);
        pthread_mutex_lock(&q->lock);
    }
    pthread_mutex_unlock(&q->lock);
    return NULL;
}

struct disk_queue *disk_queue_new(const char *name, void (*finished)(struct disk_job *job),
                                  struct error **err)
{
    struct disk_queue *q = mem_alloc(sizeof(*q));
    q->finished = finished;
    q->tail = &q->head;
    pthread_mutex_init(&q->lock, NULL);
    thread_cond_init(&q->changed);
    if (!thread_start(&q->thread, run_jobs, q)) {
        error_setf(err, "cannot start the thread %s", name);
        free(q);
        return NULL;
    }
    pthread_setname_np(q->thread, name);
    return q;
}

static void set_flag(struct disk_queue *q, bool *flag, bool value)
{
    pthread_mutex_lock(&q->lock);
    *flag = value;
    pthread_cond_broadcast(&q->changed);
    pthread_mutex_unlock(&q->lock);
}

void disk_queue_free(struct disk_queue *q)
{
    if (!q)
        return;
    set_flag(q, &q->ending, true);
    pthread_join(q->thread, NULL);
    pthread_cond_destroy(&q->changed);
    pthread_mutex_destroy(&q->lock);
    free(q);
}

void disk_queue_add(struct disk_queue *q, struct disk_job *job)
{
    job->next = NULL;
    pthread_mutex_lock(&q->lock);
    *q->tail = job;
    q->tail = &job->next;
    pthread_mutex_unlock(&q->lock);
    pthread_cond_broadcast(&q->changed);
}

struct disk_job *disk_queue_peek(struct disk_queue *q, const struct disk_job *job)
{
    pthread_mutex_lock(&q->lock);
    struct disk_job *next = q->held ? NULL : job->next;
    pthread_mutex_unlock(&q->lock);
    return next;
}

void disk_queue_hold(struct disk_queue *q, bool held)
{
    set_flag(q, &q->held, held);
}

bool disk_queue_await(struct disk_queue *q, bool all)
{
    pthread_mutex_lock(&q->lock);
    while (q->head && (all || q->failure))
        pthread_cond_wait(&q->changed, &q->lock);
    bool ok = !q->cancelled;
    pthread_mutex_unlock(&q->lock);
    return ok;
}

void disk_queue_give_up(struct disk_queue *q)
{
    set_flag(q, &q->giving_up, true);
}

int disk_queue_failure(const struct disk_queue *q)
{
    return q->failure;
}
