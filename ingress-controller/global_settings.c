/* Reads the controller's ConfigMap. A key is one of four things: a setting that Ingresses may have
 * too, a datum for nginx' Lua, a directive of nginx that can't be data, or unknown, which gives a
 * warning. Only a change of the directives makes nginx reload its configuration. */
#include "ingress-controller/global_settings.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/address.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/linux/host_address.h"
#include "common/ingress/annotation_values.h"

#define ACME_PATH "/.well-known/acme-challenge"

/* For nginx' Lua, by their names. */
static const struct {
    const char *name, *otherwise;
    struct value_form form;
} data[] = {
    {"hsts", "true", {.kind = VALUE_FLAG}},
    {"hsts-include-subdomains", "true", {.kind = VALUE_FLAG}},
    {"hsts-max-age", "31536000", {VALUE_NUMBER, 0, 10000000000, NULL}},
    {"hsts-preload", "false", {.kind = VALUE_FLAG}},
    {"http-redirect-code", "308", {VALUE_CHOICE, 0, 0, "301,302,307,308"}},
    {"limit-req-status-code", "503", {VALUE_NUMBER, 400, 599, NULL}},
    {"limit-conn-status-code", "503", {VALUE_NUMBER, 400, 599, NULL}},
    {"no-auth-locations", ACME_PATH, {.kind = VALUE_TEXT}},
    {"no-tls-redirect-locations", ACME_PATH, {.kind = VALUE_TEXT}},
    {"block-cidrs", "", {.kind = VALUE_RANGES}},
    {"add-headers", "", {.kind = VALUE_REFERENCE}},
    {"proxy-set-headers", "", {.kind = VALUE_REFERENCE}},
    {"global-allowed-response-headers", "", {.kind = VALUE_NAMES}},
};

/* For nginx itself: each value goes into its directive as it is, so the forms leave no room for
 * another one. */
static const struct {
    const char *name, *directive;
    struct value_form form;
} directives[] = {
    {"enable-underscores-in-headers", "underscores_in_headers", {.kind = VALUE_FLAG}},
    {"server-tokens", "server_tokens", {.kind = VALUE_FLAG}},
    {"keep-alive", "keepalive_timeout", {VALUE_NUMBER, 0, 86400, NULL}},
    {"keep-alive-requests", "keepalive_requests", {VALUE_NUMBER, 1, 1000000000, NULL}},
    {"client-header-timeout", "client_header_timeout", {VALUE_NUMBER, 1, 86400, NULL}},
    {"client-body-timeout", "client_body_timeout", {VALUE_NUMBER, 1, 86400, NULL}},
    {"use-gzip", "gzip", {.kind = VALUE_FLAG}},
    {"gzip-level", "gzip_comp_level", {VALUE_NUMBER, 1, 9, NULL}},
    {"gzip-min-length", "gzip_min_length", {VALUE_NUMBER, 0, 1000000000, NULL}},
};

/* Handled below, or without meaning here. */
static const char *const others[] = {"use-forwarded-headers",
                                     "enable-real-ip",
                                     "compute-full-forwarded-for",
                                     "use-proxy-protocol",
                                     "proxy-real-ip-cidr",
                                     "ssl-protocols",
                                     "ssl-ciphers",
                                     "allow-snippet-annotations",
                                     "annotations-risk-level",
                                     "strict-validate-path-type",
                                     "upstream-keepalive-connections",
                                     "upstream-keepalive-requests",
                                     "upstream-keepalive-timeout",
                                     "worker-processes",
                                     "worker-shutdown-timeout",
                                     "enable-brotli",
                                     "use-http2"};

static bool flag_is_on(const cJSON *values, const char *name)
{
    const char *text = json_map_str(values, name);
    cJSON *flag = text ? annotation_value(&(struct value_form){.kind = VALUE_FLAG}, text) : NULL;
    bool is = cJSON_IsTrue(flag);
    cJSON_Delete(flag);
    return is;
}

/* NULL where there is none, or a wrong one, of which it warns. */
static cJSON *read_value(const cJSON *values, const char *name, const struct value_form *form,
                         struct buf *warnings)
{
    const char *text = json_map_str(values, name);
    if (!text || !*text)
        return NULL;
    cJSON *value = annotation_value(form, text);
    char wanted[160];
    if (!value)
        buf_printf(warnings, "%s: \"%.100s\" is not %s and has no effect\n", name, text,
                   value_form_text(form, wanted, sizeof(wanted)));
    return value;
}

