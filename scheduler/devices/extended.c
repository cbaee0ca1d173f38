/* Each sidecar and regular container gets a request of its own for each resource. An init container
 * has ended before later containers start, so it borrows their requests; if those are too few, all
 * init containers share one more. Requests are named as in Kubernetes, by the position of the
 * container in the pod and of the resource among the container's sorted requests. */
#include "scheduler/devices/extended.h"
#include "common/api/devices.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "common/program/features.h"

enum { NAME_PREFIX_MAX = 58 };

/* --- which class provides a resource --- */

/* Of several classes with the same resource, the newest wins, and then the first by name. */
static int compare_precedence(const void *one, const void *other)
{
    const struct kube_object *a = *(struct kube_object *const *)one,
                             *b = *(struct kube_object *const *)other;
    int order = strcmp(json_str_or(b->json, "metadata.creationTimestamp", ""),
                       json_str_or(a->json, "metadata.creationTimestamp", ""));
    return order ? order : strcmp(a->name, b->name);
}

void extended_resources_index(struct cache *cache, struct informer *classes)
{
    if (!feature_enabled(FEATURE_DRAExtendedResource))
        return;
    cleanup_objects struct kube_object_list all = {0};
    informer_list(classes, &all);
    array_sort(all.items, all.count, sizeof(struct kube_object *), compare_precedence);
    strmap_clear(&cache->device_resources, free);
    for (size_t i = 0; i < all.count; i++) {
        const struct kube_object *class = all.items[i];
        cleanup_free char *implicit = mem_printf(DEVICE_CLASS_RESOURCE "%s", class->name);
        const char *names[] = {implicit, json_str(class->json, "spec.extendedResourceName")};
        for (size_t k = 0; k < ARRAY_LEN(names); k++)
            if (names[k] && !strmap_has(&cache->device_resources, names[k]))
                strmap_put(&cache->device_resources, names[k], mem_strdup(class->name));
    }
    cache->generation++;
}

bool extended_resources_wanted(const struct cache *cache, const struct pod_template *t)
{
    for (size_t i = 0; i < t->requests.scalar_count; i++)
        if (t->requests.scalars[i].value > 0 &&
            strmap_has(&cache->device_resources, t->requests.scalars[i].name))
            return true;
    return false;
}

const char *extended_resource_class(const struct cache *cache, const struct node_info *n,
                                    const struct scalar *request)
{
    if (request->value <= 0 || resources_scalar(&n->allocatable, request->name) > 0)
        return NULL;
    return strmap_get(&cache->device_resources, request->name);
}

/* --- the requests for one resource --- */

struct user {
    const char *container;
    char request[48];
    bool is_init;
    int64_t count; /* of an init container: what it cannot borrow, once that is known */
};

struct demand {
    const char *resource, *class;
    struct user *users; /* in the order in which they start */
    size_t user_count;
    int containers_seen;
    cJSON *requests, *mappings;
};

static void find_users(struct demand *d, const cJSON *containers, bool init)
{
    const cJSON *container, *other;
    cJSON_ArrayForEach (container, containers) {
        const cJSON *amounts = json_path(container, "resources.requests");
        struct user user = {.container = json_str_or(container, "name", ""),
                            .is_init = init && !container_is_sidecar(container),
                            .count = quantity_text_value(json_map_str(amounts, d->resource))};
        int index = d->containers_seen++, position = 0;
        if (user.count <= 0)
            continue;
        cJSON_ArrayForEach (other, amounts)
            position += strcmp(other->string, d->resource) < 0;
        snprintf(user.request, sizeof user.request, "container-%d-request-%d", index, position);
        ARRAY_GROW(d->users, d->user_count);
        d->users[d->user_count++] = user;
    }
}

static void add_request(struct demand *d, const struct user *user)
{
    cJSON *request = cJSON_CreateObject();
    json_set_str(request, "name", user->request);
    json_set_str(request, "exactly.deviceClassName", d->class);
    json_set_str(request, "exactly.allocationMode", "ExactCount");
    json_set_int(request, "exactly.count", user->count);
    cJSON_AddItemToArray(d->requests, request);
}

