/* Filters of an HTTPRoute's rule, or of one of its backends, checked and turned into data for
 * nginx' Lua; references to backends are resolved here too. An invalid or unknown filter spoils the
 * whole rule. A reference that cannot be resolved does not: the condition ResolvedRefs reports
 * it. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/ingress/annotation_values.h"
#include "common/ingress/http_rule_internal.h"
#include "common/ingress/ingress.h"

enum { TEXT_MAX = 8192 };

bool http_rule_refuse(struct error **err, const char *what, const char *value)
{
    error_setf(err, "%s \"%.200s\" is not supported", what, value);
    return false;
}

/* RFC 9110 section 5.6.2. */
bool http_token_valid(const char *s)
{
    size_t n = strlen(s);
    if (n == 0 || n > 256)
        return false;
    for (size_t i = 0; i < n; i++)
        if (s[i] <= ' ' || s[i] > '~' || strchr("\"(),/:;<=>?@[\\]{}", s[i]))
            return false;
    return true;
}

bool http_text_valid(const char *s)
{
    size_t n = strlen(s);
    for (size_t i = 0; i < n; i++)
        if (s[i] < ' ' || s[i] > '~')
            return false;
    return n <= TEXT_MAX;
}

/* Headers that frame a message, or a connection: whoever could change them could smuggle a request
 * into another's connection. */
static bool framing(const char *name)
{
    static const char *const names[] = {
        "connection",        "content-length", "keep-alive", "proxy-connection", "te", "trailer",
        "transfer-encoding", "upgrade",        "expect"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (!strcasecmp(name, names[i]))
            return true;
    return false;
}

bool http_header_settable(const char *name, const char *value)
{
    return http_token_valid(name) && !framing(name) && http_text_valid(value);
}

static cJSON *read_modifier(const cJSON *filter, struct error **err)
{
    static const char *const kinds[] = {"set", "add"};
    cleanup_json cJSON *out = cJSON_CreateObject();
    const cJSON *e;
    for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
        cJSON *list = cJSON_AddArrayToObject(out, kinds[k]);
        cJSON_ArrayForEach (e, json_get(filter, kinds[k])) {
            const char *name = json_str_or(e, "name", ""), *value = json_str_or(e, "value", "");
            if (!http_token_valid(name) || framing(name) || !http_text_valid(value)) {
                http_rule_refuse(err, "changing a header", name);
                return NULL;
            }
            cJSON *pair = cJSON_CreateArray();
            cJSON_AddItemToArray(pair, cJSON_CreateString(name));
            cJSON_AddItemToArray(pair, cJSON_CreateString(value));
            cJSON_AddItemToArray(list, pair);
        }
    }
    cJSON *list = cJSON_AddArrayToObject(out, "remove");
    cJSON_ArrayForEach (e, json_get(filter, "remove")) {
        if (!cJSON_IsString(e) || !http_token_valid(e->valuestring) || framing(e->valuestring)) {
            http_rule_refuse(err, "removing a header", cJSON_IsString(e) ? e->valuestring : "");
            return NULL;
        }
        cJSON_AddItemToArray(list, cJSON_CreateString(e->valuestring));
    }
    return json_dup(out);
}

/* hostname and path of a redirect or a rewrite. */
static bool read_target(const cJSON *filter, const cJSON *matches, cJSON *out, struct error **err)
{
    const char *host = json_str(filter, "hostname"), *type = json_str(filter, "path.type");
    if (host && (!*host || *host == '*' || !ingress_host_valid(host)))
        return http_rule_refuse(err, "a hostname", host);
    json_map_set_str(out, "host", host);
    if (!type)
        return true;
    bool full = !strcmp(type, "ReplaceFullPath");
    const char *value =
        json_str_or(filter, full ? "path.replaceFullPath" : "path.replacePrefixMatch", "");
    if (!full && strcmp(type, "ReplacePrefixMatch") != 0)
        return http_rule_refuse(err, "a path modifier", type);
    if (*value && !ingress_path_valid(value))
        return http_rule_refuse(err, "a path", value);
    const cJSON *m;
    cJSON_ArrayForEach (m, matches)
        if (!full && strcmp(json_str_or(m, "type", ""), "prefix") != 0) {
            error_setf(err, "ReplacePrefixMatch needs matches of type PathPrefix");
            return false;
        }
    json_map_set_str(out, full ? "full" : "prefix", full && !*value ? "/" : value);
    return true;
}

