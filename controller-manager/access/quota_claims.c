#include "controller-manager/access/quota_claims.h"
#include "common/api/device_quota.h"
#include "common/api/devices.h"
#include "common/base/strmap.h"
#include "common/json/json.h"

void quota_claims_add(const struct quota_claims *from, const char *ns, cJSON *used)
{
    cleanup_objects struct kube_object_list claims = {0}, classes = {0};
    cleanup_strmap struct strmap covering = {0};
    cleanup_json cJSON *names = cJSON_CreateObject();
    informer_by_index(from->claims, "namespace", ns, &claims);
    if (claims.count)
        informer_list(from->classes, &classes);
    for (size_t i = 0; i < classes.count; i++)
        device_quota_note_class(names, classes.items[i]->json);
    for (size_t i = 0; i < claims.count; i++) {
        const cJSON *claim = claims.items[i]->json;
        const char *owner = json_str(extended_claim_owner(claim), "name");
        cleanup_object struct kube_object *pod =
            owner ? informer_get_ns(from->pods, ns, owner) : NULL;
        bool covered =
            pod && device_quota_pod_covers(pod->json, claim) && strmap_add(&covering, pod->uid);
        device_quota_add_claim(claim, names, covered ? pod->json : NULL, used);
    }
}
