#include "etcd-lite/base/no_fsync.h"

static bool enabled;

void no_fsync_enable(void)
{
    enabled = true;
}

bool no_fsync_enabled(void)
{
    return enabled;
}
