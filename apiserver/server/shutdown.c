/* Calls to webhooks are not cancelled, because one that fails may count as consent
 * (failurePolicy: Ignore). Their requests are abandoned with the process instead. */
#include "apiserver/server/shutdown.h"
#include "apiserver/tracing/writes.h"
#include "common/base/log.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

/* Together they are below the 30 seconds after which systemd and the kubelet kill a process. */
enum { REQUESTS_MS = 15000, RECORDS_MS = 5000 };

struct step {
    void (*run)(struct api_server *server);
    struct api_server *server;
    sem_t finished;
};

static void *run_step(void *argument)
{
    struct step *step = argument;
    step->run(step->server);
    sem_post(&step->finished);
    return NULL;
}

/* The step must outlive its thread, which may never end. */
static bool run_within(struct step *step, int64_t limit_ms)
{
    int64_t deadline_ms = time_monotonic_ms() + limit_ms;
    sem_init(&step->finished, 0, 0);
    if (!thread_start_detached(run_step, step, NULL))
        run_step(step);
    struct timespec at = {.tv_sec = deadline_ms / 1000, .tv_nsec = deadline_ms % 1000 * 1000000};
    while (sem_clockwait(&step->finished, CLOCK_MONOTONIC, &at) != 0)
        if (errno != EINTR)
            return false;
    return true;
}

static void flush_audit(struct api_server *server)
{
    (void)server;
    audit_flush();
}

static void stop_recording(struct api_server *server)
{
    (void)server;
    audit_stop();
    tracing_stop();
    write_spans_stop();
}

bool shutdown_run(struct api_server *server)
{
    static struct step requests, records;
    requests = (struct step){.run = server_stop, .server = server};
    bool is_idle = run_within(&requests, REQUESTS_MS);
    if (!is_idle)
        log_warn("Abandoning the requests that are still waiting for a webhook or the store");
    records.run = is_idle ? stop_recording : flush_audit;
    bool is_recorded = run_within(&records, RECORDS_MS);
    if (!is_recorded)
        log_warn("Abandoning the audit events and spans that could not be sent");
    return is_idle && is_recorded;
}
