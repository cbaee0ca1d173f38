/* Which objects the pods of each node need: a kubelet may read those and no others.
 *
 * Each question is answered from the node's pods, which the watch cache indexes. A node has few,
 * and so there is nothing to build at a start, to keep up to date, or to hold in memory. */
#include <string.h>
#include "apiserver/auth/auth.h"
#include "apiserver/auth/pod_references.h"
#include "apiserver/storage/deferred.h"
#include "apiserver/storage/packed.h"
#include "common/json/json.h"
#include "common/json/json_fields.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/api/volumes.h"

/* Constant after the start. */
static struct {
    struct json_fields fields; /* of a pod */
    struct cache *cache; /* of pods */
    struct cache *volumes, *attachments, *slices, *certificate_requests;
} graph;

static const char *node_of(const struct stored *pod)
{
    return pod && pod->fields[0] ? pod->fields[0]
                                 : ""; /* spec.nodeName is a pod's first selectable field */
}

void node_graph_start(struct storage *storage)
{
    graph.volumes = storage_cache(storage, resource_find("", "v1", "persistentvolumes"));
    graph.attachments =
        storage_cache(storage, resource_find("storage.k8s.io", "v1", "volumeattachments"));
    graph.slices = storage_cache(storage, resource_find("resource.k8s.io", "v1", "resourceslices"));
    graph.certificate_requests =
        storage_cache(storage, resource_find("certificates.k8s.io", "v1beta1", "podcertificaterequests"));
    graph.cache = storage_cache(storage, resource_find("", "v1", "pods"));
    json_fields_add(&graph.fields, pod_reference_fields);
    json_fields_add(&graph.fields, "metadata.annotations");
}

bool node_graph_is_ready(bool may_wait, struct error **err)
{
    return may_wait ? cache_wait_loaded(graph.cache, err) : cache_require_loaded(graph.cache, err);
}

/* --- questions --- */

struct search {
    const char *resource, *name;
    bool found;
};

static void match_reference(void *ctx, const char *resource, const char *name)
{
    struct search *search = ctx;
    search->found |= same_text(resource, search->resource) && same_text(name, search->name);
}

static bool pod_refers_to(const struct stored *pod, const char *resource, const char *name)
{
    cleanup_buf struct buf unpacked = {0};
    const char *text = stored_text(pod, &unpacked);
    /* Saves parsing most pods. The claim of an ephemeral volume is named after its pod. */
    if (!strstr(text, name) && !text_after(name, pod->name))
        return false;
    cleanup_json cJSON *json = json_parse_fields(text, pod->len, &graph.fields, NULL);
    /* A node writes its mirror pods itself, so they give it no rights. */
    if (json_map_str(json_path(json, "metadata.annotations"), "kubernetes.io/config.mirror"))
        return false;
    struct search search = {.resource = resource, .name = name};
    pod_visit_references(json, match_reference, &search);
    return search.found;
}

static bool node_uses(const char *node, const char *resource, const char *ns, const char *name)
{
    if (!graph.cache || !*name)
        return false;
    uint64_t revision;
    struct tree_root *root = cache_snapshot_of(graph.cache, &(struct cache_selection){.node = node}, &revision);
    struct tree_cursor cursor;
    bool found = false;
    tree_seek(&cursor, root, "", false);
    for (const struct stored *pod; !found && (pod = tree_next(&cursor));)
        found = same_text(pod->ns, ns) && same_text(node_of(pod), node) && pod_refers_to(pod, resource, name);
    tree_root_unref(root);
    return found;
}

/* Is it the volume of a claim that a pod of the node uses? */
static bool volume_is_used(const char *node, const cJSON *volume)
{
    return node_uses(node, "persistentvolumeclaims", json_str_or(volume, "spec.claimRef.namespace", ""),
                     json_str_or(volume, "spec.claimRef.name", ""));
}

