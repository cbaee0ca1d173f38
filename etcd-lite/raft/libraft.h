/* libraft, as Debian 12 has it (0.15) and Debian 13 (0.22). Names are those of the newer one; what
 * the two keep in different places is found here. Faults of theirs are raft_guard's.
 * libraft keeps its default heap, so memory from malloc() may be handed to it. */
#pragma once
#include <raft.h>
#include <stdbool.h>

/* build.mk checks the installed package; this catches another header earlier in the search path. */
#if defined(RAFT_VERSION_NUMBER) && RAFT_VERSION_NUMBER != 2200 && RAFT_VERSION_NUMBER != 2201
#error "This libraft was not reviewed against our workarounds and could lose data: see build.mk"
#endif

#ifdef RAFT_VERSION_NUMBER
/* Whether a vote was one before the election proper; it is believed from this version on. */
#define libraft_set_pre_vote(result, set) ((result)->version = 2, (result)->pre_vote = (set))
#define libraft_is_pre_vote(result)       ((result)->pre_vote)
#else
#define RAFT_APPEND_ENTRIES        RAFT_IO_APPEND_ENTRIES
#define RAFT_APPEND_ENTRIES_RESULT RAFT_IO_APPEND_ENTRIES_RESULT
#define RAFT_REQUEST_VOTE          RAFT_IO_REQUEST_VOTE
#define RAFT_REQUEST_VOTE_RESULT   RAFT_IO_REQUEST_VOTE_RESULT
#define RAFT_INSTALL_SNAPSHOT      RAFT_IO_INSTALL_SNAPSHOT
#define RAFT_TIMEOUT_NOW           RAFT_IO_TIMEOUT_NOW
#define libraft_set_pre_vote(result, set)                                                          \
    ((result)->pre_vote = (set) ? raft_tribool_true : raft_tribool_false)
#define libraft_is_pre_vote(result) ((result)->pre_vote == raft_tribool_true)
#endif

/* The term of an entry; 0 if the log does not reach there (any more). */
raft_term libraft_term_of(const struct raft *r, raft_index index);
/* The log in memory begins after this entry. */
raft_index libraft_log_offset(const struct raft *r);
raft_index libraft_snapshot_index(const struct raft *r);
/* An empty member would be sent the log though there is a snapshot: see raft_guard_0_22.c, 7. */
bool libraft_log_hides_snapshot(const struct raft *r);
/* For the snapshot that is being taken: so many entries stay in the log, if they do not hide it. */
void libraft_set_snapshot_trailing(struct raft *r, unsigned entries);
/* Where the log has the latest change of membership that is known to be committed. */
raft_index libraft_committed_change(const struct raft *r);
/* As the leader: how far a member's log is known to be ours. 0 if we do not lead. */
raft_index libraft_match_index(const struct raft *r, raft_id id);

/* A transport of ours has all that this release asks of one. */
struct raft_uv_transport;
void libraft_set_transport_version(struct raft_uv_transport *t);
/* After raft_init: as much may be on its way to a member as it lacks. */
void libraft_set_limits(struct raft *r);
/* While it runs, and at once. */
void libraft_set_election_timeout(struct raft *r, unsigned ms);
/* Runs the callbacks of finished requests. Call it before and after each turn of the event loop. */
void libraft_complete_requests(struct raft *r);
/* From then on it is RAFT_UNAVAILABLE. */
void libraft_close(struct raft *r, raft_close_cb closed);

unsigned libraft_voters(const struct raft *r);
/* Why an I/O call returned rc. */
const char *libraft_io_error(const struct raft_io *io, int rc);
/* The caller frees the bytes. */
struct raft_buffer libraft_encode_configuration(const struct raft_configuration *configuration);

/* What raft_io.load returns. */
struct libraft_stored {
    raft_term term;
    raft_id vote;
    struct raft_snapshot *snapshot;
    raft_index first;
    struct raft_entry *entries;
    size_t n;
};
void libraft_stored_clear(struct libraft_stored *log);
