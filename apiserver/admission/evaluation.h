/* Runs the expressions of policies and match conditions against a write. One evaluation serves all
 * policies of a pass: what one has read of the object the next finds ready. */
#pragma once
#include "apiserver/admission/admission.h"
#include "apiserver/validation/expressions.h"

/* Starts zeroed but for `a`. Values and texts that it gives live until the next evaluation_begin().
 */
struct evaluation {
    struct cel_authorizer authorizer; /* first: it leads to the rest */
    struct admission_request *a;
    const struct resource *shown;
    cJSON *converted, *converted_old; /* when shown is not a->r */
    cJSON *request, *home;            /* once an expression has asked for them */
    struct cel_run run;
    struct cel_value inputs[INPUT_COUNT];
    const struct expressions *variables;
    struct cel_value *computed; /* of each variable; CEL_ABSENT: not yet */
    unsigned depth;             /* of the variables that are being computed, in levels of nesting */
    int64_t budget;             /* the cost that is left; negative once it is exceeded */
};
void evaluation_clear(struct evaluation *e);
#define cleanup_evaluation __attribute__((cleanup(evaluation_clear)))

/* Gets ready for one policy with one object of parameters, with a full budget. variables and params
 * are borrowed and may be NULL. False when the object cannot be converted. */
bool evaluation_begin(struct evaluation *e, const struct resource *shown,
                      const struct expressions *variables, const cJSON *params, struct error **err);
/* a->object has been replaced: the next evaluation_begin() reads it anew. */
void evaluation_forget_object(struct evaluation *e);
/* The object as the expressions see it; borrowed. */
const cJSON *evaluation_object(const struct evaluation *e);
/* The text of a CEL_ERROR is what the client is told. */
struct cel_value evaluation_run(struct evaluation *e, const struct expression *x);
/* Are all true? *failure is NULL, or says why that cannot be told. */
bool evaluation_conditions_hold(struct evaluation *e, const struct expressions *conditions,
                                const char **failure);
