/* Names, labels, volumes and claims of a StatefulSet's pods.
 *
 * A pod's ordinal gives it a name, the name gives it its claims, and both outlive the pod: its
 * successor of the same ordinal has the same host name and the same data. */
#include "controller-manager/workloads/statefulset/pod.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/json/json_find.h"
#include "controller-manager/framework/objects.h"

/* "-3" at the end of a name: its place, and the number. As in Kubernetes, "-03" is 3 too. */
static const char *ordinal_suffix(const char *name, int64_t *ordinal)
{
    const char *dash = strrchr(name, '-');
    size_t digits = dash ? strspn(dash + 1, "0123456789") : 0;
    if (!digits || dash == name || dash[1 + digits])
        return NULL;
    errno = 0;
    long long n = strtoll(dash + 1, NULL, 10);
    if (errno || n > INT32_MAX)
        return NULL;
    *ordinal = n;
    return dash;
}

int64_t stateful_ordinal(const cJSON *set, const cJSON *pod)
{
    int64_t ordinal;
    const char *name = meta_name(pod), *dash = ordinal_suffix(name, &ordinal),
               *parent = meta_name(set);
    size_t n = dash ? (size_t)(dash - name) : 0;
    return dash && strlen(parent) == n && strncmp(name, parent, n) == 0 ? ordinal : -1;
}

char *stateful_set_of_pod_name(const char *pod_name)
{
    int64_t ordinal;
    const char *dash = ordinal_suffix(pod_name, &ordinal);
    return dash ? mem_strndup(pod_name, (size_t)(dash - pod_name)) : NULL;
}

int64_t stateful_start(const cJSON *set)
{
    return json_int(set, "spec.ordinals.start", 0);
}

bool stateful_in_range(const cJSON *set, int64_t ordinal)
{
    int64_t start = stateful_start(set);
    return ordinal >= start && ordinal < start + json_int(set, "spec.replicas", 1);
}

const char *stateful_revision(const cJSON *pod)
{
    const char *revision = json_map_str(meta_labels(pod), REVISION_LABEL);
    return revision ? revision : "";
}

/* --- pods --- */

bool stateful_pod_conforms(const cJSON *set, const cJSON *pod, int64_t ordinal)
{
    const char *name = json_map_str(meta_labels(pod), POD_NAME_LABEL);
    cleanup_free char *wanted = mem_printf("%s-%lld", meta_name(set), (long long)ordinal);
    if (!name || strcmp(name, meta_name(pod)) != 0 || strcmp(name, wanted) != 0)
        return false;
    const cJSON *t;
    cJSON_ArrayForEach (t, json_path(set, "spec.volumeClaimTemplates")) {
        cleanup_free char *claim = stateful_claim_name(set, t, ordinal);
        const cJSON *volume = json_find(json_path(pod, "spec.volumes"), "name", meta_name(t));
        if (strcmp(json_str_or(volume, "persistentVolumeClaim.claimName", ""), claim) != 0)
            return false;
    }
    return true;
}

/* The claims' volumes come first, and replace volumes of the same name in the template. */
static void use_claims(const cJSON *set, cJSON *pod, int64_t ordinal)
{
    const cJSON *t;
    int at = 0;
    cJSON_ArrayForEach (t, json_path(set, "spec.volumeClaimTemplates")) {
        cleanup_free char *claim = stateful_claim_name(set, t, ordinal);
        cJSON *volumes = json_ensure_array(pod, "spec.volumes"),
              *have = json_find(volumes, "name", meta_name(t));
        cJSON *volume = cJSON_CreateObject();
        json_map_set_str(volume, "name", meta_name(t));
        json_set_str(volume, "persistentVolumeClaim.claimName", claim);
        if (have)
            cJSON_Delete(cJSON_DetachItemViaPointer(volumes, have));
        json_array_insert(volumes, at++, volume);
    }
}

