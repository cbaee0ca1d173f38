/* controller-manager: runs all controllers while it leads (Lease kube-controller-manager in
 * kube-system); a standby starts no informers. On a signal the workers finish before the Lease is
 * given up. When leadership is lost the process exits at once, since another may lead by then. */
#include <math.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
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
#include "controller-manager/controllers.h"
#include "controller-manager/framework/accounts.h"
#include "controller-manager/framework/names.h"
#include "controller-manager/services/servicelb_ports.h"
#include "controller-manager/certificates/signer.h"

enum { STOP_LIMIT_S = 6 };

struct flags {
    char *kubeconfig, *bind_address, *tls_cert_file, *tls_private_key_file, *client_ca_file,
        *controllers, *open_paths, *cloud_provider, *authorization_kubeconfig;
    char *cluster_cidr, *service_cidr, *root_ca_file, *elect_namespace, *elect_name;
    int64_t secure_port, node_cidr_mask_size, node_cidr_mask_size_ipv6, terminated_pod_gc_threshold;
    int64_t single_stack_mask_size; /* 0: not given */
    char *load_balancer_ranges, *load_balancer_reserved_ports;
    bool load_balancer_node_addresses;
    int64_t node_monitor_period_ms, node_monitor_grace_period_ms, node_startup_grace_period_ms;
    int64_t lease_duration_ms, min_lease_duration_ms, renew_deadline_ms, retry_period_ms;
    struct autoscaler_options autoscaler;
    char *autoscaler_tolerance;
    int64_t legacy_token_clean_up_ms;
    char *node_eviction_rate, *signing_cert_file, *signing_key_file;
    int64_t signing_duration_ms;
    bool leader_elect, allocate_node_cidrs, use_service_accounts, disable_force_detach;
    bool collects_garbage, provisions_volumes;
    char *secondary_eviction_rate, *unhealthy_zone_threshold;
    int64_t large_zone_nodes;
};

struct process {
    struct kube_client *client;
    struct manager_options options;
    pthread_mutex_t lock; /* of manager: made by the election's thread */
    struct manager *manager;
    atomic_bool lost;
};

static void on_leading(void *userdata)
{
    struct process *p = userdata;
    pthread_mutex_lock(&p->lock);
    p->manager = manager_new(&p->options, all_controllers);
    manager_start(p->manager);
    pthread_mutex_unlock(&p->lock);
}

static void on_lost(void *userdata)
{
    struct process *p = userdata;
    atomic_store(&p->lost, true);
    component_request_stop();
}

enum { WORKERS_MAX = 1000 };

/* Set by the flags; these are the defaults. */
static struct worker_count worker_counts[] = {
    {"deployment-controller", 2},    {"replicaset-controller", 4},
    {"replicationcontroller-controller", 2}, {"endpoints-controller", 2},
    {"endpointslice-controller", 2}, {"namespace-controller", 2},
    {"garbage-collector-controller", 4}, {"horizontal-pod-autoscaler-controller", 5},
    {"job-controller", 4},           {"ttl-after-finished-controller", 1},
    {"statefulset-controller", 5},   {"daemonset-controller", 2},
    {"cronjob-controller", 2},
    {0}};

static struct signer_files signers[] = {{.signer = SIGNER_CLIENT},
                                        {.signer = SIGNER_KUBELET_CLIENT},
                                        {.signer = SIGNER_KUBELET_SERVER},
                                        {.signer = SIGNER_LEGACY},
                                        {0}};
#define SIGNER_FLAGS(index, name)                                                                  \
    {"cluster-signing-" name "-cert-file", FLAG_STRING, &signers[index].cert_file,                 \
     "Takes the place of --cluster-signing-cert-file for the " name " signer"},                    \
    {                                                                                              \
        "cluster-signing-" name "-key-file", FLAG_STRING, &signers[index].key_file,                \
            "Private key file for --cluster-signing-" name "-cert-file"                            \
    }

static bool signer_files_are_paired(void)
{
    for (const struct signer_files *s = signers; s->signer; s++)
        if (!s->cert_file != !s->key_file)
            return false;
    return true;
}

