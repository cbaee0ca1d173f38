/* There is no shared stream of random numbers, whose order would depend on timing. A rule counts
 * its matches for each client and object, and a decision is a hash of the seed, the rule's
 * position, that client and object, and the count. */
#include <fnmatch.h>
#include <inttypes.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/testing/fault_rules.h"

enum { DELAY_MIN_MS = 100, DELAY_SPREAD_MS = 900 };

/* SplitMix64's output function. */
static uint64_t scramble(uint64_t hash, uint64_t value)
{
    uint64_t x = hash + (value + 1) * UINT64_C(0x9e3779b97f4a7c15);
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}

static bool selects(const struct fault_rule *rule, const char *selector, const char *value)
{
    const cJSON *patterns = json_get(rule->fields, selector), *pattern;
    cJSON_ArrayForEach (pattern, patterns)
        if (fnmatch(pattern->valuestring, value, 0) == 0)
            return true;
    return !patterns;
}

/* Skiff's own components get faults only from a rule that names clients. */
static bool selects_client(const struct fault_rule *rule, const struct fault_subject *subject,
                           bool in_mix)
{
    if (json_get(rule->fields, "clients"))
        return selects(rule, "clients", subject->program) ||
               selects(rule, "clients", subject->user);
    return in_mix || !(rule->kind || rule->mix) ||
           !one_of(subject->user, FAULT_COMPONENT_USER ",system:kube-controller-manager");
}

static bool selects_request(const struct fault_rule *rule, const struct fault_subject *subject)
{
    const char *slash = *subject->subresource ? "/" : "";
    cleanup_free char *plain = mem_printf("%s%s%s", subject->resource, slash, subject->subresource);
    cleanup_free char *qualified =
        mem_printf("%s.%s%s%s", subject->resource, subject->group, slash, subject->subresource);
    return (selects(rule, "resources", plain) || selects(rule, "resources", qualified)) &&
           selects(rule, "verbs", subject->verb) && selects(rule, "namespaces", subject->ns) &&
           selects(rule, "names", subject->name) && selects(rule, "events", subject->event) &&
           json_bool(rule->fields, "owned", subject->is_owned) == subject->is_owned;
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
        return !one_of(subject->verb, "get,list,watch");
    return kind != FAULT_SLOW || !same_text(subject->verb, "watch");
}

/* With a rate, each verb has its own count, so that polling an object does not move the faults of
 * its writes. */
static uint64_t identify(const struct fault_rule *rule, const struct fault_subject *subject)
{
    const char *const parts[] = {subject->program,
                                 subject->user,
                                 subject->group,
                                 subject->resource,
                                 subject->ns,
                                 subject->name,
                                 subject->selection,
                                 rule->nth ? "" : subject->verb,
                                 rule->nth ? "" : subject->subresource,
                                 rule->nth ? "" : subject->event};
    uint64_t hash = 0;
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        hash = scramble(hash, text_hash(TEXT_HASH_START, parts[i]));
    return hash;
}

static struct fault draw(struct fault_rule *rule, uint64_t seed, double share,
                         const struct fault_subject *subject)
{
    char key[17];
    uint64_t identity = identify(rule, subject);
    snprintf(key, sizeof key, "%" PRIx64, identity);
    int64_t count = strmap_count(&rule->counts, key, 1);
    uint64_t random = scramble(scramble(seed, identity), (uint64_t)count);
    if (rule->nth ? count != rule->nth : (double)(random >> 11) / 0x1p53 >= rule->rate * share)
        return (struct fault){0};
    return (struct fault){rule->kind,
                          rule->delay_ms >= 0 ? rule->delay_ms
                                              : DELAY_MIN_MS + (int64_t)(random % DELAY_SPREAD_MS),
                          count};
}

/* The rules after the first that fires still count the request. `parent` names this mix, or is
 * NULL. */
static struct fault choose(struct fault_rules *rules, uint64_t seed,
                           const struct fault_rule *parent, const struct fault_subject *subject)
{
    struct fault chosen = {0};
    for (size_t i = 0; i < rules->count; i++) {
        struct fault_rule *rule = &rules->items[i];
        if (!can_happen(rule->kind, subject) || !selects_client(rule, subject, parent) ||
            !selects_request(rule, subject))
            continue;
        if (!rule->kind && !rule->mix)
            break;
        struct fault fault =
            rule->mix ? choose(rule->mix, scramble(seed, i), rule, subject)
                      : draw(rule, scramble(seed, i), parent ? parent->rate : 1, subject);
        if (!chosen.kind)
            chosen = fault;
    }
    return chosen;
}

struct fault fault_choose(struct fault_rules *rules, uint64_t seed,
                          const struct fault_subject *subject)
{
    return choose(rules, seed, NULL, subject);
}

static bool restart_affects(const struct fault_rules *rules, const struct fault_subject *subject,
                            bool in_mix)
{
    for (const struct fault_rule *rule = rules->items; rule < rules->items + rules->count; rule++) {
        if (!selects_client(rule, subject, in_mix))
            continue;
        if (rule->mix ? restart_affects(rule->mix, subject, true) : rule->kind == FAULT_RESTART)
            return true;
        if (!rule->kind && !rule->mix && selects_request(rule, subject))
            break;
    }
    return false;
}

bool fault_restart_affects(const struct fault_rules *rules, const struct fault_subject *subject)
{
    return restart_affects(rules, subject, false);
}
