/* Reads and creates a log directory without running a member, mainly for `etcd-lite restore`. */
#include "etcd-lite/raft/consensus_internal.h"
#include "etcd-lite/raft/log_load.h"
#include "etcd-lite/raft/raft_metadata.h"

static bool replay(const struct libraft_stored *log, const struct consensus_reader *reader,
                   struct error **err)
{
    const struct raft_snapshot *snapshot = log->snapshot;
    if (snapshot && !reader->snapshot(reader->data, snapshot->bufs->base, snapshot->bufs->len, err))
        return false;
    for (size_t i = 0; i < log->n; i++) {
        const struct raft_entry *entry = &log->entries[i];
        if (entry->type != RAFT_COMMAND || (snapshot && log->first + i <= snapshot->index))
            continue;
        if (!reader->entry(reader->data, entry->buf.base, entry->buf.len)) {
            error_setf(err, "entry %llu of the log is damaged or of a newer version",
                       log->first + i);
            return false;
        }
    }
    return true;
}

bool consensus_read_log(const char *dir, struct consensus_files *files,
                        const struct consensus_reader *reader, struct error **err)
{
    struct loaded_log log;
    bool ok = log_load(dir, files, &log, err) == CONSENSUS_OK && replay(&log.stored, reader, err);
    loaded_log_clear(&log);
    return ok;
}

/* The snapshot is at index 2. A member that was not restored has entry 1 too, so with a snapshot at
 * index 1, Raft would assume that it has the data and never send it. */
bool consensus_create_log(const char *dir, const struct consensus_server *voters, size_t n,
                          const struct buf *snapshot, struct error **err)
{
    struct raft_buffer content = {snapshot->data, snapshot->len};
    struct raft_snapshot first = {
        .index = 2, .term = 1, .configuration_index = 1, .bufs = &content, .n_bufs = 1};
    int rc = configuration_of_voters(voters, n, &first.configuration);
    struct stored_snapshot stored = {0};
    if (rc == 0)
        stored = stored_snapshot_encode(&first);
    else
        error_setf(err, "cannot write the log in %s: %s", dir, raft_strerror(rc));
    bool ok = rc == 0 && raft_metadata_save(dir, &(struct raft_metadata){.term = 1}, err) &&
              stored_snapshot_write(dir, &stored, err);
    stored_snapshot_clear(&stored);
    raft_configuration_close(&first.configuration);
    return ok;
}

bool consensus_each_snapshot(const char *dir, void (*visit)(void *data, const struct buf *snapshot),
                             void *data)
{
    cleanup_listing struct log_listing listing = {0};
    if (!log_list(dir, &listing, NULL))
        return false;
    for (const struct log_file *f = listing.files; f < listing.files + listing.n; f++) {
        if (f->kind != LOG_SNAPSHOT)
            continue;
        cleanup_buf struct buf content = {0};
        if (!log_read_file(dir, f->name.text, &content, NULL))
            return false;
        visit(data, &content);
    }
    return true;
}