static bool worker_counts_are_good(void)
{
    bool good = true;
    for (const struct worker_count *w = worker_counts; w->controller; w++)
        good = good && w->count >= 1 && w->count <= WORKERS_MAX;
    return good;
}

static bool is_amount(const char *text)
{
    char *end;
    double n = strtod(text, &end);
    return n >= 0 && isfinite(n) && end != text && !*end;
}

static void apply_single_stack_mask(struct flags *f)
{
    bool only_ipv6 = f->cluster_cidr && strchr(f->cluster_cidr, ':') && !strchr(f->cluster_cidr, ',');
    if (f->single_stack_mask_size)
        *(only_ipv6 ? &f->node_cidr_mask_size_ipv6 : &f->node_cidr_mask_size) =
            f->single_stack_mask_size;
}

/* The first mention of a controller counts, so the user's own list wins. */
static void apply_cloud_provider(struct flags *f)
{
    if (!f->cloud_provider || !*f->cloud_provider)
        return;
    if (strcmp(f->cloud_provider, "external") != 0) {
        log_warn("Ignoring a built-in cloud provider", "provider", f->cloud_provider);
        return;
    }
    cleanup_free char *given = f->controllers;
    f->controllers = mem_printf("%s,-service-lb-controller", given && *given ? given : "*");
}

static void apply_garbage_collector(struct flags *f)
{
    if (f->collects_garbage)
        return;
    cleanup_free char *given = f->controllers;
    f->controllers = mem_printf("-garbage-collector-controller,%s", given && *given ? given : "*");
}

