/* Endpoints objects (the form before EndpointSlices): one per Service with a selector, for its
 * first IP family, cut off at 1000 addresses. A sync builds the subsets anew and writes only if
 * something differs. Endpoints have no owner reference, so they are deleted here when their Service
 * goes. */
#include <stdlib.h>
#include <string.h>
#include "common/api/improvement.h"
#include "common/json/json.h"
#include "common/base/legacy_address.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/claim.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/pod_index.h"
#include "controller-manager/framework/requests.h"
#include "controller-manager/services/service_changes.h"
#include "controller-manager/services/service_pods.h"
#include "controller-manager/services/subsets.h"
#include "controller-manager/services/target_ports.h"

enum { MAX_ADDRESSES = 1000 };
#define LEFTOVER_PREFIX     "leftover:" /* of keys of a user's Endpoints that existed at the start */
#define CAPACITY_ANNOTATION "endpoints.kubernetes.io/over-capacity"
#define MANAGED_BY_LABEL    "endpoints.kubernetes.io/managed-by"
#define OUR_NAME            "endpoint-controller"

struct endpoints {
    struct informer *services, *pods, *endpoints;
    struct recorder *recorder;
    struct expectations *expectations;
    struct service_changes changes;
};

static cJSON *endpoint_address(const cJSON *pod, const cJSON *service, const char *ip)
{
    cJSON *a = cJSON_CreateObject();
    json_map_set_str(a, "ip", CANONICAL_ADDRESS(ip));
    const char *hostname = pod_endpoint_hostname(pod, service),
               *node = json_str_or(pod, "spec.nodeName", "");
    if (hostname)
        json_map_set_str(a, "hostname", hostname);
    json_map_set_str(a, "nodeName", node); /* refused if it is empty, as in Kubernetes */
    json_map_set(a, "targetRef", pod_target_ref(pod));
    return a;
}

struct member {
    const cJSON *pod, *ports;
    const char *ip;
    bool ready;
};

/* One subset for each list of ports. Addresses beyond the limit are left out, those that are not
 * ready first. */
static cJSON *group_by_ports(const cJSON *service, const struct member *members, size_t count, size_t ready)
{
    ready = ready < MAX_ADDRESSES ? ready : MAX_ADDRESSES;
    size_t room[2] = {MAX_ADDRESSES - ready, ready};
    cleanup_strmap struct strmap by_pointer = {0};
    cJSON *subsets = cJSON_CreateArray();
    for (const struct member *m = members; m < members + count; m++) {
        if (!room[m->ready])
            continue;
        room[m->ready]--;
        cleanup_free char *pointer = mem_printf("%p", (const void *)m->ports);
        struct strmap_entry *subset = strmap_at(&by_pointer, pointer);
        if (!subset->value) {
            cJSON_AddItemToArray(subsets, subset->value = cJSON_CreateObject());
            json_map_set(subset->value, "ports", json_dup(m->ports));
        }
        cJSON_AddItemToArray(json_ensure_array(subset->value, m->ready ? "addresses" : "notReadyAddresses"),
                             endpoint_address(m->pod, service, m->ip));
    }
    return subsets;
}

/* NULL as for subsets_pack(). */
static cJSON *wanted_subsets(const cJSON *service, const struct kube_object_list *pods,
                             bool *over_capacity)
{
    bool publish_not_ready = json_bool(service, "spec.publishNotReadyAddresses", false);
    bool is_portless = service_headless(service) && !cJSON_GetArraySize(json_path(service, "spec.ports"));
    cleanup_target_ports struct target_ports ports = target_ports_new(service, true);
    cleanup_free struct member *members = mem_alloc((pods->count + 1) * sizeof(*members));
    size_t count = 0, ready_count = 0; /* one more than fits shows that the rest is cut off */
    for (size_t i = 0; i < pods->count && ready_count <= MAX_ADDRESSES; i++) {
        const cJSON *pod = pods->items[i]->json;
        const char *ip = pod_ip(pod, service_ip_family(service, 0));
        if (!ip || !pod_is_endpoint(pod, publish_not_ready))
            continue;
        struct member m = {pod, target_ports_of_pod(&ports, pod), ip, publish_not_ready || pod_ready(pod)};
        if (!m.ports->child && !is_portless)
            continue;
        members[count++] = m;
        ready_count += m.ready;
    }
    cleanup_json cJSON *subsets = group_by_ports(service, members, count, ready_count);
    cJSON *packed = subsets_pack(subsets);
    *over_capacity = subsets_truncate(packed, MAX_ADDRESSES) || count > MAX_ADDRESSES;
    return packed;
}

