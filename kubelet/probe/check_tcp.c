/* A TCP check succeeds as soon as the connection is established. */
#include "kubelet/probe/check_protocol.h"

static enum check_step succeed(struct dialogue *d)
{
    d->result = CHECK_SUCCESS;
    return CHECK_FINISH;
}

static enum check_step fail(struct dialogue *d, bool is_timeout, const char *why)
{
    (void)is_timeout;
    buf_adds(&d->message, why);
    return CHECK_FINISH;
}

struct check *check_new_tcp(const char *host, int port)
{
    static const struct check_protocol protocol = {.begin = succeed, .fail = fail};
    return check_new(&protocol, host, port, false, NULL);
}
