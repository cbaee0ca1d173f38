/* An append overwrites whole blocks of a preallocated file, with O_DSYNC and past the page cache.
 * A repeated attempt writes the same blocks again, so it does not rely on what a failed one left.
 */
#include "etcd-lite/raft/log_writer.h"
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/param.h>
#include <sys/uio.h>
#include "common/base/mem.h"
#include "etcd-lite/base/damage.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/base/no_fsync.h"
#include "etcd-lite/raft/little_endian.h"

#define BUFFER_BYTES ((size_t)64 << 10) /* a larger buffer is kept only for large writes */

static atomic_size_t expected_bytes;

void log_expect_bytes(size_t bytes)
{
    atomic_store(&expected_bytes, bytes);
}

/* Otherwise the first write to each block would also wait for the file system to record that the
 * block has content, which takes a third longer. */
static bool fill_with_zeros(int fd)
{
    static char zeros[BUFFER_BYTES]; /* never written, so it takes no memory */
    struct iovec pieces[SEGMENT_BYTES / BUFFER_BYTES];
    size_t n = no_fsync_enabled() ? 0 : atomic_load(&expected_bytes) / BUFFER_BYTES;
    n = MIN(n, ARRAY_LEN(pieces));
    for (size_t i = 0; i < n; i++)
        pieces[i] = (struct iovec){zeros, sizeof(zeros)};
    if (n && (pwritev(fd, pieces, (int)n, 0) < 0 || fdatasync(fd) != 0)) /* a part will do */
        return false;
    posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    return true;
}

bool log_prepare_spare(const char *dir, struct error **err)
{
    cleanup_free char *path = mem_printf("%s/" SPARE_SEGMENT, dir);
    cleanup_close int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int code = fd < 0 ? errno : posix_fallocate(fd, 0, SEGMENT_BYTES);
    if (code == 0 && fill_with_zeros(fd))
        return true;
    error_set_errno(err, code ? code : errno, "cannot allocate %s", path);
    unlink(path); /* gives back what it has got */
    return false;
}

static void resize_buffer(struct log_writer *w, size_t capacity)
{
    uint8_t *buffer = aligned_alloc(LOG_BLOCK, capacity);
    if (!buffer)
        abort();
    if (w->buffer)
        memcpy(buffer, w->buffer, w->used % LOG_BLOCK);
    free(w->buffer);
    w->buffer = buffer;
    w->capacity = capacity;
}

bool log_writer_open(struct log_writer *w, const char *dir, struct error **err)
{
    struct log_name name = log_open_name(w->next);
    if (!log_rename(dir, SPARE_SEGMENT, name.text, err) || !data_dir_sync(dir, err))
        return false;
    cleanup_free char *path = mem_printf("%s/%s", dir, name.text);
    int flags = O_WRONLY | O_CLOEXEC | (no_fsync_enabled() ? 0 : O_DSYNC);
    w->fd = open(path, flags | O_DIRECT);
    if (w->fd < 0 && errno == EINVAL) /* not every file system has it */
        w->fd = open(path, flags);
    if (w->fd < 0) {
        error_set_errno(err, errno, "cannot open %s", path);
        return false;
    }
    resize_buffer(w, BUFFER_BYTES);
    put64(w->buffer, SEGMENT_FORMAT);
    w->first = w->next;
    w->used = FORMAT_BYTES;
    return true;
}

/* Some file systems accept O_DIRECT, and then refuse the size of our blocks. */
static bool stop_direct_io(int fd)
{
    int flags = fcntl(fd, F_GETFL);
    return flags >= 0 && (flags & O_DIRECT) && fcntl(fd, F_SETFL, flags & ~O_DIRECT) == 0;
}

