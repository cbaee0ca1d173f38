/* One running member: the Raft thread with the replicated state, and the interface for other
 * threads.
 *
 * Any thread submits an operation (struct op) with server_submit(), and its done() is then called
 * on the Raft thread. The guarantees are:
 *
 * OP_PROPOSE succeeds only after a majority has the command on disk and it was applied here. The
 * command is applied at most once: it is proposed again only if it can never be in the log.
 *
 * OP_READ completes when the local state has everything that was acknowledged before it was
 * submitted (Raft, section 6.4), without writing to the log.
 *
 * OP_LEASE renews or queries a lease on the leader, which tracks its expiry.
 *
 * OP_MEMBER changes the membership. When it completes, both Raft's configuration and the local
 * state have the change.
 *
 * OP_CALL only runs done() on the Raft thread. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "common/base/buf.h"
#include "common/base/error.h"
#include "etcd-lite/network/transport.h"
#include "etcd-lite/disk/hash.h"
#include "etcd-lite/kv/state.h"
#include "etcd-lite/kv/watch.h"

struct server;
struct op;

enum op_kind { OP_PROPOSE, OP_READ, OP_LEASE, OP_CALL, OP_MEMBER };
typedef void op_done(struct server *s, struct op *op, enum kv_status status);
struct op {
    enum op_kind kind;
    struct buf wire; /* OP_PROPOSE, OP_MEMBER: the encoded command */
    int64_t lease;   /* OP_LEASE */
    bool renew;
    op_done *done; /* owns the op from then on */
    void *data;
    /* Results. */
    struct apply_result *result; /* OP_PROPOSE; valid during done() */
    int64_t ttl;                 /* OP_LEASE: seconds left; -1 when there is no such lease */
    /* Private to the server. */
    struct op *next;
    uint64_t seq, term, index;
    uint64_t decided_in_term; /* if set, only that term's leader may propose it */
    int64_t deadline_ms;
    uint64_t connection, remote_id; /* set if another member sent the operation */
    bool was_sent;
    uint64_t member; /* OP_MEMBER */
    int settled_when;
    bool asked_twice;
};
void op_set_command(struct op *op, const struct command *c);

#define REMOVED_ADVICE                                                                             \
    "its data directory may be deleted; to take this host back, add it as a new member"

#define LOST_DATA_ADVICE                                                                           \
    "take the data directory that belongs to it, or remove the member, add it anew (etcdctl "      \
    "member remove, member add), and start it with --initial-cluster-state=existing"
#define DAMAGE_ADVICE                                                                              \
    "its data is damaged: check the disk; replace this member by a fresh one (etcdctl member "     \
    "remove, member add), or restore a backup"
#define FORMAT_ADVICE                                                                              \
    "nothing is damaged: start the etcd-lite that wrote it, or replace this member by a fresh "    \
    "one (etcdctl member remove, member add), or restore a backup (etcd-lite restore)"
#define LAST_COPY_ADVICE                                                                           \
    "keep this data directory: it may be the last good copy; stop all members, and begin a new "   \
    "cluster with it (etcd-lite restore DATA-DIRECTORY)"

