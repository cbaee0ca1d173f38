/* Publishes Services of type LoadBalancer on the nodes' own addresses
 * (--load-balancer-node-addresses); kube-proxy serves the ports that the status lists. The Services
 * compete for ports, so they are reconciled together, oldest first, under one queue key. */
#include <string.h>
#include <sys/param.h>
#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"
#include "controller-manager/services/service_pods.h"
#include "controller-manager/services/servicelb_ports.h"

#define QUEUE_KEY     "load-balancers"
#define SERVICE_INDEX "service-of-any-manager"
#define EXCLUDE_LABEL "node.kubernetes.io/exclude-from-external-load-balancers"

/* Events expire, and a Service that is still pending must keep saying why. */
enum { REPEAT_WARNINGS_MS = 10 * 60 * 1000 };
/* A status repeats the ports for each address, and must fit into the store. */
enum { STATUS_PORTS_MAX = 20000 };

struct node_lb {
    struct informer *services, *nodes, *slices;
    struct recorder *recorder;
    struct lb_ports ports;
    struct strmap warnings; /* the Service's key and UID with the message, for each one reported */
    int64_t repeat_warnings_at_ms;
};

/* --- addresses --- */

static bool is_eligible(const cJSON *node)
{
    return condition_is(node, "Ready", "True") && !json_map_str(meta_labels(node), EXCLUDE_LABEL);
}

static bool keeps_traffic_local(const cJSON *service)
{
    return strcmp(json_str_or(service, "spec.externalTrafficPolicy", ""), "Local") == 0;
}

static const char *service_of_slice(const cJSON *slice)
{
    return json_map_str(meta_labels(slice), "kubernetes.io/service-name");
}

static void index_service(const cJSON *slice, void (*add)(void *, const char *), void *ctx)
{
    const char *name = service_of_slice(slice);
    cleanup_free char *key = name ? mem_printf("%s/%s", meta_ns(slice), name) : NULL;
    if (key)
        add(ctx, key);
}

static void find_nodes_with_endpoints(struct node_lb *s, const struct kube_object *service,
                                      struct strmap *names)
{
    cleanup_objects struct kube_object_list slices = {0};
    informer_by_index(s->slices, SERVICE_INDEX, service->key, &slices);
    for (size_t i = 0; i < slices.count; i++) {
        const cJSON *endpoint;
        cJSON_ArrayForEach (endpoint, json_get(slices.items[i]->json, "endpoints"))
            if (json_bool(endpoint, "conditions.ready", true) && json_str(endpoint, "nodeName"))
                strmap_add(names, json_str(endpoint, "nodeName"));
    }
}

static bool wants_address(const cJSON *service, const char *ip)
{
    const char *asked = json_str_or(service, "spec.loadBalancerIP", ""), *family;
    if (*asked && strcmp(asked, ip) != 0)
        return false;
    for (int i = 0; (family = service_ip_family(service, i)); i++)
        if (strcmp(family, strchr(ip, ':') ? "IPv6" : "IPv4") == 0)
            return true;
    return false;
}

/* Both types are listed: behind a cloud's NAT, clients use the external address and their packets
 * arrive with the internal one. only: the names of the nodes to use, or NULL for all. */
static void find_addresses(const cJSON *service, const struct kube_object_list *nodes,
                           const struct strmap *only, struct strmap *ips)
{
    static const char *const types[] = {"ExternalIP", "InternalIP"};
    for (size_t t = 0; t < ARRAY_LEN(types); t++) {
        for (size_t i = 0; i < nodes->count; i++) {
            const struct kube_object *node = nodes->items[i];
            if (!is_eligible(node->json) || (only && !strmap_has(only, node->name)))
                continue;
            const cJSON *address;
            cJSON_ArrayForEach (address, json_path(node->json, "status.addresses")) {
                const char *ip = json_str(address, "address");
                if (ip && strcmp(json_str_or(address, "type", ""), types[t]) == 0 &&
                    wants_address(service, ip))
                    strmap_add(ips, ip);
            }
        }
    }
}

