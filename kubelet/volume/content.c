/* configMap, secret, downwardAPI and projected volumes: files that the kubelet collects
 * (payload.c), writes and keeps up to date. All but ConfigMaps are kept in memory, so that secrets
 * never reach a disk. */
#include "common/json/json.h"
#include "kubelet/files/atomic.h"
#include "kubelet/volume/payload.h"
#include "kubelet/volume/type.h"
#include "kubelet/volume/volume.h"

static bool write_content(const struct pod_volume *v, payload_collector *collect,
                          const char *medium, struct error **err)
{
    cleanup_payload struct payload files = {0};
    return collect(v, &files, err) && empty_dir_create(v, medium, 0, err) &&
           atomic_write(v->dir, &files, (long)json_int(v->pod, "spec.securityContext.fsGroup", -1),
                        NULL, err);
}

static const char *config_map_references(const cJSON *volume)
{
    (void)volume;
    return "configmaps";
}

static bool setup_config_map(const struct pod_volume *v, struct error **err)
{
    return write_content(v, payload_of_config_map, "", err);
}

const struct volume_type config_map_volume_type = {
    .field = "configMap",
    .plugin = "kubernetes.io~configmap",
    .api_references = config_map_references,
    .setup = setup_config_map,
    .needs_refresh = true,
    .has_api_content = true,
    .always_read_only = true,
};

static const char *secret_references(const cJSON *volume)
{
    (void)volume;
    return "secrets";
}

static bool setup_secret(const struct pod_volume *v, struct error **err)
{
    return write_content(v, payload_of_secret, "Memory", err);
}

const struct volume_type secret_volume_type = {
    .field = "secret",
    .plugin = "kubernetes.io~secret",
    .api_references = secret_references,
    .setup = setup_secret,
    .needs_refresh = true,
    .has_api_content = true,
    .always_read_only = true,
};

static bool setup_downward_api(const struct pod_volume *v, struct error **err)
{
    return write_content(v, payload_of_downward_api, "Memory", err);
}

const struct volume_type downward_api_volume_type = {
    .field = "downwardAPI",
    .plugin = "kubernetes.io~downward-api",
    .setup = setup_downward_api,
    .needs_refresh = true,
    .has_api_content = true,
    .always_read_only = true,
};

static const char *projected_references(const cJSON *volume)
{
    const cJSON *source;
    cJSON_ArrayForEach (source, json_path(volume, "projected.sources"))
        if (!json_get(source, "downwardAPI"))
            return "configmaps, secrets or tokens";
    return NULL;
}

static bool setup_projected(const struct pod_volume *v, struct error **err)
{
    return write_content(v, payload_of_projected, "Memory", err);
}

const struct volume_type projected_volume_type = {
    .field = "projected",
    .plugin = "kubernetes.io~projected",
    .api_references = projected_references,
    .setup = setup_projected,
    .needs_refresh = true,
    .has_api_content = true,
    .always_read_only = true,
};