static bool read_redirect(const cJSON *filter, const cJSON *matches, cJSON *out, struct error **err)
{
    const char *scheme = json_str(filter, "scheme");
    int64_t port = json_int(filter, "port", 0), status = json_int(filter, "statusCode", 302);
    if (scheme && strcmp(scheme, "http") != 0 && strcmp(scheme, "https") != 0)
        return http_rule_refuse(err, "a scheme", scheme);
    if (port < 0 || port > 65535 ||
        (status != 301 && status != 302 && status != 303 && status != 307 && status != 308)) {
        error_setf(err, "a redirect with port %lld and status %lld is not supported",
                   (long long)port, (long long)status);
        return false;
    }
    json_map_set_str(out, "scheme", scheme);
    if (port)
        json_set_int(out, "port", port);
    json_set_int(out, "status", status);
    return read_target(filter, matches, out, err);
}

char *http_rule_backend(const cJSON *ref, const char *ns, const struct http_rule_lookup *lookup,
                        struct http_rule *out, struct error **err)
{
    const char *group = json_str_or(ref, "group", ""), *kind = json_str_or(ref, "kind", "Service"),
               *to = json_str_or(ref, "namespace", ns), *name = json_str_or(ref, "name", ""),
               *reason = NULL;
    int64_t port = json_int(ref, "port", 0);
    cleanup_error struct error *why = NULL;
    bool h2c = false;
    if (*group || strcmp(kind, "Service") != 0) {
        reason = "InvalidKind";
        error_setf(&why, "a backend of kind %.100s%s%.253s is not supported", kind,
                   *group ? "." : "", group);
    } else if (!ingress_name_valid(name) || !ingress_name_valid(to) || port < 1 || port > 65535) {
        error_setf(err, "a backend needs the name of a Service and a port");
        return NULL;
    } else if (lookup->service(lookup->ctx, ns, to, name, (int)port, &h2c, &reason, &why)) {
        char *key = mem_printf("%s/%s/%d", to, name, (int)port);
        if (h2c)
            json_map_set(json_ensure_object(out->document, "h2c"), key, cJSON_CreateTrue());
        return key;
    }
    if (!out->unresolved) {
        out->unresolved = reason;
        out->unresolved_why = why;
        why = NULL;
    }
    return mem_strdup("");
}

static bool read_mirror(const cJSON *filter, const char *ns, const struct http_rule_lookup *lookup,
                        cJSON *to, struct http_rule *out, struct error **err)
{
    cleanup_free char *key =
        http_rule_backend(json_get(filter, "backendRef"), ns, lookup, out, err);
    int64_t numerator = json_int(filter, "fraction.numerator", json_int(filter, "percent", 100)),
            denominator = json_int(filter, "fraction.denominator", 100);
    cJSON *mirrors = json_ensure_array(to, "mirrors");
    if (!key)
        return false;
    if (numerator < 0 || denominator < 1 || numerator > denominator) {
        error_setf(err, "a mirror's share must be between 0 and 1");
        return false;
    }
    if (cJSON_GetArraySize(mirrors) == HTTP_MIRRORS_MAX) {
        error_setf(err, "requests can be mirrored to %d backends", HTTP_MIRRORS_MAX);
        return false;
    }
    if (!*key)
        return true; /* told by ResolvedRefs; what is mirrored needs no answer */
    cJSON *mirror = cJSON_CreateObject();
    json_map_set_str(mirror, "backend", key);
    cJSON_AddNumberToObject(mirror, "share", (double)numerator / (double)denominator);
    cJSON_AddItemToArray(mirrors, mirror);
    return true;
}

/* The members of a list of names as one text, "GET, PUT"; NULL without any. *all: "*" is among
 * them. */
static bool read_names(const cJSON *list, cJSON *to, const char *key, const char *all,
                       struct error **err)
{
    cleanup_buf struct buf text = {0};
    const cJSON *e;
    cJSON_ArrayForEach (e, list) {
        const char *name = cJSON_IsString(e) ? e->valuestring : "";
        if (!http_token_valid(name))
            return http_rule_refuse(err, "CORS with the name", name);
        if (!strcmp(name, "*")) {
            json_set_bool(to, all, true);
            if (json_bool(to, "credentials", false))
                continue; /* a browser would take it for a name */
        }
        buf_printf(&text, "%s%s", text.len ? ", " : "", name);
    }
    json_map_set_str(to, key, text.len ? text.data : NULL);
    return true;
}

