#include "common/pod/trust_bundle.h"
#include "common/client/kube_path.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/tls/pem_certificates.h"
#include "common/api/selector.h"

/* Lists even a single bundle, so that 404 always means that the version is not served. */
static struct kube_object *list_bundles(struct object_cache *cache, const char *field,
                                        const char *value, int64_t max_age_ms, struct error **err)
{
    static const char *const versions[] = {"certificates.k8s.io/v1", "certificates.k8s.io/v1beta1"};
    for (size_t i = 0; i < ARRAY_LEN(versions); i++) {
        cleanup_buf struct buf path = {0};
        kube_path(&path, versions[i], "clustertrustbundles", NULL, NULL, NULL);
        kube_query_field(&path, field, value);
        struct error *failure = NULL;
        struct kube_object *list = object_cache_get_path(cache, path.data, max_age_ms, &failure);
        if (list)
            return list;
        if (!failure || failure->code != 404) {
            error_move(err, failure);
            return NULL;
        }
        error_free(failure);
    }
    error_setf(err, "the API server does not serve ClusterTrustBundles");
    return NULL;
}

bool trust_bundle_read(struct object_cache *cache, const cJSON *source, int64_t max_age_ms,
                       struct buf *out, struct error **err)
{
    const char *name = json_str(source, "name"), *signer = json_str_or(source, "signerName", "");
    cleanup_object struct kube_object *list = list_bundles(
        cache, name ? "metadata.name" : "spec.signerName", name ? name : signer, max_age_ms, err);
    /* An absent selector selects nothing, and an empty one everything. */
    struct label_selector *selector =
        list ? label_selector_from_json(json_get(source, "labelSelector"), err) : NULL;
    if (!selector)
        return false;
    cleanup_strmap struct strmap seen = {0};
    const cJSON *bundle;
    cJSON_ArrayForEach (bundle, json_get(list->json, "items"))
        if (name || label_selector_matches(selector, json_path(bundle, "metadata.labels")))
            pem_add_certificates(out, json_str_or(bundle, "spec.trustBundle", ""), &seen);
    label_selector_free(selector);
    if (seen.count || json_bool(source, "optional", false))
        return true;
    if (name)
        error_setf(err,
                   "while getting ClusterTrustBundle: clustertrustbundle.certificates.k8s.io "
                   "\"%s\" not found",
                   name);
    else
        error_setf(err, "combination of signerName and labelSelector matched zero "
                        "ClusterTrustBundles");
    return false;
}
