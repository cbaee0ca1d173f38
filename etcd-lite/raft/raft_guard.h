/* Between libraft and its I/O: what it makes wrong is prevented or mended here, and no leader makes
 * this member drop what it knows to be committed. raft_guard.c has what both releases need,
 * raft_guard_0_15.c and raft_guard_0_22.c what one of them does. */
#pragma once
#include <stdbool.h>
#include "etcd-lite/raft/libraft.h"

struct raft_guard {
    struct raft *raft;
    /* libraft's own. */
    int (*io_start)(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv);
    int (*io_send)(struct raft_io *io, struct raft_io_send *req, const struct raft_message *m,
                   raft_io_send_cb cb);
    int (*io_set_term)(struct raft_io *io, raft_term term);
    int (*io_set_vote)(struct raft_io *io, raft_id id);
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    raft_time heard_of_leader;
    bool refusing; /* libraft is answering a leader of an earlier term */
    bool stopped;  /* libraft hears of nothing any more */
#ifndef RAFT_VERSION_NUMBER
    int (*io_load)(struct raft_io *io, raft_term *term, raft_id *voted_for,
                   struct raft_snapshot **snapshot, raft_index *start_index,
                   struct raft_entry *entries[], size_t *n_entries);
    int (*io_append)(struct raft_io *io, struct raft_io_append *req,
                     const struct raft_entry entries[], unsigned n, raft_io_append_cb cb);
    int (*io_snapshot_put)(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
                           const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb);
    /* What the latest snapshot says. */
    struct raft_configuration snapshot_configuration;
    raft_index snapshot_configuration_index;
    /* As a follower: how far our log is known to be that of the leader of this term. */
    raft_index same_as_leader;
    raft_term same_in_term;
    unsigned changes_in_flight; /* appends with changes of membership, not on disk yet */
#endif
};

enum raft_guard_fault {
    GUARD_CONTRADICTED, /* a leader's log lacks what is committed here */
    GUARD_TERM_LOST     /* the disk does not take a term or a vote */
};
/* Provided by who uses the guard: the guard of an I/O; why libraft is stopped. */
struct raft_guard *raft_guard_of(struct raft_io *io);
void raft_guard_stopped(struct raft_io *io, enum raft_guard_fault why);

/* After raft_uv_init, before raft_init; io->append is already whatever shall be called in the end.
 */
void raft_guard_init(struct raft_guard *g, struct raft *r, struct raft_io *io);
/* After raft_start: which configuration is committed. */
void raft_guard_started(struct raft_guard *g);
/* After raft_start, too: begins a new term if the member has made itself the leader. */
void raft_guard_claim_term(struct raft_guard *g);
/* From the state machine's restore: a snapshot replaces the log. */
void raft_guard_restored(struct raft_guard *g);
void raft_guard_free(struct raft_guard *g);

/* Frees the message's entries. */
void raft_guard_drop_entries(struct raft_append_entries *a);
/* Lowers the message's commit index to the last entry that it covers. */
void raft_guard_limit_commit(struct raft_append_entries *a);
/* What libraft puts into an entry of type RAFT_CHANGE. */
int raft_guard_decode(const struct raft_buffer *buf, struct raft_configuration *out);

/* By release. */
void raft_guard_init_release(struct raft_guard *g, struct raft_io *io);
int raft_guard_send(struct raft_guard *g, struct raft_io *io, struct raft_io_send *req,
                    const struct raft_message *m, raft_io_send_cb cb);
void raft_guard_deliver(struct raft_guard *g, struct raft_io *io, struct raft_message *m);
void raft_guard_before_tick(struct raft_guard *g, struct raft_io *io);
