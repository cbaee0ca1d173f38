/* Whether a user may act as another one. */
#pragma once
#include "apiserver/auth/auth.h"

/* `wanted` is a UserInfo without empty members. If the request's user may act as it, adds the
 * groups that its name implies, and sets *constraint to the constrained verb that allowed it (a
 * literal), or to NULL. flags are those of auth_decide(). */
bool impersonation_authorize(const struct auth_attributes *request, unsigned flags, cJSON *wanted,
                             const char **constraint, struct error **err);
