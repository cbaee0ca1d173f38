/* Warnings about IP addresses and CIDRs (KEP-4858), and about Services. */
#include "apiserver/warnings/rule.h"
#include "common/base/legacy_address.h"
#include "common/program/features.h"

void warn_of_address(const struct warner *w, const cJSON *value, const struct field_path *path)
{
    const char *text = cJSON_IsString(value) ? value->valuestring : "";
    struct legacy_address parsed;
    if (!legacy_address_parse(text, &parsed))
        return;
    bool is_range = strchr(text, '/');
    char ip[ADDRESS_TEXT_MAX];
    if (parsed.has_host_bits)
        warn_at(w, path,
                "CIDR value \"%s\" is ambiguous in this context (should be \"%s\" or \"%s/%zu\"?)",
                text, parsed.canonical, address_text(&parsed.ip, ip), 8 * address_size(&parsed.ip));
    if (parsed.has_leading_zeros || parsed.is_mapped)
        warn_at(w, path, "non-standard %s \"%s\" %s: use \"%s\"",
                is_range ? "CIDR value" : "IP address", text,
                version_reached(36) ? "is invalid"
                                    : "will be considered invalid in a future Kubernetes release",
                parsed.canonical);
    else if (!parsed.has_host_bits && !same_text(text, parsed.canonical))
        warn_at(w, path, "IPv6 %s \"%s\" should be in RFC 5952 canonical format (\"%s\")",
                is_range ? "CIDR value" : "address", text, parsed.canonical);
}

void warn_of_service(const struct warner *w, const cJSON *service, const struct field_path *path)
{
    const cJSON *spec = json_get(service, "spec"),
                *annotations = json_path(service, "metadata.annotations");
    bool headless = same_text(text_of(spec, "clusterIP"), "None");
    bool is_alias = same_text(text_of(spec, "type"), "ExternalName");
    bool has_external_ips = json_get(spec, "externalIPs");
    const struct {
        bool applies;
        const char *text;
    } cases[] = {
        {json_get(annotations, "service.kubernetes.io/topology-aware-hints") != NULL,
         "annotation service.kubernetes.io/topology-aware-hints is deprecated, please use service.kubernetes.io/topology-mode instead"},
        {headless && json_get(spec, "loadBalancerIP"),
         "spec.loadBalancerIP is ignored for headless services"},
        {headless && has_external_ips, "spec.externalIPs is ignored for headless services"},
        {headless && same_text(text_of(spec, "sessionAffinity"), "ClientIP"),
         "spec.SessionAffinity is ignored for headless services"},
        {has_external_ips && !headless && !is_alias && version_reached(36),
         "spec.externalIPs is deprecated and may no longer be implemented in some clusters"},
        {is_alias && has_external_ips,
         "spec.externalIPs is ignored when spec.type is \"ExternalName\""},
        {!is_alias && json_get(spec, "externalName"),
         "spec.externalName is ignored when spec.type is not \"ExternalName\""},
        {same_text(text_of(spec, "trafficDistribution"), "PreferClose") && version_reached(35),
         "spec.trafficDistribution: \"PreferClose\" is deprecated; use \"PreferSameZone\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        if (cases[i].applies)
            warn_at(w, path, "%s", cases[i].text);
}
