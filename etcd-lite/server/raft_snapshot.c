/* The snapshot callbacks of consensus.h. A snapshot is requested when the log has grown. Then,
 * in order: the changes are fixed on the raft thread, written to a file in libuv's thread pool, and
 * only after that libraft stores the list that names the file. Files that no list needs any more
 * are removed with the next snapshot. */
#include "etcd-lite/server/raft_snapshot.h"
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "etcd-lite/base/damage.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/server/defragment.h"
#include "etcd-lite/server/fetch.h"
#include "etcd-lite/server/server_internal.h"
#include "etcd-lite/disk/snapshot.h"
#include "etcd-lite/kv/value_file.h"

/* After so much log what has changed is saved: a thirtieth of the data, within these bounds. Then
 * some log is kept for members that are a little behind: else they fetch files. */
#define ENTRY_OVERHEAD 128        /* what libraft keeps of an entry beside its bytes */
#define LOG_BYTES_MIN  ((size_t)1 << 20)
#define LOG_CALM_SHARE 4 /* of that is enough when the last time was CALM_MS ago */
#define CALM_MS        60000
#define QUIET_MS       10000 /* or when fewer than QUIET_ENTRIES came in so much time */
#define QUIET_ENTRIES  30
#define LOG_BYTES_MAX  ((size_t)32 << 20)
#define LOG_SHARE      30
#define TRAILING_MIN   16 /* entries */
#define TRAILING_MAX   8192
#define BASE_BYTES_MIN ((uint64_t)16 << 20) /* changes that are worth no new base */
#define CHANGES_MAX    200                  /* files */
/* libraft keeps two lists, and files are removed when the next snapshot begins. */
#define SNAPSHOTS_TO_SWEEP 3
#define SWEEP_STEP_MS  500
#define RETRY_MS       500
#define UNSAVED_MAX    (2 * LOG_BYTES_MAX) /* of log; then it waits until a snapshot can be saved */
#define SHRINK_MS      5000
#define UNMAP_MS       10000 /* how often files without references are unmapped */

struct snapshots {
    struct server *server;
    char *dir, *raft_dir;
    size_t log_bytes; /* since the last snapshot */
    unsigned log_entries;
    int64_t saved_ms; /* when the last one began */
    int64_t counting_since_ms;
    unsigned counted_entries;
    bool quiet;
    int64_t unmapped_ms, nudged_ms;
    unsigned names; /* given to files so far */
    struct snapshot_list saved;
    bool started;

    /* Saving changes. */
    struct snapshot_changes *changes;
    struct snapshot_list taking, kept;
    struct snapshot_file taken;
    bool taken_ok, may_sweep;
    struct buf list; /* what libraft stores */
    uv_work_t save_work;
    int save_errno;   /* of the last attempt; its thread's */
    int failure;      /* the same, for the raft thread */
    int64_t retry_ms; /* when the next attempt is due; 0 if none is waiting */

    /* A new base. */
    uv_work_t base_work;
    bool base_running, base_ready, sweep_soon;
    atomic_bool base_stop, base_wanted;
    struct snapshot_file base, base_made; /* the second is its thread's, */
    struct snapshot_values base_values;   /* and so are these while it runs */
    int base_errno, base_failure; /* as save_errno and failure */
    struct defragmentations defragmentations;
    bool base_ok; /* not beside the flags above, which the compiler reads as one word */

    int64_t shrunk_compaction, shrunk_ms; /* when a base was last begun to free disk space */
    unsigned snapshots_due;               /* until the files before a new base are gone */

    struct fetch *fetch;
};

static void new_name(struct snapshots *sn, struct snapshot_file *f, const char *kind)
{
    int64_t from = sn->server->o.compress_from_bytes;
    bool packed = from >= 0 && mvcc_bytes(sn->server->state.kv) >= (uint64_t)from;
    memset(f, 0, sizeof(*f));
    snprintf(f->name, sizeof(f->name), "%012" PRIx64 "-%x-%08" PRIx64 ".%s%s",
             (uint64_t)time_now_micros() / 1000, sn->names++ & 0xfff,
             sn->server->o.member_id & 0xffffffff, kind, packed ? SNAPSHOT_PACKED_SUFFIX : "");
}

