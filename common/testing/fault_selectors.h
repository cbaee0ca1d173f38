/* Which requests the selectors of a rule for faults match. */
#pragma once
#include "common/testing/fault_rules.h"

/* Reads only the subject's program and user. */
bool fault_names_client(const char *pattern, const struct fault_subject *subject);
bool fault_is_from_component(const struct fault_subject *subject);
/* Skiff's own components get faults only from a rule that names clients, or from its mix. */
bool fault_selects_client(const struct fault_rule *rule, const struct fault_subject *subject,
                          bool in_mix);
/* All selectors but `clients`. */
bool fault_selects_request(const struct fault_rule *rule, const struct fault_subject *subject);
