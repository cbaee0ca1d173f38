/* What a CSI driver is told beside the volume itself: secrets, the attachment's metadata, pod
 * information and service account tokens, fetched from the API. A volume counts as attached only
 * once the Node lists it in status.volumesInUse, so that it is not detached under a mount. */
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/mem.h"
#include "common/api/volumes.h"
#include "common/program/features.h"
#include "kubelet/credential/token.h"
#include "kubelet/csi/csi.h"
#include "kubelet/spec/spec.h"
#include <string.h>

/* A Secret's keys, decoded; {} without a reference. NULL: it cannot be had. */
cJSON *csi_secrets(struct csi *c, const cJSON *ref, const char *ns, struct error **err)
{
    cleanup_json cJSON *out = cJSON_CreateObject();
    const char *name = json_str(ref, "name");
    if (name) {
        cleanup_object struct kube_object *s = object_cache_get(
            csi_config(c)->objects, "secrets", json_str_or(ref, "namespace", ns), name, 1000, err);
        if (!s)
            return NULL;
        const cJSON *e;
        cJSON_ArrayForEach (e, json_get(s->json, "data")) {
            cleanup_buf struct buf text = {0};
            if (cJSON_IsString(e) &&
                buf_add_base64_decoded(&text, e->valuestring, strlen(e->valuestring)))
                json_map_set_str(out, e->string, buf_str(&text));
        }
    }
    cJSON *taken = out;
    out = NULL;
    return taken;
}

/* The controller removes a volume from volumesAttached before it detaches it, and does not detach
 * one that is in volumesInUse. So the volume stays once one version of the Node lists it in both.
 */
static cJSON *read_attachment(struct csi *c, const char *name, struct error **err)
{
    const struct kubelet_api *api = csi_config(c)->api;
    cleanup_free char *path =
        kube_path_new("storage.k8s.io/v1", "volumeattachments", NULL, name, NULL);
    return api->request(api->userdata, "GET", path, NULL, NULL, err);
}

static bool exceeds_attach_limit(struct csi *c, const char *driver, const char *handle)
{
    enum { GRPC_RESOURCE_EXHAUSTED = 8 };
    if (!feature_enabled(FEATURE_MutableCSINodeAllocatableCount))
        return false;
    cleanup_free char *name = volume_attachment_name(driver, handle, csi_config(c)->node_name);
    cleanup_json cJSON *attachment = read_attachment(c, name, NULL);
    return json_int(attachment, "status.attachError.errorCode", 0) == GRPC_RESOURCE_EXHAUSTED;
}

static bool check_node_status(struct csi *c, const char *driver, const char *handle,
                              struct error **err)
{
    const struct csi_options *o = csi_config(c);
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, o->node_name, NULL);
    cleanup_json cJSON *node = o->api->request(o->api->userdata, "GET", path, NULL, NULL, err);
    if (!node)
        return false;
    cleanup_free char *name = volume_unique_name(driver, handle);
    if (!json_has_str(json_path(node, "status.volumesInUse"), name)) {
        csi_in_use_changed(c);
        error_set(
            err, 0, CSI_NOT_ATTACHED,
            "volume %s has not been added to the list of VolumesInUse in the node's volume status",
            name);
        return false;
    }
    const cJSON *attached;
    cJSON_ArrayForEach (attached, json_path(node, "status.volumesAttached"))
        if (strcmp(json_str_or(attached, "name", ""), name) == 0)
            return true;
    bool is_full = exceeds_attach_limit(c, driver, handle);
    if (is_full)
        csi_refresh_limit(c, driver);
    error_set(err, 0, is_full ? CSI_ATTACH_LIMIT : CSI_NOT_ATTACHED,
              "volume %s is not attached according to the node's status", name);
    return false;
}

