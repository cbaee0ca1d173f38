/* Turns one Ingress into a flat list of locations (host, path, backend) and its TLS hosts.
 * Annotations are read first, as they decide whether a path is a regular expression; aliases come
 * after the rules, as they copy the first host's. Conflicts between Ingresses are left to
 * model.c. */
#include "common/ingress/ingress.h"
#include "common/ingress/annotation_values.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"

/* What makes a path of type Prefix or Exact an expression, where the host allows one. */
#define REGEX_SIGNS "()[]*+?|^$\\"

static bool regex_characters_valid(const char *path)
{
    for (const char *c = path; *c; c++)
        if (*c <= ' ' || *c > '~')
            return false;
    return path[0] == '/';
}

static char *backend_key(const struct ingress *i, const cJSON *backend, struct error **err)
{
    const char *service = json_str_or(backend, "service.name", "");
    const char *name = json_str_or(backend, "service.port.name", "");
    int64_t number = json_int(backend, "service.port.number", 0);
    cleanup_free char *ns = mem_strndup(i->key, strcspn(i->key, "/"));
    if (json_get(backend, "resource")) {
        error_setf(err, "backends that are resources are not supported");
        return NULL;
    }
    if (!ingress_name_valid(service) ||
        !(*name ? ingress_name_valid(name) : number >= 1 && number <= 65535)) {
        error_setf(err, "a backend needs the name of a service and a port");
        return NULL;
    }
    return *name ? mem_printf("%s/%s/%s", ns, service, name)
                 : mem_printf("%s/%s/%d", ns, service, (int)number);
}

static struct ingress_location *add_location(struct ingress *i, const char *host, const char *path,
                                             enum path_kind kind)
{
    ARRAY_GROW(i->locations, i->location_count);
    struct ingress_location *l = &i->locations[i->location_count++];
    *l = (struct ingress_location){.host = mem_strdup(host),
                                   .path = mem_strdup(path),
                                   .length = strlen(path),
                                   .kind = kind,
                                   .of = i};
    while (kind == PATH_PREFIX && l->length > 1 && path[l->length - 1] == '/')
        l->length--;
    return l;
}

static void free_location(struct ingress_location *l)
{
    free(l->host);
    free(l->path);
    free(l->expression);
    free(l->backend);
}

static bool add_default(struct ingress *i, const char *host, const cJSON *backend,
                        struct error **err)
{
    struct ingress_location *l = add_location(i, host, "/", PATH_DEFAULT);
    l->backend = backend_key(i, backend, err);
    return l->backend != NULL;
}

/* A plain path of type Exact or Prefix keeps the end that the Ingress API gives it, and only loses
 * its case. ingress-nginx lets such a path match any continuation. */
static char *expression_of(const struct ingress_location *l, bool plain, struct error **err)
{
    if (plain && l->kind == PATH_PREFIX && l->length == 1)
        return mem_strdup("^/");
    if (plain)
        return mem_printf("^\\Q%.*s\\E%s", (int)l->length, l->path,
                          l->kind == PATH_EXACT ? "\\z" : "(?:/|\\z)");
    char *anchored = mem_printf("^%s", l->path);
    if (ingress_regex_valid(anchored, err))
        return anchored;
    free(anchored);
    return NULL;
}

static bool add_path(struct ingress *i, const char *host, const cJSON *p, struct error **err)
{
    const char *path = json_str_or(p, "path", "/"),
               *type = json_str_or(p, "pathType", "ImplementationSpecific");
    if (!one_of(type, "Exact,Prefix,ImplementationSpecific")) {
        error_setf(err, "pathType \"%.50s\" is not known", type);
        return false;
    }
    if (!*path)
        path = "/";
    bool exact = !strcmp(type, "Exact"),
         plain = strcmp(type, "ImplementationSpecific") && !strpbrk(path, REGEX_SIGNS) &&
                 ingress_path_valid(path);
    enum path_kind kind = exact                             ? PATH_EXACT
                          : i->settings.use_regex && !plain ? PATH_REGEX
                                                            : PATH_PREFIX;
    /* Another Ingress may make this path an expression, so backslashes and braces are allowed. */
    bool valid = ingress_path_valid(path) ||
                 (!exact && regex_characters_valid(path) &&
                  (kind == PATH_REGEX ||
                   (!strpbrk(path, "\"'`;") && strlen(path) <= INGRESS_PATH_MAX)));
    if (!valid) {
        error_setf(err, "\"%.200s\" is not a path", path);
        return false;
    }
    struct ingress_location *l = add_location(i, host, path, kind);
    l->expression = expression_of(l, plain, kind == PATH_REGEX ? err : NULL);
    if (kind == PATH_REGEX && !l->expression)
        return false;
    l->backend = backend_key(i, json_get(p, "backend"), err);
    return l->backend != NULL;
}

