/* Faults are dealt like cards: each kind comes once before any comes again, and each workload has
 * its turn. Killing a pod is quick, so a deck has that card for several workloads.
 * A rolling restart follows each deck, so that the other faults are those that the same seed gives
 * in releases without that kind. */
#include "tools/skiff/chaos/plan.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/testing/rule_file.h"
#include "tools/skiff/chaos/rules.h"

enum { POD_KILLS_MAX = 4, DECK_MAX = 6 + POD_KILLS_MAX };

struct card {
    const char *kind;
    uint64_t turn;  /* how many of its kind were dealt before */
    uint64_t index; /* how many cards of the decks were dealt before */
};

cJSON *chaos_kinds_parse(const char *list)
{
    cleanup_json cJSON *words = rule_file_split(list), *all = json_split_commas(CHAOS_KINDS);
    const cJSON *word, *kind;
    cJSON_ArrayForEach (word, words)
        if (!one_of(word->valuestring, CHAOS_KINDS ",kill,pause,all"))
            return NULL;
    cJSON *kinds = words->child ? cJSON_CreateArray() : NULL;
    cJSON_ArrayForEach (kind, all)
        cJSON_ArrayForEach (word, words)
            if ((same_text(word->valuestring, "all") ||
                 text_after(kind->valuestring, word->valuestring)) &&
                !json_has_str(kinds, kind->valuestring))
                json_append_str(kinds, kind->valuestring);
    return kinds;
}

static bool deal(const struct chaos_plan *plan, uint64_t index, struct card *card)
{
    struct card deck[DECK_MAX];
    uint64_t size = 0, workloads = (uint64_t)cJSON_GetArraySize(plan->workloads);
    uint64_t kills = workloads < POD_KILLS_MAX ? workloads : POD_KILLS_MAX;
    const cJSON *kind;
    cJSON_ArrayForEach (kind, plan->kinds) {
        if (same_text(kind->valuestring, "restart"))
            continue;
        bool needs_pods = one_of(kind->valuestring, "pause-pod,drain");
        uint64_t copies =
            same_text(kind->valuestring, "kill-pod") ? kills : !needs_pods || workloads;
        for (uint64_t i = 0; i < copies; i++)
            deck[size++] = (struct card){.kind = kind->valuestring, .turn = i};
    }
    uint64_t length = size + (workloads && json_has_str(plan->kinds, "restart"));
    if (!length)
        return false;
    uint64_t round = index / length, place = index % length;
    if (place >= size) {
        *card = (struct card){.kind = "restart", .turn = round};
        return true;
    }
    for (uint64_t i = size - 1; i > 0; i--) {
        uint64_t other = fault_scramble(fault_scramble(plan->seed, round), i) % (i + 1);
        struct card moved = deck[i];
        deck[i] = deck[other];
        deck[other] = moved;
    }
    *card = deck[place];
    card->index = round * size + place;
    card->turn += round * (same_text(card->kind, "kill-pod") ? kills : 1);
    return true;
}

static const cJSON *pick(const cJSON *items, uint64_t number)
{
    return cJSON_GetArrayItem(items, (int)(number % (uint64_t)cJSON_GetArraySize(items)));
}

static void target_component(const struct chaos_plan *plan, uint64_t random, cJSON *rule)
{
    cleanup_json cJSON *programs =
        json_split_commas("store-leader," CHAOS_CONTROL_PLANE_PROGRAMS "," CHAOS_NODE_PROGRAMS);
    const char *program = pick(programs, fault_scramble(random, 1))->valuestring;
    const cJSON *hosts =
        one_of(program, CHAOS_NODE_PROGRAMS) ? plan->cluster->nodes : plan->cluster->control_planes;
    cleanup_free char *target =
        mem_printf("%s@%s", program, pick(hosts, fault_scramble(random, 2))->valuestring);
    json_set_str(rule, "target", same_text(program, "store-leader") ? program : target);
}

static void target_workload(const struct chaos_plan *plan, const struct card *card, uint64_t random,
                            cJSON *rule)
{
    uint64_t first = fault_scramble(plan->seed, text_hash(TEXT_HASH_START, card->kind)) >> 1;
    const cJSON *workload = pick(plan->workloads, first + card->turn);
    json_set_str(rule, "target", workload->string);
    if (!same_text(card->kind, "restart"))
        json_set_nonzero(
            rule, "replica",
            (int64_t)(fault_scramble(random, 3) % (uint64_t)json_number_int(workload)));
}

cJSON *chaos_plan_rule(const struct chaos_plan *plan, uint64_t index)
{
    struct card card;
    if (!deal(plan, index, &card))
        return NULL;
    uint64_t random = fault_scramble(~plan->seed, card.index);
    bool is_host_fault = one_of(card.kind, "power-off,partition");
    cJSON *rule = cJSON_CreateObject();
    json_set_str(rule, "fault",
                 text_after(card.kind, "kill")    ? "kill"
                 : text_after(card.kind, "pause") ? "pause"
                                                  : card.kind);
    if (strstr(card.kind, "-component"))
        target_component(plan, random, rule);
    else if (is_host_fault && (!plan->workloads->child || fault_scramble(random, 4) % 4 == 0))
        json_set_str(rule, "target", pick(plan->cluster->hosts, random)->valuestring);
    else
        target_workload(plan, &card, random, rule);
    if (is_host_fault && plan->has_long_faults && fault_scramble(random, 5) % 3 == 0)
        json_set_str(rule, "for", "70s");
    return rule;
}
