/* `etcd-lite restore`: reads a backup into a fresh state, writes that as snapshot files, and makes
 * a raft log that has the new members and this snapshot. Until all is on disk the directory is
 * marked as unfinished, and no member starts on it. Keys, their history and leases are restored;
 * users and roles are not. */
#include "etcd-lite/member/restore.h"
#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "etcd-lite/wire/api.h"
#include "etcd-lite/disk/bolt_read.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/member/restore_dir.h"
#include "etcd-lite/disk/snapshot.h"
#include "etcd-lite/raft/consensus.h"

#define SHA256 32
#define SECTOR 512
#define REVISION                                                                                   \
    17 /* etcd's name of one: main (8, big-endian), '_', sub (8); 't' for a deletion               \
        */

/* --- reading --- */
struct record {
    struct key_value kv;
    int64_t mod;
    uint64_t sub;
    bool deletion;
};
struct reading {
    struct state *state;
    struct arena arena;
    struct record *records;
    size_t n, cap;
    int64_t revision, compacted;
    const char *what; /* is wrong */
};

static uint64_t big_endian(const char *p)
{
    uint64_t v = 0;
    for (int i = 0; i < 8; i++)
        v = v << 8 | (uint8_t)p[i];
    return v;
}

static bool on_meta(void *userdata, struct bytes key, struct bytes value)
{
    struct reading *r = userdata;
    static const char *const names[] = {"finishedCompactRev", "scheduledCompactRev"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (key.n == strlen(names[i]) && memcmp(key.p, names[i], key.n) == 0 &&
            value.n >= REVISION && (int64_t)big_endian(value.p) > r->compacted)
            r->compacted = (int64_t)big_endian(value.p);
    return true;
}

static bool on_key(void *userdata, struct bytes key, struct bytes value)
{
    struct reading *r = userdata;
    ARRAY_RESERVE(r->records, r->n, r->cap);
    struct record *x = &r->records[r->n];
    /* What a recovery with --bump-revision leaves behind: a revision in which nothing has happened.
     */
    if (value.n == 0 && key.n == REVISION && (int64_t)big_endian(key.p) > 0) {
        if ((int64_t)big_endian(key.p) > r->revision)
            r->revision = (int64_t)big_endian(key.p);
        return true;
    }
    *x = (struct record){.deletion = key.n == REVISION + 1};
    if ((key.n != REVISION && !x->deletion) ||
        !msg_decode(&key_value_type, value.p, value.n, &x->kv, &r->arena) || x->kv.key.n == 0) {
        r->what = "a key cannot be read";
        return false;
    }
    x->mod = (int64_t)big_endian(key.p);
    x->sub = big_endian(key.p + 9);
    if (x->mod <= 0 || x->sub > UINT32_MAX || (!x->deletion && x->kv.version <= 0)) {
        r->what = "a revision is none";
        return false;
    }
    if (x->mod > r->revision)
        r->revision = x->mod;
    r->n++;
    return true;
}

static bool on_lease(void *userdata, struct bytes key, struct bytes value)
{
    struct reading *r = userdata;
    struct lease_record l = {0};
    if (key.n != 8 || !msg_decode(&lease_record_type, value.p, value.n, &l, &r->arena) ||
        l.id == 0) {
        r->what = "a lease cannot be read";
        return false;
    }
    int64_t ttl = l.ttl < 0 || l.ttl > LEASE_MAX_TTL ? LEASE_MAX_TTL : l.ttl;
    lessor_grant(r->state->leases, l.id, ttl, r->state->now_ms());
    return true;
}

static bool on_auth(void *userdata, struct bytes key, struct bytes value)
{
    (void)userdata;
    if (key.n == 11 && memcmp(key.p, "authEnabled", 11) == 0 && value.n && value.p[0] == 1)
        log_warn("The backup has users and roles, which are not restored");
    return true;
}

static int by_key(const void *a, const void *b)
{
    const struct record *x = a, *y = b;
    int order = bytes_compare(x->kv.key, y->kv.key);
    return order              ? order
           : x->mod != y->mod ? (x->mod > y->mod) - (x->mod < y->mod)
                              : (x->sub > y->sub) - (x->sub < y->sub);
}

/* Of what a key had before the compact revision, the last is its base, and a deletion is none. */
static bool is_kept(const struct reading *r, size_t i)
{
    const struct record *x = &r->records[i];
    if (x->mod >= r->compacted)
        return true;
    bool is_last =
        i + 1 == r->n || x[1].mod >= r->compacted || bytes_compare(x[1].kv.key, x->kv.key) != 0;
    return is_last && !x->deletion;
}

static void load_records(struct reading *r)
{
    struct mvcc *kv = r->state->kv;
    struct kv_key *k = NULL;
    array_sort(r->records, r->n, sizeof(*r->records), by_key);
    for (size_t i = 0; i < r->n; i++) {
        const struct record *x = &r->records[i];
        if (!is_kept(r, i))
            continue;
        if (!k || bytes_compare(kv_key_bytes(k), x->kv.key) != 0)
            k = mvcc_load_key(kv, x->kv.key);
        struct kv_saved v = {.mod = x->mod, .sub = (uint32_t)x->sub, .lease = x->kv.lease};
        if (!x->deletion) {
            v.create = x->kv.create_revision;
            v.version = x->kv.version;
            v.value = x->kv.value;
        }
        mvcc_load_version(kv, k, &v);
    }
    mvcc_load_done(kv, r->revision, r->compacted);
}

bool restore_read(const uint8_t *data, size_t len, struct state *s, struct error **err)
{
    struct reading r = {.state = s, .revision = 1};
    bool ok = bolt_read(data, len, "meta", on_meta, &r, err) &&
              bolt_read(data, len, "lease", on_lease, &r, err) &&
              bolt_read(data, len, "auth", on_auth, &r, err) &&
              bolt_read(data, len, "key", on_key, &r, err);
    if (!ok && r.what)
        error_wrap(err, "%s", r.what);
    /* All that was written last may have been compacted away. */
    if (r.compacted > r.revision)
        r.revision = r.compacted;
    if (ok)
        load_records(&r);
    free(r.records);
    arena_free(&r.arena);
    return ok;
}

/* --- the file --- */
struct mapping {
    void *data;
    size_t len;
};

static void unmap(struct mapping *m)
{
    if (m->data)
        munmap(m->data, m->len);
}

static bool map_file(const char *path, struct mapping *m, struct error **err)
{
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0 || st.st_size == 0) {
        error_set_errno(err, fd < 0 ? errno : EINVAL, "cannot read the backup %s", path);
        return false;
    }
    void *data = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (data == MAP_FAILED) {
        error_set_errno(err, errno, "cannot map the backup %s", path);
        return false;
    }
    *m = (struct mapping){data, (size_t)st.st_size};
    return true;
}

