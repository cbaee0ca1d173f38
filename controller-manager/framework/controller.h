/* The one shape that all controllers have, and the manager that runs them.
 *
 * A controller is a queue of keys, watches that feed it, and reconcile(key). It is level-triggered:
 * reconcile looks at the whole present state of what the key names and brings it one step nearer to
 * what is wanted; it may be called at any time, any number of times. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "common/base/error.h"
#include "common/client/informer.h"
#include "common/client/kube_client.h"
#include "common/client/recorder.h"
#include "common/client/workqueue.h"

struct manager;
struct controller;

struct controller_type {
    const char *name; /* "replicaset-controller": in logs, and what --controllers chooses by */
    const char
        *part_of;      /* name of the controller that this is a part of and chosen with; or NULL */
    const char *queue; /* name of the work queue in metrics, as in Kubernetes: "replicaset" */
    int workers;       /* threads that reconcile different keys at the same time */
    /* A controller pauses while the API server lacks the resource of one of its informers, except
     * for these, joined by commas; "*" is all. May be NULL. */
    const char *works_without;
    /* Before the informers start: gets them from the manager, registers handlers, makes c->state.
     */
    void (*setup)(struct controller *c);
    /* After the informers have synced, before the workers start; may be NULL. */
    void (*start)(struct controller *c);
    /* true: done, the key's failures are forgotten. false: logged (unless without an error), and
     * the key comes again after a back-off. To come again at a certain time,
     * workqueue_add_after(c->queue, ...) and return true. */
    bool (*reconcile)(struct controller *c, const char *key, struct error **err);
    void (*stop)(struct controller *c);       /* wakes what waits in reconcile; may be NULL */
    void (*free_state)(struct controller *c); /* after the informers have ended; may be NULL */
};

struct controller {
    const struct controller_type *type;
    struct manager *manager;
    struct kube_client *client;
    struct workqueue *queue;
    struct creation_pace *creations;
    int workers;
    struct informer **needed; /* see works_without */
    size_t needed_count;
    void *state; /* the controller's own */
};

/* For a controller whose type allows several: how many threads reconcile. */
struct worker_count {
    const char *controller; /* its name */
    int64_t count;
};

/* Of HorizontalPodAutoscalers. */
struct autoscaler_options {
    int64_t sync_period_ms; /* between two looks at one */
    int64_t
        downscale_stabilization_ms; /* for so long it must have been too large, unless it says */
    int64_t cpu_initialization_ms, initial_readiness_ms; /* see podautoscaler/replicas.h */
    double tolerance; /* by this part metrics may miss their target, unless it says */
};

/* The CA of one signer, in place of the cluster's. */
struct signer_files {
    const char *signer;
    char *cert_file, *key_file; /* NULL: the cluster's */
};

struct manager_options {
    /* Informers use this client, and so do the reads that a controller's role in
     * Kubernetes does not allow, because its controller takes them from an informer. */
    struct kube_client *client;
    bool use_service_accounts;
    const struct signer_files *signers; /* ended by a NULL signer; may be NULL */
    const char *controllers;            /* which of them run, see names.h; NULL is "*" */
    const char *cluster_cidr;     /* for nodeipam: one range, or one of each IP family joined by a
                                     comma; NULL     or "": none is assigned */
    const char *service_cidr;     /* kept free of pod CIDRs; may be NULL */
    int node_cidr_mask_size;      /* IPv4; 24 */
    int node_cidr_mask_size_ipv6; /* 64 */
    const char *load_balancer_ranges; /* as cluster_cidr; NULL or "": load balancers stay pending */
    bool load_balancer_node_addresses; /* instead of ranges: the addresses of the ready nodes */
    const char *load_balancer_reserved_ports; /* with those: "22,53/UDP"; may be NULL */
    const char *root_ca_file;                 /* PEM; may be NULL */
    const char *root_ca_data;                 /* without that file; NULL: no kube-root-ca.crt */
    const char *cluster_signing_cert_file,
        *cluster_signing_key_file;       /* PEM; NULL: nothing is signed */
    int64_t cluster_signing_duration_ms; /* the longest life of what is signed */
    int64_t csr_clean_period_ms;
    int64_t node_monitor_period_ms, node_monitor_grace_period_ms, node_startup_grace_period_ms;
    double node_eviction_rate;       /* nodes tainted NoExecute per second and zone; 0.1 */
    double unhealthy_zone_threshold; /* the share of failed nodes that makes a zone unhealthy */
    double secondary_eviction_rate;  /* in such a zone, if it has more than large_zone_nodes */
    int64_t large_zone_nodes;
    bool without_provisioning;
    int64_t terminated_pod_gc_threshold; /* 12500; 0 or less: none is removed */
    int64_t pod_gc_period_ms, pod_gc_quarantine_ms;
    /* How long a node that is not ready may keep a volume that no pod needs; 0: for ever. */
    int64_t force_detach_ms;
    int64_t namespace_settle_ms; /* between the first sight of a deletion and emptying */
    const struct worker_count *worker_counts; /* ended by a NULL name; NULL: as the types say */
    int64_t discovery_period_ms; /* how often the garbage collector looks for new resources */
    struct autoscaler_options autoscaler;
    int64_t legacy_token_clean_up_ms; /* for so long nobody has used a token that goes */
};
/* Kubernetes' defaults, but for the client. */
void manager_default_options(struct manager_options *o);

