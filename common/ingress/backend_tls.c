#include "common/ingress/backend_tls.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"

/* Without a name of its own, a backend may have any name by which the Ingress knows it. */
static const char *fixed_name(const struct ingress_settings *s)
{
    const char *name = ingress_setting_text(s, "proxy-ssl-name");
    return name && !one_of(name, "$host,$http_host,$best_http_host") ? name : NULL;
}

void ingress_check_backend_tls(struct ingress_settings *s)
{
    bool verifies = ingress_setting_flag(s, "proxy-ssl-verify"),
         has_tls =
             one_of(json_str_or(s->document, "backend-protocol", "HTTP"), "HTTPS,GRPCS,AUTO_HTTP"),
         restricts = json_get(s->document, "proxy-ssl-protocols") ||
                     json_get(s->document, "proxy-ssl-ciphers");
    if (!verifies && !(has_tls && restricts))
        return;
    json_set_bool(s->document, "relay-tls", true);
    if (!has_tls)
        ingress_settings_close(s, "proxy-ssl-verify needs the backend-protocol HTTPS or GRPCS");
    else if (verifies && !ingress_setting_text(s, "proxy-ssl-secret"))
        ingress_settings_close(s, "proxy-ssl-verify needs a proxy-ssl-secret with a ca.crt");
    else if (fixed_name(s) && strchr(fixed_name(s), '$'))
        ingress_settings_close(s,
                               "with proxy-ssl-verify, proxy-ssl-protocols or proxy-ssl-ciphers, "
                               "proxy-ssl-name must be a name or $host");
}

static cJSON *backend_names(const struct ingress *i, const char *backend)
{
    cJSON *names = cJSON_CreateArray();
    if (fixed_name(&i->settings)) {
        json_append_str(names, fixed_name(&i->settings));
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
