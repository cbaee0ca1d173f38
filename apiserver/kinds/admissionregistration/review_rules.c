#include "apiserver/kinds/admissionregistration/review_rules.h"
#include "apiserver/kinds/kind.h"
#include "common/program/features.h"

extern struct resource *const kinds_reviews[];

static bool names_explicitly(const cJSON *list, const char *name)
{
    return json_has_str(list, name) && !json_has_str(list, "*");
}

static void warn_of_rule(const cJSON *rule, int webhook, int index,
                         void (*warn)(void *, const char *), void *ctx)
{
    for (struct resource *const *r = kinds_reviews; *r; r++) {
        if (!names_explicitly(json_get(rule, "apiGroups"), (*r)->group) ||
            !names_explicitly(json_get(rule, "resources"), (*r)->plural))
            continue;
        cleanup_free char *text = mem_printf(
            "webhooks[%d].rules[%d]: %s.%s is excluded from admission webhooks; this rule will have no effect",
            webhook, index, (*r)->plural, (*r)->group);
        warn(ctx, text);
    }
}

void review_rules_warn(const cJSON *configuration, const cJSON *old,
                       void (*warn)(void *, const char *), void *ctx)
{
    (void)old;
    if (!feature_enabled(FEATURE_ExcludeAdmissionWebhookVirtualResources))
        return;
    int i = 0;
    EACH (webhook, json_get(configuration, "webhooks")) {
        int k = 0;
        EACH (rule, json_get(webhook, "rules"))
            warn_of_rule(rule, i, k++, warn, ctx);
        i++;
    }
}
