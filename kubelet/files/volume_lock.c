#include "kubelet/files/volume_lock.h"
#include "common/base/strmap.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t released = PTHREAD_COND_INITIALIZER;
static struct strmap held; /* a lock is its entry in this set */

struct volume_lock *volume_lock_take(const char *name, int64_t wait_ms, struct error **err)
{
    int64_t deadline_ms = time_monotonic_ms() + wait_ms;
    pthread_mutex_lock(&mutex);
    while (strmap_has(&held, name) && thread_cond_wait_until(&released, &mutex, deadline_ms))
        ;
    struct strmap_entry *entry = strmap_has(&held, name) ? NULL : strmap_at(&held, name);
    pthread_mutex_unlock(&mutex);
    if (!entry)
        error_setf(err, "another operation on the volume %s is still running", name);
    return (struct volume_lock *)entry;
}

void volume_lock_release(struct volume_lock **lock)
{
    if (!*lock)
        return;
    pthread_mutex_lock(&mutex);
    strmap_remove(&held, ((struct strmap_entry *)*lock)->key);
    pthread_cond_broadcast(&released);
    pthread_mutex_unlock(&mutex);
    *lock = NULL;
}