static bool write_blocks(int fd, uint8_t *blocks, size_t bytes, size_t offset)
{
    for (size_t done = 0; done < bytes;) {
        ssize_t n =
            pwritev(fd, &(struct iovec){blocks + done, bytes - done}, 1, (off_t)(offset + done));
        if (n < 0 && (errno == EINTR || (errno == EINVAL && stop_direct_io(fd))))
            continue;
        if (n < LOG_BLOCK) {
            errno = n < 0 ? errno : ENOSPC;
            return false;
        }
        done += (size_t)n - (size_t)n % LOG_BLOCK;
    }
    return true;
}

bool log_writer_append(struct log_writer *w, const struct log_batch *batches, size_t n,
                       struct error **err)
{
    size_t begin = w->used % LOG_BLOCK, end = begin, entries = 0;
    for (size_t i = 0; i < n; i++) {
        end += segment_batch_bytes(batches[i].entries, batches[i].n);
        entries += batches[i].n;
    }
    size_t bytes = roundup(end, LOG_BLOCK);
    if (bytes > w->capacity || w->capacity > MAX(4 * bytes, BUFFER_BYTES))
        resize_buffer(w, MAX(bytes, BUFFER_BYTES));
    for (size_t i = 0, at = begin; i < n; i++)
        at += segment_encode_batch(w->buffer + at, batches[i].entries, batches[i].n);
    memset(w->buffer + end, 0, bytes - end);
    if (!write_blocks(w->fd, w->buffer, bytes, w->used - begin)) {
        int code = errno;
        error_set_errno(err, code, "cannot append to %s", log_open_name(w->first).text);
        return false;
    }
    memmove(w->buffer, w->buffer + end - end % LOG_BLOCK, end % LOG_BLOCK);
    w->used += end - begin;
    w->next += entries;
    return true;
}

struct log_step log_writer_close(struct log_writer *w)
{
    struct log_step step = {log_open_name(w->first), w->next > w->first ? w->used : 0, w->first,
                            w->next - 1};
    close(w->fd);
    free(w->buffer);
    *w = (struct log_writer){.fd = -1, .next = w->next};
    return step;
}

bool log_write_segment(const char *dir, uint64_t first, struct log_batch batch, struct error **err)
{
    size_t bytes = FORMAT_BYTES + segment_batch_bytes(batch.entries, batch.n);
    cleanup_buf struct buf content = {mem_alloc(bytes), bytes, bytes};
    put64((uint8_t *)content.data, SEGMENT_FORMAT);
    segment_encode_batch((uint8_t *)content.data + FORMAT_BYTES, batch.entries, batch.n);
    return log_write_file(dir, log_closed_name(first, first + batch.n - 1).text, &content, err) &&
           data_dir_sync(dir, err);
}

static bool write_shorter_copy(const char *dir, const struct log_file *f, size_t n,
                               struct error **err)
{
    cleanup_buf struct buf content = {0};
    if (!log_read_file(dir, f->name.text, &content, err))
        return false;
    if (log_segment_scan((uint8_t *)content.data, content.len).entries < n) {
        damage_restart("a segment of the log is corrupted");
        error_setf(err, "%s is corrupted", f->name.text);
        return false;
    }
    cleanup_free struct raft_entry *entries = mem_alloc(n * sizeof(*entries));
    segment_decode((uint8_t *)content.data, n, entries);
    return log_write_segment(dir, f->first, (struct log_batch){entries, n}, err);
}

/* It goes from the newest segment back, so the log is whole after every step. */
bool log_truncate(const char *dir, uint64_t index, struct error **err)
{
    cleanup_listing struct log_listing listing = {0};
    /* An earlier attempt may have failed to make its last removal durable. */
    bool ok = data_dir_sync(dir, err) && log_list(dir, &listing, err);
    for (size_t i = listing.n; ok && i > 0; i--) {
        const struct log_file *f = &listing.files[i - 1];
        if (f->kind == LOG_CLOSED && f->last >= index)
            ok = (f->first >= index || write_shorter_copy(dir, f, index - f->first, err)) &&
                 log_take_step(dir, &(struct log_step){.name = f->name}, err);
    }
    return ok;
}
