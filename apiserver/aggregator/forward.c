/* Requests for an extension server. It knows this server by the front proxy's certificate, and
 * believes the headers that name the user: none of them may come from the client. */
#include <string.h>
#include <strings.h>
#include "apiserver/aggregator/aggregator.h"
#include "apiserver/aggregator/remote.h"
#include "common/base/mem.h"
#include "common/base/path.h"
#include "common/testing/variables.h"

/* ANSWER_MS is the default of --request-timeout. */
enum { ANSWER_MS = 60000 };

bool aggregator_takes(const struct api_request *req)
{
    const struct request_info *i = &req->info;
    if (i->route != ROUTE_RESOURCE && i->route != ROUTE_DISCOVERY)
        return false;
    cleanup_remote struct remote_api *r = remote_find_version(i->group, i->version);
    return r || remote_displaces(i->path);
}

static bool is_set_by_us(const char *header)
{
    return !strcasecmp(header, "Audit-Id") ||
           !strncasecmp(header, "X-Remote-", strlen("X-Remote-"));
}

/* Blanks around a header's value are dropped by its reader, who would see another name. */
static bool add_exactly(struct buf *headers, const char *name, const char *value)
{
    bool padded = *value && (strchr(" \t", *value) || strchr(" \t", value[strlen(value) - 1]));
    return !padded && http_add_header(headers, name, value);
}

static bool add_user(struct buf *headers, const struct api_user *user)
{
    bool ok = add_exactly(headers, "X-Remote-User", user->name);
    if (user->uid && *user->uid)
        ok &= add_exactly(headers, "X-Remote-Uid", user->uid);
    for (char **group = user->groups; group && *group; group++)
        ok &= add_exactly(headers, "X-Remote-Group", *group);
    const cJSON *extra, *value;
    cJSON_ArrayForEach (extra, user->extra) {
        cleanup_buf struct buf name = {0};
        buf_adds(&name, "X-Remote-Extra-");
        buf_add_urlencoded(&name, extra->string);
        cJSON_ArrayForEach (value, extra)
            ok &= cJSON_IsString(value) && add_exactly(headers, name.data, value->valuestring);
    }
    return ok;
}

void aggregator_forward_as_user(struct api_request *req, struct proxy_route route,
                                struct error **err)
{
    cleanup_buf struct buf headers = {0};
    api_note_credential(req);
    http_add_header(&headers, "Audit-Id", req->audit_id);
    if (!add_user(&headers, &req->user)) {
        api_error_bad_request(
            err, "the user's name, groups or extra fields cannot be written into a header");
        return;
    }
    route.path = req->info.path;
    route.trusts_us = true;
    route.headers = headers.data;
    route.withholds = is_set_by_us;
    route.refuses_redirects = true;
    proxy_forward(req, &route);
}

struct remote_relay {
    struct remote_api *remote; /* held */
    char *server;
};

static void free_remote_relay(void *data)
{
    struct remote_relay *relay = data;
    remote_cleanup(&relay->remote);
    free(relay->server);
    free(relay);
}

static void run_remote_relay(struct api_request *req, void *data)
{
    const struct remote_relay *relay = data;
    bool may_last = !strcmp(req->info.verb, "watch") || *req->info.subresource;
    struct proxy_route route = {.server = relay->server,
                                .backend = &relay->remote->backend,
                                .timeout_ms = may_last ? 0 : ANSWER_MS};
    cleanup_error struct error *err = NULL;
    aggregator_forward_as_user(req, route, &err);
    if (err)
        api_reply_error(req, err);
}

static void prepare_relay(struct remote_api *r, struct api_request *req, struct error **err)
{
    cleanup_error struct error *why = NULL;
    bool is_available = r && (r->answers || r->said_available);
    cleanup_free char *server = is_available || (r && test_plane()) ? remote_server(r, &why) : NULL;
    if (!server || !is_available) {
        error_set(err, 503, "ServiceUnavailable", "%s",
                  why && test_plane() ? why->message
                                      : "the server is currently unable to handle the request");
        return;
    }
    struct remote_relay relay = {remote_hold(r), mem_strdup(server)};
    req->relay =
        (struct api_relay){run_remote_relay, mem_dup(&relay, sizeof relay), free_remote_relay};
}

void aggregator_forward(struct api_request *req)
{
    cleanup_remote struct remote_api *r = remote_find_version(req->info.group, req->info.version);
    cleanup_error struct error *err = NULL;
    if ((!r && remote_displaces(req->info.path)) || path_has_dot_segment(req->info.rest))
        api_error_unknown_path(&err); /* dot segments could lead out of what was authorized */
    else
        prepare_relay(r, req, &err);
    if (err)
        api_reply_error(req, err);
}