void stateful_pod_conform(const cJSON *set, cJSON *pod, int64_t ordinal)
{
    cJSON *labels = json_ensure_object(pod, "metadata.labels");
    cleanup_free char *index = mem_printf("%lld", (long long)ordinal);
    cleanup_free char *name = mem_printf("%s-%s", meta_name(set), index);
    json_set_str(pod, "metadata.name", name);
    json_map_set_str(labels, POD_NAME_LABEL, name);
    json_map_set_str(labels, POD_INDEX_LABEL, index);
    if (!stateful_pod_conforms(set, pod, ordinal))
        use_claims(set, pod, ordinal);
}

cJSON *stateful_pod_new(const cJSON *set, const cJSON *template, const char *revision,
                        int64_t ordinal)
{
    cJSON *pod = pod_from_any_template(template, set, "apps/v1", "StatefulSet");
    cleanup_free char *name = mem_printf("%s-%lld", meta_name(set), (long long)ordinal);
    const char *service = json_str_or(set, "spec.serviceName", "");
    json_set_str(pod, "spec.hostname", name);
    json_set_str(pod, "spec.subdomain", *service ? service : NULL);
    json_map_set_str(json_ensure_object(pod, "metadata.labels"), REVISION_LABEL, revision);
    stateful_pod_conform(set, pod, ordinal);
    return pod;
}

/* --- claims --- */

char *stateful_claim_name(const cJSON *set, const cJSON *claim_template, int64_t ordinal)
{
    return mem_printf("%s-%s-%lld", meta_name(claim_template), meta_name(set), (long long)ordinal);
}

bool stateful_owns_claim_name(const cJSON *set, const char *claim_name)
{
    const cJSON *t;
    int64_t ordinal;
    if (!ordinal_suffix(claim_name, &ordinal))
        return false;
    cJSON_ArrayForEach (t, json_path(set, "spec.volumeClaimTemplates")) {
        cleanup_free char *name = stateful_claim_name(set, t, ordinal);
        if (strcmp(name, claim_name) == 0)
            return true;
    }
    return false;
}

static bool deletes(const cJSON *set, const char *when)
{
    return strcmp(
               json_str_or(json_path(set, "spec.persistentVolumeClaimRetentionPolicy"), when, ""),
               "Delete") == 0;
}

enum owner { OWNER_NONE, OWNER_SET, OWNER_POD };

static enum owner owner_by_policy(const cJSON *set, int64_t ordinal)
{
    if (deletes(set, "whenScaled") && !stateful_in_range(set, ordinal))
        return OWNER_POD;
    return deletes(set, "whenDeleted") ? OWNER_SET : OWNER_NONE;
}

static cJSON *reference_to(enum owner owner, const cJSON *set, const cJSON *pod)
{
    return owner == OWNER_SET   ? controller_ref_new("apps/v1", "StatefulSet", set)
           : owner == OWNER_POD ? controller_ref_new("v1", "Pod", pod)
                                : NULL;
}

cJSON *stateful_claim_new(const cJSON *set, const cJSON *claim_template, int64_t ordinal)
{
    static const char *const copied[] = {"labels", "annotations", "finalizers", "ownerReferences"};
    cJSON *claim = cJSON_CreateObject();
    cleanup_free char *name = stateful_claim_name(set, claim_template, ordinal);
    json_map_set_str(claim, "apiVersion", "v1");
    json_map_set_str(claim, "kind", "PersistentVolumeClaim");
    json_set_str(claim, "metadata.name", name);
    json_set_str(claim, "metadata.namespace", meta_ns(set));
    for (size_t i = 0; i < ARRAY_LEN(copied); i++) {
        const cJSON *from = json_get(json_get(claim_template, "metadata"), copied[i]);
        if (from && !cJSON_IsNull(from))
            json_map_set(json_get(claim, "metadata"), copied[i], json_dup(from));
    }
    const cJSON *label;
    cJSON_ArrayForEach (label, json_path(set, "spec.selector.matchLabels"))
        json_map_set(json_ensure_object(claim, "metadata.labels"), label->string, json_dup(label));
    const cJSON *spec = json_get(claim_template, "spec");
    json_map_set(claim, "spec", spec ? json_dup(spec) : cJSON_CreateObject());
    bool conflicting;
    cJSON *owners = stateful_in_range(set, ordinal)
                        ? stateful_claim_owners(set, NULL, ordinal, claim, &conflicting)
                        : NULL;
    if (owners)
        json_set(claim, "metadata.ownerReferences", owners);
    return claim;
}

