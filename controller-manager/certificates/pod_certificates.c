/* Deletes PodCertificateRequests 15 minutes after their creation, whatever became of them. A
 * kubelet has read the answer long before, and repeats a request that is still pending. */
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define API      "certificates.k8s.io/v1"
#define REQUESTS "podcertificaterequests"

enum { KEPT_SECONDS = 15 * 60 };

static bool delete_when_old(struct controller *c, const char *key, struct error **err)
{
    cleanup_object struct kube_object *request = informer_get(c->state, key);
    if (!request || meta_deleting(request->json))
        return true;
    int64_t seconds_left = meta_created(request->json) + KEPT_SECONDS - time_now_seconds();
    if (seconds_left > 0) {
        workqueue_add_after(c->queue, key, seconds_left * 1000);
        return true;
    }
    cleanup_free char *path =
        kube_path_new(informer_api_version(c->state), REQUESTS, request->ns, request->name, NULL);
    return delete_observed(c->client, path, request->json, (struct deletion){0}, err);
}

static void setup_request_cleaner(struct controller *c)
{
    c->state = manager_metadata_informer(c->manager, API, REQUESTS);
    informer_add_handler(c->state, controller_enqueue_object, c);
}

const struct controller_type pod_certificate_request_cleaner = {
    .name = "podcertificaterequest-cleaner-controller",
    .queue = "podcertificaterequestcleaner",
    .workers = 1,
    .setup = setup_request_cleaner,
    .reconcile = delete_when_old,
};
