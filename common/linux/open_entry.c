/* Device numbers do not reveal a bind mount within one file system, so entries are opened with
 * RESOLVE_NO_XDEV, which refuses to enter any mount. */
#include "common/linux/open_entry.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/base/mem.h"

static long mount_id(int fd)
{
    cleanup_free char *path = mem_printf("/proc/self/fdinfo/%d", fd);
    cleanup_buf struct buf info = {0};
    const char *line = buf_read_file(&info, path, NULL) ? strstr(buf_str(&info), "mnt_id:") : NULL;
    return line ? strtol(line + strlen("mnt_id:"), NULL, 10) : -1;
}

/* systemd's RestrictSUIDSGID takes openat2() away. This way may block on a mount that hangs. */
static int open_without_openat2(int directory, const char *name, int flags, bool may_be_mount)
{
    int fd = openat(directory, name, flags);
    if (fd < 0 || may_be_mount)
        return fd;
    long mount = mount_id(fd);
    if (mount >= 0 && mount == mount_id(directory))
        return fd;
    close(fd);
    errno = mount < 0 ? ENOSYS : EXDEV;
    return -1;
}

int open_entry(int directory, const char *name, int flags, bool may_be_mount)
{
    struct open_how how = {.flags = (unsigned)flags | O_NOFOLLOW | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS |
                                      (may_be_mount ? 0 : RESOLVE_NO_XDEV)};
    int fd = (int)syscall(SYS_openat2, directory, name, &how, sizeof(how));
    bool is_filtered = fd < 0 && (errno == ENOSYS || errno == EPERM); /* EPERM: systemd 247 */
    return is_filtered ? open_without_openat2(directory, name, (int)how.flags, may_be_mount) : fd;
}
