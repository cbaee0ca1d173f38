/* The ports of a port-forward request, which a query names one by one or joined by commas. */
#pragma once
#include "common/base/error.h"
#include "common/json/json.h"

/* Appends the numbers in one query value to the array `ports`. As in Kubernetes, 0 is accepted
 * here, and an error has the text of Go's parser. */
bool port_list_append(cJSON *ports, const char *text, struct error **err);
