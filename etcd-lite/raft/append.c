/* Appends to the log on disk: splits large appends, and handles a disk that fails or stalls.
 * libraft survives a failed append only while it closes, and only in a certain order. So failures
 * and cancellations are collected, and reported to it when the backend has closed. */
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "etcd-lite/base/metrics.h"
#include "etcd-lite/raft/consensus_internal.h"

#define LEADER_STALL_MS 2000 /* until a leader hands over; at least two election timeouts */
#define FAILED_STALL_MS 300  /* the same, if a write is known to have failed */
#define STALL_MS        5000 /* how long a write may take without a warning */
/* One append must fit into a segment (8 MB), yet a leader sends all that a member lacks in one
 * message. */
#define APPEND_MAX_BYTES (4u << 20)
#define ENTRY_HEADER     16

struct split_append {
    struct split_append *next; /* of those that failed, newest first */
    uint64_t sequence;
    struct consensus *consensus;
    struct raft_io_append *request;
    unsigned left;
    size_t bytes;
    int status;
    int64_t began_us;
    struct raft_io_append pieces[];
};

static void finish_append(struct split_append *append, int status)
{
    struct raft_io_append *request = append->request;
    free(append);
    request->cb(request, status);
}

/* A leader that continues after a failed write frees entries twice: libraft forgets what it had
 * appended, appends others with the same indexes, and then learns that more of the first have
 * failed. So libraft is not told before it closes. The member exits, as etcd does, and is restarted
 * with the log that the disk really has. */
static void hold_failed_append(struct consensus *c, struct split_append *append)
{
    struct split_append **link = &c->failed_appends;
    while (*link && (*link)->sequence > append->sequence)
        link = &(*link)->next;
    append->next = *link;
    *link = append;
    if (!c->closing)
        c->o.fault(c->o.data, CONSENSUS_LOG_FAILED, libraft_io_error(&c->io, append->status));
}

/* libraft 0.15 truncates a leader's log at each cancelled append, and crashes if the log already
 * ends before that. So the newest is cancelled first. */
void append_finish_closing(struct consensus *c)
{
    if (!c->backend_closed || c->puts > 0) /* libraft frees what the end of a snapshot uses */
        return;
    c->backend_closed = false;
    for (struct split_append *append; (append = c->failed_appends);) {
        c->failed_appends = append->next;
        finish_append(append, RAFT_CANCELED);
    }
    c->io_closed(&c->io);
}

static void on_backend_closed(struct raft_io *io)
{
    consensus_of(io)->backend_closed = true;
    append_finish_closing(consensus_of(io));
}

static void close_backend(struct raft_io *io, raft_io_close_cb cb)
{
    struct consensus *c = consensus_of(io);
    c->io_closed = cb;
    c->backend.close(io, on_backend_closed);
}

void append_check_stall(struct consensus *c)
{
    raft_time waited_ms = c->appends ? c->io.time(&c->io) - c->appended_ms : 0;
    bool too_long = admission_disk_failure(c)
                        ? waited_ms >= FAILED_STALL_MS
                        : waited_ms >= LEADER_STALL_MS && waited_ms / 2 >= c->election.timeout_ms;
    if (too_long && c->raft.state == RAFT_LEADER && !c->o.has_failed(c->o.data))
        leader_leave_stalled_disk(c);
    if (c->disk_stalls || waited_ms < STALL_MS)
        return;
    c->disk_stalls = true;
    log_warn("Cannot append to the log on disk: writes are waiting", "advice",
             "make room on the disk (or check it)");
}

static void on_piece_written(struct raft_io_append *piece, int status)
{
    struct split_append *append = piece->data;
    struct consensus *c = append->consensus;
    if (status != 0)
        append->status = status;
    if (--append->left > 0)
        return;
    c->appends--;
    c->backlog_bytes -= append->bytes;
    c->appended_ms = c->io.time(&c->io);
    if (c->disk_stalls)
        log_info("Appending to the log on disk works again");
    c->disk_stalls = false;
    store_metric_record_since(STORE_LOG_SYNC_SECONDS, append->began_us);
    if (append->status != 0 && (append->status != RAFT_CANCELED || c->closing))
        hold_failed_append(c, append);
    else
        finish_append(append, append->status);
}

/* Stores where each piece ends, and returns the number of pieces. */
static unsigned find_pieces(const struct raft_entry entries[], unsigned n, unsigned ends[])
{
    unsigned count = 0;
    size_t size = 0;
    for (unsigned i = 0; i < n; i++) {
        if (i > 0 && size + entries[i].buf.len + ENTRY_HEADER > APPEND_MAX_BYTES) {
            ends[count++] = i;
            size = 0;
        }
        size += entries[i].buf.len + ENTRY_HEADER;
    }
    ends[count] = n;
    return count + 1;
}

static int split_append(struct raft_io *io, struct raft_io_append *request,
                        const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
    struct consensus *c = consensus_of(io);
    cleanup_free unsigned *ends = mem_alloc((n + 1) * sizeof(*ends));
    unsigned count = find_pieces(entries, n, ends);
    struct split_append *append = mem_alloc(sizeof(*append) + count * sizeof(append->pieces[0]));
    append->request = request;
    append->consensus = c;
    append->sequence = ++c->last_append;
    append->began_us = time_monotonic_us();
    append->status = c->o.has_failed(c->o.data) ? RAFT_IOERR : 0;
    request->cb = cb;
    for (unsigned i = 0; i < n; i++)
        append->bytes += entries[i].buf.len;
    c->backlog_bytes += append->bytes;
    if (c->appends++ == 0)
        c->appended_ms = io->time(io);
    for (unsigned i = 0, from = 0; i < count && append->status == 0; from = ends[i++]) {
        append->pieces[i].data = append;
        append->status = c->backend.append(io, &append->pieces[i], entries + from, ends[i] - from,
                                           on_piece_written);
        append->left += append->status == 0;
    }
    /* Pieces that the disk was given cannot be taken back: a failure waits for them. */
    if (append->left == 0)
        hold_failed_append(c, append);
    return 0;
}

void append_wrap_io(struct consensus *c)
{
    c->io.append = split_append;
    c->io.close = close_backend;
}
