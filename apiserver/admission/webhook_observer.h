/* Lets a higher layer see how long each admission webhook kept a request waiting. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Called on the request's thread when the webhook has answered or failed. started_us is monotonic.
 * Webhooks that are called in parallel all end with the slowest. Set it before requests arrive. */
extern void (*webhook_observer)(const char *name, int64_t started_us, bool allowed);
