/* When to try again after the API server could not be reached, or has answered 429. */
#pragma once
#include "common/client/kube_client.h"

/* An API server on this machine has few such clients, and nothing announces that it listens again.
 * So the pause is a tenth of the outage so far, which began at since_ms (monotonic). Returns
 * usual_ms if that is shorter, and for a server elsewhere, to which all nodes return together. */
int retry_pause_when_unreachable(struct kube_client *client, int64_t since_ms, int usual_ms);
/* The pause that the Status of a 429 asks for, from 1 to 30 seconds. */
int retry_pause_when_throttled(const struct error *failure);
