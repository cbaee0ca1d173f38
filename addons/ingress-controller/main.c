/* ingress-controller: requests from outside, by the rules of Ingresses and HTTPRoutes, to Services.
 * This file has the flags, the connection to the API and the order of the shutdown; the work is
 * done in controller.c. */
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "common/component/component_main.h"
#include "common/component/component_server.h"
#include "common/json/json_trimmed.h"
#include "common/program/component.h"
#include "common/client/leader_election.h"
#include "common/ingress/classes.h"
#include "common/network/local_pods.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/trace/span_export.h"
#include "common/base/timefmt.h"
#include "addons/ingress-controller/controller.h"
#include "addons/ingress-controller/traffic.h"

#define WORKERS_MAX 64
#define DEFAULT_CONFIG_MAP "ingress-nginx-controller"

static char *kubeconfig, *controller_class, *ingress_class, *gateway_controller, *publish_service,
    *default_certificate, *config_map, *default_backend, *nginx, *nginx_conf, *run_dir, *offline_dir;
static bool without_class, update_status = true;
static int64_t workers, health_port = 10254, shutdown_grace_ms = 5000, drain_ms = 240000;

static const struct flag flags[] = {
    {"kubeconfig", FLAG_STRING, &kubeconfig,
     "Kubeconfig file for connecting to the API server (default: the pod's ServiceAccount)"},
    {"controller-class", FLAG_STRING, &controller_class,
     "Serve the IngressClasses that have this spec.controller"},
    {"gateway-controller-name", FLAG_STRING, &gateway_controller,
     "Serve the GatewayClasses that have this spec.controllerName"},
    {"ingress-class", FLAG_STRING, &ingress_class,
     "Serve the Ingresses that have this kubernetes.io/ingress.class annotation"},
    {"watch-ingress-without-class", FLAG_BOOL, &without_class,
     "Also serve Ingresses that have no class"},
    {"publish-service", FLAG_STRING, &publish_service,
     "namespace/name of the Service whose addresses are written to the status of Ingresses"},
    {"update-status", FLAG_BOOL, &update_status,
     "Take part in electing the replica that writes statuses, events and the Services of Gateways"},
    {"default-ssl-certificate", FLAG_STRING, &default_certificate,
     "namespace/name of the Secret with the certificate for hosts that have none"},
    {"configmap", FLAG_STRING, &config_map,
     "namespace/name of the ConfigMap with global settings (default: ingress-nginx-controller in "
     "the pod's namespace)"},
    {"default-backend-service", FLAG_STRING, &default_backend,
     "namespace/name of the Service for requests that match no rule, and for custom-http-errors"},
    {"nginx", FLAG_STRING, &nginx, "Path of the nginx program"},
    {"nginx-configuration", FLAG_STRING, &nginx_conf, "Path of nginx.conf"},
    {"run-dir", FLAG_STRING, &run_dir,
     "Directory for the control socket, preferably on a tmpfs"},
    {"offline-dir", FLAG_STRING, &offline_dir,
     "Directory in which to save routes and the Secrets that they name, for use while the API is "
     "unreachable; needs a kubelet with --offline-restart"},
    {"worker-processes", FLAG_INT, &workers,
     "Number of nginx worker processes; 0 means one per CPU, at most 4"},
    {"healthz-port", FLAG_INT, &health_port, "Port for /healthz, /readyz, /metrics and /traffic"},
    {"shutdown-grace-period", FLAG_DURATION_MS, &shutdown_grace_ms,
     "How long to keep accepting connections after SIGTERM, so that nodes can stop sending them "
     "here"},
    {"drain-timeout", FLAG_DURATION_MS, &drain_ms,
     "How long requests in progress may take after --shutdown-grace-period"},
    FLAG_FLOW,
    {0},
};

static bool ready(void *userdata, struct error **why)
{
    if (controller_ready(userdata))
        return true;
    error_setf(why, "nginx has not got its first configuration yet");
    return false;
}

static int worker_count(void)
{
    long cpus = sysconf(_SC_NPROCESSORS_ONLN);
    if (workers > 0)
        return (int)(workers < WORKERS_MAX ? workers : WORKERS_MAX);
    return cpus < 1 ? 1 : cpus > 4 ? 4 : (int)cpus;
}

static bool run_controller(struct error **err)
{
    struct kube_client_config config;
    if (!kube_client_config_find(kubeconfig, &config, err))
        return false;
    struct kube_client *client = component_connect(&config, "ingress-controller", err);
    if (!client || !local_pods_enable_offline(offline_dir, err))
        return false;
    span_export_start_client("ingress-controller", NULL, client);
    const char *ns = getenv("POD_NAMESPACE"), *pod = getenv("POD_NAME");
    if (!ns || !*ns)
        ns = "ingress-nginx";
    if (!strchr(config_map, '/')) {
        cleanup_free char *name = config_map;
        config_map = mem_printf("%s/%s", ns, *name ? name : DEFAULT_CONFIG_MAP);
    }
    cleanup_free char *optional = mem_printf("%s/" DEFAULT_CONFIG_MAP, ns);
    cleanup_free char *identity = pod && *pod ? mem_strdup(pod) : leader_election_identity();
    struct controller *c = controller_start(
        &(struct controller_options){
            .client = client,
            .controller_class = controller_class,
            .ingress_class = ingress_class,
            .gateway_controller = gateway_controller,
            .without_class = without_class,
            .publish_service = publish_service,
            .default_certificate = default_certificate,
            .config_map = config_map,
            .needs_config_map = strcmp(config_map, optional) != 0,
            .default_backend = default_backend,
            .update_status = update_status,
            .ns = ns,
            .identity = identity,
            .node_name = getenv("NODE_NAME"),
            .node_address = getenv("HOST_IP"),
            .nginx = nginx,
            .nginx_conf = nginx_conf,
            .run_dir = run_dir,
            .workers = worker_count(),
        },
        err);
    if (!c || !component_serve(&(struct component_server_options){.bind_address = "0.0.0.0",
                                                                  .port = (int)health_port,
                                                                  .ready = ready,
                                                                  .page = traffic_page(run_dir),
                                                                  .userdata = c},
                               err))
        return false;
    log_info("Running", "class", controller_class, "version", SKIFF_VERSION);
    component_wait();
    log_info("Shutting down", "after", "grace period");
    time_sleep_ms(shutdown_grace_ms);
    controller_stop(c, drain_ms);
    span_export_stop();
    kube_client_free(client);
    return true;
}

int main(int argc, char **argv)
{
    mem_tune(MEM_CALM);
    json_check_trimmed(NULL); /* a pod cannot tell that it is under test; this only logs */
    component_init_signals();
    controller_class = mem_strdup(DEFAULT_CONTROLLER_CLASS);
    ingress_class = mem_strdup(DEFAULT_INGRESS_CLASS);
    gateway_controller = mem_strdup(DEFAULT_GATEWAY_CONTROLLER);
    publish_service = mem_strdup("");
    default_certificate = mem_strdup("");
    config_map = mem_strdup("");
    default_backend = mem_strdup("");
    nginx = mem_strdup("/usr/sbin/nginx");
    nginx_conf = mem_strdup("/etc/nginx/nginx.conf");
    run_dir = mem_strdup("/run/ingress");
    return component_main(argc, argv, flags, "Serves Ingresses and Gateways with nginx.",
                          run_controller);
}
