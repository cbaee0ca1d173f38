/* EventRateLimit: how many events a second the server, a namespace, a user or one source may bring.
 * https://kubernetes.io/docs/reference/access-authn-authz/admission-controllers/#eventratelimit */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "common/base/error.h"

/* From a Configuration of eventratelimit.admission.k8s.io. Once. */
bool event_rate_limit_configure(const cJSON *configuration, struct error **err);
/* Takes one from each limit that the event (core/v1 or events.k8s.io/v1) counts against. */
bool event_rate_limit_take(const cJSON *event, const char *ns, const char *user, int64_t now_ms,
                           struct error **err);
