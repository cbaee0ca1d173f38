/* kube-scheduler: assigns pods to nodes, one leader at a time. Every replica watches from the
 * start, so a standby takes over with a warm cache. Losing the Lease ends the process at once; an
 * orderly stop finishes the queued bindings before it releases the Lease. */
#include <stdatomic.h>
#include "common/component/component_main.h"
#include "common/component/component_server.h"
#include "common/program/component.h"
#include "common/client/kube_client_bulk.h"
#include "common/client/leader_election.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/json/json_arena.h"
#include "common/program/validate_only.h"
#include "common/program/zpages.h"
#include "common/trace/span_export.h"
#include "common/tls/tls_policy.h"
#include "common/confine/confine.h"
#include "scheduler/options.h"
#include "scheduler/scheduler.h"
#include "scheduler/workers.h"

static struct scheduler *scheduler;
static atomic_bool has_lost, is_leading;

static void on_leading(void *unused)
{
    (void)unused;
    scheduler_run(scheduler);
    atomic_store(&is_leading, true);
}

/* Another replica may lead now, so nothing more may be written. The process exits at once, and
 * starts again as a candidate. */
static void on_lost(void *unused)
{
    (void)unused;
    atomic_store(&has_lost, true);
    component_request_stop();
}

static bool is_ready(void *unused, struct error **why)
{
    (void)unused;
    if (scheduler_synced(scheduler))
        return true;
    error_setf(why, "[-]informer-sync failed: not started yet");
    return false;
}

static struct kube_client *start(const struct config *config, struct error **err)
{
    struct kube_client_config connection;
    if (!kube_client_config_find(config->kubeconfig, &connection, err))
        return NULL;
    struct kube_client *client = component_connect(&connection, "kube-scheduler", err);
    if (!client)
        return NULL;
    kube_client_keep_connections(client, WORKERS_MAX + 2);
    kube_client_limit_handshakes(client);
    span_export_start_client("scheduler", NULL, client);
    scheduler = scheduler_new(client, config);
    zpages_start("kube-scheduler", scheduler_flags, COMPONENT_SERVER_PATHS);
    const struct component_server_options serve = {
        .bind_address = options.bind_address,
        .port = (int)options.port,
        .secure = true,
        .cert_file = options.cert,
        .key_file = options.key,
        .client_ca_file = options.client_ca,
        .client = client,
        .open_paths = options.open_paths,
        .ready = is_ready,
        .has_zpages = true,
    };
    return component_serve(&serve, err) ? client : NULL;
}

static struct leader_election *begin_election(const struct config *config,
                                              struct kube_client *client)
{
    const struct election_config *e = &config->election;
    if (!e->enabled) {
        on_leading(NULL);
        return NULL;
    }
    cleanup_free char *identity = leader_election_identity();
    const struct leader_election_options o = {
        .client = client,
        .ns = e->ns,
        .name = e->name,
        .identity = identity,
        .component = config->profiles[0].name,
        .lease_duration_ms = (int)e->lease_ms,
        .renew_deadline_ms = (int)e->renew_ms,
        .retry_period_ms = (int)e->retry_ms,
        .min_lease_duration_ms = (int)options.min_lease_ms,
        .guards_writes = true,
    };
    return leader_election_start(&o, on_leading, on_lost, NULL);
}

int main(int argc, char **argv)
{
    mem_tune(MEM_CALM);
    json_arena_enable_unless_sanitized();
    if (!confine_component(argv, NULL))
        return 1;
    cleanup_error struct error *err = NULL;
    const struct config *config = options_configure(argc, argv, &err);
    if (!config || !tls_policy_validate(&err)) {
        if (err)
            fprintf(stderr, "Error: %s\n", err->message);
        return err ? 1 : 0;
    }
    if (validate_only)
        return 0;
    component_init_signals();
    struct kube_client *client = start(config, &err);
    /* Watches run from here on. The process ends with _exit(), so that libraries are not shut down
     * under them. */
    if (!client) {
        log_error("Cannot start", "error", error_message(err));
        _exit(1);
    }
    struct leader_election *election = begin_election(config, client);
    component_wait();
    if (atomic_load(&has_lost)) {
        log_error("Leadership lost, ending");
        _exit(1);
    }
    log_info("Stopping");
    if (atomic_load(&is_leading))
        scheduler_stop(scheduler);
    leader_election_release(election);
    span_export_stop();
    _exit(0);
}
