/* A kubelet with less room rejects the pods that no longer fit when they next start, which deletes
 * their emptyDir volumes. A lower limit on the pods' memory takes effect at once. */
#pragma once
#include "skiff/machine/machine.h"

/* Fails if the change lowers the Node's pods, cpu or memory below what its pods have requested. It
 * passes if the API cannot be asked. */
bool capacity_check(const struct machine *from, const struct machine *to, struct error **err);
