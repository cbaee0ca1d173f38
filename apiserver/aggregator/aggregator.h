/* Aggregated APIs: group versions that an APIService gives to another server. README.md tells which
 * file does what. */
#pragma once
#include "apiserver/subresources/proxy.h"

/* Registers the built-in group versions, then follows APIServices until the process ends. */
bool aggregator_start(const struct api_config *config, struct storage *storage, struct error **err);

/* Appends aggregator_unavailable_apiservice for the APIServices that exist now. */
void aggregator_write_metrics(struct storage *storage, struct buf *out);

/* Is this request for another server? I/O thread; one atomic load while there is none. */
bool aggregator_takes(const struct api_request *req);
/* Sets req->relay to pass it on in the name of req->user, or refuses it. May wait for the store. */
void aggregator_forward(struct api_request *req);
/* Passes a request on to any server that trusts the X-Remote- headers, and waits until the answer
 * has ended. The route needs only its server, backend and timeout. It answers, or leaves that to
 * the caller with an error. */
void aggregator_forward_as_user(struct api_request *req, struct proxy_route route,
                                struct error **err);
