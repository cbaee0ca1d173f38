/* The sockets on ports 8080 and 8443. The controller opens them and nginx inherits them, so a
 * connection waits in their backlog while nginx starts, restarts or has not been needed yet. */
#pragma once
#include <stdbool.h>
#include "common/base/error.h"

enum { SOCKET_HTTP4, SOCKET_HTTP6, SOCKET_TLS4, SOCKET_TLS6, SOCKET_COUNT };

struct listeners {
    int fds[SOCKET_COUNT]; /* -1: closed, or the kernel has no IPv6 */
};

/* Call listeners_close() even after a failure. */
bool listeners_open(struct listeners *listeners, struct error **err);
/* May be called more than once. */
void listeners_close(struct listeners *listeners);

/* Blocks until a connection waits to be accepted or `wake_fd` is readable. */
void listeners_wait(const struct listeners *listeners, int wake_fd);

/* Returns the environment variable from which nginx takes inherited sockets. The caller frees it.
 */
char *listeners_variable(const struct listeners *listeners);
/* Keeps the sockets open across exec. Call it in the child after fork(). */
void listeners_inherit(const struct listeners *listeners);
