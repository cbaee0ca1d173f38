/* Names, uids and the end of objects. */
#pragma once
#include <stdint.h>
#include <cjson/cJSON.h>
#include <stdbool.h>

void meta_uuid(char out[37]);
/* Five characters that neither form words nor look alike. */
void meta_name_suffix(char out[6]);
void meta_name_suffix_of(uint64_t number, char out[6]);
void meta_now(char *out); /* TIME_TEXT_MAX bytes */
/* An object that the server makes itself: its kind, name, uid and creationTimestamp. ns: NULL for
 * none. */
cJSON *meta_new_object(const char *api_version, const char *kind, const char *ns, const char *name);
bool meta_has_finalizers(const cJSON *object);
bool meta_deleting(const cJSON *object);
/* Sets deletionTimestamp to `at`, in seconds, and the grace period. The first time, it increments
 * the generation, so that a controller that filters by generation notices. */
void meta_mark_deleted(cJSON *object, int64_t at, int64_t grace);
/* Marked for deletion, the grace period is over, and no finalizer holds it. */
bool meta_should_delete(const cJSON *object);
