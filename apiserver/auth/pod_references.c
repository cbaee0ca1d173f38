#include "apiserver/auth/pod_references.h"
#include <stdlib.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/volumes.h"

struct visitor {
    void (*visit)(void *ctx, const char *resource, const char *name);
    void *ctx;
};

/* A source of data: its member, what it refers to, and where it says the name. */
struct source {
    const char *member, *resource, *name;
};

static const struct source of_variable[] = {
    {"secretKeyRef", "secrets", "name"},
    {"configMapKeyRef", "configmaps", "name"},
    {0},
};
static const struct source of_environment[] = {
    {"secretRef", "secrets", "name"},
    {"configMapRef", "configmaps", "name"},
    {0},
};
static const struct source of_volume[] = {
    {"secret", "secrets", "secretName"},
    {"configMap", "configmaps", "name"},
    {"csi", "secrets", "nodePublishSecretRef.name"},
    {"azureFile", "secrets", "secretName"},
    {"cephfs", "secrets", "secretRef.name"},
    {"cinder", "secrets", "secretRef.name"},
    {"flexVolume", "secrets", "secretRef.name"},
    {"iscsi", "secrets", "secretRef.name"},
    {"rbd", "secrets", "secretRef.name"},
    {"scaleIO", "secrets", "secretRef.name"},
    {"storageos", "secrets", "secretRef.name"},
    {"csi", "csidrivers", "driver"},
    {"glusterfs", "endpoints", "endpoints"},
    {0},
};
static const struct source of_projection[] = {
    {"secret", "secrets", "name"},
    {"configMap", "configmaps", "name"},
    {"clusterTrustBundle", "clustertrustbundles", "name"},
    {"podCertificate", "podcertificates", "name"},
    {0},
};

/* A source without its name is one all the same, but for secrets that a volume may do without. */
static void visit_sources(const struct visitor *v, const struct source *sources,
                          const cJSON *holder)
{
    for (const struct source *s = sources; s->member; s++) {
        const cJSON *source = json_get(holder, s->member);
        const char *name = source ? json_str(source, s->name) : NULL;
        if (name || (source && sources != of_volume))
            v->visit(v->ctx, s->resource, name ? name : "");
    }
}

static void visit_containers(const struct visitor *v, const cJSON *containers)
{
    const cJSON *c, *e;
    cJSON_ArrayForEach (c, containers) {
        cJSON_ArrayForEach (e, json_get(c, "env"))
            visit_sources(v, of_variable, json_get(e, "valueFrom"));
        cJSON_ArrayForEach (e, json_get(c, "envFrom"))
            visit_sources(v, of_environment, e);
    }
}

static void visit_volumes(const struct visitor *v, const cJSON *pod)
{
    const cJSON *volume, *source;
    cJSON_ArrayForEach (volume, json_path(pod, "spec.volumes")) {
        visit_sources(v, of_volume, volume);
        cleanup_free char *claim = pod_volume_claim(pod, volume, NULL);
        if (claim)
            v->visit(v->ctx, "persistentvolumeclaims", claim);
        cJSON_ArrayForEach (source, json_path(volume, "projected.sources")) {
            visit_sources(v, of_projection, source);
            if (json_get(source, "serviceAccountToken")) /* of the pod's account, told below */
                v->visit(v->ctx, "serviceaccounts", "");
        }
    }
}

/* By name, and those that were made from a template. */
static void visit_resource_claims(const struct visitor *v, const cJSON *pod)
{
    const cJSON *claim;
    cJSON_ArrayForEach (claim, json_path(pod, "spec.resourceClaims"))
        v->visit(v->ctx, "resourceclaims", json_str_or(claim, "resourceClaimName", ""));
    cJSON_ArrayForEach (claim, json_path(pod, "status.resourceClaimStatuses"))
        v->visit(v->ctx, "resourceclaims", json_str_or(claim, "resourceClaimName", ""));
    const char *extended = json_str(pod, "status.extendedResourceClaimStatus.resourceClaimName");
    if (extended)
        v->visit(v->ctx, "resourceclaims", extended);
}

#define CONTAINER_FIELDS(list) list ".env.valueFrom " list ".envFrom "

// clang-format off
const char pod_reference_fields[] =
    "metadata.name spec.serviceAccountName spec.imagePullSecrets spec.volumes spec.resourceClaims "
    CONTAINER_FIELDS("spec.initContainers")
    CONTAINER_FIELDS("spec.containers")
    CONTAINER_FIELDS("spec.ephemeralContainers")
    "status.resourceClaimStatuses status.extendedResourceClaimStatus";
// clang-format on

void pod_visit_references(const cJSON *pod,
                          void (*visit)(void *ctx, const char *resource, const char *name),
                          void *ctx)
{
    const struct visitor v = {visit, ctx};
    const cJSON *spec = json_get(pod, "spec"), *secret;
    const char *account = json_str_or(spec, "serviceAccountName", "");
    if (*account)
        visit(ctx, "serviceaccounts", account);
    cJSON_ArrayForEach (secret, json_get(spec, "imagePullSecrets"))
        visit(ctx, "secrets", json_str_or(secret, "name", ""));
    visit_containers(&v, json_get(spec, "initContainers"));
    visit_containers(&v, json_get(spec, "containers"));
    visit_containers(&v, json_get(spec, "ephemeralContainers"));
    visit_volumes(&v, pod);
    visit_resource_claims(&v, pod);
}
