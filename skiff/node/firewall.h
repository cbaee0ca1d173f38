/* Finds firewalls that would drop the cluster's traffic. Skiff does not change their rules. */
#pragma once
#include "skiff/machine/machine.h"

/* Returns the problem with the commands that fix it, or NULL. The caller frees it. */
char *firewall_advice(const struct machine *machine);
