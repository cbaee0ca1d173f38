/* Changes the log's segments. Each call waits for the disk, and may be repeated after it has
 * failed, until it succeeds. */
#pragma once
#include "etcd-lite/raft/log_files.h"
#include "etcd-lite/raft/segment.h"

#define LOG_BLOCK 4096 /* what O_DIRECT needs */

/* The open segment that is being filled. */
struct log_writer {
    int fd; /* -1 if there is none */
    uint64_t first, next;
    size_t used;
    uint8_t *buffer; /* aligned; it begins with the used part of the last block */
    size_t capacity;
};
struct log_batch {
    const struct raft_entry *entries;
    size_t n;
};

/* How many bytes of log the next segments will take. Any thread. */
void log_expect_bytes(size_t bytes);
/* Allocates SPARE_SEGMENT. */
bool log_prepare_spare(const char *dir, struct error **err);
/* Makes the spare the open segment, for the entries from w->next on. */
bool log_writer_open(struct log_writer *w, const char *dir, struct error **err);
/* The batches must fit into the segment. They are durable when this returns. */
bool log_writer_append(struct log_writer *w, const struct log_batch *batches, size_t n,
                       struct error **err);
/* Stops using the open segment, and returns the step that closes its file. */
struct log_step log_writer_close(struct log_writer *w);

/* The following need all segments to be closed. */
bool log_write_segment(const char *dir, uint64_t first, struct log_batch batch, struct error **err);
/* Discards the entries from `index` on. */
bool log_truncate(const char *dir, uint64_t index, struct error **err);
