/* In place of libraft's segment files: one file of records, and one file for each of the last two
 * snapshots. Writes become durable in their order, and libraft is notified a little later. */
#include "etcd-lite/raft/raft_receive.h"
#include "etcd-lite/raft/records.h"
#include "tests/chaos/simulation/simulation.h"

#define RAFT_DIR DATA_DIR "/member/raft/"

static const char *const snapshot_paths[] = {RAFT_DIR "snapshot", RAFT_DIR "previous-snapshot"};

struct record_header {
    uint64_t kind, number;
};

struct raft_disk {
    struct node *node;
    struct inode *log;
    uint64_t member, last_index;
    struct buf *writes;
    size_t queued, begun, durable; /* positions in `writes` */
    bool closed;
};

static void note_entries(struct raft_disk *d, const struct raft_append_entries *a)
{
    for (unsigned i = 0; i < a->n_entries; i++)
        invariants_note_stored(d->member, ++d->last_index, a->entries[i].term);
    free(a->entries[0].batch);
    free(a->entries);
}

static void note_snapshot(struct raft_disk *d, const struct raft_install_snapshot *s, bool received)
{
    struct inode *latest = file_create_durable(d->node->host, snapshot_paths[0]);
    file_create_durable(d->node->host, snapshot_paths[1])->data = latest->data;
    latest->data = (struct buf){0};
    buf_add(&latest->data, s->data.base, s->data.len);
    counters[received ? COUNT_INSTALLS : COUNT_SNAPSHOTS]++;
    trace("%s has stored %s snapshot at %llu", d->node->name, received ? "the leader's" : "its own",
          s->last_index);
    if (received)
        d->last_index = s->last_index;
    else if (s->last_index > d->last_index)
        violation("%s stores a snapshot beyond the end of its log", d->node->name);
}

static void store_next(struct raft_disk *d)
{
    struct buf *record = &d->writes[d->durable++];
    struct record_header header;
    struct raft_message m;
    memcpy(&header, record->data, sizeof(header));
    buf_add(&d->log->data, record->data, record->len);
    if (header.kind != RECORD_TRUNCATE) {
        record_read_message(record->data + sizeof(header), record->len - sizeof(header), &m);
        if (header.kind == RECORD_ENTRIES)
            note_entries(d, &m.append_entries);
        else
            note_snapshot(d, &m.install_snapshot, header.number == 0);
    } else if (header.number <= d->last_index) {
        d->last_index = header.number - 1;
        counters[COUNT_TRUNCATIONS]++;
    }
    buf_free(record);
}

static void report_success(void *disk)
{
    const struct raft_disk *d = disk;
    if (!d->closed)
        consensus_written(d->node->run.server->raft, true);
}

/* Like the real log, this one waits while the disk is full, but has some space in reserve. */
static void advance_writes(void *disk)
{
    struct raft_disk *d = disk;
    if (d->closed)
        return;
    bool has_space = disk_begin_write() || one_in(2);
    while (has_space && d->durable < d->begun) {
        store_next(d);
        loop_post(loop_of(&d->node->run.server->loop), report_success, d);
    }
    d->begun = d->queued;
    if (d->durable < d->queued)
        schedule(world.process, disk_delay(d->node->host), advance_writes, d);
}

static void write_later(void *node, const void *record, size_t len)
{
    struct raft_disk *d = ((struct node *)node)->run.disk;
    if (d->durable == d->queued) {
        d->begun = d->queued + 1;
        schedule(world.process, disk_delay(d->node->host), advance_writes, d);
    }
    ARRAY_GROW(d->writes, d->queued);
    d->writes[d->queued] = (struct buf){0};
    buf_add(&d->writes[d->queued++], record, len);
}

static bool write_now(void *node, const void *record, size_t len)
{
    struct raft_disk *d = ((struct node *)node)->run.disk;
    if (!disk_begin_write())
        return false;
    process_block(world.sync_delay);
    buf_add(&d->log->data, record, len);
    if (len > sizeof(struct record_header)) /* with the first entry of a new cluster */
        d->last_index = 1;
    return true;
}

static void read_records(void *node, struct buf *out)
{
    const struct buf *records = &((struct node *)node)->run.disk->log->data;
    buf_add(out, buf_str(records), records->len);
}

/* Loading a real log does this too. */
static void sync_directories(void)
{
    for (char path[] = RAFT_DIR, *slash; (slash = strrchr(path, '/'));) {
        *slash = '\0';
        inode_sync(file_find(world.process->host, path));
    }
}

void raft_disk_open(struct node *n, struct consensus_environment *e)
{
    sync_directories();
    struct raft_disk *d = n->run.disk = mem_alloc(sizeof(*d));
    d->node = n;
    d->member = n->run.server->o.member_id;
    d->log = file_create_durable(n->host, RAFT_DIR "log");
    struct libraft_stored stored = records_replay(&d->log->data);
    d->last_index = stored.first + stored.n - 1;
    libraft_stored_clear(&stored);
    e->write_now = write_now;
    e->write_later = write_later;
    e->read = read_records;
}

void raft_disk_close(struct node *n)
{
    struct raft_disk *d = n->run.disk;
    if (!d || d->closed)
        return;
    d->closed = true;
    while (d->durable < d->begun && one_in(2))
        store_next(d);
}

enum consensus_result __wrap_consensus_check_files(struct consensus *c, const char *dir,
                                                   struct consensus_files *files,
                                                   struct error **err)
{
    struct node *n = node_current();
    struct libraft_stored stored =
        records_replay(&file_create_durable(n->host, RAFT_DIR "log")->data);
    bool too_short = files->committed >= (int64_t)(stored.first + stored.n);
    libraft_stored_clear(&stored);
    if (!n->log_damaged && !too_short)
        return CONSENSUS_OK;
    error_setf(err, too_short ? "the log ends before the commit mark" : "the log is damaged");
    return CONSENSUS_DAMAGED;
}

bool __wrap_consensus_each_snapshot(const char *dir, void (*visit)(void *, const struct buf *),
                                    void *data)
{
    for (size_t i = 0; i < ARRAY_LEN(snapshot_paths); i++) {
        const struct inode *file = file_find(world.process->host, snapshot_paths[i]);
        if (file)
            visit(data, &file->data);
    }
    return true;
}
