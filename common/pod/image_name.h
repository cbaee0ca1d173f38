/* Names of container images. */
#pragma once
#include <stdbool.h>

/* Whether a kubelet passes this name on to the runtime. */
bool image_name_is_valid(const char *image);
/* "busybox" becomes "docker.io/library/busybox:latest". The caller frees the result. */
char *image_name_qualify(const char *name);
