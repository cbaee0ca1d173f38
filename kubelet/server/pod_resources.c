/* The PodResources API, from which monitoring agents learn what each container has been given:
 * devices of device plugins, devices of ResourceClaims, and exclusive CPUs. Each response is built
 * in an arena from the kubelet's records. */
#include "kubelet/server/pod_resources.h"
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/program/features.h"
#include "common/cri-client/rpc_message.h"
#include "kubelet/cri/rpc_server.h"
#include "kubelet/devices/allocations.h"
#include "kubelet/devices/devices.pb-c.h"
#include "kubelet/dra/claims.h"
#include "kubelet/pod/pod.h"

#define SERVICE "/v1.PodResourcesLister/"

static void *new_message(struct arena *a, const ProtobufCMessageDescriptor *type)
{
    void *message = arena_alloc(a, type->sizeof_message);
    protobuf_c_message_init(type, message);
    return message;
}

static void *new_list(struct arena *a, size_t count)
{
    return arena_alloc(a, (count + 1) * sizeof(void *));
}

/* `numa_node` may be NULL. */
static Devices__ResourceIds *describe_device(struct arena *a, const char *resource, const char *id,
                                             const cJSON *numa_node)
{
    Devices__ResourceIds *out = new_message(a, &devices__resource_ids__descriptor);
    out->resource_name = arena_strdup(a, resource);
    out->ids = new_list(a, 1);
    out->ids[out->n_ids++] = arena_strdup(a, id);
    if (numa_node) {
        Devices__NumaNode *node = new_message(a, &devices__numa_node__descriptor);
        node->id = number_value(numa_node);
        out->topology = new_message(a, &devices__topology__descriptor);
        out->topology->nodes = new_list(a, 1);
        out->topology->nodes[out->topology->n_nodes++] = node;
    }
    return out;
}

/* `resources` maps each name to IDs, or to a grant that has them. As in Kubernetes, a device has an
 * entry of its own for each of its NUMA nodes. */
static Devices__ResourceIds **describe_devices(struct arena *a, const struct kubelet *k,
                                               const cJSON *resources, size_t *count)
{
    cleanup_free Devices__ResourceIds **list = NULL;
    const cJSON *resource, *id;
    cJSON_ArrayForEach (resource, resources) {
        cleanup_json cJSON *topology = device_plugins_topology(k->device_plugins, resource->string);
        const cJSON *ids = cJSON_IsArray(resource) ? resource : json_get(resource, "ids");
        cJSON_ArrayForEach (id, ids) {
            const char *name = cJSON_IsString(id) ? id->valuestring : "";
            const cJSON *node = cJSON_GetArrayItem(json_get(topology, name), 0);
            do {
                ARRAY_GROW(list, *count);
                list[(*count)++] = describe_device(a, resource->string, name, node);
            } while (node && (node = node->next));
        }
    }
    return list ? memcpy(new_list(a, *count), list, *count * sizeof(void *)) : NULL;
}

static int64_t *describe_cpus(struct arena *a, const cpu_set_t *cpus, size_t *count)
{
    int64_t *out = arena_alloc(a, ((size_t)CPU_COUNT(cpus) + 1) * sizeof *out);
    for (int cpu = 0; cpu < CPU_SETSIZE; cpu++)
        if (CPU_ISSET(cpu, cpus))
            out[(*count)++] = cpu;
    return out;
}

static Devices__ContainerResources *describe_container(struct arena *a, const struct kubelet *k,
                                                       const char *name, const cJSON *grants)
{
    Devices__ContainerResources *out = new_message(a, &devices__container_resources__descriptor);
    out->name = arena_strdup(a, name);
    out->devices = describe_devices(a, k, grants, &out->n_devices);
    cpu_set_t cpus;
    if (cpus_parse(json_str_or(grants, "cpu.cpus", ""), &cpus))
        out->cpus = describe_cpus(a, &cpus, &out->n_cpus);
    return out;
}

static Devices__ClaimedDevice *describe_claimed_device(struct arena *a, const cJSON *device)
{
    Devices__ClaimedDevice *out = new_message(a, &devices__claimed_device__descriptor);
    out->driver = arena_strdup(a, json_str_or(device, "driver", ""));
    out->pool = arena_strdup(a, json_str_or(device, "pool", ""));
    out->device = arena_strdup(a, json_str_or(device, "device", ""));
    out->share_id = arena_strdup(a, json_str_or(device, "shareID", ""));
    const cJSON *ids = json_get(device, "cdi"), *id;
    out->cdi_devices = new_list(a, (size_t)cJSON_GetArraySize(ids));
    cJSON_ArrayForEach (id, ids) {
        Devices__CdiDevice *cdi = new_message(a, &devices__cdi_device__descriptor);
        cdi->name = arena_strdup(a, cJSON_IsString(id) ? id->valuestring : "");
        out->cdi_devices[out->n_cdi_devices++] = cdi;
    }
    return out;
}

