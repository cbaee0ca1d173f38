#include "scheduler/options.h"
#include <string.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/client/leader_election.h"
#include "common/component/component_server.h"
#include "common/program/features.h"
#include "common/program/validate_only.h"
#include "common/tls/tls_policy.h"
#include "common/trace/span_export.h"
#include "scheduler/scheduler.h"

struct scheduler_options options = {.elect = true,
                                    .port = 10259,
                                    .lease_ms = 15000,
                                    .renew_ms = 10000,
                                    .retry_ms = 2000,
                                    .unschedulable_ms = 300000};

const struct flag scheduler_flags[] = {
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
    else if (options.unschedulable_ms <= 0)
        error_setf(err, "--pod-max-in-unschedulable-pods-duration must be positive");
    else
        return leader_election_check_times(e->lease_ms, e->renew_ms, e->retry_ms, err) &&
               leader_election_check_min_lease(options.min_lease_ms, e->lease_ms, err);
    return false;
}

struct config *options_configure(int argc, char **argv, struct error **err)
{
    options.bind_address = mem_strdup("0.0.0.0");
    options.lock = mem_strdup("leases");
    options.lease_name = mem_strdup("kube-scheduler");
    options.lease_ns = mem_strdup("kube-system");
    if (!component_parse_flags(argc, argv, scheduler_flags,
                               "The Kubernetes scheduler assigns Pods to Nodes.", err) ||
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
