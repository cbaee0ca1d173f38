/* Turns the controller's ConfigMap (see global_keys.c) into defaults for Ingresses, data for nginx'
 * Lua, and the directives of nginx that can't be data. Only a change of the directives makes nginx
 * reload its configuration. */
#include "addons/ingress-controller/global_settings.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/address.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/linux/host_address.h"
#include "addons/ingress-controller/global_keys.h"

/* For nginx itself: each value goes into its directive as it is, so their forms leave no room for
 * another one. */
static const char *const directives[][2] = {
    {"enable-underscores-in-headers", "underscores_in_headers"},
    {"server-tokens", "server_tokens"},
    {"keep-alive", "keepalive_timeout"},
    {"keep-alive-requests", "keepalive_requests"},
    {"client-header-timeout", "client_header_timeout"},
    {"client-body-timeout", "client_body_timeout"},
    {"http2-max-concurrent-streams", "http2_max_concurrent_streams"},
    {"ssl-ecdh-curve", "ssl_ecdh_curve"},
    {"use-gzip", "gzip"},
    {"gzip-level", "gzip_comp_level"},
    {"gzip-min-length", "gzip_min_length"},
};

static void add_directives(struct buf *http, const cJSON *values)
{
    for (size_t i = 0; i < ARRAY_LEN(directives); i++) {
        const cJSON *value = json_get(values, directives[i][0]);
        if (cJSON_IsNumber(value))
            buf_printf(http, "%s %lld;\n", directives[i][1], (long long)value->valuedouble);
        else if (cJSON_IsString(value))
            buf_printf(http, "%s %s;\n", directives[i][1], value->valuestring);
        else if (value)
            buf_printf(http, "%s %s;\n", directives[i][1], cJSON_IsTrue(value) ? "on" : "off");
    }
}

/* OpenSSL gets a valid list of ciphers as it was written, because it knows more suites. */
static void add_tls(struct buf *http, const cJSON *values, const cJSON *data)
{
    const cJSON *version;
    buf_adds(http, "ssl_protocols");
    cJSON_ArrayForEach (version, json_get(values, "ssl-protocols"))
        buf_printf(http, " %s", version->valuestring);
    buf_adds(http, ";\n");
    if (!json_get(values, "ssl-ciphers"))
        return;
    buf_adds(http, "ssl_ciphers ");
    const char *list = json_str_or(data, "ssl-ciphers", "");
    for (const char *c = list + strspn(list, " \t\r\n"); *c; c++)
        buf_printf(http, "%c", strchr(", \t\r\n", *c) ? ':' : *c);
    buf_adds(http, ";\n");
}

/* The ranges of load balancers that are trusted to report the client's address. */
static void add_trusted(struct buf *http, const cJSON *values)
{
    const cJSON *range;
    cJSON_ArrayForEach (range, json_get(values, "proxy-real-ip-cidr")) {
        struct address first;
        char text[ADDRESS_TEXT_MAX];
        int bits = ingress_range_read(range, &first);
        buf_printf(http, "set_real_ip_from %s/%d;\n", address_text(&first, text), bits);
    }
}

/* $ingress_proto, $ingress_port, $ingress_client_host and $ingress_forwarded_for: what an
 * application is told of the client. */
static void add_client(struct buf *http, const cJSON *values)
{
    bool forwarded = json_bool(values, "use-forwarded-headers", false),
         proxy_protocol = json_bool(values, "use-proxy-protocol", false);
    if (forwarded || proxy_protocol || json_bool(values, "enable-real-ip", false)) {
        add_trusted(http, values);
        buf_printf(http, "real_ip_header %s;\nreal_ip_recursive on;\n",
                   proxy_protocol ? "proxy_protocol"
                                  : json_str_or(values, "forwarded-for-header", "X-Forwarded-For"));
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
        json_bool(values, "compute-full-forwarded-for", false)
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

/* One socket for both families would give IPv4 clients mapped addresses, in logs and headers.
 * TCP keepalive notices within a minute that an idle client has vanished. */
static void add_listen(struct buf *server, const char *port, const char *options)
{
    static const char usual[] = "default_server backlog=4096 so_keepalive=30s:10s:3";
    buf_printf(server, "listen %s %s%s;\n", port, usual, options);
    if (host_has_ipv6())
        buf_printf(server, "listen [::]:%s %s%s;\n", port, usual, options);
}

void global_settings_read(const cJSON *config_map, const char *resolv_conf,
                          struct global_settings *out, struct buf *warnings)
{
    const cJSON *data = json_get(config_map, "data");
    cJSON *values = out->document = cJSON_CreateObject();
    cleanup_json cJSON *problems = cJSON_CreateObject();
    out->defaults = (struct ingress_settings){.document = cJSON_CreateObject(),
                                              .problems = cJSON_CreateObject()};
    global_keys_read(
        data, &(struct setting_results){values, problems, warnings},
        &(struct setting_results){out->defaults.document, out->defaults.problems, warnings});
    json_set_str(values, "closed", cJSON_GetStringValue(problems->child));
    cleanup_buf struct buf http = {0}, server = {0}, tls_server = {0};
    out->proxied = json_bool(values, "use-proxy-protocol", false);
    const char *proxy_protocol = out->proxied ? " proxy_protocol" : "";
    add_resolver(&http, resolv_conf);
    add_directives(&http, values);
    add_tls(&http, values, data);
    add_client(&http, values);
    add_listen(&server, "8080", proxy_protocol);
    add_listen(&tls_server, "8443 ssl http2", proxy_protocol);
    out->tls_server = buf_take(&tls_server);
    out->http = buf_take(&http);
    out->server = buf_take(&server);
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
