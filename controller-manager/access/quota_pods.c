/* Sorts the pods of a followed namespace into classes, by a text of all fields that their usage and
 * scopes depend on. The informer's handler moves a changed pod to its new class, and asks for a
 * recount if the change affects a quota. */
#include "controller-manager/access/quota_pods.h"
#include <pthread.h>
#include "common/api/quota_usage.h"
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/json/json_shared.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "controller-manager/framework/objects.h"

struct pod_class {
    cJSON *sample;
    size_t count;
};

struct followed_namespace {
    struct strmap classes; /* what quota_usage.h reads of a pod, as text -> struct pod_class */
    struct strmap pods;    /* name -> its entry in `classes` */
};

struct quota_pods {
    struct informer *pods;
    quota_pods_changed *changed;
    void *ctx;
    pthread_mutex_t lock;
    struct strmap namespaces; /* name -> struct followed_namespace */
};

static void add_field(struct buf *text, const cJSON *object, const char *path)
{
    const cJSON *value = json_path(object, path);
    cleanup_free char *json = value ? json_text(value) : NULL;
    buf_adds(text, json ? json : "");
    buf_addc(text, '\n');
}

static void describe_statuses(const cJSON *statuses, struct buf *text)
{
    const cJSON *status;
    cJSON_ArrayForEach (status, statuses) {
        if (!cJSON_GetArraySize(json_get(status, "resources")))
            continue;
        add_field(text, status, "name");
        add_field(text, status, "resources");
        add_field(text, status, "allocatedResources");
    }
}

static void describe_class(const cJSON *pod, struct buf *text)
{
    static const char *const fields[] = {"resources",
                                         "overhead",
                                         "activeDeadlineSeconds",
                                         "priorityClassName",
                                         "affinity.podAffinity",
                                         "affinity.podAntiAffinity"};
    const cJSON *spec = json_get(pod, "spec"), *container;
    buf_addc(text, pod_terminal(pod) ? 't' : 'a');
    add_field(text, pod, "metadata.deletionTimestamp");
    add_field(text, pod, "metadata.deletionGracePeriodSeconds");
    add_field(text, condition_of(pod, "PodResizePending"), "reason");
    describe_statuses(json_path(pod, "status.containerStatuses"), text);
    describe_statuses(json_path(pod, "status.initContainerStatuses"), text);
    for (size_t i = 0; i < ARRAY_LEN(fields); i++)
        add_field(text, spec, fields[i]);
    cJSON_ArrayForEach (container, json_get(spec, "containers"))
        add_field(text, container, "resources");
    cJSON_ArrayForEach (container, json_get(spec, "initContainers")) {
        buf_adds(text, "init");
        add_field(text, container, "restartPolicy");
        add_field(text, container, "resources");
    }
}

static void free_class(void *value)
{
    struct pod_class *class = value;
    json_shared_free(class->sample);
    free(class);
}

static void remove_pod(struct followed_namespace *ns, const char *name)
{
    struct strmap_entry *entry = strmap_remove(&ns->pods, name);
    if (entry && --((struct pod_class *)entry->value)->count == 0)
        free_class(strmap_remove(&ns->classes, entry->key));
}

/* An informer_group_fn for an index without groups. */
static bool add_pod(void *followed, const cJSON *pod, size_t count)
{
    (void)count;
    struct followed_namespace *ns = followed;
    cleanup_buf struct buf text = {0};
    describe_class(pod, &text);
    struct strmap_entry *entry = strmap_at(&ns->classes, buf_str(&text));
    if (!entry->value) {
        struct pod_class class = {.sample = json_shared_new(pod)};
        entry->value = mem_dup(&class, sizeof class);
    }
    ((struct pod_class *)entry->value)->count++;
    strmap_put(&ns->pods, meta_name(pod), entry);
    return false;
}

static bool changes_usage(const cJSON *old, const cJSON *pod)
{
    cleanup_json cJSON *before = cJSON_CreateObject(), *after = cJSON_CreateObject();
    quota_add_usage("", "pods", old, before);
    quota_add_usage("", "pods", pod, after);
    return !json_equal(before, after) || !json_path(old, "spec.activeDeadlineSeconds") !=
                                             !json_path(pod, "spec.activeDeadlineSeconds");
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    struct quota_pods *q = userdata;
    const struct kube_object *pod = new_object ? new_object : old;
    pthread_mutex_lock(&q->lock);
    struct followed_namespace *ns = strmap_get(&q->namespaces, pod->ns);
    if (ns)
        remove_pod(ns, pod->name);
    if (ns && new_object)
        add_pod(ns, new_object->json, 1);
    pthread_mutex_unlock(&q->lock);
    if (ns && event == INFORMER_UPDATED && changes_usage(old->json, pod->json))
        q->changed(q->ctx, pod->ns);
}

struct quota_pods *quota_pods_new(struct informer *pods, quota_pods_changed *changed, void *ctx)
{
    struct quota_pods *q = mem_alloc(sizeof *q);
    q->pods = pods;
    q->changed = changed;
    q->ctx = ctx;
    pthread_mutex_init(&q->lock, NULL);
    informer_add_change_handler(pods, on_pod, q);
    return q;
}

static void free_namespace(void *value)
{
    struct followed_namespace *ns = value;
    if (!ns)
        return;
    strmap_clear(&ns->classes, free_class);
    strmap_clear(&ns->pods, NULL);
    free(ns);
}

void quota_pods_free(struct quota_pods *q)
{
    strmap_clear(&q->namespaces, free_namespace);
    pthread_mutex_destroy(&q->lock);
    free(q);
}

void quota_pods_each_class(struct quota_pods *q, const char *ns,
                           void (*fn)(void *ctx, const cJSON *sample, size_t count), void *ctx)
{
    pthread_mutex_lock(&q->lock);
    struct strmap_entry *followed = strmap_at(&q->namespaces, ns);
    if (!followed->value) {
        followed->value = mem_alloc(sizeof(struct followed_namespace));
        informer_by_group(q->pods, "namespace", ns, add_pod, followed->value, NULL);
    }
    STRMAP_EACH (entry, &((struct followed_namespace *)followed->value)->classes) {
        const struct pod_class *class = entry->value;
        fn(ctx, class->sample, class->count);
    }
    pthread_mutex_unlock(&q->lock);
}

void quota_pods_forget(struct quota_pods *q, const char *ns)
{
    pthread_mutex_lock(&q->lock);
    free_namespace(strmap_remove(&q->namespaces, ns));
    pthread_mutex_unlock(&q->lock);
}