/* `etcdctl snapshot save` puts the SHA-256 of the file behind it. */
static bool check_hash(const struct mapping *m, size_t *len, bool skip, struct error **err)
{
    uint8_t digest[SHA256];
    bool has = m->len % SECTOR == SHA256;
    *len = has ? m->len - SHA256 : m->len;
    if (skip)
        return true;
    if (!has) {
        error_setf(err, "the backup has no hash: it was not made by `etcdctl snapshot save`, or "
                        "is truncated (--skip-hash-check restores it anyway)");
        return false;
    }
    if (gnutls_hash_fast(GNUTLS_DIG_SHA256, m->data, *len, digest) < 0 ||
        memcmp(digest, (const uint8_t *)m->data + *len, SHA256) != 0) {
        error_setf(err, "the backup is damaged: its hash does not match");
        return false;
    }
    return true;
}

bool restore_list_keys(const char *path, void (*visit)(void *userdata, struct bytes key),
                       void *userdata, int64_t *revision, struct error **err)
{
    __attribute__((cleanup(unmap))) struct mapping m = {NULL, 0};
    size_t len = 0;
    struct reading r = {.revision = 1};
    bool ok = map_file(path, &m, err) && check_hash(&m, &len, false, err) &&
              bolt_read(m.data, len, "meta", on_meta, &r, err) &&
              bolt_read(m.data, len, "key", on_key, &r, err);
    if (!ok && r.what)
        error_wrap(err, "%s", r.what);
    array_sort(r.records, r.n, sizeof(*r.records), by_key);
    for (size_t i = 0; ok && i < r.n; i++) {
        const struct record *x = &r.records[i];
        if (!x->deletion && (i + 1 == r.n || bytes_compare(x[1].kv.key, x->kv.key) != 0))
            visit(userdata, x->kv.key);
    }
    *revision = r.compacted > r.revision ? r.compacted : r.revision;
    free(r.records);
    arena_free(&r.arena);
    return ok;
}

