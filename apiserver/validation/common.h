/* Checks that several kinds share. */
#pragma once
#include "apiserver/schema/field_errors.h"
#include "apiserver/schema/schema.h"
#include "apiserver/validation/names.h"
#include "common/base/strmap.h"
#include "common/base/text.h"

#define SPEC PATH_ROOT("spec")

/* A member's text; "" when it is absent or none. */
const char *text_of(const cJSON *o, const char *name);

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
/* Of an object within a custom resource, which needs neither name nor namespace. */
void check_embedded_metadata(const cJSON *meta, const struct field_path *p, struct field_errors *e);
void check_annotations(const cJSON *annotations, const struct field_path *p,
                       struct field_errors *e);
void check_label_requirements(const cJSON *list, bool any_operator, const struct field_path *p,
                              struct field_errors *e);
/* A metav1.LabelSelector. */
void check_label_selector(const cJSON *selector, const struct field_path *p,
                          struct field_errors *e);
/* An IPv6 address, with or without a prefix length, is written as RFC 5952 has it. */
void check_canonical_ip(const char *text, const struct field_path *p, struct field_errors *e);
void check_finalizer_names(const cJSON *finalizers, const struct field_path *p,
                           struct field_errors *e);
/* format: one of names.h. */
void check_format(const char *text, const char *(*format)(const char *), const struct field_path *p,
                  struct field_errors *e);
/* A quantity of the resource that is its key: not negative, and whole if the resource is counted.
 */
void check_amount(const cJSON *amount, const struct field_path *p, struct field_errors *e);
/* The object has none of these members, which are joined by commas. */
void check_unset(const cJSON *o, const char *members, const char *why, const struct field_path *p,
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
void check_pod_on_host(const cJSON *spec, const struct field_path *p, struct field_errors *e);
void check_container_on_host(const cJSON *container, const cJSON *spec, const struct field_path *p,
                             struct field_errors *e);
/* Of a pod or a template; p: the path of its annotations. */
void check_pod_annotations(const cJSON *pod, const struct field_path *p, struct field_errors *e);
/* A list of addresses or ranges, or of objects with an `ip`, has at most one of each family. */
bool is_one_per_family(const cJSON *list);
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
/* Of huge pages and of extended resources a container gets exactly its limit. */
bool may_overcommit(const char *name);
void validate_job_status(const cJSON *job, const cJSON *old, struct field_errors *e);
void check_ephemeral_containers(const cJSON *spec, const struct field_path *p,
                                struct field_errors *e);
/* What pods/ephemeralcontainers and pods/resize may change. */
void validate_pod_ephemeral(const cJSON *pod, const cJSON *old, struct field_errors *e);
void validate_pod_resize(const cJSON *pod, const cJSON *old, struct field_errors *e);

/* "*" in a list of the rule stands for all, and then alone. */
void check_wildcard(const cJSON *rule, const char *name, const char *called,
                    const struct field_path *p, struct field_errors *e);

/* Those of the checks that the schema files name which other code calls too. */
schema_check_fn check_endpoint_ip, check_node_selector, check_not_empty;

validate_fn validate_job, validate_persistentvolume, validate_persistentvolumeclaim,
    validate_customresourcedefinition, validate_validatingadmissionpolicy;
void check_name_of_many(const cJSON *port, bool many, struct strmap *names,
                        const struct field_path *p, struct field_errors *e);
/* The percentage of an IntOrString, -1 when it is none. */
int64_t percentage_of(const cJSON *v);

/* --allow-privileged=false: no container may be privileged. Once, before requests are served. */
void validation_forbid_privileged(void);

/* --- gated_formats.c: what is wrong with the text, or NULL --- */
const char *name_service(const char *text);
const char *name_legacy_ip(const char *text);
const char *name_legacy_cidr(const char *text);
const char *name_pod_cidr(const char *text);
const char *name_padded_cidr(const char *text); /* with space around it, as a Service may have it */
