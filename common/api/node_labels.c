#include "common/api/node_labels.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/text.h"

bool node_label_is_forbidden(const char *key)
{
    static const char for_kubelets[] =
        "kubernetes.io/hostname,topology.kubernetes.io/zone,topology.kubernetes.io/region,"
        "failure-domain.beta.kubernetes.io/zone,failure-domain.beta.kubernetes.io/region,"
        "beta.kubernetes.io/instance-type,node.kubernetes.io/instance-type,"
        "kubernetes.io/os,kubernetes.io/arch,beta.kubernetes.io/os,beta.kubernetes.io/arch";
    const char *slash = strchr(key, '/');
    cleanup_free char *domain = mem_strndup(key, slash ? (size_t)(slash - key) : 0);
    bool kubernetes =
        name_is_or_below(domain, "kubernetes.io") || name_is_or_below(domain, "k8s.io");
    return kubernetes && !one_of(key, for_kubelets) &&
           !name_is_or_below(domain, "kubelet.kubernetes.io") &&
           !name_is_or_below(domain, "node.kubernetes.io");
}
