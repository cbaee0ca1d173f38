/* A kubelet starts no container before the ConfigMaps and Secrets that it needs exist. Many charts
 * have a Job or an operator generate their Secrets, and neither runs here. So by default a missing
 * Secret is only reported. */
#include "common/base/mem.h"
#include "common/base/text.h"
#include "hollow-nodes/hollow.h"
#include "hollow-nodes/simulation.h"

enum { RETRY_MS = 500 };

struct source_kind {
    const char *kind, *singular, *plural;
    const char *volume, *whole, *key; /* the fields that refer to one */
    const char *lacks_item;
    bool may_be_generated;
};
static const struct source_kind kinds[] = {
    {"ConfigMap", "configmap", "configmaps", "configMap", "configMapRef",
     "valueFrom.configMapKeyRef", "configmap references non-existent config key", false},
    {"Secret", "secret", "secrets", "secret", "secretRef", "valueFrom.secretKeyRef",
     "references non-existent secret key", true}};

static bool has_keys(const struct source_kind *kind, const cJSON *reference, const cJSON *object,
                     struct error **err)
{
    const cJSON *data = json_get(object, "data"), *item;
    const char *key = json_str(reference, "key");
    if (key && !json_get(data, key)) {
        error_setf(err, "couldn't find key %s in %s %s/%s", key, kind->kind,
                   json_str_or(object, "metadata.namespace", ""),
                   json_str_or(object, "metadata.name", ""));
        return false;
    }
    cJSON_ArrayForEach (item, json_get(reference, "items")) {
        key = json_str_or(item, "key", "");
        if (!json_get(data, key) && !json_get(json_get(object, "binaryData"), key)) {
            error_setf(err, "%s: %s", kind->lacks_item, key);
            return false;
        }
    }
    return true;
}

static bool check_reference(struct pod_step *step, const struct source_kind *kind,
                            const cJSON *reference, struct error **err)
{
    const char *name = json_str_or(reference, "name", json_str(reference, "secretName"));
    /* Every pod mounts the CA, whose controller may be turned off. */
    if (!settings.for_tests || !name || same_text(name, "kube-root-ca.crt") ||
        json_bool(reference, "optional", false) || step->behavior.missing_config == CONFIG_IGNORE)
        return true;
    cleanup_free char *path =
        kube_path_new("v1", kind->plural, json_str(step->pod, "metadata.namespace"), name, NULL);
    cleanup_error struct error *failure = NULL;
    cleanup_json cJSON *object = kube_get(client_admin(), path, &failure);
    if (object && has_keys(kind, reference, object, err))
        return true;
    if (error_is(failure, "NotFound")) {
        if (kind->may_be_generated && step->behavior.missing_config != CONFIG_WAIT) {
            event_post(step->pod, NULL, "Warning", "MissingSecret",
                       "secret \"%s\" not found; on a real node, the pod would wait for it", name);
            return true;
        }
        error_setf(err, "%s \"%s\" not found", kind->singular, name);
    }
    return step_is_due(step, step->now_ms + RETRY_MS);
}

static bool check_volume_source(struct pod_step *step, const cJSON *source, struct error **err)
{
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        if (!check_reference(step, &kinds[i], json_get(source, kinds[i].volume), err))
            return false;
    const cJSON *part;
    cJSON_ArrayForEach (part, json_path(source, "projected.sources"))
        if (!check_volume_source(step, part, err))
            return false;
    return true;
}

static bool is_mounted(const cJSON *pod, const char *volume)
{
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(pod, &all);
    const cJSON *mount;
    for (size_t i = 0; i < all.count; i++)
        cJSON_ArrayForEach (mount, json_get(all.items[i].spec, "volumeMounts"))
            if (same_text(json_str_or(mount, "name", ""), volume))
                return true;
    return false;
}

bool references_check_volumes(struct pod_step *step, struct error **err)
{
    const cJSON *volume;
    cJSON_ArrayForEach (volume, json_path(step->pod, "spec.volumes")) {
        const char *name = json_str_or(volume, "name", "");
        if (is_mounted(step->pod, name) && !check_volume_source(step, volume, err)) {
            error_wrap(err, "MountVolume.SetUp failed for volume \"%s\" ", name);
            return false;
        }
    }
    return true;
}

bool references_check_variables(struct pod_step *step, const cJSON *container, struct error **err)
{
    const cJSON *entry;
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        cJSON_ArrayForEach (entry, json_get(container, "envFrom"))
            if (!check_reference(step, &kinds[i], json_get(entry, kinds[i].whole), err))
                return false;
        cJSON_ArrayForEach (entry, json_get(container, "env"))
            if (!check_reference(step, &kinds[i], json_path(entry, kinds[i].key), err))
                return false;
    }
    return true;
}
