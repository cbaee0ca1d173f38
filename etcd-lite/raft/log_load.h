/* Reads the log's directory and changes nothing, so a member can start on a full disk. */
#pragma once
#include "etcd-lite/raft/consensus.h"
#include "etcd-lite/raft/segment.h"
#include "etcd-lite/raft/stored_snapshot.h"

struct loaded_log {
    struct libraft_stored stored; /* without the term and the vote */
    struct stored_snapshot snapshot;
    /* These complete what was interrupted. Take them in order before anything is appended. */
    struct log_step *steps;
    size_t n_steps;
};

/* Clear the result after a failure too. */
enum consensus_result log_load(const char *dir, struct consensus_files *files,
                               struct loaded_log *out, struct error **err);
void loaded_log_clear(struct loaded_log *log);

/* --- for log_leftovers.c --- */
struct loaded_segment {
    const struct log_file *file;
    struct segment_scan scan;
    struct raft_entry *entries; /* their batch is the segment's content */
    uint64_t first;             /* 0 while the position is not known */
    bool leftover;              /* it is open, but older than the end of the log */
    bool kept;
};

/* Gives a position to the open segments of earlier releases that belong to the log. The segments
 * are in the order of the listing. Returns false if the order cannot be established. */
bool log_place_unnumbered(struct loaded_segment *segments, size_t n,
                          const struct stored_snapshot *snapshot,
                          const struct consensus_files *files, struct error **err);
