/* Endpoints that somebody writes for a Service without a selector, shown as EndpointSlices too
 * (https://kubernetes.io/docs/concepts/services-networking/endpoint-slices/#endpointslice-mirroring).
 */
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/legacy_address.h"
#include "common/base/mem.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/services/service_changes.h"
#include "controller-manager/services/service_pods.h"
#include "controller-manager/services/slice_writer.h"
#include "controller-manager/services/subsets.h"

#define MANAGED_BY         "endpointslicemirroring-controller.k8s.io"
#define SKIP_MIRROR_LABEL  "endpointslice.kubernetes.io/skip-mirror"
/* Each subset is a slice, and others' Endpoints wait while those are written. */
enum { STALE_CACHE_RECHECK_MS = 1000, MAX_MIRRORED_SUBSETS = 1000 };

struct mirroring {
    struct informer *services, *endpoints, *slices;
    struct recorder *recorder;
    struct expectations *expectations;
};

/* Index "mirrored": "namespace/service" of slices that are ours. */
static void index_mirrored(const cJSON *slice, void (*add)(void *, const char *), void *ctx)
{
    const char *service = json_map_str(meta_labels(slice), SLICE_SERVICE_LABEL);
    const char *by = json_map_str(meta_labels(slice), SLICE_MANAGER_LABEL);
    if (!service || !by || strcmp(by, MANAGED_BY) != 0)
        return;
    cleanup_free char *key = mem_printf("%s/%s", meta_ns(slice), service);
    add(ctx, key);
}

/* --- what is wanted --- */

static bool to_be_mirrored(const cJSON *endpoints, const cJSON *service)
{
    const char *skip = json_map_str(meta_labels(endpoints), SKIP_MIRROR_LABEL);
    return endpoints && !(skip && strcmp(skip, "true") == 0) && !meta_annotation(endpoints, LEADER_ANNOTATION) &&
           service && !cJSON_GetArraySize(json_path(service, "spec.selector"));
}

static cJSON *slice_ports(const cJSON *subset)
{
    cJSON *ports = cJSON_CreateArray();
    const cJSON *p;
    cJSON_ArrayForEach(p, json_get(subset, "ports"))
    {
        cJSON *port = cJSON_CreateObject();
        json_map_set_str(port, "name", json_str_or(p, "name", ""));
        json_map_set_str(port, "protocol", json_str_or(p, "protocol", "TCP"));
        json_set_int(port, "port", json_int(p, "port", 0));
        if (json_str(p, "appProtocol"))
            json_map_set_str(port, "appProtocol", json_str(p, "appProtocol"));
        cJSON_AddItemToArray(ports, port);
    }
    return ports;
}

static cJSON *slice_endpoint(const cJSON *address, const char *ip, bool ready)
{
    cJSON *e = cJSON_CreateObject();
    cJSON_AddItemToArray(json_ensure_array(e, "addresses"), cJSON_CreateString(ip));
    json_set_bool(e, "conditions.ready", ready);
    static const char *const copied[] = {"hostname", "nodeName"};
    for (size_t i = 0; i < ARRAY_LEN(copied); i++)
        if (json_str(address, copied[i]))
            json_map_set_str(e, copied[i], json_str(address, copied[i]));
    if (json_get(address, "targetRef"))
        json_map_set(e, "targetRef", json_dup(json_get(address, "targetRef")));
    return e;
}

struct wanted {
    struct slice_endpoint *items;
    size_t count;
};

static const char *const address_lists[] = {"addresses", "notReadyAddresses"};

