/* The backend of a real member. libraft's own backend only sends messages, on the connections of
 * transport.h. It ignores some failures of the disk, so log_load.h and log_disk.h take its place
 * there, and it is never initialized or started. */
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "etcd-lite/network/transport.h"
#include "etcd-lite/raft/consensus_internal.h"
#include "etcd-lite/raft/log_disk.h"
#include "etcd-lite/raft/log_writer.h"

/* After a failed attempt. It is short because a member that starts empty listens only briefly. */
#define RECONNECT_MS 50

struct system {
    uv_loop_t *loop;
    struct raft_uv_transport transport;
    struct raft_io uv; /* the functions of libraft's backend */
    struct loaded_log log;
    struct raft_metadata metadata;
    raft_term term;
    uv_timer_t timer;
    uv_prepare_t prepare;
    uv_check_t check;
    raft_io_tick_cb tick;
    raft_io_close_cb closed;
    int closing_parts;
};

/* --- the network --- */
static void on_connected(void *userdata, uv_stream_t *stream)
{
    struct raft_uv_connect *request = userdata;
    request->cb(request, stream, stream ? 0 : RAFT_NOCONNECTION);
}

static int adapter_connect(struct raft_uv_transport *adapter, struct raft_uv_connect *request,
                           raft_id id, const char *address, raft_uv_connect_cb cb)
{
    request->cb = cb;
    bool started = transport_connect_raft(adapter->impl, id, address, on_connected, request);
    return started ? 0 : RAFT_NOCONNECTION;
}

static int io_send(struct raft_io *io, struct raft_io_send *request, const struct raft_message *m,
                   raft_io_send_cb cb)
{
    const struct consensus *c = consensus_of(io);
    if (log_disk_has_unsaved_vote(c->disk))
        return RAFT_NOCONNECTION;
    return c->system->uv.send(io, request, m, cb);
}

void consensus_accept(struct consensus *c, uint64_t from, const char *address,
                      struct uv_stream_s *stream)
{
    if (c->closing || !c->receive)
        transport_close_stream(stream);
    else
        raft_receive(&c->receivers, from, address, stream);
}

/* --- the disk --- */
enum consensus_result consensus_check_files(struct consensus *c, const char *dir,
                                            struct consensus_files *files, struct error **err)
{
    struct system *s = c->system = mem_alloc(sizeof(*s));
    c->dir = mem_strdup(dir);
    enum consensus_result result = log_load(dir, files, &s->log, err);
    bool has_log = s->log.stored.n || s->log.stored.snapshot;
    if (result != CONSENSUS_OK || (c->o.fresh && !has_log))
        return result;
    if (!raft_metadata_load(dir, c->o.id, &s->metadata, err))
        return CONSENSUS_FAILED;
    c->votes_lost = s->metadata.lost && has_log;
    return CONSENSUS_OK;
}

static int report_failure(struct raft_io *io, const struct error *e)
{
    snprintf(io->errmsg, sizeof(io->errmsg), "%s", error_message(e));
    return RAFT_IOERR;
}

/* A new cluster has nothing to serve, so it does not wait for room for its first segment. */
static int io_bootstrap(struct raft_io *io, const struct raft_configuration *configuration)
{
    struct consensus *c = consensus_of(io);
    struct system *s = c->system;
    struct libraft_stored *log = &s->log.stored;
    if (log->n || log->snapshot)
        return RAFT_CANTBOOTSTRAP;
    struct raft_entry entry = {
        .term = 1, .type = RAFT_CHANGE, .buf = libraft_encode_configuration(configuration)};
    entry.batch = entry.buf.base;
    *log = (struct libraft_stored){.first = 1, .entries = mem_dup(&entry, sizeof(entry)), .n = 1};
    s->metadata = (struct raft_metadata){.term = 1};
    cleanup_error struct error *e = NULL;
    bool ok = log_prepare_spare(c->dir, &e) && raft_metadata_save(c->dir, &s->metadata, &e) &&
              log_write_segment(c->dir, 1, (struct log_batch){&entry, 1}, &e);
    return ok ? 0 : report_failure(io, e);
}

static int io_load(struct raft_io *io, raft_term *term, raft_id *vote,
                   struct raft_snapshot **snapshot, raft_index *first, struct raft_entry *entries[],
                   size_t *n)
{
    struct consensus *c = consensus_of(io);
    struct system *s = c->system;
    cleanup_error struct error *e = NULL;
    c->disk = log_disk_new(s->loop, c->dir, &s->log, &s->metadata, &e);
    if (!c->disk)
        return report_failure(io, e);
    *term = s->term = s->metadata.term;
    *vote = s->metadata.vote;
    *snapshot = s->log.stored.snapshot;
    *first = s->log.stored.first;
    *entries = s->log.stored.entries;
    *n = s->log.stored.n;
    s->log.stored = (struct libraft_stored){0};
    return 0;
}

static int io_set_term(struct raft_io *io, raft_term term)
{
    struct consensus *c = consensus_of(io);
    c->system->term = term;
    log_disk_set_vote(c->disk, term, 0);
    return 0;
}

