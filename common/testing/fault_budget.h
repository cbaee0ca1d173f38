/* Limits the faults of a mix. A client backs off further after each failure, so without a limit
 * even a correct one misses its test's timeouts. */
#pragma once
#include "common/testing/fault_rules.h"

/* The part of a rule's rate that is left for this subject, from 0 to 1. */
double fault_budget_share(const struct fault_rules *rules, uint64_t seed, enum fault_kind kind,
                          const struct fault_subject *subject);
void fault_budget_spend(struct fault_rules *rules, enum fault_kind kind,
                        const struct fault_subject *subject);
