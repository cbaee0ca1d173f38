/* CRI has no notification for a network that has become ready, but a new file precedes it. */
#pragma once
#include "kubelet/kubelet.h"

/* Calls changed() whenever a file appears in the standard directory of CNI configurations. Returns
 * when the runtime's network is ready, or at once if the directory cannot be watched. */
void cni_watch_until_ready(struct kubelet *k, void (*changed)(void *userdata), void *userdata);
