/* Deletes Jobs when they have been over for as long as spec.ttlSecondsAfterFinished says.
 * https://kubernetes.io/docs/concepts/workloads/controllers/ttlafterfinished/ */
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

/* Seconds that the Job has left; -1: it stays. */
static int64_t time_left(const cJSON *job)
{
    const cJSON *ttl = json_path(job, "spec.ttlSecondsAfterFinished"),
                *conditions = json_path(job, "status.conditions");
    static const char *const over[] = {"Complete", "Failed"};
    for (size_t i = 0; ttl && !meta_deleting(job) && i < ARRAY_LEN(over); i++) {
        if (!condition_is(job, over[i], "True"))
            continue;
        int64_t at =
            json_time(condition_find(conditions, over[i]), "lastTransitionTime", meta_created(job));
        int64_t left = at + json_number_int(ttl) - time_now_seconds();
        return left > 0 ? left : 0;
    }
    return -1;
}

static bool delete_job_if_expired(struct controller *c, const char *key, struct error **err)
{
    cleanup_object struct kube_object *job = informer_get(c->state, key);
    int64_t left = job ? time_left(job->json) : -1;
    if (left > 0)
        workqueue_add_after(c->queue, key, left * 1000);
    if (left != 0)
        return true;
    /* The time may have been prolonged a moment ago: what counts is the Job as it is. */
    cleanup_free char *path = kube_path_new("batch/v1", "jobs", job->ns, job->name, NULL);
    cleanup_json cJSON *live = NULL;
    if (!read_live(c->client, path, job->uid, &live, err))
        return false;
    if (!live || time_left(live) != 0)
        return true; /* its event is on the way */
    log_debug(2, "Deleting a finished job", "job", key);
    return delete_observed(c->client, path, live, (struct deletion){.propagation = "Foreground"},
                           err);
}

static void setup_finished_jobs(struct controller *c)
{
    struct informer *jobs = manager_informer(c->manager, "batch/v1", "jobs");
    c->state = jobs;
    informer_add_handler(jobs, controller_enqueue_object, c);
}

const struct controller_type ttl_after_finished_controller = {.name =
                                                                  "ttl-after-finished-controller",
                                                              .queue = "ttl_jobs_to_delete",
                                                              .workers = 1,
                                                              .setup = setup_finished_jobs,
                                                              .reconcile = delete_job_if_expired};
