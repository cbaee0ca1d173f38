/* A port on the nodes' addresses belongs to the first Service that asks for it, until that Service
 * no longer lists it or the API makes it another Service's node port. The record that survives a
 * restart is status.loadBalancer.ingress[].ports. The ports of the cluster's own components are
 * never given out. */
#include "controller-manager/services/servicelb_ports.h"
#include <string.h>
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/network/component_ports.h"
#include "common/network/proxy_slice.h"
#include "controller-manager/framework/objects.h"

enum { PORT_KEY_MAX = 32 };

/* port: a ServicePort or a PortStatus. field: its member that has the number. Returns out. */
static const char *port_key(const cJSON *port, const char *field, char out[PORT_KEY_MAX])
{
    snprintf(out, PORT_KEY_MAX, "%.4s/%d", json_str_or(port, "protocol", "TCP"),
             (int)json_int(port, field, 0));
    return out;
}

static void release_service(void *service)
{
    kube_object_unref(service);
}

static void put_service(struct strmap *map, const char *key, struct kube_object *service)
{
    struct kube_object *before = strmap_put(map, key, kube_object_ref(service));
    if (before)
        kube_object_unref(before);
}

static bool is_same_service(const struct kube_object *a, const struct kube_object *b)
{
    return a && strcmp(a->key, b->key) == 0 && strcmp(meta_uid(a->json), meta_uid(b->json)) == 0;
}

void lb_ports_clear(struct lb_ports *p)
{
    strmap_clear(&p->reserved, NULL);
    strmap_clear(&p->host_ports, NULL);
    strmap_clear(&p->namespaces, NULL);
    strmap_clear(&p->owners, release_service);
    strmap_clear(&p->node_ports, release_service);
}

bool lb_ports_reserve(struct lb_ports *p, const char *list, struct error **err)
{
    cleanup_json cJSON *items = json_split_commas(list);
    const cJSON *item;
    cJSON_ArrayForEach (item, items) {
        char *end;
        long number = strtol(item->valuestring, &end, 10);
        const char *protocol = *end ? text_after(end, "/") : "TCP";
        if (number < 1 || number > 65535 || !protocol || !one_of(protocol, "TCP,UDP,SCTP")) {
            error_setf(err, "\"%s\" is not a port such as 22 or 53/UDP", item->valuestring);
            return false;
        }
        cleanup_free char *key = mem_printf("%s/%ld", protocol, number);
        strmap_add(&p->reserved, key);
    }
    return true;
}

bool lb_ports_check_list(const char *list, struct error **err)
{
    struct lb_ports scratch = {0};
    bool ok = lb_ports_reserve(&scratch, list, err);
    lb_ports_clear(&scratch);
    return ok;
}

bool lb_is_ours(const cJSON *service)
{
    return strcmp(json_str_or(service, "spec.type", ""), "LoadBalancer") == 0 &&
           !json_str(service, "spec.loadBalancerClass");
}

void lb_index_host_ports(const cJSON *pod, void (*add)(void *, const char *), void *ctx)
{
    static const char *const lists[] = {"spec.containers", "spec.initContainers"};
    if (!json_str(pod, "spec.nodeName") || pod_terminal(pod))
        return;
    const cJSON *container, *port;
    char key[PORT_KEY_MAX];
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        cJSON_ArrayForEach (container, json_path(pod, lists[i]))
            cJSON_ArrayForEach (port, json_get(container, "ports"))
                if (json_int(port, "hostPort", 0) &&
                    !one_of(json_str_or(port, "hostIP", "any"), "127.0.0.1,::1"))
                    add(ctx, port_key(port, "hostPort", key));
}

/* Sets the error and returns true if the nodes themselves need the ServicePort's port. */
static bool is_reserved(const struct lb_ports *p, const cJSON *port, struct error **err)
{
    char key[PORT_KEY_MAX];
    uint8_t protocol = 0;
    port_key(port, "port", key);
    proxy_protocol_parse(json_str(port, "protocol"), &protocol);
    const char *user = component_at_port(protocol, (int)json_int(port, "port", 0));
    if (user) {
        error_setf(err, "port %s of the nodes is used by %s", key, user);
        return true;
    }
    if (!strmap_has(&p->reserved, key))
        return false;
    error_setf(err, "port %s of the nodes is reserved by --load-balancer-reserved-ports", key);
    return true;
}

static bool is_others_node_port(const struct lb_ports *p, const char *key,
                                const struct kube_object *service, struct error **err)
{
    const struct kube_object *owner = strmap_get(&p->node_ports, key);
    if (!owner || is_same_service(owner, service))
        return false;
    error_setf(err, "port %s of the nodes is a node port of Service %s", key, owner->key);
    return true;
}

/* A namespace may have both, as some manifests of ingress controllers do. */
static bool is_used_by_others_pod(const struct lb_ports *p, const char *key, const char *ns)
{
    cleanup_objects struct kube_object_list pods = {0};
    informer_by_index(p->pods, HOST_PORT_INDEX, key, &pods);
    for (size_t i = 0; i < pods.count; i++)
        if (strcmp(pods.items[i]->ns, ns) != 0)
            return true;
    return false;
}

