#include "apiserver/warnings/warnings.h"
#include "apiserver/warnings/rule.h"
#include "common/base/names.h"

static void warn_of_external_id(const struct warner *w, const cJSON *id,
                                const struct field_path *path)
{
    (void)id;
    warn_at(w, path, "this field is deprecated, and is unused by Kubernetes");
}

static void warn_of_address_type(const struct warner *w, const cJSON *slice,
                                 const struct field_path *path)
{
    if (same_text(text_of(slice, "addressType"), "FQDN"))
        warn_at(w, path, "spec.addressType: FQDN endpoints are deprecated");
}

static void warn_of_history_limit(const struct warner *w, const cJSON *limit,
                                  const struct field_path *path)
{
    if (json_number_int(limit) < 0)
        warn_at(w, path,
                "a negative value retains all historical revisions; a value >= 0 is recommended");
}

/* Kubernetes leaves "spec" out of these paths. */
static void warn_of_claim_template(const struct warner *w, const cJSON *claim,
                                   const struct field_path *path)
{
    warning_visit(w, json_get(claim, "spec"), path, "resources.limits|requests",
                  warn_of_fractional_bytes);
}

static void warn_of_class_annotation(const struct warner *w, const cJSON *annotations,
                                     const struct field_path *path)
{
    static const char key[] = "volume.beta.kubernetes.io/storage-class";
    if (json_get(annotations, key))
        warn_at(w, PATH_KEY(path, key),
                "deprecated since v1.8; use \"storageClassName\" attribute instead");
}

static void warn_of_ingress_class(const struct warner *w, const cJSON *ingress,
                                  const struct field_path *path)
{
    static const char key[] = "kubernetes.io/ingress.class";
    if (json_get(json_path(ingress, "metadata.annotations"), key) &&
        !json_path(ingress, "spec.ingressClassName"))
        warn_at(w, path,
                "annotation \"%s\" is deprecated, please use 'spec.ingressClassName' instead", key);
}

static void warn_of_name(const struct warner *w, const cJSON *object, const struct field_path *path)
{
    const char *why = name_dns_label_if_any(json_str_or(object, "metadata.name", ""));
    if (why)
        warn_at(
            w, path,
            "metadata.name: this is used in %s, which can result in surprising behavior; a DNS label is recommended: [%s]",
            same_text(text_of(object, "kind"), "Pod") ? "the Pod's hostname"
                                                      : "Pod names and hostnames",
            why);
}

enum occasion { ALWAYS, ON_CREATE };

static const struct {
    const char *kinds, *pattern;
    warning_fn *check;
    enum occasion occasion;
} rules[] = {
    {"Pod,Deployment,ReplicaSet,ReplicationController,Job,CronJob", "", warn_of_name, ON_CREATE},
    {"Endpoints", "subsets.*.addresses|notReadyAddresses.*.ip", warn_of_address, ALWAYS},
    {"EndpointSlice", "", warn_of_address_type, ON_CREATE},
    {"EndpointSlice", "endpoints.*.addresses.*", warn_of_address, ALWAYS},
    {"Ingress", "", warn_of_ingress_class, ON_CREATE},
    {"NetworkPolicy", "spec.ingress|egress.*.from|to.*.ipBlock.cidr", warn_of_address, ALWAYS},
    {"NetworkPolicy", "spec.ingress|egress.*.from|to.*.ipBlock.except.*", warn_of_address, ALWAYS},
    {"Node", "spec.externalID", warn_of_external_id, ALWAYS},
    {"Node", "spec.podCIDRs.*", warn_of_address, ALWAYS},
    {"PersistentVolume,PersistentVolumeClaim", "metadata.annotations", warn_of_class_annotation,
     ALWAYS},
    {"PersistentVolume", "spec", warn_of_volume_type, ALWAYS},
    {"PersistentVolume", "spec.nodeAffinity.required.nodeSelectorTerms.*.matchExpressions.*",
     warn_of_node_expression, ALWAYS},
    {"PersistentVolumeClaim", "spec.resources.limits|requests", warn_of_fractional_bytes, ALWAYS},
    {"Secret", "", warn_of_tls_secret, ALWAYS},
    {"Service", "spec.clusterIPs|externalIPs|loadBalancerSourceRanges.*", warn_of_address, ALWAYS},
    {"Service", "spec.loadBalancerIP", warn_of_address, ALWAYS},
    {"Service", "", warn_of_service, ALWAYS},
    {"StatefulSet", "spec.revisionHistoryLimit", warn_of_history_limit, ALWAYS},
    {"StatefulSet", "spec.volumeClaimTemplates.*", warn_of_claim_template, ALWAYS},
};

void warnings_find(const struct resource *resource, const cJSON *object, const cJSON *old,
                   void (*warn)(void *context, const char *text), void *context)
{
    const struct warner w = {warn, context};
    for (size_t i = 0; !resource->origin && i < ARRAY_LEN(rules); i++)
        if ((!old || rules[i].occasion == ALWAYS) && one_of(resource->kind, rules[i].kinds))
            warning_visit(&w, object, NULL, rules[i].pattern, rules[i].check);
    /* A pod is checked when it is created, and a template whenever it changes. */
    const char *template = resource->pod_template;
    if (template && (!old || (*template && !json_equal_at(object, old, template))))
        warning_visit(&w, object, NULL, template, warn_of_pod_template);
}

/* Kubernetes names the list's entry here, not its field. */
static void warn_of_ingress_point(const struct warner *w, const cJSON *point,
                                  const struct field_path *path)
{
    warn_of_address(w, json_get(point, "ip"), path);
}

void warnings_find_in_status(const struct resource *resource, const cJSON *object,
                             void (*warn)(void *context, const char *text), void *context)
{
    const struct warner w = {warn, context};
    if (resource_is_pod(resource))
        warning_visit(&w, object, NULL, "status.podIPs|hostIPs.*.ip", warn_of_address);
    else if (!resource->origin && one_of(resource->kind, "Ingress,Service"))
        warning_visit(&w, object, NULL, "status.loadBalancer.ingress.*", warn_of_ingress_point);
}

void warnings_find_unprepared(const struct resource *resource, const cJSON *object,
                              void (*warn)(void *context, const char *text), void *context)
{
    if (resource_is_pod(resource))
        warn_of_pod_apparmor(&(struct warner){warn, context}, object, NULL);
}