/* wanted: for IPv4 and for IPv6. Returns how many addresses did not fit. */
static size_t add_addresses(struct wanted wanted[2], const cJSON *subset, const cJSON *ports)
{
    const cJSON *address;
    size_t seen = 0;
    for (size_t list = 0; list < ARRAY_LEN(address_lists); list++)
        cJSON_ArrayForEach (address, json_get(subset, address_lists[list])) {
            if (seen++ >= MAX_MIRRORED_PER_SLICE)
                continue;
            const char *ip = CANONICAL_ADDRESS(json_str_or(address, "ip", ""));
            struct wanted *w = &wanted[strchr(ip, ':') != NULL];
            ARRAY_GROW(w->items, w->count);
            w->items[w->count++] = (struct slice_endpoint){.endpoint = slice_endpoint(address, ip, !list),
                                                           .ports = ports};
        }
    return seen > MAX_MIRRORED_PER_SLICE ? seen - MAX_MIRRORED_PER_SLICE : 0;
}

static cJSON *wanted_annotations(const cJSON *endpoints)
{
    const cJSON *annotations = json_path(endpoints, "metadata.annotations");
    cJSON *out = cJSON_IsObject(annotations) ? json_dup(annotations) : cJSON_CreateObject();
    map_remove(out, TRIGGER_TIME_ANNOTATION);
    map_remove(out, "kubectl.kubernetes.io/last-applied-configuration");
    return out;
}

static cJSON *wanted_labels(const cJSON *endpoints)
{
    const cJSON *labels = meta_labels(endpoints);
    cJSON *out = cJSON_IsObject(labels) ? json_dup(labels) : cJSON_CreateObject();
    json_map_set_str(out, SLICE_SERVICE_LABEL, meta_name(endpoints));
    json_map_set_str(out, SLICE_MANAGER_LABEL, MANAGED_BY);
    return out;
}

/* --- the loop --- */

static bool delete_all(struct slice_writer *w, const struct kube_object_list *slices,
                       const char *family, struct error **err)
{
    for (size_t i = 0; i < slices->count; i++) {
        const cJSON *slice = slices->items[i]->json;
        if (!meta_deleting(slice) &&
            (!family || strcmp(json_str_or(slice, "addressType", ""), family) == 0) &&
            !slice_delete(w, slice, err))
            return false;
    }
    return true;
}

static bool mirror(struct mirroring *s, struct slice_writer w, const cJSON *endpoints,
                   const struct kube_object_list *slices, struct error **err)
{
    cleanup_json cJSON *labels = wanted_labels(endpoints), *annotations = wanted_annotations(endpoints),
                       *owner = controller_ref_new("v1", "Endpoints", endpoints),
                       *subsets = subsets_pack(json_get(endpoints, "subsets")), *port_lists = cJSON_CreateArray();
    if (!subsets || cJSON_GetArraySize(subsets) > MAX_MIRRORED_SUBSETS) {
        recorder_event(s->recorder, endpoints, "Warning", "TooManyAddressesToMirror",
                       "The Endpoints are not mirrored: grouped by their ports, they have more than %d subsets "
                       "or repeat addresses more than %d times",
                       MAX_MIRRORED_SUBSETS, SUBSETS_REPEATS_MAX);
        return delete_all(&w, slices, NULL, err);
    }
    w.ns = meta_ns(endpoints);
    w.service = meta_name(endpoints);
    w.owner = owner;
    w.labels = labels;
    w.mirrored_annotations = annotations;
    w.is_owner_deleted = meta_deleting(endpoints);
    struct wanted wanted[2] = {{0}};
    size_t skipped = 0;
    const cJSON *subset;
    cJSON_ArrayForEach (subset, subsets) {
        cJSON *ports = slice_ports(subset);
        cJSON_AddItemToArray(port_lists, ports);
        skipped += add_addresses(wanted, subset, ports);
    }
    if (skipped)
        recorder_event(s->recorder, endpoints, "Warning", "TooManyAddressesToMirror",
                       "A max of %d addresses can be mirrored to EndpointSlices per Endpoints subset. "
                       "%zu addresses were skipped",
                       MAX_MIRRORED_PER_SLICE, skipped);
    bool ok = true;
    for (int v6 = 0; v6 < 2; v6++) {
        struct error **first = ok ? err : NULL;
        w.family = v6 ? "IPv6" : "IPv4";
        ok &= wanted[v6].count ? slices_write(&w, slices, wanted[v6].items, wanted[v6].count, first)
                               : delete_all(&w, slices, w.family, first);
        free(wanted[v6].items);
    }
    return ok;
}

