/* Checks that several kinds share. */
#pragma once
#include "apiserver/schema/field_errors.h"
#include "apiserver/schema/schema.h"
#include "apiserver/validation/names.h"
#include "common/strmap.h"
#include "common/text.h"

#define SPEC PATH_ROOT("spec")

/* A member's text; "" when it is absent or none. */
const char *text_of(const cJSON *o, const char *name);

/* The element of a list that has this name, or NULL. */
const cJSON *find_named(const cJSON *list, const char *name);

/* resource.validate */
struct subresource;
typedef void validate_fn(const cJSON *object, const cJSON *old, const struct subresource *sub,
                         struct field_errors *errors);

void validate_object_meta(const struct schema_type *kind, const cJSON *object, const cJSON *old,
                          bool namespaced, struct field_errors *e);
/* The schema's rules. */
void validate_by_schema(const struct schema_type *kind, const cJSON *object, const cJSON *old,
                        struct field_errors *e);

void check_labels(const cJSON *labels, const struct field_path *p, struct field_errors *e);
void check_annotations(const cJSON *annotations, const struct field_path *p,
                       struct field_errors *e);
/* A metav1.LabelSelector. */
void check_label_selector(const cJSON *selector, const struct field_path *p,
                          struct field_errors *e);
/* A required name that follows `check`. */
void check_name(const char *name, const char *(*check)(const char *), const struct field_path *p,
                struct field_errors *e);
void check_kind_name(const char *kind, const struct field_path *p, struct field_errors *e);
/* An optional number that may not be negative. */
void check_non_negative(const cJSON *o, const char *name, const struct field_path *p,
                        struct field_errors *e);
/* A port by number or by name. */
void check_int_or_port_name(const cJSON *v, const struct field_path *p, struct field_errors *e);
/* member of `now` must be that of `old`. */
void check_immutable(const cJSON *now, const cJSON *old, const char *name,
                     const struct field_path *p, struct field_errors *e);

/* A WebhookClientConfig, and its certificates, which not all kinds look at. */
void check_client_config(const cJSON *config, const struct field_path *p, struct field_errors *e);
void check_ca_bundle(const char *base64, const struct field_path *p, struct field_errors *e);
/* Which versions of the question (AdmissionReview, ConversionReview) a webhook takes. when_empty:
 * what is said of none. */
void check_review_versions(const cJSON *list, const char *when_empty, const struct field_path *p,
                           struct field_errors *e);

/* Resources of the pod as a whole. */
void check_pod_resources(const cJSON *spec, const struct field_path *p, struct field_errors *e);
void check_containers(const cJSON *spec, const struct field_path *p, struct field_errors *e);
struct strmap;
/* of_pod: the names in the pod's resourceClaims. */
void check_container_claims(const cJSON *container, const struct strmap *of_pod,
                            const struct field_path *p, struct field_errors *e);
/* selector must match the template's labels. */
void check_selected(const cJSON *template, const cJSON *selector, const struct field_path *p,
                    struct field_errors *e);
/* The same of a controller whose pods are restarted always. */
void check_lasting_pods(const cJSON *template, const cJSON *selector, const struct field_path *p,
                        struct field_errors *e);
/* A number, or a percentage of a whole. */
void check_int_or_percent(const cJSON *v, const struct field_path *p, struct field_errors *e);
/* The same, of which there is no more than the whole. */
void check_share(const cJSON *v, const struct field_path *p, struct field_errors *e);
/* One that containers may ask for without a domain in its name: "cpu", "hugepages-2Mi". */
bool is_standard_resource(const char *name);
void validate_job_status(const cJSON *job, const cJSON *old, struct field_errors *e);
void check_ephemeral_containers(const cJSON *spec, const struct field_path *p,
                                struct field_errors *e);
/* What pods/ephemeralcontainers and pods/resize may change. */
void validate_pod_ephemeral(const cJSON *pod, const cJSON *old, struct field_errors *e);
void validate_pod_resize(const cJSON *pod, const cJSON *old, struct field_errors *e);

/* "*" in a list of the rule stands for all, and then alone. */
void check_wildcard(const cJSON *rule, const char *name, const char *called,
                    const struct field_path *p, struct field_errors *e);

/* Named by the schema files: what is wrong with a value or an object of a type. */
schema_check_fn check_admission_rule, check_affinity, check_apparmor, check_attachment_source,
    check_azure_disk, check_budget, check_claim, check_class_parameters, check_class_reference,
    check_deployment_strategy, check_device_attribute, check_device_claim, check_device_constraint,
    check_device_count, check_device_request, check_domain_path, check_downward_file,
    check_endpoint_ip, check_endpoint_subset, check_env_field, check_env_from, check_env_resource,
    check_env_var, check_fibre_channel, check_file_field, check_file_resource, check_flocker,
    check_flow_rules, check_flow_subject, check_ingress_backend, check_ingress_path, check_ip_block,
    check_iscsi, check_limit_response, check_limits, check_overhead, check_param_kind,
    check_param_ref, check_path_rule, check_pod_spec, check_policy_binding, check_policy_peer,
    check_policy_port, check_projected, check_queuing, check_quota, check_resource_rule,
    check_resources, check_scope_requirement, check_seccomp, check_secret_name,
    check_secret_reference, check_security_context, check_size_limit, check_slice, check_spread,
    check_template, check_token_expiration, check_toleration, check_typed_reference;
schema_check_fn check_device_nodes, check_dns_option, check_node_selector, check_pod_claim;
schema_check_fn check_device_selector, check_match_condition, check_migration,
    check_mutating_binding, check_mutating_policy, check_validating_policy;

validate_fn validate_job, validate_persistentvolume, validate_persistentvolumeclaim,
    validate_customresourcedefinition, validate_validatingadmissionpolicy;
void check_name_of_many(const cJSON *port, bool many, struct strmap *names,
                        const struct field_path *p, struct field_errors *e);
/* The percentage of an IntOrString, -1 when it is none. */
int64_t percentage_of(const cJSON *v);

/* --allow-privileged=false: no container may be privileged. Once, before requests are served. */
void validation_forbid_privileged(void);
