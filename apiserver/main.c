/* The Kubernetes API server: its flags and the order of its start. Configuration files are read
 * first; then the watch caches are filled from the store; then authorization, admission, the
 * bootstrap objects, custom resources and the aggregator start, and the port opens. The largest
 * caches of a large store are loaded after that (storage/deferred.h). */
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "apiserver/backend/client_config.h"
#include "apiserver/admission/plugins.h"
#include "apiserver/admission/policy.h"
#include "apiserver/admission/webhook.h"
#include "apiserver/admission/default_tolerations.h"
#include "apiserver/aggregator/aggregator.h"
#include "apiserver/auth/auth.h"
#include "apiserver/auth/options.h"
#include "apiserver/auth/token.h"
#include "apiserver/backend/test_network.h"
#include "apiserver/crd/controller.h"
#include "apiserver/encryption/encryption.h"
#include "apiserver/faults/injector.h"
#include "apiserver/kinds/availability.h"
#include "apiserver/kinds/builtin.h"
#include "apiserver/kinds/core/service_repair.h"
#include "apiserver/kinds/core/services.h"
#include "apiserver/object/validate.h"
#include "apiserver/request/hsts.h"
#include "apiserver/server/cert_dir.h"
#include "apiserver/server/endpoint_address.h"
#include "apiserver/server/flow_route.h"
#include "apiserver/server/shutdown.h"
#include "apiserver/storage/deferred.h"
#include "apiserver/storage/prefix.h"
#include "apiserver/storage/store_check.h"
#include "apiserver/tracing/writes.h"
#include "apiserver/validation/common.h"
#include "apiserver/write/write.h"
#include "common/program/component.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/http/http2_limits.h"
#include "common/linux/host_address.h"
#include "common/base/text.h"
#include "common/linux/service_notify.h"
#include "common/program/features.h"
#include "common/program/validate_only.h"
#include "common/program/zpages.h"
#include "common/testing/variables.h"
#include "common/tls/tls_policy.h"
#include "common/json/json_arena.h"
#include "common/confine/confine.h"

enum { INFLIGHT_MAX = 1000000000 }; /* seats times shares must fit 64 bits */

struct options {
    char *etcd_servers, *etcd_prefix, *etcd_ca, *etcd_cert, *etcd_key;
    char *encryption_config;
    bool loads_all_first, encryption_reload, disable_http2, validate_store, print_encryption;
    char *bind_address, *tls_cert, *tls_key, *cert_dir, *endpoint_reconciler, *hsts;
    int64_t event_ttl_ms, not_ready_seconds, unreachable_seconds;
    int64_t compaction_ms, request_timeout_ms, max_requests, max_mutating, client_memory_mib;
    struct authentication_options authentication;
    struct authorization_options authorization;
    struct audit_options audit;
    char *tracing_config, *flow_socket, *runtime_config;
    struct admission_flags admission;
    bool allow_privileged, flow_control, metrics_api, aggregator_routing;
    struct api_config config;
};

/* The first address of this host that is not loopback, and of IPv6 only if it has no other; others
 * reach us by it. */
static char *own_address(void)
{
    struct ifaddrs *all = NULL;
    char text[INET_ADDRSTRLEN] = "127.0.0.1";
    if (!getifaddrs(&all)) {
        for (struct ifaddrs *a = all; a; a = a->ifa_next) {
            if (!a->ifa_addr || a->ifa_addr->sa_family != AF_INET ||
                (a->ifa_flags & IFF_LOOPBACK) || !(a->ifa_flags & IFF_UP))
                continue;
            inet_ntop(AF_INET, &((struct sockaddr_in *)a->ifa_addr)->sin_addr, text, sizeof text);
            break;
        }
        freeifaddrs(all);
    }
    char *ipv6 = same_text(text, "127.0.0.1") ? host_address_any(AF_INET6, false) : NULL;
    return ipv6 ? ipv6 : mem_strdup(text);
}

