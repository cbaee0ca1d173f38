/* Parses one of the kernel's tables of sockets, such as /proc/PID/net/tcp6. */
#pragma once
#include <stdio.h>
#include "common/json/json.h"

/* Appends to the arrays "listening", "connecting" and "connected" of `sockets`, which sockets.h
 * describes. Returns false if listening sockets may be missing. */
bool socket_table_read(FILE *file, bool udp, cJSON *sockets);
