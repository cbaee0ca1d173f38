/* The linker sends the store's own flushes here, including those in common/ (--wrap in build.mk).
 * The simulation links its own two functions instead, so this file must define nothing else. */
#include "etcd-lite/base/no_fsync.h"

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

int __real_fsync(int fd);
int __real_fdatasync(int fd);

int __wrap_fsync(int fd)
{
    return no_fsync_enabled() ? 0 : __real_fsync(fd);
}

int __wrap_fdatasync(int fd)
{
    return no_fsync_enabled() ? 0 : __real_fdatasync(fd);
}

/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
