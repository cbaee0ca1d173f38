/* There is no shared stream of random numbers, whose order would depend on timing. A rule counts
 * its matches for each client and object, and a decision is a hash of the seed, the rule's
 * position, that client and object, and the count. */
#include <inttypes.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/testing/fault_budget.h"
#include "common/testing/fault_selectors.h"

enum { DELAY_MIN_MS = 100 };

/* One request or event, while its fault is chosen. */
struct choice {
    struct fault_rules *all;
    uint64_t seed;
    const struct fault_subject *subject;
};

bool fault_is_write(const struct fault_subject *subject)
{
    return !one_of(subject->verb, "get,list,watch");
}

static bool can_happen(enum fault_kind kind, const struct fault_subject *subject)
{
    if (!kind)
        return true;
    if (*subject->event || kind >= FAULT_WATCH_END)
        return *subject->event && kind >= FAULT_WATCH_END;
    if (kind == FAULT_CONFLICT)
        return subject->can_conflict;
    if (kind == FAULT_LOST_REPLY)
        return fault_is_write(subject);
    return kind != FAULT_SLOW || !same_text(subject->verb, "watch");
}

/* With a rate, each verb has its own count, so that polling an object does not move the faults of
 * its writes. */
static uint64_t identify(const struct fault_subject *subject, bool by_verb)
{
    const char *const parts[] = {subject->program,
                                 subject->user,
                                 subject->group,
                                 subject->resource,
                                 subject->ns,
                                 subject->name,
                                 subject->selection,
                                 by_verb ? subject->verb : "",
                                 by_verb ? subject->subresource : "",
                                 by_verb ? subject->event : ""};
    uint64_t hash = 0;
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        hash = fault_scramble(hash, text_hash(TEXT_HASH_START, parts[i]));
    return hash;
}

static int64_t count_up(struct strmap *counts, uint64_t identity)
{
    char key[17];
    snprintf(key, sizeof key, "%" PRIx64, identity);
    return strmap_count(counts, key, 1);
}

/* How many stale writes a client sends depends on timing, so they are not counted. */
static struct fault draw(const struct choice *choice, struct fault_rule *rule, uint64_t seed,
                         const struct fault_rule *parent)
{
    if (choice->subject->is_stale && (rule->nth || rule->rate < 1))
        return (struct fault){0};
    uint64_t identity = identify(choice->subject, !rule->nth);
    int64_t count = count_up(&rule->counts, identity);
    uint64_t random = fault_scramble(fault_scramble(seed, identity), (uint64_t)count);
    double rate = rule->rate * (parent ? parent->rate : 1), point = (double)(random >> 11) / 0x1p53;
    if (rule->nth ? count != rule->nth : point >= rate)
        return (struct fault){0};
    if (parent &&
        point >= rate * fault_budget_share(choice->all, choice->seed, rule->kind, choice->subject))
        return (struct fault){0};
    int64_t chosen_ms =
        DELAY_MIN_MS + (int64_t)(random % (FAULT_DELAY_USUAL_MAX_MS - DELAY_MIN_MS));
    return (struct fault){.kind = rule->kind,
                          .delay_ms = rule->delay_ms >= 0 ? rule->delay_ms : chosen_ms};
}

/* The rules after the first that fires still count the request. `parent` names this mix, or is
 * NULL. */
static struct fault choose(const struct choice *choice, struct fault_rules *rules, uint64_t seed,
                           const struct fault_rule *parent)
{
    struct fault chosen = {0};
    for (size_t i = 0; i < rules->count; i++) {
        struct fault_rule *rule = &rules->items[i];
        if (!can_happen(rule->kind, choice->subject) ||
            !fault_selects_client(rule, choice->subject, parent) ||
            !fault_selects_request(rule, choice->subject))
            continue;
        rule->has_matched = true;
        if (!rule->kind && !rule->mix)
            break;
        struct fault fault = rule->mix ? choose(choice, rule->mix, fault_scramble(seed, i), rule)
                                       : draw(choice, rule, fault_scramble(seed, i), parent);
        if (!chosen.kind) {
            chosen = fault;
            chosen.rule = i;
        }
    }
    return chosen;
}

struct fault fault_choose(struct fault_rules *rules, uint64_t seed,
                          const struct fault_subject *subject)
{
    struct fault fault = choose(&(struct choice){rules, seed, subject}, rules, seed, NULL);
    if (fault.kind && rules->items[fault.rule].mix)
        fault_budget_spend(rules, fault.kind, subject);
    if (subject->is_stale)
        return fault;
    uint64_t identity = identify(subject, true);
    fault.count = count_up(&rules->counts, identity);
    int64_t conditional = subject->can_conflict ? count_up(&rules->counts, ~identity) : 0;
    if (fault.kind == FAULT_CONFLICT)
        fault.count = conditional;
    const cJSON *change;
    cJSON_ArrayForEach (change, subject->changes) {
        int64_t count = count_up(&rules->counts, text_hash(identity, change->valuestring));
        if (change == subject->changes->child)
            fault.change_count = count;
    }
    return fault;
}

static bool restart_affects(const struct fault_rules *rules, const struct fault_subject *subject,
                            bool in_mix)
{
    for (const struct fault_rule *rule = rules->items; rule < rules->items + rules->count; rule++) {
        if (!fault_selects_client(rule, subject, in_mix))
            continue;
        if (rule->mix ? restart_affects(rule->mix, subject, true) : rule->kind == FAULT_RESTART)
            return true;
        if (!rule->kind && !rule->mix && fault_selects_request(rule, subject))
            break;
    }
    return false;
}

bool fault_restart_affects(const struct fault_rules *rules, const struct fault_subject *subject)
{
    return restart_affects(rules, subject, false);
}