/* --- writing --- */
static bool write_raft(struct cluster *c, const struct cluster_options *o, struct buf *list,
                       struct error **err)
{
    cleanup_free char *dir = mem_printf("%s/member/raft", o->data_dir);
    cleanup_free struct consensus_server *voters = server_voters(c->members, c->n_members);
    return consensus_create_log(dir, voters, c->n_members, list, err);
}

static bool write_files(struct state *s, const char *dir, struct snapshot_list *list,
                        struct error **err)
{
    struct snapshot_file base = {.name = "restored.base"}, changes = {.name = "restored.changes"};
    atomic_bool stop = false;
    if (!data_dir_mkdir(dir, err) || !snapshot_base_write(s, dir, &base, &stop, NULL, err))
        return false;
    struct snapshot_changes *c = snapshot_changes_begin(s, base.to);
    bool ok = snapshot_changes_write(c, dir, &changes, err);
    snapshot_changes_end(c);
    snapshot_list_add(list, &base);
    snapshot_list_add(list, &changes);
    return ok;
}

static int64_t no_time(void)
{
    return 0;
}

/* Lets revisions go on where no client has been, and takes all before for compacted. */
static bool bump(struct mvcc *kv, int64_t by, struct error **err)
{
    int64_t revision;
    if (by == 0)
        return true;
    if (__builtin_add_overflow(mvcc_revision(kv), by, &revision)) {
        error_setf(err, "--bump-revision: revisions would grow too large");
        return false;
    }
    return mvcc_load_done(kv, revision, revision);
}

bool restore_member(const struct restore_options *r, const struct cluster_options *o,
                    struct error **err)
{
    __attribute__((cleanup(unmap))) struct mapping m = {NULL, 0};
    size_t len = 0;
    struct stat st;
    bool is_dir = stat(r->backup, &st) == 0 && S_ISDIR(st.st_mode);
    cleanup_close int lock = is_dir ? restore_lock_dir(r->backup, err) : -1;
    if (is_dir && lock < 0)
        return false;
    if (!is_dir && !map_file(r->backup, &m, err))
        return false;
    struct mapping backup = m;
    if (r->offset < m.len)
        backup = (struct mapping){(char *)m.data + r->offset, m.len - r->offset};
    if (!is_dir && !check_hash(&backup, &len, r->skip_hash_check, err))
        return false;
    struct cluster c;
    if (!cluster_create(&c, o, err)) {
        cluster_close(&c);
        return false;
    }
    struct state s;
    struct snapshot_list list = {NULL, 0};
    cleanup_buf struct buf encoded = {0};
    cleanup_free char *dir = mem_printf("%s/member/snap", o->data_dir);
    state_init(&s, no_time);
    bool ok = (is_dir ? restore_read_dir(r->backup, -1, &s, err)
                      : restore_read(backup.data, len, &s, err)) &&
              bump(s.kv, r->bump_revision, err) && write_files(&s, dir, &list, err);
    if (ok) {
        snapshot_list_encode(&list, &encoded);
        ok = write_raft(&c, o, &encoded, err) && cluster_created(&c, o, err);
    }
    if (ok)
        log_info("Restored", "backup", r->backup, "data-dir", o->data_dir, "revision",
                 log_int(mvcc_revision(s.kv)), "keys", log_int((long long)mvcc_key_count(s.kv)));
    snapshot_list_clear(&list);
    state_clear(&s);
    cluster_close(&c);
    return ok;
}
