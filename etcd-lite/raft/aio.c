/* libraft has no options for how it uses the disk, so the linker sends some of its calls here
 * (--wrap in build.mk). That works because libraft is linked statically, and it affects no shared
 * library. */
#include "etcd-lite/raft/aio.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
#include <uv.h>
#include "common/base/thread.h"
#include "etcd-lite/base/crc32.h"
#include "etcd-lite/base/no_fsync.h"
#include "etcd-lite/base/reserve.h"

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

__typeof__(posix_fallocate) __real_posix_fallocate;
__typeof__(uv_fs_open) __real_uv_fs_open;
__typeof__(uv_fs_fsync) __real_uv_fs_fsync, __real_uv_fs_fdatasync;

static void *destroy_context(void *context)
{
    syscall(SYS_io_destroy, context);
    return NULL;
}

/* libraft destroys a segment's AIO context on the Raft thread. The kernel then waits for an RCU
 * grace period, which would hold up all writes for 10 to 50 ms. The context is already idle. */
int __wrap_io_destroy(aio_context_t context)
{
    pthread_t thread;
    if (!thread_start(&thread, destroy_context, (void *)context))
        return (int)syscall(SYS_io_destroy, context);
    pthread_detach(thread);
    return 0;
}

static atomic_size_t expected; /* bytes of log that a segment will have */

void aio_expect_log(size_t bytes)
{
    atomic_store(&expected, bytes);
}

/* libraft 0.15 opens the file with O_DSYNC, so every call is a flush. */
static bool write_zeros(int fd, off_t offset, off_t len)
{
    static const char zeros[65536];
    for (off_t at = 0; at < len;) {
        struct iovec pieces[16];
        int n = 0;
        off_t from = at;
        for (; n < 16 && at < len; at += (off_t)pieces[n++].iov_len)
            pieces[n] =
                (struct iovec){(void *)zeros, len - at < (off_t)sizeof(zeros) ? (size_t)(len - at)
                                                                              : sizeof(zeros)};
        if (pwritev(fd, pieces, n, offset + from) != at - from)
            return false;
    }
    return true;
}

/* Fills a new segment with zeros. Otherwise the first write to each block would also wait for the
 * file system to record that the block has content, which takes a third longer. On a full disk
 * libraft 0.15 would fail for good, so this waits for space (reserve.h). */
int __wrap_posix_fallocate(int fd, off_t offset, off_t len)
{
    int rc = __real_posix_fallocate(fd, offset, len);
    while ((rc == ENOSPC || rc == EDQUOT) && reserve_wait())
        rc = __real_posix_fallocate(fd, offset, len);
    reserve_done();
    off_t end = (off_t)atomic_load(&expected);
    end = end < len ? end : len;
    if (rc != 0 || end == 0 || no_fsync_enabled())
        return rc;
    if (!write_zeros(fd, offset, end))
        return 0; /* slower, but good */
    rc = fdatasync(fd) == 0 ? 0 : errno;
    posix_fadvise(fd, offset, end,
                  POSIX_FADV_DONTNEED); /* the log is written past the page cache */
    return rc;
}

int __wrap_uv_fs_open(uv_loop_t *loop, uv_fs_t *req, const char *path, int flags, int mode,
                      uv_fs_cb cb)
{
    if (no_fsync_enabled())
        flags &= ~(O_SYNC | O_DSYNC);
    return __real_uv_fs_open(loop, req, path, flags, mode, cb);
}

/* libraft 0.22 asks for the flush with each write, and not when it opens the file. */
int __wrap_io_submit(aio_context_t context, long count, struct iocb **requests)
{
    for (long i = 0; no_fsync_enabled() && i < count; i++)
        requests[i]->aio_rw_flags &= ~RWF_DSYNC;
    return (int)syscall(SYS_io_submit, context, count, requests);
}

/* libraft calls these two without a callback, and uses only what they return. */
int __wrap_uv_fs_fsync(uv_loop_t *loop, uv_fs_t *req, uv_file file, uv_fs_cb cb)
{
    return no_fsync_enabled() && !cb ? 0 : __real_uv_fs_fsync(loop, req, file, cb);
}

int __wrap_uv_fs_fdatasync(uv_loop_t *loop, uv_fs_t *req, uv_file file, uv_fs_cb cb)
{
    return no_fsync_enabled() && !cb ? 0 : __real_uv_fs_fdatasync(loop, req, file, cb);
}

/* libraft sums each entry byte by byte, which takes as long as all its other work for a write. */
unsigned __wrap_byteCrc32(const void *data, size_t len, unsigned crc)
{
    return crc32_raft(crc, data, len);
}

/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