/* The options' strings must outlive the manager. `types` ends with NULL. */
struct manager *manager_new(const struct manager_options *o,
                            const struct controller_type *const *types);
/* Starts informers and, as soon as these have synced, the workers. Returns at once. */
void manager_start(struct manager *m);
/* True once the workers run. */
bool manager_running(const struct manager *m);
/* Ends workers and informers and waits for them. */
void manager_stop(struct manager *m);
void manager_free(struct manager *m); /* after manager_stop, or when it was never started */

const struct manager_options *manager_config(const struct manager *m);
bool manager_stopping(const struct manager *m);
/* The process's one informer of a resource, made at the first call. In setup() only. */
struct informer *manager_informer(struct manager *m, const char *api_version, const char *resource);
/* The same, but objects have apiVersion, kind and metadata only. Gives the full informer when there
 * is one already. */
struct informer *manager_metadata_informer(struct manager *m, const char *api_version,
                                           const char *resource);
/* The informer if some controller has asked for it, else NULL. At any time. */
struct informer *manager_find_informer(struct manager *m, const char *api_version,
                                       const char *resource);
/* The informers of the factory, in the order of their making: 0 .. until NULL. */
struct informer *manager_informer_at(struct manager *m, size_t i, const char **api_version,
                                     const char **resource);
/* An index on a shared informer; asking twice for one name is fine. In setup() only. */
void manager_index(struct manager *m, struct informer *i, const char *index_name,
                   informer_index_fn *fn);
/* The event recorder of a source component, "deployment-controller"; made at the first call. In
 * setup() only. */
struct recorder *manager_recorder(struct manager *m, const char *component);
/* A controller by its type's name, or NULL if it does not run. */
struct controller *manager_controller(struct manager *m, const char *name);

/* After a write that sums up many pods and began at that monotonic time: delays the key's next sync
 * by a multiple of what the write took, so a busy API server gets fewer and larger changes. */
void controller_batch_after_write(struct controller *c, const char *key, int64_t began_ms);

/* free_state for a state that is one allocation. */
void controller_free_state(struct controller *c);
/* A handler for controllers whose key is the object's own key; userdata: the struct controller. */
void controller_enqueue_object(void *userdata, enum informer_event event,
                               const struct kube_object *old, const struct kube_object *new_object);

/* Calls fn(ctx, 0..count-1), several at a time. Returns how many returned true; *err gets the first
 * failure. */
int run_parallel(int count, bool (*fn)(void *ctx, int i, struct error **err), void *ctx,
                 struct error **err);
/* As client-go's slow start: batches of 1, 2, 4, ... calls; after a batch with a failure no further
 * one is started. */
int run_slow_start(int count, bool (*fn)(void *ctx, int i, struct error **err), void *ctx,
                   struct error **err);

/* All controllers, in the order of their setup. */
extern const struct controller_type replicaset_controller, replication_controller,
    deployment_controller, statefulset_controller, daemonset_controller, endpoints_controller,
    endpointslice_controller, namespace_controller, serviceaccount_controller,
    clusterrole_aggregation_controller, root_ca_publisher, node_lifecycle_controller,
    node_monitor_controller, node_pods_controller, resource_quota_controller,
    taint_eviction_controller, pod_gc_controller, node_ipam_controller, service_lb_controller,
    node_lb_controller, endpointslice_mirroring_controller, garbage_collector,
    garbage_collector_orphan, garbage_collector_discovery, disruption_controller,
    stale_disruption_controller, csr_signing_controller, csr_approving_controller,
    csr_cleaner_controller, pvc_protection_controller, pv_protection_controller,
    persistent_volume_binder, ephemeral_volume_controller, attach_detach_controller,
    service_cidr_controller, service_ip_controller, horizontal_pod_autoscaler, job_controller,
    job_orphan_controller, ttl_after_finished_controller, cronjob_controller,
    volume_expand_controller, vac_protection_controller, resource_claim_controller,
    device_taint_eviction_controller, storage_version_migrator, node_ttl_controller,
    bootstrap_signer_controller, token_cleaner_controller, legacy_token_cleaner_controller,
    trust_bundle_publisher, pod_certificate_request_cleaner, token_secret_controller;