static void add_mapping(struct demand *d, const struct user *user, const struct user *owner)
{
    cJSON *mapping = cJSON_CreateObject();
    json_set_str(mapping, "containerName", user->container);
    json_set_str(mapping, "resourceName", d->resource);
    json_set_str(mapping, "requestName", owner->request);
    cJSON_AddItemToArray(d->mappings, mapping);
}

static void borrow_requests(struct demand *d, struct user *user)
{
    for (const struct user *later = user + 1; later < d->users + d->user_count && user->count > 0;
         later++) {
        if (!later->is_init) {
            add_mapping(d, user, later);
            user->count -= later->count;
        }
    }
}

static void add_requests(struct demand *d)
{
    const struct user *largest = NULL;
    for (size_t i = 0; i < d->user_count; i++) {
        struct user *user = &d->users[i];
        if (user->is_init) {
            borrow_requests(d, user);
            largest = user->count > (largest ? largest->count : 0) ? user : largest;
        } else {
            add_request(d, user);
            add_mapping(d, user, user);
        }
    }
    if (!largest)
        return;
    add_request(d, largest);
    for (size_t i = 0; i < d->user_count; i++)
        if (d->users[i].is_init && d->users[i].count > 0)
            add_mapping(d, &d->users[i], largest);
}

/* --- the claim --- */

/* The name is chosen here, so that repeating the request cannot create a second claim. */
static void set_metadata(cJSON *metadata, const struct pod_info *pod)
{
    cleanup_free char *prefix = mem_printf("%s-extended-resources-", pod->name);
    uint64_t hash = text_hash((uint64_t)time_now_micros(), pod->uid);
    cleanup_free char *name =
        mem_printf("%.*s%05x", NAME_PREFIX_MAX, prefix, (unsigned)(hash >> 44));
    cleanup_free char *key = mem_printf("%s/%s", pod->ns, name);
    json_set_str(metadata, "name", name);
    json_set_str(metadata, "namespace", pod->ns);
    json_set_str(metadata, "uid", key);
    json_map_set_str(json_ensure_object(metadata, "annotations"), EXTENDED_CLAIM_ANNOTATION,
                     "true");
    cJSON *owner = cJSON_CreateObject();
    json_set_str(owner, "apiVersion", "v1");
    json_set_str(owner, "kind", "Pod");
    json_set_str(owner, "name", pod->name);
    json_set_str(owner, "uid", pod->uid);
    json_set_bool(owner, "controller", true);
    cJSON_AddItemToArray(json_ensure_array(metadata, "ownerReferences"), owner);
}

struct kube_object *extended_claim_new(const struct cache *cache, const struct pod_info *pod,
                                       const struct node_info *n, cJSON *mappings)
{
    const struct pod_template *t = pod->template;
    cJSON *claim = cJSON_CreateObject(),
          *requests = json_ensure_array(claim, "spec.devices.requests");
    for (size_t i = 0; i < t->requests.scalar_count; i++) {
        struct demand d = {.resource = t->requests.scalars[i].name,
                           .class = extended_resource_class(cache, n, &t->requests.scalars[i]),
                           .requests = requests,
                           .mappings = mappings};
        if (!d.class)
            continue;
        find_users(&d, json_get(t->spec, "initContainers"), true);
        find_users(&d, json_get(t->spec, "containers"), false);
        add_requests(&d);
        free(d.users);
    }
    if (!requests->child) {
        cJSON_Delete(claim);
        return NULL;
    }
    json_set_str(claim, "apiVersion", "resource.k8s.io/v1");
    json_set_str(claim, "kind", "ResourceClaim");
    set_metadata(json_ensure_object(claim, "metadata"), pod);
    return kube_object_new(claim);
}

struct kube_object *extended_claim_left_over(struct informer *claims, const struct pod_info *pod)
{
    cleanup_objects struct kube_object_list owned = {0};
    if (pod->template->requests.scalar_count)
        informer_by_index(claims, CLAIMS_BY_OWNER, pod->uid, &owned);
    for (size_t i = 0; i < owned.count; i++) {
        const cJSON *claim = owned.items[i]->json;
        bool released = json_path(claim, "metadata.deletionTimestamp") &&
                        !json_path(claim, "status.allocation");
        if (extended_claim_owner(claim) && same_text(owned.items[i]->ns, pod->ns) && !released)
            return kube_object_ref(owned.items[i]);
    }
    return NULL;
}
