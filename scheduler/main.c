/* kube-scheduler: assigns pods to nodes, one leader at a time. Every replica watches from the
 * start, so a standby takes over with a warm cache. Losing the Lease ends the process at once; an
 * orderly stop finishes the queued bindings before it releases the Lease. */
#include <stdatomic.h>
#include <string.h>
#include "common/component/component_main.h"
#include "common/component/component_server.h"
#include "common/program/component.h"
#include "common/client/kube_client_bulk.h"
#include "common/client/leader_election.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/json/json_arena.h"
#include "common/program/features.h"
#include "common/program/validate_only.h"
#include "common/program/zpages.h"
#include "common/trace/span_export.h"
#include "common/tls/tls_policy.h"
#include "common/confine/confine.h"
#include "scheduler/scheduler.h"
#include "scheduler/workers.h"

/* The flags, with their defaults. */
static struct {
    char *config, *kubeconfig, *bind_address, *cert, *key, *client_ca, *open_paths,
        *authorization_kubeconfig;
    char *lease_name, *lease_ns, *lock;
    bool elect, only_check;
    int64_t port, lease_ms, min_lease_ms, renew_ms, retry_ms, unschedulable_ms;
} options = {.elect = true,
             .port = 10259,
             .lease_ms = 15000,
             .renew_ms = 10000,
             .retry_ms = 2000,
             .unschedulable_ms = 300000};

static const struct flag flags[] = {
    {"config", FLAG_STRING, &options.config,
     "KubeSchedulerConfiguration file with profiles, plugin arguments and extenders"},
    {"check-config", FLAG_BOOL, &options.only_check, "Check the file of --config and exit"},
    {"kubeconfig", FLAG_STRING, &options.kubeconfig,
     "Kubeconfig file for connecting to the API server, unless --config names one"},
    {"leader-elect", FLAG_BOOL, &options.elect,
     "Win a leader election before scheduling; required when several schedulers run"},
    {"leader-elect-lease-duration", FLAG_DURATION_MS, &options.lease_ms,
     "How long other candidates wait before they take over a Lease that is not renewed"},
    FLAG_MIN_LEASE_DURATION(&options.min_lease_ms),
    {"leader-elect-renew-deadline", FLAG_DURATION_MS, &options.renew_ms,
     "How long the leader tries to renew its Lease before it exits"},
    {"leader-elect-retry-period", FLAG_DURATION_MS, &options.retry_ms,
     "Time between attempts to acquire or renew the Lease"},
    {"leader-elect-resource-lock", FLAG_STRING, &options.lock,
     "Kind of the leader election lock; only leases is supported"},
    {"leader-elect-resource-name", FLAG_STRING, &options.lease_name,
     "Name of the leader election Lease"},
    {"leader-elect-resource-namespace", FLAG_STRING, &options.lease_ns,
     "Namespace of the leader election Lease"},
    {"bind-address", FLAG_STRING, &options.bind_address,
     "IP address for /healthz, /readyz and /metrics"},
    {"secure-port", FLAG_INT, &options.port,
     "Port for /healthz, /readyz and /metrics; 0 disables it"},
    {"tls-cert-file", FLAG_STRING, &options.cert,
     "Serving certificate file for --secure-port; by default a self-signed one is generated"},
    {"tls-private-key-file", FLAG_STRING, &options.key, "Private key file for --tls-cert-file"},
    {"client-ca-file", FLAG_STRING, &options.client_ca,
     "CA file for verifying clients that read /metrics"},
    FLAG_OPEN_PATHS(&options.open_paths),
    FLAG_AUTHORIZATION_KUBECONFIG(&options.authorization_kubeconfig),
    {"pod-max-in-unschedulable-pods-duration", FLAG_DURATION_MS, &options.unschedulable_ms,
     "How long an unschedulable pod waits before it is retried even though nothing changed"},
    FLAG_FLOW,
    FLAG_VALIDATE_ONLY,
    TLS_POLICY_FLAGS,
    FEATURE_FLAGS,
    FLAGS_IGNORED_EVERYWHERE,
    FLAGS_IGNORED_FOR_CLIENTS,
    {"write-config-to", FLAG_HARMLESS, NULL, NULL},
    {NULL, 0, NULL, NULL},
};

