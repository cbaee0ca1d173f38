/* The backend for tests: libraft's I/O on the callbacks of a struct consensus_environment. It uses
 * no clock, file, socket or thread. Everything above it, including the workarounds, is the code
 * that a real member runs. Only tests refer to this file, so etcd-lite does not link it. */
#include <assert.h>
#include "common/base/mem.h"
#include "etcd-lite/raft/consensus_internal.h"
#include "etcd-lite/raft/records.h"

/* At most one of the requests is set; a truncation has none. */
struct pending {
    struct pending *next;
    struct raft_io_send *send;
    struct raft_io_append *append;
    struct raft_io_snapshot_put *put;
    struct raft_io_snapshot_get *get;
    bool unsent;
};

struct backend {
    struct consensus_environment e;
    struct pending *writes; /* until consensus_written() */
    struct pending *others; /* until consensus_poll() */
    raft_io_close_cb closed;
};

static void enqueue(struct pending **queue, struct pending request)
{
    while (*queue)
        queue = &(*queue)->next;
    *queue = mem_dup(&request, sizeof(request));
}

static struct libraft_stored read_disk(const struct backend *b)
{
    cleanup_buf struct buf records = {0};
    b->e.read(b->e.data, &records);
    return records_replay(&records);
}

/* Like libraft's own backend, this one does not cancel a read when it closes. */
static void complete_get(const struct backend *b, struct raft_io_snapshot_get *get)
{
    struct libraft_stored log = read_disk(b);
    get->cb(get, log.snapshot, log.snapshot ? 0 : RAFT_NOTFOUND);
    log.snapshot = NULL;
    libraft_stored_clear(&log);
}

static void complete_first(const struct backend *b, struct pending **queue, int status)
{
    cleanup_free struct pending *p = *queue;
    *queue = p->next;
    if (p->send)
        p->send->cb(p->send, p->unsent ? RAFT_NOCONNECTION : status);
    else if (p->append)
        p->append->cb(p->append, status);
    else if (p->put)
        p->put->cb(p->put, status);
    else if (p->get)
        complete_get(b, p->get);
}

/* Both free the record. */
static int write_now(const struct backend *b, struct buf *record)
{
    bool ok = b->e.write_now(b->e.data, record->data, record->len);
    buf_free(record);
    return ok ? 0 : RAFT_IOERR;
}

static int write_later(struct backend *b, struct buf *record, struct pending request)
{
    enqueue(&b->writes, request);
    b->e.write_later(b->e.data, record->data, record->len);
    buf_free(record);
    return 0;
}

static int io_init(struct raft_io *io, raft_id id, const char *address)
{
    (void)io, (void)id, (void)address;
    return 0;
}

static int io_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    (void)io, (void)msecs, (void)tick, (void)recv;
    return 0;
}

static void io_close(struct raft_io *io, raft_io_close_cb cb)
{
    ((struct backend *)io->impl)->closed = cb;
}

static void io_free(struct raft_io *io)
{
    free(io->impl);
    io->impl = NULL;
}

static int io_load(struct raft_io *io, raft_term *term, raft_id *vote,
                   struct raft_snapshot **snapshot, raft_index *first, struct raft_entry *entries[],
                   size_t *n)
{
    struct libraft_stored log = read_disk(io->impl);
    *term = log.term;
    *vote = log.vote;
    *snapshot = log.snapshot;
    *first = log.first;
    *entries = log.entries;
    *n = log.n;
    return 0;
}

static int io_bootstrap(struct raft_io *io, const struct raft_configuration *configuration)
{
    struct libraft_stored log = read_disk(io->impl);
    bool used = log.term != 0;
    libraft_stored_clear(&log);
    if (used)
        return RAFT_CANTBOOTSTRAP;
    struct raft_entry entry = {
        .term = 1, .type = RAFT_CHANGE, .buf = libraft_encode_configuration(configuration)};
    struct buf record = {0};
    record_number(&record, RECORD_TERM, 1);
    record_entries(&record, &entry, 1);
    raft_free(entry.buf.base);
    return write_now(io->impl, &record);
}

