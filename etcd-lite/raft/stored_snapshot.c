/* The .meta file has four words before the configuration: the format version, a checksum of all
 * that follows it, the configuration's index, and its length. */
#include "etcd-lite/raft/stored_snapshot.h"
#include <inttypes.h>
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "etcd-lite/base/crc32.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/raft/little_endian.h"
#include "etcd-lite/raft/raft_guard.h"

enum { FORMAT = 1, CHECKSUM_AT = 8, INDEX_AT = 16, LENGTH_AT = 24, HEADER_BYTES = 32 };
enum { SNAPSHOTS_KEPT = 2 };

struct stored_snapshot stored_snapshot_encode(const struct raft_snapshot *snapshot)
{
    struct stored_snapshot s = {
        .term = snapshot->term, .index = snapshot->index, .time = (uint64_t)time_monotonic_ms()};
    struct raft_buffer configuration = libraft_encode_configuration(&snapshot->configuration);
    uint8_t header[HEADER_BYTES];
    put64(header, FORMAT);
    put64(header + INDEX_AT, snapshot->configuration_index);
    put64(header + LENGTH_AT, configuration.len);
    uint32_t crc = crc32_raft(0, header + INDEX_AT, HEADER_BYTES - INDEX_AT);
    put64(header + CHECKSUM_AT, crc32_raft(crc, configuration.base, configuration.len));
    buf_add(&s.meta, header, sizeof(header));
    buf_add(&s.meta, configuration.base, configuration.len);
    raft_free(configuration.base);
    buf_add(&s.data, snapshot->bufs->base, snapshot->bufs->len);
    return s;
}

struct raft_snapshot *stored_snapshot_decode(const struct stored_snapshot *s)
{
    uint8_t *meta = (uint8_t *)s->meta.data;
    struct raft_snapshot snapshot = {.term = s->term, .index = s->index, .n_bufs = 1};
    if (s->meta.len < HEADER_BYTES || s->data.len == 0 || get64(meta) != FORMAT ||
        get64(meta + LENGTH_AT) != s->meta.len - HEADER_BYTES ||
        get32(meta + CHECKSUM_AT) != crc32_raft(0, meta + INDEX_AT, s->meta.len - INDEX_AT) ||
        raft_guard_decode(&(struct raft_buffer){meta + HEADER_BYTES, s->meta.len - HEADER_BYTES},
                          &snapshot.configuration) != 0)
        return NULL;
    struct raft_buffer data = {mem_dup(s->data.data, s->data.len), s->data.len};
    snapshot.configuration_index = get64(meta + INDEX_AT);
    snapshot.bufs = mem_dup(&data, sizeof(data));
    return mem_dup(&snapshot, sizeof(snapshot));
}

void stored_snapshot_clear(struct stored_snapshot *s)
{
    buf_free(&s->meta);
    buf_free(&s->data);
    *s = (struct stored_snapshot){0};
}

bool stored_snapshot_read(const char *dir, const struct log_file *file, struct stored_snapshot *out,
                          struct error **err)
{
    cleanup_free char *meta = mem_printf("%s.meta", file->name.text);
    *out = (struct stored_snapshot){.term = file->term, .index = file->index, .time = file->time};
    return log_read_file(dir, meta, &out->meta, err) &&
           log_read_file(dir, file->name.text, &out->data, err);
}

bool stored_snapshot_write(const char *dir, const struct stored_snapshot *s, struct error **err)
{
    cleanup_free char *name =
        mem_printf("snapshot-%" PRIu64 "-%" PRIu64 "-%" PRIu64, s->term, s->index, s->time);
    cleanup_free char *meta = mem_printf("%s.meta", name);
    return log_write_file(dir, meta, &s->meta, err) && log_write_file(dir, name, &s->data, err) &&
           data_dir_sync(dir, err);
}

/* The removals need not be durable: a start ignores what a power cut brings back. */
bool stored_snapshot_prune(const char *dir, uint64_t keep_from, struct error **err)
{
    cleanup_listing struct log_listing listing = {0};
    bool ok = log_list(dir, &listing, err);
    for (size_t i = 0; ok && i < listing.n; i++) {
        const struct log_file *f = &listing.files[i];
        if (f->kind == LOG_CLOSED && f->last < keep_from) {
            ok = log_remove(dir, f->name.text, err);
        } else if (f->kind == LOG_SNAPSHOT && i + SNAPSHOTS_KEPT < listing.n &&
                   f[SNAPSHOTS_KEPT].kind == LOG_SNAPSHOT) {
            cleanup_free char *meta = mem_printf("%s.meta", f->name.text);
            ok = log_remove(dir, f->name.text, err) && log_remove(dir, meta, err);
        }
    }
    return ok;
}
