/* Makes a policy shorter without changing what it allows. */
#pragma once
#include "common/network/policy.h"

/* Joins the rules that have the same ports, then those that have the same peers, and drops repeated
 * peers and the rules of a direction that the policy is not about. */
void policy_merge_rules(struct policy *p);
/* Is there a rule that allows every peer on every port? */
bool policy_allows_everything(const struct policy_rules *rules);
