/* EndpointSlices of Services with a selector. For each IP family a sync turns the pods into
 * endpoints and adds topology hints; slices.c lays them out and slice_writer.c writes them. The
 * queue's keys are Services, and only slices with this controller's managed-by label are
 * touched. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/legacy_address.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/claim.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"
#include "controller-manager/services/service_changes.h"
#include "controller-manager/services/service_pods.h"
#include "controller-manager/services/slice_writer.h"
#include "controller-manager/services/slices.h"
#include "controller-manager/services/target_ports.h"
#include "controller-manager/services/topology.h"

#define MANAGED_BY         "endpointslice-controller.k8s.io"
#define ZONE_LABEL         "topology.kubernetes.io/zone"
#define HINTS_ENABLED      "Topology Aware Hints has been enabled"
#define NODES_KEY          "nodes" /* in the queue, beside the Services: the zones have changed */

struct endpointslices {
    struct informer *services, *pods, *nodes, *slices;
    struct recorder *recorder;
    struct expectations *expectations;
    struct service_changes changes;
    pthread_mutex_t lock; /* of what follows */
    struct strmap topology; /* Service and family -> what its last event about topology said */
    char *zone_cpus;        /* the text of topology_zone_cpus(); NULL: the nodes must be read again */
    uint64_t zone_changes;
};

static bool ours(const cJSON *slice)
{
    const char *by = json_map_str(meta_labels(slice), SLICE_MANAGER_LABEL);
    return by && strcmp(by, MANAGED_BY) == 0;
}

/* Index "service": "namespace/service" of slices that are ours. */
static void index_service(const cJSON *slice, void (*add)(void *, const char *), void *ctx)
{
    const char *service = json_map_str(meta_labels(slice), SLICE_SERVICE_LABEL);
    if (!service || !ours(slice))
        return;
    cleanup_free char *key = mem_printf("%s/%s", meta_ns(slice), service);
    add(ctx, key);
}

/* --- what is wanted --- */

static cJSON *slice_endpoint(const cJSON *service, const cJSON *pod, const cJSON *node,
                             const char *ip)
{
    bool serving = pod_ready(pod), terminating = meta_deleting(pod);
    bool ready =
        json_bool(service, "spec.publishNotReadyAddresses", false) || (serving && !terminating);
    cJSON *e = cJSON_CreateObject();
    json_append_str(json_ensure_array(e, "addresses"), CANONICAL_ADDRESS(ip));
    json_set_bool(e, "conditions.ready", ready);
    json_set_bool(e, "conditions.serving", serving);
    json_set_bool(e, "conditions.terminating", terminating);
    const char *node_name = json_str_or(pod, "spec.nodeName", ""),
               *hostname = pod_endpoint_hostname(pod, service);
    const char *zone = json_map_str(meta_labels(node), ZONE_LABEL);
    if (hostname)
        json_map_set_str(e, "hostname", hostname);
    if (*node_name)
        json_map_set_str(e, "nodeName", node_name);
    if (zone && *zone)
        json_map_set_str(e, "zone", zone);
    json_map_set(e, "targetRef", pod_target_ref(pod));
    return e;
}

/* Returns the number of endpoints; *nodes_missing is set when pods were left out because their node
 * is not known (yet). */
static size_t wanted_endpoints(struct endpointslices *s, const cJSON *service,
                               const struct kube_object_list *pods, const char *family,
                               struct target_ports *ports, struct slice_endpoint *out, bool *nodes_missing)
{
    size_t count = 0;
    for (size_t i = 0; i < pods->count; i++) {
        const cJSON *pod = pods->items[i]->json;
        const char *ip = pod_ip(pod, family), *node_name = json_str_or(pod, "spec.nodeName", "");
        if (!ip || !pod_is_endpoint(pod, true))
            continue;
        cleanup_object struct kube_object *node =
            *node_name ? informer_get(s->nodes, node_name) : NULL;
        if (!node && !json_bool(service, "spec.publishNotReadyAddresses", false)) {
            *nodes_missing = true;
            continue;
        }
        out[count++] = (struct slice_endpoint){
            .endpoint = slice_endpoint(service, pod, node ? node->json : NULL, ip),
            .ports = target_ports_of_pod(ports, pod)};
    }
    return count;
}