/* As a browser writes it (RFC 6454 section 6.2). The caller frees the result. */
static char *without_default_port(const char *origin)
{
    const char *port = strrchr(origin, ':');
    bool is_default = port && !strcmp(port, strncasecmp(origin, "https:", 6) ? ":80" : ":443");
    return mem_strndup(origin, is_default ? (size_t)(port - origin) : strlen(origin));
}

static bool read_cors(const cJSON *filter, cJSON *out, struct error **err)
{
    cJSON *origins = cJSON_AddArrayToObject(out, "origins");
    const cJSON *e;
    int64_t age = json_int(filter, "maxAge", 5);
    cJSON_ArrayForEach (e, json_get(filter, "allowOrigins")) {
        const char *origin = cJSON_IsString(e) ? e->valuestring : "";
        if (!*origin || !http_text_valid(origin) || strchr(origin, ' ') ||
            !ingress_origin_wildcard_valid(origin))
            return http_rule_refuse(err, "an origin", origin);
        cleanup_free char *usual = without_default_port(origin);
        json_append_str(origins, usual);
    }
    if (age < 1 || age > INT32_MAX) {
        error_setf(err, "maxAge must be at least 1");
        return false;
    }
    json_set_int(out, "age", age);
    json_set_bool(out, "credentials", json_bool(filter, "allowCredentials", false));
    return read_names(json_get(filter, "allowMethods"), out, "methods", "any-method", err) &&
           read_names(json_get(filter, "allowHeaders"), out, "headers", "any-header", err) &&
           read_names(json_get(filter, "exposeHeaders"), out, "exposed", "any-exposed", err);
}

static bool read_filter(const cJSON *filter, const char *ns, const struct http_rule_lookup *lookup,
                        cJSON *to, struct http_rule *out, struct error **err)
{
    static const struct {
        const char *type, *field, *key;
    } known[] = {{"RequestHeaderModifier", "requestHeaderModifier", "request"},
                 {"ResponseHeaderModifier", "responseHeaderModifier", "response"},
                 {"RequestRedirect", "requestRedirect", "redirect"},
                 {"URLRewrite", "urlRewrite", "rewrite"},
                 {"CORS", "cors", "cors"},
                 {"RequestMirror", "requestMirror", "mirror"}};
    const char *type = json_str_or(filter, "type", "");
    if (!strcmp(type, "ExtensionRef")) {
        /* Must not be passed over: whoever comes by this rule gets an error. */
        json_set_bool(to, "broken", true);
        if (!out->unresolved) {
            out->unresolved = "InvalidKind";
            error_setf(&out->unresolved_why, "filters of type ExtensionRef are not supported");
        }
        return true;
    }
    size_t i = 0;
    while (i < ARRAY_LEN(known) && strcmp(type, known[i].type) != 0)
        i++;
    if (i == ARRAY_LEN(known))
        return http_rule_refuse(err, "a filter of type", type);
    const cJSON *f = json_get(filter, known[i].field);
    if (!f || json_get(to, known[i].key)) {
        error_setf(err, "there is one filter of type %s, with its field", type);
        return false;
    }
    if (i == 5)
        return read_mirror(f, ns, lookup, to, out, err);
    cJSON *value = i < 2 ? read_modifier(f, err) : cJSON_CreateObject();
    if (!value)
        return false;
    json_map_set(to, known[i].key, value);
    return i == 2   ? read_redirect(f, out->matches, value, err)
           : i == 3 ? read_target(f, out->matches, value, err)
           : i == 4 ? read_cors(f, value, err)
                    : true;
}

bool http_filters_read(const cJSON *filters, const char *ns, const struct http_rule_lookup *lookup,
                       cJSON *to, struct http_rule *out, struct error **err)
{
    const cJSON *f;
    cJSON_ArrayForEach (f, filters) {
        if (!read_filter(f, ns, lookup, to, out, err))
            return false;
    }
    if (json_get(to, "redirect") && json_get(to, "rewrite")) {
        error_setf(err, "filters cannot both redirect and rewrite");
        return false;
    }
    return true;
}
