/* The backend of a real member: libraft's files on libuv, and the connections of transport.h. */
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "etcd-lite/network/transport.h"
#include "etcd-lite/raft/aio.h"
#include "etcd-lite/raft/consensus_internal.h"
#include "etcd-lite/raft/log_files.h"
#include "etcd-lite/raft/raft_metadata.h"

/* After a failed attempt. It is short because a member that starts empty listens only briefly. */
#define RECONNECT_MS 50

static int adapter_init(struct raft_uv_transport *adapter, raft_id id, const char *address)
{
    (void)adapter;
    (void)id;
    (void)address;
    return 0;
}

static int adapter_listen(struct raft_uv_transport *adapter, raft_uv_accept_cb cb)
{
    (void)adapter;
    (void)cb; /* see raft_receive.h */
    return 0;
}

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

static void adapter_close(struct raft_uv_transport *adapter, raft_uv_transport_close_cb cb)
{
    if (adapter->impl)
        transport_stop(adapter->impl);
    cb(adapter);
}

int system_io_init(struct raft_io *io, struct raft_uv_transport *adapter, uv_loop_t *loop,
                   const char *dir, struct transport *transport)
{
    *adapter = (struct raft_uv_transport){.impl = transport,
                                          .init = adapter_init,
                                          .listen = adapter_listen,
                                          .connect = adapter_connect,
                                          .close = adapter_close};
    libraft_set_transport_version(adapter);
    int rc = raft_uv_init(io, loop, dir, adapter);
    if (rc != 0)
        return rc;
    raft_uv_set_connect_retry_delay(io, RECONNECT_MS);
    raft_uv_set_snapshot_compression(io, false);
    raft_uv_set_auto_recovery(io, false); /* it would silently discard damaged segments */
    return 0;
}

static int64_t system_now_ms(struct raft_io *io)
{
    (void)io;
    return time_monotonic_ms();
}

bool consensus_use_system(struct consensus *c, struct uv_loop_s *loop, const char *dir,
                          struct transport *transport, struct error **err)
{
    c->dir = mem_strdup(dir);
    c->now_ms = system_now_ms;
    c->free_io = raft_uv_close;
    c->receivers = (struct raft_receivers){.io = &c->io, .on_message = snapshots_filter_message};
    int rc = system_io_init(&c->io, &c->transport, loop, dir, transport);
    if (rc != 0)
        error_setf(err, "cannot use the directory %s: %s", dir, raft_strerror(rc));
    return rc == 0;
}

enum consensus_result consensus_check_files(struct consensus *c, const char *dir, bool alone,
                                            int64_t committed, bool *mark_lost, struct error **err)
{
    struct log_expectation expected = {.alone = alone, .committed = committed};
    bool damaged = false, ok = log_files_check(dir, &expected, &damaged, err);
    *mark_lost = ok && expected.last_entry_lost;
    if (!ok)
        return damaged ? CONSENSUS_DAMAGED : CONSENSUS_FAILED;
    bool has_log = log_files_exist(dir);
    if (c->o.fresh && !has_log) /* libraft bootstraps only without a term */
        ok = raft_metadata_remove(dir, err);
    else
        ok = raft_metadata_repair(dir, c->o.id, &c->votes_lost, err);
    c->votes_lost &= has_log;
    return ok ? CONSENSUS_OK : CONSENSUS_FAILED;
}

void consensus_accept(struct consensus *c, uint64_t from, const char *address,
                      struct uv_stream_s *stream)
{
    if (c->closing || !c->receive)
        transport_close_stream(stream);
    else
        raft_receive(&c->receivers, from, address, stream);
}

void consensus_expect_log(size_t bytes)
{
    aio_expect_log(bytes);
}
