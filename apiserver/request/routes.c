/* The table of all paths that the apiserver serves. The first row that matches a request's decoded
 * path says who answers, and which segments are the namespace, the name and so on. Nothing else
 * takes a path apart, so the authorizers and the handler cannot read it differently. */
#include "apiserver/request/routes.h"
#include "common/api/node_nat.h"
#include "common/base/mem.h"
#include "common/base/path.h"
#include "common/base/text.h"

/* Placeholders, which are recognized by their address. */
static const char API[] = "api/{version} or apis/{group}/{version}";
static const char VERB[] = "watch, proxy or nothing";
static const char GROUP[] = "{group}", VERSION[] = "{version}", NAMESPACE[] = "{namespace}";
static const char RESOURCE[] = "{resource}", NAME[] = "{name}", SUBRESOURCE[] = "{subresource}";
static const char NAMESPACES[] = "namespaces/{name}, which is its own namespace";
static const char OF_NAMESPACE[] = "status or finalize";
static const char REST[] = "all further segments";
static const char MAY_END[] = "the path may end here, or behind any later segment";

enum { PATTERN_MAX = 10, SEGMENTS_MAX = 10 };

static const struct row {
    enum request_route route;
    const char *pattern[PATTERN_MAX]; /* segments; slashes at the end of the path are ignored */
    const char *path;                 /* instead: the whole path, or with "*" its beginning */
} rows[] = {
    {ROUTE_RESOURCE, .pattern = {API, VERB, NAMESPACES, MAY_END, OF_NAMESPACE, REST}},
    {ROUTE_RESOURCE,
     .pattern = {API, VERB, "namespaces", NAMESPACE, RESOURCE, MAY_END, NAME, SUBRESOURCE, REST}},
    {ROUTE_RESOURCE, .pattern = {API, VERB, RESOURCE, MAY_END, NAME, SUBRESOURCE, REST}},
    {ROUTE_DISCOVERY, .pattern = {"api", MAY_END, VERSION}},
    {ROUTE_DISCOVERY, .pattern = {"apis", MAY_END, GROUP, VERSION}},
    {ROUTE_HEALTH, .pattern = {"livez", MAY_END, REST}},
    {ROUTE_HEALTH, .pattern = {"readyz", MAY_END, REST}},
    {ROUTE_HEALTH, .pattern = {"healthz", MAY_END, REST}},
    {ROUTE_OPENAPI, .path = "/openapi/*"},
    {ROUTE_TOKEN_ISSUER, .path = "/openid/v1/jwks"},
    {ROUTE_TOKEN_ISSUER, .path = "/.well-known/openid-configuration"},
    {ROUTE_VERSION, .path = "/version"},
    {ROUTE_VERSION, .path = "/version/"},
    {ROUTE_METRICS, .path = "/metrics"},
    {ROUTE_HEALTH_METRICS, .path = "/metrics/slis"},
    {ROUTE_INDEX, .path = "/"},
    {ROUTE_ZPAGE, .path = "/flagz"},
    {ROUTE_ZPAGE, .path = "/statusz"},
    {ROUTE_FLOW_CONTROL_DUMP, .path = "/debug/api_priority_and_fairness/*"},
    {ROUTE_FLOW, .path = "/flow/*"},
    {ROUTE_NODE_TUNNEL, .path = NODE_TUNNEL_PATH},
    {ROUTE_ADDRESSES, .path = CONNECTION_ADDRESSES_PATH},
};

struct segments {
    const char *scratch;
    const char *items[SEGMENTS_MAX]; /* no pattern names more before its REST */
    size_t count;
};

/* One attempt to match a row. */
struct match {
    const struct segments *segments;
    size_t used;
    struct request_info info;
    const char *verb;
};

