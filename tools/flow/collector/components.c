/* There is one entry for each component on each host, whatever its instance, so a restart replaces
 * its predecessor. Silence is measured on the monotonic clock. Entries are forgotten after a day,
 * or sooner when the table is full. */
#include "tools/flow/collector/components.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

enum {
    REPORTERS_MAX = 12000,
    ALIVE_MS = 8000, /* an idle component reports every 5 s */
    COUNTED_MS = 10 * 60 * 1000,
    FORGOTTEN_MS = 24 * 3600 * 1000,
    CLOCK_SAMPLES = 8,
    PODS_KEPT = 8,
    USUAL_DELAY_US = 250 * 1000,
    LONGEST_DELAY_US = 5 * 1000 * 1000,
};

struct reporter {
    uint64_t instance, credential;
    int64_t heard_ms, dropped;
    bool has_election, leader, stopped;
    /* Arrival time minus sending time of the last reports: the offset plus some delay. */
    int64_t samples[CLOCK_SAMPLES];
    unsigned sample_count;
    /* The last pods that reported. A removed one is kept, because its last report may come later.
     */
    struct pod {
        uint64_t uid;
        bool removed;
    } pods[PODS_KEPT];
    unsigned pod_count; /* 0 if it does not run in a pod */
};

void components_clear(struct components *components)
{
    strmap_clear(&components->by_place, free);
}

static int64_t silent_ms(const struct reporter *reporter)
{
    return time_monotonic_ms() - reporter->heard_ms;
}

static bool is_alive(const struct reporter *reporter)
{
    return !reporter->stopped && silent_ms(reporter) < ALIVE_MS;
}

static struct pod *find_pod(struct reporter *reporter, uint64_t uid)
{
    for (unsigned i = 0; i < reporter->pod_count && i < PODS_KEPT; i++)
        if (reporter->pods[i].uid == uid)
            return &reporter->pods[i];
    return NULL;
}

static void note_pod(struct reporter *reporter, const char *pod_uid)
{
    uint64_t uid = pod_uid ? text_hash(TEXT_HASH_START, pod_uid) : 0;
    if (!pod_uid)
        reporter->pod_count = 0;
    else if (!find_pod(reporter, uid))
        reporter->pods[reporter->pod_count++ % PODS_KEPT] = (struct pod){.uid = uid};
}

static bool has_left(const struct reporter *reporter)
{
    for (unsigned i = 0; i < reporter->pod_count && i < PODS_KEPT; i++)
        if (!reporter->pods[i].removed)
            return false;
    return reporter->pod_count > 0;
}

/* NULL if the table is full. */
static struct reporter *reporter_of(struct components *components, const cJSON *sign)
{
    cleanup_free char *place =
        mem_printf("%s/%s", json_str_or(sign, "host", ""), json_str_or(sign, "component", ""));
    struct reporter *reporter = strmap_get(&components->by_place, place);
    if (reporter)
        return reporter;
    int64_t limit_ms = components->by_place.count < REPORTERS_MAX ? FORGOTTEN_MS : COUNTED_MS;
    STRMAP_EACH (entry, &components->by_place)
        if (silent_ms(entry->value) > limit_ms)
            free(strmap_remove(&components->by_place, entry->key));
    if (components->by_place.count >= REPORTERS_MAX)
        return NULL;
    reporter = mem_alloc(sizeof *reporter);
    reporter->heard_ms = time_monotonic_ms() - ALIVE_MS;
    strmap_put(&components->by_place, place, reporter);
    return reporter;
}

static int64_t least_sample(const struct reporter *reporter)
{
    int64_t least = INT64_MAX;
    for (unsigned i = 0; i < reporter->sample_count && i < CLOCK_SAMPLES; i++)
        if (reporter->samples[i] < least)
            least = reporter->samples[i];
    return least;
}

/* The report with the least delay gives the best estimate, as in NTP. A small positive one may be
 * delay alone, and correcting it would make clocks that agree look worse. */
int64_t components_clock_offset(struct components *components, const cJSON *sign, int64_t sent,
                                int64_t now)
{
    struct reporter *reporter = sent > 0 ? reporter_of(components, sign) : NULL;
    if (!reporter)
        return 0;
    if (now - sent - LONGEST_DELAY_US > least_sample(reporter)) /* one of the clocks was set */
        reporter->sample_count = 0;
    reporter->samples[reporter->sample_count++ % CLOCK_SAMPLES] = now - sent;
    int64_t offset = least_sample(reporter);
    return offset < 0 || offset > USUAL_DELAY_US ? offset : 0;
}

