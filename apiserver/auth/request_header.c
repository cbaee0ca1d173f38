#include "apiserver/auth/request_header.h"
#include <string.h>
#include <strings.h>
#include "apiserver/auth/auth.h"
#include "common/base/text.h"
#include "common/json/json.h"

static bool is_given(const char *flag)
{
    return flag && *flag;
}

const char *request_header_ca_file(const struct front_proxy *flags)
{
    return is_given(flags->ca_file) && is_given(flags->username_headers) ? flags->ca_file : NULL;
}

static cJSON *split_names(const char *flag)
{
    return json_split_commas(flag ? flag : "");
}

/* Of the first of these headers that is not empty; or NULL. */
static const char *first_value(const struct httpd_request *http, const char *flag)
{
    cleanup_json cJSON *names = split_names(flag);
    EACH (name, names) {
        const char *value = httpd_header(http, name->valuestring);
        if (is_given(value))
            return value;
    }
    return NULL;
}

static void add_group(void *groups, const char *rest_of_name, const char *value)
{
    if (!*rest_of_name && *value)
        json_append_str(groups, value);
}

static void read_headers(const struct httpd_request *http, const char *flag,
                         void (*add)(void *to, const char *rest, const char *value), cJSON *to)
{
    cleanup_json cJSON *prefixes = split_names(flag);
    EACH (prefix, prefixes)
        if (*prefix->valuestring)
            httpd_headers_prefixed(http, prefix->valuestring, add, to);
}

cJSON *request_header_user(const struct api_request *req)
{
    const char *proxy = httpd_proxy_cn(req->http);
    if (!proxy)
        return NULL;
    const struct front_proxy *f = &req->config->front_proxy;
    const char *name = first_value(req->http, f->username_headers);
    cleanup_json cJSON *allowed = split_names(f->allowed_names);
    if (!name || (is_given(f->allowed_names) && !json_has_str(allowed, proxy)))
        return NULL;
    cJSON *user = cJSON_CreateObject();
    json_set_str(user, "username", name);
    json_set_str(user, "uid", first_value(req->http, f->uid_headers));
    read_headers(req->http, f->group_headers, add_group, json_ensure_array(user, "groups"));
    read_headers(req->http, f->extra_prefixes, auth_add_extra, json_ensure_object(user, "extra"));
    return user;
}

/* list: names or prefixes, joined by commas; or NULL. */
static bool is_listed(const char *header, const char *list, bool as_prefix)
{
    while (list && *list) {
        size_t n = strcspn(list, ",");
        if (n && !strncasecmp(header, list, n) && (as_prefix || !header[n]))
            return true;
        list += n + (list[n] == ',');
    }
    return false;
}

bool request_header_names_user(const struct api_request *req, const char *header)
{
    const struct front_proxy *f = &req->config->front_proxy;
    return is_listed(header, "X-Remote-User,X-Remote-Uid,X-Remote-Group", false) ||
           is_listed(header, "X-Remote-Extra-", true) ||
           is_listed(header, f->username_headers, false) ||
           is_listed(header, f->uid_headers, false) || is_listed(header, f->group_headers, false) ||
           is_listed(header, f->extra_prefixes, true);
}
