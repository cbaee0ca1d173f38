/* An Ingress' annotations, laid over the ConfigMap's defaults. One table has all annotations of
 * ingress-nginx but the snippets: which values each may have, and whether it protects something
 * (see setting.h). Nobody else looks at their texts. What is understood goes on to nginx' Lua as
 * data. */
#include "common/ingress/annotations.h"
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/text_match.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/spelling.h"
#include "common/base/text.h"
#include "common/ingress/setting.h"

#define DOMAIN "nginx.ingress.kubernetes.io"
#define PREFIX DOMAIN "/"
#define METHODS "GET,HEAD,POST,PUT,PATCH,DELETE,CONNECT,OPTIONS,TRACE"
#define ALLOWLISTS "allowlist-source-range,whitelist-source-range"

static const struct setting annotations[] = {
    {"affinity", TRAFFIC, SETTING_CHOICE("cookie")},
    {"affinity-canary-behavior", TRAFFIC, SETTING_CHOICE("sticky,legacy")},
    {"affinity-mode", HARMLESS, SETTING_CHOICE("persistent")},
    {"allowlist-source-range", ACCESS, {.kind = VALUE_RANGES}},
    {"app-root", TRAFFIC, {.kind = VALUE_PATH}},
    {"auth-always-set-cookie", TRAFFIC, {.kind = VALUE_FLAG}},
    {"auth-cache-duration", HARMLESS, {.kind = VALUE_TEXT}},
    {"auth-cache-key", HARMLESS, {.kind = VALUE_TEXT}},
    {"auth-keepalive", HARMLESS, {.kind = VALUE_TEXT}},
    {"auth-keepalive-requests", HARMLESS, {.kind = VALUE_TEXT}},
    {"auth-keepalive-share-vars", HARMLESS, {.kind = VALUE_TEXT}},
    {"auth-keepalive-timeout", HARMLESS, {.kind = VALUE_TEXT}},
    {"auth-method", PROTECTIVE, SETTING_CHOICE(METHODS)},
    {"auth-proxy-set-headers", PROTECTIVE, {.kind = VALUE_REFERENCE}},
    {"auth-realm", TRAFFIC, {.kind = VALUE_TEXT}},
    {"auth-request-redirect", TRAFFIC, {.kind = VALUE_TEXT}},
    {"auth-response-headers", PROTECTIVE, {.kind = VALUE_NAMES}},
    {"auth-secret", ACCESS, {.kind = VALUE_TEXT}},
    {"auth-secret-type", PROTECTIVE, SETTING_CHOICE("auth-file,auth-map")},
    {"auth-signin", TRAFFIC, {.kind = VALUE_TARGET}},
    {"auth-signin-redirect-param", TRAFFIC, {.kind = VALUE_NAME}},
    {"auth-tls-error-page", TRAFFIC, {.kind = VALUE_TARGET}},
    {"auth-tls-match-cn", ACCESS, {.kind = VALUE_REGEX}},
    {"auth-tls-pass-certificate-to-upstream", TRAFFIC, {.kind = VALUE_FLAG}},
    {"auth-tls-secret", ACCESS, {.kind = VALUE_TEXT}},
    {"auth-tls-verify-client", PROTECTIVE,
     {.kind = VALUE_CHOICE, .choices = "on,off,optional,optional_no_ca", .strict = "on"}},
    {"auth-tls-verify-depth", PROTECTIVE,
     {.kind = VALUE_NUMBER, .least = 1, .most = 100, .strict = "1"}},
    {"auth-type", ACCESS, SETTING_CHOICE("basic")},
    {"auth-url", ACCESS, {.kind = VALUE_URL}},
    {"backend-protocol", PROTECTIVE, SETTING_CHOICE("HTTP,HTTPS,GRPC,GRPCS,AUTO_HTTP")},
    {"canary", ROUTE, {.kind = VALUE_FLAG}},
    {"canary-by-cookie", TRAFFIC, {.kind = VALUE_NAME}},
    {"canary-by-header", TRAFFIC, {.kind = VALUE_NAME}},
    {"canary-by-header-pattern", PROTECTIVE, {.kind = VALUE_REGEX}},
    {"canary-by-header-value", PROTECTIVE, {.kind = VALUE_TEXT}},
    {"canary-weight", TRAFFIC, SETTING_NUMBER(0, 1000000)},
    {"canary-weight-total", PROTECTIVE, SETTING_NUMBER(1, 1000000)},
    {"client-body-buffer-size", HARMLESS, {.kind = VALUE_SIZE}},
    {"connection-proxy-header", TRAFFIC, {.kind = VALUE_TEXT}},
    {"cors-allow-credentials", PROTECTIVE, SETTING_FLAG_OR("false")},
    {"cors-allow-headers", PROTECTIVE, {.kind = VALUE_TEXT, .strict = "Accept"}},
    {"cors-allow-methods", PROTECTIVE, {.kind = VALUE_TEXT, .strict = "GET"}},
    {"cors-allow-origin", PROTECTIVE, {.kind = VALUE_ORIGINS}},
    {"cors-expose-headers", TRAFFIC, {.kind = VALUE_TEXT}},
    {"cors-max-age", TRAFFIC, SETTING_NUMBER(0, 1000000000)},
    {"custom-headers", PROTECTIVE, {.kind = VALUE_REFERENCE}},
    {"custom-http-errors", TRAFFIC, {.kind = VALUE_CODES}},
    {"default-backend", TRAFFIC, {.kind = VALUE_NAME}},
    {"denylist-source-range", ACCESS, {.kind = VALUE_RANGES}},
    {"disable-proxy-intercept-errors", TRAFFIC, {.kind = VALUE_FLAG}},
    {"enable-access-log", TRAFFIC, {.kind = VALUE_FLAG}},
    {"enable-cors", TRAFFIC, {.kind = VALUE_FLAG}},
    {"enable-global-auth", PROTECTIVE, {.kind = VALUE_FLAG}},
    {"enable-modsecurity", UNENFORCED, {.kind = VALUE_FLAG}},
    {"enable-opentelemetry", HARMLESS, {.kind = VALUE_FLAG}},
    {"enable-owasp-core-rules", UNENFORCED, {.kind = VALUE_FLAG}},
    {"enable-rewrite-log", HARMLESS, {.kind = VALUE_FLAG}},
    {"fastcgi-index", HARMLESS, {.kind = VALUE_TEXT}},
    {"fastcgi-params-configmap", HARMLESS, {.kind = VALUE_TEXT}},
    {"force-ssl-redirect", PROTECTIVE, SETTING_FLAG_OR("true")},
    {"from-to-www-redirect", TRAFFIC, {.kind = VALUE_FLAG}},
    {"global-rate-limit", UNENFORCED, {.kind = VALUE_TEXT}},
    {"global-rate-limit-ignored-cidrs", HARMLESS, {.kind = VALUE_TEXT}},
    {"global-rate-limit-key", HARMLESS, {.kind = VALUE_TEXT}},
    {"global-rate-limit-window", HARMLESS, {.kind = VALUE_TEXT}},
    {"http2-push-preload", HARMLESS, {.kind = VALUE_FLAG}},
    {"limit-allowlist", TRAFFIC, {.kind = VALUE_RANGES}},
    {"limit-burst-multiplier", PROTECTIVE,
     {.kind = VALUE_NUMBER, .least = 1, .most = 10000, .strict = "1"}},
    {"limit-connections", ACCESS, SETTING_NUMBER(0, 10000000)},
    {"limit-rate", PROTECTIVE, SETTING_NUMBER(0, 10000000)},
    {"limit-rate-after", TRAFFIC, SETTING_NUMBER(0, 10000000)},
    {"limit-rpm", ACCESS, SETTING_NUMBER(0, 10000000)},
    {"limit-rps", ACCESS, SETTING_NUMBER(0, 10000000)},
    {"limit-whitelist", TRAFFIC, {.kind = VALUE_RANGES}},
    {"load-balance", HARMLESS, SETTING_CHOICE("round_robin")},
    {"mirror-host", TRAFFIC, {.kind = VALUE_TEXT}},
    {"mirror-request-body", PROTECTIVE, SETTING_FLAG_OR("false")},
    {"mirror-target", TRAFFIC, {.kind = VALUE_URL}},
    {"modsecurity-transaction-id", HARMLESS, {.kind = VALUE_TEXT}},
    {"opentelemetry-operation-name", HARMLESS, {.kind = VALUE_TEXT}},
    {"opentelemetry-trust-incoming-span", HARMLESS, {.kind = VALUE_FLAG}},
    {"permanent-redirect", PROTECTIVE, {.kind = VALUE_TARGET}},
    {"permanent-redirect-code", TRAFFIC, SETTING_NUMBER(300, 308)},
    {"preserve-trailing-slash", HARMLESS, SETTING_CHOICE("true")},
    {"proxy-body-size", PROTECTIVE, {.kind = VALUE_SIZE, .strict = "1"}},
    {"proxy-buffer-size", HARMLESS, {.kind = VALUE_SIZE}},
    {"proxy-buffering", HARMLESS, {.kind = VALUE_FLAG}},
    {"proxy-buffers-number", HARMLESS, {.kind = VALUE_TEXT}},
    {"proxy-busy-buffers-size", HARMLESS, {.kind = VALUE_SIZE}},
    {"proxy-connect-timeout", TRAFFIC, {.kind = VALUE_SECONDS}},
    {"proxy-cookie-domain", TRAFFIC, {.kind = VALUE_REPLACEMENT}},
    {"proxy-cookie-path", PROTECTIVE, {.kind = VALUE_REPLACEMENT}},
    {"proxy-http-version", HARMLESS, SETTING_CHOICE("1.1")},
    {"proxy-max-temp-file-size", HARMLESS, {.kind = VALUE_SIZE}},
    {"proxy-next-upstream", TRAFFIC, {.kind = VALUE_TEXT}},
    {"proxy-next-upstream-timeout", TRAFFIC, SETTING_NUMBER(0, 86400)},
    {"proxy-next-upstream-tries", TRAFFIC, SETTING_NUMBER(0, 1000)},
    {"proxy-read-timeout", TRAFFIC, {.kind = VALUE_SECONDS}},
    {"proxy-redirect-from", TRAFFIC, {.kind = VALUE_PATTERN}},
    {"proxy-redirect-to", TRAFFIC, {.kind = VALUE_TEXT}},
    {"proxy-request-buffering", TRAFFIC, {.kind = VALUE_FLAG}},
    {"proxy-send-timeout", TRAFFIC, {.kind = VALUE_SECONDS}},
    {"proxy-ssl-ciphers", PROTECTIVE, {.kind = VALUE_CIPHERS}},
    {"proxy-ssl-name", PROTECTIVE, {.kind = VALUE_TEXT}},
    {"proxy-ssl-protocols", PROTECTIVE, {.kind = VALUE_PROTOCOLS}},
    {"proxy-ssl-secret", PROTECTIVE, {.kind = VALUE_REFERENCE}},
    {"proxy-ssl-server-name", TRAFFIC, {.kind = VALUE_FLAG}},
    {"proxy-ssl-verify", ACCESS, {.kind = VALUE_FLAG}},
    {"proxy-ssl-verify-depth", PROTECTIVE, SETTING_NUMBER(0, 100)},
    {"relative-redirects", HARMLESS, {.kind = VALUE_TEXT}},
    {"rewrite-target", ROUTE, {.kind = VALUE_REWRITE}},
    {"satisfy", PROTECTIVE, SETTING_CHOICE("all,any")},
    {"server-alias", TRAFFIC, {.kind = VALUE_TEXT}},
    {"service-upstream", HARMLESS, {.kind = VALUE_FLAG}},
    {"session-cookie-change-on-failure", TRAFFIC, {.kind = VALUE_FLAG}},
    {"session-cookie-conditional-samesite-none", HARMLESS, {.kind = VALUE_FLAG}},
    {"session-cookie-domain", TRAFFIC, {.kind = VALUE_TEXT}},
    {"session-cookie-expires", TRAFFIC, SETTING_NUMBER(0, 10000000000)},
    {"session-cookie-max-age", TRAFFIC, SETTING_NUMBER(0, 10000000000)},
    {"session-cookie-name", TRAFFIC, {.kind = VALUE_NAME}},
    {"session-cookie-path", TRAFFIC, {.kind = VALUE_PATH}},
    {"session-cookie-samesite", PROTECTIVE,
     {.kind = VALUE_CHOICE, .choices = "None,Lax,Strict", .strict = "Strict"}},
    {"session-cookie-secure", PROTECTIVE, SETTING_FLAG_OR("true")},
    {"ssl-ciphers", PROTECTIVE, {.kind = VALUE_CIPHERS}},
    {"ssl-passthrough", PROTECTIVE, {.kind = VALUE_FLAG}},
    {"ssl-prefer-server-ciphers", HARMLESS, {.kind = VALUE_TEXT}},
    {"ssl-protocols", UNENFORCED, SETTING_CHOICE("TLSv1.2 TLSv1.3,TLSv1.3 TLSv1.2")},
    {"ssl-redirect", PROTECTIVE, SETTING_FLAG_OR("true")},
    {"temporal-redirect", PROTECTIVE, {.kind = VALUE_TARGET}},
    {"temporal-redirect-code", TRAFFIC, SETTING_NUMBER(300, 308)},
    {"upstream-hash-by", TRAFFIC, {.kind = VALUE_TEXT}},
    {"upstream-hash-by-subset", TRAFFIC, {.kind = VALUE_FLAG}},
    {"upstream-hash-by-subset-size", TRAFFIC, SETTING_NUMBER(1, 1000)},
    {"upstream-vhost", TRAFFIC, {.kind = VALUE_TEXT}},
    {"use-port-in-redirects", HARMLESS, {.kind = VALUE_FLAG}},
    {"use-regex", ROUTE, {.kind = VALUE_FLAG}},
    {"whitelist-source-range", ACCESS, {.kind = VALUE_RANGES}},
    {"x-forwarded-prefix", TRAFFIC, {.kind = VALUE_TEXT}},
};

