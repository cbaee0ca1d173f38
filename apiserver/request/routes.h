/* The table of all paths that the apiserver serves. */
#pragma once

struct request_info;

/* Who answers a request. */
enum request_route {
    ROUTE_NONE, /* nobody: it is authorized like any other, and then gets 404 */
    ROUTE_WRONG_METHOD,
    ROUTE_RESOURCE, /* built in, custom or aggregated */
    ROUTE_DISCOVERY,
    ROUTE_OPENAPI,
    ROUTE_TOKEN_ISSUER,
    ROUTE_HEALTH,
    ROUTE_VERSION,
    ROUTE_METRICS,
    ROUTE_HEALTH_METRICS,
    ROUTE_INDEX,
    ROUTE_ZPAGE,
    ROUTE_FLOW_CONTROL_DUMP,
    ROUTE_FLOW,
    ROUTE_NODE_TUNNEL,
    ROUTE_ADDRESSES,
    ROUTE_COUNT,
};

/* Finds the route of info->path, and sets the members of `info` that the path names. `scratch` is
 * a copy of the path, which is cut into segments and must live as long as `info`. Returns the verb
 * if the path names one, as /api/v1/watch/pods does, and otherwise NULL. */
const char *routes_match(struct request_info *info, char *scratch);
