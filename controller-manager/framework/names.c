#include "controller-manager/framework/names.h"
#include <stddef.h>
#include <string.h>
#include "common/base/mem.h"

/* In the order of Kubernetes' own list. Those that nobody runs here are known nonetheless: a
 * command line for Kubernetes' program is one for ours. */
static const struct {
    const char *name, *former;
    bool off; /* unless it is named */
} names[] = {
    {"serviceaccount-token-controller", "serviceaccount-token", false},
    {"endpoints-controller", "endpoint", false},
    {"endpointslice-controller", "endpointslice", false},
    {"endpointslice-mirroring-controller", "endpointslicemirroring", false},
    {"replicationcontroller-controller", "replicationcontroller", false},
    {"pod-garbage-collector-controller", "podgc", false},
    {"resourcequota-controller", "resourcequota", false},
    {"namespace-controller", "namespace", false},
    {"serviceaccount-controller", "serviceaccount", false},
    {"garbage-collector-controller", "garbagecollector", false},
    {"daemonset-controller", "daemonset", false},
    {"job-controller", "job", false},
    {"deployment-controller", "deployment", false},
    {"replicaset-controller", "replicaset", false},
    {"horizontal-pod-autoscaler-controller", "horizontalpodautoscaling", false},
    {"disruption-controller", "disruption", false},
    {"statefulset-controller", "statefulset", false},
    {"cronjob-controller", "cronjob", false},
    {"certificatesigningrequest-signing-controller", "csrsigning", false},
    {"certificatesigningrequest-approving-controller", "csrapproving", false},
    {"certificatesigningrequest-cleaner-controller", "csrcleaner", false},
    {"podcertificaterequest-cleaner-controller", NULL, false},
    {"ttl-controller", "ttl", false},
    {"bootstrap-signer-controller", "bootstrapsigner", true},
    {"token-cleaner-controller", "tokencleaner", true},
    {"node-ipam-controller", "nodeipam", false},
    {"node-lifecycle-controller", "nodelifecycle", false},
    {"taint-eviction-controller", NULL, false},
    {"device-taint-eviction-controller", NULL, false},
    {"service-lb-controller", "service", false},
    {"node-route-controller", "route", false},
    {"cloud-node-lifecycle-controller", "cloud-node-lifecycle", false},
    {"persistentvolume-binder-controller", "persistentvolume-binder", false},
    {"persistentvolume-attach-detach-controller", "attachdetach", false},
    {"persistentvolume-expander-controller", "persistentvolume-expander", false},
    {"clusterrole-aggregation-controller", "clusterrole-aggregation", false},
    {"persistentvolumeclaim-protection-controller", "pvc-protection", false},
    {"persistentvolume-protection-controller", "pv-protection", false},
    {"volumeattributesclass-protection-controller", NULL, false},
    {"ttl-after-finished-controller", "ttl-after-finished", false},
    {"root-ca-certificate-publisher-controller", "root-ca-cert-publisher", false},
    {"kube-apiserver-serving-clustertrustbundle-publisher-controller", NULL, false},
    {"ephemeral-volume-controller", "ephemeral-volume", false},
    {"storageversion-garbage-collector-controller", "storage-version-gc", false},
    {"resourceclaim-controller", "resource-claim-controller", false},
    {"legacy-serviceaccount-token-cleaner-controller", "legacy-service-account-token-cleaner",
     false},
    {"validatingadmissionpolicy-status-controller", NULL, false},
    {"service-cidr-controller", NULL, false},
    {"storage-version-migrator-controller", NULL, false},
    {"podgroup-protection-controller", NULL, false},
    {"resourcepoolstatusrequest-controller", NULL, false},
    {"selinux-warning-controller", NULL, true},
    {"node-certificate-approver-controller", NULL, true}, /* Skiff's own */
    {"node-renewal-token-controller", NULL, true},        /* Skiff's own */
};

static bool is_text(const char *text, const char *word, size_t n)
{
    return text && strlen(text) == n && !strncmp(text, word, n);
}

/* The place in the table of a name, new or old; ARRAY_LEN(names): there is none. */
static size_t index_of_name(const char *word, size_t n)
{
    size_t i = 0;
    while (i < ARRAY_LEN(names) && !is_text(names[i].name, word, n) &&
           !is_text(names[i].former, word, n))
        i++;
    return i;
}

bool controller_is_chosen(const char *list, const char *name)
{
    size_t own = index_of_name(name, strlen(name));
    bool star = !list || !*list;
    for (const char *p = list ? list : ""; *p;) {
        size_t n = strcspn(p, ",");
        bool out = *p == '-';
        if (is_text(name, p + out, n - out) ||
            (own < ARRAY_LEN(names) && index_of_name(p + out, n - out) == own))
            return !out;
        star = star || (n == 1 && *p == '*');
        p += n;
        p += *p == ',';
    }
    return star && !(own < ARRAY_LEN(names) && names[own].off);
}

bool controller_names_are_known(const char *list, struct error **err)
{
    for (const char *p = list ? list : ""; *p;) {
        size_t n = strcspn(p, ",");
        bool out = *p == '-';
        if (n && !(n == 1 && *p == '*') && index_of_name(p + out, n - out) == ARRAY_LEN(names)) {
            error_setf(err, "\"%.*s\" is not in the list of known controllers", (int)(n - out),
                       p + out);
            return false;
        }
        p += n;
        p += *p == ',';
    }
    return true;
}
