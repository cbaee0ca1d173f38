#include "common/api/controller_accounts.h"
#include "common/base/mem.h"
#include "common/base/text.h"

/* The names of controllers, and of the accounts that the default roles are bound to. As in
 * Kubernetes, serviceaccount-token-controller acts as the controller-manager itself. */
static const char *const accounts[][2] = {
    {"bootstrap-signer-controller", "bootstrap-signer"},
    {"certificatesigningrequest-approving-controller", "certificate-controller"},
    {"certificatesigningrequest-cleaner-controller", "certificate-controller"},
    {"certificatesigningrequest-signing-controller", "certificate-controller"},
    {"clusterrole-aggregation-controller", "clusterrole-aggregation-controller"},
    {"cronjob-controller", "cronjob-controller"},
    {"daemonset-controller", "daemon-set-controller"},
    {"deployment-controller", "deployment-controller"},
    {"device-taint-eviction-controller", "device-taint-eviction-controller"},
    {"disruption-controller", "disruption-controller"},
    {"endpoints-controller", "endpoint-controller"},
    {"endpointslice-controller", "endpointslice-controller"},
    {"endpointslice-mirroring-controller", "endpointslicemirroring-controller"},
    {"ephemeral-volume-controller", "ephemeral-volume-controller"},
    {"garbage-collector-controller", "generic-garbage-collector"},
    {"horizontal-pod-autoscaler-controller", "horizontal-pod-autoscaler"},
    {"ipallocator-repair-controller", "ipallocator-repair-controller"},
    {"job-controller", "job-controller"},
    {"kube-apiserver-serving-clustertrustbundle-publisher-controller",
     "kube-apiserver-serving-clustertrustbundle-publisher"},
    {"legacy-serviceaccount-token-cleaner-controller", "legacy-service-account-token-cleaner"},
    {"namespace-controller", "namespace-controller"},
    {"node-certificate-approver-controller", "node-certificate-approver"},
    {"node-ipam-controller", "node-controller"},
    {"node-lifecycle-controller", "node-controller"},
    {"node-renewal-token-controller", "node-renewal-token-controller"},
    {"persistentvolume-attach-detach-controller", "attachdetach-controller"},
    {"persistentvolume-binder-controller", "persistent-volume-binder"},
    {"persistentvolume-expander-controller", "expand-controller"},
    {"persistentvolume-protection-controller", "pv-protection-controller"},
    {"persistentvolumeclaim-protection-controller", "pvc-protection-controller"},
    {"pod-garbage-collector-controller", "pod-garbage-collector"},
    {"podcertificaterequest-cleaner-controller", "podcertificaterequestcleaner"},
    {"replicaset-controller", "replicaset-controller"},
    {"replicationcontroller-controller", "replication-controller"},
    {"resourceclaim-controller", "resource-claim-controller"},
    {"resourcequota-controller", "resourcequota-controller"},
    {"root-ca-certificate-publisher-controller", "root-ca-cert-publisher"},
    {"service-cidr-controller", "service-cidrs-controller"},
    {"service-lb-controller", "service-controller"},
    {"serviceaccount-controller", "service-account-controller"},
    {"statefulset-controller", "statefulset-controller"},
    {"storage-version-migrator-controller", "storage-version-migrator-controller"},
    {"taint-eviction-controller", "node-controller"},
    {"token-cleaner-controller", "token-cleaner"},
    {"ttl-after-finished-controller", "ttl-after-finished-controller"},
    {"ttl-controller", "ttl-controller"},
    {"volumeattributesclass-protection-controller", "volumeattributesclass-protection-controller"},
};

const char *controller_account_name(const char *controller)
{
    for (size_t i = 0; i < ARRAY_LEN(accounts); i++)
        if (same_text(accounts[i][0], controller))
            return accounts[i][1];
    return NULL;
}

bool user_is_controller(const char *user)
{
    const char *account = text_after(user, "system:serviceaccount:kube-system:");
    for (size_t i = 0; account && i < ARRAY_LEN(accounts); i++)
        if (same_text(accounts[i][1], account))
            return true;
    return same_text(user, CONTROLLER_MANAGER_USER);
}
