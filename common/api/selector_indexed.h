/* For callers that try many selectors on the same labels, of which there may be thousands. */
#pragma once
#include "common/json/json_index.h"

struct label_selector; /* of selector.h */

/* Like label_selector_matches(). The index belongs to the labels, and may be NULL. */
bool label_selector_matches_indexed(const struct label_selector *s, const cJSON *labels,
                                    struct json_index *index);
