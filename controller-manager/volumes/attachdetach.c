/* Has volumes attached to the nodes of their pods, and detached when the last such pod has ended
 * there: for drivers that need it (CSIDriver's attachRequired), by VolumeAttachments that the
 * driver's external attacher follows. A node's status.volumesAttached says what its kubelet may
 * mount.
 *
 * The key is a node. https://kubernetes-csi.github.io/docs/external-attacher.html */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "common/api/volumes.h"
#include "controller-manager/framework/claim.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/volumes/localvolumes.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define NODE_INDEX     "node"
#define USERS_INDEX    "node-with-claims"
#define CLAIM_INDEX    "claim"
#define OUT_OF_SERVICE "node.kubernetes.io/out-of-service"

enum {
    UNMOUNT_MAX_MS =
        360000, /* Kubernetes' maxWaitForUnmountDuration: for nodes that are not healthy */
    CACHE_WAIT_MS = 20,
    WORKERS = 4
};

struct attach {
    struct informer *nodes, *pods, *claims, *volumes, *drivers, *attachments;
    struct recorder *recorder;
    pthread_mutex_t attaching; /* from the look at other nodes until the attachment is made */
    struct expectations *made; /* attachments, by their volume */
    pthread_mutex_t lock;
    struct strmap unwanted; /* attachment's name -> int64_t *, since when; guarded by lock */
};

/* --- what the node's pods want --- */

struct wish {
    struct kube_object *pod, *volume;
    char *name, *unique; /* of the attachment; in the node's status */
    bool attached;
};
struct wishes {
    struct wish *items;
    size_t count;
};

static void wishes_clear(struct wishes *w)
{
    for (size_t i = 0; i < w->count; i++) {
        kube_object_unref(w->items[i].pod);
        kube_object_unref(w->items[i].volume);
        free(w->items[i].name);
        free(w->items[i].unique);
    }
    free(w->items);
}
#define cleanup_wishes __attribute__((cleanup(wishes_clear)))

/* Terminated, or going with nothing left that runs: then the kubelet's word counts, not the pod. */
static bool has_ended(const cJSON *pod)
{
    if (pod_terminal(pod))
        return true;
    const cJSON *s;
    cJSON_ArrayForEach(s, json_path(pod, "status.containerStatuses"))
    {
        if (json_path(s, "state.running"))
            return false;
    }
    return meta_deleting(pod);
}

static bool must_attach(struct attach *a, const char *driver)
{
    cleanup_object struct kube_object *d = informer_get(a->drivers, driver);
    return !d || json_bool(d->json, "spec.attachRequired", true);
}

struct collect {
    struct attach *a;
    const char *node;
    struct kube_object *pod;
    struct wishes *out;
};

static void add_wish(void *ctx, const char *claim_key)
{
    struct collect *c = ctx;
    cleanup_object struct kube_object *claim = informer_get(c->a->claims, claim_key);
    const char *name = claim ? json_str_or(claim->json, "spec.volumeName", "") : "";
    cleanup_object struct kube_object *pv = *name ? informer_get(c->a->volumes, name) : NULL;
    const char *driver = pv ? json_str(pv->json, "spec.csi.driver") : NULL;
    if (!driver || !volume_is_bound_to(pv->json, claim->json) || !must_attach(c->a, driver))
        return;
    const char *handle = json_str_or(pv->json, "spec.csi.volumeHandle", "");
    c->out->items = mem_realloc(c->out->items, (c->out->count + 1) * sizeof(*c->out->items));
    c->out->items[c->out->count++] =
        (struct wish){.pod = kube_object_ref(c->pod),
                      .volume = kube_object_ref(pv),
                      .name = volume_attachment_name(driver, handle, c->node),
                      .unique = volume_unique_name(driver, handle)};
}

static void collect_wishes(struct attach *a, const char *node, struct wishes *out)
{
    cleanup_objects struct kube_object_list pods = {0};
    informer_by_index(a->pods, USERS_INDEX, node, &pods);
    for (size_t i = 0; i < pods.count; i++) {
        struct collect c = {.a = a, .node = node, .pod = pods.items[i], .out = out};
        if (!has_ended(pods.items[i]->json))
            index_pod_claims(pods.items[i]->json, add_wish, &c);
    }
}

