#include "controller-manager/workloads/pod_control.h"
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/pod_index.h"
#include "controller-manager/framework/requests.h"

/* The pod's name is not known, so the next sync first lists all that its owner selects. */
static void expect_unnamed_pod(const struct pod_control *p, const cJSON *pod, const struct error *e)
{
    enum { IN_FLIGHT_MS = 1000 };
    const cJSON *json = json_path(p->owner->json, "spec.selector");
    bool is_map = same_text(json_str_or(controller_ref(pod), "kind", ""), "ReplicationController");
    struct label_selector *selector =
        is_map ? label_selector_from_map(json) : label_selector_from_json(json, NULL);
    cleanup_free char *text = selector ? label_selector_text(selector) : NULL;
    label_selector_free(selector);
    cleanup_buf struct buf path = {0};
    kube_path(&path, "v1", "pods", meta_ns(pod), NULL, NULL);
    kube_query(&path, "labelSelector", text);
    bool may_still_run = e->code == 0 || e->code == 504;
    expectations_maybe_generated(p->expectations, p->owner->key, p->client, path.data,
                                 may_still_run ? IN_FLIGHT_MS : 0);
}

bool pod_control_create(const struct pod_control *p, const cJSON *pod, struct error **err)
{
    cleanup_free char *collection = kube_path_new("v1", "pods", meta_ns(pod), NULL, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *created = kube_create(p->client, collection, pod, &e);
    if (created) {
        expectations_wrote(p->expectations, p->owner->key, meta_version(created));
        recorder_event(p->recorder, p->owner->json, "Normal", "SuccessfulCreate", "Created pod: %s",
                       meta_name(created));
        return true;
    }
    if (outcome_unknown(e))
        expect_unnamed_pod(p, pod, e);
    if (!refused_by_namespace_end(e))
        recorder_event(p->recorder, p->owner->json, "Warning", "FailedCreate", "Error creating: %s",
                       error_message(e));
    return write_settled(false, &e, NULL, err);
}

bool pod_control_delete(const struct pod_control *p, const cJSON *pod, struct error **err)
{
    cleanup_free char *key = mem_printf("%s/%s", meta_ns(pod), meta_name(pod));
    cleanup_error struct error *e = NULL;
    if (delete_controlled_pod(p->client, pod, &e)) {
        expectations_deleted(p->expectations, p->owner->key, key, meta_uid(pod));
        recorder_event(p->recorder, p->owner->json, "Normal", "SuccessfulDelete", "Deleted pod: %s",
                       meta_name(pod));
        return true;
    }
    if (kube_error_is(e, "Conflict"))
        return true; /* it was replaced or given up, and its event is on the way */
    recorder_event(p->recorder, p->owner->json, "Warning", "FailedDelete", "Error deleting: %s",
                   error_message(e));
    error_wrap(&e, "unable to delete pods");
    return write_settled(false, &e, NULL, err);
}

void enqueue_pod_owners(struct workqueue *queue, struct informer *owners, const char *kind,
                        struct label_selector *(*selector_of)(const cJSON *owner),
                        const struct kube_object *old_pod, const struct kube_object *new_pod)
{
    const struct kube_object *states[] = {old_pod, new_pod};
    for (size_t i = 0; i < ARRAY_LEN(states); i++) {
        cleanup_object struct kube_object *owner =
            states[i] ? known_controller(owners, kind, states[i]->json) : NULL;
        if (owner)
            workqueue_add(queue, owner->key);
    }
    const cJSON *labels = new_pod ? meta_labels(new_pod->json) : NULL;
    if (!labels || controller_ref(new_pod->json) || meta_deleting(new_pod->json))
        return;
    if (old_pod && !controller_ref(old_pod->json) && json_equal(meta_labels(old_pod->json), labels))
        return;
    cleanup_objects struct kube_object_list all = {0};
    selector_candidates(owners, new_pod->json, &all);
    for (size_t i = 0; i < all.count; i++) {
        struct label_selector *selector = selector_of(all.items[i]->json);
        if (selector && !label_selector_empty(selector) && label_selector_matches(selector, labels))
            workqueue_add(queue, all.items[i]->key);
        label_selector_free(selector);
    }
}

int64_t pods_next_available(const struct kube_object_list *pods, int64_t min_ready_seconds)
{
    int64_t soonest = 0, now = time_now_seconds();
    for (size_t i = 0; min_ready_seconds > 0 && i < pods->count; i++) {
        int64_t in = pod_available_in(pods->items[i]->json, min_ready_seconds, now);
        if (in > 0 && (!soonest || in < soonest))
            soonest = in;
    }
    return soonest;
}

/* True when it is written, or its object gone. */
static bool write_status(struct kube_client *c, const char *api_version, const char *resource,
                         cJSON *object_taken, const cJSON *status, const struct kube_object *of,
                         struct expectations *seen, struct error **err)
{
    cleanup_json cJSON *object = object_taken;
    json_set(object, "status", json_dup(status));
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = update_status(c, api_version, resource, object, &e);
    if (answer && seen)
        expectations_wrote(seen, of->key, meta_version(answer));
    return write_settled(answer != NULL, &e, "NotFound", err);
}

bool write_counted_status(struct kube_client *c, const char *api_version, const char *resource,
                          const struct kube_object *object, cJSON *status_taken,
                          struct expectations *seen, struct error **err)
{
    cleanup_json cJSON *status = status_taken;
    if (json_equal(json_get(object->json, "status"), status))
        return true;
    cleanup_error struct error *e = NULL;
    if (write_status(c, api_version, resource, json_dup(object->json), status, object, seen, &e))
        return true;
    if (kube_error_is(e, "Conflict")) {
        cleanup_free char *path =
            kube_path_new(api_version, resource, object->ns, object->name, NULL);
        cleanup_error struct error *e2 = NULL;
        cJSON *live = kube_get(c, path, &e2);
        if (live && strcmp(meta_uid(live), object->uid) == 0) {
            if (write_status(c, api_version, resource, live, status, object, seen, NULL))
                return true;
        } else {
            cJSON_Delete(live);
            if (live || kube_error_is(e2, "NotFound"))
                return true;
        }
    }
    return write_settled(false, &e, NULL, err);
}
