/* The term and the vote are kept in the files metadata1 and metadata2, which are overwritten in
 * turn. The format is libraft's, and has no checksum. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "common/base/error.h"

struct raft_metadata {
    uint64_t term, vote;
    uint64_t version; /* of the newer file */
    bool unsaved;     /* the files may differ from this; both are written next time */
    bool lost;        /* neither file was usable, so nothing is known about the member's votes */
    bool named[2];    /* the file's name is known to be durable */
};

/* Reads the files and changes nothing.
 *
 * If one is damaged, it was at most one change ahead of the other: a higher term without a vote,
 * which is safe to forget, or a vote in the same term. So the member casts that term's vote for
 * itself. */
bool raft_metadata_load(const char *dir, uint64_t member_id, struct raft_metadata *out,
                        struct error **err);
/* Makes the term and the vote durable. After a failure, `unsaved` is set. */
bool raft_metadata_save(const char *dir, struct raft_metadata *m, struct error **err);
