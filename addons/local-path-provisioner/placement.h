/* Where a claim's volume goes. It does no I/O. */
#pragma once
#include "common/api/volumes.h"
#include "common/json/json.h"

#define PROVISIONER_NAME LOCAL_PATH_ADDON

struct placement_request {
    const char *config; /* the text of config.json */
    const cJSON *claim, *class;
    const cJSON *node; /* NULL if the scheduler has selected none */
};
/* Returns the PersistentVolume, which the caller frees. The error says why there can be none. */
cJSON *placement_describe_volume(const struct placement_request *request, struct error **err);
/* The directory of such a volume. NULL if it has none, or one that must not be removed. */
const char *placement_directory_of(const cJSON *volume);
/* Does the StorageClass let claims choose any directory below the configured path, also one that
 * another volume uses? */
bool placement_is_unrestricted(const cJSON *class);
