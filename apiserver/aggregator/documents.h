/* Other servers' discovery and OpenAPI, cut and shaped so that they can stand among ours. Any JSON
 * is taken; the results are JSON text for the caller to free, or NULL when it is no such document.
 */
#pragma once
#include <cjson/cJSON.h>

/* From an APIResourceList, the `resources` of aggregated discovery. */
char *documents_resources(const cJSON *list, const char *group, const char *version);
/* From a Swagger 2.0 document, {paths, definitions}: the paths below prefix ("/apis/g/v1") with
 * their shared parameters written out, and the definitions that they lead to. */
char *documents_openapi_v2(const cJSON *swagger, const char *prefix);