bool csi_attached(struct csi *c, const char *driver, const char *handle, cJSON **context,
                  struct error **err)
{
    if (!check_node_status(c, driver, handle, err))
        return false;
    const struct csi_options *o = csi_config(c);
    cleanup_free char *name = volume_attachment_name(driver, handle, o->node_name);
    cleanup_json cJSON *attachment = read_attachment(c, name, err);
    if (!attachment) {
        error_wrap(err, "volumeattachments.storage.k8s.io \"%s\" cannot be read", name);
        return false;
    }
    if (!json_bool(attachment, "status.attached", false) ||
        json_path(attachment, "metadata.deletionTimestamp")) {
        error_setf(err, "volume attachment is being waited for: %s", name);
        return false;
    }
    *context = json_dup(json_path(attachment, "status.attachmentMetadata"));
    return true;
}

bool csi_about_driver(struct csi *c, const char *driver, int64_t max_age_ms,
                      struct kube_object **out, struct error **err)
{
    cleanup_error struct error *failure = NULL;
    *out =
        object_cache_get(csi_config(c)->objects, "csidrivers", NULL, driver, max_age_ms, &failure);
    if (*out || (failure && failure->code == 404))
        return true;
    error_move(err, failure);
    failure = NULL;
    return false;
}

static void add_pod_info(cJSON *context, const cJSON *pod, bool is_inline)
{
    json_map_set_str(context, "csi.storage.k8s.io/ephemeral", is_inline ? "true" : "false");
    json_map_set_str(context, "csi.storage.k8s.io/pod.name", json_str_or(pod, "metadata.name", ""));
    json_map_set_str(context, "csi.storage.k8s.io/pod.namespace",
                     json_str_or(pod, "metadata.namespace", ""));
    json_map_set_str(context, "csi.storage.k8s.io/pod.uid", json_str_or(pod, "metadata.uid", ""));
    json_map_set_str(context, "csi.storage.k8s.io/serviceAccount.name",
                     json_str_or(pod, "spec.serviceAccountName", ""));
}

/* {audience: {token, expirationTimestamp}} as text. */
static char *tokens_text(struct csi *c, const cJSON *pod, const cJSON *requests, struct error **err)
{
    cleanup_json cJSON *all = cJSON_CreateObject();
    const cJSON *r;
    cJSON_ArrayForEach (r, requests) {
        const char *audience = json_str_or(r, "audience", "");
        cleanup_free char *expires = NULL;
        cleanup_free char *token =
            volume_token(csi_config(c)->api, pod, audience, json_int(r, "expirationSeconds", 3600),
                         &expires, err);
        if (!token)
            return NULL;
        cJSON *status = cJSON_CreateObject();
        json_set_str(status, "token", token);
        json_set_str(status, "expirationTimestamp", expires);
        json_map_set(all, audience, status);
        /* Sorted, as Go prints a map. */
        for (cJSON *other = all->child, *next; other && other != status; other = next) {
            next = other->next;
            if (strcmp(other->string, audience) > 0)
                cJSON_AddItemToArray(all, cJSON_DetachItemViaPointer(all, other));
        }
    }
    return json_text(all);
}

bool csi_volume_context(struct csi *c, const cJSON *pod, const cJSON *volume, const cJSON *about,
                        cJSON **context, cJSON *secrets, struct error **err)
{
    *context = json_dup(json_path(volume, "csi.volumeAttributes"));
    if (!*context)
        *context = cJSON_CreateObject();
    if (json_bool(about, "spec.podInfoOnMount", false))
        add_pod_info(*context, pod, !json_get(volume, VOLUME_PV));
    const cJSON *requests = json_path(about, "spec.tokenRequests");
    if (!cJSON_GetArraySize(requests) || json_bool(volume, VOLUME_BLOCK, false))
        return true;
    cleanup_free char *tokens = tokens_text(c, pod, requests, err);
    if (!tokens)
        return false;
    bool secret = json_bool(about, "spec.serviceAccountTokenInSecrets", false);
    json_map_set_str(secret ? secrets : *context, "csi.storage.k8s.io/serviceAccount.tokens",
                     tokens);
    return true;
}
