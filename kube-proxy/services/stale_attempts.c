#include "kube-proxy/services/stale_attempts.h"
#include <inttypes.h>
#include <stdio.h>
#include "common/base/log.h"
#include "kube-proxy/kernel/conntrack.h"

struct scan {
    const struct rules *rules;
    const struct strmap *earlier; /* NULL: one finding is enough */
    struct strmap suspects;
};

static bool has_endpoint(const struct proxy_group *group, const struct proxy_endpoint *endpoint)
{
    return proxy_endpoints_contain(group->endpoints, group->count, endpoint);
}

/* False also when the destination is not a Service: the entry then belongs to other rules. */
static bool leads_to_removed_endpoint(const struct rules *rules,
                                      const struct conntrack_attempt *attempt)
{
    const struct claims *claims = rules_claims(rules);
    const struct claim *claim = claims_find(claims, attempt->protocol, &attempt->to, attempt->port);
    if (!claim && attempt->to_this_host)
        claim = claims_find(claims, attempt->protocol, &(struct address){0}, attempt->port);
    if (!claim || !claim->frontend)
        return false;
    const struct proxy_service *service = claim->service;
    const struct proxy_frontend *frontend = claim->frontend;
    if (has_endpoint(&service->groups[frontend->group], &attempt->endpoint))
        return false;
    return !frontend->has_inside ||
           !has_endpoint(&service->groups[frontend->inside_group], &attempt->endpoint);
}

static bool should_delete(void *userdata, const struct conntrack_attempt *attempt)
{
    struct scan *scan = userdata;
    if (!leads_to_removed_endpoint(scan->rules, attempt))
        return false;
    char id[16];
    snprintf(id, sizeof id, "%" PRIu32, attempt->id);
    if (!scan->earlier || strmap_has(scan->earlier, id))
        return true;
    strmap_add(&scan->suspects, id);
    return false;
}

static void delete_attempts(int family, struct scan *scan)
{
    cleanup_error struct error *err = NULL;
    int deleted = conntrack_delete_attempts(family, should_delete, scan, &err);
    if (deleted < 0)
        log_error("Could not delete stale connection attempts", "err", error_message(err));
    else if (deleted > 0)
        log_debug(2, "Deleted stale connection attempts", "count", log_int(deleted));
}

void stale_attempts_delete_now(int family, const struct rules *rules)
{
    delete_attempts(family, &(struct scan){.rules = rules});
}

void stale_attempts_run(struct stale_attempts *attempts, int family, const struct rules *rules)
{
    if (!attempts->has_removal && attempts->suspects.count == 0)
        return;
    struct scan scan = {.rules = rules, .earlier = &attempts->suspects};
    delete_attempts(family, &scan);
    stale_attempts_clear(attempts);
    attempts->suspects = scan.suspects;
}

void stale_attempts_clear(struct stale_attempts *attempts)
{
    strmap_clear(&attempts->suspects, NULL);
    attempts->has_removal = false;
}
