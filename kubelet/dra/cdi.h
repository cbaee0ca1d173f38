/* CDI devices for a runtime that would ignore them: their specs become environment, mounts and
 * devices of the container. What CRI cannot say, hooks above all, is an error.
 * https://github.com/cncf-tags/container-device-interface/blob/main/SPEC.md */
#pragma once
#include "kubelet/cri/translate.h"
#include "common/pod/env.h"

/* The specs in /etc/cdi and /var/run/cdi, in rising priority; an array, the caller's. */
cJSON *cdi_load_specs(void);
/* names: an array of "vendor.example/class=device". */
bool cdi_inject(const cJSON *specs, const cJSON *names, struct env_list *env,
                struct translate_mounts *mounts, struct error **err);
