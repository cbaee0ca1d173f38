/* An Ingress' annotations, laid over the ConfigMap's defaults. One table says of each annotation
 * which values it may have and what a wrong one means; nobody else looks at their texts. It is
 * searched by bisection and must stay sorted by name. What is understood goes on to nginx' Lua as
 * data. */
#include "common/ingress/annotations.h"
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/ingress/annotation_values.h"

#define PREFIX "nginx.ingress.kubernetes.io/"
/* What answers' headers may take together: see nginx/forward.conf. */
#define BUFFER_MAX (64 << 10)

enum meaning {
    TRAFFIC, /* a wrong value has no effect */
    ACCESS,  /* says who may enter: a wrong value closes the Ingress */
    ROUTE,   /* a wrong value would lead requests elsewhere: the Ingress is refused */
    NEEDLESS /* tunes what is done in another way here */
};
struct annotation {
    const char *name;
    enum meaning meaning;
    struct value_form form;
};
#define NUMBER(from, to)                                                                           \
    {                                                                                              \
        VALUE_NUMBER, from, to, NULL                                                               \
    }
#define CHOICE(names)                                                                              \
    {                                                                                              \
        VALUE_CHOICE, 0, 0, names                                                                  \
    }
#define METHODS "GET,HEAD,POST,PUT,PATCH,DELETE,CONNECT,OPTIONS,TRACE"