/* A directory of the node: its kubelet removes it when nobody claims it any more. */
static bool volume_is_of_node(const char *node, const cJSON *volume)
{
    const cJSON *made_by = json_get(json_path(volume, "metadata.annotations"), VOLUME_PROVISIONED_BY);
    if (!cJSON_IsString(made_by) || strcmp(made_by->valuestring, LOCAL_PROVISIONER) != 0 ||
        !json_path(volume, "spec.local") || !json_path(volume, "spec.nodeAffinity.required"))
        return false;
    cleanup_json cJSON *labels = cJSON_CreateObject();
    json_map_set_str(labels, "kubernetes.io/hostname", node);
    return volume_fits_node(volume, labels, node);
}

/* Does the volume name this Secret, for those that mount it on the node? */
static bool volume_needs(const cJSON *volume, const char *ns, const char *name)
{
    static const char *const refs[] = {
        "spec.csi.nodeStageSecretRef",   "spec.csi.nodePublishSecretRef",
        "spec.csi.nodeExpandSecretRef",  "spec.cephfs.secretRef",
        "spec.cinder.secretRef",         "spec.flexVolume.secretRef",
        "spec.iscsi.secretRef",          "spec.rbd.secretRef",
        "spec.scaleIO.secretRef",        "spec.storageos.secretRef",
    };
    const char *home = json_str_or(volume, "spec.claimRef.namespace", "");
    for (size_t i = 0; i < ARRAY_LEN(refs); i++) {
        const cJSON *ref = json_path(volume, refs[i]);
        if (!strcmp(json_str_or(ref, "name", ""), name) &&
            !strcmp(json_str_or(ref, "namespace", home), ns))
            return true;
    }
    return !strcmp(json_str_or(volume, "spec.azureFile.secretName", ""), name) &&
           !strcmp(json_str_or(volume, "spec.azureFile.secretNamespace", home), ns);
}

/* The Secrets of volumes are few and seldom asked for: they are looked for when they are. */
static bool secret_of_a_volume(const char *node, const char *ns, const char *name)
{
    uint64_t revision;
    struct tree_root *root = graph.volumes ? cache_snapshot(graph.volumes, &revision) : NULL;
    struct tree_cursor cursor;
    struct stored *s;
    bool found = false;
    if (!root)
        return false;
    tree_seek(&cursor, root, "", false);
    while (!found && (s = tree_next(&cursor))) {
        if (!memmem(s->json, s->len, name, strlen(name)))
            continue;
        cleanup_json cJSON *v = json_parse(s->json, s->len, NULL);
        found = volume_needs(v, ns, name) && volume_is_used(node, v);
    }
    tree_root_unref(root);
    return found;
}

static cJSON *cached(struct cache *c, const char *ns, const char *name)
{
    cleanup_stored struct stored *s = c ? cache_get(c, ns, name) : NULL;
    return s ? json_parse(s->json, s->len, NULL) : NULL;
}

bool node_graph_has(const char *node, const char *resource, const char *ns, const char *name)
{
    if (!strcmp(resource, "pods")) {
        cleanup_stored struct stored *pod = graph.cache ? cache_get(graph.cache, ns, name) : NULL;
        return !strcmp(node_of(pod), node);
    }
    if (!strcmp(resource, "persistentvolumes")) {
        cleanup_json cJSON *volume = cached(graph.volumes, "", name);
        return volume && (volume_is_used(node, volume) || volume_is_of_node(node, volume));
    }
    struct cache *with_node_name = !strcmp(resource, "volumeattachments")        ? graph.attachments
                                   : !strcmp(resource, "resourceslices")         ? graph.slices
                                   : !strcmp(resource, "podcertificaterequests") ? graph.certificate_requests
                                                                                 : NULL;
    if (with_node_name) {
        cleanup_json cJSON *object = cached(with_node_name, ns, name);
        return !strcmp(json_str_or(object, "spec.nodeName", ""), node);
    }
    return node_uses(node, resource, ns, name) ||
           (!strcmp(resource, "secrets") && secret_of_a_volume(node, ns, name));
}
