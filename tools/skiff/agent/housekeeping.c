#include "common/linux/clock_jump.h"
#include "common/program/component.h"
#include "common/base/log.h"
#include "common/base/timefmt.h"
#include "tools/skiff/agent/image_directory.h"
#include "tools/skiff/agent/reserve.h"
#include "tools/skiff/agent/tasks.h"

/* Between two steps of the reserve, the kubelet checks its thresholds at least once. */
enum { PERIOD_MS = 2000, RELEASE_GAP_MS = 10000 };

void *housekeeping_run(void *unused)
{
    struct machine machine = {0};
    bool keeps_reserve = machine_load(&machine, NULL) && machine_uses_systemd(&machine) &&
                         machine_runs_pods(&machine);
    machine_clear(&machine);
    struct clock_watch clock = {0};
    for (int64_t next_step_ms = 0; !component_stopping();
         time_sleep_ms(time_until_tick_ms(PERIOD_MS))) {
        if (clock_has_jumped(&clock)) {
            log_info("The clock was set; checking the certificates");
            maintenance_wake(true);
        }
        image_directory_start_if_present();
        if (keeps_reserve && time_monotonic_ms() >= next_step_ms && reserve_adjust(RESERVE_FILE))
            next_step_ms = time_monotonic_ms() + RELEASE_GAP_MS;
    }
    return unused;
}
