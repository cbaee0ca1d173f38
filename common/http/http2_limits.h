/* What the HTTP/2 servers of this process allow a client. */
#pragma once
#include <stdint.h>

/* Concurrent streams on one connection. Set it before a server starts. It can only lower the
 * built-in limit, and 0 leaves that. */
extern int64_t http2_streams_limit;
