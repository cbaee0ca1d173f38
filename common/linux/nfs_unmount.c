#include "common/linux/nfs_unmount.h"
#include <sys/mount.h>
#include "common/base/text.h"
#include "common/linux/child.h"

enum { TIMEOUT_MS = 10000 }; /* an unmount can hang for good if the server is gone */

bool nfs_is_type(const char *type)
{
    return one_of(type, "nfs,nfs4");
}

/* Even with MNT_DETACH, whoever releases the last mount of a share waits for its server, after the
 * mount has left the table. That must be a process which we can leave behind. */
void nfs_unmount(const char *path)
{
    const struct child_command command = {
        .argv = ARGV("umount", "--lazy", "--no-canonicalize", "--internal-only", path),
        .timeout_ms = TIMEOUT_MS};
    int code = child_run(&command, NULL);
    if (code != 0 && code != CHILD_TIMED_OUT) /* BusyBox lacks these options */
        umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW);
}
