/* IngressClasses, Ingresses, IPAddresses, NetworkPolicies and ServiceCIDRs. First come the checks
 * that the schema names for nested fields, then each kind with its descriptor. The IPAddresses of
 * Services are written together with their Service, by kinds/core/service_alloc.c. */
#include <string.h>
#include "apiserver/kinds/kind.h"
#include "common/base/address.h"
#include "common/base/legacy_address.h"
#include "common/json/json_find.h"

/* --- checks that the schema names --- */

const char *name_wildcard_subdomain(const char *s)
{
    if (!strchr(s, '*'))
        return name_dns_subdomain(s);
    return !strncmp(s, "*.", 2) && !name_dns_subdomain(s + 2)
               ? NULL
               : "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS "
                 "subdomain, which must consist of lower "
                 "case alphanumeric characters, '-' or '.' and end with an alphanumeric character "
                 "(e.g. '*.example.com', regex used "
                 "for validation is "
                 "'\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')";
}

const char *name_host(const char *s)
{
    return is_ip(s, 0) ? "must be a DNS name, not an IP address" : name_dns_subdomain(s);
}

const char *name_ingress_host(const char *s)
{
    return strchr(s, '*') ? name_wildcard_subdomain(s) : name_host(s);
}

void check_domain_path(const cJSON *v, const struct field_path *p, struct field_errors *e)
{
    const char *text = cJSON_IsString(v) ? v->valuestring : "", *slash = strchr(text, '/');
    if (!slash || slash == text || !slash[1]) {
        field_invalid_str(e, p, text, "must be a domain-prefixed path (such as \"acme.io/foo\")");
        return;
    }
    cleanup_free char *domain = mem_strndup(text, (size_t)(slash - text));
    check_format(domain, name_dns_subdomain, p, e);
}

void check_typed_reference(const cJSON *ref, const struct field_path *p, struct field_errors *e)
{
    const char *group = json_str(ref, "apiGroup");
    if (group)
        check_name(group, name_dns_subdomain, PATH_CHILD(p, "apiGroup"), e);
    check_name(text_of(ref, "kind"), name_path_segment, PATH_CHILD(p, "kind"), e);
    check_name(text_of(ref, "name"), name_path_segment, PATH_CHILD(p, "name"), e);
}

void check_ingress_backend(const cJSON *backend, const struct field_path *p, struct field_errors *e)
{
    const cJSON *service = json_get(backend, "service"), *resource = json_get(backend, "resource");
    if (service && resource)
        field_invalid_str(e, p, "", "cannot set both resource and service backends");
    else if (!service && !resource)
        field_invalid_str(e, p, "", "resource or service backend is required");
    if (!service || resource)
        return;
    bool name = *json_str_or(service, "port.name", ""),
         number = json_int(service, "port.number", 0) != 0;
    if (name && number)
        field_invalid_str(e, p, "", "cannot set both port name & port number");
    else if (!name && !number)
        field_required(e, p, "port name or number is required");
}

void check_ingress_path(const cJSON *value, const struct field_path *p, struct field_errors *e)
{
    static const char *const sequences[] = {"//", "/./", "/../", "%2f", "%2F"}, *const ends[] = {
                                                                                    "/..", "/."};
    const char *text = text_of(value, "path");
    bool matched = one_of(text_of(value, "pathType"), "Exact,Prefix");
    const struct field_path *at = PATH_CHILD(p, "path");
    size_t n = strlen(text);
    if (*text != '/' && (matched || *text))
        field_invalid_str(e, at, text, "must be an absolute path");
    for (size_t i = 0; matched && i < ARRAY_LEN(sequences); i++)
        if (strstr(text, sequences[i]))
            field_invalid_str(e, at, text, "must not contain '%s'", sequences[i]);
    for (size_t i = 0; matched && i < ARRAY_LEN(ends); i++)
        if (n >= strlen(ends[i]) && !strcmp(text + n - strlen(ends[i]), ends[i]))
            field_invalid_str(e, at, text, "cannot end with '%s'", ends[i]);
}

void check_class_reference(const cJSON *ref, const struct field_path *p, struct field_errors *e)
{
    const char *scope = text_of(ref, "scope");
    const cJSON *ns = json_get(ref, "namespace");
    const struct field_path *at = PATH_CHILD(p, "namespace");
    if (!strcmp(scope, "Namespace") && !ns)
        field_required(e, at, "`parameters.scope` is set to 'Namespace'");
    else if (!strcmp(scope, "Namespace"))
        check_name(text_of(ref, "namespace"), name_dns_label, at, e);
    else if (!strcmp(scope, "Cluster") && ns)
        field_forbidden(e, at, "`parameters.scope` is set to 'Cluster'");
}