static bool sync_mirrored_slices(struct controller *c, const char *key, struct error **err)
{
    struct mirroring *s = c->state;
    if (!expectations_met(s->expectations, key, s->slices)) {
        workqueue_add_after(c->queue, key, STALE_CACHE_RECHECK_MS);
        return true;
    }
    cleanup_object struct kube_object *endpoints = informer_get(s->endpoints, key),
                                      *service = informer_get(s->services, key);
    cleanup_objects struct kube_object_list slices = {0};
    informer_by_index(s->slices, "mirrored", key, &slices);
    struct slice_writer w = {.client = c->client, .expectations = s->expectations, .key = key};
    if (to_be_mirrored(endpoints ? endpoints->json : NULL, service ? service->json : NULL))
        return mirror(s, w, endpoints->json, &slices, err);
    if (!slices.count)
        expectations_forget(s->expectations, key);
    return delete_all(&w, &slices, NULL, err);
}

static void enqueue_key(void *ctx, const char *key)
{
    workqueue_add(((struct controller *)ctx)->queue, key);
}

static void report_if_lost(struct mirroring *s, const struct kube_object *old, const cJSON *slice)
{
    const char *name = json_map_str(meta_labels(old->json), SLICE_SERVICE_LABEL);
    const char *by = json_map_str(meta_labels(old->json), SLICE_MANAGER_LABEL);
    if (!name || !by || strcmp(by, MANAGED_BY) != 0 || !slice_is_relabelled(old->json, slice))
        return;
    cleanup_object struct kube_object *service = informer_get_ns(s->services, old->ns, name);
    if (service)
        slice_report_replacement(s->recorder, service->json, slice);
}

static void on_slice(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *new_object)
{
    if (event == INFORMER_UPDATED && !slice_edit_starts_sync(old->json, new_object->json))
        return;
    if (event == INFORMER_UPDATED)
        report_if_lost(((struct controller *)userdata)->state, old, new_object->json);
    if (old)
        index_mirrored(old->json, enqueue_key, userdata);
    if (new_object)
        index_mirrored(new_object->json, enqueue_key, userdata);
}

static void on_service(void *userdata, enum informer_event event, const struct kube_object *old,
                       const struct kube_object *new_object)
{
    if (event != INFORMER_UPDATED || !json_equal_at(old->json, new_object->json, "spec.selector"))
        controller_enqueue_object(userdata, event, old, new_object);
}

static void setup_slice_mirroring(struct controller *c)
{
    struct mirroring *s = mem_alloc(sizeof(*s));
    c->state = s;
    s->expectations = expectations_new();
    s->recorder = manager_recorder(c->manager, "endpoint-slice-mirroring-controller");
    s->services = manager_informer(c->manager, "v1", "services");
    s->endpoints = manager_informer(c->manager, "v1", "endpoints");
    s->slices = manager_informer(c->manager, "discovery.k8s.io/v1", "endpointslices");
    manager_index(c->manager, s->slices, "mirrored", index_mirrored);
    informer_add_handler(s->services, on_service, c);
    informer_add_handler(s->endpoints, controller_enqueue_object, c);
    informer_add_handler(s->slices, on_slice, c);
}

static void free_slice_mirroring(struct controller *c)
{
    struct mirroring *s = c->state;
    expectations_free(s->expectations);
    free(s);
}

const struct controller_type endpointslice_mirroring_controller = {
    .name = "endpointslice-mirroring-controller",
    .queue = "endpoint_slice_mirroring",
    .workers = 1,
    .setup = setup_slice_mirroring,
    .reconcile = sync_mirrored_slices,
    .free_state = free_slice_mirroring};