/* --- a new base --- */
static void write_base(uv_work_t *work)
{
    struct snapshots *sn = work->data;
    cleanup_error struct error *e = NULL;
    sn->base_ok = snapshot_base_write(&sn->server->state, sn->dir, &sn->base_made, &sn->base_stop,
                                      &sn->base_values, &e);
    sn->base_errno = sn->base_ok ? 0 : data_dir_errno(e);
    if (!sn->base_ok && !atomic_load(&sn->base_stop))
        log_warn("Cannot write a new base of the snapshot", "err", error_message(e));
}

static void on_base_written(uv_work_t *work, int status)
{
    struct snapshots *sn = work->data;
    (void)status;
    sn->base_running = false;
    sn->base_ready = sn->base_ok && !atomic_load(&sn->base_stop);
    sn->base_failure = sn->base_errno;
    defragment_note_written(sn->server, &sn->defragmentations, health_of_disk(sn->base_failure));
    if (!sn->base_ready) {
        snapshot_values_clear(&sn->base_values);
        return;
    }
    sn->base = sn->base_made;
    if (sn->sweep_soon) /* a snapshot that is being saved still lists the old base */
        sn->snapshots_due = SNAPSHOTS_TO_SWEEP + (sn->changes ? 1 : 0);
    sn->sweep_soon = false;
    consensus_request_snapshot(sn->server->raft); /* the base is used by the next list */
}

static bool wants_base(const struct snapshots *sn)
{
    uint64_t base = 0, changes = 0;
    for (size_t i = 0; i < sn->saved.n; i++)
        *(sn->saved.files[i].kind == SNAPSHOT_BASE ? &base : &changes) += sn->saved.files[i].bytes;
    return sn->saved.n > CHANGES_MAX || changes > (base > BASE_BYTES_MIN ? base : BASE_BYTES_MIN);
}

static void start_base(struct snapshots *sn)
{
    new_name(sn, &sn->base, "base");
    sn->base_made = sn->base;
    atomic_store(&sn->base_stop, false);
    defragment_note_begun(&sn->defragmentations);
    sn->base_work.data = sn;
    sn->base_running =
        uv_queue_work(&sn->server->loop, &sn->base_work, write_base, on_base_written) == 0;
}

static void drop_base(struct snapshots *sn)
{
    atomic_store(&sn->base_stop, true);
    sn->base_ready = false;
    if (defragment_note_dropped(&sn->defragmentations))
        atomic_store(&sn->base_wanted, true);
    if (!sn->base_running)
        snapshot_values_clear(&sn->base_values);
}

/* --- saving changes --- */
void snapshots_note_applied(struct snapshots *sn, size_t bytes)
{
    sn->log_bytes += bytes + ENTRY_OVERHEAD;
    sn->log_entries++;
    size_t limit = mvcc_bytes(sn->server->state.kv) / LOG_SHARE;
    limit = limit < LOG_BYTES_MIN ? LOG_BYTES_MIN : limit > LOG_BYTES_MAX ? LOG_BYTES_MAX : limit;
    int64_t now = server_now_ms();
    if (now - sn->counting_since_ms >= QUIET_MS) {
        sn->quiet = sn->counting_since_ms && sn->counted_entries < QUIET_ENTRIES;
        sn->counting_since_ms = now;
        sn->counted_entries = 0;
    }
    if (++sn->counted_entries >= QUIET_ENTRIES)
        sn->quiet = false;
    consensus_expect_log(sn->quiet ? limit / LOG_CALM_SHARE : limit);
    /* All of the log is in memory: an idle store of little data would be mostly that. */
    if (sn->quiet || now - sn->saved_ms > CALM_MS)
        limit /= LOG_CALM_SHARE;
    unsigned count = sn->server->o.snapshot_count;
    if (sn->log_bytes > limit || (count && sn->log_entries >= count))
        consensus_request_snapshot(sn->server->raft);
}

static void keep_files(struct snapshots *sn, const struct snapshot_list *l)
{
    for (size_t i = 0; i < l->n; i++)
        snapshot_list_add(&sn->kept, &l->files[i]);
}