/* Is a a part of b, and smaller? */
static bool cidr_within(const char *a, const char *b)
{
    struct address part, whole;
    uint8_t part_bits, whole_bits;
    return address_parse_cidr(a, &part, &part_bits) && address_parse_cidr(b, &whole, &whole_bits) &&
           part.family == whole.family && part_bits > whole_bits &&
           address_within(&part, &whole, whole_bits);
}

void check_ip_block(const cJSON *block, const struct field_path *p, struct field_errors *e)
{
    const struct field_path except = {p, "except", NULL, 0};
    const char *cidr = CANONICAL_ADDRESS(text_of(block, "cidr"));
    int i = 0;
    EACH (x, is_cidr(cidr) ? json_get(block, "except") : NULL) {
        const struct field_path at = {&except, NULL, NULL, i++};
        const char *part = CANONICAL_ADDRESS(cJSON_GetStringValue(x));
        if (part && is_cidr(part) && !cidr_within(part, cidr))
            field_invalid_str(e, &at, x->valuestring, "must be a strict subset of `cidr`");
    }
}

void check_policy_peer(const cJSON *peer, const struct field_path *p, struct field_errors *e)
{
    int peers = cJSON_GetArraySize(peer);
    if (peers == 0)
        field_required(e, p, "must specify a peer");
    else if (peers > 1 && json_get(peer, "ipBlock"))
        field_forbidden(e, p, "may not specify both ipBlock and another peer");
}

void check_policy_port(const cJSON *port, const struct field_path *p, struct field_errors *e)
{
    const cJSON *first = json_get(port, "port"), *last = json_get(port, "endPort");
    const struct field_path *at = PATH_CHILD(p, "endPort");
    if (!last)
        return;
    if (!first)
        field_required(e, at, "may not be specified when `port` is not specified");
    else if (cJSON_IsString(first))
        field_required(e, at, "may not be specified when `port` is non-numeric");
    else if (last->valuedouble < first->valuedouble)
        field_invalid_int(e, at, json_number_int(last), "must be greater than or equal to `port`");
}

/* --- IngressClass --- */

static const struct resource_column columns_ingressclass[] = {
    COL_NAME,
    COL("Controller", "Controller of the class."),
    COL("Parameters", "Object with the class's parameters."),
    COL_AGE,
    COL_END,
};

static void row_ingressclass(const cJSON *o, cJSON *cells)
{
    cleanup_buf struct buf parameters = {0};
    const cJSON *p = json_path(o, "spec.parameters");
    if (p) {
        buf_adds(&parameters, json_str_or(p, "kind", ""));
        if (json_str(p, "apiGroup"))
            buf_printf(&parameters, ".%s", json_str(p, "apiGroup"));
        buf_printf(&parameters, "/%s", json_str_or(p, "name", ""));
    }
    cell_name(cells, o);
    cell_path(cells, o, "spec.controller", "");
    cell_str(cells, p ? buf_str(&parameters) : "<none>");
    cell_created(cells, o);
}

static void default_ingressclass(cJSON *o)
{
    cJSON *parameters = json_path(o, "spec.parameters");
    if (parameters)
        default_string(parameters, "scope", "Cluster");
}

static struct resource resource_ingressclasses = {
    .group = "networking.k8s.io",
    .version = "v1",
    .kind = "IngressClass",
    .plural = "ingressclasses",
    .singular = "ingressclass",
    .verbs = VERBS_ALL,
    .storage_prefix = "ingressclasses",
    .columns = columns_ingressclass,
    .row = row_ingressclass,
    .generation = true,
    .set_defaults = default_ingressclass,
};

/* --- Ingress --- */

static const struct resource_column columns_ingress[] = {
    COL_NAME,
    COL("Class", "Class of the ingress."),
    COL("Hosts", "Hosts that it has rules for."),
    COL("Address", "Where it is reached."),
    COL("Ports", "Ports that it is served on."),
    COL_AGE,
    COL_END,
};

static void cell_hosts(cJSON *cells, const cJSON *rules)
{
    enum { SHOWN = 3 };
    cleanup_buf struct buf b = {0};
    int count = 0;
    const cJSON *r;
    cJSON_ArrayForEach (r, rules) {
        const char *host = json_str_or(r, "host", "");
        if (*host && count++ < SHOWN)
            buf_printf(&b, "%s%s", b.len ? "," : "", host);
    }
    if (count > SHOWN)
        buf_printf(&b, " + %d more...", count - SHOWN);
    cell_str(cells, count ? buf_str(&b) : "*");
}

