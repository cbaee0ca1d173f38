/* How many volumes of a CSI driver a node can have: its CSINode says so (allocatable.count).
 * https://kubernetes.io/docs/concepts/storage/storage-limits/ */
#include "common/json.h"
#include "common/mem.h"
#include "common/strmap.h"
#include "common/volumes.h"
#include "scheduler/framework.h"
#include <string.h>

/* Volumes of a pod or node, each once: unique name -> driver's name, owned. */
static void add_unique_volume(struct strmap *volumes, const char *driver, const char *handle)
{
    if (!driver)
        return;
    cleanup_free char *unique = volume_unique_name(driver, handle);
    struct strmap_entry *at = strmap_at(volumes, unique);
    if (!at->value)
        at->value = mem_strdup(driver);
}

static void note_volume(struct strmap *volumes, const struct kube_object *pv)
{
    if (pv)
        add_unique_volume(volumes, json_str(pv->json, "spec.csi.driver"),
                          json_str_or(pv->json, "spec.csi.volumeHandle", ""));
}

static void add_pod(const struct owners *o, const struct pod_info *p, struct strmap *volumes)
{
    const cJSON *v;
    cJSON_ArrayForEach (v, json_get(p->spec, "volumes")) {
        cleanup_free char *name = pod_volume_claim(p->object->json, v, NULL);
        cleanup_object struct kube_object *claim =
            name ? informer_get_ns(o->claims, p->ns, name) : NULL;
        if (!claim)
            continue;
        const char *volume = json_str_or(claim->json, "spec.volumeName", "");
        if (*volume) {
            cleanup_object struct kube_object *pv = informer_get(o->volumes, volume);
            note_volume(volumes, pv);
        } else { /* it waits for its pod: there will be one */
            cleanup_object struct kube_object *class =
                informer_get(o->classes, volume_class(claim->json, NULL));
            add_unique_volume(volumes, class ? json_str(class->json, "provisioner") : NULL,
                              claim->key);
        }
    }
}

/* What is still attached though its pod is gone takes up room, too. */
static void add_attached(const struct owners *o, const char *node, struct strmap *volumes)
{
    cleanup_objects struct kube_object_list all = {0};
    informer_list(o->attachments, &all);
    for (size_t i = 0; i < all.count; i++) {
        const cJSON *a = all.items[i]->json;
        const char *volume = json_str(a, "spec.source.persistentVolumeName");
        if (!volume || strcmp(json_str_or(a, "spec.nodeName", ""), node) != 0)
            continue;
        cleanup_object struct kube_object *pv = informer_get(o->volumes, volume);
        note_volume(volumes, pv);
    }
}

/* The driver's, without those in `except` (which may be NULL). */
static int64_t count_volumes(const struct strmap *volumes, const char *driver,
                             const struct strmap *except)
{
    int64_t count = 0;
    STRMAP_EACH (e, volumes)
        count += !strcmp(e->value, driver) && !(except && strmap_has(except, e->key));
    return count;
}

static void pre_filter(struct cycle *c)
{
    strmap_clear(&c->csi_volumes, free);
    if (c->owners && c->owners->csi_nodes)
        add_pod(c->owners, c->pod, &c->csi_volumes);
}

static enum verdict filter(struct cycle *c, const struct node_info *n)
{
    if (!c->csi_volumes.count)
        return VERDICT_FITS;
    cleanup_object struct kube_object *node = informer_get(c->owners->csi_nodes, n->name);
    const cJSON *drivers = node ? json_path(node->json, "spec.drivers") : NULL, *d;
    struct strmap present = {0};
    bool fits = true, looked = false;
    cJSON_ArrayForEach (d, drivers) {
        int64_t limit = json_int(d, "allocatable.count", -1);
        const char *driver = json_str_or(d, "name", "");
        if (limit < 0 || !count_volumes(&c->csi_volumes, driver, NULL))
            continue;
        for (size_t i = 0; !looked && i < n->pod_count; i++)
            add_pod(c->owners, n->pods[i], &present);
        if (!looked)
            add_attached(c->owners, n->name, &present);
        looked = true;
        int64_t more = count_volumes(&c->csi_volumes, driver, &present);
        fits = fits && (!more || count_volumes(&present, driver, NULL) + more <= limit);
    }
    strmap_clear(&present, free);
    if (fits)
        return VERDICT_FITS;
    reasons_add(c->reasons, "node(s) exceed max volume count");
    return VERDICT_UNSCHEDULABLE;
}

const struct plugin plugin_volume_limits = {.name = "NodeVolumeLimits",
                                            .events =
                                                EVENT_VOLUME | EVENT_NODE_ADD | EVENT_POD_DELETE,
                                            .pre_filter = pre_filter,
                                            .filter = filter};
