#include "etcd-lite/raft/raft_metadata.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/base/data_dir.h"

#define FORMAT 1

struct content { /* little-endian, as all machines that we run on */
    uint64_t format, version, term, vote;
};

/* metadata1 has the odd versions. */
static char *path_of(const char *dir, uint64_t version)
{
    return mem_printf("%s/metadata%d", dir, version % 2 ? 1 : 2);
}

/* out->version is 0 if the file is missing or damaged. */
static bool read_content(const char *dir, uint64_t number, struct content *out, bool *exists,
                         struct error **err)
{
    cleanup_free char *path = path_of(dir, number);
    cleanup_buf struct buf bytes = {0};
    struct error *e = NULL;
    int code = buf_read_file(&bytes, path, &e) ? 0 : e->errno_value;
    if (code && code != ENOENT && code != EIO) {
        error_move(err, e);
        return false;
    }
    error_free(e);
    *exists = code != ENOENT;
    *out = (struct content){0};
    if (!code && bytes.len == sizeof(*out))
        memcpy(out, bytes.data, sizeof(*out));
    if (out->format != FORMAT || out->version % 2 != number % 2 || out->version > UINT32_MAX ||
        out->term > UINT32_MAX)
        *out = (struct content){0};
    return true;
}

bool raft_metadata_load(const char *dir, uint64_t member_id, struct raft_metadata *out,
                        struct error **err)
{
    struct content files[2];
    bool exists[2];
    if (!read_content(dir, 1, &files[0], &exists[0], err) ||
        !read_content(dir, 2, &files[1], &exists[1], err))
        return false;
    const struct content *newer = &files[files[1].version > files[0].version];
    const struct content *older = &files[newer == files];
    if (!newer->version ||
        (older->version && (newer->version != older->version + 1 || newer->term < older->term))) {
        *out = (struct raft_metadata){.lost = true};
        return true;
    }
    *out =
        (struct raft_metadata){.term = newer->term, .vote = newer->vote, .version = newer->version};
    /* Earlier releases begin a cluster with one file, in a term in which nobody votes. */
    if (older->version || (newer->version == 1 && newer->term == 1 && !exists[1]))
        return true;
    out->unsaved = true;
    if (!out->vote)
        out->vote = member_id;
    if (newer->version > 1 || exists[1])
        log_warn(
            "One of the raft metadata files is damaged or missing; restoring it from the other",
            "directory", dir, "term", log_int((long long)out->term));
    return true;
}

static bool write_next(const char *dir, struct raft_metadata *m, struct error **err)
{
    struct content next = {FORMAT, m->version + 1, m->term, m->vote};
    bool *named = &m->named[next.version % 2];
    cleanup_free char *path = path_of(dir, next.version);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || !data_dir_write_at(fd, &next, sizeof(next), 0) ||
        (!*named && ftruncate(fd, sizeof(next)) != 0) || fdatasync(fd) != 0) {
        error_set_errno(err, errno, "cannot write %s", path);
        return false;
    }
    if (!*named && !data_dir_sync(dir, err))
        return false;
    *named = true;
    m->version++;
    return true;
}

bool raft_metadata_save(const char *dir, struct raft_metadata *m, struct error **err)
{
    bool both = m->unsaved || m->version == 0;
    m->unsaved = !write_next(dir, m, err) || (both && !write_next(dir, m, err));
    return !m->unsaved;
}
