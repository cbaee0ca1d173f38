#include "kubelet/node/cni_watch.h"
#include <poll.h>
#include <sys/inotify.h>
#include "common/base/mem.h"

enum { EXIT_CHECK_MS = 2000 };

static bool awaits_network(struct kubelet *k)
{
    pthread_mutex_lock(&k->runtime_lock);
    bool awaits = k->network_not_ready != NULL;
    pthread_mutex_unlock(&k->runtime_lock);
    return awaits && !atomic_load(&k->stopping);
}

void cni_watch_until_ready(struct kubelet *k, void (*changed)(void *userdata), void *userdata)
{
    cleanup_close int notify = inotify_init1(IN_CLOEXEC);
    if (notify < 0 || inotify_add_watch(notify, "/etc/cni/net.d", IN_CLOSE_WRITE | IN_MOVED_TO) < 0)
        return;
    char events[4096];
    while (awaits_network(k))
        if (poll(&(struct pollfd){.fd = notify, .events = POLLIN}, 1, EXIT_CHECK_MS) > 0 &&
            read(notify, events, sizeof events) > 0)
            changed(userdata);
}