static void note_drop(struct components *components, const cJSON *sign)
{
    struct drop drop = {.time = json_int(sign, "time", 0)}, *slot = components->drops;
    snprintf(drop.component, sizeof drop.component, "%s", json_str_or(sign, "component", ""));
    snprintf(drop.host, sizeof drop.host, "%s", json_str_or(sign, "host", ""));
    for (struct drop *other = slot; other < components->drops + DROPS_KEPT; other++) {
        bool same =
            same_text(other->component, drop.component) && same_text(other->host, drop.host);
        if (same || other->time < slot->time)
            slot = other;
        if (same)
            break;
    }
    *slot = drop;
}

static uint64_t instance_of(const cJSON *sign)
{
    return text_hash(TEXT_HASH_START, json_str_or(sign, "instance", ""));
}

void components_note(struct components *components, const cJSON *sign)
{
    struct reporter *reporter = reporter_of(components, sign);
    if (!reporter)
        return;
    uint64_t instance = instance_of(sign);
    int64_t dropped = json_int(sign, "dropped", 0);
    int64_t age_ms = (time_now_micros() - json_int(sign, "time", 0)) / 1000;
    int64_t heard_ms = time_monotonic_ms() - (age_ms > 0 ? age_ms : 0);
    if (heard_ms + 1000 < reporter->heard_ms) /* it was held up at another collector */
        return;
    if (instance != reporter->instance)
        reporter->dropped = 0;
    if (dropped > reporter->dropped) {
        note_drop(components, sign);
        reporter->dropped = dropped;
    }
    note_pod(reporter, json_str(sign, "pod"));
    reporter->instance = instance;
    reporter->heard_ms = heard_ms;
    reporter->has_election = json_get(sign, "leader") != NULL;
    reporter->leader = json_bool(sign, "leader", false);
    reporter->stopped = json_bool(sign, "stopping", false);
}

void components_note_removal(struct components *components, const char *pod_uid)
{
    uint64_t uid = text_hash(TEXT_HASH_START, pod_uid);
    STRMAP_EACH (entry, &components->by_place) {
        struct pod *pod = find_pod(entry->value, uid);
        if (pod)
            pod->removed = true;
    }
}

bool components_claim(struct components *components, const cJSON *sign, uint64_t credential)
{
    struct reporter *reporter = reporter_of(components, sign);
    if (!reporter)
        return false;
    bool is_same_process = json_str(sign, "instance") && instance_of(sign) == reporter->instance;
    bool is_taken =
        is_alive(reporter) && reporter->credential && reporter->credential != credential;
    if (is_taken && !is_same_process)
        return false;
    reporter->credential = credential;
    return true;
}

static const char *component_of(const struct strmap_entry *entry)
{
    return strrchr(entry->key, '/') + 1;
}

int components_count(const struct components *components, const char *name)
{
    int count = 0;
    STRMAP_EACH (entry, &components->by_place)
        count += same_text(component_of(entry), name) && silent_ms(entry->value) < COUNTED_MS &&
                 !has_left(entry->value);
    return count;
}

static cJSON *describe(const struct strmap_entry *entry)
{
    const struct reporter *reporter = entry->value;
    cJSON *component = cJSON_CreateObject();
    json_set_str(component, "name", component_of(entry));
    json_set_bool(component, "alive", is_alive(reporter));
    if (reporter->has_election)
        json_set_bool(component, "leader", reporter->leader && is_alive(reporter));
    json_set_int(component, "silentMs", silent_ms(reporter));
    json_set_int(component, "dropped", reporter->dropped);
    return component;
}

cJSON *components_by_host(const struct components *components)
{
    cleanup_free const char **places = mem_alloc((components->by_place.count + 1) * sizeof *places);
    size_t count = 0;
    STRMAP_EACH (entry, &components->by_place)
        if (!has_left(entry->value))
            places[count++] = entry->key;
    array_sort(places, count, sizeof *places, text_compare);
    cJSON *hosts = cJSON_CreateArray(), *host = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct strmap_entry *entry = strmap_find(&components->by_place, places[i]);
        cleanup_free char *name =
            mem_strndup(entry->key, (size_t)(component_of(entry) - entry->key - 1));
        if (!host || !same_text(json_str(host, "name"), name)) {
            cJSON_AddItemToArray(hosts, host = cJSON_CreateObject());
            json_set_str(host, "name", name);
        }
        cJSON_AddItemToArray(json_ensure_array(host, "components"), describe(entry));
    }
    return hosts;
}