/* --- attaching --- */

static const char *volume_of(const cJSON *attachment)
{
    return json_str_or(attachment, "spec.source.persistentVolumeName", "");
}

static void index_volume(const cJSON *attachment, void (*add)(void *, const char *), void *ctx)
{
    add(ctx, volume_of(attachment));
}

/* A volume for one node at a time is on another still. */
static bool is_elsewhere(struct attach *a, const struct wish *w, const char *node)
{
    const cJSON *modes = json_path(w->volume->json, "spec.accessModes");
    if (json_has_str(modes, "ReadWriteMany") || json_has_str(modes, "ReadOnlyMany"))
        return false;
    cleanup_objects struct kube_object_list all = {0};
    informer_by_index(a->attachments, "volume", w->volume->name, &all);
    for (size_t i = 0; i < all.count; i++)
        if (strcmp(json_str_or(all.items[i]->json, "spec.nodeName", ""), node) != 0)
            return true;
    return false;
}

static bool attach_if_free(struct controller *c, const struct wish *w, const char *node,
                           struct error **err)
{
    struct attach *a = c->state;
    /* A cache that lacks our last attachment would show the volume as free. */
    if (!expectations_met(a->made, w->volume->name, a->attachments)) {
        workqueue_add_after(c->queue, node, CACHE_WAIT_MS);
        return true;
    }
    if (is_elsewhere(a, w, node)) {
        recorder_event(a->recorder, w->pod->json, "Warning", "FailedAttachVolume",
                       "Multi-Attach error for volume \"%s\" Volume is already exclusively "
                       "attached to one node and can't "
                       "be attached to another",
                       w->volume->name);
        return true; /* its detachment brings us back */
    }
    cleanup_json cJSON *o = cJSON_CreateObject();
    json_set_str(o, "apiVersion", "storage.k8s.io/v1");
    json_set_str(o, "kind", "VolumeAttachment");
    json_set_str(o, "metadata.name", w->name);
    json_set_str(o, "spec.attacher", json_str_or(w->volume->json, "spec.csi.driver", ""));
    json_set_str(o, "spec.nodeName", node);
    json_set_str(o, "spec.source.persistentVolumeName", w->volume->name);
    cleanup_free char *path =
        kube_path_new("storage.k8s.io/v1", "volumeattachments", NULL, NULL, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *made = kube_create(c->client, path, o, &e);
    if (made)
        expectations_wrote(a->made, w->volume->name, meta_version(made));
    return write_settled(made, &e, "AlreadyExists", err);
}

static bool attach(struct controller *c, const struct wish *w, const char *node, struct error **err)
{
    struct attach *a = c->state;
    pthread_mutex_lock(&a->attaching);
    bool ok = attach_if_free(c, w, node, err);
    pthread_mutex_unlock(&a->attaching);
    return ok;
}

/* --- detaching --- */

static int64_t unwanted_since(struct attach *a, const char *name)
{
    pthread_mutex_lock(&a->lock);
    int64_t *since = strmap_get(&a->unwanted, name);
    if (!since) {
        since = mem_alloc(sizeof(*since));
        *since = time_monotonic_ms();
        strmap_put(&a->unwanted, name, since);
    }
    int64_t found = *since;
    pthread_mutex_unlock(&a->lock);
    return found;
}

static void wanted_again(struct attach *a, const char *name)
{
    pthread_mutex_lock(&a->lock);
    free(strmap_remove(&a->unwanted, name));
    pthread_mutex_unlock(&a->lock);
}

static bool is_out_of_service(const cJSON *node)
{
    const cJSON *t;
    cJSON_ArrayForEach(t, json_path(node, "spec.taints"))
    {
        if (!strcmp(json_str_or(t, "key", ""), OUT_OF_SERVICE))
            return true;
    }
    return false;
}

/* May it go, though the kubelet does not say that it has unmounted the volume? node NULL: there is
 * none. */
static bool may_detach(struct controller *c, const cJSON *node, const char *key,
                       const struct kube_object *va, const char *unique)
{
    if (!node || !unique || !json_has_str(json_path(node, "status.volumesInUse"), unique) ||
        is_out_of_service(node))
        return true;
    if (condition_is(node, "Ready", "True"))
        return false; /* its status will tell, and bring us back */
    int64_t left = unwanted_since(c->state, va->name) + UNMOUNT_MAX_MS - time_monotonic_ms();
    if (left > 0)
        workqueue_add_after(c->queue, key, left);
    return left <= 0;
}

/* The kubelet may have begun to use it just now: the API's word, not the cache's. */
static bool detach(struct controller *c, const char *key, const struct kube_object *va,
                   const char *unique, struct error **err)
{
    cleanup_free char *node_path = kube_path_new("v1", "nodes", NULL, key, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *node = kube_get(c->client, node_path, &e);
    if (!node && !kube_error_is(e, "NotFound"))
        return write_settled(false, &e, NULL, err);
    if (!may_detach(c, node, key, va, unique))
        return true;
    cleanup_free char *path =
        kube_path_new("storage.k8s.io/v1", "volumeattachments", NULL, va->name, NULL);
    cleanup_error struct error *failure = NULL;
    if (!kube_delete(c->client, path, va->uid, -1, NULL, &failure) &&
        !kube_error_is(failure, "NotFound") && !kube_error_is(failure, "Conflict")) {
        error_move(err, failure);
        failure = NULL;
        return false;
    }
    log_info("Detaching a volume", "attachment", va->name, "node", key);
    wanted_again(c->state, va->name);
    return true;
}

/* --- a node --- */

static bool tell_node(struct controller *c, const struct kube_object *node, cJSON *attached,
                      struct error **err)
{
    const cJSON *told = json_path(node->json, "status.volumesAttached");
    if (json_equal(told, attached) || (!told && !cJSON_GetArraySize(attached)))
        return true;
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set(patch, "status.volumesAttached", json_dup(attached));
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, node->name, "status");
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer =
        kube_request(c->client, "PATCH", path, "application/merge-patch+json", patch, &e);
    return write_settled(answer, &e, "NotFound", err);
}

static bool was_told(const struct kube_object *node, const char *unique)
{
    const cJSON *v;
    cJSON_ArrayForEach(v, json_path(node->json, "status.volumesAttached"))
    {
        if (!strcmp(json_str_or(v, "name", ""), unique))
            return true;
    }
    return false;
}

static void add_attached(cJSON *list, const char *unique)
{
    const cJSON *v;
    cJSON_ArrayForEach(v, list)
    {
        if (!strcmp(json_str_or(v, "name", ""), unique))
            return;
    }
    cJSON *entry = cJSON_CreateObject();
    json_set_str(entry, "name", unique);
    cJSON_AddStringToObject(entry, "devicePath", "");
    cJSON_AddItemToArray(list, entry);
}

/* The attachment that a wish has, or makes it. */
static bool see_to(struct controller *c, struct wish *w, const struct kube_object *node,
                   struct error **err)
{
    struct attach *a = c->state;
    wanted_again(a, w->name);
    cleanup_object struct kube_object *va = informer_get(a->attachments, w->name);
    if (!va)
        return attach(c, w, node->name, err);
    if (meta_deleting(va->json))
        return true; /* made anew when it is gone */
    w->attached = json_bool(va->json, "status.attached", false);
    const char *failure = json_str(va->json, "status.attachError.message");
    if (w->attached && !was_told(node, w->unique))
        recorder_event(a->recorder, w->pod->json, "Normal", "SuccessfulAttachVolume",
                       "AttachVolume.Attach succeeded for volume \"%s\" ", w->volume->name);
    else if (!w->attached && failure)
        recorder_event(a->recorder, w->pod->json, "Warning", "FailedAttachVolume",
                       "AttachVolume.Attach failed for volume \"%s\" : %s", w->volume->name,
                       failure);
    return true;
}

static bool is_wished(const struct wishes *w, const char *name)
{
    for (size_t i = 0; i < w->count; i++)
        if (!strcmp(w->items[i].name, name))
            return true;
    return false;
}

static char *unique_of(struct attach *a, const cJSON *attachment)
{
    cleanup_object struct kube_object *pv = informer_get(a->volumes, volume_of(attachment));
    const char *handle = pv ? json_str(pv->json, "spec.csi.volumeHandle") : NULL;
    return handle ? volume_unique_name(json_str_or(attachment, "spec.attacher", ""), handle) : NULL;
}

/* By its name: one that somebody else made is his to delete. */
static bool is_ours(struct attach *a, const struct kube_object *va)
{
    cleanup_object struct kube_object *pv = informer_get(a->volumes, volume_of(va->json));
    const char *handle = pv ? json_str(pv->json, "spec.csi.volumeHandle") : NULL;
    cleanup_free char *name = volume_attachment_name(json_str_or(va->json, "spec.attacher", ""),
                                                     handle ? handle : "", json_str_or(va->json, "spec.nodeName", ""));
    /* Without its volume the name cannot be worked out again, only what it looks like. */
    return handle ? strcmp(va->name, name) == 0
                  : strlen(va->name) == strlen(name) && strncmp(va->name, "csi-", 4) == 0;
}

static bool sync_node_attachments(struct controller *c, const char *key, struct error **err)
{
    struct attach *a = c->state;
    cleanup_object struct kube_object *node = informer_get(a->nodes, key);
    cleanup_wishes struct wishes wishes = {0};
    if (node)
        collect_wishes(a, key, &wishes);
    cleanup_json cJSON *attached = cJSON_CreateArray();
    for (size_t i = 0; i < wishes.count; i++) {
        if (!see_to(c, &wishes.items[i], node, err))
            return false;
        if (wishes.items[i].attached)
            add_attached(attached, wishes.items[i].unique);
    }
    cleanup_objects struct kube_object_list all = {0}, going = {0};
    informer_by_index(a->attachments, NODE_INDEX, key, &all);
    going.items = mem_alloc((all.count + 1) * sizeof(*going.items));
    for (size_t i = 0; i < all.count; i++) {
        struct kube_object *va = all.items[i];
        if (!*volume_of(va->json) ||
            meta_deleting(va->json) || is_wished(&wishes, va->name) || !is_ours(a, va))
            continue;
        cleanup_free char *unique = unique_of(a, va->json);
        if (may_detach(c, node ? node->json : NULL, key, va, unique))
            going.items[going.count++] = kube_object_ref(va);
        else if (unique && json_bool(va->json, "status.attached", false))
            add_attached(attached, unique);
    }
    /* The kubelet must not mount what is about to go. */
    if (node && !tell_node(c, node, attached, err))
        return false;
    for (size_t i = 0; i < going.count; i++) {
        cleanup_free char *unique = unique_of(a, going.items[i]->json);
        if (!detach(c, key, going.items[i], unique, err))
            return false;
    }
    return true;
}

/* --- what brings us here --- */

static bool uses_claims(const cJSON *pod)
{
    const cJSON *v;
    cJSON_ArrayForEach (v, json_path(pod, "spec.volumes"))
        if (json_get(v, "persistentVolumeClaim") || json_get(v, "ephemeral"))
            return true;
    return false;
}

static void index_claim_users(const cJSON *pod, void (*add)(void *, const char *), void *ctx)
{
    if (uses_claims(pod))
        informer_index_node_name(pod, add, ctx);
}

static void enqueue_node_of(struct controller *c, const struct kube_object *o)
{
    const char *node = json_str_or(o->json, "spec.nodeName", "");
    if (*node && uses_claims(o->json))
        workqueue_add(c->queue, node);
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    (void)event;
    enqueue_node_of(userdata, new_object ? new_object : old);
}

static void enqueue_users(struct controller *c, const char *claim)
{
    struct attach *a = c->state;
    cleanup_objects struct kube_object_list pods = {0};
    informer_by_index(a->pods, CLAIM_INDEX, claim, &pods);
    for (size_t i = 0; i < pods.count; i++)
        enqueue_node_of(c, pods.items[i]);
}

static void on_claim(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *new_object)
{
    (void)old;
    if (event != INFORMER_DELETED)
        enqueue_users(userdata, new_object->key);
}

static void on_volume(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *new_object)
{
    const struct attach *a = ((struct controller *)userdata)->state;
    if (event == INFORMER_DELETED)
        expectations_forget(a->made, old->name);
    const cJSON *ref =
        event == INFORMER_DELETED ? NULL : json_path(new_object->json, "spec.claimRef");
    if (!ref || !json_path(new_object->json, "spec.csi"))
        return;
    cleanup_free char *key =
        mem_printf("%s/%s", json_str_or(ref, "namespace", ""), json_str_or(ref, "name", ""));
    enqueue_users(userdata, key);
}

/* The node, and those that wait for the volume to come free. */
static void on_attachment(void *userdata, enum informer_event event, const struct kube_object *old,
                          const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct attach *a = c->state;
    const struct kube_object *o = new_object ? new_object : old;
    workqueue_add(c->queue, json_str_or(o->json, "spec.nodeName", ""));
    if (event != INFORMER_DELETED)
        return;
    cleanup_object struct kube_object *pv = informer_get(a->volumes, volume_of(o->json));
    if (pv)
        on_volume(c, INFORMER_UPDATED, NULL, pv);
}

static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *new_object)
{
    static const char *const looked_at[] = {"status.volumesInUse", "status.volumesAttached",
                                            "spec.taints", "status.conditions"};
    struct controller *c = userdata;
    bool changed = event != INFORMER_UPDATED;
    for (size_t i = 0; !changed && i < ARRAY_LEN(looked_at); i++)
        changed = !json_equal(json_path(old->json, looked_at[i]),
                              json_path(new_object->json, looked_at[i]));
    if (changed)
        workqueue_add(c->queue, (new_object ? new_object : old)->key);
}

