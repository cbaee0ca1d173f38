/* Checks a floating address, and the load balancer's addresses that move with it, before use. */
#pragma once
#include "tools/skiff/machine/machine.h"

/* The name for --ignore-preflight-errors. */
#define FLOATING_CHECK "FloatingAddress"

/* Refuses addresses that are outside the machine's networks or in use. former: the settings that
 * are in force, or NULL; the addresses that they announce are not probed. serves_cluster tells
 * whether this cluster's API answers at an address, and is NULL if there is no cluster yet. */
bool floating_checks_run(const cJSON *former, const struct machine *machine,
                         bool (*serves_cluster)(const char *address), struct error **err);
