#include "common/testing/service_routes.h"
#include <string.h>
#include "common/base/mem.h"
#include "common/base/number.h"

#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789.-:[]"

static bool add_route(cJSON *routes, const char *text)
{
    cleanup_free char *from = mem_strndup(text, strspn(text, HOST_CHARACTERS "/"));
    const char *to = text + strlen(from);
    if (*to++ != '=' || !strpbrk(from, "/.[") || to[strspn(to, HOST_CHARACTERS)])
        return false;
    const char *colon = strrchr(to, ':');
    int64_t port;
    if (colon == to || !number_parse(colon ? colon + 1 : to, 1, UINT16_MAX, &port))
        return false;
    cleanup_free char *address = mem_printf("%s%s", colon ? "" : "127.0.0.1:", to);
    json_map_set_str(routes, from, address);
    return true;
}

cJSON *service_routes_parse(const char *text, struct error **err)
{
    cleanup_json cJSON *items = json_split_commas(text), *routes = cJSON_CreateObject();
    const cJSON *item;
    cJSON_ArrayForEach (item, items)
        if (!add_route(routes, item->valuestring)) {
            error_setf(err,
                       "\"%s\" must have the form NAMESPACE/SERVICE=PORT, as in shop/webhook=9443",
                       item->valuestring);
            return NULL;
        }
    return json_dup(routes);
}

const char *service_routes_find(const cJSON *routes, const char *from, int64_t port)
{
    cleanup_free char *with_port = mem_printf("%s:%lld", from, (long long)port);
    const char *address = json_map_str(routes, with_port);
    return address ? address : json_map_str(routes, from);
}
