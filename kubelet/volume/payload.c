/* Collects the files of configMap, secret, downwardAPI and projected volumes in memory. Objects come
 * from the kubelet's cache, and tokens and pod certificates from credential/. Writing the files is
 * left to files/atomic.c. */
#include "kubelet/volume/payload.h"
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "kubelet/credential/pod_certificate.h"
#include "kubelet/credential/token.h"
#include "kubelet/files/atomic.h"
#include "common/pod/trust_bundle.h"
#include "kubelet/volume/volume.h"
#include <string.h>

#define DEFAULT_MODE 0644

/* One entry of a ConfigMap's or Secret's data: plain text or base64. */
static bool add_entry(const cJSON *entry, bool is_base64, const char *path, unsigned mode, struct payload *out,
                      struct error **err)
{
    const char *text = cJSON_GetStringValue(entry);
    if (!text)
        return true;
    cleanup_buf struct buf b = {0};
    if (!is_base64) {
        json_add_bytes_of_text(&b, text);
        return payload_add(out, path, buf_str(&b), b.len, mode, err);
    }
    if (!buf_add_base64_decoded(&b, text, strlen(text))) {
        error_setf(err, "key %s is not base64", entry->string);
        return false;
    }
    return payload_add(out, path, buf_str(&b), b.len, mode, err);
}

static bool add_object(const struct pod_volume *v, const cJSON *source, bool secret, const char *name_field,
                       unsigned default_mode, struct payload *out, struct error **err)
{
    bool optional = json_bool(source, "optional", false);
    cleanup_error struct error *failure = NULL;
    cleanup_object struct kube_object *object =
        object_cache_get_for_pod(v->node->objects, secret ? "secrets" : "configmaps", v->pod,
                                 json_str_or(source, name_field, ""), v->max_age_ms, &failure);
    if (!object) {
        if (failure && failure->code == 404 && optional)
            return true;
        error_move(err, failure);
        failure = NULL;
        return false;
    }
    if (!volume_check_items(source, object->json, secret, err))
        return false;
    const cJSON *items = json_get(source, "items"), *e;
    bool has_items = cJSON_GetArraySize(items) > 0;
    const cJSON *data = json_get(object->json, "data"), *binary = secret ? NULL : json_get(object->json, "binaryData");
    cleanup_strmap struct strmap texts = {0}, encoded = {0};
    for (int i = 0; i < 2; i++) {
        bool is_base64 = secret || i;
        cJSON_ArrayForEach(e, (i ? binary : data))
        {
            if (has_items)
                strmap_put(is_base64 ? &encoded : &texts, e->string, e);
            else if (!add_entry(e, is_base64, e->string, default_mode, out, err))
                return false;
        }
    }
    cJSON_ArrayForEach(e, items) /* an absent key is skipped */
    {
        const char *key = json_str_or(e, "key", "");
        const cJSON *text = strmap_get(&texts, key);
        if (!add_entry(text ? text : strmap_get(&encoded, key), !text, json_str_or(e, "path", ""),
                       (unsigned)json_int(e, "mode", default_mode), out, err))
            return false;
    }
    return true;
}

static bool add_downward(const struct downward_source *downward, const cJSON *source, unsigned default_mode,
                         struct payload *out, struct error **err)
{
    const cJSON *e;
    cJSON_ArrayForEach(e, json_get(source, "items"))
    {
        cleanup_buf struct buf text = {0};
        const cJSON *field = json_get(e, "fieldRef"), *resource = json_get(e, "resourceFieldRef");
        if (field && !downward_field(downward, json_str_or(field, "fieldPath", ""), &text, err))
            return false;
        if (!field && resource && !downward_resource(downward, NULL, resource, &text, err))
            return false;
        if (!payload_add(out, json_str_or(e, "path", ""), buf_str(&text), text.len,
                         (unsigned)json_int(e, "mode", default_mode), err))
            return false;
    }
    return true;
}

/* The runAsUser of all containers; -1 unless they have the same. */
static int64_t common_user(const cJSON *pod)
{
    int64_t of_pod = json_int(pod, "spec.securityContext.runAsUser", -1), user = -1;
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(pod, &all);
    for (size_t i = 0; i < all.count; i++) {
        if (all.items[i].kind == CONTAINER_EPHEMERAL)
            continue;
        int64_t own = json_int(all.items[i].spec, "securityContext.runAsUser", of_pod);
        if (own < 0 || (user >= 0 && own != user))
            return -1;
        user = own;
    }
    return user;
}

