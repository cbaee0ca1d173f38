/* How many entries a Service takes in the node's table, and how many it may take. Pure. */
#pragma once
#include "common/base/strmap.h"
#include "common/network/service.h"

/* Services up to the first size are not counted for their namespace. */
enum { SMALL_SERVICE_SIZE = 1000, NAMESPACE_SIZE_MAX = 2 * PROXY_SERVICE_SIZE_MAX };

/* The port of the group's endpoints, if these go into the maps of targets, once for each frontend.
 * 0 if the group gets a chain of its own instead. */
uint16_t service_numbered_port(const struct proxy_service *s, const struct proxy_group *g);

/* Returns NULL if the Service is within the limits, or else a message that the caller frees.
 * `totals` has the sum for each namespace, and *counted the Service's part of it; both are updated.
 * name: "namespace/name". `s` is NULL for a Service that is gone. */
char *service_size_admit(struct strmap *totals, const char *name, const struct proxy_service *s,
                         size_t *counted);
