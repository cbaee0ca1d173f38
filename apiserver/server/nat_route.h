/* The paths that nodes behind NAT use (common/api/node_nat.h). */
#pragma once
#include "apiserver/server/server.h"

/* Each consumes q, and does not block. */
void nat_route_serve_tunnel(struct server_request *q);
void nat_route_serve_addresses(struct server_request *q);
