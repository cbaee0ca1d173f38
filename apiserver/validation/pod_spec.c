/* Validation of a PodSpec beside its containers (containers.c) and volumes (volumes.c):
 * tolerations, affinity, topology spread, DNS and the host name. The checks that workloads share
 * for their pod templates, such as that the selector matches the labels, are at the end. */
#include <string.h>
#include "apiserver/validation/common.h"
#include "common/json.h"
#include "common/mem.h"
#include "common/selector.h"
#include "common/strmap.h"

void check_toleration(const cJSON *t, const struct field_path *p, struct field_errors *e)
{
    const char *key = text_of(t, "key"), *op = text_of(t, "operator"), *value = text_of(t, "value"),
               *effect = text_of(t, "effect");
    const char *why = *key ? name_qualified(key) : NULL;
    if (why)
        field_invalid_str(e, PATH_CHILD(p, "key"), key, "%s", why);
    if (!*key && strcmp(op, "Exists") != 0)
        field_invalid_str(e, PATH_CHILD(p, "operator"), op,
                          "operator must be Exists when `key` is empty, which means \"match all values and all keys\"");
    if (json_get(t, "tolerationSeconds") && strcmp(effect, "NoExecute") != 0)
        field_invalid_str(e, PATH_CHILD(p, "effect"), effect, "effect must be 'NoExecute' when `tolerationSeconds` is set");
    if (!*op || !strcmp(op, "Equal")) {
        if ((why = name_label_value(value)))
            field_invalid_str(e, PATH_CHILD(p, "operator"), value, "%s", why);
    } else if (!strcmp(op, "Exists")) {
        if (*value)
            field_invalid_str(e, PATH_CHILD(p, "operator"), value, "value must be empty when `operator` is 'Exists'");
    } else {
        field_not_supported(e, PATH_CHILD(p, "operator"), op, "Equal,Exists");
    }
}

