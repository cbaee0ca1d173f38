/* What logs.c waits for while it follows a log. These functions work on fibers and on threads. */
#pragma once
#include <stdint.h>

struct log_reader *log_reader_new(void);
void log_reader_cancel(struct log_reader *reader); /* from any thread */
void log_reader_free(struct log_reader *reader);
/* Makes the followers of this container's log read the rest and stop. Any thread. */
void logs_container_ended(const char *container_id);

enum log_event {
    LOG_CHANGED = 1,   /* the file or its directory, since the last wait */
    LOG_CLOSED = 2,    /* a writer has closed the watched file */
    LOG_ENDED = 4,     /* the container has exited */
    LOG_CANCELLED = 8, /* by log_reader_cancel(), or with the reader's fiber */
};

/* Watches the file that is at `path` now, in place of an earlier one, until the reader is freed. */
void log_reader_watch(struct log_reader *reader, const char *path, const char *container_id);
/* Waits at most this long for one of `wanted` or LOG_CANCELLED, and returns all that has happened.
 * Where the kernel has no inotify watch left, it returns sooner. */
unsigned log_reader_wait(struct log_reader *reader, unsigned wanted, int64_t timeout_ms);