static struct scheduler *scheduler;
static atomic_bool has_lost, is_leading;

/* --- configuration --- */

static struct config *read_config(struct error **err)
{
    if (!options.config || !*options.config)
        return config_parse(NULL, 0, err);
    cleanup_buf struct buf text = {0};
    if (!buf_read_file(&text, options.config, err))
        return NULL;
    struct config *config = config_parse(buf_str(&text), text.len, err);
    if (config && (options.only_check || config_connect_extenders(config, err)))
        return config;
    error_wrap(err, "%s", options.config);
    config_free(config);
    return NULL;
}

/* As in kube-scheduler, leader election flags win over the file. */
static void apply_flags(struct config *config, int argc, char **argv)
{
    struct election_config *e = &config->election;
    if (component_flag_given(argc, argv, "leader-elect"))
        e->enabled = options.elect;
    if (component_flag_given(argc, argv, "leader-elect-lease-duration"))
        e->lease_ms = options.lease_ms;
    if (component_flag_given(argc, argv, "leader-elect-renew-deadline"))
        e->renew_ms = options.renew_ms;
    if (component_flag_given(argc, argv, "leader-elect-retry-period"))
        e->retry_ms = options.retry_ms;
    if (component_flag_given(argc, argv, "leader-elect-resource-name"))
        e->name = options.lease_name;
    if (component_flag_given(argc, argv, "leader-elect-resource-namespace"))
        e->ns = options.lease_ns;
    if (!*config->kubeconfig && options.kubeconfig)
        config->kubeconfig = options.kubeconfig;
    config->queue.unschedulable_max_ms = options.unschedulable_ms;
}

static bool check_settings(const struct config *config, struct error **err)
{
    const struct election_config *e = &config->election;
    if (!options.only_check && !*config->kubeconfig && !getenv("KUBERNETES_SERVICE_HOST"))
        error_setf(err, "--kubeconfig is required");
    else if (options.port < 0 || options.port > 65535)
        error_setf(err, "--secure-port must be between 0 and 65535");
    else if (strcmp(options.lock, "leases") != 0)
        error_setf(err, "--leader-elect-resource-lock must be leases");
    else if (e->lease_ms <= e->renew_ms || e->renew_ms <= e->retry_ms || e->retry_ms <= 0)
        error_setf(err, "leader election needs lease duration > renew deadline > retry period > 0");
    else if (options.unschedulable_ms <= 0)
        error_setf(err, "--pod-max-in-unschedulable-pods-duration must be positive");
    else
        return leader_election_check_min_lease(options.min_lease_ms, e->lease_ms, err);
    return false;
}

/* NULL without an error after --help and --check-config. */
static struct config *configure(int argc, char **argv, struct error **err)
{
    options.bind_address = mem_strdup("0.0.0.0");
    options.lock = mem_strdup("leases");
    options.lease_name = mem_strdup("kube-scheduler");
    options.lease_ns = mem_strdup("kube-system");
    if (!component_parse_flags(argc, argv, flags, "The Kubernetes scheduler assigns Pods to Nodes.",
                               err) ||
        !features_configure(err))
        return NULL;
    struct config *config = read_config(err);
    if (!config)
        return NULL;
    if (config->without_effect.len)
        log_info("These settings have no effect here", "settings", config->without_effect.data);
    apply_flags(config, argc, argv);
    if (check_settings(config, err) && !options.only_check)
        return config;
    config_free(config);
    return NULL;
}

/* --- running --- */

static void on_leading(void *unused)
{
    (void)unused;
    scheduler_run(scheduler);
    atomic_store(&is_leading, true);
}

/* Another may lead now, so nothing more may be written. The process exits at once, and starts again
 * as a candidate. */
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
    span_export_start_client("scheduler", NULL, client);
    scheduler = scheduler_new(client, config);
    zpages_start("kube-scheduler", flags, COMPONENT_SERVER_PATHS);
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
    const struct config *config = configure(argc, argv, &err);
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
