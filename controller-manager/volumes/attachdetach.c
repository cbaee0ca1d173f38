/* Has volumes attached to the nodes of their pods, and detached when the last such pod has ended
 * there: for drivers that need it (CSIDriver's attachRequired), by VolumeAttachments that the
 * driver's external attacher follows. A node's status.volumesAttached says what its kubelet may
 * mount. A disk is identified by its driver and handle, which an attachment's name is a hash of:
 * its PersistentVolume may be missing, and several of them may describe one disk.
 * The key is a node. https://kubernetes-csi.github.io/docs/external-attacher.html */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "common/api/volumes.h"
#include "common/json/json_find.h"
#include "controller-manager/framework/claim.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/volumes/localvolumes.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define NODE_INDEX     "node"
#define USERS_INDEX    "node-with-claims"
#define CLAIM_INDEX    "claim"
#define DRIVER_INDEX   "driver"
#define OUT_OF_SERVICE "node.kubernetes.io/out-of-service"
#define MANAGED_NODE   "volumes.kubernetes.io/controller-managed-attach-detach"

enum { CACHE_WAIT_MS = 20, WORKERS = 4 };

struct attach {
    struct informer *nodes, *pods, *claims, *volumes, *drivers, *attachments;
    struct recorder *recorder;
    pthread_mutex_t attaching; /* from the look at other nodes until the attachment is made */
    struct expectations *made; /* attachments, by their disk */
    pthread_mutex_t lock;      /* guards the rest */
    struct strmap unwanted;    /* attachment's name -> since when, in monotonic ms */
    struct strmap deleted;     /* UIDs of the attachments for which a deletion was sent */
    struct strmap waiting;     /* names of the nodes that wait for a disk to be detached elsewhere */
    struct strmap last_seen;   /* name -> the node, if it had volumes in use; outlives the Node */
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
    /* What pods use without its disk being known: the keys of claims that are missing or unbound,
     * and the names of volumes that are missing or not bound to their claim. */
    struct strmap unknown_claims, unknown_volumes;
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
    strmap_clear(&w->unknown_claims, NULL);
    strmap_clear(&w->unknown_volumes, NULL);
}
#define cleanup_wishes __attribute__((cleanup(wishes_clear)))

/* Terminated, or going with nothing left that runs: then the kubelet's word counts, not the pod. */
static bool has_ended(const cJSON *pod)
{
    if (pod_terminal(pod))
        return true;
    static const char *const lists[] = {"status.initContainerStatuses", "status.containerStatuses",
                                        "status.ephemeralContainerStatuses"};
    const cJSON *s;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        cJSON_ArrayForEach (s, json_path(pod, lists[i]))
            if (!json_path(s, "state.terminated") && !json_path(s, "state.waiting"))
                return false;
    return meta_deleting(pod);
}

static bool must_attach(struct attach *a, const char *driver)
{
    cleanup_object struct kube_object *d = informer_get(a->drivers, driver);
    return !d || json_bool(d->json, "spec.attachRequired", true);
}

static const char *volume_of(const cJSON *attachment)
{
    return json_str_or(attachment, "spec.source.persistentVolumeName", "");
}

static void add_wish(struct attach *a, struct kube_object *pod, const cJSON *volume,
                     struct wishes *out)
{
    bool ephemeral;
    cleanup_free char *claim_name = pod_volume_claim(pod->json, volume, &ephemeral);
    if (!claim_name)
        return;
    cleanup_free char *key = mem_printf("%s/%s", pod->ns, claim_name);
    cleanup_object struct kube_object *claim = informer_get(a->claims, key);
    const char *name = claim ? json_str_or(claim->json, "spec.volumeName", "") : "";
    cleanup_object struct kube_object *pv = *name ? informer_get(a->volumes, name) : NULL;
    if (claim && ephemeral && !claim_is_of_pod(claim->json, pod->json))
        return;
    if (!pv || !volume_is_bound_to(pv->json, claim->json)) {
        strmap_add(*name ? &out->unknown_volumes : &out->unknown_claims, *name ? name : key);
        return;
    }
    const char *driver = json_str(pv->json, "spec.csi.driver");
    if (!driver || !must_attach(a, driver))
        return;
    const char *handle = json_str_or(pv->json, "spec.csi.volumeHandle", "");
    const char *node = json_str_or(pod->json, "spec.nodeName", "");
    ARRAY_GROW(out->items, out->count);
    out->items[out->count++] = (struct wish){.pod = kube_object_ref(pod),
                                             .volume = kube_object_ref(pv),
                                             .name = volume_attachment_name(driver, handle, node),
                                             .unique = volume_unique_name(driver, handle)};
}

