/* One work queue holds claims ("NAMESPACE/NAME") and volumes ("NAME"). The controller-manager marks
 * a claim with its provisioner, binds it once its volume exists, and releases that volume later.
 * A worker waits for its helper pod, so several claims are provisioned at once. */
#include "addons/local-path-provisioner/provisioner.h"
#include <pthread.h>
#include "common/api/quantity.h"
#include "common/api/volumes.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/recorder.h"
#include "common/client/removal.h"
#include "common/client/workqueue.h"
#include "common/program/component.h"
#include "addons/local-path-provisioner/helper_pod.h"
#include "addons/local-path-provisioner/placement.h"

/* Keeps a volume that is deleted before its claim until its directory is gone (KEP-2644). */
#define FINALIZER "external-provisioner.volume.kubernetes.io/finalizer"

enum { WORKERS = 4, FIRST_RETRY_MS = 250, LAST_RETRY_MS = 15000 };

struct provisioner {
    struct kube_client *client;
    const char *config_map_path;
    struct informer *claims, *volumes;
    struct workqueue *queue;
    struct recorder *recorder;
};

static bool asks_for_this_provisioner(const cJSON *claim)
{
    const char *name = json_map_str(json_path(claim, "metadata.annotations"), CLAIM_PROVISIONER);
    return name && same_text(name, PROVISIONER_NAME);
}

static cJSON *get_named(const struct provisioner *p, const char *api_version, const char *resource,
                        const char *name, struct error **err)
{
    cleanup_free char *path = kube_path_new(api_version, resource, NULL, name, NULL);
    return kube_get(p->client, path, err);
}

static cJSON *get_class(const struct provisioner *p, const cJSON *claim, struct error **err)
{
    return get_named(p, "storage.k8s.io/v1", "storageclasses", volume_class(claim, NULL), err);
}

static bool contains_directory(const char *outer, const char *inner)
{
    const char *rest = outer && inner ? text_after(inner, outer) : NULL;
    return rest && (!*rest || *rest == '/');
}

/* Only claims of one namespace may share a directory. One inside another volume could be reached
 * through a symbolic link there, which may lead anywhere on the node. */
static bool overlaps(const cJSON *volume, const cJSON *other)
{
    const char *directory = placement_directory_of(volume), *theirs = placement_directory_of(other);
    bool is_outer = contains_directory(directory, theirs),
         is_inner = contains_directory(theirs, directory);
    if (is_outer && is_inner && json_equal_at(volume, other, "spec.claimRef.namespace"))
        return false;
    return (is_outer || is_inner) && volume_is_provisioned_by(other, PROVISIONER_NAME) &&
           json_equal_at(volume, other, "spec.nodeAffinity");
}

static bool check_directory_is_free(const struct provisioner *p, const cJSON *class,
                                    const cJSON *volume, struct error **err)
{
    if (!json_path(class, "parameters.pathPattern") || placement_is_unrestricted(class))
        return true;
    cleanup_json cJSON *list = kube_get(p->client, "/api/v1/persistentvolumes", err);
    const cJSON *other;
    cJSON_ArrayForEach (other, json_get(list, "items")) {
        if (overlaps(volume, other)) {
            error_setf(err, "the directory %.200s overlaps that of another volume",
                       placement_directory_of(volume));
            return false;
        }
    }
    return list != NULL;
}

/* Another worker may have taken the directory while the helper pod ran. */
static cJSON *create_if_free(const struct provisioner *p, const cJSON *class, const cJSON *volume,
                             struct error **err)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    pthread_mutex_lock(&lock);
    cJSON *created = check_directory_is_free(p, class, volume, err)
                         ? kube_create(p->client, "/api/v1/persistentvolumes", volume, err)
                         : NULL;
    pthread_mutex_unlock(&lock);
    return created;
}

