/* Validates a pod that no apiserver has seen. These are the API's rules on names, images, volumes,
 * ports, resources, probes and policies, whose mistakes would make a pod run other than written. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "common/base/error.h"

/* Fails with the path of the first invalid field. The pod need not have its defaults. */
bool manifest_check(const cJSON *pod, struct error **err);