/* Settings that say more about another one, by the start of their names. An invalid one closes
 * nothing without the other. But some show that protection was wanted, and close if they are alone. */
static const struct {
    const char *start, *needs;
    bool closes_alone;
} details[] = {
    {"auth-tls-verify-client", "auth-tls-secret", true},
    {"auth-tls-match-cn", "auth-tls-secret", true},
    {"auth-tls-", "auth-tls-secret", false},
    {"auth-secret-type", "auth-type", false},
    {"auth-secret", "auth-type", true},
    {"auth-type", "auth-secret", true},
    {"auth-signin-", "auth-url", false},
    {"auth-signin", "auth-url", true},
    {"auth-method", "auth-url", false},
    {"auth-proxy-set-headers", "auth-url", false},
    {"auth-response-headers", "auth-url", false},
    {"canary-", "canary", false},
};

static const struct setting *find_annotation(const char *name)
{
    return setting_find(annotations, ARRAY_LEN(annotations), name);
}

void ingress_settings_close(struct ingress_settings *s, const char *why)
{
    if (!s->closed)
        s->closed = mem_strdup(why);
}

/* Each "$" of a rewrite's target must begin one of $1 to $9, which sets found, or a variable. */
static bool variables_valid(const char *target, bool *found)
{
    for (const char *c = strchr(target, '$'); c; c = strchr(c + 1, '$')) {
        if (c[1] >= '1' && c[1] <= '9')
            *found = true;
        else if (!isalpha((unsigned char)c[1]) && c[1] != '{')
            return false;
    }
    return true;
}

