/* Each node that matters to a set is in one of three sets of names: unsettled, settled with an
 * updated pod, or settled with an old pod. An event moves its node to the unsettled ones, and a
 * sync takes those out, examines them and puts each back where it now belongs. */
#include "controller-manager/workloads/daemonset/progress.h"
#include <pthread.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "controller-manager/workloads/daemonset/pod.h"
#include "controller-manager/framework/objects.h"

#define PLACE_INDEX "daemon" /* "namespace/uid of the set/node" */

struct set_progress {
    char *version; /* of the set: generation and revision hash */
    struct strmap unsettled, updated, old;
};

struct daemon_progress {
    struct informer *nodes, *pods;
    pthread_mutex_t lock;
    struct strmap sets; /* uid -> struct set_progress */
};

static char *place_of(const char *ns, const char *uid, const char *node)
{
    return mem_printf("%s/%s/%s", ns, uid, node);
}

static void index_place(const cJSON *pod, void (*add)(void *, const char *), void *ctx)
{
    const cJSON *owner = controller_ref(pod);
    if (strcmp(json_str_or(owner, "kind", ""), "DaemonSet") != 0)
        return;
    cleanup_free char *value =
        place_of(meta_ns(pod), json_str_or(owner, "uid", ""), daemon_pod_node(pod));
    add(ctx, value);
}

struct daemon_progress *daemon_progress_new(struct controller *c)
{
    struct daemon_progress *progress = mem_alloc(sizeof *progress);
    pthread_mutex_init(&progress->lock, NULL);
    progress->nodes = manager_informer(c->manager, "v1", "nodes");
    progress->pods = manager_informer(c->manager, "v1", "pods");
    manager_index(c->manager, progress->pods, PLACE_INDEX, index_place);
    return progress;
}

static void set_progress_free(void *p)
{
    struct set_progress *set = p;
    if (!set)
        return;
    strmap_clear(&set->unsettled, NULL);
    strmap_clear(&set->updated, NULL);
    strmap_clear(&set->old, NULL);
    free(set->version);
    free(set);
}

void daemon_progress_free(struct daemon_progress *progress)
{
    strmap_clear(&progress->sets, set_progress_free);
    pthread_mutex_destroy(&progress->lock);
    free(progress);
}

static void unsettle(struct set_progress *set, const char *node)
{
    strmap_add(&set->unsettled, node);
    strmap_remove(&set->updated, node);
    strmap_remove(&set->old, node);
}

void daemon_progress_touch(struct daemon_progress *progress, const char *uid, const char *node)
{
    pthread_mutex_lock(&progress->lock);
    struct set_progress *set = strmap_get(&progress->sets, uid);
    if (set) {
        unsettle(set, node);
    } else if (!uid) {
        STRMAP_EACH (entry, &progress->sets)
            unsettle(entry->value, node);
    }
    pthread_mutex_unlock(&progress->lock);
}

void daemon_progress_forget(struct daemon_progress *progress, const char *uid)
{
    pthread_mutex_lock(&progress->lock);
    set_progress_free(strmap_remove(&progress->sets, uid));
    pthread_mutex_unlock(&progress->lock);
}

bool daemon_progress_has_pod(struct daemon_progress *progress, const cJSON *set, const char *node)
{
    cleanup_free char *place = place_of(meta_ns(set), meta_uid(set), node);
    return informer_count_by_index(progress->pods, PLACE_INDEX, place) > 0;
}

void daemon_subset_clear(struct daemon_subset *subset)
{
    kube_object_list_clear(&subset->nodes);
    kube_object_list_clear(&subset->pods);
}

/* False when nothing is known of this version of the set. Events are noted from here on. */
static bool take_unsettled(struct daemon_progress *progress, struct daemon_nodes *n,
                           size_t most_old, struct strmap *names)
{
    cleanup_free char *version = mem_printf("%lld %s", (long long)meta_generation(n->set), n->hash);
    pthread_mutex_lock(&progress->lock);
    struct set_progress *set = strmap_get(&progress->sets, meta_uid(n->set));
    bool known = set && !strcmp(set->version, version);
    if (known) {
        for (; most_old && set->old.count; most_old--)
            unsettle(set, set->old.first->key);
        *names = set->unsettled;
        set->unsettled = (struct strmap){0};
        n->settled.updated = (int64_t)set->updated.count;
        n->settled.old = (int64_t)set->old.count;
    } else {
        set = mem_dup(&(struct set_progress){.version = mem_strdup(version)}, sizeof *set);
        set_progress_free(strmap_put(&progress->sets, meta_uid(n->set), set));
    }
    pthread_mutex_unlock(&progress->lock);
    return known;
}

void daemon_progress_choose(struct daemon_progress *progress, struct daemon_nodes *n,
                            size_t most_old, struct daemon_subset *out)
{
    cleanup_strmap struct strmap names = {0};
    if (!take_unsettled(progress, n, most_old, &names)) {
        informer_list(progress->nodes, &out->nodes);
        children_of(progress->pods, n->set, &out->pods);
    }
    STRMAP_EACH (name, &names) {
        cleanup_object struct kube_object *node = informer_get(progress->nodes, name->key);
        cleanup_free char *place = place_of(meta_ns(n->set), meta_uid(n->set), name->key);
        cleanup_objects struct kube_object_list pods = {0};
        informer_by_index(progress->pods, PLACE_INDEX, place, &pods);
        if (node)
            object_list_add(&out->nodes, node);
        for (size_t i = 0; i < pods.count; i++)
            object_list_add(&out->pods, pods.items[i]);
    }
}

static void record_node(struct set_progress *set, const struct daemon_nodes *n,
                        const struct daemon_node *node)
{
    if ((!node->should_run && !node->pod_count) || strmap_has(&set->unsettled, node->name))
        return;
    const cJSON *pod = node->pod_count == 1 ? node->pods[0] : NULL;
    bool settled = node->should_run && node->may_stay && pod && pod_active(pod) &&
                   pod_available(pod, n->min_ready, n->now);
    strmap_add(!settled ? &set->unsettled : node->new_pod ? &set->updated : &set->old, node->name);
}

void daemon_progress_record(struct daemon_progress *progress, const struct daemon_nodes *n,
                            const struct daemon_changes *changes)
{
    pthread_mutex_lock(&progress->lock);
    struct set_progress *set = strmap_get(&progress->sets, meta_uid(n->set));
    for (size_t i = 0; set && i < n->count; i++)
        record_node(set, n, &n->nodes[i]);
    /* The next sync may run before the handlers have seen these changes. */
    for (size_t i = 0; set && i < changes->create_count; i++)
        unsettle(set, changes->create[i]);
    for (size_t i = 0; set && i < changes->remove_count; i++)
        unsettle(set, daemon_pod_node(changes->remove[i]));
    pthread_mutex_unlock(&progress->lock);
}
