/* Pulls an image with a pod's credentials, and uses them to decide whether the pod may use an image
 * that is on the node. All functions block, and are called without the pod's lock. */
#pragma once
#include "kubelet/pod/pod.h"

/* The reason of the error when a pull was cancelled because it made no progress. */
#define PULL_STALLED "PullStalled"

/* Tries each credential in turn. `stalls` counts the earlier pulls of this image that stalled; each
 * doubles the time that this one gets. Returns the image's ID, which the caller frees. */
char *image_pull(struct pod *p, const cJSON *pod, const char *image, unsigned stalls,
                 struct error **err);
/* May the pod use the image with this ID without asking the registry? `container` is NULL for a
 * volume. For the pod's worker only. */
bool image_pull_is_optional(struct pod *p, const cJSON *pod, const char *container,
                            const char *image, const char *id);
/* Records an event for each pull secret that is missing, or unusable for the image unless that is
 * NULL. */
void image_pull_check_secrets(struct pod *p, const cJSON *pod, const char *image);