static cJSON *read_data(const cJSON *values, struct buf *warnings)
{
    cJSON *document = cJSON_CreateObject();
    for (size_t i = 0; i < ARRAY_LEN(data); i++) {
        cJSON *value = read_value(values, data[i].name, &data[i].form, warnings);
        if (!value)
            value = annotation_value(&data[i].form, data[i].otherwise);
        if (value)
            json_map_set(document, data[i].name, value);
    }
    return document;
}

static void add_directives(struct buf *http, const cJSON *values, struct buf *warnings)
{
    for (size_t i = 0; i < ARRAY_LEN(directives); i++) {
        cleanup_json cJSON *value =
            read_value(values, directives[i].name, &directives[i].form, warnings);
        if (cJSON_IsNumber(value))
            buf_printf(http, "%s %lld;\n", directives[i].directive, (long long)value->valuedouble);
        else if (value)
            buf_printf(http, "%s %s;\n", directives[i].directive,
                       cJSON_IsTrue(value) ? "on" : "off");
    }
}

static void add_tls(struct buf *http, const cJSON *values, struct buf *warnings)
{
    static const char *const versions[] = {"TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"};
    const char *wanted = json_map_str(values, "ssl-protocols"),
               *ciphers = json_map_str(values, "ssl-ciphers");
    cleanup_buf struct buf known = {0};
    for (size_t i = 0; wanted && i < ARRAY_LEN(versions); i++) {
        cleanup_free char *padded = mem_printf(" %s ", wanted),
                          *version = mem_printf(" %s ", versions[i]);
        if (strstr(padded, version))
            buf_printf(&known, " %s", versions[i]);
    }
    if (wanted && *wanted && !known.len)
        buf_printf(warnings, "ssl-protocols: \"%.100s\" has no known version and no effect\n",
                   wanted);
    buf_printf(http, "ssl_protocols%s;\n", known.len ? buf_str(&known) : " TLSv1.2 TLSv1.3");
    if (!ciphers || !*ciphers)
        return;
    if (ciphers[strspn(ciphers,
                       "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_+!:@=")])
        buf_printf(warnings, "ssl-ciphers: \"%.100s\" is not a list of ciphers and has no effect\n",
                   ciphers);
    else
        buf_printf(http, "ssl_ciphers %s;\n", ciphers);
}

/* The ranges of load balancers that are trusted to report the client's address. */
static void add_trusted(struct buf *http, const cJSON *values, struct buf *warnings)
{
    const char *text = json_map_str(values, "proxy-real-ip-cidr");
    cleanup_free char *list = mem_strdup(text && *text ? text : "0.0.0.0/0,::/0");
    char *rest = list, *part;
    while ((part = strsep(&rest, ", \n"))) {
        struct address first;
        uint8_t bits;
        char range[ADDRESS_TEXT_MAX];
        cleanup_free char *whole = strchr(part, '/')
                                       ? mem_strdup(part)
                                       : mem_printf("%s/%d", part, strchr(part, ':') ? 128 : 32);
        if (!*part)
            continue;
        if (address_parse_cidr(whole, &first, &bits))
            buf_printf(http, "set_real_ip_from %s/%d;\n", address_text(&first, range), bits);
        else
            buf_printf(warnings, "proxy-real-ip-cidr: \"%.100s\" is not a CIDR and has no effect\n",
                       part);
    }
}

/* $ingress_proto, $ingress_port, $ingress_client_host and $ingress_forwarded_for: what an
 * application is told of the client. */