static bool create_volume(const struct provisioner *p, const struct placement_request *request,
                          const cJSON *config_map, struct error **err)
{
    cleanup_json cJSON *volume = placement_describe_volume(request, err);
    if (!volume)
        return false;
    const char *name = json_str(volume, "metadata.name");
    cleanup_json cJSON *present = get_named(p, "v1", "persistentvolumes", name, NULL);
    if (present)
        return true;
    const struct helper_job job = {HELPER_CREATE, config_map, volume,
                                   json_str(request->node, "metadata.name")};
    if (!check_directory_is_free(p, request->class, volume, err) ||
        !helper_pod_run(p->client, &job, err))
        return false;
    cleanup_json cJSON *created = create_if_free(p, request->class, volume, err);
    if (!created)
        return false;
    log_info("Created a volume", "volume", name, "directory", placement_directory_of(volume));
    recorder_event(p->recorder, request->claim, "Normal", "ProvisioningSucceeded",
                   "Successfully provisioned volume %s", name);
    return true;
}

static bool provision(const struct provisioner *p, const cJSON *claim, struct error **err)
{
    const char *selected =
        json_map_str(json_path(claim, "metadata.annotations"), CLAIM_SELECTED_NODE);
    cleanup_json cJSON *class = get_class(p, claim, err);
    if (!class)
        return false;
    /* The claim's annotation may be its user's. */
    if (!same_text(json_str_or(class, "provisioner", ""), PROVISIONER_NAME))
        return true;
    if (!selected && same_text(json_str_or(class, "volumeBindingMode", ""), "WaitForFirstConsumer"))
        return true;
    cleanup_json cJSON *node = selected ? get_named(p, "v1", "nodes", selected, err) : NULL;
    cleanup_json cJSON *config_map =
        !selected || node ? kube_get(p->client, p->config_map_path, err) : NULL;
    if (!config_map)
        return false;
    const char *config = json_map_str(json_get(config_map, "data"), "config.json");
    const struct placement_request request = {config ? config : "", claim, class, node};
    return create_volume(p, &request, config_map, err);
}

/* A directory has no size, so only the stated capacity changes. */
static bool expand(const struct provisioner *p, const cJSON *claim, struct error **err)
{
    const char *wanted = json_str(claim, "spec.resources.requests.storage");
    cleanup_object struct kube_object *volume =
        informer_get(p->volumes, json_str_or(claim, "spec.volumeName", ""));
    if (!volume || !volume_is_provisioned_by(volume->json, PROVISIONER_NAME) ||
        !volume_is_bound_to(volume->json, claim) ||
        quantity_text_value(wanted) <=
            quantity_text_value(json_str(volume->json, "spec.capacity.storage")))
        return true;
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_str(patch, "spec.capacity.storage", wanted);
    cleanup_free char *path = kube_path_new("v1", "persistentvolumes", NULL, volume->name, NULL);
    cleanup_json cJSON *patched = kube_merge_patch(p->client, path, patch, err);
    return patched != NULL;
}

static bool sync_claim(const struct provisioner *p, const char *key, struct error **err)
{
    cleanup_object struct kube_object *claim = informer_get(p->claims, key);
    if (!claim || json_path(claim->json, "metadata.deletionTimestamp"))
        return true;
    if (*json_str_or(claim->json, "spec.volumeName", ""))
        return expand(p, claim->json, err);
    if (!asks_for_this_provisioner(claim->json) || provision(p, claim->json, err))
        return true;
    recorder_event(p->recorder, claim->json, "Warning", "ProvisioningFailed",
                   "failed to provision volume with StorageClass \"%s\": %s",
                   volume_class(claim->json, NULL), error_message(*err));
    return false;
}

static bool is_given_up(const cJSON *volume)
{
    return volume_is_deleted_with_claim(volume, PROVISIONER_NAME) &&
           same_text(json_str_or(volume, "status.phase", ""), "Released");
}

static bool is_being_deleted(const cJSON *volume)
{
    return json_path(volume, "metadata.deletionTimestamp") != NULL;
}

