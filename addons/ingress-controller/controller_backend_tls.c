/* The sockets of the relay through which nginx reaches backends over TLS: those with a
 * BackendTLSPolicy, and those of Ingresses with "relay-tls". A socket's name changes with all that
 * decides whom it reaches, so nginx never reuses a connection that was made by other rules. */
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/ingress/backend_tls.h"
#include "common/json/json.h"
#include "common/tls/sha256.h"
#include "addons/ingress-controller/controller_internal.h"

/* Takes `entry`. `depends_on`: what else decides about the connections. Each pod has a socket, so
 * that affinity, hashing, retries and avoided nodes stay with nginx. */
static void add_socket(const struct round *r, cJSON *document, cJSON *entry, const char *depends_on,
                       cJSON *endpoints)
{
    cleanup_buf struct buf identity = {0};
    json_print(entry, &identity);
    buf_adds(&identity, depends_on);
    cleanup_free char *hash = sha256_hex(buf_str(&identity));
    /* Not *.sock, which are removed when nginx starts again. */
    cleanup_free char *path = mem_printf("%s/tls-%.32s.relay", r->c->options.run_dir, hash);
    cleanup_free char *address = mem_printf("unix:%s", path);
    json_map_set(json_ensure_object(document, "sockets"), path, entry);
    cJSON *endpoint = cJSON_CreateArray();
    json_append_str(endpoint, address);
    cJSON_AddItemToArray(endpoint, cJSON_CreateNumber(0));
    cJSON_AddItemToArray(endpoint, json_dup(json_get(entry, "endpoint")->child));
    cJSON_AddItemToArray(endpoints, endpoint);
}

/* --- Gateways --- */

/* identity: the Secret with the certificate to present, or NULL. */
static void add_policy(const struct round *r, cJSON *document, const cJSON *policy,
                       const char *identity, cJSON *secured)
{
    static const char *const protocols[][2] = {{"https", "http/1.1"}, {"grpcs", "h2"}};
    const cJSON *pods = json_get(json_get(document, "endpoints"), policy->string);
    cleanup_buf struct buf depends_on = {0};
    json_print(policy, &depends_on);
    if (identity)
        buf_adds(&depends_on,
                 json_str_or(json_get(json_get(document, "pairs"), identity), "version", ""));
    for (size_t i = 0; i < ARRAY_LEN(protocols); i++) {
        cleanup_free char *name = mem_printf("%s%s%s://%s", identity ? identity : "",
                                             identity ? " " : "", protocols[i][0], policy->string);
        cJSON *endpoints = cJSON_AddArrayToObject(secured, name);
        if (!policy->child || !cJSON_IsArray(pods))
            continue;
        for (const cJSON *pod = pods->child; pod; pod = pod->next) {
            cJSON *entry = cJSON_CreateObject();
            json_set_str(entry, "backend", policy->string);
            json_set_str(entry, "alpn", protocols[i][1]);
            json_set_str(entry, "identity", identity);
            json_set(entry, "endpoint", json_dup(pod));
            add_socket(r, document, entry, buf_str(&depends_on), endpoints);
        }
    }
}

static void add_policies(const struct round *r, cJSON *document, cJSON *secured)
{
    const cJSON *policy, *identity;
    json_set(document, "tls", json_dup(r->gateway.backend_tls));
    round_add_endpoints(r, document, r->gateway.backend_tls);
    cJSON_ArrayForEach (identity, r->gateway.identities)
        json_map_set(json_ensure_object(document, "pairs"), identity->string,
                     json_dup(controller_key_pair(r->c, identity->string, NULL)));
    cJSON_ArrayForEach (policy, r->gateway.backend_tls) {
        add_policy(r, document, policy, NULL, secured);
        cJSON_ArrayForEach (identity, r->gateway.identities)
            add_policy(r, document, policy, identity->string, secured);
    }
}

/* --- Ingresses --- */

static void add_ingress_backend(const struct round *r, cJSON *document, const struct ingress *i,
                                const char *backend, cJSON *secured)
{
    cleanup_free char *name = mem_printf("%s://%s", i->key, backend);
    if (json_get(secured, name))
        return;
    cJSON *endpoints = cJSON_AddArrayToObject(secured, name),
          *pods = round_copy_endpoints(r, backend);
    json_map_set(json_ensure_object(document, "endpoints"), backend, pods);
    bool is_grpc = same_text(json_str_or(i->settings.document, "backend-protocol", ""), "GRPCS");
    for (const cJSON *pod = pods->child; pod; pod = pod->next) {
        cJSON *entry = cJSON_CreateObject();
        json_set_str(entry, "backend", backend);
        json_set_str(entry, "alpn", is_grpc ? "h2" : NULL);
        json_set(entry, "endpoint", json_dup(pod));
        json_set(entry, "tls", ingress_backend_tls(i, backend));
        add_socket(r, document, entry, "", endpoints);
    }
}

static void add_location(const struct round *r, cJSON *document, const cJSON *location,
                         cJSON *secured)
{
    const struct ingress *i = r->ingresses[json_int(location, "of", 1) - 1];
    const cJSON *canary;
    if (!ingress_setting_flag(&i->settings, "relay-tls") || i->settings.closed)
        return;
    add_ingress_backend(r, document, i, json_str(location, "backend"), secured);
    cJSON_ArrayForEach (canary, json_get(location, "canaries"))
        add_ingress_backend(r, document, i, json_str(canary, "backend"), secured);
}

void round_add_backend_tls(const struct round *r, const cJSON *routes, cJSON *document,
                           cJSON *secured)
{
    const cJSON *server, *location;
    add_policies(r, document, secured);
    cJSON_ArrayForEach (server, json_get(routes, "servers"))
        cJSON_ArrayForEach (location, json_get(server, "locations"))
            add_location(r, document, location, secured);
}
