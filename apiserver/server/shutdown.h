/* The end of the process, within a fixed time whatever other servers do. */
#pragma once
#include "apiserver/server/server.h"

/* Stops the server, and sends the remaining audit events and spans. Returns false if that did not
 * finish in time. Other threads are then still at work, so leave with _exit(). */
bool shutdown_run(struct api_server *server);