/* Empty segments count, except at the ends of the path. */
static void split_path(char *scratch, struct segments *out)
{
    for (size_t length = strlen(scratch); length && scratch[length - 1] == '/'; length--)
        scratch[length - 1] = '\0';
    char *rest = scratch + strspn(scratch, "/");
    *out = (struct segments){.scratch = scratch};
    for (rest = *rest ? rest : NULL; rest && out->count < SEGMENTS_MAX;)
        out->items[out->count++] = strsep(&rest, "/");
}

static bool take_segment(struct match *m, const char **value)
{
    if (m->used == m->segments->count)
        return false;
    *value = m->segments->items[m->used++];
    return true;
}

static bool take_word(struct match *m, const char *word, const char **value)
{
    return m->used < m->segments->count && same_text(m->segments->items[m->used], word) &&
           take_segment(m, value);
}

static bool take_element(struct match *m, const char *element)
{
    struct request_info *info = &m->info;
    if (element == API)
        return (take_word(m, "api", &info->prefix) ||
                (take_word(m, "apis", &info->prefix) && take_segment(m, &info->group))) &&
               take_segment(m, &info->version);
    if (element == VERB) { /* a last segment is a resource, whatever its name */
        if (m->used + 1 < m->segments->count && !take_word(m, "watch", &m->verb))
            take_word(m, "proxy", &m->verb);
        return true;
    }
    if (element == NAMESPACES) {
        bool found = take_word(m, "namespaces", &info->resource) && take_segment(m, &info->name);
        info->ns = info->name;
        return found;
    }
    if (element == OF_NAMESPACE)
        return take_word(m, "status", &info->subresource) ||
               take_word(m, "finalize", &info->subresource);
    info->in_namespace |= element == NAMESPACE;
    const char **member = element == GROUP         ? &info->group
                          : element == VERSION     ? &info->version
                          : element == NAMESPACE   ? &info->ns
                          : element == RESOURCE    ? &info->resource
                          : element == NAME        ? &info->name
                          : element == SUBRESOURCE ? &info->subresource
                                                   : NULL;
    const char *word;
    return member ? take_segment(m, member) : take_word(m, element, &word);
}

/* Such a segment would mean something else to a server that resolves it. */
static bool has_odd_segment(const struct match *m)
{
    for (size_t i = 0; i < m->used; i++) {
        const char *segment = m->segments->items[i];
        if (!*segment || (*segment == '.' && one_of(segment, ".,..")))
            return true;
    }
    return m->segments->items[0] != m->segments->scratch + 1;
}

static bool match_pattern(struct match *m, const struct row *row)
{
    bool may_end = false, has_rest = false;
    for (const char *const *element = row->pattern; *element; element++) {
        if (*element == MAY_END)
            may_end = true;
        else if (may_end && m->used == m->segments->count)
            break;
        else if (*element == REST)
            has_rest = true;
        else if (!take_element(m, *element))
            return false;
    }
    if (!m->used || (!has_rest && m->used < m->segments->count))
        return false;
    const char *last = m->segments->items[m->used - 1];
    m->info.rest = m->info.path + (last - m->segments->scratch) + strlen(last);
    m->info.is_resource = row->route == ROUTE_RESOURCE;
    m->info.route = has_odd_segment(m) ? ROUTE_NONE : row->route;
    return true;
}

static bool match_path(struct match *m, const struct row *row)
{
    size_t length = strcspn(row->path, "*");
    const char *path = m->info.path;
    if (strncmp(path, row->path, length) != 0 || (path[length] && !row->path[length]))
        return false;
    m->info.rest = path + length - (row->path[length] != '\0');
    m->info.route = path_has_dot_segment(path) ? ROUTE_NONE : row->route;
    return true;
}

const char *routes_match(struct request_info *info, char *scratch)
{
    struct segments segments;
    split_path(scratch, &segments);
    for (const struct row *row = rows; row < rows + ARRAY_LEN(rows); row++) {
        struct match m = {.segments = &segments, .info = *info};
        if (row->path ? match_path(&m, row) : match_pattern(&m, row)) {
            *info = m.info;
            return m.verb;
        }
    }
    return NULL;
}
