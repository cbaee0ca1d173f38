/* Which webhooks a write concerns. */
#include <string.h>
#include "apiserver/admission/evaluation.h"
#include "apiserver/admission/webhook.h"
#include "apiserver/apply/unparsed.h"

bool webhook_matches(const struct webhook *h, struct admission_request *a,
                     const struct resource_list *served, const struct resource **shown,
                     struct error **err)
{
    *shown = NULL;
    /* Otherwise a bad webhook could prevent its own removal. */
    if (!h->is_static && same_text(a->r->group, "admissionregistration.k8s.io"))
        return true;
    if (!match_request(&h->match, a, served, shown, err))
        return false;
    if (!*shown)
        return true;
    /* A new object that is only printed for the webhook can keep its field sets as text. */
    if (a->old || *shown != a->r || h->conditions.count || h->reinvoked) {
        unparsed_sets_expand(a->object);
        unparsed_sets_expand(a->old);
    }
    if (!h->conditions.count)
        return true;
    cleanup_evaluation struct evaluation e = {.a = a};
    if (!evaluation_begin(&e, *shown, NULL, NULL, err))
        return false;
    const char *failure;
    if (!evaluation_conditions_hold(&e, &h->conditions, &failure))
        *shown = NULL;
    if (!failure || h->ignores_failures)
        return true;
    api_error_forbidden(err, a->r, a->name, failure);
    return false;
}
