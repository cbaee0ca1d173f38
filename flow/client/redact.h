/* Keeps credentials out of what is saved or shown. */
#pragma once
#include "common/json/json.h"

#define REDACTED "***"

/* Does the name of this variable, key or field suggest that its value is a credential? */
bool names_credential(const char *name);
/* Masks passwords in URLs and in settings such as password=x. The caller frees the result. */
char *redact_text(const char *text);
/* The same for the value of a named setting, which is masked whole if it is a credential. */
char *redact_value(const char *name, const char *value);
/* Removes from an answer of the API the content of Secrets, what looks like a credential, and
 * bookkeeping that no diagnosis reads. */
void redact_answer(const char *path, cJSON *answer);
