#include "common/client/impersonation.h"
#include "common/http/http_client.h"

static bool add_each(struct buf *headers, const char *name, const cJSON *values)
{
    const cJSON *value;
    cJSON_ArrayForEach (value, values)
        if (!cJSON_IsString(value) || !http_add_header(headers, name, value->valuestring))
            return false;
    return true;
}

bool impersonation_add_headers(const cJSON *user, struct buf *headers, struct error **err)
{
    const cJSON *extra;
    const char *name = json_str_or(user, "as", ""), *uid = json_str_or(user, "as-uid", "");
    bool ok = (!*name || http_add_header(headers, "Impersonate-User", name)) &&
              (!*uid || http_add_header(headers, "Impersonate-Uid", uid)) &&
              add_each(headers, "Impersonate-Group", json_get(user, "as-groups"));
    cJSON_ArrayForEach (extra, json_get(user, "as-user-extra")) {
        cleanup_buf struct buf header = {0};
        buf_adds(&header, "Impersonate-Extra-");
        buf_add_urlencoded(&header, extra->string ? extra->string : "");
        ok = ok && add_each(headers, header.data, extra);
    }
    if (!ok)
        error_setf(err, "the user or group to impersonate cannot be written into a header");
    return ok;
}
