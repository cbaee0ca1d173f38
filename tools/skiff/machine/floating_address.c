#include "tools/skiff/machine/floating_address.h"
#include <string.h>
#include "common/base/mem.h"

const char *floating_address(const struct machine *machine)
{
    return settings_text(machine->settings, "floatingAddress");
}

bool floating_address_runs_on(const struct machine *machine)
{
    return machine_is_control_plane(machine) && *floating_address(machine);
}

char *floating_address_pool(const struct machine *machine)
{
    if (!*floating_address(machine) || !settings_bool(machine->settings, "addons.loadBalancer"))
        return NULL;
    cleanup_json cJSON *ranges = settings_split(machine->settings, "networking.loadBalancerSubnet");
    const cJSON *range;
    cJSON_ArrayForEach (range, ranges)
        if (!strchr(range->valuestring, ':'))
            return mem_strdup(range->valuestring);
    return NULL;
}

cJSON *floating_address_list(const char *address, const char *pool, const struct lan *lan)
{
    cJSON *list = cJSON_CreateArray();
    json_append_str(list, address);
    struct address start;
    uint8_t prefix;
    char text[ADDRESS_TEXT_MAX];
    if (!pool || !address_parse_cidr(pool, &start, &prefix) || start.family != AF_INET)
        return list;
    uint64_t first = lan_number_of(address_text(&start, text));
    uint64_t size = 1ULL << (32 - prefix), unused = size > 2; /* at each end */
    for (uint64_t number = first + unused; number < first + size - unused; number++)
        if (number > lan->first && number < lan->last)
            json_append_str(list, lan_text_of((uint32_t)number, text));
    return list;
}
