/* DeleteOptions and WatchEvent belong to every group version that Kubernetes has types for, served
 * or not, and their definitions list them all. */
#include "apiserver/openapi/document.h"
#include "common/base/mem.h"
#include "common/program/features.h"

#define STABLE_AND_BETA "v1,v1beta1"
#define ALL_STAGES      "v1,v1alpha1,v1beta1"

static const struct {
    const char *group, *versions;
    uint8_t introduced, removed; /* minor versions, or 0 */
} group_versions[] = {
    {"", "v1", 0, 0},
    {"admission.k8s.io", STABLE_AND_BETA, 0, 0},
    {"admissionregistration.k8s.io", ALL_STAGES, 0, 0},
    {"apiextensions.k8s.io", STABLE_AND_BETA, 0, 0},
    {"apiregistration.k8s.io", STABLE_AND_BETA, 0, 0},
    {"apps", "v1,v1beta1,v1beta2", 0, 0},
    {"authentication.k8s.io", ALL_STAGES, 0, 0},
    {"authorization.k8s.io", STABLE_AND_BETA, 0, 0},
    {"autoscaling", "v1,v2", 0, 0},
    {"autoscaling", "v2beta1,v2beta2", 0, 36},
    {"batch", STABLE_AND_BETA, 0, 0},
    {"certificates.k8s.io", ALL_STAGES, 0, 0},
    {"coordination.k8s.io", "v1,v1alpha2,v1beta1", 0, 0},
    {"discovery.k8s.io", STABLE_AND_BETA, 0, 0},
    {"events.k8s.io", STABLE_AND_BETA, 0, 0},
    {"extensions", "v1beta1", 0, 0},
    {"flowcontrol.apiserver.k8s.io", "v1,v1beta1,v1beta2,v1beta3", 0, 0},
    {"imagepolicy.k8s.io", "v1alpha1", 0, 0},
    {"internal.apiserver.k8s.io", "v1alpha1", 0, 0},
    {"lifecycle.k8s.io", "v1alpha1", 37, 0},
    {"networking.k8s.io", STABLE_AND_BETA, 0, 0},
    {"node.k8s.io", ALL_STAGES, 0, 0},
    {"policy", STABLE_AND_BETA, 0, 0},
    {"rbac.authorization.k8s.io", ALL_STAGES, 0, 0},
    {"resource.k8s.io", "v1,v1alpha3,v1beta1,v1beta2", 0, 0},
    {"scheduling.k8s.io", "v1", 0, 0},
    {"scheduling.k8s.io", "v1alpha1", 0, 36},
    {"scheduling.k8s.io", "v1alpha2", 36, 37},
    {"scheduling.k8s.io", "v1alpha3", 37, 0},
    {"scheduling.k8s.io", "v1beta1", 0, 0},
    {"storage.k8s.io", ALL_STAGES, 0, 0},
    {"storagemigration.k8s.io", "v1", 37, 0},
    {"storagemigration.k8s.io", "v1alpha1", 0, 35},
    {"storagemigration.k8s.io", "v1beta1", 35, 0},
};

void document_add_gvks(struct document *d, const struct schema_type *t)
{
    bool is_meta = same_text(t->group, "meta.k8s.io");
    if (!is_meta || !one_of(t->name, "DeleteOptions,WatchEvent")) {
        document_add_gvk(d, is_meta ? "" : t->group, t->version, t->name);
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(group_versions); i++) {
        if (group_versions[i].introduced > emulated_minor() ||
            version_reached(group_versions[i].removed))
            continue;
        cleanup_free char *versions = mem_strdup(group_versions[i].versions);
        for (char *rest = versions; rest;)
            document_add_gvk(d, group_versions[i].group, strsep(&rest, ","), t->name);
    }
}
