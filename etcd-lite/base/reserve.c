#include "etcd-lite/base/reserve.h"
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "common/base/log.h"
#include "common/base/mem.h"

#define RESERVE_BYTES ((off_t)17 << 20)
#define PLENTY_BYTES  (6 * RESERVE_BYTES)

static char path[PATH_MAX], directory[PATH_MAX];

static bool has_room(off_t bytes)
{
    struct statvfs disk;
    return statvfs(directory, &disk) < 0 || (off_t)(disk.f_bavail * disk.f_frsize) >= bytes;
}

bool reserve_release(void)
{
    if (unlink(path) < 0)
        return false;
    log_warn("The disk is full: using the space that was reserved for the log", "file", path);
    return true;
}

void reserve_init(const char *data_dir)
{
    snprintf(directory, sizeof(directory), "%s", data_dir);
    snprintf(path, sizeof(path), "%s/member/reserve", data_dir);
    if (!has_room(RESERVE_BYTES))
        reserve_release();
}

void reserve_refill(void)
{
    if (access(path, F_OK) == 0 || !has_room(PLENTY_BYTES))
        return;
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0) /* where this is not supported, the file stays empty */
        fallocate(fd, 0, 0, RESERVE_BYTES);
}
