/* kube-scheduler: assigns pods to nodes, one leader at a time. Every replica watches from the
 * start, so a standby takes over with a warm cache. Losing the Lease ends the process at once; an
 * orderly stop finishes the queued bindings before it releases the Lease. */
#include <stdio.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>
#include "common/component.h"
#include "common/leader_election.h"
#include "common/log.h"
#include "common/mem.h"
#include "common/tls_policy.h"
#include "scheduler/scheduler.h"

struct process {
    struct scheduler *scheduler;
    atomic_bool lost, leading;
};

static void on_leading(void *userdata)
{
    struct process *p = userdata;
    scheduler_run(p->scheduler);
    atomic_store(&p->leading, true);
}

/* Another may lead now: nothing more may be written, so the process ends at once and starts again as a
 * candidate. */
static void on_lost(void *userdata)
{
    atomic_store(&((struct process *)userdata)->lost, true);
    component_request_stop();
}

static bool is_ready(void *userdata, struct error **why)
{
    struct process *p = userdata;
    if (scheduler_synced(p->scheduler))
        return true;
    error_setf(why, "[-]informer-sync failed: not started yet");
    return false;
}

int main(int argc, char **argv)
{
    mem_tune(argv, MEM_CALM);
    char *kubeconfig = NULL, *bind_address = mem_strdup("0.0.0.0"), *cert = NULL, *key = NULL,
         *client_ca = NULL;
    char *lease_name = mem_strdup("kube-scheduler"), *lease_ns = mem_strdup("kube-system");
    bool elect = true;
    int64_t port = 10259, lease_ms = 15000, renew_ms = 10000, retry_ms = 2000, unschedulable_ms = 300000;
    const struct flag flags[] = {
        {"kubeconfig", FLAG_STRING, &kubeconfig,
         "Kubeconfig file for connecting to the API server"},
        {"leader-elect", FLAG_BOOL, &elect,
         "Win a leader election before scheduling; required when several schedulers run"},
        {"leader-elect-lease-duration", FLAG_DURATION_MS, &lease_ms,
         "How long other candidates wait before they take over a Lease that is not renewed"},
        {"leader-elect-renew-deadline", FLAG_DURATION_MS, &renew_ms,
         "How long the leader tries to renew its Lease before it exits"},
        {"leader-elect-retry-period", FLAG_DURATION_MS, &retry_ms,
         "Time between attempts to acquire or renew the Lease"},
        {"leader-elect-resource-name", FLAG_STRING, &lease_name,
         "Name of the leader election Lease"},
        {"leader-elect-resource-namespace", FLAG_STRING, &lease_ns,
         "Namespace of the leader election Lease"},
        {"bind-address", FLAG_STRING, &bind_address,
         "IP address for /healthz, /readyz and /metrics"},
        {"secure-port", FLAG_INT, &port,
         "Port for /healthz, /readyz and /metrics; 0 disables it"},
        {"tls-cert-file", FLAG_STRING, &cert,
         "Serving certificate file for --secure-port; by default a self-signed one is generated"},
        {"tls-private-key-file", FLAG_STRING, &key, "Private key file for --tls-cert-file"},
        {"client-ca-file", FLAG_STRING, &client_ca,
         "CA file for verifying clients that read /metrics"},
        {"pod-max-in-unschedulable-pods-duration", FLAG_DURATION_MS, &unschedulable_ms,
         "How long an unschedulable pod waits before it is retried even though nothing changed"},
        TLS_POLICY_FLAGS,
        FLAGS_MEANINGLESS_EVERYWHERE,
        FLAGS_MEANINGLESS_FOR_CLIENTS,
        {NULL, 0, NULL, NULL},
    };
    cleanup_error struct error *err = NULL;
    if (!component_parse_flags(argc, argv, flags, "The Kubernetes scheduler assigns Pods to Nodes.", &err)) {
        if (err)
            fprintf(stderr, "Error: %s\n", err->message);
        return err ? 1 : 0;
    }
    if (!kubeconfig)
        error_setf(&err, "--kubeconfig is required");
    else if (port < 0 || port > 65535)
        error_setf(&err, "--secure-port must be between 0 and 65535");
    else if (lease_ms <= renew_ms || renew_ms <= retry_ms || retry_ms <= 0 || unschedulable_ms <= 0)
        error_setf(&err, "leader election needs lease duration > renew deadline > retry period > 0");
    if (err) {
        fprintf(stderr, "Error: %s\n", err->message);
        return 1;
    }
    component_init_signals();

    struct kube_client_config config;
    struct kube_client *client = NULL;
    if (kube_client_config_load(kubeconfig, &config, &err))
        client = component_connect(&config, "kube-scheduler", &err);
    if (!client) {
        log_error("Cannot start", "error", error_message(err));
        return 1;
    }
    struct process p = {0};
    const struct scheduler_options options = {
        .client = client,
        .scheduler_name = "default-scheduler",
        .queue = {.backoff_initial_ms = 1000,
                  .backoff_max_ms = 10000,
                  .unschedulable_max_ms = (int)unschedulable_ms},
    };
    p.scheduler = scheduler_new(&options);
    const struct component_server_options serve = {
        .bind_address = bind_address,
        .port = (int)port,
        .secure = true,
        .cert_file = cert,
        .key_file = key,
        .client_ca_file = client_ca,
        .client = client,
        .ready = is_ready,
        .userdata = &p,
    };
    if (!component_serve(&serve, &err)) {
        log_error("Cannot start", "error", error_message(err));
        return 1;
    }
    struct leader_election *election = NULL;
    if (elect) {
        cleanup_free char *identity = leader_election_identity();
        const struct leader_election_options o = {
            .client = client,
            .ns = lease_ns,
            .name = lease_name,
            .identity = identity,
                                                  .component = "default-scheduler",
            .lease_duration_ms = (int)lease_ms,
            .renew_deadline_ms = (int)renew_ms,
            .retry_period_ms = (int)retry_ms,
        };
        election = leader_election_start(&o, on_leading, on_lost, &p);
    } else {
        on_leading(&p);
    }
    component_wait();
    if (atomic_load(&p.lost)) {
        log_error("Leadership lost, ending");
        _exit(1);
    }
    log_info("Stopping");
    if (atomic_load(&p.leading))
        scheduler_stop(p.scheduler);
    leader_election_release(election);
    /* Watches still run; libraries must not be taken down under them. */
    _exit(0);
}
