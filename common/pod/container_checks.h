/* Why a container is not created. These errors become a CreateContainerConfigError. */
#pragma once
#include <cjson/cJSON.h>
#include <stdint.h>
#include "common/base/error.h"

/* Fails if runAsNonRoot meets runAsUser 0. Each may be the container's or the pod's. */
bool non_root_check_spec(const cJSON *pod, const cJSON *container, struct error **err);
/* Whether it has runAsNonRoot without runAsUser, so that the image's user must be checked. */
bool non_root_depends_on_image(const cJSON *pod, const cJSON *container);
/* `uid` is -1 if the image has no numeric user, and `username` is "" if it has no named one. */
bool non_root_check_image(const cJSON *pod, const cJSON *container, int64_t uid,
                          const char *username, struct error **err);

/* Fails if an ephemeral container names a target that has never been created. */
bool container_check_target(const cJSON *container, bool target_exists, struct error **err);
