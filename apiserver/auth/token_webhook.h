/* Asks a webhook whose a token is (--authentication-token-webhook-config-file). */
#pragma once
#include <cjson/cJSON.h>
#include "apiserver/auth/options.h"

bool token_webhook_configure(const struct authentication_options *o, struct error **err);
/* The status of a TokenReview that says yes, a new document. NULL, with an error if a reason is
 * known, when it says no or there is no webhook. May fail with AUTH_MUST_WAIT. */
cJSON *token_webhook_review(const char *token, const cJSON *audiences, bool may_wait,
                            struct error **err);
