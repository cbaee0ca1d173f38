#include "tools/skiff/commands/restart.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "tools/skiff/agent/relocation.h"
#include "tools/skiff/cluster/runtime_classes.h"
#include "tools/skiff/cluster/store.h"
#include "tools/skiff/cluster/worker_credentials.h"
#include "tools/skiff/machine/address.h"
#include "tools/skiff/node/services.h"

static bool request_certificates(struct machine *machine, struct error **err)
{
    if (worker_credentials_ensure(machine, false, time_now_seconds(), err))
        return true;
    error_wrap(err, "`skiff status` says whether the agent can renew this worker's certificates");
    return false;
}
static const struct step step_request_certificates = {"Check the certificates",
                                                      request_certificates, machine_is_worker};

static bool adopt_address(struct machine *machine, struct error **err)
{
    cleanup_free char *address = address_wanted(machine, false, false);
    return !address || relocation_adopt(machine, address, err);
}
static const struct step step_adopt_address = {"Check the address", adopt_address, NULL};

static bool start_agent(struct machine *machine, struct error **err)
{
    return services_start(machine, "agent", err);
}
static const struct step step_start_agent = {"Start the agent", start_agent, NULL};

static bool lacks_other_machines(const struct machine *machine)
{
    if (machine_is_worker(machine))
        return true;
    cleanup_free char *url = store_client_url(machine, NULL);
    return !store_is_healthy(machine, url, NULL);
}

bool restart_outdated(struct machine *machine, bool dry_run, struct error **err)
{
    cleanup_json cJSON *options = cJSON_CreateObject();
    cleanup_free char *timeout = mem_printf("%lldms", (long long)machine->timeout_ms);
    json_set_str(options, "timeout", timeout);
    if (dry_run)
        json_set_str(options, "dry-run", "true");
    const struct invocation invocation = {.options = options};
    /* The node's own services come first: they must not wait for an API that may be down. */
    if (!steps_run(STEPS(&step_adopt_address, &step_sign_certificates, &step_stop_pods,
                         &step_install_services, &step_start_runtime, &step_start_node,
                         &step_start_agent),
                   machine, &invocation, err))
        return false;
    if (steps_run(STEPS(&step_start_control_plane, &step_request_certificates,
                        &step_wait_for_floating_address, &step_apply_bootstrap_objects,
                        &step_apply_addons),
                  machine, &invocation, err)) {
        if (!dry_run)
            runtime_classes_sync(machine, NULL); /* the agent retries, and reports a failure */
        return true;
    }
    if (err && *err && lacks_other_machines(machine))
        error_set_reason(*err, RESTART_API_IS_DOWN);
    return false;
}