static cJSON *wanted_labels(const cJSON *service)
{
    cJSON *labels = cJSON_CreateObject();
    const cJSON *l;
    cJSON_ArrayForEach(l, meta_labels(service)) if (cJSON_IsString(l))
        json_map_set_str(labels, l->string, l->valuestring);
    map_remove(labels, HEADLESS_LABEL);
    if (service_headless(service))
        json_map_set_str(labels, HEADLESS_LABEL, "");
    json_map_set_str(labels, SLICE_SERVICE_LABEL, meta_name(service));
    json_map_set_str(labels, SLICE_MANAGER_LABEL, MANAGED_BY);
    return labels;
}

/* Where traffic is wanted to stay near, endpoints say whom they are meant for
 * (https://kubernetes.io/docs/reference/networking/virtual-ips/#traffic-distribution). */
static void add_hints(const cJSON *service, struct slice_endpoint *endpoints, size_t count)
{
    const char *distribution = json_str_or(service, "spec.trafficDistribution", "");
    bool node = strcmp(distribution, "PreferSameNode") == 0;
    if (!node && strcmp(distribution, "PreferClose") != 0 &&
        strcmp(distribution, "PreferSameZone") != 0)
        return;
    for (size_t i = 0; i < count; i++) {
        cJSON *e = endpoints[i].endpoint;
        const char *const meant_for[][2] = {
            {"hints.forZones", json_str(e, "zone")},
            {"hints.forNodes", node ? json_str(e, "nodeName") : NULL}};
        for (size_t h = 0; h < ARRAY_LEN(meant_for); h++) {
            if (!json_bool(e, "conditions.ready", false) || !meant_for[h][1])
                continue;
            cJSON *name = cJSON_CreateObject();
            json_map_set_str(name, "name", meant_for[h][1]);
            cJSON_AddItemToArray(json_ensure_array(e, meant_for[h][0]), name);
        }
    }
}

/* An event whenever it begins, ends, or cannot be for another reason. */
static void report_topology(struct endpointslices *s, const cJSON *service, const char *key,
                            const char *family, bool wanted, const char *why)
{
    cleanup_free char *id = mem_printf("%s %s", key, family);
    const char *now = !wanted ? NULL : why ? why : HINTS_ENABLED;
    pthread_mutex_lock(&s->lock);
    cleanup_free char *old =
        now ? strmap_put(&s->topology, id, mem_strdup(now)) : strmap_remove(&s->topology, id);
    pthread_mutex_unlock(&s->lock);
    if (!now && old && strcmp(old, HINTS_ENABLED) == 0)
        now = why = "Topology Aware Hints has been disabled";
    if (now && (!old || strcmp(old, now) != 0))
        recorder_event(s->recorder, service, why ? "Warning" : "Normal",
                       why ? "TopologyAwareHintsDisabled" : "TopologyAwareHintsEnabled",
                       "%s, addressType: %s", now, family);
}

/* As in Kubernetes, a node's new size or role counts only from the next topology_node_changed(). */
static cJSON *zone_cpus(struct endpointslices *s)
{
    pthread_mutex_lock(&s->lock);
    uint64_t changes = s->zone_changes;
    cJSON *cpus = s->zone_cpus ? json_parse(s->zone_cpus, strlen(s->zone_cpus), NULL) : NULL;
    pthread_mutex_unlock(&s->lock);
    if (cpus)
        return cpus;
    cleanup_objects struct kube_object_list nodes = {0};
    informer_list(s->nodes, &nodes);
    cpus = topology_zone_cpus(&nodes);
    pthread_mutex_lock(&s->lock);
    if (changes == s->zone_changes && !s->zone_cpus)
        s->zone_cpus = json_text(cpus);
    pthread_mutex_unlock(&s->lock);
    return cpus;
}

static void add_topology(struct endpointslices *s, const struct slice_writer *w, const cJSON *service,
                         const struct kube_object_list *slices, struct slice_endpoint *endpoints, size_t count)
{
    bool wanted = topology_wanted(service);
    const char *why = NULL;
    if (wanted) {
        cleanup_json cJSON *cpus = zone_cpus(s);
        struct json_list unchanged = slices_unchanged(w, slices, endpoints, count);
        why = topology_add_hints(cpus, &unchanged, endpoints, count);
        free(unchanged.items);
    } else {
        add_hints(service, endpoints, count);
    }
    report_topology(s, service, w->key, w->family, wanted, why);
}

