/* Reaches a Service without kube-proxy, for --enable-aggregator-routing. */
#pragma once
#include "apiserver/storage/storage.h"

/* Chooses one of the Service's ready endpoints at random. Returns its address, which the caller
 * frees, and sets *port to the number that it has for the named port. NULL with an error. */
char *service_endpoint_choose(struct storage *storage, const cJSON *service, const char *port_name,
                              int64_t *port, struct error **err);