static void add_client(struct buf *http, const cJSON *values, struct buf *warnings)
{
    bool forwarded = flag_is_on(values, "use-forwarded-headers"),
         proxy_protocol = flag_is_on(values, "use-proxy-protocol");
    if (forwarded || proxy_protocol || flag_is_on(values, "enable-real-ip")) {
        add_trusted(http, values, warnings);
        buf_printf(http, "real_ip_header %s;\nreal_ip_recursive on;\n",
                   proxy_protocol ? "proxy_protocol" : "X-Forwarded-For");
    }
    buf_adds(http, "map $http_host $ingress_own_host { default $http_host; '' $host; }\n");
    if (!forwarded) {
        buf_adds(http, "map $scheme $ingress_proto { default $scheme; }\n"
                       "map $http_host $ingress_client_host { default $ingress_own_host; }\n"
                       "map $scheme $ingress_port { default 80; https 443; }\n"
                       "map $remote_addr $ingress_forwarded_for { default $remote_addr; }\n");
        return;
    }
    buf_adds(
        http,
        "map $http_x_forwarded_proto $ingress_proto { default $scheme; http http; https https; }\n"
        "map $http_x_forwarded_host $ingress_client_host { default $ingress_own_host; "
        "'~^([A-Za-z0-9.:-]+)' $1; }\n"
        "map $ingress_proto $ingress_usual_port { default 80; https 443; }\n"
        "map $http_x_forwarded_port $ingress_port { default $ingress_usual_port; '~^[0-9]+$' "
        "$http_x_forwarded_port; }\n");
    buf_printf(
        http, "map $http_x_forwarded_for $ingress_forwarded_for { default %s; '' $remote_addr; }\n",
        flag_is_on(values, "compute-full-forwarded-for")
            ? "'$http_x_forwarded_for, $realip_remote_addr'"
            : "$remote_addr");
}

static void add_resolver(struct buf *http, const char *resolv_conf)
{
    cleanup_buf struct buf servers = {0};
    cleanup_free char *text = mem_strdup(resolv_conf);
    char *rest = text, *line;
    while ((line = strsep(&rest, "\n"))) {
        char name[64];
        struct address a;
        if (sscanf(line, " nameserver %63s", name) == 1 && address_parse(name, &a))
            buf_printf(&servers, a.family == AF_INET6 ? " [%s]" : " %s", name);
    }
    if (servers.len)
        buf_printf(http, "resolver%s valid=30s;\nresolver_timeout 5s;\n", servers.data);
}

/* One socket for both families would give IPv4 clients mapped addresses, in logs and headers. */
static void add_listen(struct buf *server, const char *port, const char *options)
{
    buf_printf(server, "listen %s default_server backlog=4096%s;\n", port, options);
    if (host_has_ipv6())
        buf_printf(server, "listen [::]:%s default_server backlog=4096%s;\n", port, options);
}

static void warn_of_unknown(const cJSON *values, struct buf *warnings)
{
    const cJSON *v;
    cJSON_ArrayForEach (v, values) {
        bool known = ingress_setting_known(v->string);
        for (size_t i = 0; i < ARRAY_LEN(data); i++)
            known |= !strcmp(data[i].name, v->string);
        for (size_t i = 0; i < ARRAY_LEN(directives); i++)
            known |= !strcmp(directives[i].name, v->string);
        for (size_t i = 0; i < ARRAY_LEN(others); i++)
            known |= !strcmp(others[i], v->string);
        if (!known)
            buf_printf(warnings, "%.100s is not supported and has no effect\n", v->string);
    }
}

void global_settings_read(const cJSON *config_map, const char *resolv_conf,
                          struct global_settings *out, struct buf *warnings)
{
    const cJSON *values = json_get(config_map, "data");
    cleanup_buf struct buf http = {0}, server = {0}, tls_server = {0};
    out->proxied = flag_is_on(values, "use-proxy-protocol");
    const char *proxy_protocol = out->proxied ? " proxy_protocol" : "";
    ingress_settings_read_global(values, &out->defaults, warnings);
    out->document = read_data(values, warnings);
    add_resolver(&http, resolv_conf);
    add_directives(&http, values, warnings);
    add_tls(&http, values, warnings);
    add_client(&http, values, warnings);
    add_listen(&server, "8080", proxy_protocol);
    add_listen(&tls_server, "8443 ssl http2", proxy_protocol);
    out->tls_server = buf_take(&tls_server);
    out->http = buf_take(&http);
    out->server = buf_take(&server);
    warn_of_unknown(values, warnings);
}

void global_settings_clear(struct global_settings *g)
{
    ingress_settings_clear(&g->defaults);
    cJSON_Delete(g->document);
    free(g->http);
    free(g->server);
    free(g->tls_server);
    *g = (struct global_settings){0};
}
