/* The address by which others reach this node, when nobody says it. */
#pragma once
#include <stdbool.h>

/* What the host's name stands for, if this machine has that address, else the first one of the
 * interface that leads out. IPv4 unless only IPv6 is there or preferred. The caller's; NULL: none
 * yet. */
char *node_find_address(const char *hostname, bool prefer_ipv6);
/* For a machine without a default route: the first address of a connected interface that does not
 * belong to containers or virtual machines. The caller frees it; NULL: there is none. */
char *node_find_any_address(bool prefer_ipv6);
