/* Names of container images. */
#pragma once
#include "common/base/error.h"

/* NULL for a valid name; otherwise Kubernetes' message, which the caller frees. */
char *image_name_problem(const char *image);
/* The same, as the reason and message that a container waits with. */
bool image_name_check(const char *image, struct error **err);
/* "Always" for a valid name with the tag latest, or with neither tag nor digest. */
const char *image_default_pull_policy(const char *image);
/* "busybox" becomes "docker.io/library/busybox:latest". The caller frees the result. */
char *image_name_qualify(const char *name);
/* The same without tag and digest: "docker.io/library/busybox". */
char *image_name_repository(const char *name);
