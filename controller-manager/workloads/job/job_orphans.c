/* Pods of Jobs that are gone or over, and pods that belong to nobody any more, lose the finalizer
 * by which Jobs count their pods: nobody else would take it away, and they could not be deleted. */
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "controller-manager/framework/claim.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/workloads/job/job_state.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"
#include "controller-manager/framework/pod_index.h"

struct orphans {
    struct informer *jobs, *pods;
};

/* Has the pod the finalizer, and will the job controller not remove it? */
static bool is_orphan(struct orphans *s, const cJSON *pod)
{
    const cJSON *ref = controller_ref(pod);
    if (!meta_has_finalizer(pod, JOB_TRACKING))
        return false;
    if (!ref)
        return true;
    if (strcmp(json_str_or(ref, "kind", ""), "Job") != 0 ||
        strcmp(json_str_or(ref, "apiVersion", ""), "batch/v1") != 0)
        return false; /* who else uses it knows why */
    cleanup_object struct kube_object *job = known_controller(s->jobs, "Job", pod);
    return !job || (job_finished(job->json) && !job_other_manager(job->json));
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    struct controller *c = userdata;
    (void)event;
    (void)old;
    if (new_object && is_orphan(c->state, new_object->json))
        workqueue_add(c->queue, new_object->key);
}

static bool may_have_finalizer(void *ctx, const cJSON *pod, size_t count)
{
    (void)ctx;
    (void)count;
    return !pod_retired(pod);
}

static void on_job(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct orphans *s = c->state;
    if (event != INFORMER_DELETED && !job_finished(new_object->json))
        return;
    cleanup_objects struct kube_object_list pods = {0};
    const struct kube_object *job = new_object ? new_object : old;
    cleanup_free char *value = children_index_value(job->ns, job->uid);
    informer_by_group(s->pods, "controller", value, may_have_finalizer, NULL, &pods);
    for (size_t i = 0; i < pods.count; i++)
        if (meta_has_finalizer(pods.items[i]->json, JOB_TRACKING))
            workqueue_add(c->queue, pods.items[i]->key);
}

static bool sync_orphan_pod(struct controller *c, const char *key, struct error **err)
{
    struct orphans *s = c->state;
    cleanup_object struct kube_object *pod = informer_get(s->pods, key);
    if (!pod || !is_orphan(s, pod->json))
        return true;
    const cJSON *ref = controller_ref(pod->json);
    cleanup_object struct kube_object *cached = known_controller(s->jobs, "Job", pod->json);
    if (ref && !cached) { /* the Job may be newer than the cache */
        cleanup_free char *job_path =
            kube_path_new("batch/v1", "jobs", pod->ns, json_str_or(ref, "name", ""), NULL);
        cleanup_json cJSON *job = NULL;
        if (!read_live(c->client, job_path, json_str(ref, "uid"), &job, err) || job)
            return false;
    }
    cleanup_free char *path = object_path("v1", "pods", pod->json);
    return remove_finalizer(c->client, path, pod->json, JOB_TRACKING,
                            ref ? FINALIZER_OF_ANY_VERSION : FINALIZER_BY_PATCH, NULL, err);
}

static void setup_orphan_pods(struct controller *c)
{
    struct orphans *s = mem_alloc(sizeof(*s));
    c->state = s;
    s->jobs = manager_informer(c->manager, "batch/v1", "jobs");
    s->pods = manager_informer(c->manager, "v1", "pods");
    manager_index(c->manager, s->pods, "controller", index_controller);
    informer_add_handler(s->jobs, on_job, c);
    informer_add_handler(s->pods, on_pod, c);
}

const struct controller_type job_orphan_controller = {.name = "job-controller-orphans",
                                                      .part_of = "job-controller",
                                                      .queue = "job_orphan_pod",
                                                      .workers = 1,
                                                      .setup = setup_orphan_pods,
                                                      .reconcile = sync_orphan_pod,
                                                      .free_state = controller_free_state};
