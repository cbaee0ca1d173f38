#include "kubelet/eviction/preview.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "kubelet/eviction/eviction.h"

static cJSON *describe(enum eviction_signal signal, int64_t threshold, int64_t available)
{
    /* Whole mebibytes are printed with a unit. */
    int64_t unit = one_of(eviction_resource(signal), "inodes,pids") ? 1 : 1 << 20;
    cleanup_free char *threshold_text = eviction_amount(signal, threshold / unit * unit);
    cleanup_free char *available_text = eviction_amount(signal, available / unit * unit);
    cJSON *item = cJSON_CreateObject();
    json_set_str(item, "condition", pressure_condition(eviction_pressure(signal)));
    json_set_str(item, "threshold", threshold_text);
    json_set_str(item, "available", available_text);
    return item;
}

cJSON *preview_node(struct kubelet *k, const struct node_config *config,
                    const struct node_facts *facts)
{
    cleanup_json cJSON *status = cJSON_CreateObject();
    node_set_facts(status, facts, config);
    cJSON *preview = cJSON_CreateObject();
    json_set(preview, "allocatable", json_dup(json_get(status, "allocatable")));
    cJSON *met = json_ensure_object(preview, "metThresholds");
    struct observation now[SIGNAL_COUNT];
    eviction_observe(k, (uint64_t)facts->pods_memory, now);
    for (size_t i = 0; i < config->eviction->count; i++) {
        const struct threshold *threshold = &config->eviction->items[i];
        const struct observation *seen = &now[threshold->signal];
        int64_t least = threshold_value(threshold, seen->capacity);
        if (seen->known && seen->available < least)
            json_map_set(met, eviction_signal_name(threshold->signal),
                         describe(threshold->signal, least, seen->available));
    }
    return preview;
}
