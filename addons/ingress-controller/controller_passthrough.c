/* Chooses the hosts whose TLS connections the relay passes to a backend (ssl-passthrough). That
 * backend is the one behind the path "/" of the oldest Ingress that asks for it. nginx never sees
 * these connections, so it can neither route them nor apply access rules to them. */
#include <string.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "addons/ingress-controller/controller_internal.h"

static cJSON *ranges_of(const cJSON *settings)
{
    cJSON *rules = cJSON_CreateObject(), *allow = cJSON_AddArrayToObject(rules, "allow");
    cJSON_AddItemToArray(allow, json_dup(json_get(settings, "allowlist-source-range")));
    cJSON_AddItemToArray(allow, json_dup(json_get(settings, "whitelist-source-range")));
    json_set(rules, "deny", json_dup(json_get(settings, "denylist-source-range")));
    return rules;
}

static bool has_same_service(const char *backend, const char *other)
{
    size_t length = (size_t)(strrchr(backend, '/') - backend) + 1;
    return other && !strncmp(backend, other, length);
}

/* Passthrough takes all TLS connections of a host. So the host must not be an older Ingress's of
 * another namespace, and the Service must not have paths there with other access rules. */
static bool may_pass_through(const struct round *r, const struct ingress_location *root)
{
    const struct ingress *ingress = root->of, *oldest = NULL;
    for (size_t i = 0; i < r->count; i++) {
        const struct ingress *other = r->ingresses[i];
        for (size_t n = 0; n < other->location_count && !other->canary; n++) {
            if (!same_text(other->locations[n].host, root->host))
                continue;
            oldest = oldest ? oldest : other;
            const char *rule = NULL;
            if (!json_equal_at(oldest->object, ingress->object, "metadata.namespace"))
                rule = "host";
            else if (has_same_service(root->backend, other->locations[n].backend))
                rule = other->settings.closed
                           ? "access rules"
                           : ingress_settings_lacking(&ingress->settings, other->object);
            if (!rule)
                continue;
            cleanup_free char *text = mem_printf(
                "ssl-passthrough is not used for %s, because of the %s of the Ingress %s",
                root->host, rule, other->key);
            report(r->c, ingress->object, "Warning", "Conflict", text);
            return false;
        }
    }
    return true;
}

/* An exact host wins over the wildcard of an Ingress with ssl-passthrough. */
static void reserve_exact_hosts(cJSON *passthrough, const cJSON *hosts)
{
    const cJSON *host;
    cJSON_ArrayForEach (host, hosts) {
        const char *dot = strchr(host->string, '.');
        cleanup_free char *wildcard = mem_printf("*%s", dot ? dot : "");
        if (json_get(passthrough, wildcard) && !json_get(passthrough, host->string))
            cJSON_AddFalseToObject(passthrough, host->string);
    }
}

void round_add_passthrough(const struct round *r, const cJSON *routes, cJSON *document)
{
    cJSON *hosts = cJSON_AddObjectToObject(document, "passthrough"),
          *ranges = cJSON_AddObjectToObject(document, "ranges");
    for (size_t i = 0; i < r->count; i++) {
        const struct ingress *ingress = r->ingresses[i];
        for (size_t n = 0; n < ingress->location_count &&
                           ingress_setting_flag(&ingress->settings, "ssl-passthrough");
             n++) {
            const struct ingress_location *l = &ingress->locations[n];
            if (!l->backend || !*l->host || strcmp(l->path, "/") != 0 || ingress->settings.closed ||
                json_get(hosts, l->host) || !may_pass_through(r, l))
                continue;
            json_map_set(hosts, l->host, round_copy_endpoints(r, l->backend));
            json_map_set(ranges, l->host, ranges_of(ingress->settings.document));
        }
    }
    reserve_exact_hosts(hosts, json_get(routes, "servers"));
    reserve_exact_hosts(hosts, json_path(r->gateway.document, "shared.https.exact"));
}
