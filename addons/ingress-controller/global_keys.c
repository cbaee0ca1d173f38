/* A key of the ConfigMap is a row of the table here, the default of an annotation, or ignored. Any
 * other key may be a misspelling. After all keys are read, each problem is passed to what it must
 * close: all traffic, all Ingresses, or only those that depend on the client's address. */
#include "addons/ingress-controller/global_keys.h"
#include <fnmatch.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/ingress/annotations.h"
#include "common/json/json.h"

#define ACME_PATH "/.well-known/acme-challenge"
/* With a mistake in one of these, a load balancer or a header may be taken for the client. */
#define ADDRESS_KEYS                                                                               \
    "use-forwarded-headers,enable-real-ip,use-proxy-protocol,proxy-real-ip-cidr,forwarded-for-header"

/* An ACCESS rule here applies to Gateways too. */
static const struct setting keys[] = {
    {"add-headers", PROTECTIVE, {.kind = VALUE_REFERENCE}},
    {"annotations-risk-level", UNENFORCED, SETTING_CHOICE("High,Critical")},
    {"bind-address", UNENFORCED, SETTING_CHOICE("0.0.0.0")},
    {"block-cidrs", ACCESS, {.kind = VALUE_RANGES}},
    {"block-referers", ACCESS, {.kind = VALUE_PATTERNS}},
    {"block-user-agents", ACCESS, {.kind = VALUE_PATTERNS}},
    {"client-body-timeout", TRAFFIC, SETTING_NUMBER(1, 86400)},
    {"client-header-timeout", TRAFFIC, SETTING_NUMBER(1, 86400)},
    {"compute-full-forwarded-for", TRAFFIC, {.kind = VALUE_FLAG}},
    {"enable-owasp-modsecurity-crs", UNENFORCED, {.kind = VALUE_FLAG}},
    {"enable-real-ip", PROTECTIVE, {.kind = VALUE_FLAG}},
    {"enable-underscores-in-headers", TRAFFIC, {.kind = VALUE_FLAG}},
    {"forwarded-for-header", PROTECTIVE, {.kind = VALUE_NAME}},
    {"global-allowed-response-headers", PROTECTIVE, {.kind = VALUE_NAMES, .strict = "none"}},
    {"global-auth-snippet", UNENFORCED, {.kind = VALUE_TEXT}},
    {"gzip-level", TRAFFIC, SETTING_NUMBER(1, 9)},
    {"gzip-min-length", TRAFFIC, SETTING_NUMBER(0, 1000000000)},
    {"hide-headers", PROTECTIVE, {.kind = VALUE_NAMES}},
    {"hsts", PROTECTIVE, SETTING_FLAG_OR("true")},
    {"hsts-include-subdomains", PROTECTIVE, SETTING_FLAG_OR("true")},
    {"hsts-max-age", PROTECTIVE, {.kind = VALUE_NUMBER, .most = 10000000000, .strict = "31536000"}},
    {"hsts-preload", TRAFFIC, {.kind = VALUE_FLAG}},
    {"http-redirect-code", TRAFFIC, SETTING_CHOICE("301,302,307,308")},
    {"http-snippet", UNENFORCED, {.kind = VALUE_TEXT}},
    {"http2-max-concurrent-streams", TRAFFIC, SETTING_NUMBER(1, 100000)},
    {"keep-alive", TRAFFIC, SETTING_NUMBER(0, 86400)},
    {"keep-alive-requests", TRAFFIC, SETTING_NUMBER(1, 1000000000)},
    {"limit-conn-status-code", TRAFFIC, SETTING_NUMBER(400, 599)},
    {"limit-req-status-code", TRAFFIC, SETTING_NUMBER(400, 599)},
    {"location-snippet", UNENFORCED, {.kind = VALUE_TEXT}},
    {"no-auth-locations", TRAFFIC, {.kind = VALUE_TEXT}},
    {"no-tls-redirect-locations", TRAFFIC, {.kind = VALUE_TEXT}},
    {"proxy-real-ip-cidr", PROTECTIVE, {.kind = VALUE_RANGES}},
    {"proxy-set-headers", PROTECTIVE, {.kind = VALUE_REFERENCE}},
    {"server-snippet", UNENFORCED, {.kind = VALUE_TEXT}},
    {"server-tokens", PROTECTIVE, SETTING_FLAG_OR("false")},
    {"ssl-ciphers", PROTECTIVE, {.kind = VALUE_CIPHERS}},
    {"ssl-ecdh-curve", PROTECTIVE, {.kind = VALUE_CURVES}},
    {"ssl-protocols", PROTECTIVE, {.kind = VALUE_PROTOCOLS, .strict = "TLSv1.3"}},
    {"ssl-reject-handshake", PROTECTIVE, SETTING_FLAG_OR("true")},
    {"use-forwarded-headers", PROTECTIVE, {.kind = VALUE_FLAG}},
    {"use-gzip", TRAFFIC, {.kind = VALUE_FLAG}},
    {"use-proxy-protocol", PROTECTIVE, {.kind = VALUE_FLAG}},
};