static void add_wishes(struct attach *a, struct kube_object *pod, struct wishes *out)
{
    const cJSON *volume;
    if (!has_ended(pod->json))
        cJSON_ArrayForEach (volume, json_path(pod->json, "spec.volumes"))
            add_wish(a, pod, volume, out);
}

static void collect_wishes(struct attach *a, const char *node, struct wishes *out)
{
    cleanup_objects struct kube_object_list pods = {0};
    informer_by_index(a->pods, USERS_INDEX, node, &pods);
    for (size_t i = 0; i < pods.count; i++)
        add_wishes(a, pods.items[i], out);
}

static bool is_wished(const struct wishes *w, const char *name)
{
    for (size_t i = 0; i < w->count; i++)
        if (!strcmp(w->items[i].name, name))
            return true;
    return false;
}

/* Whether the attachment may belong to a pod whose claim or volume cannot be found. */
static bool may_be_wished(struct attach *a, const struct wishes *w, const cJSON *attachment)
{
    if (strmap_has(&w->unknown_volumes, volume_of(attachment)))
        return true;
    if (!w->unknown_claims.count)
        return false;
    cleanup_object struct kube_object *pv = informer_get(a->volumes, volume_of(attachment));
    cleanup_free char *key = pv ? volume_claim_key(pv->json) : NULL;
    return !key || strmap_has(&w->unknown_claims, key);
}

/* --- attaching --- */

static void index_driver(const cJSON *attachment, void (*add)(void *, const char *), void *ctx)
{
    cleanup_free char *value =
        mem_printf("%s" INFORMER_GROUP "%s", json_str_or(attachment, "spec.attacher", ""),
                   json_str_or(attachment, "spec.nodeName", ""));
    add(ctx, value);
}

static bool note_node(void *nodes, const char *node)
{
    strmap_add(nodes, node);
    return false;
}

static bool allows_many_nodes(const struct kube_object *volume)
{
    const cJSON *modes = json_path(volume ? volume->json : NULL, "spec.accessModes");
    return json_has_str(modes, "ReadWriteMany") || json_has_str(modes, "ReadOnlyMany");
}

/* Another node that has the disk and cannot share it, or NULL. The caller frees the name. */
static char *find_exclusive_node(struct attach *a, const struct wish *w, const char *node)
{
    const char *driver = json_str_or(w->volume->json, "spec.csi.driver", "");
    const char *handle = json_str_or(w->volume->json, "spec.csi.volumeHandle", "");
    cleanup_strmap struct strmap nodes = {0};
    const struct informer_group_filter filter = {.by_name = note_node, .ctx = &nodes};
    informer_filter_groups(a->attachments, DRIVER_INDEX, driver, &filter, NULL);
    strmap_remove(&nodes, node);
    STRMAP_EACH (other, &nodes) {
        cleanup_free char *name = volume_attachment_name(driver, handle, other->key);
        cleanup_object struct kube_object *va = informer_get(a->attachments, name);
        cleanup_object struct kube_object *pv =
            va ? informer_get(a->volumes, volume_of(va->json)) : NULL;
        if (va && !(allows_many_nodes(w->volume) && (!pv || allows_many_nodes(pv))))
            return mem_strdup(other->key);
    }
    return NULL;
}

/* Pods of other namespaces are only counted, since their names are not this pod's business. */
static void report_multi_attach(struct attach *a, const struct wish *w, const char *other_node)
{
    cleanup_wishes struct wishes others = {0};
    collect_wishes(a, other_node, &others);
    cleanup_buf struct buf users = {0};
    int foreign = 0;
    for (const struct wish *other = others.items; other < others.items + others.count; other++) {
        if (!same_text(other->unique, w->unique))
            continue;
        if (same_text(other->pod->ns, w->pod->ns))
            buf_printf(&users, "%s%s", users.len ? ", " : "pod(s) ", other->pod->name);
        else
            foreign++;
    }
    if (foreign)
        buf_printf(&users, "%s%d pod(s) in different namespaces", users.len ? " and " : "", foreign);
    recorder_event(a->recorder, w->pod->json, "Warning", "FailedAttachVolume",
                   "Multi-Attach error for volume \"%s\" Volume is already %s%s", w->volume->name,
                   users.len ? "used by "
                             : "exclusively attached to one node and can't be attached to another",
                   buf_str(&users));
}

