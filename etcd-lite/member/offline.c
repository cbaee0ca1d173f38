/* A member that restarts without a quorum does not learn which entries are committed, so it serves
 * the state of its last snapshot. Its log holds the rest, and the export reads that. */
#include "etcd-lite/member/offline.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <libgen.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "etcd-lite/disk/backup.h"
#include "etcd-lite/disk/commit_mark.h"
#include "etcd-lite/member/restore.h"
#include "etcd-lite/member/restore_dir.h"

enum { SHA256_SIZE = 32, PIECE_SIZE = 1 << 16, PREFIXES_MAX = 1000 };

/* Changes whenever one of the log's files does. */
static uint64_t log_fingerprint(const char *data_dir)
{
    cleanup_free char *path = mem_printf("%s/member/raft", data_dir);
    DIR *directory = opendir(path);
    uint64_t sum = 0;
    for (const struct dirent *entry; directory && (entry = readdir(directory));) {
        struct stat status;
        if (*entry->d_name == '.' || fstatat(dirfd(directory), entry->d_name, &status, 0) != 0)
            continue;
        cleanup_free char *text =
            mem_printf("%s %jd %jd.%ld", entry->d_name, (intmax_t)status.st_size,
                       (intmax_t)status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
        sum += text_hash(TEXT_HASH_START, text);
    }
    if (directory)
        closedir(directory);
    return sum;
}

static bool check_has_log(const char *data_dir, struct error **err)
{
    cleanup_free char *path = mem_printf("%s/member/identity.json", data_dir);
    cleanup_buf struct buf text = {0};
    cleanup_json cJSON *identity =
        buf_read_file(&text, path, NULL) ? json_parse(buf_str(&text), text.len, NULL) : NULL;
    if (!cluster_has_data(data_dir))
        error_setf(err, "%s holds no member's data", data_dir);
    else if (json_bool(identity, "joining", false))
        error_setf(err, "the member in %s has not received the cluster's data yet", data_dir);
    else
        return true;
    return false;
}

static bool read_state(const char *data_dir, struct state *state, struct error **err)
{
    uint64_t before = log_fingerprint(data_dir);
    if (!restore_read_dir(data_dir, commit_mark_read(data_dir), state, err))
        return false;
    if (log_fingerprint(data_dir) == before)
        return true;
    error_setf(err, "the log in %s changed while it was read; try again", data_dir);
    return false;
}

/* `etcdctl snapshot save` appends the SHA-256 in the same way. */
static bool copy_with_hash(int from, FILE *to)
{
    gnutls_hash_hd_t hash;
    if (lseek(from, 0, SEEK_SET) != 0 || gnutls_hash_init(&hash, GNUTLS_DIG_SHA256) < 0)
        return false;
    cleanup_free char *piece = mem_alloc(PIECE_SIZE);
    ssize_t length;
    while ((length = read(from, piece, PIECE_SIZE)) > 0 && fwrite(piece, (size_t)length, 1, to))
        gnutls_hash(hash, piece, (size_t)length);
    gnutls_hash_deinit(hash, piece);
    return length == 0 && fwrite(piece, SHA256_SIZE, 1, to) && fflush(to) == 0 &&
           fsync(fileno(to)) == 0;
}

static bool write_state(struct state *state, const char *path, struct error **err)
{
    cleanup_free char *copy = mem_strdup(path);
    uint64_t size;
    struct backup *backup = backup_begin(state, 0);
    cleanup_close int database = backup_write(backup, dirname(copy), &size, err);
    backup_end(backup);
    if (database < 0)
        return false;
    cleanup_fclose FILE *file = fopen(path, "wxe");
    if (file && copy_with_hash(database, file))
        return true;
    error_set_errno(err, errno, "write %s", path);
    if (file)
        unlink(path);
    return false;
}

static int64_t stopped_clock(void)
{
    return 0;
}

bool offline_export(const char *data_dir, const char *path, struct error **err)
{
    umask(077);
    struct state state;
    state_init(&state, stopped_clock);
    bool ok = check_has_log(data_dir, err) && read_state(data_dir, &state, err) &&
              write_state(&state, path, err);
    state_clear(&state);
    return ok;
}

static void count_key(void *summary, struct bytes key)
{
    json_set_int(summary, "keys", json_int(summary, "keys", 0) + 1);
    size_t length = 1;
    for (int slashes = 0; length < key.n; length++)
        if (key.p[length] == '/' && ++slashes == 2)
            break;
    cleanup_free char *prefix = json_text_of_bytes(key.p, length);
    cJSON *prefixes = json_ensure_object(summary, "prefixes");
    int64_t count = json_number_int(json_get(prefixes, prefix));
    if (count || cJSON_GetArraySize(prefixes) < PREFIXES_MAX)
        json_map_set(prefixes, prefix, json_create_number(count + 1));
}

bool offline_inspect(const char *path, struct error **err)
{
    cleanup_json cJSON *summary = cJSON_CreateObject();
    int64_t revision;
    json_set_int(summary, "keys", 0);
    if (!restore_list_keys(path, count_key, summary, &revision, err))
        return false;
    json_set_int(summary, "revision", revision);
    cleanup_free char *text = json_text(summary);
    return puts(text) >= 0;
}
