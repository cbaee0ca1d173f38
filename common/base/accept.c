#include "common/base/accept.h"
#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include "common/base/log.h"
#include "common/base/timefmt.h"

enum { WARNING_INTERVAL_MS = 60000 };

static void warn_of_pause(int reason)
{
    static _Atomic int64_t next_warning_ms;
    int64_t now = time_monotonic_ms();
    if (now < next_warning_ms)
        return;
    next_warning_ms = now + WARNING_INTERVAL_MS;
    log_warn("Cannot accept connections; clients have to wait", "err", strerror(reason));
}

int accept_client(int listener, struct sockaddr *from, socklen_t *from_len)
{
    for (;;) {
        int fd = accept4(listener, from, from_len, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd >= 0)
            return fd;
        if (errno == EAGAIN)
            return ACCEPT_NONE;
        if (errno != ECONNABORTED && errno != EINTR) {
            warn_of_pause(errno);
            return ACCEPT_PAUSE;
        }
    }
}
