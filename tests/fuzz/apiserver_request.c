/* What the apiserver reads of a request before it has authorized the client, and the options of
 * lists. The input's first line is the request's target, and each other line is a header. */
#include <assert.h>
#include <string.h>
#include "apiserver/audit/audit_internal.h"
#include "apiserver/auth/auth.h"
#include "apiserver/request/query.h"
#include "apiserver/server/server.h"
#include "apiserver/subresources/proxy.h"
#include "common/base/mem.h"
#include "common/base/path.h"
#include "common/http/httpd_internal.h"
#include "common/json/json.h"
#include "common/trace/otlp.h"
#include "tests/unit/apiserver/kinds.h"

/* Built as the HTTP parsers do it, which have targets of their own. */
static struct httpd_request *new_request(char *lines)
{
    static struct httpd_loop loop = {.wake = -1};
    static struct httpd_connection connection = {.loop = &loop, .peer.address = "192.0.2.1:1"};
    static struct httpd_response response = {.connection = &connection};
    struct httpd_request *http = httpd_request_new(&response);
    buf_adds(&http->text, strsep(&lines, "\n"));
    for (; lines; http->header_count++) {
        char *value = strsep(&lines, "\n");
        const char *name = strsep(&value, ":");
        buf_printf(&http->text, "%c%s%c%s", 0, name, 0, value ? value : "");
    }
    httpd_request_finish_head(http);
    return http;
}

static void read_identity(struct api_request *req)
{
    if (auth_authenticate(req, false, NULL)) {
        auth_impersonate(req, false, NULL);
        assert(!strcmp(req->user.name, USER_ANONYMOUS));
        cleanup_error struct error *err = NULL;
        if (auth_authorize_with(req, 0, &err)) /* there are no roles */
            abort();
    }
    cleanup_json cJSON *event = audit_event_new(req, NULL, AUDIT_METADATA);
    cleanup_free char *line = json_text(event);
    assert(!strchr(line, '\n') && json_has_str(json_get(event, "sourceIPs"), "192.0.2.1"));
    api_user_clear(&req->user);
    api_user_set(&req->user, "admin", (const char *const[]){GROUP_MASTERS, NULL});
    auth_impersonate(req, false, NULL);
    api_user_clear(&req->user);
}

/* A query for another server has no character that this server would read differently. */
static void check_forwarded_query(const char *query)
{
    cleanup_buf struct buf once = {0}, twice = {0};
    query_add_unambiguous(query, &once);
    query_add_unambiguous(buf_str(&once), &twice);
    assert(!strpbrk(buf_str(&once), ";#") && same_text(buf_str(&once), buf_str(&twice)));
}

static void read_options(const struct httpd_request *http, const char *ns)
{
    cleanup_error struct error *err = NULL;
    struct list_options options;
    bool valid = list_options_parse(http, query_bool(http, "watch"), &options, &err) &&
                 list_options_set_namespace(&options, ns, &err) &&
                 query_check_timeout(http, &err) && query_check_path(http, &err);
    assert(valid ? !err && options.limit >= 0 : err != NULL);
    list_options_clear(&options);
    int64_t timeout_ms = query_timeout_ms(http, 60000);
    assert(timeout_ms > 0 && timeout_ms <= 60000);
}

static void read_continue_token(const char *json)
{
    cleanup_buf struct buf token = {0};
    buf_add_base64_url(&token, json, strlen(json));
    uint64_t revision, same_revision;
    cleanup_free char *after = NULL, *same_after = NULL;
    if (!continue_parse(token.data, &revision, &after, NULL))
        return;
    assert(*after != '/' && !strstr(after, "/../"));
    cleanup_free char *printed = continue_token(revision, "", after);
    cleanup_free char *start = mem_printf("%s" JSON_NUL, after);
    if (strlen(printed) < 4096 && (!continue_parse(printed, &same_revision, &same_after, NULL) ||
                                   same_revision != revision || strcmp(start, same_after) != 0))
        abort();
}

static void read_single_values(const char *text, bool watch)
{
    struct proxy_name name;
    if (proxy_name_parse(text, &name))
        assert(*name.name && strlen(name.scheme) <= 5);
    proxy_address_allowed(text);
    struct api_accept accept = {0};
    if (accept_parse(text, resource_find("", "v1", "pods"), watch, &accept, NULL))
        assert(!accept.yaml || (!watch && !accept.protobuf));
    struct span_context context;
    char printed[TRACEPARENT_LENGTH + 1];
    if (traceparent_parse(text, &context)) {
        traceparent_print(&context, printed);
        assert(!memcmp(printed + 2, text + 2, TRACEPARENT_LENGTH - 4));
    }
    read_continue_token(text);
}

/* A resource's path that is served is exactly what its parts spell. */
static void check_route(const struct request_info *i)
{
    assert(i->verb && i->path && i->resource && i->name && (!*i->rest || *i->rest == '/'));
    if (i->route != ROUTE_RESOURCE)
        return;
    const char *verb = strstr(i->path, "/watch/") ? "/watch" : "";
    const char *name = i->selected_name ? "" : i->name;
    cleanup_free char *head =
        mem_printf("/%s%s%s/%s", i->prefix, *i->group ? "/" : "", i->group, i->version);
    cleanup_free char *tail = mem_printf(
        "%s%s/%s%s%s%s%s", i->in_namespace ? "/namespaces/" : "", i->in_namespace ? i->ns : "",
        i->resource, *name ? "/" : "", name, *i->subresource ? "/" : "", i->subresource);
    cleanup_free char *plain = mem_printf("%s%s%s", head, tail, i->rest);
    cleanup_free char *legacy = mem_printf("%s%s%s%s", head, verb, tail, i->rest);
    assert(same_text(i->path, plain) || same_text(i->path, legacy));
    assert(!path_has_dot_segment(head) && !path_has_dot_segment(tail) && !strstr(tail, "//"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const methods[] = {"GET",    "POST", "PUT",    "PATCH",
                                          "DELETE", "HEAD", "OPTIONS"};
    cleanup_free char *text = mem_strndup((const char *)data, size);
    read_single_values(text, size & 1);
    struct api_request req = {.http = new_request(text)};
    cleanup_free char *path = mem_strdup(httpd_path(req.http)); /* with nothing behind its end */
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        struct request_line line = request_line_of(req.http);
        line.method = methods[i];
        line.path = path;
        request_info_parse(line, &req.info);
        check_route(&req.info);
        request_verb(req.info.verb);
        request_is_stream(&req.info);
        if (i == size % ARRAY_LEN(methods))
            read_identity(&req);
        request_info_clear(&req.info);
    }
    read_options(req.http, size & 2 ? "default" : "");
    check_forwarded_query(httpd_query_string(req.http));
    httpd_request_free(req.http);
    return 0;
}