static bool parse_flags(int argc, char **argv, struct flags *f, struct error **err)
{
    const struct flag table[] = {
        {"kubeconfig", FLAG_STRING, &f->kubeconfig,
         "Kubeconfig file for connecting to the API server"},
        {"leader-elect", FLAG_BOOL, &f->leader_elect,
         "Win a leader election before running the controllers"},
        {"leader-elect-lease-duration", FLAG_DURATION_MS, &f->lease_duration_ms,
         "How long other candidates wait before they take over a Lease that is not renewed"},
        FLAG_MIN_LEASE_DURATION(&f->min_lease_duration_ms),
        {"leader-elect-renew-deadline", FLAG_DURATION_MS, &f->renew_deadline_ms,
         "How long the leader tries to renew its Lease before it exits"},
        {"leader-elect-retry-period", FLAG_DURATION_MS, &f->retry_period_ms,
         "Time between attempts to acquire or renew the Lease"},
        {"leader-elect-resource-namespace", FLAG_STRING, &f->elect_namespace,
         "Namespace of the leader election Lease"},
        {"leader-elect-resource-name", FLAG_STRING, &f->elect_name,
         "Name of the leader election Lease"},
        {"bind-address", FLAG_STRING, &f->bind_address,
         "IP address for /healthz, /readyz and /metrics"},
        {"secure-port", FLAG_INT, &f->secure_port,
         "Port for /healthz, /readyz and /metrics; 0 disables it"},
        {"tls-cert-file", FLAG_STRING, &f->tls_cert_file,
         "Serving certificate file for --secure-port; by default a self-signed one is generated"},
        {"tls-private-key-file", FLAG_STRING, &f->tls_private_key_file,
         "Private key file for --tls-cert-file"},
        {"client-ca-file", FLAG_STRING, &f->client_ca_file,
         "CA file for verifying clients that read /metrics"},
        FLAG_OPEN_PATHS(&f->open_paths),
        FLAG_AUTHORIZATION_KUBECONFIG(&f->authorization_kubeconfig),
        {"controllers", FLAG_STRINGS, &f->controllers,
         "Controllers to run: '*', 'name', '-name'. '*' leaves out bootstrap-signer-controller, "
         "token-cleaner-controller, selinux-warning-controller, "
         "node-certificate-approver-controller and node-renewal-token-controller"},
        {"cloud-provider", FLAG_STRING, &f->cloud_provider,
         "external leaves LoadBalancer Services to a cloud controller manager, unless "
         "--controllers names service-lb-controller; other values are ignored"},
        {"enable-garbage-collector", FLAG_BOOL, &f->collects_garbage,
         "Delete objects whose owners are gone. Give the apiserver the same value"},
        {"allocate-node-cidrs", FLAG_BOOL, &f->allocate_node_cidrs, "Assign pod CIDRs to nodes"},
        {"cluster-cidr", FLAG_STRING, &f->cluster_cidr,
         "CIDR of the cluster's pods, or one for each IP family"},
        {"node-cidr-mask-size", FLAG_INT, &f->single_stack_mask_size,
         "Sets --node-cidr-mask-size-ipv6 if --cluster-cidr has only IPv6, and otherwise "
         "--node-cidr-mask-size-ipv4"},
        {"node-cidr-mask-size-ipv4", FLAG_INT, &f->node_cidr_mask_size,
         "Prefix length of a node's IPv4 pod CIDR"},
        {"node-cidr-mask-size-ipv6", FLAG_INT, &f->node_cidr_mask_size_ipv6,
         "Prefix length of a node's IPv6 pod CIDR"},
        {"load-balancer-ip-range", FLAG_STRINGS, &f->load_balancer_ranges,
         "CIDR from which LoadBalancer Services get addresses, or one for each IP family"},
        {"load-balancer-node-addresses", FLAG_BOOL, &f->load_balancer_node_addresses,
         "Publish Services of type LoadBalancer on the addresses of the ready nodes, instead of "
         "--load-balancer-ip-range"},
        {"load-balancer-reserved-ports", FLAG_STRING, &f->load_balancer_reserved_ports,
         "Ports of the nodes that no such Service gets, besides those of the cluster's components: "
         "a list such as 22,53/UDP"},
        {"service-cluster-ip-range", FLAG_STRING, &f->service_cidr,
         "CIDR of the cluster's Services, or one for each IP family"},
        {"root-ca-file", FLAG_STRING, &f->root_ca_file,
         "CA file to publish in every namespace as the ConfigMap kube-root-ca.crt; by default the CA of the kubeconfig"},
        {"cluster-signing-cert-file", FLAG_STRING, &f->signing_cert_file,
         "Certificate file of the CA that signs CertificateSigningRequests"},
        {"cluster-signing-key-file", FLAG_STRING, &f->signing_key_file,
         "Private key file for --cluster-signing-cert-file"},
        SIGNER_FLAGS(0, "kube-apiserver-client"),
        SIGNER_FLAGS(1, "kubelet-client"),
        SIGNER_FLAGS(2, "kubelet-serving"),
        SIGNER_FLAGS(3, "legacy-unknown"),
        {"use-service-account-credentials", FLAG_BOOL, &f->use_service_accounts,
         "Let each controller act as its own ServiceAccount in kube-system, as the default "
         "roles expect. Without this flag, it is on if the kubeconfig's user is "
         "system:kube-controller-manager"},
        {"cluster-signing-duration", FLAG_DURATION_MS, &f->signing_duration_ms,
         "Maximum lifetime of a signed certificate"},
        {"node-monitor-period", FLAG_DURATION_MS, &f->node_monitor_period_ms,
         "How often to check the health of nodes"},
        {"node-monitor-grace-period", FLAG_DURATION_MS, &f->node_monitor_grace_period_ms,
         "How long a node may be unresponsive before it is marked unhealthy"},
        {"node-startup-grace-period", FLAG_DURATION_MS, &f->node_startup_grace_period_ms,
         "How long a new node may take to post its first status before it is marked unhealthy"},
        {"node-eviction-rate", FLAG_STRING, &f->node_eviction_rate,
         "Number of failed nodes per second, in each zone, whose pods are evicted"},
        {"unhealthy-zone-threshold", FLAG_STRING, &f->unhealthy_zone_threshold,
         "Fraction of failed nodes, at least three, from which a zone is unhealthy"},
        {"secondary-node-eviction-rate", FLAG_STRING, &f->secondary_eviction_rate,
         "Replaces --node-eviction-rate in a large zone that is unhealthy"},
        {"large-cluster-size-threshold", FLAG_INT, &f->large_zone_nodes,
         "Number of nodes above which a zone is large; a smaller one that is unhealthy evicts nothing"},
        {"enable-dynamic-provisioning", FLAG_BOOL, &f->provisions_volumes,
         "Have volumes provisioned for claims that no volume fits"},
        {"disable-force-detach-on-timeout", FLAG_BOOL, &f->disable_force_detach,
         "Do not detach a mounted volume from an unhealthy node six minutes after its pod was deleted"},
        {"terminated-pod-gc-threshold", FLAG_INT, &f->terminated_pod_gc_threshold,
         "Number of terminated pods to keep before deleting some; 0 keeps all"},
        {"horizontal-pod-autoscaler-sync-period", FLAG_DURATION_MS, &f->autoscaler.sync_period_ms,
         "How often each HorizontalPodAutoscaler is evaluated"},
        {"horizontal-pod-autoscaler-downscale-stabilization", FLAG_DURATION_MS,
         &f->autoscaler.downscale_stabilization_ms,
         "How long metrics must call for fewer replicas before a workload is scaled down"},
        {"horizontal-pod-autoscaler-tolerance", FLAG_STRING, &f->autoscaler_tolerance,
         "Fraction by which a metric may miss its target without causing scaling"},
        {"horizontal-pod-autoscaler-cpu-initialization-period", FLAG_DURATION_MS,
         &f->autoscaler.cpu_initialization_ms,
         "How long after a pod's start its CPU usage is ignored while it is not ready"},
        {"horizontal-pod-autoscaler-initial-readiness-delay", FLAG_DURATION_MS,
         &f->autoscaler.initial_readiness_ms,
         "A pod that became unready within this time after its start counts as never ready"},
        {"legacy-service-account-token-clean-up-period", FLAG_DURATION_MS,
         &f->legacy_token_clean_up_ms,
         "How long a legacy ServiceAccount token may be unused before it is removed"},
        {"concurrent-deployment-syncs", FLAG_INT, &worker_counts[0].count,
         "Number of Deployments reconciled concurrently"},
        {"concurrent-replicaset-syncs", FLAG_INT, &worker_counts[1].count,
         "Number of ReplicaSets reconciled concurrently"},
        {"concurrent-rc-syncs", FLAG_INT, &worker_counts[2].count,
         "Number of ReplicationControllers reconciled concurrently"},
        {"concurrent-endpoint-syncs", FLAG_INT, &worker_counts[3].count,
         "Number of Endpoints objects reconciled concurrently"},
        {"concurrent-service-endpoint-syncs", FLAG_INT, &worker_counts[4].count,
         "Number of Services whose EndpointSlices are reconciled concurrently"},
        {"concurrent-namespace-syncs", FLAG_INT, &worker_counts[5].count,
         "Number of terminating namespaces reconciled concurrently"},
        {"concurrent-gc-syncs", FLAG_INT, &worker_counts[6].count,
         "Number of objects garbage-collected concurrently"},
        {"concurrent-horizontal-pod-autoscaler-syncs", FLAG_INT, &worker_counts[7].count,
         "Number of HorizontalPodAutoscalers reconciled concurrently"},
        {"concurrent-job-syncs", FLAG_INT, &worker_counts[8].count,
         "Number of Jobs reconciled concurrently"},
        {"concurrent-ttl-after-finished-syncs", FLAG_INT, &worker_counts[9].count,
         "Number of finished Jobs checked for an expired TTL concurrently"},
        {"concurrent-statefulset-syncs", FLAG_INT, &worker_counts[10].count,
         "Number of StatefulSets reconciled concurrently"},
        {"concurrent-daemonset-syncs", FLAG_INT, &worker_counts[11].count,
         "Number of DaemonSets reconciled concurrently"},
        {"concurrent-cron-job-syncs", FLAG_INT, &worker_counts[12].count,
         "Number of CronJobs reconciled concurrently"},
        TLS_POLICY_FLAGS,
        FLAG_FLOW,
        FLAG_VALIDATE_ONLY,
        FEATURE_FLAGS,
        FLAGS_IGNORED_EVERYWHERE,
        FLAGS_IGNORED_FOR_CLIENTS,
        {"configure-cloud-routes,enable-leader-migration,"
         "disable-attach-detach-reconcile-sync,"
         "enable-hostpath-provisioner",
         FLAG_HARMLESS_BOOL, NULL, NULL},
        {"service-account-private-key-file,cluster-name,cloud-config,"
         "leader-migration-config,cidr-allocator-type,external-cloud-volume-plugin,"
         "route-reconciliation-period,attach-detach-reconcile-sync-period,"
         "endpoint-updates-batch-period,endpointslice-updates-batch-period,"
         "max-endpoints-per-slice,mirroring-endpointslice-updates-batch-period,"
         "mirroring-max-endpoints-per-subset,namespace-sync-period,"
         "flex-volume-plugin-dir,"
         "pv-recycler-increment-timeout-nfs,pv-recycler-minimum-timeout-hostpath,"
         "pv-recycler-minimum-timeout-nfs,pv-recycler-pod-template-filepath-hostpath,"
         "pv-recycler-pod-template-filepath-nfs,pv-recycler-timeout-increment-hostpath,"
         "pvclaimbinder-sync-period,resource-quota-sync-period,"
         "concurrent-ephemeralvolume-syncs,concurrent-disruption-syncs,"
         "concurrent-resource-quota-syncs,concurrent-resourceclaim-syncs,"
         "concurrent-device-taint-eviction-syncs,controller-shutdown-timeout,"
         "concurrent-service-syncs,concurrent-serviceaccount-token-syncs,"
         "concurrent-validating-admission-policy-status-syncs,"
         "controller-start-interval,leader-elect-resource-lock,min-resync-period,"
         "mirroring-concurrent-service-endpoint-syncs,node-sync-period",
         FLAG_HARMLESS, NULL, NULL},
        {NULL, 0, NULL, NULL},
    };
    if (!component_parse_flags(argc, argv, table, "Runs the controllers of a Kubernetes cluster.",
                               err) ||
        !features_configure(err))
        return false;
    zpages_start("kube-controller-manager", table, COMPONENT_SERVER_PATHS);
    apply_single_stack_mask(f);
    apply_cloud_provider(f);
    apply_garbage_collector(f);
    if (!f->kubeconfig)
        error_setf(err, "--kubeconfig is required");
    else if (!controller_names_are_known(f->controllers, err))
        error_wrap(err, "--controllers");
    else if (f->load_balancer_node_addresses && f->load_balancer_ranges && *f->load_balancer_ranges)
        error_setf(err, "--load-balancer-node-addresses and --load-balancer-ip-range cannot be "
                        "used together");
    else if (!lb_ports_check_list(f->load_balancer_reserved_ports, err))
        error_wrap(err, "--load-balancer-reserved-ports");
    else if (f->legacy_token_clean_up_ms <= 0)
        error_setf(err, "--legacy-service-account-token-clean-up-period must be positive");
    else if (f->node_monitor_period_ms <= 0 || f->node_monitor_grace_period_ms <= 0 ||
             f->node_startup_grace_period_ms <= 0)
        error_setf(err, "--node-monitor-period, --node-monitor-grace-period and "
                        "--node-startup-grace-period must be positive");
    else if (!signer_files_are_paired())
        error_setf(err, "--cluster-signing-*-cert-file and -key-file must be given together");
    else if (!worker_counts_are_good())
        error_setf(err, "--concurrent-*-syncs must be between 1 and %d", WORKERS_MAX);
    else if (f->autoscaler.sync_period_ms <= 0)
        error_setf(err, "--horizontal-pod-autoscaler-sync-period must be positive");
    else if (!is_amount(f->node_eviction_rate) || !is_amount(f->autoscaler_tolerance))
        error_setf(err, "--node-eviction-rate and --horizontal-pod-autoscaler-tolerance must be "
                        "numbers that are not negative");
    else if (!is_amount(f->secondary_eviction_rate) || !is_amount(f->unhealthy_zone_threshold))
        error_setf(err, "--secondary-node-eviction-rate and --unhealthy-zone-threshold must be "
                        "numbers that are not negative");
    else if (f->node_cidr_mask_size < 1 || f->node_cidr_mask_size > 128 ||
             f->node_cidr_mask_size_ipv6 < 1 || f->node_cidr_mask_size_ipv6 > 128 ||
             (f->node_cidr_mask_size > 32 && f->cluster_cidr && strchr(f->cluster_cidr, '.')))
        error_setf(err, "--node-cidr-mask-size must be the length of a prefix, such as 24");
    else if (f->secure_port < 0 || f->secure_port > 65535)
        error_setf(err, "--secure-port must be between 0 and 65535");
    else if (!f->leader_elect || leader_election_check_times(f->lease_duration_ms, f->renew_deadline_ms, f->retry_period_ms, err))
        return leader_election_check_min_lease(f->min_lease_duration_ms, f->lease_duration_ms, err);
    return false;
}

