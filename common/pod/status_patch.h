/* Reporting the result of status_compute() to the API. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>

/* Whether the API already has this status. Other writers' conditions do not count. */
bool status_is_reported(const cJSON *api_status, const cJSON *status);
/* A strategic merge patch for the pod's status subresource. The caller frees it. */
cJSON *status_patch(const char *uid, const cJSON *api_status, const cJSON *status);
