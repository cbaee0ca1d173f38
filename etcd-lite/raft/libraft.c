/* Accessors for libraft's structures. The two supported releases keep the log, the snapshot and a
 * follower's progress in different places, and offer no function for most of them. Each accessor
 * is defined once for 0.22 and once for 0.15; helpers for both follow. */
#include "etcd-lite/raft/libraft.h"
#include <raft/uv.h>
#include <stdlib.h>
#include <string.h>

#ifdef RAFT_VERSION_NUMBER /* 0.22 */
/* Of the log's entries it has in memory the last ones of each term. */
raft_term libraft_term_of(const struct raft *r, raft_index index)
{
    const struct raft_trail *t = &r->trail;
    if (index == t->snapshot.index)
        return t->snapshot.term;
    if (index <= t->offset)
        return 0;
    for (unsigned i = t->front; i != t->back; i = (i + 1) % t->size)
        if (index <= t->records[i].index)
            return t->records[i].term;
    return 0;
}

raft_index libraft_log_offset(const struct raft *r)
{
    return r->trail.offset;
}

raft_index libraft_snapshot_index(const struct raft *r)
{
    return r->trail.snapshot.index;
}

bool libraft_log_hides_snapshot(const struct raft *r)
{
    return r->trail.snapshot.index > 0 && r->trail.offset == 0;
}

void libraft_set_snapshot_trailing(struct raft *r, unsigned entries)
{
    bool keeps_first = r->commit_index > 1 && entries >= r->commit_index;
    raft_set_snapshot_trailing(r, keeps_first ? (unsigned)r->commit_index - 1 : entries);
}

raft_index libraft_committed_change(const struct raft *r)
{
    return r->configuration_committed_index;
}

raft_index libraft_match_index(const struct raft *r, raft_id id)
{
    raft_index index;
    return raft_match_index(r, id, &index) == 0 ? index : 0;
}

void libraft_set_transport_version(struct raft_uv_transport *t)
{
    t->version = 1;
}

void libraft_set_limits(struct raft *r)
{
    raft_set_max_inflight_entries(r, 1u << 30);
    raft_set_capacity_threshold(r, 0);
}

void libraft_set_election_timeout(struct raft *r, unsigned ms)
{
    raft_set_election_timeout(r, ms);
}

void LegacyFireCompletedRequests(struct raft *r); /* libraft's, but in no public header */

void libraft_complete_requests(struct raft *r)
{
    LegacyFireCompletedRequests(r);
}

void libraft_close(struct raft *r, raft_close_cb closed)
{
    raft_close(r, closed);
    r->state = RAFT_UNAVAILABLE;
}

#else /* 0.15 */
raft_term libraft_term_of(const struct raft *r, raft_index index)
{
    const struct raft_log *l = &r->log;
    size_t n = l->front <= l->back ? l->back - l->front : l->size - l->front + l->back;
    if (index > l->offset && index <= l->offset + n)
        return l->entries[(l->front + (size_t)(index - l->offset - 1)) % l->size].term;
    return index == l->snapshot.last_index ? l->snapshot.last_term : 0;
}

raft_index libraft_log_offset(const struct raft *r)
{
    return r->log.offset;
}

raft_index libraft_snapshot_index(const struct raft *r)
{
    return r->log.snapshot.last_index;
}

bool libraft_log_hides_snapshot(const struct raft *r)
{
    (void)r; /* it sends the snapshot then */
    return false;
}

void libraft_set_snapshot_trailing(struct raft *r, unsigned entries)
{
    raft_set_snapshot_trailing(r, entries);
}

raft_index libraft_committed_change(const struct raft *r)
{
    return r->configuration_index;
}

raft_index libraft_match_index(const struct raft *r, raft_id id)
{
    if (r->state != RAFT_LEADER)
        return 0;
    for (unsigned i = 0; i < r->configuration.n; i++)
        if (r->configuration.servers[i].id == id)
            return r->leader_state.progress[i].match_index;
    return 0;
}

void libraft_set_transport_version(struct raft_uv_transport *t)
{
    (void)t; /* they have none */
}

void libraft_set_limits(struct raft *r)
{
    (void)r; /* it has none */
}

/* libraft's own call keeps the drawn timeout. */
void libraft_set_election_timeout(struct raft *r, unsigned ms)
{
    raft_set_election_timeout(r, ms);
    unsigned drawn = (unsigned)r->io->random(r->io, (int)ms, 2 * (int)ms);
    if (r->state == RAFT_FOLLOWER)
        r->follower_state.randomized_election_timeout = drawn;
    else if (r->state == RAFT_CANDIDATE)
        r->candidate_state.randomized_election_timeout = drawn;
}

void libraft_complete_requests(struct raft *r)
{
    (void)r; /* it does not defer them */
}

void libraft_close(struct raft *r, raft_close_cb closed)
{
    raft_close(r, closed);
}
#endif

unsigned libraft_voters(const struct raft *r)
{
    unsigned n = 0;
    for (unsigned i = 0; i < r->configuration.n; i++)
        n += r->configuration.servers[i].role == RAFT_VOTER;
    return n;
}

const char *libraft_io_error(const struct raft_io *io, int rc)
{
    return *io->errmsg ? io->errmsg : raft_strerror(rc);
}

struct raft_buffer libraft_encode_configuration(const struct raft_configuration *configuration)
{
    struct raft_buffer bytes;
    if (raft_configuration_encode(configuration, &bytes) != 0)
        abort(); /* out of memory */
    /* 0.15 leaves the padding uninitialized. For the layout, see raft_guard_decode(). */
    size_t used = 9;
    for (unsigned i = 0; i < configuration->n; i++)
        used += 10 + strlen(configuration->servers[i].address);
    memset((char *)bytes.base + used, 0, bytes.len - used);
    return bytes;
}

void libraft_stored_clear(struct libraft_stored *log)
{
    if (log->snapshot) {
        raft_configuration_close(&log->snapshot->configuration);
        for (unsigned i = 0; i < log->snapshot->n_bufs; i++)
            raft_free(log->snapshot->bufs[i].base);
        raft_free(log->snapshot->bufs);
        raft_free(log->snapshot);
    }
    for (size_t i = 0; i < log->n; i++)
        if (i == 0 || log->entries[i].batch != log->entries[i - 1].batch)
            raft_free(log->entries[i].batch);
    raft_free(log->entries);
    *log = (struct libraft_stored){0};
}
