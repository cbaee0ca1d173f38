/* Reads a rule's matches, filters (http_filters.c), backends and timeouts. Matches come first,
 * because ReplacePrefixMatch is checked against them; a rule without any gets the prefix "/".
 * Regular expressions are anchored at both ends and validated here, before nginx sees them. */
#include "common/ingress/http_rule.h"
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "common/base/duration.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/ingress/ingress.h"
#include "common/ingress/annotation_values.h"
#include "common/ingress/http_rule_internal.h"

#define DURATION_MAX 86400000 /* ms: what "no timeout" means, too */

/* --- matches --- */

/* ["name", "value", is it an expression] of each; a name that was there already does not count. */
static cJSON *read_pairs(const cJSON *list, bool headers, struct error **err)
{
    cJSON *pairs = cJSON_CreateArray();
    const cJSON *e, *p;
    cJSON_ArrayForEach(e, list)
    {
        const char *name = json_str_or(e, "name", ""), *value = json_str_or(e, "value", ""),
                   *type = json_str_or(e, "type", "Exact");
        bool regex = !strcmp(type, "RegularExpression"), known = false;
        cleanup_free char *whole = regex ? mem_printf("^(?:%s)$", value) : mem_strdup(value);
        if (!regex && strcmp(type, "Exact"))
            http_rule_refuse(err, "a match of type", type);
        else if (headers ? !http_token_valid(name) : !*name || !http_text_valid(name))
            http_rule_refuse(err, headers ? "a header named" : "a query parameter named", name);
        else if (!http_text_valid(value))
            http_rule_refuse(err, "a match's value", value);
        else if (!regex || ingress_regex_valid(whole, err)) {
            cJSON_ArrayForEach(p, pairs)
            {
                const char *other = cJSON_GetArrayItem(p, 0)->valuestring;
                known = known || !(headers ? strcasecmp(other, name) : strcmp(other, name));
            }
            cJSON *pair = cJSON_CreateArray();
            cJSON_AddItemToArray(pair, cJSON_CreateString(name));
            cJSON_AddItemToArray(pair, cJSON_CreateString(whole));
            cJSON_AddItemToArray(pair, cJSON_CreateBool(regex));
            if (known)
                cJSON_Delete(pair);
            else
                cJSON_AddItemToArray(pairs, pair);
            continue;
        }
        cJSON_Delete(pairs);
        return NULL;
    }
    return pairs;
}

static bool read_path(const cJSON *match, cJSON *out, struct error **err)
{
    const char *type = json_str_or(match, "path.type", "PathPrefix"),
               *value = json_str_or(match, "path.value", "/");
    cleanup_free char *path = mem_strdup(value);
    if (!strcmp(type, "RegularExpression")) {
        free(path);
        path = mem_printf("^(?:%s)$", value);
        if (!http_text_valid(value))
            return http_rule_refuse(err, "a path", value);
        if (!ingress_regex_valid(path, err))
            return false;
        type = "regex";
    } else if (strcmp(type, "Exact") && strcmp(type, "PathPrefix")) {
        return http_rule_refuse(err, "a path of type", type);
    } else if (!ingress_path_valid(value)) {
        return http_rule_refuse(err, "a path", value);
    } else if (!strcmp(type, "Exact")) {
        type = "exact";
    } else {
        for (size_t n = strlen(path); n > 1 && path[n - 1] == '/'; n--)
            path[n - 1] = 0;
        type = "prefix";
    }
    json_map_set_str(out, "type", type);
    json_map_set_str(out, "path", path);
    json_set_int(out, "length", (int64_t)strlen(path));
    return true;
}

static bool read_match(const cJSON *match, cJSON *matches, struct error **err)
{
    cJSON *out = cJSON_CreateObject(), *pairs;
    cJSON_AddItemToArray(matches, out);
    const char *method = json_str(match, "method");
    if (!read_path(match, out, err))
        return false;
    if (method && !http_token_valid(method))
        return http_rule_refuse(err, "a method", method);
    if (method)
        json_map_set_str(out, "method", method);
    if (!(pairs = read_pairs(json_get(match, "headers"), true, err)))
        return false;
    json_map_set(out, "headers", pairs);
    if (!(pairs = read_pairs(json_get(match, "queryParams"), false, err)))
        return false;
    json_map_set(out, "query", pairs);
    return true;
}