static bool reconcile_family(struct endpointslices *s, struct slice_writer *w, const cJSON *service,
                             const struct kube_object_list *pods,
                             const struct kube_object_list *slices, bool *nodes_missing,
                             struct error **err)
{
    cleanup_free struct slice_endpoint *wanted = mem_alloc((pods->count + 1) * sizeof(*wanted));
    cleanup_target_ports struct target_ports ports = target_ports_new(service, false);
    size_t count = wanted_endpoints(s, service, pods, w->family, &ports, wanted, nodes_missing);
    add_topology(s, w, service, slices, wanted, count);
    return slices_write(w, slices, wanted, count, err);
}

/* Deletes the slices of an address family that the Service has no more, and those that it does not
 * own, such as an earlier Service's. The others are added to `usable`. */
static bool delete_unusable(struct slice_writer *w, const cJSON *service, const struct kube_object_list *slices,
                            struct kube_object_list *usable, struct error **err)
{
    for (size_t i = 0; i < slices->count; i++) {
        const cJSON *slice = slices->items[i]->json;
        const char *type = json_str_or(slice, "addressType", ""), *family;
        bool wanted = false;
        for (int f = 0; (family = service_ip_family(service, f)); f++)
            wanted = wanted || strcmp(family, type) == 0;
        /* The garbage collector may be orphaning them right now. */
        if (wanted && (slice_is_owned(w, slice) || meta_has_finalizer(service, "orphan")))
            object_list_add(usable, slices->items[i]);
        else if (!meta_deleting(slice) && !slice_delete(w, slice, err))
            return false;
    }
    return true;
}

static void forget_topology(struct endpointslices *s, const char *key)
{
    static const char *const families[] = {"IPv4", "IPv6"};
    for (size_t f = 0; f < ARRAY_LEN(families); f++) {
        cleanup_free char *id = mem_printf("%s %s", key, families[f]);
        free(strmap_remove(&s->topology, id));
    }
}

/* --- only what has changed --- */

static void add_selected_pod(struct endpointslices *s, const struct kube_object *service, const char *name,
                             struct kube_object_list *pods)
{
    cleanup_object struct kube_object *pod = informer_get_ns(s->pods, service->ns, name);
    if (pod && service_selects(service->json, pod->json))
        object_list_add(pods, pod);
}

static const char *pod_of_endpoint(const cJSON *endpoint)
{
    return json_str_or(endpoint, "targetRef.name", "");
}

static int slice_size(const struct kube_object *slice)
{
    return cJSON_GetArraySize(json_get(slice->json, "endpoints"));
}

/* Chooses the slices of one family that hold changed pods, and for each set of ports the smallest
 * of the others, for new endpoints. Even a full one is chosen, so that the plan makes no placeholder. */
static void choose_slices(const struct kube_object_list *slices, const char *family, const struct strmap *changed,
                          struct kube_object_list *chosen)
{
    cleanup_strmap struct strmap smallest = {0}; /* ports -> slice */
    for (size_t i = 0; i < slices->count; i++) {
        const cJSON *slice = slices->items[i]->json, *endpoint;
        bool concerned = false;
        if (strcmp(json_str_or(slice, "addressType", ""), family) != 0 || meta_deleting(slice))
            continue;
        cJSON_ArrayForEach (endpoint, json_get(slice, "endpoints"))
            concerned = concerned || strmap_has(changed, pod_of_endpoint(endpoint));
        if (concerned) {
            object_list_add(chosen, slices->items[i]);
            continue;
        }
        cleanup_free char *ports = json_canonical_text(json_get(slice, "ports"));
        struct strmap_entry *best = strmap_at(&smallest, ports);
        if (!best->value || slice_size(slices->items[i]) < slice_size(best->value))
            best->value = slices->items[i];
    }
    STRMAP_EACH (best, &smallest)
        object_list_add(chosen, best->value);
}

