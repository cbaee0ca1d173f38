/* The Kubernetes version, feature gates and APIs of a control plane for tests. */
#pragma once
#include "common/json/json.h"

/* The values of --emulated-version, --feature-gates and --runtime-config. Each is allocated, or
 * NULL. */
struct api_choice {
    char *version, *gates, *apis;
};

/* Without a version, takes that of SKIFF_KUBERNETES_VERSION or else the snapshot's, which may be
 * NULL. The snapshot's gates and APIs apply unless the choice names them too. Afterwards no member
 * is NULL. */
bool api_choice_complete(struct api_choice *choice, const cJSON *snapshot, struct error **err);
void api_choice_save(const struct api_choice *choice, cJSON *snapshot);
void api_choice_clear(struct api_choice *choice);