/* Returns the Service's new status.loadBalancer. Sets `problem` if it lacks addresses. */
static cJSON *build_status(struct node_lb *s, const struct kube_object *service,
                           const struct kube_object_list *nodes, struct error **problem)
{
    cJSON *status = cJSON_CreateObject();
    cleanup_json cJSON *ports = lb_ports_held(&s->ports, service);
    cleanup_strmap struct strmap ips = {0}, with_endpoints = {0};
    if (!ports->child)
        return status;
    /* With the Local policy, a node without an endpoint drops the traffic. */
    if (keeps_traffic_local(service->json)) {
        find_nodes_with_endpoints(s, service, &with_endpoints);
        find_addresses(service->json, nodes, &with_endpoints, &ips);
    }
    if (ips.count == 0)
        find_addresses(service->json, nodes, NULL, &ips);
    size_t room = MAX(1, STATUS_PORTS_MAX / (size_t)cJSON_GetArraySize(ports)), listed = 0;
    if (ips.count > room)
        error_setf(problem, "with this many ports, only %zu addresses of the nodes are published",
                   room);
    for (const struct strmap_entry *ip = ips.first; ip && listed++ < room; ip = ip->next) {
        cJSON *item = cJSON_CreateObject();
        json_set_str(item, "ip", ip->key);
        json_set_str(item, "ipMode", "VIP");
        json_set(item, "ports", json_dup(ports));
        cJSON_AddItemToArray(json_ensure_array(status, "ingress"), item);
    }
    return status;
}

/* --- reconciling --- */

static bool write_status(struct controller *c, const struct kube_object *service,
                         const cJSON *status, struct error **err)
{
    struct node_lb *s = c->state;
    const cJSON *have = json_path(service->json, "status.loadBalancer.ingress");
    const cJSON *want = json_get(status, "ingress");
    if (want ? json_equal(have, want) : cJSON_GetArraySize(have) == 0)
        return true;
    cleanup_json cJSON *object = json_dup(service->json);
    json_set(object, "status.loadBalancer", json_dup(status));
    cleanup_error struct error *failure = NULL;
    cleanup_json cJSON *answer = update_status(c->client, "v1", "services", object, &failure);
    if (answer && want)
        recorder_event(s->recorder, service->json, "Normal", "EnsuredLoadBalancer",
                       "Ensured load balancer");
    return write_settled(answer != NULL, &failure, "NotFound", err);
}

/* Adds the Service's problem, if it has one, to `warnings`. */
static bool sync_service(struct controller *c, struct kube_object *service,
                         const struct kube_object_list *nodes, struct strmap *warnings,
                         struct error **err)
{
    struct node_lb *s = c->state;
    cleanup_error struct error *problem = NULL;
    bool acquired = lb_ports_acquire(&s->ports, service, &problem);
    cleanup_json cJSON *status = build_status(s, service, nodes, acquired ? &problem : NULL);
    const char *asked = json_str_or(service->json, "spec.loadBalancerIP", "");
    if (acquired && !status->child && *asked)
        error_setf(&problem, "spec.loadBalancerIP %s is not the address of a ready node", asked);
    else if (acquired && !status->child)
        error_setf(&problem, "no ready node without the label " EXCLUDE_LABEL
                             " has an address of the Service's IP families");
    cleanup_error struct error *failure = NULL;
    bool written = write_status(c, service, status, &failure);
    if (!problem && failure && !kube_error_is(failure, "Conflict"))
        error_setf(&problem, "%s", error_message(failure));
    if (problem) {
        cleanup_free char *warning =
            mem_printf("%s %s %s", service->key, meta_uid(service->json), error_message(problem));
        strmap_add(warnings, warning);
        if (!strmap_has(&s->warnings, warning))
            recorder_event(s->recorder, service->json, "Warning", "SyncLoadBalancerFailed",
                           "Error syncing load balancer: failed to ensure load balancer: %s",
                           error_message(problem));
    }
    return write_settled(written, &failure, NULL, err);
}

static int compare_by_age(const void *a, const void *b)
{
    const cJSON *x = (*(struct kube_object *const *)a)->json;
    const cJSON *y = (*(struct kube_object *const *)b)->json;
    int order = strcmp(json_str_or(x, "metadata.creationTimestamp", ""),
                       json_str_or(y, "metadata.creationTimestamp", ""));
    return order ? order
                 : (meta_version(x) > meta_version(y)) - (meta_version(x) < meta_version(y));
}

static int compare_by_name(const void *a, const void *b)
{
    return strcmp((*(struct kube_object *const *)a)->key, (*(struct kube_object *const *)b)->key);
}

static void list_sorted(struct informer *informer, int (*compare)(const void *, const void *),
                        struct kube_object_list *out)
{
    informer_list(informer, out);
    array_sort(out->items, out->count, sizeof(struct kube_object *), compare);
}