static bool reconcile_changed(struct endpointslices *s, struct slice_writer *w, const struct kube_object *service,
                              const struct strmap *changed, const struct kube_object_list *slices,
                              bool *nodes_missing, struct error **err)
{
    cleanup_objects struct kube_object_list chosen = {0}, pods = {0};
    choose_slices(slices, w->family, changed, &chosen);
    for (size_t i = 0; i < chosen.count; i++) {
        const cJSON *endpoint;
        cJSON_ArrayForEach (endpoint, json_get(chosen.items[i]->json, "endpoints"))
            if (!strmap_has(changed, pod_of_endpoint(endpoint)))
                add_selected_pod(s, service, pod_of_endpoint(endpoint), &pods);
    }
    STRMAP_EACH (name, changed)
        add_selected_pod(s, service, name->key, &pods);
    return reconcile_family(s, w, service->json, &pods, &chosen, nodes_missing, err);
}

static uint64_t mark_of(struct endpointslices *s, const cJSON *service, const struct kube_object_list *slices)
{
    uint64_t mark = version_mark(meta_version(service)) + atomic_load(&s->changes.node_changes);
    for (size_t i = 0; i < slices->count; i++)
        mark += version_mark(meta_version(slices->items[i]->json));
    return mark;
}

/* --- one sync --- */

static bool requeue_overloaded(struct controller *c)
{
    struct endpointslices *s = c->state;
    cleanup_objects struct kube_object_list services = {0};
    informer_by_index(s->services, "topology", "", &services);
    cleanup_json cJSON *cpus = services.count ? zone_cpus(s) : NULL;
    for (size_t i = 0; i < services.count; i++) {
        cleanup_objects struct kube_object_list slices = {0};
        informer_by_index(s->slices, "service", services.items[i]->key, &slices);
        if (topology_needs_new_hints(cpus, &slices, service_ip_family(services.items[i]->json, 0)))
            workqueue_add(c->queue, services.items[i]->key);
    }
    return true;
}

static bool sync_service_slices(struct controller *c, const char *key, struct error **err)
{
    struct endpointslices *s = c->state;
    if (strcmp(key, NODES_KEY) == 0)
        return requeue_overloaded(c);
    cleanup_object struct kube_object *service = informer_get(s->services, key);
    if (!service) {
        service_changes_forget(&s->changes, key);
        pthread_mutex_lock(&s->lock);
        forget_topology(s, key);
        pthread_mutex_unlock(&s->lock);
        expectations_forget(s->expectations, key);
        return true; /* its slices go by their owner reference */
    }
    if (!service_has_selector(service->json)) {
        service_changes_forget(&s->changes, key);
        return true;
    }
    if (!service_changes_is_cache_current(&s->changes, key, s->expectations, s->slices))
        return true;
    cleanup_objects struct kube_object_list pods = {0}, slices = {0}, usable = {0};
    cleanup_service_change struct service_change change = service_changes_take(&s->changes, key);
    informer_by_index(s->slices, "service", key, &slices);
    uint64_t mark = mark_of(s, service->json, &slices);
    /* Topology hints are shares of the whole, and a deleted Service's slices may lack pods. */
    bool partial = mark == change.mark && !topology_wanted(service->json) && !meta_deleting(service->json);
    if (partial && !change.pods.count) {
        service_changes_synced(&s->changes, key, mark);
        return true;
    }
    if (!partial)
        service_pods(service->json, s->pods, &pods);
    int64_t changed_at = service_change_trigger(&change, service->json, &pods);

    char text[TIME_TEXT_MAX];
    cleanup_json cJSON *labels = wanted_labels(service->json),
                       *owner = controller_ref_new("v1", "Service", service->json);
    struct slice_writer w = {.client = c->client,
                             .expectations = s->expectations,
                             .key = key,
                             .ns = service->ns,
                             .service = service->name,
                             .owner = owner,
                             .labels = labels,
                             .is_owner_deleted = meta_deleting(service->json),
                             .mark = mark,
                             .trigger = changed_at ? time_format(changed_at, text) : NULL};
    bool nodes_missing = false;
    int64_t began_ms = time_monotonic_ms();
    cleanup_error struct error *e = NULL;
    bool ok = delete_unusable(&w, service->json, &slices, &usable, &e);
    for (int f = 0; ok && (w.family = service_ip_family(service->json, f)); f++)
        ok = partial ? reconcile_changed(s, &w, service, &change.pods, &usable, &nodes_missing, &e)
                     : reconcile_family(s, &w, service->json, &pods, &usable, &nodes_missing, &e);
    if (ok && nodes_missing) {
        error_setf(&e, "skipping Pods for Service %s: Node not found", key);
        ok = false;
    }
    if (!ok) {
        if (!kube_error_is(e, "Conflict"))
            recorder_event(s->recorder, service->json, "Warning", "FailedToUpdateEndpointSlices",
                           "Error updating Endpoint Slices for Service %s: %s", key,
                           error_message(e));
        return write_settled(false, &e, NULL, err);
    }
    service_changes_synced(&s->changes, key, w.mark);
    if (partial && w.mark != mark)
        controller_batch_after_write(c, key, began_ms);
    return true;
}

