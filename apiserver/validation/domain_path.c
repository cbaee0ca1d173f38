#include "apiserver/validation/domain_path.h"
#include <string.h>
#include "common/base/mem.h"
#include "common/base/names.h"

void check_domain_prefixed_path(const char *text, const struct field_path *p,
                                struct field_errors *e)
{
    const char *slash = strchr(text, '/');
    static const char path_characters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/-._~%!$&'()*+,;=:";
    cleanup_free char *host = slash ? mem_strndup(text, (size_t)(slash - text)) : NULL;
    const char *why = host && *host ? name_dns_subdomain(host) : NULL;
    if (!*text)
        field_required(e, p, "");
    else if (!slash || slash == text || !slash[1])
        field_invalid_str(e, p, text, "must be a domain-prefixed path (such as \"acme.io/foo\")");
    else if (why)
        field_invalid_str(e, p, host, "%s", why);
    else if (slash[1 + strspn(slash + 1, path_characters)])
        field_invalid_str(
            e, p, slash + 1,
            "Invalid path (regex used for validation is '[A-Za-z0-9/\\-._~%%!$&'()*+,;=:]+')");
}