static bool is_others_host_port(struct lb_ports *p, const char *key,
                                const struct kube_object *service, struct error **err)
{
    cleanup_free char *entry = mem_printf("%s %s", key, service->ns);
    struct strmap_entry *refused = strmap_find(&p->host_ports, entry);
    if (is_used_by_others_pod(p, key, service->ns)) {
        strmap_at(&p->host_ports, entry)->number = 0;
    } else if (!refused || (refused->number && refused->number <= time_monotonic_ms())) {
        strmap_remove(&p->host_ports, entry);
        return false;
    } else {
        refused->number =
            refused->number ? refused->number : time_monotonic_ms() + HOST_PORT_GRACE_MS;
        p->must_retry = true;
    }
    error_setf(err, "port %s of the nodes is a host port of a pod in another namespace", key);
    return true;
}

static void record_node_ports(struct lb_ports *p, struct kube_object *service)
{
    const cJSON *port;
    char key[PORT_KEY_MAX];
    cJSON_ArrayForEach (port, json_path(service->json, "spec.ports"))
        if (json_int(port, "nodePort", 0))
            put_service(&p->node_ports, port_key(port, "nodePort", key), service);
    const cJSON *spec = json_get(service->json, "spec");
    if (json_int(spec, "healthCheckNodePort", 0))
        put_service(&p->node_ports, port_key(spec, "healthCheckNodePort", key), service);
}

static void keep_ports(struct lb_ports *p, struct kube_object *service, const struct strmap *before)
{
    const cJSON *first =
                    cJSON_GetArrayItem(json_path(service->json, "status.loadBalancer.ingress"), 0),
                *port;
    cleanup_strmap struct strmap published = {0};
    char key[PORT_KEY_MAX];
    cJSON_ArrayForEach (port, json_get(first, "ports"))
        strmap_add(&published, port_key(port, "port", key));
    cJSON_ArrayForEach (port, json_path(service->json, "spec.ports")) {
        if (is_others_node_port(p, port_key(port, "port", key), service, NULL))
            continue;
        /* What this process decided wins over a status, which may be out of date. */
        if (is_same_service(strmap_get(before, key), service) ||
            (!strmap_has(&p->owners, key) && strmap_has(&published, key) &&
             !is_reserved(p, port, NULL)))
            put_service(&p->owners, key, service);
    }
}

void lb_ports_refresh(struct lb_ports *p, const struct kube_object_list *services)
{
    struct strmap before = p->owners;
    p->owners = (struct strmap){0};
    p->must_retry = false;
    strmap_clear(&p->node_ports, release_service);
    strmap_clear(&p->namespaces, NULL);
    for (size_t i = 0; i < services->count; i++)
        record_node_ports(p, services->items[i]);
    for (size_t i = 0; i < services->count; i++)
        if (lb_is_ours(services->items[i]->json))
            keep_ports(p, services->items[i], &before);
    STRMAP_EACH (owner, &p->owners)
        strmap_count(&p->namespaces, ((const struct kube_object *)owner->value)->ns, 1);
    strmap_clear(&before, release_service);
}

bool lb_ports_acquire(struct lb_ports *p, struct kube_object *service, struct error **err)
{
    const cJSON *ports = json_path(service->json, "spec.ports"), *port;
    char key[PORT_KEY_MAX];
    int64_t lacking = 0;
    cJSON_ArrayForEach (port, ports) {
        const struct kube_object *owner = strmap_get(&p->owners, port_key(port, "port", key));
        if (is_same_service(owner, service))
            continue;
        if (owner) {
            error_setf(err, "port %s of the nodes is used by Service %s", key, owner->key);
            return false;
        }
        if (is_others_node_port(p, key, service, err) || is_reserved(p, port, err) ||
            is_others_host_port(p, key, service, err))
            return false;
        lacking++;
    }
    if (!lacking)
        return true;
    if (strmap_number(&p->namespaces, service->ns, 0) + lacking > LB_PORTS_PER_NAMESPACE) {
        error_setf(err, "a namespace may have at most %d ports of the nodes",
                   LB_PORTS_PER_NAMESPACE);
        return false;
    }
    strmap_count(&p->namespaces, service->ns, lacking);
    cJSON_ArrayForEach (port, ports)
        put_service(&p->owners, port_key(port, "port", key), service);
    return true;
}

cJSON *lb_ports_held(const struct lb_ports *p, const struct kube_object *service)
{
    cJSON *held = cJSON_CreateArray();
    const cJSON *port;
    char key[PORT_KEY_MAX];
    cJSON_ArrayForEach (port, json_path(service->json, "spec.ports")) {
        if (!is_same_service(strmap_get(&p->owners, port_key(port, "port", key)), service))
            continue;
        cJSON *status = cJSON_CreateObject();
        json_set_int(status, "port", json_int(port, "port", 0));
        json_set_str(status, "protocol", json_str_or(port, "protocol", "TCP"));
        cJSON_AddItemToArray(held, status);
    }
    return held;
}
