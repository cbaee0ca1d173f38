/* Writes one revision of the state into the buckets that etcd has: keys with their history, leases,
 * and the compacted revision. The other buckets stay empty. The file has no name, so nothing is
 * left of it after a crash. */
#include "etcd-lite/disk/backup.h"
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "etcd-lite/disk/bolt.h"

struct backup {
    struct snapshot_view *job;
    int64_t revision, compact_revision;
    uint64_t applied;
    struct lease_record *leases;
    size_t n_leases;
};

static int by_id(const void *a, const void *b)
{
    const struct lease_record *x = a, *y = b;
    return (x->id > y->id) - (x->id < y->id);
}

struct backup *backup_begin(struct state *s, uint64_t applied)
{
    struct backup *b = mem_alloc(sizeof(*b));
    b->job = snapshot_view_begin(s);
    b->applied = applied;
    b->revision = mvcc_revision(s->kv);
    b->compact_revision = mvcc_compact_revision(s->kv);
    struct lease **all = lessor_list(s->leases, &b->n_leases);
    b->leases = mem_alloc((b->n_leases + 1) * sizeof(*b->leases));
    for (size_t i = 0; i < b->n_leases; i++)
        b->leases[i] = (struct lease_record){all[i]->id, all[i]->ttl};
    free(all);
    array_sort(b->leases, b->n_leases, sizeof(*b->leases), by_id);
    return b;
}

static void big_endian(char *p, uint64_t v)
{
    for (int i = 0; i < 8; i++)
        p[i] = (char)(v >> (56 - 8 * i));
}

/* etcd's name of a revision: main, '_', sub, and 't' for a deletion. */
static void revision_key(char key[REVISION_KEY + 1], int64_t main, uint32_t sub)
{
    big_endian(key, (uint64_t)main);
    key[8] = '_';
    big_endian(key + 9, sub);
    key[REVISION_KEY] = 't';
}

size_t backup_record(const struct kv_version *v, char key[REVISION_KEY + 1], struct buf *value)
{
    struct key_value kv = {.key = kv_key_bytes(v->key)};
    cleanup_arena struct arena unpacked = {0};
    if (!kv_is_delete(v))
        key_value_fill(&kv, v, &unpacked);
    msg_encode(&key_value_type, &kv, value);
    revision_key(key, v->mod, v->sub);
    return kv_is_delete(v) ? REVISION_KEY + 1 : REVISION_KEY;
}

static void write_keys(struct bolt *out, struct snapshot_view *job)
{
    size_t n;
    const struct kv_version **all = snapshot_view_versions(job, &n);
    cleanup_buf struct buf value = {0};
    for (size_t i = 0; i < n; i++) {
        char key[REVISION_KEY + 1];
        buf_clear(&value);
        size_t len = backup_record(all[i], key, &value);
        bolt_put(out, key, len, value.data, value.len);
    }
    free(all);
}

static void write_leases(struct bolt *out, const struct backup *b)
{
    cleanup_buf struct buf value = {0};
    for (size_t i = 0; i < b->n_leases; i++) {
        char key[8];
        big_endian(key, (uint64_t)b->leases[i].id);
        buf_clear(&value);
        msg_encode(&lease_record_type, &b->leases[i], &value);
        bolt_put(out, key, sizeof(key), value.data, value.len);
    }
}

static int open_unnamed(const char *dir)
{
    if (!dir)
        return memfd_create("backup", MFD_CLOEXEC);
    int fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd >= 0 || errno != EOPNOTSUPP)
        return fd;
    /* FAT and NFS have no O_TMPFILE. */
    cleanup_free char *path = mem_printf("%s/.etcd-lite-backup-XXXXXX", dir);
    fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0)
        unlink(path);
    return fd;
}

int backup_write(struct backup *b, const char *dir, uint64_t *size, struct error **err)
{
    const char *place = dir ? dir : "memory";
    int fd = open_unnamed(dir);
    if (fd < 0) {
        error_set_errno(err, errno, "make a file in %s", place);
        return -1;
    }
    struct bolt *out = bolt_new(fd);
    static const char *const before[] = {"alarm", "auth", "authRoles", "authUsers", "cluster"};
    for (size_t i = 0; i < ARRAY_LEN(before); i++)
        bolt_bucket(out, before[i]);
    bolt_bucket(out, "key");
    write_keys(out, b->job);
    bolt_bucket(out, "lease");
    write_leases(out, b);
    bolt_bucket(out, "members");
    bolt_bucket(out, "members_removed");
    bolt_bucket(out, "meta");
    char index[8], compact[REVISION_KEY + 1];
    big_endian(index, b->applied);
    bolt_put(out, "consistent_index", 16, index, sizeof(index));
    if (b->compact_revision > 0) {
        revision_key(compact, b->compact_revision, 0);
        bolt_put(out, "finishedCompactRev", 18, compact, REVISION_KEY);
        bolt_put(out, "scheduledCompactRev", 19, compact, REVISION_KEY);
    }
    bool ok = bolt_finish(out, size);
    if (!ok) {
        error_set_errno(err, errno, "write a backup to %s", place);
        close(fd);
        fd = -1;
    }
    bolt_free(out);
    return fd;
}

void backup_end(struct backup *b)
{
    snapshot_view_end(b->job);
    free(b->leases);
    free(b);
}