/* Does the Ingress answer requests by itself, so that it needs no path? */
static bool redirects(const struct ingress_settings *s)
{
    const char *target = ingress_setting_text(s, "rewrite-target");
    return ingress_setting_text(s, "permanent-redirect") ||
           ingress_setting_text(s, "temporal-redirect") || ingress_setting_text(s, "app-root") ||
           (target && rewrite_target_is_url(target));
}

static bool add_rule(struct ingress *i, const cJSON *rule, struct error **err)
{
    const char *host = json_str_or(rule, "host", "");
    if (!ingress_host_valid(host)) {
        error_setf(err, "host \"%.260s\" is not a DNS name", host);
        return false;
    }
    const cJSON *p, *paths = json_path(rule, "http.paths"),
                    *fallback = json_path(i->object, "spec.defaultBackend");
    cJSON_ArrayForEach(p, paths) if (!add_path(i, host, p, err)) return false;
    if (!i->canary && (cJSON_GetArraySize(paths) || redirects(&i->settings)))
        add_location(i, host, "/", PATH_HOST);
    return !fallback || add_default(i, host, fallback, err);
}

bool ingress_location_rewrites(const struct ingress_location *l)
{
    const char *target = ingress_setting_text(&l->of->settings, "rewrite-target");
    return target && strcmp(target, l->path) != 0;
}

static void add_tls(struct ingress *i, const char *host, const char *secret)
{
    ARRAY_GROW(i->tls, i->tls_count);
    cleanup_free char *ns = mem_strndup(i->key, strcspn(i->key, "/"));
    i->tls[i->tls_count++] = (struct ingress_tls){
        .host = mem_strdup(host), .secret = *secret ? mem_printf("%s/%s", ns, secret) : NULL};
}

static bool add_tls_entry(struct ingress *i, const cJSON *entry, struct error **err)
{
    const char *secret = json_str_or(entry, "secretName", "");
    if (*secret && !ingress_name_valid(secret)) {
        error_setf(err, "secretName \"%.260s\" is not a name", secret);
        return false;
    }
    const cJSON *hosts = json_get(entry, "hosts"), *h;
    cJSON_ArrayForEach(h, hosts)
    {
        if (!cJSON_IsString(h) || !ingress_host_valid(h->valuestring)) {
            error_setf(err, "tls: host \"%.260s\" is not a DNS name",
                       cJSON_IsString(h) ? h->valuestring : "");
            return false;
        }
        add_tls(i, h->valuestring, secret);
    }
    /* None named: all that the rules have. */
    if (!cJSON_GetArraySize(hosts))
        cJSON_ArrayForEach(
            h,
            json_path(i->object, "spec.rules")) if (ingress_host_valid(json_str_or(h, "host", "")))
            add_tls(i, json_str_or(h, "host", ""), secret);
    return true;
}

/* "http://NAME.NAMESPACE.svc[.cluster.local][:PORT]/..." is a Service's: its endpoints are asked,
 * without DNS. Any other name may be somebody's domain, which a namespace must not take over. */
static char *service_of_url(const char *url)
{
    const char *host = strstr(url, "://") + 3;
    size_t length = strcspn(host, "/?$");
    cleanup_free char *authority = mem_strndup(host, length);
    char *port = strchr(authority, ':'), *ns = strchr(authority, '.');
    if (port)
        *port++ = 0;
    if (!ns)
        return NULL;
    *ns++ = 0;
    char *rest = strchr(ns, '.');
    if (rest)
        *rest++ = 0;
    if (!rest || !one_of(rest, "svc,svc.cluster.local,svc.cluster.local.") ||
        !ingress_name_valid(authority) || !ingress_name_valid(ns))
        return NULL;
    return mem_printf("%s/%s/%d", ns, authority,
                      port                        ? atoi(port)
                      : !strncmp(url, "https", 5) ? 443
                                                  : 80);
}