static bool ingress_setting_is_on(const struct ingress_settings *s, const char *name)
{
    const cJSON *value = json_get(s->document, name);
    return value && !cJSON_IsFalse(value) && !(cJSON_IsNumber(value) && !json_number_int(value));
}

/* Charts write empty values for "none". But an empty list of who is allowed must not allow all. */
static void read_empty(const struct setting *s, const char *label, const struct setting_results *to)
{
    if (one_of(s->name, ALLOWLISTS) || s->form.kind == VALUE_ORIGINS)
        setting_fail(s, label, "is empty", to);
    else if (s->meaning == ACCESS)
        buf_printf(to->warnings, "%s is empty and has no effect\n", label);
}

/* --- names that are not ours --- */

static bool has_own(const cJSON *all, const char *name)
{
    cleanup_free char *key = mem_printf(PREFIX "%s", name);
    const char *text = json_map_str(all, key);
    return text && !text_is_blank(text);
}

static bool has_own_allowlist(const cJSON *all)
{
    return has_own(all, "allowlist-source-range") || has_own(all, "whitelist-source-range");
}

/* Charts often have the same annotation for several controllers, so a key counts as a mistake only
 * if the Ingress lacks the one that it resembles. Of other ingress controllers' annotations, only
 * the access rules count. */