static void set_member(struct attach *a, struct strmap *set, const char *key, bool is_member)
{
    pthread_mutex_lock(&a->lock);
    if (is_member)
        strmap_add(set, key);
    else
        strmap_remove(set, key);
    pthread_mutex_unlock(&a->lock);
}

static bool attach_if_free(struct controller *c, const struct wish *w, const char *node,
                           struct error **err)
{
    struct attach *a = c->state;
    /* A cache that lacks our last attachment would show the volume as free. */
    if (!expectations_met(a->made, w->unique, a->attachments)) {
        workqueue_add_after(c->queue, node, CACHE_WAIT_MS);
        return true;
    }
    cleanup_free char *other_node = find_exclusive_node(a, w, node);
    if (other_node) {
        report_multi_attach(a, w, other_node);
        set_member(a, &a->waiting, node, true);
        cleanup_free char *still = find_exclusive_node(a, w, node);
        return still != NULL; /* otherwise its detachment came too early to bring us back */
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
        expectations_wrote(a->made, w->unique, meta_version(made));
    if (outcome_unknown(e) || kube_error_is(e, "AlreadyExists")) {
        cleanup_free char *own_path = mem_printf("%s/%s", path, w->name);
        expectations_maybe_created(a->made, w->unique, c->client, own_path);
    }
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
    if (strmap_add(&a->unwanted, name))
        strmap_at(&a->unwanted, name)->number = time_monotonic_ms();
    int64_t since = strmap_number(&a->unwanted, name, 0);
    pthread_mutex_unlock(&a->lock);
    return since;
}

/* The entry of a node's volumesInUse or volumesAttached that is the attachment's disk, or NULL. */
static const char *find_disk(const cJSON *list, const cJSON *attachment)
{
    const char *driver = json_str_or(attachment, "spec.attacher", "");
    cleanup_free char *prefix = volume_unique_name(driver, "");
    const cJSON *entry;
    cJSON_ArrayForEach (entry, list) {
        const char *unique = cJSON_IsString(entry) ? entry->valuestring : json_str_or(entry, "name", "");
        const char *handle = text_after(unique, prefix);
        cleanup_free char *name =
            handle ? volume_attachment_name(driver, handle, json_str_or(attachment, "spec.nodeName", ""))
                   : NULL;
        if (name && same_text(name, meta_name(attachment)))
            return unique;
    }
    return NULL;
}

/* node: NULL if the Node was deleted. Its machine may still run, so its last report counts. */
static bool is_mounted(struct attach *a, const cJSON *node, const cJSON *attachment)
{
    pthread_mutex_lock(&a->lock);
    cleanup_object struct kube_object *last =
        kube_object_ref(strmap_get(&a->last_seen, json_str_or(attachment, "spec.nodeName", "")));
    pthread_mutex_unlock(&a->lock);
    const cJSON *reporter = node ? node : last ? last->json : NULL;
    return find_disk(json_path(reporter, "status.volumesInUse"), attachment) != NULL;
}

static bool is_out_of_service(const cJSON *node)
{
    return json_find(json_path(node, "spec.taints"), "key", OUT_OF_SERVICE);
}

/* For an attachment that no pod needs. node: NULL if there is none. */
static bool may_detach(struct controller *c, const cJSON *node, const char *key,
                       const struct kube_object *va)
{
    int64_t since = unwanted_since(c->state, va->name);
    int64_t limit = manager_config(c->manager)->force_detach_ms;
    if (!is_mounted(c->state, node, va->json) || is_out_of_service(node))
        return true;
    if (condition_is(node, "Ready", "True") || !limit)
        return false; /* its status will tell, and bring us back */
    int64_t left = since + limit - time_monotonic_ms();
    if (left > 0)
        workqueue_add_after(c->queue, key, left);
    return left <= 0;
}

/* False if a pod that the cache does not show needs the attachment, or if the list fails. */
static bool is_unwanted_now(struct controller *c, const char *node, const struct kube_object *va,
                            struct error **err)
{
    cleanup_buf struct buf path = {0};
    kube_path(&path, "v1", "pods", NULL, NULL, NULL);
    kube_query_field(&path, "spec.nodeName", node);
    cleanup_json cJSON *list = kube_get(c->client, path.data, err);
    cleanup_wishes struct wishes wishes = {0};
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(list, "items")) {
        cleanup_object struct kube_object *pod = kube_object_new(json_dup(item));
        add_wishes(c->state, pod, &wishes);
    }
    return list && !is_wished(&wishes, va->name) && !may_be_wished(c->state, &wishes, va->json);
}