static void row_ingress(const cJSON *o, cJSON *cells)
{
    cleanup_buf struct buf address = {0};
    const cJSON *i;
    cJSON_ArrayForEach (i, json_path(o, "status.loadBalancer.ingress")) {
        const char *ip = json_str_or(i, "ip", "");
        buf_printf(&address, "%s%s", address.len ? "," : "",
                   *ip ? ip : json_str_or(i, "hostname", ""));
    }
    cell_name(cells, o);
    cell_path(cells, o, "spec.ingressClassName", "<none>");
    cell_hosts(cells, json_path(o, "spec.rules"));
    cell_str(cells, buf_str(&address));
    cell_str(cells, cJSON_GetArraySize(json_path(o, "spec.tls")) ? "80, 443" : "80");
    cell_created(cells, o);
}

static void validate_ingress(const cJSON *object, const cJSON *old, const struct subresource *sub,
                             struct field_errors *e)
{
    (void)sub;
    const cJSON *spec = json_get(object, "spec"), *rules = json_get(spec, "rules");
    const char *class = text_of(spec, "ingressClassName"),
               *annotation = json_map_str(json_path(object, "metadata.annotations"),
                                          "kubernetes.io/ingress.class");
    if (!json_get(spec, "defaultBackend") && !cJSON_GetArraySize(rules))
        field_invalid(e, SPEC, rules, "either `defaultBackend` or `rules` must be specified");
    if (!old && *class && annotation && strcmp(annotation, class) != 0)
        field_invalid_str(e, PATH_CHILD(PATH_ROOT("annotations"), "kubernetes.io/ingress.class"),
                          annotation, "must match `ingressClassName` when both are specified");
}

static struct resource resource_ingresses = {
    .group = "networking.k8s.io",
    .version = "v1",
    .kind = "Ingress",
    .plural = "ingresses",
    .singular = "ingress",
    .short_names = NAMES("ing"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "ingress",
    .columns = columns_ingress,
    .row = row_ingress,
    .generation = true,
    .has_status = true,
    .prepare = workload_prepare,
    .validate = validate_ingress,
};

/* --- IPAddress --- */

static const struct resource_column columns_ipaddress[] = {
    COL_NAME,
    COL("ParentRef", "Object that holds the address."),
    COL_AGE,
    COL_END,
};

static void row_ipaddress(const cJSON *o, cJSON *cells)
{
    cleanup_buf struct buf parent = {0};
    static const char *const parts[] = {"group", "resource", "namespace", "name"};
    const cJSON *ref = json_path(o, "spec.parentRef");
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        const char *part = json_str_or(ref, parts[i], "");
        if (*part)
            buf_printf(&parent, "%s%s", parent.len ? (i == 1 ? "." : "/") : "", part);
    }
    cell_name(cells, o);
    cell_str(cells, ref ? buf_str(&parent) : "<none>");
    cell_created(cells, o);
}

static void validate_ipaddress(const cJSON *object, const cJSON *old, const struct subresource *sub,
                               struct field_errors *e)
{
    (void)old, (void)sub;
    check_canonical_ip(json_str_or(object, "metadata.name", ""),
                       PATH_CHILD(PATH_ROOT("metadata"), "name"), e);
}

static struct resource resource_ipaddresses = {
    .group = "networking.k8s.io",
    .version = "v1",
    .kind = "IPAddress",
    .plural = "ipaddresses",
    .singular = "ipaddress",
    .short_names = NAMES("ip"),
    .verbs = VERBS_ALL,
    .storage_prefix = "ipaddresses",
    .columns = columns_ipaddress,
    .row = row_ipaddress,
    .field_selectors = NAMES("spec.parentRef.name"),
    .validate = validate_ipaddress,
};

/* --- NetworkPolicy --- */

static const struct resource_column columns_networkpolicy[] = {
    COL_NAME,
    COL("Pod-Selector", "Pods that the policy is for."),
    COL_AGE,
    COL_END,
};

static void row_networkpolicy(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_selector(cells, json_path(o, "spec.podSelector"));
    cell_created(cells, o);
}

