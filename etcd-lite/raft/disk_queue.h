/* A thread that runs jobs in order, and repeats each until it succeeds. So a failing disk looks
 * like a slow one to whoever waits for a job, and nothing overtakes a job that has failed. */
#pragma once
#include <stdbool.h>
#include "common/base/error.h"

struct disk_job {
    struct disk_job *next;
    bool (*run)(struct disk_job *job, struct error **err);
    bool succeeded; /* false only after disk_queue_give_up() */
};

struct disk_queue;
/* `finished` gets each job back, on the queue's thread. */
struct disk_queue *disk_queue_new(const char *name, void (*finished)(struct disk_job *job),
                                  struct error **err);
/* Waits for the jobs, after disk_queue_give_up(). */
void disk_queue_free(struct disk_queue *q);

/* All of the following may be called on any thread. */
void disk_queue_add(struct disk_queue *q, struct disk_job *job);
/* For a running job: the one after `job` if that may run too, else NULL. */
struct disk_job *disk_queue_peek(struct disk_queue *q, const struct disk_job *job);
/* While the queue is held, no job begins. */
void disk_queue_hold(struct disk_queue *q, bool held);
/* Waits until all jobs are finished, or only until none is failing. Returns false if one was given
 * up. */
bool disk_queue_await(struct disk_queue *q, bool all);
/* From now on nothing is repeated or waited for: a failure or a hold cancels all later jobs. */
void disk_queue_give_up(struct disk_queue *q);
/* The errno of the job that is being repeated, or 0. */
int disk_queue_failure(const struct disk_queue *q);

/* Handles the outcome of an attempt to write: logs when *failure, an errno, changes, and releases
 * the reserve on a full disk. `e` is NULL after a success. */
void disk_note_attempt(_Atomic int *failure, const struct error *e);