static const char *const default_values[][2] = {
    {"hsts", "true"},
    {"hsts-include-subdomains", "true"},
    {"hsts-max-age", "31536000"},
    {"http-redirect-code", "308"},
    {"limit-conn-status-code", "503"},
    {"limit-req-status-code", "503"},
    {"no-auth-locations", ACME_PATH},
    {"no-tls-redirect-locations", ACME_PATH},
    {"proxy-real-ip-cidr", "0.0.0.0/0,::/0"},
    {"server-tokens", "false"},
    {"ssl-protocols", "TLSv1.2 TLSv1.3"},
};

/* HARMLESS, as patterns for fnmatch(). */
static const char *const ignored_keys[] = {"access-log-params",
                                           "access-log-path",
                                           "allow-backend-server-header",
                                           "allow-cross-namespace-resources",
                                           "allow-snippet-annotations",
                                           "annotation-value-word-blocklist",
                                           "brotli-level",
                                           "brotli-min-length",
                                           "brotli-types",
                                           "client-header-buffer-size",
                                           "debug-connections",
                                           "default-type",
                                           "disable-access-log",
                                           "disable-http-access-log",
                                           "disable-ipv6",
                                           "disable-ipv6-dns",
                                           "disable-stream-access-log",
                                           "enable-access-log-for-default-backend",
                                           "enable-aio-write",
                                           "enable-auth-access-log",
                                           "enable-brotli",
                                           "enable-global-auth",
                                           "enable-multi-accept",
                                           "enable-ocsp",
                                           "enable-serial-reloads",
                                           "enable-syslog",
                                           "error-log-level",
                                           "error-log-path",
                                           "forwarded-for-proxy-protocol-header",
                                           "forwarded-host-header",
                                           "generate-request-id",
                                           "geoip2-autoreload-in-minutes",
                                           "global-rate-limit-*",
                                           "grpc-buffer-size-kb",
                                           "gzip-disable",
                                           "gzip-types",
                                           "http-access-log-path",
                                           "http2-max-field-size",
                                           "http2-max-header-size",
                                           "http2-max-requests",
                                           "ignore-invalid-headers",
                                           "jaeger-*",
                                           "large-client-header-buffers",
                                           "limit-conn-zone-variable",
                                           "log-format-*",
                                           "lua-shared-dicts",
                                           "main-snippet",
                                           "map-hash-bucket-size",
                                           "max-worker-connections",
                                           "max-worker-open-files",
                                           "modsecurity-snippet",
                                           "nginx-status-*",
                                           "opentelemetry-config",
                                           "otel-*",
                                           "otlp-*",
                                           "proxy-add-original-uri-header",
                                           "proxy-headers-hash-*",
                                           "proxy-protocol-header-timeout",
                                           "proxy-ssl-location-only",
                                           "proxy-stream-*",
                                           "retry-non-idempotent",
                                           "reuse-port",
                                           "server-name-hash-*",
                                           "skip-access-log-urls",
                                           "ssl-buffer-size",
                                           "ssl-dh-param",
                                           "ssl-early-data",
                                           "ssl-session-*",
                                           "stream-access-log-path",
                                           "stream-snippet",
                                           "strict-validate-path-type",
                                           "syslog-*",
                                           "upstream-keepalive-*",
                                           "use-geoip",
                                           "use-geoip2",
                                           "use-http2",
                                           "variables-hash-*",
                                           "worker-*"};

