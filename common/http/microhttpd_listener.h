/* Accepts the clients of a libmicrohttpd server, on a thread of its own. When the library runs out
 * of descriptors, it spins if it has no connection, and otherwise accepts nobody until one closes.
 */
#pragma once
#include <microhttpd.h>
#include "common/base/error.h"

/* The daemon needs these flags. */
#define MICROHTTPD_LISTENER_FLAGS                                                                  \
    (MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC | MHD_USE_NO_LISTEN_SOCKET)

struct microhttpd_listener;
/* Takes over the result of MHD_start_daemon(), which may be NULL, and a socket of httpd_listen().
 * After a failure, both are released and NULL is returned. */
struct microhttpd_listener *microhttpd_listener_start(struct MHD_Daemon *daemon, int fd,
                                                      struct error **err);
/* The same for several sockets, which share the thread. */
enum { MICROHTTPD_SOCKETS_MAX = 3 };
struct microhttpd_listener *microhttpd_listener_start_all(struct MHD_Daemon *daemon, const int *fds,
                                                          size_t count, struct error **err);