static cJSON *wanted_labels(const cJSON *service)
{
    const cJSON *labels = meta_labels(service);
    cJSON *out = cJSON_IsObject(labels) ? json_dup(labels) : cJSON_CreateObject();
    if (service_headless(service))
        json_map_set_str(out, "service.kubernetes.io/headless", "");
    else
        map_remove(out, "service.kubernetes.io/headless");
    json_map_set_str(out, MANAGED_BY_LABEL, OUR_NAME);
    return out;
}

static void set_or_drop_annotation(cJSON *o, const char *key, const char *value)
{
    if (value)
        meta_set_annotation(o, key, value);
    else
        map_remove(json_path(o, "metadata.annotations"), key);
}

static bool delete_endpoints(struct controller *c, const char *key, struct error **err)
{
    struct endpoints *s = c->state;
    cleanup_object struct kube_object *cached = informer_get(s->endpoints, key);
    if (!cached)
        return true;
    /* Endpoints that a user wrote for a new Service cannot be made again. */
    cleanup_free char *service_path = kube_path_new("v1", "services", cached->ns, cached->name, NULL);
    cleanup_json cJSON *service = NULL;
    if (!read_live(c->client, service_path, NULL, &service, err))
        return false;
    cleanup_free char *path = kube_path_new("v1", "endpoints", cached->ns, cached->name, NULL);
    return service || delete_observed(c->client, path, cached->json, (struct deletion){0}, err);
}

/* Is the object full of ready addresses, with more left over, and none of them of a changed pod? */
static bool changes_are_cut_off(struct endpoints *s, const cJSON *service, const cJSON *endpoints,
                                const struct strmap *changed)
{
    const cJSON *subset, *address;
    if (!meta_annotation(endpoints, CAPACITY_ANNOTATION))
        return false;
    cJSON_ArrayForEach (subset, json_get(endpoints, "subsets")) {
        if (json_get(subset, "notReadyAddresses"))
            return false;
        cJSON_ArrayForEach (address, json_get(subset, "addresses"))
            if (strmap_has(changed, json_str(address, "targetRef.name")))
                return false;
    }
    struct label_selector *selector = label_selector_from_map(json_path(service, "spec.selector"));
    size_t ready = pods_selected_ready(s->pods, meta_ns(service), selector);
    label_selector_free(selector);
    return ready > MAX_ADDRESSES;
}

static bool report_leftover(struct endpoints *s, const char *key)
{
    cleanup_object struct kube_object *service = informer_get(s->services, key);
    cleanup_object struct kube_object *endpoints = service ? NULL : informer_get(s->endpoints, key);
    if (endpoints)
        recorder_event(s->recorder, endpoints->json, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
                       "Kept these Endpoints, which have no Service. Kubernetes deletes them when "
                       "its controller-manager starts");
    return true;
}