static bool has_finalizer(const cJSON *volume)
{
    return json_has_str(json_path(volume, "metadata.finalizers"), FINALIZER);
}

/* The phase is still Released for a moment after a volume was given to another claim. */
static bool is_unclaimed_now(const struct provisioner *p, const cJSON *volume, struct error **err)
{
    const cJSON *ref = json_path(volume, "spec.claimRef");
    cleanup_free char *path =
        kube_path_new("v1", "persistentvolumeclaims", json_str_or(ref, "namespace", ""),
                      json_str_or(ref, "name", ""), NULL);
    cleanup_json cJSON *claim = NULL;
    if (!read_live(p->client, path, json_str(ref, "uid"), &claim, err))
        return false;
    const char *bound_to = json_str_or(claim, "spec.volumeName", "");
    if (!claim || (*bound_to && !same_text(bound_to, json_str_or(volume, "metadata.name", ""))))
        return true;
    error_setf(err, "its claim %s exists", json_str_or(claim, "metadata.name", ""));
    return false;
}

/* A pathPattern can give a new claim the directory of an earlier one. */
static bool find_if_shared(const struct provisioner *p, const cJSON *volume, bool *is_shared,
                           struct error **err)
{
    cleanup_json cJSON *list = kube_get(p->client, "/api/v1/persistentvolumes", err);
    const cJSON *other;
    *is_shared = false;
    cJSON_ArrayForEach (other, json_get(list, "items"))
        *is_shared |=
            !is_given_up(other) && json_equal_at(other, volume, "spec.nodeAffinity") &&
            contains_directory(placement_directory_of(volume), placement_directory_of(other));
    return list != NULL;
}

static bool remove_directory(const struct provisioner *p, const cJSON *volume, struct error **err)
{
    bool is_pinned = json_path(volume, "spec.nodeAffinity") != NULL, is_shared;
    if (!is_unclaimed_now(p, volume, err) || !find_if_shared(p, volume, &is_shared, err))
        return false;
    if (is_shared)
        return true;
    cleanup_json cJSON *nodes =
        is_pinned ? kube_get_metadata(p->client, "/api/v1/nodes", err) : NULL;
    if (is_pinned && !nodes)
        return false;
    struct helper_job job = {.action = HELPER_DELETE, .volume = volume};
    const cJSON *node;
    cJSON_ArrayForEach (node, json_get(nodes, "items")) {
        const char *name = json_str_or(node, "metadata.name", "");
        if (volume_fits_node(volume, json_path(node, "metadata.labels"), name))
            job.node_name = name;
    }
    if (is_pinned && !job.node_name) {
        if (!is_being_deleted(volume))
            error_setf(err, "its node is missing; if that is gone for good, delete the volume");
        return is_being_deleted(volume);
    }
    cleanup_json cJSON *config_map = kube_get(p->client, p->config_map_path, err);
    job.config_map = config_map;
    return config_map && helper_pod_run(p->client, &job, err);
}

static bool add_finalizer(const struct provisioner *p, const char *path, const cJSON *volume,
                          struct error **err)
{
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_str(patch, "metadata.resourceVersion", json_str(volume, "metadata.resourceVersion"));
    if (json_path(volume, "metadata.finalizers"))
        json_set(patch, "metadata.finalizers", json_dup(json_path(volume, "metadata.finalizers")));
    json_append_str(json_ensure_array(patch, "metadata.finalizers"), FINALIZER);
    cleanup_json cJSON *patched = kube_merge_patch(p->client, path, patch, err);
    return patched != NULL;
}

static bool remove_own_finalizer(const struct provisioner *p, const char *path, const cJSON *volume,
                                 enum finalizer_write how, struct error **err)
{
    return !has_finalizer(volume) ||
           remove_finalizer(p->client, path, volume, FINALIZER, how, NULL, err);
}

