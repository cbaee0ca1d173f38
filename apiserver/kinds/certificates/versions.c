#include "apiserver/kinds/certificates/versions.h"
#include "apiserver/kinds/availability.h"

cJSON *certificates_convert(const struct resource *resource, const cJSON *object)
{
    cJSON *copy = convert_api_version(resource, object);
    if (same_text(resource->version, "v1")) {
        json_remove(copy, "spec.pkixPublicKey");
        json_remove(copy, "spec.proofOfPossession");
    }
    return copy;
}
