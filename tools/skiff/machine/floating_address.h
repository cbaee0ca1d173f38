/* The setting floatingAddress: one address for the API and the Ingress, which moves between the
 * control planes together with the load balancer's addresses in the same network. */
#pragma once
#include "tools/skiff/base/lan.h"
#include "tools/skiff/machine/machine.h"

#define FLOATING_COMPONENT "floating-address"
enum { FLOATING_POOL_MAX = 256 };

const char *floating_address(const struct machine *machine); /* "" if there is none */
/* Whether this machine is one of those that may hold it. */
bool floating_address_runs_on(const struct machine *machine);
/* The IPv4 range of the load balancer, which the caller frees; NULL without a floating address. */
char *floating_address_pool(const struct machine *machine);
/* A new array of the floating address, followed by those that the load balancer hands out from the
 * pool and that lie in the network. pool may be NULL. */
cJSON *floating_address_list(const char *address, const char *pool, const struct lan *lan);