static void read_unknown(const cJSON *all, const cJSON *a, const struct setting_results *to)
{
    const char *key = a->string, *last = strrchr(key, strchr(key, '/') ? '/' : '.');
    const char *name = last ? last + 1 : key;
    cleanup_free char *domain = mem_strndup(key, last ? (size_t)(last - key) : 0),
                      *label = mem_printf("annotation %.160s", key);
    bool is_near = spelling_distance(domain, DOMAIN) <= 3 ||
                   one_of(domain, "ingress.kubernetes.io,nginx.ingress.k8s.io,nginx.kubernetes.io,"
                                  "ingress.nginx.kubernetes.io,ingress-nginx.kubernetes.io");
    if (!is_near && *domain && !strstr(domain, "ingress") && !strstr(domain, "nginx") &&
        !strstr(domain, "haproxy"))
        return;
    const struct setting *meant = setting_find_similar(annotations, ARRAY_LEN(annotations), name);
    if (meant && (one_of(meant->name, ALLOWLISTS) ? has_own_allowlist(all) : has_own(all, meant->name))) {
        if (!strcmp(domain, DOMAIN))
            setting_read_unknown(NULL, label, a->valuestring, to);
    } else if (meant && (is_near || meant->meaning == ACCESS)) {
        setting_read_unknown(meant, label, a->valuestring, to);
    } else if (is_near) {
        setting_read_by_sound(name, label, a->valuestring, to);
    }
}