static void use_flags(const struct flags *f, struct manager_options *o)
{
    o->controllers = f->controllers;
    o->worker_counts = worker_counts;
    o->signers = signers;
    o->use_service_accounts = f->use_service_accounts;
    o->cluster_cidr = f->allocate_node_cidrs ? f->cluster_cidr : NULL;
    o->service_cidr = f->service_cidr;
    o->node_cidr_mask_size = (int)f->node_cidr_mask_size;
    o->node_cidr_mask_size_ipv6 = (int)f->node_cidr_mask_size_ipv6;
    o->load_balancer_ranges = f->load_balancer_ranges;
    o->load_balancer_node_addresses = f->load_balancer_node_addresses;
    o->load_balancer_reserved_ports = f->load_balancer_reserved_ports;
    o->root_ca_file = f->root_ca_file;
    o->cluster_signing_cert_file = f->signing_cert_file;
    o->cluster_signing_key_file = f->signing_key_file;
    o->cluster_signing_duration_ms = f->signing_duration_ms;
    o->node_monitor_period_ms = f->node_monitor_period_ms;
    o->node_monitor_grace_period_ms = f->node_monitor_grace_period_ms;
    o->node_startup_grace_period_ms = f->node_startup_grace_period_ms;
    o->node_eviction_rate = strtod(f->node_eviction_rate, NULL);
    o->secondary_eviction_rate = strtod(f->secondary_eviction_rate, NULL);
    o->unhealthy_zone_threshold = strtod(f->unhealthy_zone_threshold, NULL);
    o->large_zone_nodes = f->large_zone_nodes;
    o->without_provisioning = !f->provisions_volumes;
    o->terminated_pod_gc_threshold = f->terminated_pod_gc_threshold;
    if (f->disable_force_detach)
        o->force_detach_ms = 0;
    o->legacy_token_clean_up_ms = f->legacy_token_clean_up_ms;
    o->autoscaler = f->autoscaler;
    o->autoscaler.tolerance = strtod(f->autoscaler_tolerance, NULL);
}