static void on_driver(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *new_object)
{
    (void)event, (void)old, (void)new_object;
    struct controller *c = userdata;
    struct attach *a = c->state;
    cleanup_objects struct kube_object_list nodes = {0};
    informer_list(a->nodes, &nodes);
    for (size_t i = 0; i < nodes.count; i++)
        workqueue_add(c->queue, nodes.items[i]->key);
}

static void setup_attach_detach(struct controller *c)
{
    struct attach *a = mem_alloc(sizeof(*a));
    c->state = a;
    pthread_mutex_init(&a->lock, NULL);
    pthread_mutex_init(&a->attaching, NULL);
    a->made = expectations_new();
    a->recorder = manager_recorder(c->manager, "attachdetach-controller");
    a->nodes = manager_informer(c->manager, "v1", "nodes");
    a->pods = manager_informer(c->manager, "v1", "pods");
    a->claims = manager_informer(c->manager, "v1", "persistentvolumeclaims");
    a->volumes = manager_informer(c->manager, "v1", "persistentvolumes");
    a->drivers = manager_informer(c->manager, "storage.k8s.io/v1", "csidrivers");
    a->attachments = manager_informer(c->manager, "storage.k8s.io/v1", "volumeattachments");
    manager_index(c->manager, a->pods, USERS_INDEX, index_claim_users);
    manager_index(c->manager, a->pods, CLAIM_INDEX, index_pod_claims);
    manager_index(c->manager, a->attachments, NODE_INDEX, informer_index_node_name);
    manager_index(c->manager, a->attachments, "volume", index_volume);
    informer_add_handler(a->nodes, on_node, c);
    informer_add_handler(a->pods, on_pod, c);
    informer_add_handler(a->claims, on_claim, c);
    informer_add_handler(a->volumes, on_volume, c);
    informer_add_handler(a->drivers, on_driver, c);
    informer_add_handler(a->attachments, on_attachment, c);
}

static void free_attach_detach(struct controller *c)
{
    struct attach *a = c->state;
    strmap_clear(&a->unwanted, free);
    pthread_mutex_destroy(&a->lock);
    pthread_mutex_destroy(&a->attaching);
    expectations_free(a->made);
    free(a);
}

const struct controller_type attach_detach_controller = {
    .name = "persistentvolume-attach-detach-controller",
    .queue = "attachdetach",
    .workers = WORKERS,
    .setup = setup_attach_detach,
    .reconcile = sync_node_attachments,
    .free_state = free_attach_detach};
