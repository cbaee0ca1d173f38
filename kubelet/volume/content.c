/* configMap, secret, downwardAPI and projected volumes: files that the kubelet collects
 * (payload.c), writes and keeps up to date. All but ConfigMaps are kept in memory, so that secrets
 * never reach a disk. */
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/json/json.h"
#include "kubelet/files/mounts.h"
#include "kubelet/volume/payload.h"
#include "kubelet/volume/type.h"

enum medium { ON_DISK, IN_MEMORY };

static bool write_content(const struct pod_volume *v, payload_collector *collect,
                          enum medium medium, struct error **err)
{
    cleanup_payload struct payload files = {0};
    if (!collect(v, &files, err) || !make_directories(v->dir, 0755, err))
        return false;
    if (medium == IN_MEMORY && !mount_tmpfs(v->dir, 0, err))
        return false;
    int64_t gid = json_int(v->pod, "spec.securityContext.fsGroup", -1);
    if (gid >= 0 && (chown(v->dir, (uid_t)-1, (gid_t)gid) != 0 || chmod(v->dir, 02775) != 0)) {
        error_set_errno(err, errno, "set group of %s", v->dir);
        return false;
    }
    return atomic_write(v->dir, &files, (long)gid, NULL, err);
}

static const char *config_map_references(const cJSON *volume)
{
    (void)volume;
    return "configmaps";
}

static bool setup_config_map(const struct pod_volume *v, struct error **err)
{
    return write_content(v, payload_of_config_map, ON_DISK, err);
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
    return write_content(v, payload_of_secret, IN_MEMORY, err);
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
    return write_content(v, payload_of_downward_api, IN_MEMORY, err);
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
    return write_content(v, payload_of_projected, IN_MEMORY, err);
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
