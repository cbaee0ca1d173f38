#include "kube-proxy/policy/cost.h"
#include "common/base/mem.h"
#include "kube-proxy/policy/rules_text.h"

enum { NAMESPACE_FACTOR = 2 };

/* For one policy. The limit on elements grows with the cluster, so that other namespaces' pods do
 * not close a policy that admits them. */
static const struct {
    size_t fixed, per_pod;
    const char *what;
} limits[COST_KINDS] = {
    [COST_RULES] = {25000, 0, "nftables rules"},
    [COST_TERMS] = {20000, 0, "selector terms and named ports"},
    [COST_WIDE_TERMS] = {2000, 0, "selector terms and named ports for other namespaces"},
    [COST_ELEMENTS] = {50000, 50, "entries for the addresses of pods"},
};

static void count_terms(const struct policy_rule *rule, enum policy_direction d,
                        struct policy_cost *cost)
{
    bool is_wide = rule->any_peer || rule->blocks4.count || rule->blocks6.count;
    for (size_t i = 0; i < rule->peer_count; i++) {
        const struct policy_peer *peer = &rule->peers[i];
        cost->of[peer->namespaces ? COST_WIDE_TERMS : COST_TERMS] += peer->terms;
        is_wide |= peer->namespaces != NULL;
    }
    cost->of[is_wide && d == POLICY_EGRESS ? COST_WIDE_TERMS : COST_TERMS] += rule->named_count;
}

struct policy_cost policy_measure(const struct policy *p)
{
    struct policy_cost cost = {0};
    struct element_list chains = {0};
    cleanup_buf struct buf text = {0};
    cost.of[COST_RULES] = policy_print_chains("", p, 0, &chains, &text);
    element_list_clear(&chains);
    for (int d = 0; d < POLICY_DIRECTIONS; d++)
        for (size_t i = 0; i < p->directions[d].count; i++)
            count_terms(&p->directions[d].items[i], d, &cost);
    return cost;
}

char *policy_check_limits(const struct policy_cost *own, const struct policy_cost *others,
                          size_t pod_count)
{
    for (size_t i = 0; i < COST_KINDS; i++) {
        size_t limit = limits[i].fixed + limits[i].per_pod * pod_count;
        if (own->of[i] > limit)
            return mem_printf("it needs more than %zu %s", limit, limits[i].what);
        if (own->of[i] && own->of[i] + others->of[i] > NAMESPACE_FACTOR * limit)
            return mem_printf("the policies of its namespace need more than %zu %s",
                              NAMESPACE_FACTOR * limit, limits[i].what);
    }
    return NULL;
}
