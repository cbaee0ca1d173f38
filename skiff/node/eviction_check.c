#include "skiff/node/eviction_check.h"
#include <inttypes.h>
#include "common/api/quantity.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "skiff/base/files.h"
#include "skiff/node/components.h"
#include "skiff/node/disk_space.h"

static int64_t memory_figure(const char *name)
{
    cleanup_free char *figures = file_text("/proc/meminfo");
    const char *line = figures ? strstr(figures, name) : NULL;
    return line ? strtoll(line + strlen(name), NULL, 10) << 10 : 0;
}

/* Its size is 0 if it is unknown. */
static struct free_room room_for(const struct machine *machine, const char *threshold)
{
    if (text_after(threshold, "memory.available<"))
        return (struct free_room){memory_figure("MemAvailable:"), memory_figure("MemTotal:")};
    if (text_after(threshold, "nodefs.available<"))
        return disk_space_measure(machine, DISK_PODS);
    if (text_after(threshold, "imagefs.available<"))
        return disk_space_measure(machine, DISK_IMAGES);
    return (struct free_room){0};
}

static bool check_threshold(const struct machine *machine, const char *threshold,
                            struct error **err)
{
    struct free_room room = room_for(machine, threshold);
    if (!room.size)
        return true;
    const char *amount = strchr(threshold, '<') + 1;
    double least = strchr(amount, '%') ? strtod(amount, NULL) / 100 * (double)room.size
                                       : (double)quantity_text_value(amount);
    if ((double)room.available >= least)
        return true;
    error_setf(err, "only %" PRId64 " MB are free, so the threshold %s would evict pods at once",
               room.available >> 20, threshold);
    return false;
}

bool eviction_check(const struct machine *machine, struct error **err)
{
    static const char *const flags[] = {"eviction-hard", "eviction-soft"};
    for (size_t i = 0; i < ARRAY_LEN(flags) && machine_runs_pods(machine); i++) {
        cleanup_free char *value = component_flag(component_named("kubelet"), machine, flags[i]);
        cleanup_json cJSON *thresholds = json_split_commas(value);
        const cJSON *threshold;
        cJSON_ArrayForEach (threshold, thresholds)
            if (!check_threshold(machine, threshold->valuestring, err))
                return false;
    }
    return true;
}
