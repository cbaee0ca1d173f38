/* Accepts clients in an event loop. When the process is out of descriptors or memory, the client
 * stays in the backlog and the listener stays readable, so a loop that kept polling it would spin.
 */
#pragma once
#include <sys/socket.h>

enum {
    ACCEPT_NONE = -1,  /* no client is waiting */
    ACCEPT_PAUSE = -2, /* the caller must not poll the listener for ACCEPT_PAUSE_MS */
};
enum { ACCEPT_PAUSE_MS = 100 };

/* Returns a non-blocking socket, or one of the values above. The listener must be non-blocking.
 * `from` and `from_len` are as for accept(2). Logs the reason for pauses once a minute. */
int accept_client(int listener, struct sockaddr *from, socklen_t *from_len);