static void add_backends_of_settings(struct ingress *i)
{
    const char *fallback = ingress_setting_text(&i->settings, "default-backend"),
               *auth = ingress_setting_text(&i->settings, "auth-url"),
               *mirror = ingress_setting_text(&i->settings, "mirror-target");
    if (fallback && ingress_name_valid(fallback))
        i->default_backend = mem_printf("%.*s/%s/", (int)strcspn(i->key, "/"), i->key, fallback);
    if (auth)
        i->auth_backend = service_of_url(auth);
    if (mirror)
        i->mirror_backend = service_of_url(mirror);
}

static bool serves(const struct ingress *i, const char *host)
{
    for (size_t n = 0; n < i->location_count; n++)
        if (!strcmp(i->locations[n].host, host))
            return true;
    return false;
}

/* "~^www[0-9]+\\.a\\.test$" is an expression already, "app.*" has any end. False: it is neither. */
static bool add_pattern(struct ingress *i, const char *alias)
{
    size_t n = strlen(alias);
    cleanup_free char *start =
        mem_strndup(alias, n > 2 && !strcmp(alias + n - 2, ".*") ? n - 2 : 0);
    if (*alias != '~' && (!*start || !ingress_name_valid(start)))
        return false;
    cleanup_buf struct buf expression = {0};
    for (const char *c = start; *c; c++)
        buf_printf(&expression, *c == '.' ? "\\." : "%c", *c);
    cleanup_free char *whole =
        *alias == '~' ? mem_strdup(alias + 1) : mem_printf("^%s\\..+$", buf_str(&expression));
    if (!ingress_text_valid(whole) || !ingress_regex_valid(whole, NULL))
        return false;
    if (!i->patterns)
        i->patterns = cJSON_CreateArray();
    cJSON_AddItemToArray(i->patterns, cJSON_CreateString(whole));
    return true;
}

/* All that the Ingress has for its hosts is there for each alias too. */
static void add_alias(struct ingress *i, const char *alias, struct buf *warnings)
{
    size_t count = i->location_count, tls_count = i->tls_count;
    if (!*alias || !ingress_host_valid(alias)) {
        if (add_pattern(i, alias))
            return;
        buf_printf(warnings, "server-alias: \"%.100s\" is not a DNS name and has no effect\n",
                   alias);
        return;
    }
    if (serves(i, alias))
        return;
    for (size_t n = 0; n < count; n++) {
        const struct ingress_location l = i->locations[n];
        if (strcmp(l.host, i->locations[0].host))
            continue; /* the first host's; the others' are the same paths or would conflict */
        struct ingress_location *copy = add_location(i, alias, l.path, l.kind);
        copy->expression = mem_strdup(l.expression);
        copy->backend = mem_strdup(l.backend);
        copy->alias = true;
    }
    for (size_t n = 0; n < tls_count; n++)
        if (!strcmp(i->tls[n].host, i->locations[0].host)) {
            add_tls(i, alias, "");
            i->tls[i->tls_count - 1].secret =
                i->tls[n].secret ? mem_strdup(i->tls[n].secret) : NULL;
            break;
        }
}

static void add_aliases(struct ingress *i, struct buf *warnings)
{
    const char *list = ingress_setting_text(&i->settings, "server-alias");
    while (list && *list && i->location_count) {
        list += strspn(list, ", ");
        cleanup_free char *alias = mem_strndup(list, strcspn(list, ", "));
        list += strlen(alias);
        if (*alias)
            add_alias(i, alias, warnings);
    }
}

static bool read_ingress(struct ingress *i, const struct ingress_settings *defaults,
                         struct buf *warnings, struct error **err)
{
    const cJSON *spec = json_get(i->object, "spec"), *rules = json_get(spec, "rules"), *e;
    if (!ingress_settings_read(i->object, defaults, &i->settings, warnings, err))
        return false;
    i->canary = ingress_setting_flag(&i->settings, "canary");
    add_backends_of_settings(i);
    cJSON_ArrayForEach(e, rules) if (!add_rule(i, e, err)) return false;
    cJSON_ArrayForEach(e, json_get(spec, "tls")) if (!add_tls_entry(i, e, err)) return false;
    add_aliases(i, warnings);
    const cJSON *fallback = json_get(spec, "defaultBackend");
    if (fallback && !cJSON_GetArraySize(rules))
        return add_default(i, "", fallback, err);
    return true;
}

