/* Starts and closes an instance: wraps the backend's I/O, configures libraft, bootstraps a new
 * cluster and loads the log. A failed start says whether the data is damaged, because a damaged
 * member can be repaired from the others. */
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/base/metrics.h"
#include "etcd-lite/raft/consensus_internal.h"

#define INSTALL_MS   3000 /* until a snapshot is offered again, which does not disturb its fetch */
#define SLOW_TICK_MS 5000 /* enough for a member without peers, which has no timeouts */

struct raft_guard *raft_guard_of(struct raft_io *io)
{
    return &consensus_of(io)->guard;
}

void raft_guard_stopped(struct raft_io *io, enum raft_guard_fault why)
{
    struct consensus *c = consensus_of(io);
    if (why == GUARD_TERM_LOST)
        c->o.fault(c->o.data, CONSENSUS_VOTE_FAILED, io->errmsg);
    else
        c->o.fault(c->o.data, CONSENSUS_CONTRADICTED,
                   "other members have started again without their data");
}

/* libraft is not told of an entry that cannot be applied: 0.15 would try it again, and 0.22 would
 * abort. Nothing behind it is applied, and the owner stops. */
static int on_apply(struct raft_fsm *fsm, const struct raft_buffer *entry, void **result)
{
    struct consensus *c = fsm->data;
    *result = NULL;
    if (!c->unapplied && !c->o.apply(c->o.data, entry->base, entry->len))
        c->unapplied = raft_last_applied(&c->raft) + 1;
    return 0;
}

static int count_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *m,
                      raft_io_send_cb cb)
{
    struct consensus *c = consensus_of(io);
    if (c->closing) /* 0.22 still sends a snapshot that it was loading */
        return RAFT_CANCELED;
    if (!admission_allows(c, m, false))
        return RAFT_NOCONNECTION;
    election_note_sent(c, m);
    if (c->o.is_connected(c->o.data, m->server_id))
        store_metric_record_peer(STORE_PEER_SENT_BYTES, m->server_id, (double)raft_message_size(m));
    else
        store_metric_record_peer(STORE_PEER_SEND_FAILURES, m->server_id, 1);
    /* libraft sends requests to the configured address and replies to the advertised one, and drops
     * its connection and queue whenever they alternate. The transport finds a member by its ID. */
    struct raft_message addressed = *m;
    const char *configured = consensus_find(c, m->server_id).address;
    if (configured)
        addressed.server_address = configured;
    return c->backend.send(io, req, &addressed, cb);
}

/* libraft's own timer cannot be changed later, so it runs slowly beside consensus_tick(). */
static int capture_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick,
                         raft_io_recv_cb receive)
{
    (void)msecs;
    struct consensus *c = consensus_of(io);
    c->tick = tick;
    c->receive = receive;
    return c->backend.start(io, SLOW_TICK_MS, election_tick, receive);
}

static int store_term(struct raft_io *io, raft_term term, raft_id vote)
{
    int rc = io->set_term(io, term);
    return rc != 0 ? rc : io->set_vote(io, vote);
}

/* A term is on disk before any entry of that term. If the log is ahead, a metadata file was lost,
 * and with it perhaps a vote: the member takes the log's term, and votes for nobody else in it.
 * If both files were lost, that is safe only without other voters, so it is left to load_log(). */
static int load_with_term_check(struct raft_io *io, raft_term *term, raft_id *voted_for,
                                struct raft_snapshot **snapshot, raft_index *start_index,
                                struct raft_entry *entries[], size_t *n_entries)
{
    struct consensus *c = consensus_of(io);
    int rc = c->backend.load(io, term, voted_for, snapshot, start_index, entries, n_entries);
    if (rc != 0)
        return rc;
    if (!*snapshot && *n_entries && (*start_index != 1 || (*entries)->type != RAFT_CHANGE)) {
        snprintf(io->errmsg, sizeof(io->errmsg), "the snapshot before the log is missing");
        return RAFT_CORRUPT;
    }
    raft_term of_log = *n_entries ? (*entries)[*n_entries - 1].term : 0;
    if (*snapshot && (*snapshot)->term > of_log)
        of_log = (*snapshot)->term;
    if (of_log <= *term)
        return 0;
    log_warn("The raft metadata files are damaged or missing; restoring the term from the log",
             "found", log_int((long long)*term), "term", log_int((long long)of_log));
    *term = of_log;
    *voted_for = c->o.id;
    return c->votes_lost ? 0 : store_term(io, *term, *voted_for);
}