struct server_options {
    const char *name, *data_dir;
    uint64_t cluster_id, member_id;
    struct cluster_member {
        uint64_t id;
        char *name, *peer_url;
    } * members; /* of a new cluster, or of the one that is joined; self included */
    size_t n_members;
    bool fresh;    /* the data directory is new: bootstrap */
    bool joining;  /* the log will come from the other members */
    bool restored; /* restored from a backup; an older cluster must not replace it */
    bool auto_repair;
    /* Asks the owner to record in the data directory that this member was removed, or that it has
     * received its first log. Called on the Raft thread, or before that starts. */
    void (*note)(void *data, bool removed);
    void *note_data;
    const char *listen_peer_url, *advertise_peer_url, *peer_discovery_file;
    struct member_tls peer_tls;
    const char *const *client_urls; /* advertised, NULL-terminated */
    unsigned heartbeat_ms, election_ms;
    /* When hashes are compared with other members: before clients are served, after a compaction
     * (at most once in compact_check_ms), and every corrupt_check_ms. 0 turns a check off. */
    bool initial_check;
    int64_t compact_check_ms, corrupt_check_ms;
    unsigned snapshot_count; /* log entries, at most, between snapshots; 0: by their bytes only */
    /* The data size from which snapshots are compressed; negative: never. */
    int64_t compress_from_bytes;
    const struct watch_sink *watch_sink; /* NULL: no watches */
    int64_t progress_interval_ms;        /* of watchers without events; 0: never */
    /* Called repeatedly on the Raft thread once there has been no leader for three election
     * timeouts. */
    void (*on_no_leader)(void);
    int64_t retention_ms, retention_revisions; /* the history to keep; both 0: all that fits */
    size_t quota;                              /* bytes that the store may take; 0: any */
};
/* The members as the voters of a new log. The caller frees the array. */
struct consensus_server *server_voters(const struct cluster_member *members, size_t n);
struct server *server_start(const struct server_options *o, struct error **err);
void server_stop(struct server *s); /* waits; outstanding operations end with KV_STOPPED */
void server_free(struct server *s);

void server_submit(struct server *s, struct op *op);
struct state *server_state(struct server *s);
const char *server_data_dir(const struct server *s);
struct watch_hub *server_watches(struct server *s); /* raft thread */
/* Makes the Raft thread feed the watchers that are behind. Any thread may call it when a client can
 * take more events. */
void server_wake_watches(struct server *s);
/* Runs work on a helper thread. Raft thread. */
void server_offload(struct server *s, void (*work)(void *data), void *data);
/* Returns whether this member has a leader, is caught up, and has passed the initial check. Any
 * thread may call it. */
bool server_ready(struct server *s);
/* Sets the cluster ID, member ID and term. Any thread may call it. */
void server_fill_header(struct server *s, struct response_header *h);

struct server_status { /* any thread */
    uint64_t leader, term, index, committed, applied;
    size_t bytes, quota; /* the store's size, and its limit (0: none) */
    size_t pending;      /* proposals */
    bool is_leader, is_learner;
    bool is_electing; /* it has lost its leader less than an election timeout ago */
};
void server_get_status(struct server *s, struct server_status *out);
/* Starts transferring leadership. If it returns KV_OK, `done` is called with the result. Both run
 * on the Raft thread. */
enum kv_status server_move_leader(struct server *s, uint64_t to,
                                  void (*done)(struct server *s, bool moved, void *data),
                                  void *data);
/* Rewrites all data in the background, and then calls op->done. Raft thread. */
void server_defragment(struct server *s, struct op *op);
/* Members as raft knows them (raft thread). */
void server_list_members(struct server *s, struct arena *a, struct msg_list *out);
/* Waits for the initial hash check, if it is enabled, but only briefly while the member is not
 * ready. Returns false if the member is damaged or has failed. */
bool server_check_initially(struct server *s);
/* Returns why the member cannot keep up (KV_DISK_FULL, KV_DISK_FAILED or KV_BEHIND), or KV_OK. Any
 * thread may call this and the next two functions. */
enum kv_status server_trouble(const struct server *s);
/* Returns whether the initial hash check is over. Until then, all operations except OP_CALL
 * wait. */
bool server_is_checked(const struct server *s);
/* Returns whether local reads are allowed: after the initial check, or while the member has never
 * found a leader. It cannot compare hashes then, and serves its last snapshot as it is. */
bool server_allows_local_read(const struct server *s);
/* Queues a computation of the store's hash (hash.h); they run one at a time. Call it on the Raft
 * thread, where `done` receives the result or the failure. */
typedef void hash_done(struct server *s, void *data, const struct store_hash *h);
void server_hash(struct server *s, int64_t revision, int64_t compact_revision, hash_done *done,
                 void *data);
/* Returns whether the process must exit because the member has failed, for example by a disk error
 * or corruption. Any thread may call it. */
bool server_failed(const struct server *s);