/* How many entries stay in the log. */
static unsigned trailing(const struct snapshots *sn)
{
    size_t bytes = sn->log_bytes / 2, entry = sn->log_bytes / (sn->log_entries + 1) + 1;
    size_t min = sn->log_bytes < LOG_BYTES_MIN ? LOG_BYTES_MIN / LOG_CALM_SHARE : LOG_BYTES_MIN;
    size_t n = (bytes < min ? min : bytes) / entry, max = TRAILING_MAX;
    if (sn->server->o.snapshot_count && max > sn->server->o.snapshot_count / 2)
        max = sn->server->o.snapshot_count / 2;
    n = n > max ? max : n;
    return (unsigned)(n < TRAILING_MIN ? TRAILING_MIN : n);
}

static void save_changes(uv_work_t *work);
static void on_saved(uv_work_t *work, int status);

/* A longer list could not be loaded again. It grows only while no base can be written. */
static bool needs_base(const struct snapshots *sn)
{
    return sn->saved.n + 1 >= SNAPSHOT_FILES_MAX && !sn->base_ready && !sn->changes;
}

static bool on_snapshot(void *server, unsigned *kept_entries)
{
    struct server *s = server;
    struct snapshots *sn = s->snapshots;
    if (!sn->started || needs_base(sn))
        return false;
    *kept_entries = trailing(sn);
    sn->log_bytes = sn->log_entries = 0;
    sn->saved_ms = server_now_ms();

    snapshot_list_clear(&sn->taking);
    if (sn->base_ready) {
        snapshot_list_add(&sn->taking, &sn->base);
        for (size_t i = 0; i < sn->saved.n; i++)
            if (sn->saved.files[i].kind == SNAPSHOT_CHANGES &&
                sn->saved.files[i].to > sn->base.from)
                snapshot_list_add(&sn->taking, &sn->saved.files[i]);
    } else {
        snapshot_list_copy(&sn->taking, &sn->saved);
    }
    new_name(sn, &sn->taken, "changes");
    snapshot_list_clear(&sn->kept);
    keep_files(sn, &sn->saved);
    keep_files(sn, &sn->taking);
    snapshot_list_add(&sn->kept, &sn->taken);
    snapshot_list_add(&sn->kept, &sn->base);
    fetch_keep(sn->fetch, &sn->kept);
    sn->may_sweep = !fetch_is_serving(sn->fetch, server_now_ms());
    sn->taken_ok = false;
    sn->changes = snapshot_changes_begin(&s->state, snapshot_list_revision(&sn->saved));
    sn->save_work.data = sn;
    uv_queue_work(&s->loop, &sn->save_work, save_changes, on_saved);
    return true;
}

/* On a thread of its own: libraft 0.22 would have it done by the raft thread. */
static void save_changes(uv_work_t *work)
{
    struct snapshots *sn = work->data;
    cleanup_error struct error *e = NULL;
    if (sn->may_sweep)
        snapshot_files_sweep(sn->dir, sn->raft_dir, &sn->kept);
    if (!snapshot_changes_write(sn->changes, sn->dir, &sn->taken, &e)) {
        if (!sn->save_errno)
            log_warn("Cannot save a snapshot; will retry", "err", error_message(e));
        sn->save_errno = data_dir_errno(e);
        return;
    }
    if (sn->save_errno)
        log_info("Saving a snapshot works again");
    sn->save_errno = 0;
    snapshot_list_add(&sn->taking, &sn->taken);
    buf_clear(&sn->list);
    snapshot_list_encode(&sn->taking, &sn->list);
    sn->taken_ok = true;
}

/* libraft 0.22 aborts if a snapshot fails, so the same one is tried until the member stops. */
static void on_saved(uv_work_t *work, int status)
{
    struct snapshots *sn = work->data;
    (void)status;
    sn->failure = sn->save_errno;
    if (!sn->taken_ok && !sn->server->closing) {
        sn->retry_ms = server_now_ms() + RETRY_MS;
        return;
    }
    consensus_snapshot_saved(sn->server->raft, sn->taken_ok ? sn->list.data : NULL, sn->list.len);
}

int snapshots_failure(const struct snapshots *sn)
{
    return needs_base(sn) ? sn->base_failure : sn->failure;
}

