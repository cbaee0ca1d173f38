/* Where a control plane for tests finds the programs behind Services. */
#pragma once
#include "common/json/json.h"

/* Parses a comma-separated list of FROM[:PORT]=[HOST:]PORT, where FROM is NAMESPACE/SERVICE or the
 * host of a URL. NULL is an empty list. The caller frees the result. */
cJSON *service_routes_parse(const char *text, struct error **err);
/* "HOST:PORT", or NULL. */
const char *service_routes_find(const cJSON *routes, const char *from, int64_t port);