static int io_set_term(struct raft_io *io, raft_term term)
{
    struct buf record = {0};
    record_number(&record, RECORD_TERM, term);
    return write_now(io->impl, &record);
}

static int io_set_vote(struct raft_io *io, raft_id vote)
{
    struct buf record = {0};
    record_number(&record, RECORD_VOTE, vote);
    return write_now(io->impl, &record);
}

static int io_append(struct raft_io *io, struct raft_io_append *request,
                     const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
    struct buf record = {0};
    record_entries(&record, entries, n);
    request->cb = cb;
    return write_later(io->impl, &record, (struct pending){.append = request});
}

static int io_truncate(struct raft_io *io, raft_index index)
{
    struct buf record = {0};
    record_number(&record, RECORD_TRUNCATE, index);
    return write_later(io->impl, &record, (struct pending){0});
}

static int io_snapshot_put(struct raft_io *io, unsigned trailing,
                           struct raft_io_snapshot_put *request,
                           const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    struct buf record = {0};
    record_snapshot(&record, snapshot, trailing);
    request->cb = cb;
    return write_later(io->impl, &record, (struct pending){.put = request});
}

static int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *request,
                           raft_io_snapshot_get_cb cb)
{
    struct backend *b = io->impl;
    request->cb = cb;
    enqueue(&b->others, (struct pending){.get = request});
    return 0;
}

static int io_send(struct raft_io *io, struct raft_io_send *request, const struct raft_message *m,
                   raft_io_send_cb cb)
{
    struct backend *b = io->impl;
    cleanup_buf struct buf message = {0};
    record_message(&message, m);
    bool sent = b->e.send(b->e.data, m->server_id, m->server_address, message.data, message.len);
    request->cb = cb;
    if (cb)
        enqueue(&b->others, (struct pending){.send = request, .unsent = !sent});
    return 0;
}

static int64_t io_now_ms(struct raft_io *io)
{
    const struct backend *b = io->impl;
    return b->e.now_ms(b->e.data);
}

static raft_time io_time(struct raft_io *io)
{
    return (raft_time)io_now_ms(io);
}

static int io_random(struct raft_io *io, int min, int max)
{
    const struct backend *b = io->impl;
    return min + (int)(b->e.random(b->e.data) % (uint32_t)(max - min));
}

void consensus_use_environment(struct consensus *c, const struct consensus_environment *e)
{
    struct backend *b = mem_alloc(sizeof(*b));
    b->e = *e;
    c->now_ms = io_now_ms;
    c->free_io = io_free;
    c->receivers = (struct raft_receivers){.io = &c->io, .on_message = snapshots_filter_message};
    c->io = (struct raft_io){.version = 1,
                             .impl = b,
                             .init = io_init,
                             .close = io_close,
                             .load = io_load,
                             .start = io_start,
                             .bootstrap = io_bootstrap,
                             .set_term = io_set_term,
                             .set_vote = io_set_vote,
                             .send = io_send,
                             .append = io_append,
                             .truncate = io_truncate,
                             .snapshot_put = io_snapshot_put,
                             .snapshot_get = io_snapshot_get,
                             .time = io_time,
                             .random = io_random};
}

void consensus_deliver(struct consensus *c, uint64_t from, const char *address, const void *message,
                       size_t len)
{
    if (c->closing)
        return;
    struct raft_message m;
    record_read_message(message, len, &m);
    m.server_id = from;
    m.server_address = address;
    snapshots_filter_message(&c->io, &m);
}

void consensus_written(struct consensus *c, bool ok)
{
    struct backend *b = c->io.impl;
    assert(b->writes);
    complete_first(b, &b->writes, ok ? 0 : RAFT_IOERR);
}

void consensus_poll(struct consensus *c)
{
    if (!c->open)
        return;
    struct backend *b = c->io.impl;
    libraft_complete_requests(&c->raft);
    while (b->closed && b->writes)
        complete_first(b, &b->writes, RAFT_CANCELED);
    while (b->others)
        complete_first(b, &b->others, b->closed ? RAFT_CANCELED : 0);
    if (b->closed)
        b->closed(&c->io);
}