static bool sync_all_services(struct controller *c, const char *key, struct error **err)
{
    struct node_lb *s = c->state;
    cleanup_objects struct kube_object_list services = {0}, nodes = {0};
    list_sorted(s->services, compare_by_age, &services);
    list_sorted(s->nodes, compare_by_name, &nodes);
    lb_ports_refresh(&s->ports, &services);
    int64_t now = time_monotonic_ms();
    if (now >= s->repeat_warnings_at_ms) {
        strmap_clear(&s->warnings, NULL);
        s->repeat_warnings_at_ms = now + REPEAT_WARNINGS_MS;
    }
    struct strmap warnings = {0};
    cleanup_json cJSON *no_status = cJSON_CreateObject();
    bool ok = true;
    for (size_t i = 0; i < services.count; i++) {
        struct kube_object *service = services.items[i];
        if (lb_is_ours(service->json))
            ok &= sync_service(c, service, &nodes, &warnings, ok ? err : NULL);
        else if (!json_str(service->json, "spec.loadBalancerClass"))
            ok &= write_status(c, service, no_status, ok ? err : NULL);
    }
    strmap_clear(&s->warnings, NULL);
    s->warnings = warnings;
    if (warnings.count)
        workqueue_add_after(c->queue, key,
                            s->ports.must_retry ? HOST_PORT_GRACE_MS
                                                : s->repeat_warnings_at_ms - now);
    return ok;
}

/* --- what feeds the queue --- */

static bool uses_ports_of_nodes(const struct kube_object *service)
{
    const char *type = service ? json_str_or(service->json, "spec.type", "") : "";
    return strcmp(type, "LoadBalancer") == 0 || strcmp(type, "NodePort") == 0;
}

static void on_service(void *userdata, enum informer_event event, const struct kube_object *old,
                       const struct kube_object *now)
{
    (void)event;
    struct controller *c = userdata;
    if (uses_ports_of_nodes(old) || uses_ports_of_nodes(now))
        workqueue_add(c->queue, QUEUE_KEY);
}

static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *now)
{
    struct controller *c = userdata;
    if (event != INFORMER_UPDATED || is_eligible(old->json) != is_eligible(now->json) ||
        !json_equal_at(old->json, now->json, "status.addresses"))
        workqueue_add(c->queue, QUEUE_KEY);
}

static void on_slice(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *now)
{
    (void)event;
    struct controller *c = userdata;
    struct node_lb *s = c->state;
    const struct kube_object *slice = now ? now : old;
    const char *name = service_of_slice(slice->json);
    cleanup_object struct kube_object *service =
        name ? informer_get_ns(s->services, slice->ns, name) : NULL;
    if (service && lb_is_ours(service->json) && keeps_traffic_local(service->json))
        workqueue_add(c->queue, QUEUE_KEY);
}

static void note_host_port(void *found, const char *port)
{
    (void)port;
    *(bool *)found = true;
}

static bool has_host_ports(const struct kube_object *pod)
{
    bool found = false;
    if (pod)
        lb_index_host_ports(pod->json, note_host_port, &found);
    return found;
}

/* A Service may be waiting for a pod's host port. */
static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *now)
{
    struct controller *c = userdata;
    if (has_host_ports(old) && (event == INFORMER_DELETED || !has_host_ports(now)))
        workqueue_add(c->queue, QUEUE_KEY);
}

static void setup_node_lb(struct controller *c)
{
    struct node_lb *s = mem_alloc(sizeof *s);
    c->state = s;
    const struct manager_options *options = manager_config(c->manager);
    if (!options->load_balancer_node_addresses)
        return;
    /* The list was validated with the flags. */
    lb_ports_reserve(&s->ports, options->load_balancer_reserved_ports, NULL);
    s->recorder = manager_recorder(c->manager, "service-controller");
    s->services = manager_informer(c->manager, "v1", "services");
    s->nodes = manager_informer(c->manager, "v1", "nodes");
    s->slices = manager_informer(c->manager, "discovery.k8s.io/v1", "endpointslices");
    manager_index(c->manager, s->slices, SERVICE_INDEX, index_service);
    s->ports.pods = manager_informer(c->manager, "v1", "pods");
    manager_index(c->manager, s->ports.pods, HOST_PORT_INDEX, lb_index_host_ports);
    informer_add_handler(s->ports.pods, on_pod, c);
    informer_add_handler(s->services, on_service, c);
    informer_add_handler(s->nodes, on_node, c);
    informer_add_handler(s->slices, on_slice, c);
}

static void free_node_lb(struct controller *c)
{
    struct node_lb *s = c->state;
    lb_ports_clear(&s->ports);
    strmap_clear(&s->warnings, NULL);
    free(s);
}

const struct controller_type node_lb_controller = {.name = "node-lb-controller",
                                                   .part_of = "service-lb-controller",
                                                   .queue = "node_load_balancer",
                                                   .workers = 1,
                                                   .setup = setup_node_lb,
                                                   .reconcile = sync_all_services,
                                                   .free_state = free_node_lb};
