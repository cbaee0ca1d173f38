/* Reads the Impersonate-* headers, and replaces the request's user if that is allowed.
 * https://kubernetes.io/docs/reference/access-authn-authz/authentication/#user-impersonation */
#include <string.h>
#include <ctype.h>
#include "apiserver/auth/impersonation_modes.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/base/mem.h"

enum { GROUPS_MAX = 64 };

void auth_add_extra(void *ctx, const char *rest, const char *value)
{
    cJSON *extra = ctx;
    cleanup_free char *key = mem_strdup(rest);
    char *to = key;
    for (const char *p = rest; *p; p++) {
        int high = *p == '%' && p[1] ? hex_digit(p[1]) : -1;
        int low = high >= 0 && p[2] ? hex_digit(p[2]) : -1;
        if (low >= 0 && (high || low)) {
            *to++ = (char)(high * 16 + low);
            p += 2;
        } else {
            *to++ = (char)tolower((unsigned char)*p);
        }
    }
    *to = '\0';
    cJSON *list = json_get(extra, key);
    if (!list) {
        list = cJSON_CreateArray();
        json_map_set(extra, key, list);
    }
    cJSON_AddItemToArray(list, cJSON_CreateString(value));
}

static void note_header(void *found, const char *rest, const char *value)
{
    (void)rest;
    (void)value;
    *(bool *)found = true;
}

bool auth_impersonate(struct api_request *req, bool may_wait, struct error **err)
{
    struct httpd_request *http = req->http;
    bool asked = false;
    httpd_headers_prefixed(http, "Impersonate-", note_header, &asked);
    if (!asked)
        return true;
    api_note_credential(req);
    const char *user = httpd_header(http, "Impersonate-User");
    const char *groups[GROUPS_MAX] = {0};
    size_t n = httpd_header_all(http, "Impersonate-Group", groups, GROUPS_MAX);
    const char *uid = httpd_header(http, "Impersonate-Uid");
    cleanup_json cJSON *wanted = cJSON_CreateObject();
    cJSON *extra = json_ensure_object(wanted, "extra");
    httpd_headers_prefixed(http, "Impersonate-Extra-", auth_add_extra, extra);
    if (!user || !*user) {
        if (n == 0 && !uid && !extra->child)
            return true;
        error_set(err, 400, "BadRequest", "requested %s impersonation without impersonating a user",
                  n     ? "group"
                  : uid ? "uid"
                        : "user-extra");
        return false;
    }
    if (n > GROUPS_MAX) {
        error_set(err, 400, "BadRequest", "too many groups to impersonate");
        return false;
    }
    json_set_str(wanted, "username", user);
    json_set_str(wanted, "uid", uid);
    for (size_t i = 0; i < n; i++)
        json_append_str(json_ensure_array(wanted, "groups"), groups[i]);
    json_omit_empty(wanted);
    struct auth_attributes request;
    auth_attributes_of(req, &request);
    const char *constraint;
    if (!impersonation_authorize(&request, may_wait ? AUTH_MAY_WAIT : 0, wanted, &constraint, err))
        return false;
    api_user_from_json(&req->user, wanted);
    req->user.impersonated = true;
    req->user.impersonation_constraint = constraint;
    return true;
}
