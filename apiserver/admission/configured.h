/* The optional plugins that read a part of --admission-control-config-file. Each function copies
 * what it needs, and is called before requests are served. */
#pragma once
#include <cjson/cJSON.h>
#include "common/base/error.h"

bool node_selector_configure(const cJSON *configuration, struct error **err);
bool toleration_restriction_configure(const cJSON *configuration, struct error **err);
bool image_policy_configure(const cJSON *configuration, struct error **err);