static bool choose_addresses(struct options *o, struct error **err)
{
    struct api_config *c = &o->config;
    if (*o->endpoint_reconciler && !one_of(o->endpoint_reconciler, "lease,master-count,none")) {
        error_setf(err, "--endpoint-reconciler-type must be lease, master-count or none");
        return false;
    }
    bool is_explicit = c->advertise_address && *c->advertise_address;
    if (!is_explicit) {
        free(c->advertise_address);
        c->advertise_address =
            one_of(o->bind_address, "0.0.0.0,::") ? own_address() : mem_strdup(o->bind_address);
    }
    /* In kube-apiserver the default includes IPv6, so kubeadm gives no --bind-address. */
    if (strchr(c->advertise_address, ':') && same_text(o->bind_address, "0.0.0.0")) {
        free(o->bind_address);
        o->bind_address = mem_strdup("::");
    }
    if (!same_text(o->endpoint_reconciler, "none"))
        c->endpoint_address =
            endpoint_address_choose(c->advertise_address, o->bind_address, is_explicit);
    return true;
}

/* As in Kubernetes, an empty path turns its feature off. */
static void drop_empty_paths(struct options *o)
{
    char **paths[] = {&o->authentication.config_file, &o->authentication.webhook_file,
                      &o->authorization.config_file,  &o->authorization.webhook_file,
                      &o->audit.policy_file,          &o->audit.log_path,
                      &o->audit.webhook_file,         &o->tracing_config,
                      &o->flow_socket,                &o->cert_dir,
                      &o->tls_cert,                   &o->tls_key};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        if (*paths[i] && !**paths[i]) {
            free(*paths[i]);
            *paths[i] = NULL;
        }
}

