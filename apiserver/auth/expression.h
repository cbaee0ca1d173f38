/* CEL in the configuration of authentication and authorization: expressions of one variable. */
#pragma once
#include "apiserver/schema/field_errors.h"

/* `claims`: a token's payload; `user`: a UserInfo; `request`: a SubjectAccessReviewSpec. */
enum auth_variable { AUTH_CLAIMS, AUTH_USER, AUTH_REQUEST };

/* The programs of one configuration, found by the objects that they were compiled from:
 * {expression: ...} or {key: ..., valueExpression: ...}. NULL is the empty set. */
struct auth_expressions;
void auth_expressions_free(struct auth_expressions *set);
/* Adds holder's expression to the set, or says at p, the holder's path, what is wrong with it. */
void auth_expression_compile(struct auth_expressions **set, const cJSON *holder,
                             enum auth_variable variable, bool is_condition,
                             const struct field_path *p, struct field_errors *e);
/* The result, a new document: a boolean if it is a condition. NULL with an error. */
cJSON *auth_expression_evaluate(const struct auth_expressions *set, const cJSON *holder,
                                const cJSON *value, struct error **err);
