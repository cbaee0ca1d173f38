/* Two threads share the work. The writer takes libraft's requests in order. The helper does what an
 * append need not wait for: it closes full segments, stores the member's own snapshots, and
 * prepares the next segment. While the helper is failing, the writer waits too. */
#include "etcd-lite/raft/log_disk.h"
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include "common/base/mem.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/raft/disk_queue.h"
#include "etcd-lite/raft/log_writer.h"

enum { VOTE_RETRY_MS = 100, BATCHES_MAX = 256 };

struct job {
    struct disk_job queued;
    struct log_disk *disk;
    /* Runs on the loop, and returns whether to free the job. NULL: it is freed at once. */
    bool (*done)(struct job *job);
    void *request;
    struct log_batch batch;
    bool written; /* together with an earlier job */
    struct log_step step;
    uint64_t index;
    struct stored_snapshot snapshot;
};

struct log_disk {
    char *dir;
    struct disk_queue *writer, *helper;
    pthread_mutex_t lock; /* of `finished` */
    struct disk_job *finished, **finished_tail;
    uv_async_t wake;

    /* The writer's. */
    struct log_writer segment;
    atomic_bool has_spare; /* set by the helper too */

    /* The loop's. */
    bool started;
    uint64_t next_index; /* when all requests are done */
    struct stored_snapshot snapshot;
    struct raft_metadata metadata;
    _Atomic int vote_failure;
    uv_timer_t vote_timer;
    int hold_code, open_handles;
    void (*closed)(void *data);
    void *closed_data;
};

/* --- jobs --- */
static struct job *new_job(struct log_disk *d, bool (*run)(struct disk_job *, struct error **),
                           bool (*done)(struct job *))
{
    struct job *job = mem_alloc(sizeof(*job));
    *job = (struct job){.queued.run = run, .disk = d, .done = done};
    return job;
}

static int status_of(const struct job *job)
{
    return job->queued.succeeded ? 0 : RAFT_CANCELED;
}

static void return_to_loop(struct disk_job *queued)
{
    struct job *job = (struct job *)queued;
    struct log_disk *d = job->disk;
    if (!job->done) {
        free(job);
        return;
    }
    queued->next = NULL;
    pthread_mutex_lock(&d->lock);
    *d->finished_tail = queued;
    d->finished_tail = &queued->next;
    pthread_mutex_unlock(&d->lock);
    uv_async_send(&d->wake);
}

static void complete_jobs(uv_async_t *wake)
{
    struct log_disk *d = wake->data;
    pthread_mutex_lock(&d->lock);
    struct disk_job *next = d->finished;
    d->finished = NULL;
    d->finished_tail = &d->finished;
    pthread_mutex_unlock(&d->lock);
    for (struct job *job; (job = (struct job *)next);) {
        next = next->next;
        if (job->done(job)) {
            stored_snapshot_clear(&job->snapshot);
            free(job);
        }
    }
}

/* --- segments --- */
static bool run_step(struct disk_job *queued, struct error **err)
{
    struct job *job = (struct job *)queued;
    return log_take_step(job->disk->dir, &job->step, err);
}

static void add_step(struct log_disk *d, struct disk_queue *queue, struct log_step step)
{
    struct job *job = new_job(d, run_step, NULL);
    job->step = step;
    disk_queue_add(queue, &job->queued);
}

static void close_segment(struct log_disk *d)
{
    if (d->segment.fd >= 0)
        add_step(d, d->helper, log_writer_close(&d->segment));
}

/* A failure is left to the writer, which finds no spare when it needs one. */
static bool try_to_prepare_spare(struct disk_job *queued, struct error **err)
{
    (void)err;
    struct log_disk *d = ((struct job *)queued)->disk;
    d->has_spare = log_prepare_spare(d->dir, NULL);
    return true;
}

static bool open_segment(struct log_disk *d, struct error **err)
{
    if (!d->has_spare && !disk_queue_await(d->helper, true))
        return false;
    if (!d->has_spare)
        d->has_spare = log_prepare_spare(d->dir, err);
    bool opened = d->has_spare && log_writer_open(&d->segment, d->dir, err);
    if (opened || (*err)->errno_value == ENOENT) /* somebody may have deleted it to make room */
        d->has_spare = false;
    if (!opened)
        return false;
    disk_queue_add(d->helper, &new_job(d, try_to_prepare_spare, NULL)->queued);
    return true;
}

static size_t bytes_of(const struct job *job)
{
    return segment_batch_bytes(job->batch.entries, job->batch.n);
}

