#include "tools/skiff/chaos/chaos.h"
#include <stdio.h>
#include "common/base/timefmt.h"

enum { POLL_MS = 200 };

void injection_clear(struct injection *injection)
{
    forced_stops_free(injection->forced_stops);
    buf_free(&injection->obstacle);
    cJSON_Delete(injection->actions);
    cJSON_Delete(injection->removed);
}

void chaos_start_command(struct chaos *chaos)
{
    if (!*chaos->command.words || chaos->command_status || chaos->command.interrupted_by)
        return;
    fflush(stdout);
    cleanup_error struct error *err = NULL;
    int status = user_command_start(&chaos->command, &err);
    if (status == STATUS_RUNNING)
        return;
    fprintf(stderr, "skiff: %s\n", error_message(err));
    chaos->command_status = status;
}

static void poll_command(struct chaos *chaos, int64_t timeout_ms)
{
    int status = user_command_wait(&chaos->command, timeout_ms);
    if (status != STATUS_RUNNING)
        chaos->command_status = status;
}

bool chaos_wait(struct chaos *chaos, int64_t duration_ms)
{
    fflush(stdout);
    int64_t end_ms = time_monotonic_ms() + duration_ms, left_ms = duration_ms;
    do {
        if (chaos->repeats_command && !chaos->command.pid &&
            time_monotonic_ms() - chaos->command.began_ms >= POLL_MS)
            chaos_start_command(chaos);
        poll_command(chaos, left_ms < POLL_MS ? left_ms : POLL_MS);
        left_ms = end_ms - time_monotonic_ms();
    } while (left_ms > 0 && !chaos->command.interrupted_by);
    return !chaos->command.interrupted_by;
}

void chaos_finish_command(struct chaos *chaos)
{
    chaos->repeats_command = false;
    while (chaos->command.pid)
        poll_command(chaos, POLL_MS);
}