static void retry_saving(struct snapshots *sn, int64_t now_ms)
{
    /* All of the log is in memory. */
    consensus_hold_log(sn->server->raft, sn->log_bytes > UNSAVED_MAX ? snapshots_failure(sn) : 0);
    if (needs_base(sn) && !sn->base_running && now_ms - sn->shrunk_ms >= SHRINK_MS) {
        sn->shrunk_ms = now_ms;
        atomic_store(&sn->base_wanted, true);
    }
    if (!sn->retry_ms || now_ms < sn->retry_ms)
        return;
    sn->retry_ms = 0;
    uv_queue_work(&sn->server->loop, &sn->save_work, save_changes, on_saved);
}

/* Also when libraft could not store its part: our file is there, and the next list goes on from it.
 */
static void on_snapshot_finalize(void *server)
{
    struct server *s = server;
    struct snapshots *sn = s->snapshots;
    snapshot_changes_end(sn->changes);
    sn->changes = NULL;
    if (sn->snapshots_due)
        sn->snapshots_due--;
    if (!sn->taken_ok)
        return;
    if (sn->taking.files[0].kind == SNAPSHOT_BASE &&
        strcmp(sn->taking.files[0].name, sn->base.name) == 0) {
        sn->base_ready = false;
        snapshot_values_move(&sn->base_values, s->state.kv);
        defragment_note_stored(s, &sn->defragmentations);
    }
    snapshot_list_clear(&sn->saved);
    sn->saved = sn->taking;
    sn->taking = (struct snapshot_list){NULL, 0};
    mvcc_saved(s->state.kv, snapshot_list_revision(&sn->saved));
    if (!sn->base_running && !sn->base_ready && !s->stopping && wants_base(sn))
        start_base(sn);
}

/* --- restoring --- */
static enum consensus_result on_restore(void *server, const void *list, size_t len)
{
    struct server *s = server;
    struct snapshots *sn = s->snapshots;
    cleanup_error struct error *e = NULL;
    struct snapshot_list l;
    int64_t began = server_now_ms();
    node_answer(s); /* of the state that is replaced */
    drop_base(sn);
    if (snapshot_list_is_foreign(list, len)) {
        snapshot_list_decode(&l, list, len, &e);
        server_fail_advised(s, "Cannot restore from a snapshot", error_message(e), FORMAT_ADVICE);
        return CONSENSUS_FAILED;
    }
    if (!snapshot_list_decode(&l, list, len, &e) || !snapshot_load(&s->state, &l, sn->dir, &e)) {
        snapshot_list_clear(&l);
        if (!damage_is_cause(e)) {
            server_fail_advised(s, "Cannot restore from a snapshot", error_message(e),
                                "remove the cause, then start this member again");
            return CONSENSUS_FAILED;
        }
        server_repair(s, "Cannot restore from a snapshot", error_message(e));
        return CONSENSUS_DAMAGED;
    }
    snapshot_list_clear(&sn->saved);
    sn->saved = l;
    mvcc_saved(s->state.kv, snapshot_list_revision(&l));
    server_note_restored(s);
    sn->log_bytes = sn->log_entries = 0;
    sn->saved_ms = server_now_ms();
    log_info("Restored a snapshot", "revision", log_int(mvcc_revision(s->state.kv)), "files",
             log_int((long long)l.n), "ms", log_int(server_now_ms() - began));
    return CONSENSUS_OK;
}

/* --- messages --- */
static void on_offered(void *server, uint64_t from, const void *list, size_t len)
{
    struct snapshots *sn = ((struct server *)server)->snapshots;
    bool sweeps = sn->changes && sn->may_sweep; /* it would remove what is fetched meanwhile */
    if (sweeps || consensus_status(sn->server->raft).disk_failure)
        consensus_decline_offer(sn->server->raft);
    else
        fetch_offer(sn->fetch, from, list, len, &sn->saved);
}

void snapshots_work(struct snapshots *sn)
{
    fetch_deliver(sn->fetch);
}

static void unmap_unused(void *unused)
{
    (void)unused;
    value_files_unmap_unused();
}

/* Whether compactions have freed more than half of what the files hold. */
static bool should_shrink(struct snapshots *sn, int64_t now_ms)
{
    const struct mvcc *kv = sn->server->state.kv;
    if (mvcc_compact_revision(kv) == sn->shrunk_compaction || sn->base_running || sn->base_ready ||
        sn->changes || sn->server->collecting || now_ms - sn->shrunk_ms < SHRINK_MS)
        return false;
    uint64_t bytes = 0;
    for (size_t i = 0; i < sn->saved.n; i++)
        bytes += sn->saved.files[i].bytes;
    if (bytes < 2 * (uint64_t)mvcc_bytes(kv) + BASE_BYTES_MIN / 2)
        return false;
    sn->shrunk_compaction = mvcc_compact_revision(kv);
    sn->shrunk_ms = now_ms;
    return true;
}