static int io_set_vote(struct raft_io *io, raft_id vote)
{
    struct consensus *c = consensus_of(io);
    log_disk_set_vote(c->disk, c->system->term, vote);
    return 0;
}

static int io_append(struct raft_io *io, struct raft_io_append *request,
                     const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
    if (!segment_can_hold(entries, n))
        return RAFT_TOOBIG;
    request->cb = cb;
    log_disk_append(consensus_of(io)->disk, request, entries, n);
    return 0;
}

static int io_truncate(struct raft_io *io, raft_index index)
{
    log_disk_truncate(consensus_of(io)->disk, index);
    return 0;
}

static int io_snapshot_put(struct raft_io *io, unsigned trailing,
                           struct raft_io_snapshot_put *request,
                           const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    request->cb = cb;
    log_disk_put_snapshot(consensus_of(io)->disk, request, snapshot, trailing);
    return 0;
}

static int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *request,
                           raft_io_snapshot_get_cb cb)
{
    request->cb = cb;
    log_disk_get_snapshot(consensus_of(io)->disk, request);
    return 0;
}

void consensus_expect_log(size_t bytes)
{
    log_expect_bytes(bytes);
}

void consensus_hold_log(struct consensus *c, int code)
{
    if (c->disk)
        log_disk_hold(c->disk, code);
}

/* --- start and end --- */
static int io_init(struct raft_io *io, raft_id id, const char *address)
{
    (void)id, (void)address;
    struct system *s = consensus_of(io)->system;
    uv_timer_init(s->loop, &s->timer);
    uv_prepare_init(s->loop, &s->prepare);
    uv_check_init(s->loop, &s->check);
    s->timer.data = s->prepare.data = s->check.data = io;
    return 0;
}

static void on_timer(uv_timer_t *timer)
{
    consensus_of(timer->data)->system->tick(timer->data);
}

static void on_prepare(uv_prepare_t *prepare)
{
    libraft_complete_requests(&consensus_of(prepare->data)->raft);
}

static void on_check(uv_check_t *check)
{
    libraft_complete_requests(&consensus_of(check->data)->raft);
}

static int io_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    (void)recv; /* see raft_receive.h */
    struct system *s = consensus_of(io)->system;
    s->tick = tick;
    log_disk_start(consensus_of(io)->disk);
    uv_timer_start(&s->timer, on_timer, msecs, msecs);
    uv_prepare_start(&s->prepare, on_prepare);
    uv_check_start(&s->check, on_check);
    return 0;
}

static void on_part_closed(struct raft_io *io)
{
    struct system *s = consensus_of(io)->system;
    if (--s->closing_parts == 0)
        s->closed(io);
}

static void on_handle_closed(uv_handle_t *handle)
{
    on_part_closed(handle->data);
}

static void on_disk_closed(void *io)
{
    on_part_closed(io);
}

static void io_close(struct raft_io *io, raft_io_close_cb cb)
{
    struct consensus *c = consensus_of(io);
    struct system *s = c->system;
    s->closed = cb;
    s->closing_parts = c->disk ? 5 : 4;
    if (c->disk)
        log_disk_close(c->disk, on_disk_closed, io);
    c->disk = NULL;
    uv_close((uv_handle_t *)&s->timer, on_handle_closed);
    uv_close((uv_handle_t *)&s->prepare, on_handle_closed);
    uv_close((uv_handle_t *)&s->check, on_handle_closed);
    s->uv.close(io, on_part_closed);
    transport_stop(s->transport.impl); /* ends the attempts to connect, which libraft waits for */
}

static int64_t system_now_ms(struct raft_io *io)
{
    (void)io;
    return time_monotonic_ms();
}

bool consensus_use_system(struct consensus *c, struct uv_loop_s *loop, struct transport *transport,
                          struct error **err)
{
    struct system *s = c->system;
    s->loop = loop;
    s->transport = (struct raft_uv_transport){.impl = transport, .connect = adapter_connect};
    libraft_set_transport_version(&s->transport);
    int rc = raft_uv_init(&c->io, loop, ".", &s->transport); /* it never uses the directory */
    if (rc != 0) {
        error_setf(err, "cannot set up libraft: %s", raft_strerror(rc));
        return false;
    }
    raft_uv_set_connect_retry_delay(&c->io, RECONNECT_MS);
    s->uv = c->io;
    c->io.init = io_init;
    c->io.bootstrap = io_bootstrap;
    c->io.load = io_load;
    c->io.start = io_start;
    c->io.close = io_close;
    c->io.send = io_send;
    c->io.set_term = io_set_term;
    c->io.set_vote = io_set_vote;
    c->io.append = io_append;
    c->io.truncate = io_truncate;
    c->io.snapshot_put = io_snapshot_put;
    c->io.snapshot_get = io_snapshot_get;
    c->now_ms = system_now_ms;
    c->free_io = raft_uv_close;
    c->receivers = (struct raft_receivers){.io = &c->io, .on_message = snapshots_filter_message};
    return true;
}

void system_free(struct system *s)
{
    if (s)
        loaded_log_clear(&s->log);
    free(s);
}
