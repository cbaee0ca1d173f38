#include "etcd-lite/durable.h"
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/buf.h"
#include "common/mem.h"

#define OPEN_DIRECTORIES_MAX 8

bool durable_sync_parent(const char *path, struct error **err)
{
    cleanup_free char *copy = mem_strdup(path);
    const char *parent = dirname(copy);
    cleanup_close int fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0 ? fsync(fd) == 0 : errno == EACCES) /* a parent may be searchable only */
        return true;
    error_set_errno(err, errno, "cannot sync the directory %s", parent);
    return false;
}

bool durable_write(const char *path, const void *data, size_t len, struct error **err)
{
    return buf_write_file_atomic(path, data, len, 0600, err) && durable_sync_parent(path, err);
}

bool durable_mkdir(const char *path, struct error **err)
{
    if (mkdir(path, 0700) == 0)
        return durable_sync_parent(path, err);
    if (errno == EEXIST)
        return true;
    error_set_errno(err, errno, "cannot make the directory %s", path);
    return false;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *position)
{
    (void)st;
    (void)type;
    (void)position;
    return remove(path);
}

bool durable_remove(const char *path, struct error **err)
{
    if (nftw(path, remove_entry, OPEN_DIRECTORIES_MAX, FTW_DEPTH | FTW_PHYS) == 0)
        return durable_sync_parent(path, err);
    if (errno == ENOENT)
        return true;
    error_set_errno(err, errno, "cannot remove %s", path);
    return false;
}

bool durable_move(const char *from, const char *to, struct error **err)
{
    if (rename(from, to) == 0)
        return durable_sync_parent(to, err) && durable_sync_parent(from, err);
    if (errno == ENOENT)
        return true;
    error_set_errno(err, errno, "cannot move %s to %s", from, to);
    return false;
}
