/* libraft's snapshot callbacks. Its request to store a new snapshot is held back until the owner
 * has saved the state, and a snapshot from the leader is held back until the owner accepts it. So
 * the owner can write and fetch files in the background. */
#include "common/base/mem.h"
#include "etcd-lite/raft/consensus_internal.h"

void consensus_request_snapshot(struct consensus *c)
{
    raft_set_snapshot_threshold(&c->raft, 1);
}

/* If this succeeds, libraft calls put_snapshot() next. */
static int on_snapshot(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct consensus *c = fsm->data;
    unsigned trailing = 0;
    if (c->raft.configuration_uncommitted_index) /* see raft_guard_0_15.c, 7 */
        return RAFT_BUSY;
    /* After a restart, 0.22 may know a committed configuration that is newer than the state. */
    if (libraft_committed_change(&c->raft) > c->raft.commit_index)
        return RAFT_BUSY;
    if (c->taking_snapshot || c->unapplied || !c->o.snapshot_begin(c->o.data, &trailing))
        return RAFT_BUSY;
    *bufs = NULL;
    *n_bufs = 0;
    c->taking_snapshot = true;
    libraft_set_snapshot_trailing(&c->raft, trailing);
    raft_set_snapshot_threshold(&c->raft, SNAPSHOT_NEVER);
    return 0;
}

static void on_put(struct raft_io_snapshot_put *request, int status)
{
    struct snapshot_put *put = request->data, copy = *put;
    copy.consensus->puts--;
    if (put != &copy.consensus->saving)
        free(put);
    copy.done(copy.original, status);
}

static int put_snapshot(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *request,
                        const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    struct consensus *c = consensus_of(io);
    struct snapshot_put *put = c->taking_snapshot ? &c->saving : mem_alloc(sizeof(*put));
    *put = (struct snapshot_put){
        {.data = put}, request, cb, c, trailing, (struct raft_snapshot *)snapshot};
    if (put != &c->saving &&
        c->backend.snapshot_put(io, trailing, &put->request, snapshot, on_put) != 0) {
        free(put);
        return RAFT_IOERR;
    }
    c->puts++;
    return 0;
}

void consensus_snapshot_saved(struct consensus *c, const void *snapshot, size_t len)
{
    struct snapshot_put *put = &c->saving;
    int rc = c->closing ? RAFT_CANCELED : 0;
    if (rc == 0) {
        c->saved = (struct raft_buffer){(void *)snapshot, len};
        put->snapshot->bufs = &c->saved;
        put->snapshot->n_bufs = 1;
        rc = c->backend.snapshot_put(&c->io, put->trailing, &put->request, put->snapshot, on_put);
    }
    if (rc != 0)
        on_put(&put->request, rc);
    append_finish_closing(c);
}

static int on_finalize(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct consensus *c = fsm->data;
    *bufs = NULL;
    *n_bufs = 0;
    c->taking_snapshot = false;
    c->o.snapshot_end(c->o.data);
    return 0;
}

static int on_restore(struct raft_fsm *fsm, struct raft_buffer *snapshot)
{
    struct consensus *c = fsm->data;
    enum consensus_result result = c->o.restore(c->o.data, snapshot->base, snapshot->len);
    if (result != CONSENSUS_OK)
        return result == CONSENSUS_DAMAGED ? RAFT_CORRUPT : RAFT_INVALID;
    raft_free(snapshot->base);
    raft_guard_restored(&c->guard);
    return 0;
}

void snapshots_wrap_io(struct consensus *c)
{
    c->io.snapshot_put = put_snapshot;
    c->fsm.snapshot = on_snapshot;
    c->fsm.snapshot_finalize = on_finalize;
    c->fsm.restore = on_restore;
}

static void clear_offer(struct raft_message *m)
{
    raft_free(m->install_snapshot.data.base);
    raft_message_clear(m);
}

void snapshots_filter_message(struct raft_io *io, struct raft_message *m)
{
    struct consensus *c = consensus_of(io);
    const struct raft_install_snapshot *offered = &m->install_snapshot;
    if (!admission_allows(c, m, true) || !election_admit_message(c, m))
        return;
    if (m->type == RAFT_APPEND_ENTRIES)
        admission_limit_entries(c, &m->append_entries);
    if (m->type == RAFT_APPEND_ENTRIES_RESULT)
        leader_note_result(c, m);
    if (m->type != RAFT_INSTALL_SNAPSHOT || offered->term < c->raft.current_term ||
        offered->last_index <= libraft_snapshot_index(&c->raft)) {
        c->receive(io, m);
    } else if (c->offer.type) {
        clear_offer(m); /* the leader sends it again */
    } else {
        c->offer = *m;
        c->offer.server_address = mem_strdup(m->server_address);
        c->o.snapshot_offered(c->o.data, m->server_id, offered->data.base, offered->data.len);
    }
}

/* libraft 0.15 ignores a snapshot that arrives while it stores one, and 0.22 crashes. */
void consensus_accept_offer(struct consensus *c, const void *snapshot, size_t len)
{
    struct raft_message m = c->offer;
    m.install_snapshot.data = (struct raft_buffer){mem_dup(snapshot, len), len};
    raft_free(c->offer.install_snapshot.data.base);
    c->offer = (struct raft_message){0};
    c->receive(&c->io, &m);
    free((char *)m.server_address);
}

void consensus_decline_offer(struct consensus *c)
{
    if (!c->offer.type)
        return;
    free((char *)c->offer.server_address);
    clear_offer(&c->offer);
}
