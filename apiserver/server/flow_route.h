/* The paths under /flow/, which the flow collector on this machine serves. */
#pragma once
#include "apiserver/server/server.h"

/* Turns the route on. Call it before the server starts; the path must outlive the server. */
void flow_route_start(const char *socket_path);
/* Waits for the requests that are being forwarded. */
void flow_route_stop(void);
bool flow_route_takes(const struct api_request *req);
/* Does not block; consumes q. */
void flow_route_serve(struct server_request *q);