static bool parse_options(int argc, char **argv, struct options *o, struct error **err)
{
    *o = (struct options){
        .etcd_prefix = mem_strdup("/registry"),
        .bind_address = mem_strdup("0.0.0.0"),
        .endpoint_reconciler = mem_strdup("lease"),
        .loads_all_first = test_plane() != TEST_PLANE_NONE,
        .event_ttl_ms = 3600000,
        .not_ready_seconds = 300,
        .unreachable_seconds = 300,
        .compaction_ms = 300000,
        .request_timeout_ms = 60000,
        .allow_privileged = true,
        .metrics_api = true,
        .flow_control = true,
        .max_requests = 400,
        .max_mutating = 200,
        .client_memory_mib = HTTPD_DEFAULT_BUDGET_MIB,
        .authentication = {.anonymous = true,
                           .anonymous_given = component_flag_given(argc, argv, "anonymous-auth"),
                           .webhook_ttl_ms = 120000},
        .authorization = {.authorized_ttl_ms = 300000, .unauthorized_ttl_ms = 30000},
        .audit = audit_default_options,
        .config = {.secure_port = 6443,
                   .service_cluster_ip_range = mem_strdup("10.96.0.0/16"),
                   .service_node_port_range = mem_strdup("30000-32767")},
    };
    feature_flags.keeps_patch = test_plane() != TEST_PLANE_NONE;
    struct api_config *c = &o->config;
    const struct flag flags[] = {
        {"etcd-servers", FLAG_STRINGS, &o->etcd_servers,
         "Comma-separated URLs of the store (etcd-lite or etcd)"},
        {"etcd-prefix", FLAG_STRING, &o->etcd_prefix, "Prefix of all keys in the store"},
        {"etcd-cafile", FLAG_STRING, &o->etcd_ca,
         "CA file for verifying the store's certificate"},
        {"etcd-certfile", FLAG_STRING, &o->etcd_cert,
         "Client certificate file for connecting to the store"},
        {"etcd-keyfile", FLAG_STRING, &o->etcd_key, "Private key file for --etcd-certfile"},
        {"etcd-compaction-interval", FLAG_DURATION_MS, &o->compaction_ms,
         "How often to compact old revisions in the store; 0 disables compaction"},
        {"wait-for-watch-caches", FLAG_BOOL, &o->loads_all_first,
         "Read all objects before opening the port, even if the store is large"},
        {"encryption-provider-config", FLAG_STRING, &o->encryption_config,
         "EncryptionConfiguration file: which resources to encrypt at rest, and with which keys"},
        {"encryption-provider-config-automatic-reload", FLAG_BOOL, &o->encryption_reload,
         "Reload --encryption-provider-config when the file changes"},
        {"secure-port", FLAG_INT, &c->secure_port, "Port on which to serve HTTPS"},
        {"bind-address", FLAG_STRING, &o->bind_address, "IP address to listen on"},
        {"advertise-address", FLAG_STRING, &c->advertise_address,
         "IP address at which the rest of the cluster reaches this server; detected if empty"},
        {"endpoint-reconciler-type", FLAG_STRING, &o->endpoint_reconciler,
         "With \"none\", leave the endpoints of the Service kubernetes alone; \"master-count\" "
         "works like \"lease\""},
        {"tls-cert-file", FLAG_STRING, &o->tls_cert, "Serving certificate file"},
        {"tls-private-key-file", FLAG_STRING, &o->tls_key,
         "Private key file for --tls-cert-file"},
        {"cert-dir", FLAG_STRING, &o->cert_dir,
         "Directory with apiserver.crt and apiserver.key, used without --tls-cert-file; a "
         "self-signed pair is generated if they are missing"},
        TLS_POLICY_FLAGS,
        {"client-ca-file", FLAG_STRING, &c->client_ca_file,
         "CA file for verifying client certificates"},
        {"proxy-client-cert-file", FLAG_STRING, &c->front_proxy.cert_file,
         "Client certificate file for connecting to aggregated API servers"},
        {"proxy-client-key-file", FLAG_STRING, &c->front_proxy.key_file,
         "Private key file for --proxy-client-cert-file"},
        {"requestheader-client-ca-file", FLAG_STRING, &c->front_proxy.ca_file,
         "CA file for verifying proxies that name users in headers, such as "
         "--proxy-client-cert-file; also published for aggregated API servers"},
        {"requestheader-allowed-names", FLAG_STRINGS, &c->front_proxy.allowed_names,
         "Common names that such a proxy's certificate may have (default: any)"},
        {"requestheader-username-headers", FLAG_STRINGS, &c->front_proxy.username_headers,
         "Headers with the user name. Without it, this server accepts no proxy, and publishes "
         "X-Remote-User"},
        {"requestheader-uid-headers", FLAG_STRINGS, &c->front_proxy.uid_headers,
         "Headers with the user's UID. Without it, X-Remote-Uid is only published"},
        {"requestheader-group-headers", FLAG_STRINGS, &c->front_proxy.group_headers,
         "Headers with the user's groups. Without it, X-Remote-Group is only published"},
        {"requestheader-extra-headers-prefix", FLAG_STRINGS, &c->front_proxy.extra_prefixes,
         "Prefixes of the headers with the user's extra fields. Without it, X-Remote-Extra- is "
         "only published"},
        {"service-account-key-file", FLAG_STRINGS, &c->service_account_key_file,
         "Files with public or private keys that verify ServiceAccount tokens"},
        {"service-account-signing-key-file", FLAG_STRING, &c->service_account_signing_key_file,
         "File with the private key that signs ServiceAccount tokens"},
        {"service-account-issuer", FLAG_STRINGS, &c->service_account_issuer,
         "Accepted issuers of ServiceAccount tokens; new tokens name the first"},
        {"service-account-jwks-uri", FLAG_STRING, &c->service_account_jwks_uri,
         "URI of the public keys, as published in the OpenID discovery document"},
        {"service-account-max-token-expiration", FLAG_DURATION_MS, &c->max_token_ms,
         "Longest validity of a requested ServiceAccount token; 0 means no limit"},
        {"api-audiences", FLAG_STRINGS, &c->api_audiences,
         "Audiences that a token must name to be valid for this API (default: the issuer)"},
        {"service-cluster-ip-range", FLAG_STRING, &c->service_cluster_ip_range,
         "CIDR from which Services get cluster IPs, or one for each IP family"},
        {"service-node-port-range", FLAG_STRING, &c->service_node_port_range,
         "Port range for NodePort Services"},
        {"kubelet-client-certificate", FLAG_STRING, &c->kubelet_client_certificate,
         "Client certificate file for connecting to kubelets"},
        {"kubelet-client-key", FLAG_STRING, &c->kubelet_client_key,
         "Private key file for --kubelet-client-certificate"},
        {"kubelet-certificate-authority", FLAG_STRING, &c->kubelet_certificate_authority,
         "CA file for verifying kubelets' serving certificates"},
        {"request-timeout", FLAG_DURATION_MS, &o->request_timeout_ms,
         "Time limit for a request other than a watch or stream"},
        {"enable-priority-and-fairness", FLAG_BOOL, &o->flow_control,
         "Share the sum of the two --max-*-inflight limits among priority levels, and queue "
         "requests above it"},
        {"client-memory-budget", FLAG_INT, &o->client_memory_mib,
         "MiB that request bodies, slow readers and unauthenticated connections may hold together"},
        {"max-requests-inflight", FLAG_INT, &o->max_requests,
         "Maximum number of concurrent read requests; 0 means no limit"},
        {"max-mutating-requests-inflight", FLAG_INT, &o->max_mutating,
         "Maximum number of concurrent write requests; 0 means no limit"},
        AUTHENTICATION_FLAGS(o->authentication),
        AUTHORIZATION_FLAGS(o->authorization),
        AUDIT_FLAGS(o->audit),
        {"flow-socket", FLAG_STRING, &o->flow_socket,
         "Unix socket of the flow collector, which then serves the paths under /flow/"},
        {"tracing-config-file", FLAG_STRING, &o->tracing_config,
         "TracingConfiguration file: where to send request traces"},
        {"enable-admission-plugins", FLAG_STRINGS, &o->admission.enable,
         "Admission plugins to run in addition to the default ones"},
        {"disable-admission-plugins", FLAG_STRINGS, &o->admission.disable,
         "Default admission plugins to turn off"},
        {"admission-control", FLAG_STRINGS, &o->admission.only,
         "Admission plugins to run instead of the default ones; deprecated in Kubernetes"},
        {"admission-control-config-file", FLAG_STRING, &o->admission.config_file,
         "AdmissionConfiguration file with the settings of admission plugins"},
        {"event-ttl", FLAG_DURATION_MS, &o->event_ttl_ms, "How long Events are kept"},
        {"default-not-ready-toleration-seconds", FLAG_INT, &o->not_ready_seconds,
         "How long a pod without a toleration of its own stays on a node that is not ready"},
        {"default-unreachable-toleration-seconds", FLAG_INT, &o->unreachable_seconds,
         "How long a pod without a toleration of its own stays on a node that is unreachable"},
        {"enable-garbage-collector", FLAG_BOOL, &delete_uses_gc_finalizers,
         "Let deletions wait for the garbage collector. Give the controller-manager the same value"},
        {"allow-privileged", FLAG_BOOL, &o->allow_privileged, "Allow privileged containers"},
        {"disable-http2-serving", FLAG_BOOL, &o->disable_http2, "Serve HTTP/1.1 only"},
        {"http2-max-streams-per-connection", FLAG_INT, &http2_streams_limit,
         "Maximum number of concurrent requests on one connection; at most 1000, which is the default"},
        {"strict-transport-security-directives", FLAG_STRINGS, &o->hsts,
         "Directives for the header Strict-Transport-Security: max-age=SECONDS,includeSubDomains,preload"},
        {"enable-aggregator-routing", FLAG_BOOL, &o->aggregator_routing,
         "Reach webhooks and aggregated API servers at their Service's endpoints, not its cluster IP"},
        {"enable-metrics-api", FLAG_BOOL, &o->metrics_api,
         "Serve metrics.k8s.io, which kubectl top and autoscalers read"},
        FLAG_VALIDATE_ONLY,
        {"validate-store", FLAG_BOOL, &o->validate_store,
         "As --validate-only, but also read and decrypt every object in the store, and print the "
         "UID of the Namespace kube-system"},
        {"print-encryption", FLAG_BOOL, &o->print_encryption,
         "As --validate-only, but also print the metric skiff_encryption_provider"},
        FEATURE_FLAGS,
        {"runtime-config", FLAG_STRINGS, &o->runtime_config,
         "APIs to turn on or off, as GROUP/VERSION=true, GROUP/VERSION/RESOURCE=false or api/beta=true"},
        FLAGS_IGNORED_EVERYWHERE,
        {"enable-logs-handler,permit-port-sharing,permit-address-sharing,"
         "service-account-lookup,service-account-extend-token-expiration,shutdown-send-retry-after,"
         "watch-cache,aggregator-reject-forwarding-redirect",
         FLAG_HARMLESS_BOOL, NULL, NULL},
        {"apiserver-count,default-watch-cache-size,delete-collection-workers,"
         "etcd-count-metric-poll-period,etcd-db-metric-poll-interval,"
         "etcd-healthcheck-timeout,etcd-readycheck-timeout,external-hostname,goaway-chance,"
         "kubelet-preferred-address-types,kubelet-timeout,"
         "coordinated-leadership-lease-duration,coordinated-leadership-renew-deadline,"
         "coordinated-leadership-retry-period,debug-socket-path,lease-reuse-duration-seconds,"
         "peer-advertise-ip,peer-advertise-port,peer-ca-file,"
         "shutdown-watch-termination-grace-period,storage-initialization-timeout,"
         "livez-grace-period,min-request-timeout,"
         "shutdown-delay-duration,storage-backend,storage-media-type,"
         "authorization-policy-file,cors-allowed-origins,"
         "kubernetes-service-node-port,"
         "watch-cache-sizes",
         FLAG_HARMLESS, NULL, NULL},
        FLAG_IGNORED_SNI,
        {"egress-selector-config-file", FLAG_PROTECTIVE, "", "The apiserver connects directly"},
        {"etcd-servers-overrides", FLAG_PROTECTIVE, "", "All objects are kept in one store"},
        {"max-connection-bytes-per-sec", FLAG_PROTECTIVE, "0", "Streams are not throttled"},
        {"service-account-signing-endpoint", FLAG_PROTECTIVE, "", "The apiserver signs tokens itself"},
        {0},
    };
    if (!component_parse_flags(argc, argv, flags,
                               "Serves the Kubernetes API from an etcd v3 store.", err) ||
        !features_configure(err) || !availability_configure(o->runtime_config, err))
        return false;
    zpages_start("apiserver", flags, "/healthz,/livez,/metrics,/readyz,/version");
    if (!o->etcd_servers) {
        error_setf(err, "--etcd-servers is needed");
        return false;
    }
    drop_empty_paths(o);
    if (!o->tls_cert != !o->tls_key || (!o->tls_cert && !o->cert_dir)) {
        error_setf(err, "--tls-cert-file and --tls-private-key-file are needed, or --cert-dir alone");
        return false;
    }
    if (!tls_policy_validate(err) || !hsts_configure(o->hsts, err))
        return false;
    if (o->request_timeout_ms <= 0 || o->max_requests < 0 || o->max_mutating < 0) {
        error_setf(err, "--request-timeout must be positive, --max-requests-inflight and "
                        "--max-mutating-requests-inflight must not be negative");
        return false;
    }
    if (o->client_memory_mib < 32 || o->client_memory_mib > 1048576) {
        error_setf(err, "--client-memory-budget must be between 32 and 1048576 (MiB)");
        return false;
    }
    if (c->max_token_ms && (c->max_token_ms < 3600000 || c->max_token_ms / 1000 > 1LL << 32)) {
        error_setf(err, "--service-account-max-token-expiration must be between 1 hour and 2^32 seconds");
        return false;
    }
    o->max_requests = MIN(o->max_requests, INFLIGHT_MAX);
    o->max_mutating = MIN(o->max_mutating, INFLIGHT_MAX);
    return choose_addresses(o, err);
}

