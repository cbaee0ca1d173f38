/* What was found out about a token or an access, remembered for a while. Questions are kept as
 * their SHA-256, so it holds no tokens. Bounded; for all threads. */
#pragma once
#include <cjson/cJSON.h>
#include <stdint.h>

struct review_cache *review_cache_new(void);
void review_cache_free(struct review_cache *c);
/* A new document; NULL when it is unknown or has expired. */
cJSON *review_cache_get(struct review_cache *c, const char *question);
/* Remembers nothing unless ttl_ms is positive. */
void review_cache_put(struct review_cache *c, const char *question, const cJSON *answer,
                      int64_t ttl_ms);