static bool delete_volume(const struct provisioner *p, const char *path, struct error **err)
{
    /* Somebody may just have changed the policy, to keep the data. */
    cleanup_json cJSON *volume = NULL;
    if (!read_live(p->client, path, NULL, &volume, err))
        return false;
    if (!is_given_up(volume) || (is_being_deleted(volume) && !has_finalizer(volume)))
        return true;
    if (!remove_directory(p, volume, err)) {
        recorder_event(p->recorder, volume, "Warning", "VolumeFailedDelete", "%s",
                       error_message(*err));
        return false;
    }
    log_info("Deleting a volume", "volume", json_str(volume, "metadata.name"), "directory",
             placement_directory_of(volume));
    return delete_observed(p->client, path, volume, (struct deletion){0}, err) &&
           remove_own_finalizer(p, path, volume, FINALIZER_OF_ANY_VERSION, err);
}

static bool sync_volume(const struct provisioner *p, const char *name, struct error **err)
{
    cleanup_object struct kube_object *cached = informer_get(p->volumes, name);
    if (!cached || !volume_is_provisioned_by(cached->json, PROVISIONER_NAME))
        return true;
    const cJSON *volume = cached->json;
    cleanup_free char *path = kube_path_new("v1", "persistentvolumes", NULL, name, NULL);
    if (is_given_up(volume))
        return delete_volume(p, path, err);
    if (!volume_is_deleted_with_claim(volume, PROVISIONER_NAME))
        return remove_own_finalizer(p, path, volume, FINALIZER_BY_PATCH, err);
    return has_finalizer(volume) || is_being_deleted(volume) || add_finalizer(p, path, volume, err);
}

static void *work(void *argument)
{
    const struct provisioner *p = argument;
    if (!informer_wait_synced(p->claims) || !informer_wait_synced(p->volumes))
        return NULL;
    for (char *key; (key = workqueue_get(p->queue)); free(key)) {
        cleanup_error struct error *err = NULL;
        if (component_stopping() || (strchr(key, '/') ? sync_claim : sync_volume)(p, key, &err)) {
            workqueue_forget(p->queue, key);
        } else {
            log_warn("Will try again", "object", key, "err", error_message(err));
            workqueue_add_rate_limited(p->queue, key);
        }
        workqueue_done(p->queue, key);
    }
    return NULL;
}

static void enqueue(void *queue, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *now)
{
    (void)old;
    if (event != INFORMER_DELETED)
        workqueue_add(queue, now->key);
}

static struct informer *watch(const struct provisioner *p, const char *resource)
{
    struct informer *informer = informer_new(
        &(struct informer_options){.client = p->client, .api_version = "v1", .resource = resource});
    informer_add_handler(informer, enqueue, p->queue);
    informer_start(informer);
    return informer;
}

bool provisioner_run(struct kube_client *client, const char *config_map_path, struct error **err)
{
    struct provisioner p = {.client = client,
                            .config_map_path = config_map_path,
                            .queue = workqueue_new("volumes", FIRST_RETRY_MS, LAST_RETRY_MS),
                            .recorder = recorder_new(client, PROVISIONER_NAME, NULL)};
    p.claims = watch(&p, "persistentvolumeclaims");
    p.volumes = watch(&p, "persistentvolumes");
    pthread_t workers[WORKERS];
    size_t count = 0;
    while (count < WORKERS && pthread_create(&workers[count], NULL, work, &p) == 0)
        count++;
    if (count) {
        log_info("Running", "provisioner", PROVISIONER_NAME, "version", SKIFF_VERSION);
        component_wait();
    } else {
        error_setf(err, "cannot start a thread");
    }
    informer_join(p.claims);
    informer_join(p.volumes);
    workqueue_shut_down(p.queue);
    for (size_t i = 0; i < count; i++)
        pthread_join(workers[i], NULL);
    informer_free(p.claims);
    informer_free(p.volumes);
    recorder_free(p.recorder);
    workqueue_free(p.queue);
    return count > 0;
}