/* One write also takes the appends that are waiting behind this one. */
static bool run_append(struct disk_job *queued, struct error **err)
{
    struct job *job = (struct job *)queued, *jobs[BATCHES_MAX];
    struct log_disk *d = job->disk;
    if (job->written)
        return true;
    if (d->segment.used + bytes_of(job) > SEGMENT_BYTES)
        close_segment(d);
    if (!disk_queue_await(d->helper, false) || (d->segment.fd < 0 && !open_segment(d, err)))
        return false;
    struct log_batch batches[BATCHES_MAX];
    size_t n = 0, end = d->segment.used;
    do {
        end += bytes_of(job);
        batches[n] = job->batch;
        jobs[n++] = job;
        job = (struct job *)disk_queue_peek(d->writer, &job->queued);
    } while (job && job->queued.run == run_append && n < BATCHES_MAX &&
             end + bytes_of(job) <= SEGMENT_BYTES);
    if (!log_writer_append(&d->segment, batches, n, err))
        return false;
    while (n > 0)
        jobs[--n]->written = true;
    return true;
}

static bool report_append(struct job *job)
{
    struct raft_io_append *request = job->request;
    request->cb(request, status_of(job));
    return true;
}

void log_disk_append(struct log_disk *d, struct raft_io_append *request,
                     const struct raft_entry *entries, unsigned n)
{
    struct job *job = new_job(d, run_append, report_append);
    job->request = request;
    job->batch = (struct log_batch){entries, n};
    d->next_index += n;
    disk_queue_add(d->writer, &job->queued);
}

static bool run_truncate(struct disk_job *queued, struct error **err)
{
    const struct job *job = (struct job *)queued;
    struct log_disk *d = job->disk;
    close_segment(d);
    d->segment.next = job->index;
    return disk_queue_await(d->helper, true) && log_truncate(d->dir, job->index, err);
}

void log_disk_truncate(struct log_disk *d, uint64_t index)
{
    if (index >= d->next_index) /* libraft 0.22 asks before every append */
        return;
    struct job *job = new_job(d, run_truncate, NULL);
    job->index = d->next_index = index;
    disk_queue_add(d->writer, &job->queued);
}

/* --- snapshots; a job's index is the first entry that must stay --- */
static bool run_install(struct disk_job *queued, struct error **err)
{
    const struct job *job = (struct job *)queued;
    struct log_disk *d = job->disk;
    close_segment(d);
    d->segment.next = job->snapshot.index + 1;
    return disk_queue_await(d->helper, true) &&
           stored_snapshot_write(d->dir, &job->snapshot, err) && log_truncate(d->dir, 0, err) &&
           stored_snapshot_prune(d->dir, 0, err);
}

static bool run_store_own(struct disk_job *queued, struct error **err)
{
    const struct job *job = (struct job *)queued;
    return stored_snapshot_write(job->disk->dir, &job->snapshot, err) &&
           stored_snapshot_prune(job->disk->dir, job->index, err);
}

static bool report_put(struct job *job)
{
    struct raft_io_snapshot_put *request = job->request;
    if (job->queued.succeeded) {
        struct stored_snapshot former = job->disk->snapshot;
        job->disk->snapshot = job->snapshot;
        job->snapshot = former;
    }
    request->cb(request, status_of(job));
    return true;
}

/* Earlier releases find the position of an open segment by the closed one before it. So the segment
 * that holds a snapshot's last entry is closed first. */
static bool run_close_segment(struct disk_job *queued, struct error **err)
{
    (void)err;
    close_segment(((struct job *)queued)->disk);
    return true;
}

static bool pass_to_helper(struct job *job)
{
    job->queued = (struct disk_job){.run = run_store_own};
    job->done = report_put;
    if (job->disk->closed)
        return report_put(job);
    disk_queue_add(job->disk->helper, &job->queued);
    return false;
}

void log_disk_put_snapshot(struct log_disk *d, struct raft_io_snapshot_put *request,
                           const struct raft_snapshot *snapshot, unsigned trailing)
{
    struct job *job = trailing ? new_job(d, run_close_segment, pass_to_helper)
                               : new_job(d, run_install, report_put);
    job->request = request;
    job->snapshot = stored_snapshot_encode(snapshot);
    job->index = snapshot->index > trailing ? snapshot->index - trailing + 1 : 0;
    if (!trailing)
        d->next_index = snapshot->index + 1;
    disk_queue_add(d->writer, &job->queued);
}