/* A snapshot needs a new entry, which an idle store would never get. */
static void take_due_snapshot(struct snapshots *sn, int64_t now_ms)
{
    struct server *s = sn->server;
    if (!sn->snapshots_due || sn->changes || !atomic_load(&s->ready) ||
        now_ms - sn->saved_ms < SWEEP_STEP_MS || now_ms - sn->nudged_ms < SWEEP_STEP_MS)
        return;
    sn->nudged_ms = now_ms;
    consensus_request_snapshot(s->raft);
    server_propose(s, &(struct command){.noop = &(struct noop_request){1}});
}

void snapshots_tick(struct snapshots *sn, int64_t now_ms)
{
    fetch_tick(sn->fetch, now_ms);
    retry_saving(sn, now_ms);
    defragment_tick(sn->server, &sn->defragmentations, now_ms);
    if (now_ms - sn->unmapped_ms > UNMAP_MS && !sn->server->stopping) {
        sn->unmapped_ms = now_ms;
        server_offload(sn->server, unmap_unused, NULL);
    }
    take_due_snapshot(sn, now_ms);
    if (should_shrink(sn, now_ms))
        atomic_store(&sn->base_wanted, true);
    if (sn->base_running || sn->changes || sn->server->stopping ||
        !atomic_exchange(&sn->base_wanted, false))
        return;
    sn->sweep_soon = true;
    if (sn->base_ready) { /* it is in no list yet */
        cleanup_free char *unused = mem_printf("%s/%s", sn->dir, sn->base.name);
        drop_base(sn);
        atomic_store(&sn->base_wanted, false);
        unlink(unused);
    }
    start_base(sn);
}

void snapshots_defragment(struct snapshots *sn, struct op *op)
{
    queue_push(&sn->defragmentations.requested, op);
    atomic_store(&sn->base_wanted, true);
}

void snapshots_peer_down(struct snapshots *sn, uint64_t peer)
{
    fetch_peer_down(sn->fetch, peer);
}

void snapshots_on_frame(struct snapshots *sn, uint64_t from, uint64_t connection, uint8_t type,
                        const uint8_t *p, size_t len)
{
    fetch_on_frame(sn->fetch, from, connection, type, p, len);
}

/* --- start and stop --- */
struct snapshots *snapshots_new(struct server *s, const char *dir, const char *raft_dir)
{
    struct snapshots *sn = mem_alloc(sizeof(*sn));
    sn->server = s;
    sn->dir = mem_strdup(dir);
    sn->raft_dir = mem_strdup(raft_dir);
    sn->fetch = fetch_new(s, dir);
    return sn;
}

void snapshots_set_up(struct consensus_options *o)
{
    o->snapshot_begin = on_snapshot;
    o->snapshot_end = on_snapshot_finalize;
    o->snapshot_offered = on_offered;
    o->restore = on_restore;
}

void snapshots_started(struct snapshots *sn)
{
    sn->started = true;
    snapshot_files_sweep(sn->dir, sn->raft_dir, &sn->saved);
    mvcc_saved(sn->server->state.kv, snapshot_list_revision(&sn->saved));
}

void snapshots_stop(struct snapshots *sn)
{
    atomic_store(&sn->base_stop, true);
    fetch_stop(sn->fetch);
    defragment_fail_all(sn->server, &sn->defragmentations, KV_STOPPED);
    if (sn->retry_ms)
        consensus_snapshot_saved(sn->server->raft, NULL, 0);
}

void snapshots_free(struct snapshots *sn)
{
    if (!sn)
        return;
    snapshot_changes_end(sn->changes);
    snapshot_values_clear(&sn->base_values);
    fetch_free(sn->fetch);
    snapshot_list_clear(&sn->saved);
    snapshot_list_clear(&sn->taking);
    snapshot_list_clear(&sn->kept);
    buf_free(&sn->list);
    free(sn->dir);
    free(sn->raft_dir);
    free(sn);
}
