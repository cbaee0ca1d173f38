/* A snapshot in the log's directory: one file with its bytes, and one with its configuration. */
#pragma once
#include "etcd-lite/raft/libraft.h"
#include "etcd-lite/raft/log_files.h"

struct stored_snapshot {
    uint64_t term, index; /* both 0 if there is none */
    uint64_t time;        /* part of the name */
    struct buf meta, data;
};

struct stored_snapshot stored_snapshot_encode(const struct raft_snapshot *snapshot);
/* The caller owns the result, which is NULL if the configuration is damaged. */
struct raft_snapshot *stored_snapshot_decode(const struct stored_snapshot *s);
void stored_snapshot_clear(struct stored_snapshot *s);

bool stored_snapshot_read(const char *dir, const struct log_file *file, struct stored_snapshot *out,
                          struct error **err);
/* The snapshot is durable when this returns. It may be repeated after a failure. */
bool stored_snapshot_write(const char *dir, const struct stored_snapshot *s, struct error **err);
/* Removes all but the last two snapshots, and the closed segments that end before `keep_from`. */
bool stored_snapshot_prune(const char *dir, uint64_t keep_from, struct error **err);