static bool report_get(struct job *job)
{
    struct raft_io_snapshot_get *request = job->request;
    struct raft_snapshot *snapshot = stored_snapshot_decode(&job->disk->snapshot);
    request->cb(request, snapshot, snapshot ? 0 : RAFT_NOTFOUND);
    return true;
}

void log_disk_get_snapshot(struct log_disk *d, struct raft_io_snapshot_get *request)
{
    struct job *job = new_job(d, NULL, report_get);
    job->request = request;
    return_to_loop(&job->queued);
}

/* --- votes --- */
static void update_hold(struct log_disk *d)
{
    /* A term must be on disk before any entry of that term. */
    disk_queue_hold(d->writer, !d->started || d->metadata.unsaved || d->hold_code);
}

static void save_vote(uv_timer_t *timer)
{
    struct log_disk *d = timer->data;
    cleanup_error struct error *e = NULL;
    if (raft_metadata_save(d->dir, &d->metadata, &e))
        uv_timer_stop(timer);
    else
        uv_timer_start(timer, save_vote, VOTE_RETRY_MS, 0);
    disk_note_attempt(&d->vote_failure, e);
    update_hold(d);
}

void log_disk_set_vote(struct log_disk *d, uint64_t term, uint64_t vote)
{
    d->metadata.term = term;
    d->metadata.vote = vote;
    save_vote(&d->vote_timer);
}

bool log_disk_has_unsaved_vote(const struct log_disk *d)
{
    return d->metadata.unsaved;
}

void log_disk_hold(struct log_disk *d, int code)
{
    if (d->hold_code == code)
        return;
    d->hold_code = code;
    update_hold(d);
}

int log_disk_failure(const struct log_disk *d)
{
    const int codes[] = {d->vote_failure, disk_queue_failure(d->helper),
                         disk_queue_failure(d->writer), d->hold_code};
    for (size_t i = 0; i < ARRAY_LEN(codes); i++)
        if (codes[i])
            return codes[i];
    return 0;
}

/* --- start and end --- */
struct log_disk *log_disk_new(uv_loop_t *loop, const char *dir, struct loaded_log *log,
                              const struct raft_metadata *metadata, struct error **err)
{
    struct log_disk *d = mem_alloc(sizeof(*d));
    d->helper = disk_queue_new("log-helper", return_to_loop, err);
    d->writer = d->helper ? disk_queue_new("log-writer", return_to_loop, err) : NULL;
    if (!d->writer) {
        disk_queue_free(d->helper);
        free(d);
        return NULL;
    }
    d->dir = mem_strdup(dir);
    d->next_index = log->stored.first + log->stored.n;
    d->segment = (struct log_writer){.fd = -1, .next = d->next_index};
    d->snapshot = log->snapshot;
    log->snapshot = (struct stored_snapshot){0};
    d->metadata = *metadata;
    d->finished_tail = &d->finished;
    pthread_mutex_init(&d->lock, NULL);
    uv_async_init(loop, &d->wake, complete_jobs);
    uv_timer_init(loop, &d->vote_timer);
    d->wake.data = d->vote_timer.data = d;
    /* For what a killed process has renamed. If it fails, the first write reports that. */
    data_dir_sync(dir, NULL);
    update_hold(d);
    for (size_t i = 0; i < log->n_steps; i++)
        add_step(d, d->writer, log->steps[i]);
    if (d->metadata.unsaved)
        save_vote(&d->vote_timer);
    return d;
}

void log_disk_start(struct log_disk *d)
{
    d->started = true;
    update_hold(d);
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct log_disk *d = handle->data;
    if (--d->open_handles > 0)
        return;
    d->closed(d->closed_data);
    stored_snapshot_clear(&d->snapshot);
    pthread_mutex_destroy(&d->lock);
    free(d->dir);
    free(d);
}

static bool end_threads(struct job *job)
{
    struct log_disk *d = job->disk;
    disk_queue_free(d->writer);
    close_segment(d);
    disk_queue_free(d->helper);
    log_remove(d->dir, SPARE_SEGMENT, NULL);
    complete_jobs(&d->wake);
    d->open_handles = 2;
    uv_close((uv_handle_t *)&d->wake, on_handle_closed);
    uv_close((uv_handle_t *)&d->vote_timer, on_handle_closed);
    return true;
}

void log_disk_close(struct log_disk *d, void (*closed)(void *data), void *data)
{
    d->closed = closed;
    d->closed_data = data;
    uv_timer_stop(&d->vote_timer);
    disk_queue_give_up(d->helper);
    disk_queue_give_up(d->writer);
    disk_queue_add(d->writer, &new_job(d, run_close_segment, end_threads)->queued);
}