static bool is_ignored(const char *key)
{
    for (size_t i = 0; i < ARRAY_LEN(ignored_keys); i++)
        if (fnmatch(ignored_keys[i], key, 0) == 0)
            return true;
    return false;
}

/* A misspelled key counts only if the right one is not there too. */
static void read_unknown(const cJSON *data, const cJSON *key, const char *label,
                         const struct setting_results *own, const struct setting_results *defaults)
{
    const struct setting *of_own = setting_find_similar(keys, ARRAY_LEN(keys), key->string),
                         *meant = of_own ? of_own : ingress_setting_of_key(key->string, true);
    if (meant)
        setting_read_unknown(json_get(data, meant->name) ? NULL : meant, label, key->valuestring,
                             of_own ? own : defaults);
    else
        setting_read_by_sound(key->string, label, key->valuestring, defaults);
}

static void read_key(const cJSON *data, const cJSON *key, const struct setting_results *own,
                     const struct setting_results *defaults)
{
    const struct setting *of_own = setting_find(keys, ARRAY_LEN(keys), key->string),
                         *known = of_own ? of_own : ingress_setting_of_key(key->string, false);
    cleanup_free char *label = mem_printf("ConfigMap key %.100s", key->string);
    if (is_ignored(key->string))
        buf_printf(own->warnings, "%s is ignored, which is harmless\n", label);
    else if (known)
        setting_read(known, label, key->valuestring, of_own ? own : defaults);
    else
        read_unknown(data, key, label, own, defaults);
}

/* Returns whether the problem closes everything. */
static bool assign_problem(const cJSON *problem, const struct setting_results *own,
                           const struct setting_results *defaults)
{
    const char *name = problem->string, *message = problem->valuestring;
    if (same_text(name, "ssl-ciphers")) { /* which apply only to older versions */
        buf_printf(own->warnings, "%s; only TLS 1.3 is accepted\n", message);
        setting_read(setting_find(keys, ARRAY_LEN(keys), "ssl-protocols"), "", "TLSv1.3", own);
    } else if (one_of(name, ADDRESS_KEYS)) {
        if (one_of(name, "proxy-real-ip-cidr,forwarded-for-header"))
            json_remove(own->values, "proxy-real-ip-cidr"); /* nobody is trusted */
        json_map_set_str(defaults->problems, INGRESS_CLIENT_ADDRESS, message);
        return json_get(own->values, "block-cidrs") != NULL;
    } else {
        json_map_set_str(defaults->problems, name, message);
    }
    return setting_find(keys, ARRAY_LEN(keys), name)->meaning == ACCESS;
}

void global_keys_read(const cJSON *data, const struct setting_results *own,
                      const struct setting_results *defaults)
{
    const cJSON *key, *problem;
    for (size_t i = 0; i < ARRAY_LEN(default_values); i++)
        setting_read(setting_find(keys, ARRAY_LEN(keys), default_values[i][0]), "",
                     default_values[i][1], own);
    cleanup_json cJSON *problems = cJSON_CreateObject();
    const struct setting_results first = {own->values, problems, own->warnings};
    cJSON_ArrayForEach (key, data)
        if (key->string && cJSON_IsString(key))
            read_key(data, key, &first, defaults);
    cJSON_ArrayForEach (problem, problems) {
        if (!assign_problem(problem, own, defaults))
            continue;
        json_map_set_str(own->problems, problem->string, problem->valuestring);
        json_map_set_str(defaults->problems, problem->string, problem->valuestring);
    }
}
