/* The order of the ports in Endpoints and EndpointSlices. Kubernetes sorts them by a hash, and some
 * clients take the first one. */
#pragma once
#include <cjson/cJSON.h>

/* Each sorts an array of that API's EndpointPort in place. NULL is fine. */
void sort_endpoints_ports(cJSON *ports);
void sort_slice_ports(cJSON *ports);