static bool refers_to(const cJSON *ref, const char *api_version, const char *kind, const char *name)
{
    return strcmp(json_str_or(ref, "apiVersion", ""), api_version) == 0 &&
           strcmp(json_str_or(ref, "kind", ""), kind) == 0 &&
           strcmp(json_str_or(ref, "name", ""), name) == 0;
}

/* Whose is a reference that a claim has? */
enum referent { REFERS_ELSEWHERE, REFERS_TO_US, REFERS_TO_FORMER };

static enum referent referent_of(const cJSON *ref, const cJSON *set, const cJSON *pod,
                                 const char *pod_name)
{
    const cJSON *owner = refers_to(ref, "apps/v1", "StatefulSet", meta_name(set)) ? set
                         : refers_to(ref, "v1", "Pod", pod_name)                  ? pod
                                                                                  : NULL;
    if (!owner && !refers_to(ref, "v1", "Pod", pod_name))
        return REFERS_ELSEWHERE;
    return strcmp(json_str_or(ref, "uid", ""), meta_uid(owner)) == 0 ? REFERS_TO_US
                                                                     : REFERS_TO_FORMER;
}

cJSON *stateful_claim_owners(const cJSON *set, const cJSON *pod, int64_t ordinal,
                             const cJSON *claim, bool *conflicting)
{
    enum owner owner = owner_by_policy(set, ordinal);
    const cJSON *old = json_path(claim, "metadata.ownerReferences"), *ref, *ours = NULL;
    *conflicting = false;
    if (owner == OWNER_NONE && !cJSON_GetArraySize(old))
        return NULL;
    cleanup_free char *pod_name = mem_printf("%s-%lld", meta_name(set), (long long)ordinal);
    bool managed = deletes(set, "whenScaled") || deletes(set, "whenDeleted");
    int count = 0;
    cleanup_json cJSON *references = cJSON_CreateArray();
    cJSON_ArrayForEach (ref, old) {
        enum referent r = referent_of(ref, set, pod, pod_name);
        if (r == REFERS_TO_FORMER)
            return NULL; /* the garbage collector decides */
        if (r == REFERS_TO_US) {
            ours = ref;
            count++;
            continue;
        }
        *conflicting = *conflicting || (managed && json_bool(ref, "controller", false));
        cJSON_AddItemToArray(references, json_dup(ref));
    }
    cleanup_json cJSON *wanted = *conflicting ? NULL : reference_to(owner, set, pod);
    if (wanted ? count == 1 && json_equal(ours, wanted) : count == 0)
        return NULL;
    if (wanted)
        cJSON_AddItemToArray(references, json_dup(wanted));
    return json_dup(references);
}

bool stateful_claim_endangered(const cJSON *set, const cJSON *pod, const cJSON *claim)
{
    const cJSON *ref;
    cJSON_ArrayForEach (ref, json_path(claim, "metadata.ownerReferences"))
        if (refers_to(ref, "v1", "Pod", meta_name(pod)) ||
            (refers_to(ref, "apps/v1", "StatefulSet", meta_name(set)) &&
             !deletes(set, "whenDeleted")))
            return true;
    return false;
}

bool stateful_claim_stale(const cJSON *set, const cJSON *claim, int64_t ordinal)
{
    const cJSON *ref;
    cleanup_free char *pod_name = mem_printf("%s-%lld", meta_name(set), (long long)ordinal);
    if (!deletes(set, "whenScaled"))
        return false;
    cJSON_ArrayForEach (ref, json_path(claim, "metadata.ownerReferences"))
        if (refers_to(ref, "v1", "Pod", pod_name))
            return true;
    return false;
}
