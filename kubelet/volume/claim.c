/* Finds the PersistentVolume behind a pod's claim. Claims and volumes can be deleted and created
 * again under the same names, so a pod that starts reads both from the API and never from a cache.
 * The result is then kept in the pod's directory, and holds for as long as the pod's sandbox runs.
 */
#include "common/api/volumes.h"
#include "common/base/mem.h"
#include "common/base/number.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/pod/claims.h"
#include "kubelet/files/volume_dirs.h"
#include "kubelet/volume/type.h"
#include "kubelet/volume/volume.h"

static cJSON *describe(const cJSON *declared, const cJSON *claim, const cJSON *pv)
{
    const cJSON *spec = json_get(pv, "spec"), *annotations = json_path(pv, "metadata.annotations");
    const char *provisioner = json_map_str(annotations, VOLUME_PROVISIONED_BY);
    const char *group = json_map_str(annotations, "pv.beta.kubernetes.io/gid");
    cJSON *out = cJSON_CreateObject();
    json_set_str(out, "name", json_str_or(declared, "name", ""));
    json_set_str(out, VOLUME_PV, json_str_or(pv, "metadata.name", ""));
    json_set_str(out, VOLUME_CLAIM, json_str_or(claim, "metadata.name", ""));
    json_set_str(out, VOLUME_CLAIM_UID, json_str_or(claim, "metadata.uid", ""));
    json_set_str(out, VOLUME_CLAIM_SIZE, json_str_or(claim, "status.capacity.storage", "0"));
    json_set_bool(out, VOLUME_READONLY,
                  json_bool(declared, "persistentVolumeClaim.readOnly", false));
    json_set_bool(out, VOLUME_OURS, provisioner && same_text(provisioner, LOCAL_PROVISIONER));
    json_set_bool(out, VOLUME_CREATED, json_get(annotations, LOCAL_VOLUME_CREATED) != NULL);
    json_set_bool(out, VOLUME_BLOCK, same_text(json_str_or(spec, "volumeMode", ""), "Block"));
    json_set(out, VOLUME_ACCESS_MODES, json_dup(json_get(spec, "accessModes")));
    if (json_get(spec, "mountOptions"))
        json_set(out, VOLUME_MOUNT_OPTIONS, json_dup(json_get(spec, "mountOptions")));
    int64_t gid;
    if (group && number_parse(group, 0, UINT32_MAX - 1, &gid))
        json_set_int(out, VOLUME_GID, gid);
    for (size_t i = 0; volume_types[i]; i++) {
        const cJSON *source = json_get(spec, volume_types[i]->field);
        if (source && volume_types[i]->can_be_persistent)
            json_set(out, volume_types[i]->field, json_dup(source));
    }
    return out;
}

/* `saved` is the pod's earlier result, or NULL. It serves while the API server does not answer. */
static cJSON *resolve_claim(const struct pod_volume *v, const cJSON *saved, struct error **err)
{
    const struct volume_claim_use use = {v->pod, v->declared, v->is_starting,
                                         json_str(saved, VOLUME_PV)};
    cleanup_json cJSON *claim = NULL, *pv = NULL;
    struct error *failure = NULL;
    if (volume_claim_fetch(v->node->api, &use, &claim, &pv, &failure))
        return describe(v->declared, claim, pv);
    if (saved && error_is(failure, CLAIM_UNKNOWN)) {
        error_free(failure);
        return json_dup(saved);
    }
    error_move(err, failure);
    return NULL;
}

static char *saved_path(const struct volume_node *n, const cJSON *pod, const cJSON *volume)
{
    cleanup_free char *dir = volumes_pod_dir(n, json_str_or(pod, "metadata.uid", ""));
    return mem_printf("%s/bound-volumes/%s.json", dir, json_str_or(volume, "name", ""));
}

cJSON *volume_resolve(const struct volume_node *n, const cJSON *pod, const cJSON *volume,
                      struct error **err)
{
    if (!volume_type_of(volume)->is_claim)
        return json_dup(volume);
    cleanup_free char *path = saved_path(n, pod, volume);
    cJSON *saved;
    if (volume_file_read(path, &saved, err) && !saved)
        error_setf(err, "the volume \"%s\" is not mounted", json_str_or(volume, "name", ""));
    return saved;
}

cJSON *volume_resolve_for_setup(const struct pod_volume *v, struct error **err)
{
    cleanup_json cJSON *saved = volume_resolve(v->node, v->pod, v->declared, NULL);
    if (saved && (!v->is_starting || !volume_type_of(v->declared)->is_claim))
        return json_dup(saved);
    return resolve_claim(v, saved, err);
}

bool volume_save_resolved(const struct pod_volume *v, struct error **err)
{
    if (!volume_type_of(v->declared)->is_claim)
        return true;
    cleanup_json cJSON *saved = volume_resolve(v->node, v->pod, v->declared, NULL);
    cleanup_free char *path = saved_path(v->node, v->pod, v->declared);
    return json_equal(saved, v->resolved) || volume_file_write(path, v->resolved, err);
}

static bool has_group(const cJSON *pod, const cJSON *gid)
{
    const cJSON *group;
    cJSON_ArrayForEach (group, json_path(pod, "spec.securityContext.supplementalGroups"))
        if (json_equal(group, gid))
            return true;
    return false;
}

cJSON *volumes_add_groups(const struct volume_node *n, const cJSON *pod)
{
    cJSON *copy = NULL;
    const cJSON *volume;
    cJSON_ArrayForEach (volume, json_path(pod, "spec.volumes")) {
        cleanup_json cJSON *resolved =
            volume_type_of(volume)->is_claim ? volume_resolve(n, pod, volume, NULL) : NULL;
        if (!json_get(resolved, VOLUME_GID) ||
            has_group(copy ? copy : pod, json_get(resolved, VOLUME_GID)))
            continue;
        copy = copy ? copy : json_dup(pod);
        cJSON_AddItemToArray(json_ensure_array(copy, "spec.securityContext.supplementalGroups"),
                             json_dup(json_get(resolved, VOLUME_GID)));
    }
    return copy;
}

static const char *claim_references(const cJSON *volume)
{
    (void)volume;
    return "persistentvolumeclaims";
}

const struct volume_type claim_volume_type = {
    .field = "persistentVolumeClaim",
    .is_claim = true,
    .api_references = claim_references,
    .needs_refresh = true,
};

static const char *ephemeral_references(const cJSON *volume)
{
    (void)volume;
    return "ephemeral volumes";
}

const struct volume_type ephemeral_volume_type = {
    .field = "ephemeral",
    .is_claim = true,
    .api_references = ephemeral_references,
    .needs_refresh = true,
};