void ingress_each_backend(const struct ingress *i, void (*add)(void *ctx, const char *backend),
                          void *ctx)
{
    for (size_t n = 0; n < i->location_count; n++)
        if (i->locations[n].backend)
            add(ctx, i->locations[n].backend);
    if (i->default_backend)
        add(ctx, i->default_backend);
    if (i->auth_backend)
        add(ctx, i->auth_backend);
    if (i->mirror_backend)
        add(ctx, i->mirror_backend);
}

void ingress_warn_without_pages(const struct ingress *i, bool others, struct buf *warnings)
{
    if (json_get(i->settings.document, "custom-http-errors") && !i->default_backend && !others)
        buf_adds(warnings,
                 "annotation nginx.ingress.kubernetes.io/custom-http-errors has no effect without "
                 "nginx.ingress.kubernetes.io/default-backend\n");
}

struct ingress *ingress_new(const cJSON *object, const struct ingress_settings *defaults,
                            struct buf *warnings, struct error **err)
{
    struct ingress *i = mem_alloc(sizeof(*i));
    const char *ns = json_str_or(object, "metadata.namespace", ""),
               *name = json_str_or(object, "metadata.name", "");
    i->object = object;
    i->key = mem_printf("%s/%s", ns, name);
    bool ok = ingress_name_valid(ns) && ingress_name_valid(name);
    if (!ok)
        error_setf(err, "no name");
    if (!ok || !read_ingress(i, defaults, warnings, err)) {
        ingress_free(i);
        return NULL;
    }
    return i;
}

/* An invalid path is held from where it begins. */
static void hold_path(struct ingress *i, const char *host, const cJSON *p)
{
    const char *path = json_str_or(p, "path", "/");
    cleanup_json cJSON *valid = json_dup(p);
    json_set_str(valid, "backend.service.name", "rejected");
    json_set_str(valid, "backend.service.port.name", "none");
    json_remove(valid, "backend.resource");
    size_t count = i->location_count, plain = 0;
    if (add_path(i, host, valid, NULL))
        return;
    while (path[plain] > ' ' && path[plain] <= '~' && !strchr(REGEX_SIGNS "\"'`{}<>;", path[plain]))
        plain++;
    cleanup_free char *start = mem_strndup(path, plain);
    while (i->location_count > count)
        free_location(&i->locations[--i->location_count]);
    json_set_str(valid, "path", start);
    json_set_str(valid, "pathType", "Prefix");
    add_path(i, host, valid, NULL);
}

struct ingress *ingress_new_rejected(const cJSON *object, const struct ingress_settings *defaults)
{
    struct ingress *i = mem_alloc(sizeof(*i));
    cleanup_buf struct buf warnings = {0};
    const cJSON *rule, *p;
    i->object = object;
    i->key = mem_printf("%s/%s", json_str_or(object, "metadata.namespace", ""),
                        json_str_or(object, "metadata.name", ""));
    ingress_settings_read(object, defaults, &i->settings, &warnings, NULL);
    if (!i->settings.protects || ingress_setting_flag(&i->settings, "canary") ||
        json_get(i->settings.problems, "canary")) {
        ingress_free(i);
        return NULL;
    }
    i->settings.use_regex |= json_get(i->settings.problems, "use-regex") ||
                             json_get(i->settings.problems, "rewrite-target");
    ingress_settings_close(&i->settings, "it is rejected");
    json_set_bool(i->settings.document, "rejected", true);
    json_remove(i->settings.document, "app-root");
    json_remove(i->settings.document, "from-to-www-redirect");
    cJSON_ArrayForEach(rule, json_path(object, "spec.rules"))
    {
        const char *host = json_str_or(rule, "host", "");
        cJSON_ArrayForEach(p, json_path(rule, "http.paths"))
        {
            if (ingress_host_valid(host) && cJSON_IsObject(p))
                hold_path(i, host, p);
        }
    }
    add_aliases(i, &warnings);
    return i;
}

void ingress_free(struct ingress *i)
{
    if (!i)
        return;
    for (size_t n = 0; n < i->location_count; n++)
        free_location(&i->locations[n]);
    for (size_t n = 0; n < i->tls_count; n++) {
        free(i->tls[n].host);
        free(i->tls[n].secret);
    }
    ingress_settings_clear(&i->settings);
    cJSON_Delete(i->patterns);
    free(i->default_backend);
    free(i->auth_backend);
    free(i->mirror_backend);
    free(i->locations);
    free(i->tls);
    free(i->key);
    free(i);
}
