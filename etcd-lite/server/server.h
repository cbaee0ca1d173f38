/* One member: the raft thread with the replicated state, and the way for other threads to ask it.
 *
 * An operation (struct op) is handed over by server_submit() from any thread and comes back through
 * its done(), on the raft thread. Promises:
 *  - OP_PROPOSE: KV_OK only after a majority has the command on disk and it was applied here. The
 * command is applied at most once: it is proposed again only when it surely is not and will not be
 * in the log.
 *  - OP_READ: when done, the local state has everything that was acknowledged before the operation
 * was submitted (Raft, section 6.4, without writing to the log).
 *  - OP_LEASE: renews or looks at a lease where its clock runs, on the leader.
 *  - OP_MEMBER: a change of membership; when done, raft follows it too, and the local state has it.
 *  - OP_CALL: done() just runs on the raft thread. */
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
    /* The server's. */
    struct op *next;
    uint64_t seq, term, index;
    uint64_t decided_in_term; /* if set, only that term's leader may propose it */
    int64_t deadline_ms;
    uint64_t connection, remote_id; /* asked by another member */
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
    bool joining;  /* the members send us the log */
    bool restored; /* it began with a backup, which an older cluster must not replace */
    bool auto_repair;
    /* Something is to be remembered in the data directory: this member was removed, or it has got
     * its first log. Called on the raft thread, or before that starts. */
    void (*note)(void *data, bool removed);
    void *note_data;
    const char *listen_peer_url, *advertise_peer_url, *peer_discovery_file;
    struct member_tls peer_tls;
    const char *const *client_urls; /* advertised, NULL-terminated */
    unsigned heartbeat_ms, election_ms;
    /* Comparing data with other members: before clients are served; how long after a compaction, at
     * least; how often (0: never). */
    bool initial_check;
    int64_t compact_check_ms, corrupt_check_ms;
    unsigned snapshot_count; /* log entries, at most, between snapshots; 0: by their bytes only */
    int64_t compress_from_bytes; /* of data, from which snapshots are packed; negative: never */
    const struct watch_sink *watch_sink; /* NULL: no watches */
    int64_t progress_interval_ms;        /* of watchers without events; 0: never */
    /* Called on the raft thread, again and again, after three election timeouts without a leader.
     */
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
/* Runs on the raft thread, soon: a watcher that was behind may have room. Any thread. */
void server_wake_watches(struct server *s);
/* Runs work on a helper thread. Raft thread. */
void server_offload(struct server *s, void (*work)(void *data), void *data);
bool server_ready(struct server *s); /* a leader is known and this member follows it; any thread */
void server_fill_header(struct server *s,
                        struct response_header *h); /* cluster, member, term; any thread */

struct server_status { /* any thread */
    uint64_t leader, term, index, committed, applied;
    size_t bytes, quota; /* what the store takes, and may take (0: any) */
    size_t pending;      /* proposals */
    bool is_leader, is_learner;
};
void server_get_status(struct server *s, struct server_status *out);
/* Makes another member the leader; done is told whether it worked (raft thread), unless this fails.
 */
enum kv_status server_move_leader(struct server *s, uint64_t to,
                                  void (*done)(struct server *s, bool moved, void *data),
                                  void *data);
/* Writes all data anew in the background, and then calls op->done. Raft thread. */
void server_defragment(struct server *s, struct op *op);
/* Members as raft knows them (raft thread). */
void server_list_members(struct server *s, struct arena *a, struct msg_list *out);
/* Waits, not long, until this member has compared its data with others' (if it is to): then clients
 * may be served. False when it was damaged, or has failed otherwise. */
bool server_check_initially(struct server *s);
/* These three are for any thread. Why the member cannot keep up: KV_DISK_FULL, KV_DISK_FAILED,
 * KV_BEHIND; else KV_OK. */
enum kv_status server_trouble(const struct server *s);
/* Whether that comparison is over. Until then, all operations but OP_CALL wait. */
bool server_is_checked(const struct server *s);
/* A member that has found no leader cannot compare, and serves its last snapshot as it is. */
bool server_allows_local_read(const struct server *s);
/* A sum over the whole store (hash.h): on the raft thread, one after the other; done hears of it
 * there, also of its failure. */
typedef void hash_done(struct server *s, void *data, const struct store_hash *h);
void server_hash(struct server *s, int64_t revision, int64_t compact_revision, hash_done *done,
                 void *data);
/* True when the process must end because the member failed (disk, corruption): any thread. */
bool server_failed(const struct server *s);