/* --- affinity --- */
static void check_requirements(const cJSON *list, bool fields, const struct field_path *p,
                               struct field_errors *e)
{
    int i = 0;
    EACH (r, list) {
        const struct field_path at = {p, NULL, NULL, i++};
        const char *op = text_of(r, "operator"), *key = text_of(r, "key");
        int n = cJSON_GetArraySize(json_get(r, "values"));
        if (fields) {
            if (!one_of(op, "In,NotIn"))
                field_invalid_str(e, PATH_CHILD(&at, "operator"), op, "not a valid selector operator");
            else if (n != 1)
                field_required(
                    e, PATH_CHILD(&at, "values"),
                    "must be only one value when `operator` is 'In' or 'NotIn' for node field selector");
            if (strcmp(key, "metadata.name") != 0)
                field_invalid_str(e, PATH_CHILD(&at, "key"), key, "not a valid field selector key");
            continue;
        }
        if (one_of(op, "In,NotIn")) {
            if (!n)
                field_required(e, PATH_CHILD(&at, "values"),
                               "must be specified when `operator` is 'In' or 'NotIn'");
        } else if (one_of(op, "Exists,DoesNotExist")) {
            if (n)
                field_forbidden(e, PATH_CHILD(&at, "values"),
                                "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
        } else if (one_of(op, "Gt,Lt")) {
            if (n != 1)
                field_required(e, PATH_CHILD(&at, "values"),
                               "must be specified single value when `operator` is 'Lt' or 'Gt'");
        } else {
            field_invalid_str(e, PATH_CHILD(&at, "operator"), op, "not a valid selector operator");
        }
        const char *why = name_qualified(key);
        if (why)
            field_invalid_str(e, PATH_CHILD(&at, "key"), key, "%s", why);
    }
}

static void check_node_term(const cJSON *term, const struct field_path *p, struct field_errors *e)
{
    check_requirements(json_get(term, "matchExpressions"), false, PATH_CHILD(p, "matchExpressions"), e);
    check_requirements(json_get(term, "matchFields"), true, PATH_CHILD(p, "matchFields"), e);
}

static void check_weight(const cJSON *term, const struct field_path *p, struct field_errors *e)
{
    int64_t weight = json_int(term, "weight", 0);
    if (weight < 1 || weight > 100)
        field_invalid_int(e, PATH_CHILD(p, "weight"), weight, "must be in the range 1-100");
}

#define REQUIRED_TERMS  "requiredDuringSchedulingIgnoredDuringExecution"
#define PREFERRED_TERMS "preferredDuringSchedulingIgnoredDuringExecution"

static void check_term_values(const cJSON *term, const char *list, const char *(*check)(const char *),
                              const struct field_path *p, struct field_errors *e)
{
    int i = 0;
    EACH (r, json_get(term, list)) {
        const struct field_path at = {PATH_CHILD(p, list), NULL, NULL, i++};
        int k = 0;
        EACH (v, json_get(r, "values")) {
            const char *why = cJSON_IsString(v) ? check(v->valuestring) : NULL;
            if (why)
                field_invalid(e, PATH_INDEX(PATH_CHILD(&at, "values"), k), v, "%s", why);
            k++;
        }
    }
}

void check_node_selector(const cJSON *selector, const struct field_path *p, struct field_errors *e)
{
    const struct field_path list = {p, "nodeSelectorTerms", NULL, 0};
    int i = 0;
    EACH (term, json_get(selector, "nodeSelectorTerms")) {
        const struct field_path at = {&list, NULL, NULL, i++};
        check_node_term(term, &at, e);
        check_term_values(term, "matchExpressions", name_label_value, &at, e);
        check_term_values(term, "matchFields", name_dns_subdomain, &at, e);
    }
    if (selector && !i)
        field_required(e, &list, "must have at least one node selector term");
}

static void check_node_affinity(const cJSON *a, const struct field_path *p, struct field_errors *e)
{
    check_node_selector(json_get(a, REQUIRED_TERMS), PATH_CHILD(p, REQUIRED_TERMS), e);
    int i = 0;
    EACH (term, json_get(a, PREFERRED_TERMS)) {
        const struct field_path list = {p, PREFERRED_TERMS, NULL, 0}, at = {&list, NULL, NULL, i++};
        check_weight(term, &at, e);
        check_node_term(json_get(term, "preference"), PATH_CHILD(&at, "preference"), e);
    }
}

static void check_pod_term(const cJSON *term, const struct field_path *p, struct field_errors *e)
{
    const char *key = text_of(term, "topologyKey");
    if (!*key)
        field_required(e, PATH_CHILD(p, "topologyKey"), "can not be empty");
    const char *why = name_qualified(key);
    if (why)
        field_invalid_str(e, PATH_CHILD(p, "topologyKey"), key, "%s", why);
    static const char *const joined[] = {"matchLabelKeys", "mismatchLabelKeys"};
    for (size_t i = 0; i < ARRAY_LEN(joined); i++)
        if (cJSON_GetArraySize(json_get(term, joined[i])) && !json_get(term, "labelSelector"))
            field_forbidden(e, PATH_CHILD(p, joined[i]), "must not be specified when labelSelector is not set");
}

static void check_pod_affinity(const cJSON *a, const struct field_path *p, struct field_errors *e)
{
    int i = 0;
    EACH (term, json_get(a, REQUIRED_TERMS)) {
        const struct field_path list = {p, REQUIRED_TERMS, NULL, 0}, at = {&list, NULL, NULL, i++};
        check_pod_term(term, &at, e);
    }
    i = 0;
    EACH (term, json_get(a, PREFERRED_TERMS)) {
        const struct field_path list = {p, PREFERRED_TERMS, NULL, 0}, at = {&list, NULL, NULL, i++};
        check_weight(term, &at, e);
        check_pod_term(json_get(term, "podAffinityTerm"), PATH_CHILD(&at, "podAffinityTerm"), e);
    }
}

void check_affinity(const cJSON *affinity, const struct field_path *p, struct field_errors *e)
{
    check_node_affinity(json_get(affinity, "nodeAffinity"), PATH_CHILD(p, "nodeAffinity"), e);
    check_pod_affinity(json_get(affinity, "podAffinity"), PATH_CHILD(p, "podAffinity"), e);
    check_pod_affinity(json_get(affinity, "podAntiAffinity"), PATH_CHILD(p, "podAntiAffinity"), e);
}

void check_spread(const cJSON *constraint, const struct field_path *p, struct field_errors *e)
{
    const char *when = text_of(constraint, "whenUnsatisfiable");
    const cJSON *domains = json_get(constraint, "minDomains");
    if (domains && strcmp(when, "DoNotSchedule") != 0)
        field_invalid(e, PATH_CHILD(p, "minDomains"), domains, "can only use minDomains if whenUnsatisfiable=DoNotSchedule, not %s",
                      when);
}

static void check_spreads(const cJSON *constraints, const struct field_path *p, struct field_errors *e)
{
    cleanup_strmap struct strmap seen = {0};
    int i = 0;
    EACH (c, constraints) {
        const struct field_path at = {p, NULL, NULL, i++};
        cleanup_free char *both = mem_printf("{%s, %s}", text_of(c, "topologyKey"), text_of(c, "whenUnsatisfiable"));
        if (!strmap_add(&seen, both))
            field_duplicate_str(e, PATH_CHILD(&at, "{topologyKey, whenUnsatisfiable}"), both);
    }
}

/* A subdomain that may have underscores and a dot at its end, or the dot alone. */
const char *name_dns_search(const char *s)
{
    size_t len = strlen(s);
    cleanup_free char *plain = mem_strndup(s, len - (len && s[len - 1] == '.'));
    for (char *c = plain; (c = strchr(c, '_'));)
        *c = 'x';
    return strcmp(s, ".") != 0 ? name_dns_subdomain(plain) : NULL;
}

void check_dns_option(const cJSON *name, const struct field_path *p, struct field_errors *e)
{
    if (!cJSON_IsString(name) || !*name->valuestring)
        field_required(e, p->parent, "must not be empty");
}

static void check_dns(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    const struct field_path config = {p, "dnsConfig", NULL, 0};
    if (!strcmp(text_of(spec, "dnsPolicy"), "None") && !cJSON_GetArraySize(json_path(spec, "dnsConfig.nameservers")))
        field_required(e, json_get(spec, "dnsConfig") ? PATH_CHILD(&config, "nameservers") : &config,
                       "must provide at least one DNS nameserver when `dnsPolicy` is None");
}

static void check_hostname_override(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    enum { HOSTNAME_MAX = 64 }; /* Linux' */
    const char *name = text_of(spec, "hostnameOverride");
    const struct field_path *at = PATH_CHILD(p, "hostnameOverride");
    if (!*name)
        return;
    check_name(name, name_dns_subdomain, at, e);
    if (strlen(name) > HOSTNAME_MAX)
        field_too_long(e, at, HOSTNAME_MAX);
    if (json_bool(spec, "hostNetwork", false))
        field_forbidden(e, at, "may not be specified when hostNetwork is true");
    if (json_bool(spec, "setHostnameAsFQDN", false))
        field_forbidden(e, at, "may not be specified when setHostnameAsFQDN is true");
}

void check_pod_spec(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    check_containers(spec, p, e);
    check_dns(spec, p, e);
    check_hostname_override(spec, p, e);
    check_pod_resources(spec, p, e);
    check_spreads(json_get(spec, "topologySpreadConstraints"), PATH_CHILD(p, "topologySpreadConstraints"), e);
}

void check_template(const cJSON *template, const struct field_path *p, struct field_errors *e)
{
    const struct field_path meta_path = {p, "metadata", NULL, 0};
    const cJSON *meta = json_get(template, "metadata");
    check_labels(json_get(meta, "labels"), PATH_CHILD(&meta_path, "labels"), e);
    check_annotations(json_get(meta, "annotations"), PATH_CHILD(&meta_path, "annotations"), e);
    if (cJSON_GetArraySize(json_path(template, "spec.ephemeralContainers")))
        field_forbidden(e, PATH_CHILD(PATH_CHILD(p, "spec"), "ephemeralContainers"), "ephemeral containers not allowed in pod template");
}

/* Unlike an empty selector, a missing one selects nothing. */
void check_selected(const cJSON *template, const cJSON *selector, const struct field_path *p, struct field_errors *e)
{
    const cJSON *labels = json_path(template, "metadata.labels");
    struct label_selector *s = label_selector_from_json(selector, NULL);
    if (s && !label_selector_empty(s) && !label_selector_matches(s, labels))
        field_invalid(e, PATH_CHILD(PATH_CHILD(p, "metadata"), "labels"), labels, "`selector` does not match template `labels`");
    label_selector_free(s);
}

void check_lasting_pods(const cJSON *template, const cJSON *selector, const struct field_path *p, struct field_errors *e)
{
    const struct field_path spec_path = {p, "spec", NULL, 0};
    const cJSON *spec = json_get(template, "spec");
    const char *restart = text_of(spec, "restartPolicy");
    check_selected(template, selector, p, e);
    if (one_of(restart, "OnFailure,Never"))
        field_not_supported(e, PATH_CHILD(&spec_path, "restartPolicy"), restart, "Always");
    if (json_get(spec, "activeDeadlineSeconds"))
        field_forbidden(e, PATH_CHILD(&spec_path, "activeDeadlineSeconds"),
                        "activeDeadlineSeconds in ReplicaSet is not Supported");
}