static bool init_libraft(struct consensus *c, struct error **err)
{
    c->fsm = (struct raft_fsm){.version = 2, .data = c, .apply = on_apply};
    c->backend = c->io;
    c->io.load = load_with_term_check;
    c->io.send = count_send;
    c->io.start = capture_start;
    append_wrap_io(c);
    election_wrap_io(c);
    snapshots_wrap_io(c);
    raft_guard_init(&c->guard, &c->raft, &c->io);
    int rc = raft_init(&c->raft, &c->io, &c->fsm, c->o.id, c->o.address);
    if (rc != 0) {
        error_setf(err, "cannot use the data directory %s: %s", c->dir ? c->dir : "",
                   libraft_io_error(&c->io, rc));
        c->free_io(&c->io);
        return false;
    }
    c->open = true;
    libraft_set_limits(&c->raft);
    raft_set_pre_vote(&c->raft, true);
    raft_set_heartbeat_timeout(&c->raft, c->o.heartbeat_ms);
    raft_set_election_timeout(&c->raft, c->o.election_ms);
    raft_set_snapshot_threshold(&c->raft, SNAPSHOT_NEVER);
    raft_set_install_snapshot_timeout(&c->raft, INSTALL_MS);
    return true;
}

static enum consensus_result report_damage(const char *why, struct error **err)
{
    error_setf(err, "%s", why);
    return CONSENSUS_DAMAGED;
}

static enum consensus_result report_failure(const struct consensus *c, int rc, const char *what,
                                            struct error **err)
{
    const char *why = *consensus_error(c) ? consensus_error(c) : libraft_io_error(&c->io, rc);
    if (rc == RAFT_CORRUPT || rc == RAFT_MALFORMED)
        return report_damage(why, err);
    error_setf(err, "%s: %s", what, why);
    return CONSENSUS_FAILED;
}

int configuration_of_voters(const struct consensus_server *voters, size_t n,
                            struct raft_configuration *out)
{
    raft_configuration_init(out);
    int rc = 0;
    for (size_t i = 0; i < n && rc == 0; i++)
        rc = raft_configuration_add(out, voters[i].id, voters[i].address, RAFT_VOTER);
    return rc;
}

static int bootstrap(struct consensus *c, const struct consensus_server *voters, size_t n)
{
    struct raft_configuration configuration;
    int rc = configuration_of_voters(voters, n, &configuration);
    if (rc == 0)
        rc = raft_bootstrap(&c->raft, &configuration);
    raft_configuration_close(&configuration);
    /* It was done before, and the process died before it could record that. */
    return rc == RAFT_CANTBOOTSTRAP ? 0 : rc;
}

static enum consensus_result load_log(struct consensus *c, struct error **err)
{
    int rc = raft_start(&c->raft);
    if (rc != 0)
        return report_failure(c, rc, "cannot start from the log on disk", err);
    raft_guard_started(&c->guard);
    raft_guard_claim_term(&c->guard);
    raft_set_snapshot_threshold(&c->raft, SNAPSHOT_NEVER); /* replaying may have requested one */
    if (c->raft.configuration.n == 0 && !c->o.joining)
        return report_damage("the data directory has lost its log", err);
    if (!c->votes_lost)
        return CONSENSUS_OK;
    if (consensus_voters(c) > 1)
        return report_damage("metadata1 and metadata2, which hold the votes, are lost", err);
    rc = store_term(&c->io, c->raft.current_term, c->o.id);
    return rc == 0 ? CONSENSUS_OK : report_failure(c, rc, "cannot store the term", err);
}

struct consensus *consensus_new(const struct consensus_options *o)
{
    struct consensus *c = mem_alloc(sizeof(*c));
    c->o = *o;
    return c;
}

enum consensus_result consensus_start(struct consensus *c, const struct consensus_server *voters,
                                      size_t n, struct error **err)
{
    if (!init_libraft(c, err))
        return CONSENSUS_FAILED;
    int rc = c->o.fresh ? bootstrap(c, voters, n) : 0;
    return rc == 0 ? load_log(c, err) : report_failure(c, rc, "cannot start a new cluster", err);
}

static void on_closed(struct raft *r)
{
    struct consensus *c = consensus_of(r->io);
    c->open = false;
    c->free_io(&c->io);
}

void consensus_close(struct consensus *c)
{
    c->closing = true;
    raft_receivers_close(&c->receivers);
    if (c->open)
        libraft_close(&c->raft, on_closed);
}

void consensus_free(struct consensus *c)
{
    if (!c)
        return;
    consensus_decline_offer(c);
    raft_guard_free(&c->guard);
    system_free(c->system);
    free(c->dir);
    free(c);
}