/* --- settings together --- */

/* The words are those of nginx/retries.lua. */
static void check_next_upstream(const struct ingress_settings *s, struct buf *warnings)
{
    const char *text = ingress_setting_text(s, "proxy-next-upstream");
    while (text && *text) {
        cleanup_free char *word = mem_strndup(text, strcspn(text, " "));
        text += strlen(word) + strspn(text + strlen(word), " ");
        if (!one_of(word, "off,error,timeout,invalid_header,http_500,http_502,http_503,http_504,"
                          "http_403,http_404,http_429,non_idempotent"))
            buf_printf(warnings,
                       "annotation " PREFIX "proxy-next-upstream: \"%.50s\" has no effect\n", word);
    }
}

/* nginx passes gRPC on by a module of its own, without buffering, mirrors or a second turn. */
static void check_grpc(const struct ingress_settings *s, struct buf *warnings)
{
    static const char *const names[] = {"custom-http-errors", "limit-rate", "mirror-target"};
    if (!one_of(json_str_or(s->document, "backend-protocol", ""), "GRPC,GRPCS"))
        return;
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (ingress_setting_is_on(s, names[i]))
            buf_printf(warnings, "annotation " PREFIX "%s has no effect with gRPC\n", names[i]);
}

static void check_detail(struct ingress_settings *s, const cJSON *all, const char *name,
                         struct buf *warnings)
{
    size_t i = 0;
    while (i < ARRAY_LEN(details) && !text_after(name, details[i].start))
        i++;
    if (i == ARRAY_LEN(details) || json_get(s->document, details[i].needs) ||
        json_get(s->problems, details[i].needs))
        return;
    cleanup_free char *key = mem_printf(PREFIX "%s", name),
                      *lack = mem_printf("annotation %s needs " PREFIX "%s", key, details[i].needs);
    const char *own = json_map_str(all, key), *problem = json_map_str(s->problems, name);
    bool is_wanted = own ? !setting_is_off(own)
                         : problem || (!strcmp(name, "auth-type") && json_get(s->document, name));
    if (details[i].closes_alone && is_wanted) {
        if (!problem)
            json_map_set_str(s->problems, name, lack);
    } else if (problem) {
        buf_printf(warnings, "%s and has no effect\n", problem);
        cJSON_DeleteItemFromObjectCaseSensitive(s->problems, name);
    }
}

