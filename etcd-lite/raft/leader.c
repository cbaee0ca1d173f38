/* What only a leader does: it appends entries, changes the configuration and hands over. It also
 * announces commits. A follower answers its clients when it learns that their entries are
 * committed, and libraft would tell it only with the next entries or heartbeat, up to 100 ms later.
 * So it gets an extra heartbeat as soon as the commit index advances. */
#include <string.h>
#include "common/base/backoff.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/raft/consensus_internal.h"
#include "etcd-lite/raft/segment.h"

/* For a new voter to catch up. It doubles after each failure, but other changes wait meanwhile. */
#define CATCH_UP_MS     2000
#define CATCH_UP_MAX_MS 32000

uint64_t consensus_match_index(const struct consensus *c, uint64_t id)
{
    return libraft_match_index(&c->raft, id);
}

/* A server can use the commit index only as far as its log reaches. */
static raft_index usable_commit(const struct consensus *c, unsigned position)
{
    raft_index match = consensus_match_index(c, c->raft.configuration.servers[position].id);
    return match < c->raft.commit_index ? match : c->raft.commit_index;
}

static void forget_stale_announcements(struct consensus *c)
{
    const uint64_t current[] = {c->raft.current_term, libraft_committed_change(&c->raft),
                                c->raft.configuration_uncommitted_index};
    if (memcmp(current, c->announced_for, sizeof(current)) == 0)
        return;
    memcpy(c->announced_for, current, sizeof(current));
    memset(c->announced, 0, sizeof(c->announced));
}

static void on_heartbeat_sent(struct raft_io_send *request, int status)
{
    (void)status;
    free(request);
}

static void send_heartbeat(struct consensus *c, const struct raft_server *to, raft_index match)
{
    struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES, .server_id = to->id, .server_address = to->address};
    m.append_entries =
        (struct raft_append_entries){.term = c->raft.current_term,
                                     .prev_log_index = match,
                                     .prev_log_term = libraft_term_of(&c->raft, match),
                                     .leader_commit = c->raft.commit_index};
    if (m.append_entries.prev_log_term == 0)
        return;
    struct raft_io_send *request = mem_alloc(sizeof(*request));
    if (c->io.send(&c->io, request, &m, on_heartbeat_sent) != 0)
        free(request);
}

void leader_announce_commit(struct consensus *c)
{
    if (c->raft.state != RAFT_LEADER)
        return;
    forget_stale_announcements(c);
    for (unsigned i = 0; i < c->raft.configuration.n && i < TRACKED_SERVERS; i++) {
        const struct raft_server *to = &c->raft.configuration.servers[i];
        raft_index commit = usable_commit(c, i);
        if (to->id == c->o.id || c->announced[i] >= commit || !c->o.is_connected(c->o.data, to->id))
            continue;
        c->announced[i] = commit;
        send_heartbeat(c, to, commit);
    }
}

static void on_proposed(struct raft_apply *request, int status, void *result)
{
    (void)status; /* the log shows what became of it */
    (void)result;
    free(request);
}

enum consensus_result consensus_propose(struct consensus *c, const void *entry, size_t len)
{
    struct raft_entry alone = {.buf.len = len};
    if (!segment_can_hold(&alone, 1))
        return CONSENSUS_TOO_LARGE;
    if (len % 8 != 0)
        return CONSENSUS_FAILED;
    struct raft_buffer copy = {raft_malloc(len), len};
    if (!copy.base)
        return CONSENSUS_NO_SPACE;
    memcpy(copy.base, entry, len);
    struct raft_apply *request = mem_alloc(sizeof(*request));
    int rc = raft_apply(&c->raft, request, &copy, 1, on_proposed);
    if (rc != 0) {
        raft_free(copy.base);
        free(request);
        if (rc == RAFT_TOOBIG)
            return CONSENSUS_TOO_LARGE;
        return rc == RAFT_NOSPACE || rc == RAFT_NOMEM ? CONSENSUS_NO_SPACE : CONSENSUS_FAILED;
    }
    forget_stale_announcements(c);
    for (unsigned i = 0; i < c->raft.configuration.n && i < TRACKED_SERVERS; i++)
        c->announced[i] = usable_commit(c, i); /* the entry's message carries it */
    return CONSENSUS_OK;
}

/* libraft promotes a member only after a round of replication that is shorter than the election
 * timeout. Under steady writes a slow member never has one, so any completed round is to count. */
void leader_note_result(struct consensus *c, const struct raft_message *m)
{
    struct raft *r = &c->raft;
    const struct raft_append_entries_result *result = &m->append_entries_result;
    if (r->state == RAFT_LEADER && m->server_id == r->leader_state.promotee_id &&
        !result->rejected && result->last_log_index >= r->leader_state.round_index)
        r->leader_state.round_start = c->io.time(&c->io);
}

static void on_changed(struct raft_change *request, int status)
{
    struct consensus *c = request->data;
    c->failed_changes = status == RAFT_NOCONNECTION ? c->failed_changes + 1 : 0;
    c->o.role_set(c->o.data, status ? raft_strerror(status) : NULL);
}

bool consensus_set_role(struct consensus *c, uint64_t id, enum consensus_role role,
                        const char *address)
{
    c->change.data = c;
    if (role == CONSENSUS_ABSENT)
        return raft_remove(&c->raft, &c->change, id, on_changed) == 0;
    if (role == CONSENSUS_SPARE)
        return raft_add(&c->raft, &c->change, id, address, on_changed) == 0;
    raft_set_max_catch_up_round_duration(
        &c->raft, (unsigned)backoff_delay(CATCH_UP_MS, CATCH_UP_MAX_MS, c->failed_changes));
    int assigned = role == CONSENSUS_VOTER ? RAFT_VOTER : RAFT_STANDBY;
    return raft_assign(&c->raft, &c->change, id, assigned, on_changed) == 0;
}

static void on_transferred(struct raft_transfer *request)
{
    struct consensus *c = request->data;
    void (*done)(void *data) = c->transferred;
    c->transferred = NULL;
    done(c->transfer_data);
}

bool consensus_transfer(struct consensus *c, uint64_t to, void (*done)(void *data), void *data)
{
    if (c->transferred)
        return false;
    c->transfer = (struct raft_transfer){.data = c};
    c->transferred = done;
    c->transfer_data = data;
    if (raft_transfer(&c->raft, &c->transfer, to, on_transferred) == 0)
        return true;
    c->transferred = NULL;
    return false;
}

static void ignore_outcome(void *data)
{
    (void)data; /* append_check_stall() tries again */
}

/* A leader commits nothing that its own disk lacks, yet its heartbeats prevent an election. It
 * hands over only if the others are a majority whose disks have what it is waiting for: when all
 * disks stall, another leader would do no better. */
void leader_leave_stalled_disk(struct consensus *c)
{
    raft_id best = 0;
    raft_index best_match = c->raft.commit_index;
    unsigned ahead = 0;
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        const struct raft_server *other = &c->raft.configuration.servers[i];
        raft_index match = consensus_match_index(c, other->id);
        if (other->id == c->o.id || other->role != RAFT_VOTER || match <= c->raft.commit_index ||
            !c->o.is_connected(c->o.data, other->id))
            continue;
        ahead++;
        if (match > best_match) {
            best = other->id;
            best_match = match;
        }
    }
    if (ahead > consensus_voters(c) / 2 && consensus_transfer(c, best, ignore_outcome, NULL))
        log_warn("The disk does not complete writes; handing leadership to another member");
}
