#include "common/base/pipeline.h"
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/thread.h"

enum { BATCH_ITEMS = 256, WAITING_ITEMS_MAX = 8 * BATCH_ITEMS };

struct pipeline {
    size_t item_size, count;
    void (*consume)(void *ctx, const void *item);
    void *ctx;
    pthread_t thread;
    bool has_thread;
    pthread_mutex_t lock; /* of what follows */
    pthread_cond_t changed;
    struct buf waiting;
    bool finished;
};

struct pipeline *pipeline_new(size_t item_size, void (*consume)(void *ctx, const void *item),
                              void *ctx)
{
    struct pipeline *p = mem_alloc(sizeof *p);
    *p = (struct pipeline){.item_size = item_size, .consume = consume, .ctx = ctx};
    pthread_mutex_init(&p->lock, NULL);
    thread_cond_init(&p->changed);
    return p;
}

static void *consume_batches(void *pipeline)
{
    struct pipeline *p = pipeline;
    for (bool is_last = false; !is_last;) {
        pthread_mutex_lock(&p->lock);
        while (!p->finished && p->waiting.len < BATCH_ITEMS * p->item_size)
            pthread_cond_wait(&p->changed, &p->lock);
        cleanup_buf struct buf batch = p->waiting;
        p->waiting = (struct buf){0};
        is_last = p->finished;
        pthread_cond_signal(&p->changed);
        pthread_mutex_unlock(&p->lock);
        for (size_t at = 0; at < batch.len; at += p->item_size)
            p->consume(p->ctx, batch.data + at);
    }
    return NULL;
}

void pipeline_put(struct pipeline *p, const void *item)
{
    if (p->count++ == BATCH_ITEMS)
        p->has_thread = thread_start(&p->thread, consume_batches, p);
    if (!p->has_thread) {
        p->consume(p->ctx, item);
        return;
    }
    pthread_mutex_lock(&p->lock);
    while (p->waiting.len == WAITING_ITEMS_MAX * p->item_size)
        pthread_cond_wait(&p->changed, &p->lock);
    buf_add(&p->waiting, item, p->item_size);
    if (p->waiting.len == BATCH_ITEMS * p->item_size)
        pthread_cond_signal(&p->changed);
    pthread_mutex_unlock(&p->lock);
}

void pipeline_finish(struct pipeline *p)
{
    if (!p)
        return;
    pthread_mutex_lock(&p->lock);
    p->finished = true;
    pthread_cond_signal(&p->changed);
    pthread_mutex_unlock(&p->lock);
    if (p->has_thread)
        pthread_join(p->thread, NULL);
    pthread_cond_destroy(&p->changed);
    pthread_mutex_destroy(&p->lock);
    free(p);
}
