#include "common/testing/fault_budget.h"
#include "common/base/mem.h"
#include "common/base/text.h"

struct limit {
    int faults;
    int64_t memory_ms; /* the budget is full again after this time without a fault */
};

/* client-go's reflector doubles its pause from 0.8 s before each new list, and starts again from
 * there after two minutes. A work queue doubles its pause from 5 ms, for each owner. */
static const struct limit relists = {2, 120000}, restarts = {1, 120000}, others = {5, 30000};

struct spending {
    int faults;
    int64_t last_ms;
};

static const struct limit *limit_of(enum fault_kind kind, const struct fault_subject *subject)
{
    if (kind == FAULT_WATCH_EXPIRE || (kind == FAULT_500 && one_of(subject->verb, "list,watch")))
        return &relists;
    return kind == FAULT_RESTART ? &restarts : &others;
}

/* Reads have their own budget, so that a test that polls does not move the faults of writes. */
static char *key_of(const struct limit *limit, const struct fault_subject *subject)
{
    if (limit == &restarts)
        return mem_strdup("restart");
    if (limit == &relists)
        return mem_printf("list %s %s %s.%s %s", subject->program, subject->user, subject->resource,
                          subject->group, subject->selection);
    const char *access = *subject->event ? "event" : fault_is_write(subject) ? "write" : "read";
    if (subject->family)
        return mem_printf("%s %s %s %s", access, subject->program, subject->user, subject->family);
    return mem_printf("%s %s %s %s.%s %s/%s", access, subject->program, subject->user,
                      subject->resource, subject->group, subject->ns, subject->name);
}

static int count_recent(const struct spending *spent, const struct limit *limit, int64_t now_ms)
{
    return spent && now_ms - spent->last_ms < limit->memory_ms ? spent->faults : 0;
}

/* Each fault halves the rates, so that some of the budget is left for an object's later requests. A
 * watch serves a whole suite, so half of the seeds spread its few expiries much wider. */
double fault_budget_share(const struct fault_rules *rules, uint64_t seed, enum fault_kind kind,
                          const struct fault_subject *subject)
{
    const struct limit *limit = limit_of(kind, subject);
    cleanup_free char *key = key_of(limit, subject);
    int recent = count_recent(strmap_get(&rules->budgets, key), limit, subject->now_ms);
    bool is_spread = kind == FAULT_WATCH_EXPIRE &&
                     fault_scramble(seed, text_hash(TEXT_HASH_START, subject->resource)) % 2;
    return recent >= limit->faults ? 0 : (is_spread ? 0.125 : 1) / (1 << recent);
}

void fault_budget_spend(struct fault_rules *rules, enum fault_kind kind,
                        const struct fault_subject *subject)
{
    const struct limit *limit = limit_of(kind, subject);
    cleanup_free char *key = key_of(limit, subject);
    struct spending spent = {
        count_recent(strmap_get(&rules->budgets, key), limit, subject->now_ms) + 1,
        subject->now_ms};
    free(strmap_put(&rules->budgets, key, mem_dup(&spent, sizeof spent)));
}
