#include "common/ingress/backend_tls.h"
#include <string.h>
#include "common/base/mem.h"
#include "common/json/json.h"

static cJSON *backend_names(const struct ingress *i, const char *backend)
{
    cJSON *names = cJSON_CreateArray();
    if (ingress_backend_name(&i->settings)) {
        json_append_str(names, ingress_backend_name(&i->settings));
        return names;
    }
    for (const struct ingress_location *l = i->locations; l < i->locations + i->location_count; l++)
        if (*l->host && *l->host != '*' && !json_has_str(names, l->host))
            json_append_str(names, l->host);
    const char *service = strchr(backend, '/') + 1;
    cleanup_free char *name = mem_printf("%.*s.%.*s.svc", (int)strcspn(service, "/"), service,
                                         (int)strcspn(backend, "/"), backend);
    cleanup_free char *full_name = mem_printf("%s.cluster.local", name);
    json_append_str(names, name);
    json_append_str(names, full_name);
    return names;
}

cJSON *ingress_backend_tls(const struct ingress *i, const char *backend)
{
    const cJSON *settings = i->settings.document;
    cJSON *policy = cJSON_CreateObject();
    cleanup_json cJSON *names = backend_names(i, backend);
    if (json_bool(settings, "proxy-ssl-server-name", true))
        json_set_str(policy, "hostname", names->child->valuestring);
    json_set_str(policy, "pairFile", json_str(settings, "pair"));
    json_set(policy, "protocols", json_dup(json_get(settings, "proxy-ssl-protocols")));
    json_set(policy, "ciphers", json_dup(json_get(settings, "proxy-ssl-ciphers")));
    if (!ingress_setting_flag(&i->settings, "proxy-ssl-verify")) {
        json_set_bool(policy, "unverified", true);
        return policy;
    }
    json_set_str(policy, "ca", json_str_or(settings, "backend-authority", ""));
    json_set_int(policy, "depth", json_int(settings, "proxy-ssl-verify-depth", 1));
    json_set(policy, "hosts", json_dup(names));
    return policy;
}
