/* What rbac_bootstrap.c shares with rbac_surplus.c. */
#pragma once
#include "apiserver/auth/rbac.h"

/* The rule as a default role stores it. The caller deletes it. */
cJSON *rbac_rule_object(const struct rbac_rule_text *t);
/* False if the object's annotation rbac.authorization.kubernetes.io/autoupdate is false. */
bool rbac_is_reconciled(const cJSON *object);
/* Appends the rules of `wanted`, which may be NULL, that the role does not cover. */
void rbac_add_missing_rules(cJSON *role, const cJSON *wanted);
