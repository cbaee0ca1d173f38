/* Orders an inquiry's findings, and says how certain the result is. */
#pragma once
#include "flow/diagnosis/inquiry.h"

/* Returns a new object with state, certainty, findings, hints and notes. With `by_cause`, findings
 * that have the same cause become one, which lists the others' objects in "affects". */
cJSON *verdict_of(struct inquiry *inquiry, bool by_cause);
