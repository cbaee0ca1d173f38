/* Sockets in a chosen network namespace. */
#pragma once
#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include "common/base/error.h"

/* Stands for the namespace of this process where a descriptor of a namespace is expected. */
enum { OWN_NETWORK = -1 };

union endpoint {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* False if `address` is NULL or not an IP address. */
bool endpoint_parse(const char *address, int port, union endpoint *out);
bool endpoint_equal(const union endpoint *a, const union endpoint *b);
/* A bound socket of `type`, which listens if it is a stream. -1 on failure. */
int socket_listen(int network, int type, const union endpoint *local, struct error **err);
/* A non-blocking socket whose connection may still be in progress. -1 on failure. */
int socket_connect(int network, int type, const union endpoint *remote);
