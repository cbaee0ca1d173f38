/* Rules of structural schemas (x-kubernetes-validations): expressions about the value at which they
 * stand.
 * https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#validation-rules
 */
#pragma once
#include <cjson/cJSON.h>
#include "apiserver/schema/field_errors.h"

struct rules;
/* The schema must live as long. NULL when there are no rules in it. */
struct rules *rules_compile(const cJSON *schema);
void rules_free(struct rules *r); /* may be NULL */
/* old: the object before, or NULL. What was wrong before and has not changed is only warned of. */
void rules_validate(const struct rules *r, const cJSON *object, const cJSON *old,
                    struct field_errors *e);
/* What is wrong with how the rules of this schema alone look. */
void rules_check_form(const cJSON *schema, const struct field_path *p, struct field_errors *e);
/* What is wrong with the expressions of all rules, or what they may cost. unchanged: the schema was
 * accepted before. */
void rules_check(const cJSON *schema, bool unchanged, const struct field_path *p,
                 struct field_errors *e);
/* Which defaults of a schema break its rules. */
void rules_check_defaults(const cJSON *schema, const struct field_path *p, struct field_errors *e);

/* --- between rules.c and rules_check.c --- */
struct cel_program;
struct cel_schema;
struct arena;
struct rule {
    const cJSON *json;
    const char *text, *message; /* "" for none */
    struct cel_program *program, *message_program;
    char *why, *message_why; /* it can't run */
    bool uses_old, optional_old;
};
/* declared: what `self` is, or NULL when expressions can't see it. The arena lives as long as the
 * rule. features: enum cel_feature. */
void rule_compile(struct rule *r, const cJSON *json, const struct cel_schema *declared,
                  unsigned features, struct arena *a);
void rule_clear(struct rule *r);
/* ".spec['a.b']" within a schema, as errors have it: "spec[a.b]". False when there is no such
 * field. The caller's. */
bool rule_field_path(const cJSON *schema, const char *path, char **text);