static bool read_matches(const cJSON *rule, struct http_rule *out, struct error **err)
{
    const cJSON *m;
    out->matches = cJSON_CreateArray();
    cJSON_ArrayForEach(
        m, json_get(rule, "matches")) if (!read_match(m, out->matches, err)) return false;
    return cJSON_GetArraySize(out->matches) > 0 || read_match(NULL, out->matches, err);
}

/* --- backends, timeouts --- */

static bool read_backends(const cJSON *rule, const char *ns, const struct http_rule_lookup *lookup,
                          struct http_rule *out, struct error **err)
{
    cJSON *backends = cJSON_AddArrayToObject(out->document, "backends");
    int64_t total = 0;
    const cJSON *b;
    cJSON_ArrayForEach(b, json_get(rule, "backendRefs"))
    {
        int64_t weight = json_int(b, "weight", 1);
        if (weight < 0 || weight > 1000000) {
            error_setf(err, "a weight must be between 0 and 1000000");
            return false;
        }
        cleanup_free char *key = http_rule_backend(b, ns, lookup, out, err);
        if (!key)
            return false;
        cJSON *entry = cJSON_CreateArray();
        cJSON_AddItemToArray(backends, entry);
        cJSON_AddItemToArray(entry, cJSON_CreateString(key));
        cJSON_AddItemToArray(entry, cJSON_CreateNumber((double)weight));
        const cJSON *filters = json_get(b, "filters");
        if (cJSON_GetArraySize(filters)) {
            cJSON *own = cJSON_CreateObject();
            cJSON_AddItemToArray(entry, own);
            if (!http_filters_read(filters, ns, lookup, own, out, err))
                return false;
        }
        total += weight;
    }
    json_set_int(out->document, "total", total);
    return true;
}

bool http_rule_duration(const char *text, int64_t *ms)
{
    /* GEP-2257: at most five digits in a number, no sign or fraction, and no unit below ms. */
    __int128 nanoseconds;
    *ms = 0;
    for (const char *p = text; *p; p++)
        if (!strchr("0123456789hms", *p) || strspn(p, "0123456789") > 5)
            return false;
    if (!strcmp(text, "0") || !duration_parse(text, strlen(text), &nanoseconds, NULL) ||
        nanoseconds / 1000000 > INT64_C(99999) * 3600000 * 4)
        return false;
    *ms = (int64_t)(nanoseconds / 1000000);
    return true;
}

static bool read_timeout(const cJSON *rule, const char *path, const char *key, cJSON *out,
                         struct error **err)
{
    const char *text = json_str(rule, path);
    int64_t ms;
    if (!text)
        return true;
    if (!http_rule_duration(text, &ms))
        return http_rule_refuse(err, "a timeout of", text);
    if (ms > DURATION_MAX)
        ms = DURATION_MAX;
    if (ms > 0)
        json_set_int(out, key, ms);
    return true;
}

static bool read_rule(const cJSON *rule, const char *ns, const struct http_rule_lookup *lookup,
                      struct http_rule *out, struct error **err)
{
    if (!read_matches(rule, out, err) ||
        !http_filters_read(json_get(rule, "filters"), ns, lookup, out->document, out, err))
        return false;
    cJSON *timeouts = cJSON_CreateObject();
    json_map_set(out->document, "timeouts", timeouts);
    return read_backends(rule, ns, lookup, out, err) &&
           read_timeout(rule, "timeouts.request", "request", timeouts, err) &&
           read_timeout(rule, "timeouts.backendRequest", "backend", timeouts, err);
}

bool http_rule_read(const cJSON *rule, const char *ns, const struct http_rule_lookup *lookup,
                    struct http_rule *out, struct error **err)
{
    *out = (struct http_rule){.document = cJSON_CreateObject()};
    if (read_rule(rule, ns, lookup, out, err))
        return true;
    http_rule_clear(out);
    return false;
}

bool http_rule_read_broken(const cJSON *rule, bool is_grpc, struct http_rule *out)
{
    cleanup_json cJSON *bare = cJSON_CreateObject();
    json_set(bare, "matches", json_dup(json_get(rule, "matches")));
    if (!(is_grpc ? grpc_rule_read : http_rule_read)(bare, "", NULL, out, NULL))
        return false;
    json_set_bool(out->document, "broken", true);
    return true;
}

void http_rule_clear(struct http_rule *r)
{
    cJSON_Delete(r->document);
    cJSON_Delete(r->matches);
    error_free(r->unresolved_why);
    *r = (struct http_rule){0};
}
