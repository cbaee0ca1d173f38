#include "kubelet/cri/trial_pod.h"
#include <inttypes.h>
#include "common/base/mem.h"
#include "common/base/timefmt.h"

bool trial_pod_run(const struct cri *cri, const char *cgroup_parent, struct error **err)
{
    cleanup_free char *uid = mem_printf("trial-%" PRId64, time_monotonic_us());
    Runtime__V1__PodSandboxMetadata metadata = RUNTIME__V1__POD_SANDBOX_METADATA__INIT;
    metadata.name = "skiff-trial";
    metadata.namespace_ = "kube-system";
    metadata.uid = uid;
    Runtime__V1__PodSandboxConfig__LabelsEntry label =
        RUNTIME__V1__POD_SANDBOX_CONFIG__LABELS_ENTRY__INIT;
    label.key = CRI_LABEL_POD_UID;
    label.value = uid;
    Runtime__V1__PodSandboxConfig__LabelsEntry *labels[] = {&label};
    Runtime__V1__LinuxPodSandboxConfig platform = RUNTIME__V1__LINUX_POD_SANDBOX_CONFIG__INIT;
    platform.cgroup_parent = (char *)cgroup_parent;
    cri_sandbox_config config = RUNTIME__V1__POD_SANDBOX_CONFIG__INIT;
    config.metadata = &metadata;
    config.hostname = metadata.name;
    config.labels = labels;
    config.n_labels = ARRAY_LEN(labels);
    config.linux = &platform;

    cleanup_free char *id = NULL;
    if (!cri_run_sandbox(cri, &config, NULL, &id, err))
        return false;
    if (cri_stop_sandbox(cri, id, NULL))
        cri_remove_sandbox(cri, id, NULL);
    return true;
}
