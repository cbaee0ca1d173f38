/* The images that garbage collection must keep although CRI does not report them as pinned. */
#pragma once
#include <cjson/cJSON.h>
#include "kubelet/kubelet.h"

/* Returns an array of image names and IDs, which the caller frees: the configured ones (joined by
 * commas; may be NULL), also in their fully qualified form, and those that are labelled as pinned
 * in containerd. Returns NULL if containerd cannot be asked. */
cJSON *pinned_images_list(const struct kubelet *k, const char *configured, struct error **err);