static bool sync_endpoints(struct controller *c, const char *key, struct error **err)
{
    struct endpoints *s = c->state;
    if (text_after(key, LEFTOVER_PREFIX))
        return report_leftover(s, text_after(key, LEFTOVER_PREFIX));
    cleanup_object struct kube_object *service = informer_get(s->services, key);
    if (!service) {
        /* The cache may still lack Endpoints that have just been created. */
        if (!service_changes_is_cache_current(&s->changes, key, s->expectations, s->endpoints))
            return true;
        service_changes_forget(&s->changes, key);
        expectations_forget(s->expectations, key);
        return delete_endpoints(c, key, err);
    }
    if (!service_has_selector(service->json)) {
        service_changes_forget(&s->changes, key);
        return true;
    }
    if (!service_changes_is_cache_current(&s->changes, key, s->expectations, s->endpoints))
        return true;
    cleanup_service_change struct service_change change = service_changes_take(&s->changes, key);
    cleanup_object struct kube_object *current = informer_get(s->endpoints, key);
    uint64_t service_mark = version_mark(meta_version(service->json));
    uint64_t mark = service_mark + (current ? version_mark(meta_version(current->json)) : 0);
    if (current && mark == change.mark &&
        (!change.pods.count || changes_are_cut_off(s, service->json, current->json, &change.pods))) {
        service_changes_synced(&s->changes, key, mark);
        return true;
    }
    cleanup_objects struct kube_object_list pods = {0};
    service_pods(service->json, s->pods, &pods);
    int64_t changed_at = service_change_trigger(&change, service->json, &pods);

    bool over_capacity = false;
    cleanup_json cJSON *subsets = wanted_subsets(service->json, &pods, &over_capacity);
    if (!subsets) {
        recorder_event(s->recorder, service->json, "Warning", "FailedToUpdateEndpoint",
                       "Failed to update endpoint %s: its subsets would repeat addresses more than %d times",
                       key, SUBSETS_REPEATS_MAX);
        return true;
    }
    cleanup_json cJSON *labels = wanted_labels(service->json);
    if (current) {
        const cJSON *have = json_get(current->json, "subsets");
        bool same = have && have->child ? json_equal(have, subsets) : !subsets->child;
        bool marked = meta_annotation(current->json, CAPACITY_ANNOTATION) != NULL;
        if (same && marked == over_capacity && json_equal(meta_labels(current->json), labels)) {
            service_changes_synced(&s->changes, key, mark);
            return true;
        }
    }

    cleanup_json cJSON *object = current ? json_dup(current->json) : cJSON_CreateObject();
    json_map_set_str(object, "apiVersion", "v1");
    json_map_set_str(object, "kind", "Endpoints");
    json_set_str(object, "metadata.name", service->name);
    json_set_str(object, "metadata.namespace", service->ns);
    json_set(object, "metadata.labels", json_dup(labels));
    char text[TIME_TEXT_MAX];
    set_or_drop_annotation(object, TRIGGER_TIME_ANNOTATION,
                           changed_at ? time_format(changed_at, text) : NULL);
    set_or_drop_annotation(object, CAPACITY_ANNOTATION, over_capacity ? "truncated" : NULL);
    if (subsets->child)
        json_map_set(object, "subsets", json_dup(subsets));
    else
        json_remove(object, "subsets");

    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = NULL;
    int64_t began_ms = time_monotonic_ms();
    if (current) {
        answer = update_object(c->client, "v1", "endpoints", object, &e);
    } else {
        cleanup_free char *path = kube_path_new("v1", "endpoints", service->ns, NULL, NULL);
        answer = kube_create(c->client, path, object, &e);
    }
    if (answer) {
        controller_batch_after_write(c, key, began_ms);
        expectations_wrote(s->expectations, key, meta_version(answer));
        service_changes_synced(&s->changes, key, service_mark + version_mark(meta_version(answer)));
        return true;
    }
    if (refused_by_namespace_end(e))
        return true;
    if (!kube_error_is(e, "Conflict") && !kube_error_is(e, "AlreadyExists"))
        recorder_event(s->recorder, object, "Warning",
                       current ? "FailedToUpdateEndpoint" : "FailedToCreateEndpoint",
                       "Failed to %s endpoint %s: %s", current ? "update" : "create for service",
                       key, error_message(e));
    return write_settled(false, &e, NULL, err);
}

/* Its Service may have gone away while nobody watched. Others may have Endpoints without a Service,
 * or before it. */
static void check_at_start(struct controller *c, const struct kube_object *endpoints)
{
    const char *by = json_map_str(meta_labels(endpoints->json), MANAGED_BY_LABEL);
    if (meta_annotation(endpoints->json, LEADER_ANNOTATION))
        return;
    cleanup_free char *key = mem_printf("%s%s", by && same_text(by, OUR_NAME) ? "" : LEFTOVER_PREFIX, endpoints->key);
    workqueue_add(c->queue, key);
}

/* As in Kubernetes, a user's edit stays until the Service or one of its pods changes. */
static void on_endpoints(void *userdata, enum informer_event event, const struct kube_object *old,
                         const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct endpoints *s = c->state;
    if (event == INFORMER_DELETED) {
        cleanup_object struct kube_object *service = informer_get(s->services, old->key);
        if (service)
            workqueue_add(c->queue, old->key);
    } else if (!informer_synced(s->endpoints)) {
        check_at_start(c, new_object);
    } else {
        service_changes_postpone(&s->changes, new_object->key);
    }
}

static void setup_endpoints(struct controller *c)
{
    struct endpoints *s = mem_alloc(sizeof(*s));
    c->state = s;
    s->expectations = expectations_new();
    s->recorder = manager_recorder(c->manager, OUR_NAME);
    s->services = manager_informer(c->manager, "v1", "services");
    s->pods = manager_informer(c->manager, "v1", "pods");
    s->endpoints = manager_informer(c->manager, "v1", "endpoints");
    informer_add_handler(s->services, controller_enqueue_object, c);
    service_changes_init(&s->changes, c);
    informer_add_handler(s->endpoints, on_endpoints, c);
}

static void free_endpoints(struct controller *c)
{
    struct endpoints *s = c->state;
    service_changes_clear(&s->changes);
    expectations_free(s->expectations);
    free(s);
}

const struct controller_type endpoints_controller = {.name = "endpoints-controller",
                                                     .queue = "endpoint",
                                                     .workers = 2,
                                                     .setup = setup_endpoints,
                                                     .reconcile = sync_endpoints,
                                                     .free_state = free_endpoints};