/* A kubelet reports a volume as in use, and mounts it only if volumesAttached then lists it. So a
 * live Node that has it in neither list shows that it is not mounted, and will not be. */
static bool detach(struct controller *c, const char *key, const struct kube_object *va,
                   struct error **err)
{
    struct attach *a = c->state;
    cleanup_free char *node_path = kube_path_new("v1", "nodes", NULL, key, NULL);
    cleanup_json cJSON *node = NULL;
    if (!read_live(c->client, node_path, NULL, &node, err))
        return false;
    if (!may_detach(c, node, key, va) ||
        find_disk(json_path(node, "status.volumesAttached"), va->json))
        return false; /* the cache is behind */
    bool is_forced = is_mounted(a, node, va->json);
    if (is_forced && !is_unwanted_now(c, key, va, err))
        return false;
    log_info(is_forced ? "Detaching a mounted volume by force" : "Detaching a volume", "attachment",
             va->name, "node", key);
    set_member(a, &a->deleted, va->uid, true);
    cleanup_free char *path = object_path("storage.k8s.io/v1", "volumeattachments", va->json);
    return delete_observed(c->client, path, va->json, (struct deletion){.any_version = true}, err);
}

/* The cache may not show our own deletion yet, and the kubelet must not be offered that disk. */
static bool find_if_detaching(struct controller *c, const struct kube_object *va, bool *detaching,
                              struct error **err)
{
    struct attach *a = c->state;
    pthread_mutex_lock(&a->lock);
    bool was_sent = strmap_has(&a->deleted, va->uid);
    pthread_mutex_unlock(&a->lock);
    *detaching = was_sent || meta_deleting(va->json);
    if (!was_sent || meta_deleting(va->json))
        return true;
    cleanup_free char *path = object_path("storage.k8s.io/v1", "volumeattachments", va->json);
    cleanup_json cJSON *live = NULL;
    if (!read_live(c->client, path, va->uid, &live, err))
        return false;
    *detaching = !live || meta_deleting(live);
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
    return json_find(json_path(node->json, "status.volumesAttached"), "name", unique);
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
    set_member(a, &a->unwanted, w->name, false);
    cleanup_object struct kube_object *va = informer_get(a->attachments, w->name);
    if (!va)
        return !meta_annotation(node->json, MANAGED_NODE) || attach(c, w, node->name, err);
    bool detaching;
    if (!find_if_detaching(c, va, &detaching, err))
        return false;
    if (detaching)
        return true; /* made anew when it is gone */
    w->attached = json_bool(va->json, "status.attached", false);
    if (w->attached && !was_told(node, w->unique)) {
        pthread_mutex_lock(&a->attaching);
        expectations_met(a->made, w->unique, a->attachments); /* frees the record */
        pthread_mutex_unlock(&a->attaching);
    }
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

/* By the form of its name: one that somebody else made is theirs to delete. */
static bool is_ours(const struct kube_object *va)
{
    enum { SHA256_DIGITS = 64 };
    const char *hash = text_after(va->name, "csi-");
    return *volume_of(va->json) && hash && strlen(hash) == SHA256_DIGITS &&
           strspn(hash, "0123456789abcdef") == SHA256_DIGITS;
}

/* Keeps a disk in volumesAttached whose PersistentVolume may be gone. */
static void keep_attached(const cJSON *node, const cJSON *attachment, cJSON *attached)
{
    const char *unique = find_disk(json_path(node, "status.volumesAttached"), attachment);
    if (!unique)
        unique = find_disk(json_path(node, "status.volumesInUse"), attachment);
    if (unique && json_bool(attachment, "status.attached", false))
        add_attached(attached, unique);
}

static void remember_node(struct attach *a, const char *name, struct kube_object *node)
{
    pthread_mutex_lock(&a->lock);
    kube_object_unref(node ? strmap_put(&a->last_seen, name, kube_object_ref(node))
                           : strmap_remove(&a->last_seen, name));
    pthread_mutex_unlock(&a->lock);
}

/* Sorts the attachments that no known volume needs: those to delete, and those that stay listed. */
static bool sort_others(struct controller *c, const char *key, const cJSON *node,
                        const struct wishes *wishes, struct kube_object_list *going,
                        cJSON *attached, struct error **err)
{
    struct attach *a = c->state;
    cleanup_objects struct kube_object_list all = {0};
    informer_by_index(a->attachments, NODE_INDEX, key, &all);
    if (!node && !all.count)
        remember_node(a, key, NULL);
    for (size_t i = 0; i < all.count; i++) {
        struct kube_object *va = all.items[i];
        bool detaching = true;
        if (is_ours(va) && !is_wished(wishes, va->name) && !find_if_detaching(c, va, &detaching, err))
            return false;
        if (detaching)
            continue;
        bool is_needed = may_be_wished(a, wishes, va->json);
        if (is_needed)
            set_member(a, &a->unwanted, va->name, false);
        if (is_needed || !may_detach(c, node, key, va))
            keep_attached(node, va->json, attached);
        else
            object_list_add(going, va);
    }
    return true;
}

/* One volume's failure does not hold up the others. */
static bool sync_node_attachments(struct controller *c, const char *key, struct error **err)
{
    struct attach *a = c->state;
    cleanup_object struct kube_object *node = informer_get(a->nodes, key);
    cleanup_wishes struct wishes wishes = {0};
    collect_wishes(a, key, &wishes);
    cleanup_json cJSON *attached = cJSON_CreateArray();
    bool ok = true;
    for (size_t i = 0; node && i < wishes.count; i++) {
        ok &= see_to(c, &wishes.items[i], node, ok ? err : NULL);
        if (wishes.items[i].attached)
            add_attached(attached, wishes.items[i].unique);
    }
    cleanup_objects struct kube_object_list going = {0};
    /* The kubelet must not mount what is about to go. */
    if (!sort_others(c, key, node ? node->json : NULL, &wishes, &going, attached, ok ? err : NULL) ||
        (node && !tell_node(c, node, attached, ok ? err : NULL)))
        return false;
    for (size_t i = 0; i < going.count; i++)
        ok &= detach(c, key, going.items[i], ok ? err : NULL);
    return ok;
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
    (void)old;
    if (event == INFORMER_DELETED || !json_path(new_object->json, "spec.csi"))
        return;
    cleanup_free char *key = volume_claim_key(new_object->json);
    if (key)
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
    pthread_mutex_lock(&a->lock);
    strmap_remove(&a->unwanted, o->name);
    strmap_remove(&a->deleted, o->uid);
    STRMAP_EACH (node, &a->waiting)
        workqueue_add(c->queue, node->key);
    strmap_clear(&a->waiting, NULL);
    pthread_mutex_unlock(&a->lock);
}

static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *new_object)
{
    static const char *const looked_at[] = {"status.volumesInUse", "status.volumesAttached",
                                            "spec.taints", "status.conditions", "metadata.annotations"};
    struct controller *c = userdata;
    if (new_object)
        remember_node(c->state, new_object->name,
                      json_path(new_object->json, "status.volumesInUse") ? (struct kube_object *)new_object
                                                                         : NULL);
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
    manager_index(c->manager, a->attachments, DRIVER_INDEX, index_driver);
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
    strmap_clear(&a->unwanted, NULL);
    strmap_clear(&a->deleted, NULL);
    strmap_clear(&a->waiting, NULL);
    STRMAP_EACH (node, &a->last_seen)
        kube_object_unref(node->value);
    strmap_clear(&a->last_seen, NULL);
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