const char *ingress_backend_name(const struct ingress_settings *s)
{
    const char *name = ingress_setting_text(s, "proxy-ssl-name");
    return name && !one_of(name, "$host,$http_host,$best_http_host") ? name : NULL;
}

/* See backend_tls.h. */
static void check_backend_tls(struct ingress_settings *s)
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
    else if (ingress_backend_name(s) && strchr(ingress_backend_name(s), '$'))
        ingress_settings_close(s,
                               "with proxy-ssl-verify, proxy-ssl-protocols or proxy-ssl-ciphers, "
                               "proxy-ssl-name must be a name or $host");
}

/* The relay sees the client's address, but no requests. */
static void check_passthrough(struct ingress_settings *s)
{
    for (size_t i = 0; ingress_setting_flag(s, "ssl-passthrough") && i < ARRAY_LEN(annotations); i++) {
        const struct setting *a = &annotations[i];
        if (a->meaning != ACCESS || a->form.kind == VALUE_RANGES || !ingress_setting_is_on(s, a->name) ||
            (text_after(a->name, "auth-tls-") &&
             !strcmp(json_str_or(s->document, "auth-tls-verify-client", ""), "off")))
            continue;
        cleanup_free char *why = mem_printf("%s cannot be enforced with ssl-passthrough", a->name);
        ingress_settings_close(s, why);
    }
}

/* What only makes sense together, or is more than there is. */
static void check_together(struct ingress_settings *s, const cJSON *all, struct buf *warnings)
{
    if (ingress_setting_flag(s, "use-regex"))
        s->use_regex = true;
    if (ingress_setting_text(s, "mirror-host") && !ingress_setting_text(s, "mirror-target"))
        buf_adds(warnings, "annotation " PREFIX "mirror-host has no effect without " PREFIX
                           "mirror-target\n");
    if (ingress_setting_text(s, "mirror-target") && !json_bool(s->document, "mirror-request-body", true)) {
        buf_adds(warnings, "requests cannot be mirrored without their bodies, and are not mirrored\n");
        json_remove(s->document, "mirror-target");
    }
    for (size_t i = 0; i < ARRAY_LEN(annotations); i++)
        check_detail(s, all, annotations[i].name, warnings);
    if (!json_get(s->document, "allowlist-source-range") && !json_get(s->document, "whitelist-source-range") &&
        !json_get(s->document, "denylist-source-range"))
        json_remove(s->problems, INGRESS_CLIENT_ADDRESS);
    if (json_get(s->problems, "auth-tls-secret")) /* it was to protect the host's other paths too */
        json_set_str(s->document, "auth-tls-secret", "/invalid");
    if (s->problems->child)
        ingress_settings_close(s, s->problems->child->valuestring);
    check_passthrough(s);
    check_backend_tls(s);
    check_next_upstream(s, warnings);
    check_grpc(s, warnings);
}

/* The defaults, and their problems, that an Ingress does not replace. */
static cJSON *inherit(const cJSON *defaults, const cJSON *all)
{
    /* The global auth-url stands back where an Ingress has one of its own or does without. */
    const char *global = json_map_str(all, PREFIX "enable-global-auth");
    cleanup_json cJSON *wanted =
        global ? annotation_value(&(struct value_form){.kind = VALUE_FLAG}, global) : NULL;
    bool has_global_auth = !has_own(all, "auth-url") && !cJSON_IsFalse(wanted);
    cJSON *kept = cJSON_CreateObject();
    const cJSON *d;
    cJSON_ArrayForEach(d, defaults)
    {
        const char *name = d->string;
        bool is_external_auth = text_after(name, "global-auth-") ||
                                (text_after(name, "auth-") && !text_after(name, "auth-tls-") &&
                                 !one_of(name, "auth-type,auth-secret,auth-secret-type,auth-realm"));
        if ((has_global_auth || !is_external_auth) && !(one_of(name, ALLOWLISTS) && has_own_allowlist(all)))
            cJSON_AddItemToObject(kept, name, json_dup(d));
    }
    return kept;
}