static const struct annotation annotations[] = {
    {"affinity", TRAFFIC, CHOICE("cookie")},
    {"affinity-canary-behavior", TRAFFIC, CHOICE("sticky,legacy")},
    {"affinity-mode", TRAFFIC, CHOICE("balanced,persistent")},
    {"allowlist-source-range", ACCESS, {.kind = VALUE_RANGES}},
    {"app-root", TRAFFIC, {.kind = VALUE_PATH}},
    {"auth-always-set-cookie", TRAFFIC, {.kind = VALUE_FLAG}},
    {"auth-cache-duration", NEEDLESS, {.kind = VALUE_TEXT}},
    {"auth-cache-key", NEEDLESS, {.kind = VALUE_TEXT}},
    {"auth-keepalive", NEEDLESS, {.kind = VALUE_TEXT}},
    {"auth-keepalive-requests", NEEDLESS, {.kind = VALUE_TEXT}},
    {"auth-keepalive-share-vars", NEEDLESS, {.kind = VALUE_TEXT}},
    {"auth-keepalive-timeout", NEEDLESS, {.kind = VALUE_TEXT}},
    {"auth-method", ACCESS, CHOICE(METHODS)},
    {"auth-proxy-set-headers", ACCESS, {.kind = VALUE_REFERENCE}},
    {"auth-realm", TRAFFIC, {.kind = VALUE_TEXT}},
    {"auth-request-redirect", TRAFFIC, {.kind = VALUE_TEXT}},
    {"auth-response-headers", ACCESS, {.kind = VALUE_NAMES}},
    {"auth-secret", ACCESS, {.kind = VALUE_TEXT}},
    {"auth-secret-type", ACCESS, CHOICE("auth-file,auth-map")},
    {"auth-signin", TRAFFIC, {.kind = VALUE_TARGET}},
    {"auth-signin-redirect-param", TRAFFIC, {.kind = VALUE_NAME}},
    {"auth-tls-error-page", TRAFFIC, {.kind = VALUE_TARGET}},
    {"auth-tls-match-cn", ACCESS, {.kind = VALUE_REGEX}},
    {"auth-tls-pass-certificate-to-upstream", TRAFFIC, {.kind = VALUE_FLAG}},
    {"auth-tls-secret", ACCESS, {.kind = VALUE_TEXT}},
    {"auth-tls-verify-client", TRAFFIC, CHOICE("on,off,optional,optional_no_ca")},
    {"auth-tls-verify-depth", TRAFFIC, NUMBER(1, 100)},
    {"auth-type", ACCESS, CHOICE("basic")},
    {"auth-url", ACCESS, {.kind = VALUE_URL}},
    {"backend-protocol", TRAFFIC, CHOICE("HTTP,HTTPS,GRPC,GRPCS,AUTO_HTTP")},
    {"canary", ROUTE, {.kind = VALUE_FLAG}},
    {"canary-by-cookie", TRAFFIC, {.kind = VALUE_NAME}},
    {"canary-by-header", TRAFFIC, {.kind = VALUE_NAME}},
    {"canary-by-header-pattern", TRAFFIC, {.kind = VALUE_REGEX}},
    {"canary-by-header-value", TRAFFIC, {.kind = VALUE_TEXT}},
    {"canary-weight", TRAFFIC, NUMBER(0, 1000000)},
    {"canary-weight-total", TRAFFIC, NUMBER(1, 1000000)},
    {"client-body-buffer-size", NEEDLESS, {.kind = VALUE_SIZE}},
    {"connection-proxy-header", TRAFFIC, {.kind = VALUE_TEXT}},
    {"cors-allow-credentials", TRAFFIC, {.kind = VALUE_FLAG}},
    {"cors-allow-headers", TRAFFIC, {.kind = VALUE_TEXT}},
    {"cors-allow-methods", TRAFFIC, {.kind = VALUE_TEXT}},
    {"cors-allow-origin", TRAFFIC, {.kind = VALUE_ORIGINS}},
    {"cors-expose-headers", TRAFFIC, {.kind = VALUE_TEXT}},
    {"cors-max-age", TRAFFIC, NUMBER(0, 1000000000)},
    {"custom-headers", TRAFFIC, {.kind = VALUE_REFERENCE}},
    {"custom-http-errors", TRAFFIC, {.kind = VALUE_CODES}},
    {"default-backend", TRAFFIC, {.kind = VALUE_NAME}},
    {"denylist-source-range", ACCESS, {.kind = VALUE_RANGES}},
    {"disable-proxy-intercept-errors", TRAFFIC, {.kind = VALUE_FLAG}},
    {"enable-access-log", TRAFFIC, {.kind = VALUE_FLAG}},
    {"enable-cors", TRAFFIC, {.kind = VALUE_FLAG}},
    {"enable-global-auth", ACCESS, {.kind = VALUE_FLAG}},
    {"enable-opentelemetry", NEEDLESS, {.kind = VALUE_FLAG}},
    {"enable-rewrite-log", NEEDLESS, {.kind = VALUE_FLAG}},
    {"force-ssl-redirect", TRAFFIC, {.kind = VALUE_FLAG}},
    {"from-to-www-redirect", TRAFFIC, {.kind = VALUE_FLAG}},
    {"http2-push-preload", NEEDLESS, {.kind = VALUE_FLAG}},
    {"limit-allowlist", TRAFFIC, {.kind = VALUE_RANGES}},
    {"limit-burst-multiplier", TRAFFIC, NUMBER(1, 10000)},
    {"limit-connections", TRAFFIC, NUMBER(0, 10000000)},
    {"limit-rate", TRAFFIC, NUMBER(0, 10000000)},
    {"limit-rate-after", TRAFFIC, NUMBER(0, 10000000)},
    {"limit-rpm", TRAFFIC, NUMBER(0, 10000000)},
    {"limit-rps", TRAFFIC, NUMBER(0, 10000000)},
    {"limit-whitelist", TRAFFIC, {.kind = VALUE_RANGES}},
    {"load-balance", NEEDLESS, {.kind = VALUE_TEXT}},
    {"mirror-host", TRAFFIC, {.kind = VALUE_TEXT}},
    {"mirror-request-body", TRAFFIC, CHOICE("on")},
    {"mirror-target", TRAFFIC, {.kind = VALUE_URL}},
    {"opentelemetry-trust-incoming-span", NEEDLESS, {.kind = VALUE_FLAG}},
    {"permanent-redirect", TRAFFIC, {.kind = VALUE_TARGET}},
    {"permanent-redirect-code", TRAFFIC, NUMBER(300, 308)},
    {"preserve-trailing-slash", NEEDLESS, {.kind = VALUE_FLAG}},
    {"proxy-body-size", TRAFFIC, {.kind = VALUE_SIZE}},
    {"proxy-buffer-size", TRAFFIC, {.kind = VALUE_SIZE}},
    {"proxy-buffering", NEEDLESS, {.kind = VALUE_FLAG}},
    {"proxy-buffers-number", NEEDLESS, {.kind = VALUE_TEXT}},
    {"proxy-busy-buffers-size", NEEDLESS, {.kind = VALUE_SIZE}},
    {"proxy-connect-timeout", TRAFFIC, {.kind = VALUE_SECONDS}},
    {"proxy-cookie-domain", TRAFFIC, {.kind = VALUE_REPLACEMENT}},
    {"proxy-cookie-path", TRAFFIC, {.kind = VALUE_REPLACEMENT}},
    {"proxy-http-version", NEEDLESS, CHOICE("1.0,1.1")},
    {"proxy-max-temp-file-size", NEEDLESS, {.kind = VALUE_SIZE}},
    {"proxy-next-upstream", TRAFFIC, {.kind = VALUE_TEXT}},
    {"proxy-next-upstream-timeout", TRAFFIC, NUMBER(0, 86400)},
    {"proxy-next-upstream-tries", TRAFFIC, NUMBER(0, 1000)},
    {"proxy-read-timeout", TRAFFIC, {.kind = VALUE_SECONDS}},
    {"proxy-redirect-from", TRAFFIC, {.kind = VALUE_PATTERN}},
    {"proxy-redirect-to", TRAFFIC, {.kind = VALUE_TEXT}},
    {"proxy-request-buffering", TRAFFIC, {.kind = VALUE_FLAG}},
    {"proxy-send-timeout", TRAFFIC, {.kind = VALUE_SECONDS}},
    {"proxy-ssl-ciphers", ACCESS, {.kind = VALUE_CIPHERS}},
    {"proxy-ssl-name", ACCESS, {.kind = VALUE_TEXT}},
    {"proxy-ssl-protocols", ACCESS, {.kind = VALUE_PROTOCOLS}},
    {"proxy-ssl-secret", ACCESS, {.kind = VALUE_REFERENCE}},
    {"proxy-ssl-server-name", TRAFFIC, {.kind = VALUE_FLAG}},
    {"proxy-ssl-verify", ACCESS, {.kind = VALUE_FLAG}},
    {"proxy-ssl-verify-depth", ACCESS, NUMBER(0, 100)},
    {"rewrite-target", ROUTE, {.kind = VALUE_REWRITE}},
    {"satisfy", ACCESS, CHOICE("all,any")},
    {"server-alias", TRAFFIC, {.kind = VALUE_TEXT}},
    {"service-upstream", NEEDLESS, {.kind = VALUE_FLAG}},
    {"session-cookie-change-on-failure", TRAFFIC, {.kind = VALUE_FLAG}},
    {"session-cookie-conditional-samesite-none", NEEDLESS, {.kind = VALUE_FLAG}},
    {"session-cookie-domain", TRAFFIC, {.kind = VALUE_TEXT}},
    {"session-cookie-expires", TRAFFIC, NUMBER(0, 10000000000)},
    {"session-cookie-max-age", TRAFFIC, NUMBER(0, 10000000000)},
    {"session-cookie-name", TRAFFIC, {.kind = VALUE_NAME}},
    {"session-cookie-path", TRAFFIC, {.kind = VALUE_PATH}},
    {"session-cookie-samesite", TRAFFIC, CHOICE("None,Lax,Strict")},
    {"session-cookie-secure", TRAFFIC, {.kind = VALUE_FLAG}},
    {"ssl-passthrough", TRAFFIC, {.kind = VALUE_FLAG}},
    {"ssl-redirect", TRAFFIC, {.kind = VALUE_FLAG}},
    {"temporal-redirect", TRAFFIC, {.kind = VALUE_TARGET}},
    {"temporal-redirect-code", TRAFFIC, NUMBER(300, 308)},
    {"upstream-hash-by", TRAFFIC, {.kind = VALUE_TEXT}},
    {"upstream-hash-by-subset", TRAFFIC, {.kind = VALUE_FLAG}},
    {"upstream-hash-by-subset-size", TRAFFIC, NUMBER(1, 1000)},
    {"upstream-vhost", TRAFFIC, {.kind = VALUE_TEXT}},
    {"use-port-in-redirects", NEEDLESS, {.kind = VALUE_FLAG}},
    {"use-regex", ROUTE, {.kind = VALUE_FLAG}},
    {"whitelist-source-range", ACCESS, {.kind = VALUE_RANGES}},
    {"x-forwarded-prefix", TRAFFIC, {.kind = VALUE_TEXT}},
};

