/* The kernel always hands out the lowest free number. So if clients get none of the highest
 * numbers, those stay free for everything else, and nothing has to be counted. */
#include "etcd-lite/base/descriptors.h"
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/resource.h>
#include "common/base/mem.h"

/* Up to 64 connections to the peer port may be in their handshake, with three descriptors each. */
enum { RESERVED = 256, MONITORS_SHARE = 16 };

bool descriptors_allow_client(bool is_monitor)
{
    struct rlimit limit;
    cleanup_close int lowest = eventfd(0, EFD_CLOEXEC);
    if (lowest < 0 || getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return lowest >= 0;
    rlim_t reserved = MIN(RESERVED, limit.rlim_cur / 2);
    if (is_monitor)
        reserved -= reserved / MONITORS_SHARE;
    return (rlim_t)lowest < limit.rlim_cur - reserved;
}
