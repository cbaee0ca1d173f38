#include "apiserver/kinds/certificates/versions.h"

cJSON *certificates_convert(const struct resource *resource, const cJSON *object)
{
    cJSON *copy = json_dup(object);
    cleanup_free char *api_version = group_version_text(resource->group, resource->version);
    json_map_set_str(copy, "apiVersion", api_version);
    if (same_text(resource->version, "v1")) {
        json_remove(copy, "spec.pkixPublicKey");
        json_remove(copy, "spec.proofOfPossession");
    }
    return copy;
}