/* A container may use several requests of one claim, which is listed once. */
static void describe_claims(struct arena *a, const char *ns, const cJSON *uses,
                            Devices__ContainerResources *out)
{
    const cJSON *use, *device;
    size_t device_count = 0;
    cJSON_ArrayForEach (use, uses)
        device_count += (size_t)cJSON_GetArraySize(json_get(use, "devices"));
    cleanup_strmap struct strmap by_name = {0};
    out->claims = new_list(a, (size_t)cJSON_GetArraySize(uses));
    cJSON_ArrayForEach (use, uses) {
        struct strmap_entry *known = strmap_at(&by_name, json_str_or(use, "claim", ""));
        Devices__Claim *claim = known->value;
        if (!claim) {
            claim = known->value = new_message(a, &devices__claim__descriptor);
            claim->name = arena_strdup(a, known->key);
            claim->ns = arena_strdup(a, ns);
            claim->devices = new_list(a, device_count);
            out->claims[out->n_claims++] = claim;
        }
        cJSON_ArrayForEach (device, json_get(use, "devices"))
            claim->devices[claim->n_devices++] = describe_claimed_device(a, device);
    }
}

/* NULL for a pod that has ended. Init containers other than sidecars are left out. */
static Devices__PodResources *describe_pod(struct arena *a, struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *o =
        p->resources_released ? NULL : kube_object_ref(p->object);
    pthread_mutex_unlock(&p->lock);
    if (!o)
        return NULL;
    cleanup_json cJSON *record = allocations_of(p->kubelet->allocations, p->uid);
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(o->json, &all);
    Devices__PodResources *out = new_message(a, &devices__pod_resources__descriptor);
    out->name = arena_strdup(a, o->name);
    out->ns = arena_strdup(a, o->ns);
    out->containers = new_list(a, all.count);
    for (const struct pod_container *c = all.items; c < all.items + all.count; c++) {
        if (c->kind != CONTAINER_MAIN && c->kind != CONTAINER_SIDECAR)
            continue;
        Devices__ContainerResources *one =
            describe_container(a, p->kubelet, c->name, json_get(record, c->name));
        cleanup_json cJSON *uses = dra_container_devices(p->kubelet->claims, o->json, c->spec);
        if (feature_enabled(FEATURE_KubeletPodResourcesDynamicResources))
            describe_claims(a, o->ns, uses, one);
        out->containers[out->n_containers++] = one;
    }
    return out;
}

static bool list_pods(void *kubelet, const void *request, struct buf *response, struct error **err)
{
    (void)request, (void)err;
    cleanup_arena struct arena a = {0};
    struct pod **pods = pods_all(kubelet);
    size_t count = 0;
    while (pods[count])
        count++;
    Devices__PodResourcesList list = DEVICES__POD_RESOURCES_LIST__INIT;
    list.pods = new_list(&a, count);
    for (size_t i = 0; i < count; i++)
        if ((list.pods[list.n_pods] = describe_pod(&a, pods[i])))
            list.n_pods++;
    pods_free_list(pods);
    rpc_pack(&list.base, response);
    return true;
}

static bool get_pod(void *kubelet, const void *request, struct buf *response, struct error **err)
{
    const Devices__PodName *name = request;
    cleanup_arena struct arena a = {0};
    cleanup_pod struct pod *p = pods_find(kubelet, name->ns, name->name);
    Devices__OnePod one = DEVICES__ONE_POD__INIT;
    if (!p || !(one.pod = describe_pod(&a, p))) {
        error_setf(err, "pod %s in namespace %s not found", name->name, name->ns);
        return false;
    }
    rpc_pack(&one.base, response);
    return true;
}

static bool get_allocatable(void *kubelet, const void *request, struct buf *response,
                            struct error **err)
{
    (void)request, (void)err;
    const struct kubelet *k = kubelet;
    cleanup_arena struct arena a = {0};
    cpu_set_t cpus;
    cleanup_json cJSON *resources = allocations_allocatable(k->allocations, &cpus);
    Devices__Allocatable all = DEVICES__ALLOCATABLE__INIT;
    all.cpus = describe_cpus(&a, &cpus, &all.n_cpus);
    all.devices = describe_devices(&a, k, resources, &all.n_devices);
    rpc_pack(&all.base, response);
    return true;
}

bool pod_resources_serve(struct kubelet *k, struct error **err)
{
    static const struct rpc_method methods[] = {
        {SERVICE "List", &devices__empty__descriptor, list_pods},
        {SERVICE "Get", &devices__pod_name__descriptor, get_pod},
        {SERVICE "GetAllocatableResources", &devices__empty__descriptor, get_allocatable},
        {0}};
    cleanup_free char *dir = mem_printf("%s/pod-resources", k->root_dir);
    cleanup_free char *path = mem_printf("%s/kubelet.sock", dir);
    return make_directories(dir, 0750, err) && rpc_serve(path, methods, k, err);
}
