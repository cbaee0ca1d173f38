/* Lists such as "A=true,B=false", the values of --feature-gates and --runtime-config. */
#pragma once
#include "common/json/json.h"

enum switches_syntax {
    SWITCHES_GATES, /* a name may begin with "kube:" */
    SWITCHES_APIS,  /* a name without a value is true */
};

/* Sets a boolean member of `settings` for each entry of the list, which may be NULL. Of entries
 * with one name, the last counts. More than 2,000 entries are an error. */
bool switches_parse(const char *list, enum switches_syntax syntax, cJSON *settings,
                    struct error **err);
/* The reverse, for a map of booleans or NULL. The caller frees it. */
char *switches_text(const cJSON *settings);
