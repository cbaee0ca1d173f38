/* Finds the settings that have no effect in a Gateway, listener or route that is served anyway, and
 * names them in its condition Accepted. A setting that protects something is not handled here: the
 * code that reads it refuses the object. */
#include <strings.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/ingress/gateway_internal.h"
#include "common/ingress/model.h"
#include "common/json/json.h"

/* `found` is an object that serves as an ordered set. */
static void note_if(cJSON *found, bool is_used, const char *setting)
{
    if (is_used)
        json_map_set(found, setting, cJSON_CreateTrue());
}

/* Another reason than Accepted is more urgent, and stays. */
static void report(const cJSON *found, cJSON *conditions)
{
    cleanup_buf struct buf message = {0};
    cJSON *item;
    cJSON_ArrayForEach (item, found)
        buf_printf(&message, "%s%s",
                   message.len ? "; " : "these settings are not supported: ", item->string);
    cJSON_ArrayForEach (item, conditions) {
        if (message.len && same_text(json_str_or(item, "reason", ""), "Accepted")) {
            json_set_str(item, "reason", "UnsupportedField");
            json_set_str(item, "message", buf_str(&message));
        }
    }
}

static bool is_enabled(const cJSON *object, const char *path)
{
    return !same_text(json_str_or(object, path, "None"), "None");
}

void gateway_report_unsupported(const struct gateway *g, cJSON *conditions)
{
    cleanup_json cJSON *found = cJSON_CreateObject();
    note_if(found, is_enabled(g->object, "spec.allowedListeners.namespaces.from"),
            "allowedListeners");
    note_if(found, is_enabled(g->object, "spec.defaultScope"), "defaultScope");
    report(found, conditions);
}

void listener_report_unsupported(const struct listener *l, cJSON *conditions)
{
    cleanup_json cJSON *found = cJSON_CreateObject();
    note_if(found, cJSON_GetArraySize(json_path(l->json, "tls.options")) > 0, "tls.options");
    note_if(found,
            l->terminates_tls && cJSON_GetArraySize(json_path(l->json, "tls.certificateRefs")) > 1,
            "more than one certificate (the first usable one is served)");
    report(found, conditions);
}

/* --- backends: "namespace/service/port", or "" for an invalid one --- */

/* Returns a reference, or NULL. */
static struct kube_object *find_service(const struct gateway_input *in, const char *backend)
{
    const char *port = strrchr(backend, '/');
    cleanup_free char *key = port ? mem_strndup(backend, (size_t)(port - backend)) : NULL;
    return key ? in->service(in->ctx, key) : NULL;
}

static bool has_tls_policy(const struct gateway_input *in, const char *backend)
{
    cleanup_object struct kube_object *service = find_service(in, backend);
    for (size_t i = 0; service && i < in->tls_policies.count; i++) {
        const cJSON *ref, *policy = in->tls_policies.items[i]->json;
        const char *port =
            json_str_or(model_service_port(service->json, strrchr(backend, '/') + 1), "name", "");
        cJSON_ArrayForEach (ref, json_path(policy, "spec.targetRefs")) {
            cleanup_free char *prefix =
                mem_printf("%s/%s/", json_str_or(policy, "metadata.namespace", ""),
                           json_str_or(ref, "name", ""));
            if (!strncmp(backend, prefix, strlen(prefix)) &&
                same_text(json_str_or(ref, "kind", ""), "Service") &&
                same_text(json_str_or(ref, "sectionName", port), port))
                return true;
        }
    }
    return false;
}

/* --- routes: see http_rule.h for their documents --- */

static bool has_header(const cJSON *modifier, const char *verb, const char *name)
{
    const cJSON *entry;
    cJSON_ArrayForEach (entry, json_get(modifier, verb))
        if (!strcasecmp((entry->child ? entry->child : entry)->valuestring, name))
            return true;
    return false;
}

static void check_request_headers(const cJSON *modifier, cJSON *found)
{
    /* nginx/forward.conf sets these, and nginx/gateway.lua has no variable for them. */
    static const char *const fixed[] = {"X-Real-IP", "X-Forwarded-Scheme", "X-Scheme",
                                        "X-Original-Forwarded-For"};
    for (size_t i = 0; modifier && i < ARRAY_LEN(fixed); i++) {
        cleanup_free char *setting = mem_printf("changing the header %s", fixed[i]);
        note_if(found,
                has_header(modifier, "set", fixed[i]) || has_header(modifier, "add", fixed[i]) ||
                    has_header(modifier, "remove", fixed[i]),
                setting);
    }
    note_if(found, has_header(modifier, "set", "Proxy") || has_header(modifier, "add", "Proxy"),
            "sending the header Proxy");
    note_if(found, has_header(modifier, "add", "Host") || has_header(modifier, "remove", "Host"),
            "adding or removing the header Host");
}

/* filters: the rule itself, or those of one of its backends. */
static void check_filters(const cJSON *rule, const cJSON *filters, cJSON *found)
{
    const cJSON *mirror, *mirrors = json_get(filters, "mirrors");
    int inherited = filters == rule ? 0 : cJSON_GetArraySize(json_get(rule, "mirrors"));
    check_request_headers(json_get(filters, "request"), found);
    note_if(found,
            json_bool(filters, "cors.credentials", false) && json_path(filters, "cors.any-exposed"),
            "\"*\" in exposeHeaders together with allowCredentials");
    note_if(found, inherited + cJSON_GetArraySize(mirrors) > HTTP_MIRRORS_MAX,
            "more than four mirrors for a rule and its backend together");
    note_if(found,
            (json_get(rule, "redirect") || json_get(filters, "redirect")) && (mirrors || inherited),
            "mirroring a request that is redirected");
    cJSON_ArrayForEach (mirror, mirrors) {
        const char *backend = json_str_or(mirror, "backend", "");
        note_if(found, json_get(json_get(rule, "h2c"), backend) != NULL,
                "h2c for a mirror (it gets HTTP/1.1)");
    }
}

static void check_rule(const struct gateway_input *in, enum route_kind kind,
                       const struct http_rule *rule, cJSON *found)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, rule->matches)
        note_if(found, one_of(json_str_or(item, "method", "GET"), "TRACE,CONNECT"),
                "the methods TRACE and CONNECT");
    check_filters(rule->document, rule->document, found);
    cJSON_ArrayForEach (item, json_get(rule->document, "backends")) {
        const char *backend = item->child->valuestring;
        check_filters(rule->document, cJSON_GetArrayItem(item, 2), found);
        note_if(found, kind == ROUTE_TCP && has_tls_policy(in, backend),
                "a BackendTLSPolicy for a TCPRoute (no TLS is added)");
    }
}

void route_report_unsupported(const struct gateway_input *in, const cJSON *route,
                              enum route_kind kind, const struct route_rules *rules,
                              cJSON *conditions)
{
    cleanup_json cJSON *found = cJSON_CreateObject();
    const cJSON *rule;
    note_if(found, is_enabled(route, "spec.useDefaultGateways"), "useDefaultGateways");
    cJSON_ArrayForEach (rule, json_path(route, "spec.rules")) {
        note_if(found, json_get(rule, "retry") != NULL, "retry");
        note_if(found, json_get(rule, "sessionPersistence") != NULL, "sessionPersistence");
    }
    for (size_t i = 0; i < rules->count; i++)
        check_rule(in, kind, &rules->rules[i], found);
    report(found, conditions);
}