static int compare_names(const void *name, const void *annotation)
{
    return strcmp(name, ((const struct annotation *)annotation)->name);
}

static const struct annotation *find_annotation(const char *name)
{
    return array_search(name, annotations, ARRAY_LEN(annotations), sizeof(*annotations), compare_names);
}

static bool ends_with(const char *s, const char *end)
{
    size_t n = strlen(s), m = strlen(end);
    return n >= m && !strcmp(s + n - m, end);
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

static bool take_unknown(struct ingress_settings *s, const char *name, struct buf *warnings,
                         struct error **err)
{
    if (ends_with(name, "-snippet")) {
        error_setf(err, "annotation " PREFIX "%.100s: configuration in annotations is not allowed",
                   name);
        return false;
    }
    if (!strncmp(name, "auth-", 5)) {
        cleanup_free char *why = mem_printf("annotation " PREFIX "%.100s is not supported", name);
        ingress_settings_close(s, why);
    } else {
        buf_printf(warnings, "annotation " PREFIX "%.100s is not supported and has no effect\n",
                   name);
    }
    return true;
}

/* YAML's blocks of text end with a new line. */
static char *trimmed(const char *text)
{
    size_t first = strspn(text, " \t\r\n"), n = strlen(text);
    while (n > first && strchr(" \t\r\n", text[n - 1]))
        n--;
    return mem_strndup(text + first, n - first);
}

/* Has the Ingress what this annotation says more about? Alone, it guards nothing. */
static bool guards(const cJSON *all, const char *name)
{
    static const char *const mains[][2] = {{"auth-tls-", PREFIX "auth-tls-secret"},
                                           {"auth-secret-type", PREFIX "auth-type"},
                                           {"auth-method", PREFIX "auth-url"},
                                           {"auth-proxy-set-headers", PREFIX "auth-url"},
                                           {"auth-response-headers", PREFIX "auth-url"}};
    for (size_t i = 0; all && i < ARRAY_LEN(mains); i++)
        if (!strncmp(name, mains[i][0], strlen(mains[i][0])))
            return json_map_str(all, mains[i][1]) != NULL;
    return true;
}

/* One setting by its name; false: the Ingress is refused. all: its annotations, or NULL. */
static bool read_setting(struct ingress_settings *s, const char *name, const char *raw,
                         const cJSON *all, struct buf *warnings, struct error **err)
{
    const struct annotation *a = find_annotation(name);
    cleanup_free char *text = trimmed(raw);
    if (!a)
        return take_unknown(s, name, warnings, err);
    if (!*text || a->meaning == NEEDLESS)
        return true; /* charts write empty values for "none" */
    cJSON *value = annotation_value(&a->form, text);
    const char *wanted = NULL;
    char buffer[160];
    if (!value)
        wanted = value_form_text(&a->form, buffer, sizeof(buffer));
    else if (!strcmp(name, "rewrite-target") && !variables_valid(text, &s->use_regex))
        wanted = "a path with $1 to $9 or a variable's name after each $";
    if (!wanted) {
        json_map_set(s->document, name, value);
        return true;
    }
    cJSON_Delete(value);
    cleanup_free char *problem =
        mem_printf("annotation " PREFIX "%s: \"%.100s\" is not %s", name, text, wanted);
    if (a->meaning == ROUTE) {
        error_setf(err, "%s", problem);
        return false;
    }
    if (a->meaning == ACCESS && guards(all, name))
        ingress_settings_close(s, problem);
    else
        buf_printf(warnings, "%s and has no effect\n", problem);
    return true;
}

/* After which answers another pod is asked is one of two sets: see site.conf. */
static void check_next_upstream(const struct ingress_settings *s, struct buf *warnings)
{
    const char *text = ingress_setting_text(s, "proxy-next-upstream");
    while (text && *text) {
        cleanup_free char *word = mem_strndup(text, strcspn(text, " "));
        text += strlen(word) + strspn(text + strlen(word), " ");
        if (!one_of(word, "off,error,timeout,invalid_header,http_500,http_502,http_503,http_504"))
            buf_printf(warnings,
                       "annotation " PREFIX "proxy-next-upstream: \"%.50s\" has no effect\n", word);
    }
}

/* What only makes sense together, or is more than there is. */
static void check_together(struct ingress_settings *s, struct buf *warnings)
{
    if (ingress_setting_flag(s, "use-regex"))
        s->use_regex = true;
    if (ingress_setting_text(s, "mirror-host") && !ingress_setting_text(s, "mirror-target"))
        buf_adds(warnings, "annotation " PREFIX "mirror-host has no effect without " PREFIX
                           "mirror-target\n");
    if (ingress_setting_text(s, "auth-type") && !ingress_setting_text(s, "auth-secret"))
        ingress_settings_close(s, "annotation " PREFIX "auth-type needs " PREFIX "auth-secret");
    check_next_upstream(s, warnings);
    if (json_int(s->document, "proxy-buffer-size", 0) > BUFFER_MAX)
        buf_printf(warnings,
                   "annotation " PREFIX
                   "proxy-buffer-size: the headers of an answer may have %d KB\n",
                   BUFFER_MAX >> 10);
}

static void inherit(struct ingress_settings *s, const struct ingress_settings *defaults,
                    const cJSON *annotations_of)
{
    s->document = defaults ? json_dup(defaults->document) : cJSON_CreateObject();
    if (!defaults)
        return;
    if (defaults->closed)
        ingress_settings_close(s, defaults->closed);
    /* The global auth-url stands back where an Ingress has one of its own or does without. */
    const char *global = json_map_str(annotations_of, PREFIX "enable-global-auth"),
               *own = json_map_str(annotations_of, PREFIX "auth-url");
    cJSON *wanted = global && *global
                        ? annotation_value(&(struct value_form){.kind = VALUE_FLAG}, global)
                        : NULL;
    if ((own && *own) || cJSON_IsFalse(wanted))
        for (cJSON *m = s->document->child, *next; m; m = next) {
            next = m->next;
            if (!strncmp(m->string, "auth-", 5))
                cJSON_Delete(cJSON_DetachItemViaPointer(s->document, m));
        }
    cJSON_Delete(wanted);
}

bool ingress_settings_read(const cJSON *ingress, const struct ingress_settings *defaults,
                           struct ingress_settings *out, struct buf *warnings, struct error **err)
{
    const cJSON *all = json_path(ingress, "metadata.annotations"), *a;
    *out = (struct ingress_settings){0};
    inherit(out, defaults, all);
    cJSON_ArrayForEach(a, all)
    {
        if (!a->string || strncmp(a->string, PREFIX, strlen(PREFIX)) || !cJSON_IsString(a))
            continue;
        if (!read_setting(out, a->string + strlen(PREFIX), a->valuestring, all, warnings, err))
            return false;
    }
    check_together(out, warnings);
    return true;
}

/* The ConfigMap has "global-auth-url" and so on for what annotations call "auth-url". */
static const char *own_name(const char *name)
{
    return strncmp(name, "global-auth-", 12) ? name : name + 7;
}

bool ingress_setting_known(const char *name)
{
    return find_annotation(own_name(name)) != NULL;
}

void ingress_settings_read_global(const cJSON *data, struct ingress_settings *out,
                                  struct buf *warnings)
{
    const cJSON *d;
    *out = (struct ingress_settings){.document = cJSON_CreateObject()};
    cJSON_ArrayForEach(d, data)
    {
        cleanup_error struct error *err = NULL;
        if (cJSON_IsString(d) && ingress_setting_known(d->string) &&
            !read_setting(out, own_name(d->string), d->valuestring, NULL, warnings, &err))
            buf_printf(warnings, "%s\n", error_message(err));
    }
}

void ingress_settings_clear(struct ingress_settings *s)
{
    cJSON_Delete(s->document);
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
