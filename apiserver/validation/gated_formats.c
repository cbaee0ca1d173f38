/* The formats that depend on a feature gate. Schemas name them as they do those of names.h. */
#include "apiserver/validation/common.h"
#include "common/base/legacy_address.h"
#include "common/base/mem.h"
#include "common/program/features.h"

const char *name_service(const char *text)
{
    return feature_enabled(FEATURE_RelaxedServiceNameValidation) ? name_dns_label(text)
                                                                 : name_dns1035_label(text);
}

const char *name_legacy_ip(const char *text)
{
    struct legacy_address parsed;
    const char *why = name_ip(text);
    if (!why || strchr(text, '/') || !legacy_address_parse(text, &parsed))
        return why;
    if (!feature_enabled(FEATURE_StrictIPCIDRValidation))
        return NULL;
    return parsed.has_leading_zeros ? "must not have leading 0s" : why;
}

const char *name_legacy_cidr(const char *text)
{
    struct legacy_address parsed;
    if (!strchr(text, '/') || !legacy_address_parse(text, &parsed))
        return name_cidr(text);
    if (!feature_enabled(FEATURE_StrictIPCIDRValidation))
        return NULL;
    return parsed.has_leading_zeros ? "must not have leading 0s in IP or prefix length"
                                    : name_cidr(text);
}

/* Nodes' programs read a pod CIDR that has host bits, but not the other legacy forms. */
const char *name_pod_cidr(const char *text)
{
    struct legacy_address parsed;
    bool readable = is_cidr(text) && legacy_address_parse(text, &parsed) && !parsed.is_mapped;
    return readable ? name_legacy_cidr(text) : name_cidr(text);
}

const char *name_padded_cidr(const char *text)
{
    text += strspn(text, " \t\n");
    size_t length = strlen(text);
    while (length && strchr(" \t\n", text[length - 1]))
        length--;
    cleanup_free char *bare = mem_strndup(text, length);
    return name_legacy_cidr(bare);
}