/* The first reason for which the Ingress is refused, or NULL. The caller frees it. */
static char *find_refusal(struct ingress_settings *s, const cJSON *all)
{
    const char *target = ingress_setting_text(s, "rewrite-target");
    const cJSON *a;
    cJSON_ArrayForEach(a, all)
    {
        if (a->string && text_after(a->string, PREFIX) && text_ends_with(a->string, "-snippet")) {
            s->protects = true;
            return mem_printf("annotation %.130s: configuration in annotations is not allowed", a->string);
        }
    }
    cJSON_ArrayForEach(a, s->problems)
    {
        const struct setting *known = find_annotation(a->string);
        if (known && known->meaning == ROUTE)
            return mem_strdup(a->valuestring);
    }
    if (target && !variables_valid(target, &s->use_regex))
        return mem_printf("annotation " PREFIX "rewrite-target: \"%.100s\" is not a path with $1 to $9 or "
                          "a variable's name after each $", target);
    return NULL;
}

static bool has_protection(const struct ingress_settings *s)
{
    const cJSON *problem;
    cJSON_ArrayForEach(problem, s->problems)
    {
        const struct setting *known = find_annotation(problem->string);
        if (!known || known->meaning != ROUTE)
            return true;
    }
    for (size_t i = 0; i < ARRAY_LEN(annotations); i++)
        if (annotations[i].meaning == ACCESS && ingress_setting_is_on(s, annotations[i].name))
            return true;
    return false;
}

bool ingress_settings_read(const cJSON *ingress, const struct ingress_settings *defaults,
                           struct ingress_settings *out, struct buf *warnings, struct error **err)
{
    const cJSON *all = json_path(ingress, "metadata.annotations"), *a;
    *out = (struct ingress_settings){.document = inherit(defaults ? defaults->document : NULL, all),
                                     .problems = inherit(defaults ? defaults->problems : NULL, all)};
    const struct setting_results to = {out->document, out->problems, warnings};
    cJSON_ArrayForEach(a, all)
    {
        if (!a->string || !cJSON_IsString(a))
            continue;
        const char *name = text_after(a->string, PREFIX);
        const struct setting *known = name ? find_annotation(name) : NULL;
        cleanup_free char *label = known ? mem_printf("annotation %s", a->string) : NULL;
        if (known && text_is_blank(a->valuestring))
            read_empty(known, label, &to);
        else if (known)
            setting_read(known, label, a->valuestring, &to);
        else
            read_unknown(all, a, &to);
    }
    check_together(out, all, warnings);
    out->protects = has_protection(out);
    cleanup_free char *refusal = find_refusal(out, all);
    if (refusal)
        error_setf(err, "%s", refusal);
    return !refusal;
}

/* The ConfigMap has "global-auth-url" and so on for what annotations call "auth-url". */
const struct setting *ingress_setting_of_key(const char *key, bool similar)
{
    size_t start = strcspn(key, "-_");
    cleanup_free char *first_word = mem_strndup(key, start);
    bool is_global = similar ? key[start] && spelling_distance(first_word, "global") <= 2
                             : text_after(key, "global-auth-") != NULL;
    const char *name = is_global ? key + start + 1 : key;
    return similar ? setting_find_similar(annotations, ARRAY_LEN(annotations), name)
                   : find_annotation(name);
}

const char *ingress_settings_lacking(const struct ingress_settings *s, const cJSON *other)
{
    struct ingress_settings wanted;
    cleanup_buf struct buf warnings = {0};
    const char *lacking = NULL;
    ingress_settings_read(other, NULL, &wanted, &warnings, NULL);
    for (const struct setting *a = annotations; a < annotations + ARRAY_LEN(annotations); a++)
        if (a->meaning == ACCESS && ingress_setting_is_on(&wanted, a->name) &&
            !json_equal_at(s->document, wanted.document, a->name))
            lacking = a->name;
    ingress_settings_clear(&wanted);
    return lacking;
}

void ingress_settings_clear(struct ingress_settings *s)
{
    cJSON_Delete(s->document);
    cJSON_Delete(s->problems);
    free(s->closed);
    *s = (struct ingress_settings){0};
}

bool ingress_setting_flag(const struct ingress_settings *s, const char *name)
{
    return cJSON_IsTrue(json_get(s->document, name));
}

const char *ingress_setting_text(const struct ingress_settings *s, const char *name)
{
    return json_map_str(s->document, name);
}
