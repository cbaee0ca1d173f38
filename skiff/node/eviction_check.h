/* Eviction deletes pods with their emptyDir volumes, and a rollback does not bring them back. */
#pragma once
#include "skiff/machine/machine.h"

/* Fails if the kubelet would evict pods at once with these settings, for lack of memory or disk. */
bool eviction_check(const struct machine *machine, struct error **err);
