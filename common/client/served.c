#include "common/client/served.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/json/json_find.h"

const char *served_beta_version(const char *api_version, const char *resource)
{
    static const struct {
        const char *stable, *beta, *resources;
    } versions[] = {
        {"certificates.k8s.io/v1", "certificates.k8s.io/v1beta1",
         "clustertrustbundles,podcertificaterequests"},
        {"resource.k8s.io/v1", "resource.k8s.io/v1beta2", "devicetaintrules"},
        {"storagemigration.k8s.io/v1", "storagemigration.k8s.io/v1beta1",
         "storageversionmigrations"},
    };
    for (size_t i = 0; i < ARRAY_LEN(versions); i++)
        if (same_text(versions[i].stable, api_version) && one_of(resource, versions[i].resources))
            return versions[i].beta;
    return NULL;
}

const char *served_fallback_version(const char *api_version)
{
    return same_text(api_version, "networking.skiff.dev/v1") ? "v1" : NULL; /* api/pod_view.h */
}

bool served_is_missing(struct kube_client *client, const char *api_version, const char *resource,
                       const struct error *failure)
{
    if (failure->code != 403 || !strchr(api_version, '/'))
        return failure->code == 404;
    /* Authorization comes before routing, and a server's roles omit what it does not serve. */
    cleanup_free char *path = kube_path_new(api_version, NULL, NULL, NULL, NULL);
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *list = kube_get(client, path, &err);
    if (json_find(json_get(list, "resources"), "name", resource))
        return false;
    return list || err->code == 404;
}
