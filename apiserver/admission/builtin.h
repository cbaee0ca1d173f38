/* The built-in steps of the chain, one plug-in a file or two; chain.c says which writes each of
 * them sees. */
#pragma once
#include "apiserver/admission/admission.h"
#include "apiserver/object/metadata.h"

#define CERTIFICATE_REQUESTS "certificatesigningrequests.certificates.k8s.io"

typedef bool admission_step(struct admission_request *a, struct error **err);

/* Nothing is made in a namespace that is missing or ends, and some namespaces stay. */
admission_step namespace_lifecycle_mutate;
/* What a new pod does not say of its resources, then what pods and claims may. */
admission_step limit_ranger_mutate, limit_ranger_validate;
/* Gives a new pod its account, the account's pull secrets, and the volume with its token. */
admission_step service_account_mutate;
/* Refuses a pod that uses Secrets which its account forbids. */
admission_step mountable_secrets_validate;
/* What a kubelet may write. */
admission_step node_restriction_mutate;
bool node_restriction_admit_token(struct admission_request *a, const char *node,
                                  struct error **err);
bool node_restriction_admit_pod_certificate(struct admission_request *a, const char *node,
                                            struct error **err);
admission_step taint_new_nodes_mutate, default_tolerations_mutate;
/* Returns a new toleration of every value of the key. */
cJSON *toleration_new(const char *key, const char *effect);
admission_step toleration_restriction_mutate, toleration_restriction_validate;
admission_step node_selector_mutate, node_selector_validate;
admission_step extended_resources_mutate, anti_affinity_topology_validate, topology_labels_mutate;
admission_step namespace_provision_mutate, namespace_exists_validate;
admission_step owner_references_validate, image_policy_validate, always_deny;
admission_step always_pull_images_mutate, deny_external_ips_validate;
/* Pods, what makes pods (warnings only), and the labels of namespaces. */
admission_step pod_security_validate;
/* A pod's number; that there is one default class at most. */
admission_step priority_mutate, priority_keep_mutate, priority_validate;
admission_step event_rate_limit_validate;
admission_step default_storage_class_mutate, default_ingress_class_mutate, runtime_class_mutate;
/* Volumes and claims are not gone before nobody uses them. */
admission_step storage_object_protection_mutate;
/* Whether a pod's node can carry out a resize. */
admission_step declared_features_validate, pod_resize_validate;
/* Claims grow when they are bound and their class allows it. */
admission_step claim_resize_validate;
/* Who may approve or sign for a signer, and that nobody asks for the rights of all. */
admission_step certificate_approval_validate, certificate_signing_validate,
    certificate_subject_validate;
/* Who may write a signer's ClusterTrustBundles, and the status of its PodCertificateRequests. */
admission_step trust_bundle_attest_validate, pod_certificate_signing_authorize;
/* Expressions in CEL (policy.h). */
admission_step mutating_policies_mutate, validating_policies_validate;
/* Who writes a policy or a binding must be allowed to read its parameters. */
admission_step policy_params_authorize;
/* Which namespaces may claim devices that others use. */
admission_step admin_access_authorize;
/* Who may allocate and reserve a ResourceClaim, and who may report on a driver's devices. */
admission_step claim_status_authorize;
/* Adds the devices that a new ResourceClaim takes from quotas. */
void claim_quota_add_usage(const struct admission_request *a, cJSON *used);
/* Other people's servers (webhook.h). */
admission_step mutating_webhooks_mutate, validating_webhooks_validate;
void webhook_rounds_free(struct webhook_rounds *r); /* may be NULL */
/* The last of all: it takes what the object needs. */
admission_step resource_quota_validate;
