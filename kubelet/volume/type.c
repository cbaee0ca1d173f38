/* The registry of volume types. */
#include "kubelet/volume/type.h"
#include "common/json/json.h"

/* If a volume has several sources, which the API refuses, the first in this list is used. */
#define VOLUME_TYPES(TYPE)                                                                         \
    TYPE(claim_volume_type)                                                                        \
    TYPE(ephemeral_volume_type)                                                                    \
    TYPE(host_path_volume_type)                                                                    \
    TYPE(empty_dir_volume_type)                                                                    \
    TYPE(local_volume_type)                                                                        \
    TYPE(nfs_volume_type)                                                                          \
    TYPE(csi_volume_type)                                                                          \
    TYPE(config_map_volume_type)                                                                   \
    TYPE(secret_volume_type)                                                                       \
    TYPE(downward_api_volume_type)                                                                 \
    TYPE(projected_volume_type)                                                                    \
    TYPE(image_volume_type)

#define DECLARE_TYPE(name) extern const struct volume_type name;
VOLUME_TYPES(DECLARE_TYPE)

#define LIST_TYPE(name) &(name),
const struct volume_type *const volume_types[] = {VOLUME_TYPES(LIST_TYPE) NULL};

const struct volume_type *volume_type_of(const cJSON *volume)
{
    static const struct volume_type unsupported = {0};
    for (size_t i = 0; volume_types[i]; i++)
        if (json_get(volume, volume_types[i]->field))
            return volume_types[i];
    return &unsupported;
}

const char *volume_api_references(const cJSON *volume)
{
    const char *references = NULL;
    for (size_t i = 0; volume_types[i] && !references; i++)
        if (volume_types[i]->api_references && json_get(volume, volume_types[i]->field))
            references = volume_types[i]->api_references(volume);
    return references;
}
