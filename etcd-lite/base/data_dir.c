#include "etcd-lite/base/data_dir.h"
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/linux/remove_tree.h"

/* Some file systems cannot sync a directory, and a parent may be searchable only. */
bool data_dir_sync(const char *dir, struct error **err)
{
    cleanup_close int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0 ? fsync(fd) == 0 || errno == EINVAL : errno == EACCES)
        return true;
    error_set_errno(err, errno, "cannot sync the directory %s", dir);
    return false;
}

static bool sync_parent(const char *path, struct error **err)
{
    cleanup_free char *copy = mem_strdup(path);
    return data_dir_sync(dirname(copy), err);
}

bool data_dir_exists(const char *path, bool *exists, struct error **err)
{
    *exists = access(path, F_OK) == 0;
    if (*exists || errno == ENOENT || errno == ENOTDIR)
        return true;
    error_set_errno(err, errno, "cannot look for %s", path);
    return false;
}

bool data_dir_write_at(int fd, const void *data, size_t len, off_t offset)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = pwrite(fd, (const char *)data + done, len - done, offset + (off_t)done);
        if (n == 0)
            errno = ENOSPC;
        if (n <= 0 && errno != EINTR)
            return false;
        done += n > 0 ? (size_t)n : 0;
    }
    return true;
}

int data_dir_errno(const struct error *e)
{
    if (e->errno_value == EDQUOT)
        return ENOSPC;
    return e->errno_value ? e->errno_value : EIO;
}

bool data_dir_write(const char *path, const void *data, size_t len, struct error **err)
{
    return buf_write_file_atomic(path, data, len, 0600, err) && sync_parent(path, err);
}

bool data_dir_mkdir(const char *path, struct error **err)
{
    if (mkdir(path, 0700) == 0)
        return sync_parent(path, err);
    if (errno == EEXIST)
        return true;
    error_set_errno(err, errno, "cannot make the directory %s", path);
    return false;
}

bool data_dir_remove(const char *path, struct error **err)
{
    bool exists;
    return data_dir_exists(path, &exists, err) &&
           (!exists || (remove_tree(path, err) && sync_parent(path, err)));
}

bool data_dir_move(const char *from, const char *to, struct error **err)
{
    if (rename(from, to) == 0)
        return sync_parent(to, err) && sync_parent(from, err);
    if (errno == ENOENT)
        return true;
    error_set_errno(err, errno, "cannot move %s to %s", from, to);
    return false;
}
