#include "kubelet/pod/changes.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static uint64_t latest;

uint64_t pod_changes_announce(void)
{
    pthread_mutex_lock(&lock);
    uint64_t number = ++latest;
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&lock);
    return number;
}

uint64_t pod_changes_wait(uint64_t seen, int64_t timeout_ms)
{
    pthread_mutex_lock(&lock);
    if (latest == seen)
        thread_cond_wait_until(&changed, &lock, time_monotonic_ms() + timeout_ms);
    uint64_t number = latest;
    pthread_mutex_unlock(&lock);
    return number;
}
