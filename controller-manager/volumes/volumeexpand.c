/* Claims that ask for more than they have: directories on nodes grow by being written down as
 * larger, all other volumes by their driver's own program, for which the claim waits.
 * https://kubernetes.io/docs/concepts/storage/persistent-volumes/#expanding-persistent-volumes-claims
 */
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/quantity.h"
#include "common/api/volumes.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/volumes/localvolumes.h"

#define REQUEST  "spec.resources.requests.storage"
#define CAPACITY "status.capacity.storage"

struct expander {
    struct informer *claims, *volumes, *classes;
    struct recorder *recorder;
};

static __int128 amount(const cJSON *o, const char *path)
{
    struct quantity q;
    const char *text = json_str(o, path);
    return text && quantity_parse(text, &q) ? q.nano : 0;
}

/* A claim gets its capacity with its phase, one write after it is bound. */
static bool has_capacity(const cJSON *claim)
{
    return claim_is_bound(claim) && !strcmp(json_str_or(claim, "status.phase", ""), "Bound");
}

static bool wants_more(const cJSON *claim)
{
    return has_capacity(claim) && amount(claim, REQUEST) > amount(claim, CAPACITY);
}

static bool may_grow(struct expander *s, const cJSON *claim)
{
    cleanup_object struct kube_object *class = informer_get(s->classes, volume_class(claim, NULL));
    return class && json_bool(class->json, "allowVolumeExpansion", false);
}

static bool sync_claim_expansion(struct controller *c, const char *key, struct error **err)
{
    struct expander *s = c->state;
    cleanup_object struct kube_object *claim = informer_get(s->claims, key);
    if (!claim || !has_capacity(claim->json))
        return true;
    cleanup_object struct kube_object *volume =
        informer_get(s->volumes, json_str_or(claim->json, "spec.volumeName", ""));
    if (!wants_more(claim->json) && !(volume && meta_annotation(volume->json, PRE_RESIZE_CAPACITY)))
        return true;
    if (!volume || !volume_is_bound_to(volume->json, claim->json)) {
        error_setf(err, "persistent Volume is not bound to PVC being updated : %s", key);
        return false;
    }
    if (local_volume_is_ours(volume->json)) {
        if (amount(claim->json, REQUEST) <= amount(volume->json, "spec.capacity.storage"))
            return true;
        /* Retried if the class forbids it: the cache may not show yet that it was changed. */
        return may_grow(s, claim->json) &&
               local_volume_grow(c->client, s->recorder, volume->json, claim->json, err);
    }
    recorder_event(s->recorder, claim->json, "Normal", "ExternalExpanding",
                   "waiting for an external controller to expand this PVC");
    return true;
}

static void on_claim(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *new_object)
{
    struct controller *c = userdata;
    if (event == INFORMER_DELETED || !has_capacity(new_object->json))
        return;
    const cJSON *claim = new_object->json;
    if (!old || !has_capacity(old->json) || amount(old->json, REQUEST) != amount(claim, REQUEST) ||
        amount(old->json, CAPACITY) < amount(claim, CAPACITY) ||
        (wants_more(claim) && !wants_more(old->json)))
        workqueue_add(c->queue, new_object->key);
}

static void setup_volume_expander(struct controller *c)
{
    struct expander *s = mem_alloc(sizeof *s);
    c->state = s;
    s->recorder = manager_recorder(c->manager, "volume_expand");
    s->claims = manager_informer(c->manager, "v1", "persistentvolumeclaims");
    s->volumes = manager_informer(c->manager, "v1", "persistentvolumes");
    s->classes = manager_informer(c->manager, "storage.k8s.io/v1", "storageclasses");
    informer_add_handler(s->claims, on_claim, c);
}

const struct controller_type volume_expand_controller = {.name =
                                                             "persistentvolume-expander-controller",
                                                         .queue = "volume_expand",
                                                         .workers = 1,
                                                         .setup = setup_volume_expander,
                                                         .reconcile = sync_claim_expansion,
                                                         .free_state = controller_free_state};