/* A token, key or certificate. If the pod names its user or an fsGroup, nobody else may read it. An empty path is skipped. */
static bool add_credential(const cJSON *pod, const char *path, const char *text, unsigned mode, struct payload *out,
                           struct error **err)
{
    int64_t user = common_user(pod);
    if (user >= 0 || json_path(pod, "spec.securityContext.fsGroup"))
        mode = 0600;
    return !*path || payload_add_owned(out, path, text, strlen(text), mode, user > 0 ? (unsigned)user : 0, err);
}

static bool add_pod_certificate(const cJSON *pod, const cJSON *volume, int index, const cJSON *source, unsigned mode,
                                struct payload *out, struct error **err)
{
    struct pod_credential c;
    if (!pod_certificate_get(pod, json_str_or(volume, "name", ""), index, &c, err))
        return false;
    cleanup_free char *bundle = mem_printf("%s%s", c.key, c.chain);
    return add_credential(pod, json_str_or(source, "credentialBundlePath", ""), bundle, mode, out, err) &&
           add_credential(pod, json_str_or(source, "keyPath", ""), c.key, mode, out, err) &&
           add_credential(pod, json_str_or(source, "certificateChainPath", ""), c.chain, mode, out, err);
}

static bool add_projected(const struct pod_volume *v, unsigned mode, struct payload *out, struct error **err)
{
    const struct volume_node *n = v->node;
    const struct downward_source *downward = v->downward;
    const cJSON *volume = v->resolved, *e, *source;
    int index = -1;
    cJSON_ArrayForEach(e, json_path(volume, "projected.sources"))
    {
        index++;
        bool ok = true;
        if ((source = json_get(e, "configMap"))) {
            ok = add_object(v, source, false, "name", mode, out, err);
        } else if ((source = json_get(e, "secret"))) {
            ok = add_object(v, source, true, "name", mode, out, err);
        } else if ((source = json_get(e, "downwardAPI"))) {
            ok = add_downward(downward, source, mode, out, err);
        } else if ((source = json_get(e, "serviceAccountToken"))) {
            cleanup_free char *token = volume_token(n->api, downward->pod, json_str_or(source, "audience", ""),
                                                    json_int(source, "expirationSeconds", 3600), NULL, err);
            ok = token && add_credential(downward->pod, json_str_or(source, "path", ""), token, mode, out, err);
        } else if ((source = json_get(e, "clusterTrustBundle"))) {
            cleanup_buf struct buf pem = {0};
            ok = trust_bundle_read(n->objects, source, v->max_age_ms, &pem, err) &&
                 add_credential(downward->pod, json_str_or(source, "path", ""), buf_str(&pem), mode, out, err);
        } else if ((source = json_get(e, "podCertificate"))) {
            ok = add_pod_certificate(downward->pod, volume, index, source, mode, out, err);
        } else if (e->child) { /* it is empty if the API server has dropped a field behind a feature gate */
            error_setf(err, "unsupported projected volume source");
            ok = false;
        }
        if (!ok)
            return false;
    }
    return true;
}

static unsigned default_mode_of(const cJSON *source)
{
    return (unsigned)json_int(source, "defaultMode", DEFAULT_MODE);
}

bool payload_of_config_map(const struct pod_volume *v, struct payload *out, struct error **err)
{
    const cJSON *source = json_get(v->resolved, "configMap");
    return add_object(v, source, false, "name", default_mode_of(source), out, err);
}

bool payload_of_secret(const struct pod_volume *v, struct payload *out, struct error **err)
{
    const cJSON *source = json_get(v->resolved, "secret");
    return add_object(v, source, true, "secretName", default_mode_of(source), out, err);
}

bool payload_of_downward_api(const struct pod_volume *v, struct payload *out, struct error **err)
{
    const cJSON *source = json_get(v->resolved, "downwardAPI");
    return add_downward(v->downward, source, default_mode_of(source), out, err);
}

bool payload_of_projected(const struct pod_volume *v, struct payload *out, struct error **err)
{
    const cJSON *source = json_get(v->resolved, "projected");
    return add_projected(v, default_mode_of(source), out, err);
}