/* Without --root-ca-file, the kubeconfig's CA is the one to publish. */
static struct kube_client *make_client(const char *kubeconfig, struct manager_options *o, struct error **err)
{
    struct kube_client_config config = {0};
    if (!kube_client_config_load(kubeconfig, &config, err))
        return NULL;
    if (!o->root_ca_file || !*o->root_ca_file) {
        o->root_ca_data = mem_strdup(config.ca_data);
        o->root_ca_file = config.ca_data ? NULL : mem_strdup(config.ca_file);
    }
    struct kube_client *client = component_connect(&config, "kube-controller-manager", err);
    if (client)
        kube_client_limit_handshakes(client);
    return client;
}

/* What is under way comes to its end, then the lease is given up, so that the next leader need not
 * wait for it to expire. */
static void stop_orderly(struct process *p, struct leader_election *election)
{
    alarm(STOP_LIMIT_S); /* a server that does not answer must not keep us */
    pthread_mutex_lock(&p->lock);
    if (p->manager)
        manager_stop(p->manager);
    pthread_mutex_unlock(&p->lock);
    if (election)
        leader_election_release(election);
}

int main(int argc, char **argv)
{
    mem_tune(MEM_CALM);
    json_arena_enable_unless_sanitized();
    if (!confine_component(argv, NULL))
        return 1;
    struct process p = {.lock = PTHREAD_MUTEX_INITIALIZER};
    manager_default_options(&p.options);
    struct flags f = {.bind_address = mem_strdup("0.0.0.0"),
                      .secure_port = 10257,
                      .load_balancer_reserved_ports = mem_strdup("22"),
                      .elect_namespace = mem_strdup("kube-system"),
                      .elect_name = mem_strdup("kube-controller-manager"),
                      .node_eviction_rate = mem_strdup("0.1"),
                      .secondary_eviction_rate = mem_strdup("0.01"),
                      .unhealthy_zone_threshold = mem_strdup("0.55"),
                      .large_zone_nodes = p.options.large_zone_nodes,
                      .provisions_volumes = true,
                      .leader_elect = true,
                      .collects_garbage = true,
                      .allocate_node_cidrs = true,
                      .lease_duration_ms = 15000,
                      .renew_deadline_ms = 10000,
                      .retry_period_ms = 2000,
                      .node_cidr_mask_size = p.options.node_cidr_mask_size,
                      .signing_duration_ms = p.options.cluster_signing_duration_ms,
                      .node_cidr_mask_size_ipv6 = p.options.node_cidr_mask_size_ipv6,
                      .node_monitor_period_ms = p.options.node_monitor_period_ms,
                      .node_monitor_grace_period_ms = p.options.node_monitor_grace_period_ms,
                      .node_startup_grace_period_ms = p.options.node_startup_grace_period_ms,
                      .autoscaler = p.options.autoscaler,
                      .legacy_token_clean_up_ms = p.options.legacy_token_clean_up_ms,
                      .autoscaler_tolerance = mem_strdup("0.1"),
                      .terminated_pod_gc_threshold = p.options.terminated_pod_gc_threshold};
    cleanup_error struct error *e = NULL;
    if (!parse_flags(argc, argv, &f, &e) || !tls_policy_validate(&e)) {
        if (e)
            fprintf(stderr, "controller-manager: %s\n", error_message(e));
        return e ? 1 : 0;
    }
    if (validate_only)
        return 0;
    component_init_signals();
    use_flags(&f, &p.options);
    p.client = p.options.client = make_client(f.kubeconfig, &p.options, &e);
    const struct component_server_options server = {.bind_address = f.bind_address,
                                                    .port = (int)f.secure_port,
                                                    .secure = true,
                                                    .cert_file = f.tls_cert_file,
                                                    .key_file = f.tls_private_key_file,
                                                    .client_ca_file = f.client_ca_file,
                                                    .open_paths = f.open_paths,
                                                    .has_zpages = true,
                                                    .client = p.client};
    if (!p.client || (f.secure_port && !component_serve(&server, &e))) {
        log_error("Cannot start", "err", error_message(e));
        return 1;
    }
    log_info("Starting", "version", SKIFF_VERSION, "leaderElect",
             f.leader_elect ? "true" : "false");
    if (!component_flag_given(argc, argv, "use-service-account-credentials"))
        p.options.use_service_accounts = accounts_are_needed(p.client);
    span_export_start_client("controller-manager", NULL, p.client);
    struct leader_election *election = NULL;
    if (f.leader_elect) {
        cleanup_free char *identity = leader_election_identity();
        const struct leader_election_options lease = {.client = p.client,
                                                      .ns = f.elect_namespace,
                                                      .name = f.elect_name,
                                                      .identity = identity,
                                                      .component = "kube-controller-manager",
                                                      .lease_duration_ms = (int)f.lease_duration_ms,
                                                      .renew_deadline_ms = (int)f.renew_deadline_ms,
                                                      .retry_period_ms = (int)f.retry_period_ms,
                                                      .min_lease_duration_ms = (int)f.min_lease_duration_ms,
                                                      .guards_writes = true};
        election = leader_election_start(&lease, on_leading, on_lost, &p);
    } else {
        on_leading(&p);
    }
    component_wait();
    if (atomic_load(&p.lost)) {
        /* Another one may lead by now: not one more write. */
        log_error("Leadership lost");
        _exit(1);
    }
    log_info("Stopping");
    stop_orderly(&p, election);
    span_export_stop();
    _exit(0); /* threads that wait for the network end with the process */
}