/* --- what feeds the queue --- */

static void enqueue_key(void *ctx, const char *key)
{
    struct controller *c = ctx;
    workqueue_add(c->queue, key);
}

static void postpone_key(void *ctx, const char *key)
{
    struct endpointslices *s = ((struct controller *)ctx)->state;
    service_changes_postpone(&s->changes, key);
}

static void report_if_lost(struct endpointslices *s, const struct kube_object *old, const cJSON *slice)
{
    const char *name = json_map_str(meta_labels(old->json), SLICE_SERVICE_LABEL);
    if (!name || !ours(old->json) || meta_deleting(old->json) ||
        !(meta_deleting(slice) || slice_is_relabelled(old->json, slice)))
        return;
    cleanup_object struct kube_object *service = informer_get_ns(s->services, old->ns, name);
    if (service && service_has_selector(service->json) && !meta_deleting(service->json))
        slice_report_replacement(s->recorder, service->json, slice);
}

static void on_slice(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *new_object)
{
    bool starts_sync = event != INFORMER_UPDATED || slice_edit_starts_sync(old->json, new_object->json);
    if (event == INFORMER_UPDATED)
        report_if_lost(((struct controller *)userdata)->state, old, new_object->json);
    if (old)
        index_service(old->json, starts_sync ? enqueue_key : postpone_key, userdata);
    if (new_object && starts_sync)
        index_service(new_object->json, enqueue_key, userdata);
}

static void index_topology(const cJSON *service, void (*add)(void *, const char *), void *ctx)
{
    if (topology_wanted(service))
        add(ctx, "");
}

/* The shares of all zones change with a node. */
static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct endpointslices *s = c->state;
    if (event == INFORMER_DELETED ||
        (old && !json_equal(json_get(meta_labels(old->json), ZONE_LABEL), json_get(meta_labels(new_object->json), ZONE_LABEL))))
        atomic_fetch_add(&s->changes.node_changes, 1);
    if (!topology_node_changed(old ? old->json : NULL, new_object ? new_object->json : NULL))
        return;
    pthread_mutex_lock(&s->lock);
    free(s->zone_cpus);
    s->zone_cpus = NULL;
    s->zone_changes++;
    pthread_mutex_unlock(&s->lock);
    workqueue_add(c->queue, NODES_KEY);
}

static void setup_endpoint_slices(struct controller *c)
{
    struct endpointslices *s = mem_alloc(sizeof(*s));
    c->state = s;
    pthread_mutex_init(&s->lock, NULL);
    s->expectations = expectations_new();
    s->recorder = manager_recorder(c->manager, "endpoint-slice-controller");
    s->services = manager_informer(c->manager, "v1", "services");
    s->pods = manager_informer(c->manager, "v1", "pods");
    s->nodes = manager_informer(c->manager, "v1", "nodes");
    s->slices = manager_informer(c->manager, "discovery.k8s.io/v1", "endpointslices");
    manager_index(c->manager, s->slices, "service", index_service);
    manager_index(c->manager, s->services, "topology", index_topology);
    informer_add_handler(s->services, controller_enqueue_object, c);
    service_changes_init(&s->changes, c);
    informer_add_handler(s->nodes, on_node, c);
    informer_add_handler(s->slices, on_slice, c);
}

static void free_endpoint_slices(struct controller *c)
{
    struct endpointslices *s = c->state;
    service_changes_clear(&s->changes);
    strmap_clear(&s->topology, free);
    free(s->zone_cpus);
    expectations_free(s->expectations);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

const struct controller_type endpointslice_controller = {.name = "endpointslice-controller",
                                                         .queue = "endpoint_slice",
                                                         .workers = 2,
                                                         .setup = setup_endpoint_slices,
                                                         .reconcile = sync_service_slices,
                                                         .free_state = free_endpoint_slices};
