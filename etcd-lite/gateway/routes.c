#include "etcd-lite/gateway/routes.h"
#include "common/base/mem.h"
#include "common/base/text.h"

#define DEFINE_ROUTE(method, function, ...)                                                        \
    {.grpc_path = "/etcdserverpb." method, .handler = function, .json_paths = __VA_ARGS__},
const struct route routes[] = {GATEWAY_ROUTES(DEFINE_ROUTE)};
const size_t route_count = ARRAY_LEN(routes);

const struct route *route_find_json(const char *path)
{
    for (size_t i = 0; i < route_count; i++)
        if (routes[i].json_paths && one_of(path, routes[i].json_paths))
            return &routes[i];
    return NULL;
}
