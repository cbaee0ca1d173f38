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
/* Marked for deletion, the grace period is over, and no finalizer holds it. */
bool meta_should_delete(const cJSON *object);