static void default_networkpolicy(cJSON *o)
{
    cJSON *spec = default_object(o, "spec");
    static const char *const directions[] = {"ingress", "egress"};
    for (int i = 0; i < 2; i++) {
        EACH (rule, json_get(spec, directions[i])) {
            EACH (port, json_get(rule, "ports")) {
                default_missing(port, "protocol", "TCP");
            }
        }
    }
    if (!spec || json_get(spec, "policyTypes"))
        return;
    cJSON *types = json_ensure_array(spec, "policyTypes");
    cJSON_AddItemToArray(types, cJSON_CreateString("Ingress"));
    if (cJSON_GetArraySize(json_get(spec, "egress")) > 0)
        cJSON_AddItemToArray(types, cJSON_CreateString("Egress"));
}

static void validate_networkpolicy(const cJSON *object, const cJSON *old,
                                   const struct subresource *sub, struct field_errors *e)
{
    (void)old, (void)sub;
    const cJSON *types = json_path(object, "spec.policyTypes");
    if (cJSON_GetArraySize(types) > 2)
        field_invalid(e, PATH_CHILD(SPEC, "policyTypes"), types,
                      "may not specify more than two policyTypes");
}

static struct resource resource_networkpolicies = {
    .group = "networking.k8s.io",
    .version = "v1",
    .kind = "NetworkPolicy",
    .plural = "networkpolicies",
    .singular = "networkpolicy",
    .short_names = NAMES("netpol"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .storage_prefix = "networkpolicies",
    .columns = columns_networkpolicy,
    .row = row_networkpolicy,
    .generation = true,
    .set_defaults = default_networkpolicy,
    .validate = validate_networkpolicy,
};

/* --- ServiceCIDR --- */

static const struct resource_column columns_servicecidr[] = {
    COL_NAME,
    COL("CIDRs", "Ranges of service addresses."),
    COL_AGE,
    COL_END,
};

static void row_servicecidr(const cJSON *o, cJSON *cells)
{
    cleanup_buf struct buf b = {0};
    const cJSON *c;
    cJSON_ArrayForEach (c, json_path(o, "spec.cidrs"))
        buf_printf(&b, "%s%s", b.len ? "," : "", cJSON_IsString(c) ? c->valuestring : "");
    cell_name(cells, o);
    cell_str(cells, buf_str(&b));
    cell_created(cells, o);
}

static void check_cidrs(const cJSON *spec, struct field_errors *e)
{
    const struct field_path *p = PATH_CHILD(SPEC, "cidrs");
    const cJSON *cidrs = json_get(spec, "cidrs");
    int count = cJSON_GetArraySize(cidrs);
    if (count == 0)
        field_required(e, p, "at least one CIDR required");
    else if (count > 2)
        field_invalid(e, p, cidrs, "may only hold up to 2 values");
    else if (!is_one_per_family(cidrs))
        field_invalid(e, p, cidrs,
                      "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and "
                      "2001:db8::/64");
    else
        for (int i = 0; i < count; i++)
            check_canonical_ip(json_str_at(cidrs, i), PATH_INDEX(p, i), e);
}

static void validate_servicecidr(const cJSON *object, const cJSON *old,
                                 const struct subresource *sub, struct field_errors *e)
{
    (void)sub;
    const cJSON *spec = json_get(object, "spec"), *cidrs = json_get(spec, "cidrs"),
                *before = json_path(old, "spec.cidrs");
    int count = cJSON_GetArraySize(cidrs), had = cJSON_GetArraySize(before);
    if (!old || (had == 1 && count == 2))
        check_cidrs(spec, e);
    else if (count != had) {
        check_immutable(spec, json_get(old, "spec"), "cidrs", SPEC, e);
        return;
    }
    /* The second family may be added later; nothing else changes. */
    const struct field_path list = {SPEC, "cidrs", NULL, 0};
    for (int i = 0; i < had; i++)
        if (strcmp(json_str_at(cidrs, i), json_str_at(before, i)) != 0)
            field_invalid_str(e, PATH_INDEX(&list, i), json_str_at(cidrs, i), IMMUTABLE);
}

static struct resource resource_servicecidrs = {
    .group = "networking.k8s.io",
    .version = "v1",
    .kind = "ServiceCIDR",
    .plural = "servicecidrs",
    .singular = "servicecidr",
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "servicecidrs",
    .columns = columns_servicecidr,
    .row = row_servicecidr,
    .has_status = true,
    .status_keeps = "metadata",
    .prepare = workload_prepare,
    .validate = validate_servicecidr,
};

struct resource *const kinds_networking[] = {&resource_ingressclasses, &resource_ingresses,
                                             &resource_ipaddresses,    &resource_networkpolicies,
                                             &resource_servicecidrs,   NULL};