static unsigned io_threads(void)
{
    long cores = sysconf(_SC_NPROCESSORS_ONLN);
    return cores < 2 ? 2 : cores > 16 ? 16 : (unsigned)cores;
}

/* What follows or makes objects for as long as the server runs. */
static bool start_controllers(const struct api_config *config, struct storage *storage,
                              struct error **err)
{
    webhooks_start(storage);
    policies_start(storage);
    return bootstrap_start(config, storage, err) && token_filler_start(config, storage, err) &&
           service_repair_start(storage, err) && crd_start(storage, err);
}

/* For the watchdog: takes the lock of the storage layer. */
static void probe_storage(void *storage)
{
    storage_wait_ready(storage, 0);
}

static bool run_apiserver(struct options *o, bool *is_still_busy, struct error **err)
{
    validate_only |= o->validate_store || o->print_encryption;
    if (!o->tls_cert &&
        !cert_dir_prepare(o->cert_dir, o->config.advertise_address, &o->tls_cert, &o->tls_key, err))
        return false;
    if (!test_network_configure(err) || !faults_configure(err) ||
        !authentication_configure(&o->authentication, o->config.service_account_issuer, err) ||
        !authorization_configure(&o->authorization, err) || !audit_start(&o->audit, err) ||
        (o->tracing_config && !tracing_start(o->tracing_config, err)) ||
        !admission_configure(&o->admission, err))
        return false;
    if (o->event_ttl_ms < 1000 || o->not_ready_seconds < 0 || o->unreachable_seconds < 0) {
        error_setf(err, "--event-ttl must be at least 1s, and --default-*-toleration-seconds must "
                        "not be negative");
        return false;
    }
    default_tolerations_configure(o->not_ready_seconds, o->unreachable_seconds);
    if (!o->allow_privileged)
        validation_forbid_privileged();
    if (o->aggregator_routing)
        service_address_use_endpoints();
    static struct api_server server; /* threads use it until the process ends */
    server.config = o->config;
    storage_set_prefix(o->etcd_prefix);
    struct storage_options storage = {.servers = o->etcd_servers,
                                      .ca_file = o->etcd_ca,
                                      .cert_file = o->etcd_cert,
                                      .key_file = o->etcd_key,
                                      .compaction_interval_ms = o->compaction_ms,
                                      .loads_all_first = o->loads_all_first,
                                      .event_ttl_seconds = o->event_ttl_ms / 1000,
                                      .request_timeout_ms = o->request_timeout_ms};
    if (o->encryption_config && !encryption_start(o->encryption_config, o->encryption_reload, err))
        return false;
    if (!services_start(&server.config, err))
        return false;
    if (o->validate_store) {
        cleanup_free char *cluster = store_check(&storage, err);
        return cluster && puts(cluster) >= 0;
    }
    if (o->print_encryption) {
        cleanup_buf struct buf metric = {0};
        encryption_write_metrics(&metric);
        return fputs(metric.data, stdout) >= 0;
    }
    if (validate_only)
        return true;
    write_spans_start(o->flow_socket);
    server.storage = storage_start(&storage, err);
    if (!server.storage)
        return false;
    for (int round = 1; !storage_wait_ready(server.storage, 200); round++) {
        if (component_stopping())
            return true;
        if (round == 10) /* the other members may be switched off */
            service_notify_ready("Waiting for the store");
    }
    if (!auth_start(&server.config, server.storage, err) ||
        !start_controllers(&server.config, server.storage, err) ||
        !aggregator_start(&server.config, server.storage, err))
        return false;
    struct api_server_options options = {.bind_address = o->bind_address,
                                         .secure_port = o->config.secure_port,
                                         .cert_file = o->tls_cert,
                                         .key_file = o->tls_key,
                                         .client_ca_file = o->config.client_ca_file,
                                         .disable_http2 = o->disable_http2,
                                         .io_threads = io_threads(),
                                         .worker_threads = 32,
                                         .request_timeout_ms = o->request_timeout_ms,
                                         .client_memory_mib = o->client_memory_mib,
                                         .flow_control = o->flow_control,
                                         .max_reads = o->max_requests,
                                         .max_writes = o->max_mutating};
    if (o->flow_socket)
        flow_route_start(o->flow_socket);
    if (!server_start(&server, &options, err) || !storage_load_deferred(server.storage, err))
        return false;
    log_info("Serving the API", "address", o->bind_address, "port", log_int(o->config.secure_port));
    service_watchdog_set_probe(probe_storage, server.storage);
    component_wait();
    log_info("Stopping");
    *is_still_busy = !shutdown_run(&server);
    return true;
}

int main(int argc, char **argv)
{
    mem_tune(MEM_BUSY);
    if (!confine_component(argv, NULL))
        return 1;
    json_arena_enable_unless_sanitized();
    static struct options o; /* the configuration lives as long as the process */
    cleanup_error struct error *err = NULL;
    if (!parse_options(argc, argv, &o, &err)) {
        if (!err)
            return 0;
        fprintf(stderr, "apiserver: %s\n", error_message(err));
        test_report_failed_start("apiserver", err);
        return 2;
    }
    component_init_signals();
    kinds_register();
    if (o.metrics_api)
        kinds_register_metrics();
    bool is_still_busy = false;
    if (!availability_check(&err) || !run_apiserver(&o, &is_still_busy, &err)) {
        if (o.validate_store)
            fprintf(stderr, "%s\n", error_message(err));
        else
            log_error("The API server cannot run", "err", error_message(err));
        test_report_failed_start("apiserver", err);
        return 1;
    }
    if (is_still_busy)
        _exit(0); /* exit() would tear down libraries that other threads are using */
    return 0;
}
