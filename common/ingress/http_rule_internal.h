/* Shared by the files that read a rule only. */
#pragma once
#include "common/ingress/http_rule.h"

/* "WHAT "VALUE" is not supported"; returns false. */
bool http_rule_refuse(struct error **err, const char *what, const char *value);
bool http_token_valid(const char *s); /* the name of a header, a method */
bool http_text_valid(const char *s);  /* one line of printable ASCII */
/* The key of a backend; "" if it cannot be asked, which the rule then tells. NULL: it is malformed.
 */
char *http_rule_backend(const cJSON *ref, const char *ns, const struct http_rule_lookup *lookup,
                        struct http_rule *out, struct error **err);
/* Adds members for a list of filters to a rule's document, or to one of a backend of it. */
bool http_filters_read(const cJSON *filters, const char *ns, const struct http_rule_lookup *lookup,
                       cJSON *to, struct http_rule *out, struct error **err);
