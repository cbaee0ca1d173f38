/* `skiff floating-address`: the service that holds the floating address on a control plane. */
#include "tools/skiff/machine/floating_address.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/program/component.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/commands/command.h"
#include "tools/skiff/floating/api_health.h"
#include "tools/skiff/floating/supervisor.h"

static bool run(const struct invocation *invocation, struct error **err)
{
    cleanup_machine struct machine machine = {0};
    if (!machine_load(&machine, err)) /* for the setting `timeout` */
        return false;
    struct floating_options options = {invocation_option(invocation, "address"),
                                       invocation_option(invocation, "pool")};
    if (!options.address || !lan_number_of(options.address)) {
        error_setf(err, "--address must be an IPv4 address");
        return false;
    }
    component_init_signals();
    if (!make_directories(FLOATING_DIR, 0700, err) ||
        !thread_start_detached(api_health_run, NULL, err))
        return false;
    pthread_t supervisor;
    if (!thread_start(&supervisor, floating_supervise, &options)) {
        error_setf(err, "cannot start a thread");
        return false;
    }
    component_wait();
    pthread_join(supervisor, NULL);
    _exit(0); /* the other thread may be inside a library that exit() would tear down */
}

const struct command command_floating_address = {
    .name = FLOATING_COMPONENT,
    .usage = "--address IP [--pool RANGE]",
    .summary = "Hold the cluster's floating address with keepalived",
    .description =
        "Runs as the service skiff-floating-address on the control planes, if the setting\n"
        "floatingAddress is given. There is no need to start it by hand.",
    .examples = "journalctl -u skiff-floating-address",
    .options =
        (const struct command_option[]){
            {"address", "IP", "The floating address", NULL},
            {"pool", "RANGE", "The load balancer's addresses, which move with it", NULL},
            {0}},
    .run = run,
};
